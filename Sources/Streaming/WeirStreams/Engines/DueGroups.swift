import WeirHost

/// The groups of an engine by the time at which something of them may be due, so that finding those costs nothing for
/// the other groups.
///
/// A group stays under its earliest time when it becomes due later. The caller tests each group that it takes, and adds
/// it again if it still waits.
struct DueGroups {
  private struct Time: MinHeapElement {
    let value: Int64

    func precedes(_ other: Time) -> Bool { value < other.value }
  }

  /// The time of each group; `Int64.max` for none.
  private var times: [Int64] = []
  private var buckets: [Int64: [Int]] = [:]
  private var order = MinHeap<Time>()
  private var isValid = true

  /// No group is due before this time; nil when none waits.
  var firstTime: Int64? { isValid ? order.first?.value : .min }

  mutating func add(_ group: Int, at time: Int64) {
    guard isValid else { return }
    while times.count <= group { times.append(.max) }
    guard time < times[group] else { return }
    times[group] = time
    if buckets[time] == nil { order.insert(Time(value: time)) }
    buckets[time, default: []].append(group)
  }

  /// Makes the next `take` give all groups. For groups that were renumbered, restored or rolled back.
  mutating func invalidate() {
    self = DueGroups()
    isValid = false
  }

  /// Removes the groups whose time is before `bound`.
  /// - Returns: their numbers, ascending.
  mutating func take(before bound: Int64, groupCount: Int) -> [Int] {
    guard isValid else {
      isValid = true
      return Array(0..<groupCount)
    }
    var taken: [Int] = []
    while let time = order.first?.value, time < bound {
      order.remove(at: 0)
      for group in buckets.removeValue(forKey: time) ?? [] where times[group] == time {
        times[group] = .max
        taken.append(group)
      }
    }
    taken.sort()
    return taken
  }
}
