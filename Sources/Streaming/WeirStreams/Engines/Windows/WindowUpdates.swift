import WeirStorage

/// When windows are output that are still open.
enum WindowUpdates {
  /// At the end of every batch that has rows for them.
  case everyBatch
  /// When a row comes `interval` after the last output, counted from the beginning of a step; and when rows have waited
  /// for `nanoseconds` of the clock.
  case every(interval: Int64, nanoseconds: Int64)
}

/// What of a group's open window was output.
struct GroupUpdate: BitwiseCopyable {
  /// The time from which on a row lets the rows before it be output.
  var nextTime = Int64.min
  /// When the first row came that was not output, by the monotonic clock; `Int64.max` for none.
  var waitingSince = Int64.max
  /// The window whose last output had all its rows.
  var window = Int64.min
}

extension GroupWindows {
  /// Notes a row of a group, before it is added.
  /// - Parameter start: from which on the intervals between outputs count.
  final func update(_ id: Int, _ time: Int64, since start: Int64, _ rule: WindowUpdates) {
    switch rule {
    case .everyBatch:
      if updates[id].waitingSince == .max { touched.append(id) }
      updates[id].waitingSince = 0
    case .every(let interval, _):
      if updates[id].waitingSince != .max, time >= updates[id].nextTime { outputOpenWindow(id) }
      if updates[id].waitingSince == .max { updates[id].waitingSince = batchTime }
      waiting.add(id, at: updates[id].waitingSince)
      firstWaiting = min(firstWaiting, batchTime)
      updates[id].nextTime = start + ((time - start) / interval + 1) * interval
    }
    updates[id].window = .min
  }

  /// Whether a window was output with all its rows.
  final func isUpToDate(_ id: Int, _ window: Int64) -> Bool { updateRule != nil && updates[id].window == window }

  private final func outputOpenWindow(_ id: Int) {
    guard let window = openWindow(of: id) else { return }
    output(id, window)
    updates[id].window = window
    updates[id].waitingSince = .max
    isUrgent = true
  }

  /// Outputs the open windows of the groups that got rows in this batch.
  final func outputTouched() {
    for id in touched where openWindow(of: id).map({ !isUpToDate(id, $0) }) == true { outputOpenWindow(id) }
    touched.removeAll(keepingCapacity: true)
  }

  /// When rows may have waited long enough; nil for never.
  final var waitingEnd: Int64? {
    guard case .every(_, let nanoseconds)? = updateRule, firstWaiting != .max else { return nil }
    return firstWaiting + nanoseconds
  }

  /// Outputs the open windows whose rows have waited long enough.
  final func outputWaiting(at now: Int64) {
    guard case .every(_, let nanoseconds)? = updateRule else { return }
    let due = waiting.take(before: now - nanoseconds + 1, groupCount: groups.count)
    let waited: [Int] = due.filter { updates[$0].waitingSince <= now - nanoseconds }
    for id in WriteRound.noting(.timer, { waited.map { Int64($0) } }).map({ Int($0) }) where id < groups.count {
      note(id)
      outputOpenWindow(id)
    }
    for id in due where updates[id].waitingSince != .max && updates[id].waitingSince > now - nanoseconds {
      waiting.add(id, at: updates[id].waitingSince)
    }
    firstWaiting = waiting.firstTime ?? .max
  }
}
