import WeirTables

/// The end of a part that has moved all later count windows. The windows from `firstTick` on have had no output.
struct CountShift {
  /// The start of the first window that reaches beyond the part, or of an earlier one that begins a timestamp.
  let firstTick: Int64
  /// Earlier windows have not changed, or have had their output.
  let firstStart: Int64
  /// The end of the part. It is the start of a window as it was before the input.
  let end: Int64
  /// The rows that the input has added before `end`, less those that it has removed.
  let weight: Int
  /// The starts in `firstTick..<end` that `PartitionState` had after the part.
  var written: [Int64] = []
  var opened: [Int64] = []
}

// A count window with a step above 1 begins at a multiple of its step from the first row of the partition. The book
// begins with such a window, so the rows before it are counted backwards, and no earlier row has to be read. A delete
// moves all later windows. Each part then hands its last rows to the next one, which takes them as late rows.
extension WindowStreamCore {
  /// Nil for other windows.
  var countBook: SequenceBook? { query.program.rule.movesLaterBorders ? book as? SequenceBook : nil }

  /// Notes where the windows of a partition begin after a tick, for a detached book that ends there.
  /// - Parameter now: in ticks.
  func findPhase(at tick: Int64, in partition: Int, _ progress: InputProgress, now: Int64) throws {
    guard countBook != nil, progress.shifts[partition] == nil, let horizon = states[partition].horizon else { return }
    let count: Int =
      try progress.phases[partition].map { try $0.rowCount - countedRowCount($0.tick..<tick, in: partition, now: now) }
      ?? countedRowCount(tick..<horizon.firstTick, in: partition, now: now)
    progress.phases[partition] = (tick, count)
  }

  /// Leaves out the entries before the first count window among them.
  /// - Parameter ticks: the times of the entries, which end at the first row of the book. They lose the same times.
  func aligned(_ entries: [Word], in partition: Int, ticks: inout Range<Int64>) throws -> [Word] {
    guard let book = countBook, ticks.lowerBound != progress?.shifts[partition]?.end else { return entries }
    let phase = progress?.phases[partition]
    let laterCount: Int = isDetached && phase?.tick == ticks.upperBound ? phase?.rowCount ?? 0 : 0
    // A stream of an earlier format does not know which rows it ignored. They must not move later windows.
    let isFirst: Bool = ticks.lowerBound <= states[partition].lowestTick
    let kept: [Word] = try book.fromFirstWindow(entries, before: laterCount, beginningTimestamp: !isFirst)
    if !isFirst { ticks = (kept.first ?? ticks.upperBound)..<ticks.upperBound }
    return kept
  }

  /// Reads the windows from the end of some shifts on, as they were before the input.
  /// - Parameter now: in ticks.
  func readBack(after shifts: [Int: CountShift], now: Int64) throws {
    guard !shifts.isEmpty else { return }
    collectChanges()
    try unfold(Array(shifts.keys), now: now)
    do { try readBack(from: shifts.mapValues(\.end), now: now) } catch { throw IncompleteState(cause: error) }
    for (partition, shift) in shifts {
      let oldStart: Int64 = states[partition].horizon?.firstStart ?? .min
      states[partition].horizon?.firstStart = shift.end
      states[partition].horizon?.safeTick = shift.end
      try markWritten(before: oldStart, in: partition)
    }
    findSafeTick()
    noteOpenWindows()
  }

  /// Gives the book the last rows of the previous part. Its windows move when it settles.
  /// - Parameter now: in ticks.
  /// - Returns: for each partition of a detached book, its rows less those that the input has added so far.
  func takeShifts(now: Int64) throws -> [Int: Int] {
    guard let progress, let book = countBook else { return [:] }
    var weights: [Int: Int] = [:]
    for (partition, shift) in progress.shifts where progress.isDue(shift.end, in: partition) {
      let ticks: Range<Int64> = shift.firstTick..<shift.end
      do {
        let entries: [Word] = try countedEntries([partition: ticks], now: now)[partition] ?? []
        try book.shift(partition, by: shift.weight, prepending: entries, from: shift.firstTick)
      } catch { throw IncompleteState(cause: error) }
      removeKeptEntries(in: partition) { ticks.contains($0[0]) }
      states[partition].horizon?.firstTick = shift.firstTick
      states[partition].horizon?.firstStart = shift.firstStart
      states[partition].written.formUnion(shift.written)
      states[partition].opened.formUnion(shift.opened)
      for start in shift.written { agenda.changes.insert(start, in: partition) }
      weights[partition] = shift.weight
      progress.shifts[partition] = nil
    }
    var counts: [Int: Int] = [:]
    for (partition, _) in progress.partEnds ?? [:] {
      counts[partition] = book.lines[partition].rows.count - (weights[partition] ?? 0)
    }
    return counts
  }

  /// Notes a shift for each partition whose changes reach beyond the present part.
  /// - Parameter oldCounts: the result of `takeShifts`.
  /// - Precondition: the book is settled.
  func noteShifts(oldCounts: [Int: Int]) {
    guard let progress, let book = countBook, let ends = progress.partEnds else { return }
    collectChanges()
    let changes: [WindowID] = agenda.changes.sorted()
    for (partition, end) in ends {
      func firstChange(from tick: Int64) -> Int64? {
        let index: Int = changes.partitionPoint(where: { ($0.partition, $0.start) < (partition, tick) })
        return index < changes.count && changes[index].partition == partition ? changes[index].start : nil
      }
      guard firstChange(from: end) != nil else { continue }
      var place: Int = book.firstPlace(overlapping: end...end, in: partition)
      place = max(0, min(place, book.place(of: end, in: partition) - 1))
      while place > 0, !book.beginsTimestamp(window: place, in: partition) { place -= 1 }
      let first: Int64 = min(end, book.window(place, of: partition).start)
      let start: Int64 = max(firstChange(from: first) ?? end, states[partition].horizon?.firstStart ?? .min)
      progress.newShifts[partition] = CountShift(
        firstTick: first, firstStart: min(start, end), end: end,
        weight: book.lines[partition].rows.count - (oldCounts[partition] ?? 0))
    }
  }

  /// The windows from this start on wait for the next part.
  func firstWithheldStart(in partition: Int) -> Int64? { progress?.newShifts[partition]?.firstTick }

  /// Lets the next part begin with the shifts of the present one.
  func handOnShifts(_ progress: InputProgress) {
    for (partition, var shift) in progress.newShifts {
      let ticks: Range<Int64> = shift.firstTick..<shift.end
      shift.written = states[partition].written.times.filter(ticks.contains)
      shift.opened = states[partition].opened.times.filter(ticks.contains)
      progress.shifts[partition] = shift
    }
    progress.newShifts = [:]
  }
}

extension SequenceBook {
  /// The entries from the first count window on, in their order; none without a window.
  /// - Parameter laterCount: the rows between the entries and the start of a later window.
  fileprivate func fromFirstWindow(_ entries: [Word], before laterCount: Int, beginningTimestamp: Bool) throws -> [Word]
  {
    guard case .count(_, let step) = program.rule else { return entries }
    let rows: TimeOrderedRows = try ordered(entries)
    var remaining: Int = rows.count + laterCount
    var previous: Int64?
    var kept: [Word] = []
    rows.forEach(from: rows.start) { row in
      if !kept.isEmpty || remaining % step == 0 && !(beginningTimestamp && row[0] == previous) {
        append(encoded: row, to: &kept)
      }
      remaining -= 1
      previous = row[0]
      return true
    }
    return kept
  }
}
