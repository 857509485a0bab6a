// The bounds of a session, state, event or count window follow from its rows and from the window before it.
extension SequenceBook {
  func firstOpenTick(in partition: Int, _ limit: Int64) -> Int64 {
    let place = firstOpenPlace(in: partition, limit)
    return place < windowCount(of: partition) ? min(limit, window(place, of: partition).start) : limit
  }

  func noteOpenWindows(of partition: Int, in timeline: inout Timeline, _ limit: Int64, ignoresExpired: Bool) {
    let open = firstOpenPlace(in: partition, limit)
    timeline.closedStart = open > 0 ? window(open - 1, of: partition).start : .min
    timeline.closedCount = open - place(of: timeline.closedStart, in: partition)
    timeline.openPlace = open
  }

  func mayHaveClosedWindow(in partition: Int, since timeline: Timeline, _ limit: Int64) -> Bool {
    timeline.openPlace != windowCount(of: partition) && isClosed(timeline.openPlace, partition, limit)
  }

  // MARK: Expiry

  func finalBounds(in partition: Int, _ state: PartitionState, expiry: Int64, _ limit: Int64) -> FinalBounds {
    var start = min(expiry, limit)
    guard partition >= 0 else { return FinalBounds(start: start, tick: start) }
    var end = state[.finalStart] ?? .min
    if case .event = program.rule, let border = state.horizon?.firstStart, border > limit, border <= expiry {
      // An evicted event has ended at the watermark.
      end = border
    }
    let open = max(firstOpenPlace(in: partition, limit), place(of: end, in: partition))
    if open < windowCount(of: partition) { start = min(start, window(open, of: partition).start - program.rule.reach) }
    start = max(start, end)
    let last = min(open, place(of: expiry, in: partition)) - 1
    if last >= 0, case let window = window(last, of: partition), window.start >= end {
      end = program.lastTick(of: window) + 1
    }
    // A state window is closed by the next one. Rows with one timestamp may belong to two windows.
    let endsState: Bool =
      program.rule.isState && end > state[.finalStart] ?? .min
      && place(of: end, in: partition) <= min(firstOpenPlace(in: partition, limit), place(of: expiry, in: partition))
    return FinalBounds(start: start, tick: max(start, end), end: end, isRevocable: endsState)
  }

  var findsBoundsInRows: Bool { true }

  func firstOpenTicks(limit: (_ partition: Int) -> Int64?) -> [Int64?] {
    lines.indices.map { partition in limit(partition).map { firstOpenTick(in: partition, $0) } }
  }

  var dropsShortenFinalWindows: Bool {
    // A partition of count windows ends with its table, or else its stream ignores late rows.
    !program.rule.isCount
  }

  func finalEnd(
    in partition: Int, _ state: PartitionState, _ bounds: FinalBounds, expiry: Int64, firstSpan: Int64,
    evicted: (Range<Int64>) throws -> [Word]
  ) throws -> Int64? {
    guard let horizon = state.horizon, horizon.firstStart >= expiry else {
      return bounds.isRevocable || !program.rule.isState ? bounds.end : nil
    }
    let first: Int64 = state.lowestTick
    guard first < expiry else { return nil }
    var span: Int64 = max(program.rule.reach, firstSpan)
    while true {
      let end: Int64 = min(expiry.clampedSum(span), horizon.firstStart)
      let entries: [Word] = try evicted(first..<max(first, min(end, horizon.firstTick)))
      let line: PartitionLine = try rebuiltLine(of: partition, evicted: entries, from: first, before: end)
      let next: Int = line.index(of: expiry)
      guard next > 0 else { return nil }
      let tick: Int64 = line.windows[next - 1].end.clampedSum(program.rule.reach + 1)
      if case .event = program.rule, !line.windows[next - 1].isOpen { return tick }
      // A later window may share the last timestamp.
      if next < line.windows.count { return tick <= line.windows[next].start ? tick : nil }
      if end == horizon.firstStart { return tick }
      span = span > .max / 4 ? .max : span * 4
    }
  }

  func endWindows(before tick: Int64, in partition: Int) { lines[partition].breakTick = tick }

  /// The windows of some evicted entries, and of the rows in memory between two ticks.
  func rebuiltLine(of partition: Int, evicted: [Word], from first: Int64, before end: Int64) throws -> PartitionLine {
    var entries: [Word] = evicted
    forEachEntry(in: partition, before: end) { if $0[0] >= first { append(encoded: $0, to: &entries) } }
    let line: PartitionLine = lines[partition]
    return PartitionLine(try ordered(entries), program, breakTick: line.breakTick, folds: line.folds) { _ in true }
  }

  /// The rows from the last window on that starts before the expiry: where the later windows begin follows from them.
  func neededTimes(
    among rows: ExpiringRows, in partition: Int, _ state: PartitionState
  ) throws -> (floor: Int64, ranges: [ClosedRange<Int64>]) {
    let (expiry, open) = (rows.expiry, firstOpenPlace(in: partition, rows.limit))
    var (line, firstStart) = (lines[partition], state.horizon?.firstStart ?? .min)
    var floor = open < line.windows.count ? min(expiry, line.windows[open].start) : expiry
    var place = line.index(of: expiry) - 1
    if firstStart >= expiry {
      line = try rebuiltLine(of: partition, evicted: rows.evicted, from: state.lowestTick, before: expiry)
      (place, firstStart) = (line.windows.count - 1, .min)
    } else if program.rule.isState, place == open, place > 0 {
      // A run is open again when the rows after it are deleted.
      place -= 1
    }
    if program.rule.startsAfterPrevious, place > 0 { (place, firstStart) = (place - 1, .min) }
    if program.rule.startsAfterPrevious, lines[partition].windows.isEmpty, let first = line.rows.first {
      // The first window will begin with the rows that have no state.
      floor = min(floor, first.time)
    }
    while place > 0, !line.beginsTimestamp(window: place) { place -= 1 }
    if case .event = program.rule {
      // A row that is not late may begin an event around the later ones.
      floor = min(floor, rows.limit)
      if place >= 0, !line.windows[place].isOpen, line.windows[place].end < floor { place = -1 }
    }
    if place >= 0, line.windows[place].start >= firstStart { floor = min(floor, line.windows[place].start) }
    if let fold = line.folds.first, program.rule.isCount || !program.rule.resumesAtAnchor {
      // A final window that came back with fewer rows would move the later ones.
      var first = max(0, line.index(of: fold.previous.time + 1) - 1)
      while first > 0, !line.beginsTimestamp(window: first) { first -= 1 }
      floor = min(floor, line.windows[first].start)
    }
    if rows.queriesTable, let waiting = rows.waitingStart { floor = min(floor, waiting) }
    var last: Int64?
    line.rows.forEach(from: line.rows.position(of: RowStamp(time: floor))) { row in
      if row[0] < expiry { last = row[0] }
      return row[0] < expiry
    }
    if let fold = line.folds.last(where: { $0.previous.time < expiry }), fold.endTick >= expiry, floor < expiry {
      last = expiry - 1
    }
    // A query that names the table also sees the rows of an open window that `pre_filter` leaves out.
    let windows = lines[partition].windows
    if rows.queriesTable, open < windows.count, windows[open].start < expiry, let end = windows.last?.end {
      last = max(last ?? floor, min(end, expiry - 1))
    }
    return (floor, last.map { [floor...$0] } ?? [])
  }

  // MARK: Horizons

  func horizon(at place: Int, in partition: Int, _ limit: Int64) -> WindowHorizon? {
    guard isClosed(place, partition, limit) else { return nil }
    let window = window(place, of: partition)
    return WindowHorizon(firstTick: window.start, firstStart: window.start, safeTick: program.lastTick(of: window) + 1)
  }

  func lastHorizon(in partition: Int, after old: WindowHorizon?, _ limit: Int64) -> WindowHorizon? {
    guard case .event = program.rule else { return lastAnchor(in: partition, after: old, limit) }
    // The horizon lies after the closed events, and after the rows that belong to no event.
    let line = lines[partition]
    guard let first = line.rows.first, let last = line.rows.last else { return nil }
    let open = firstOpenPlace(in: partition, limit)
    let closedEnd = open > 0 ? line.windows[open - 1].end + 1 : .min
    let openStart = open < line.windows.count ? line.windows[open].start : .max
    let tick = min(max(closedEnd, min(last.time + 1, limit)), openStart)
    guard tick >= max(closedEnd, old?.firstStart ?? .min), tick > first.time else { return nil }
    return WindowHorizon(firstTick: tick, firstStart: tick, safeTick: tick)
  }

  func firstHorizon(in partition: Int, from firstTick: Int64, through tick: Int64, _ limit: Int64) -> WindowHorizon? {
    // The first session or state may have begun before the rows of the book.
    guard case .event(let rule) = program.rule else { return firstAnchor(in: partition, from: 1, through: tick, limit) }
    // No event is open after an end row, whatever the earlier rows are.
    var border: Int64?
    forEachEntry(in: partition, before: tick) { row in
      guard row[0] < border ?? .max else { return }
      border = row[RowStamp.wordCount + rule.end] == 1 ? row[0] + 1 : nil
    }
    return border.map { WindowHorizon(firstTick: $0, firstStart: $0, safeTick: $0) }
  }

  func beginsTimestamp(window place: Int, in partition: Int) -> Bool { lines[partition].beginsTimestamp(window: place) }

  func keepRows(in partition: Int, from first: Int64, of isKept: (_ table: Word) -> Bool) {
    let old = lines[partition]
    lines[partition] = PartitionLine(old.rows, program, breakTick: old.breakTick, folds: old.folds) {
      $0[0] >= first && isKept($0[1])
    }
  }
}
