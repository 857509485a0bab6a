import WeirHost
import WeirLog
import WeirTables

// A flush replaces the older rows of long sessions, states and events with `WindowFold`s. These rows are evicted as
// those before a horizon are: the table retains them beyond their expiry, and the marked ones become kept entries.
extension WindowStreamCore {
  /// The first tick at which a row leaves all folds of `partitions` valid; `Int64.min` without folds.
  var foldEnd: Int64 { timelines[selected ?? 0].foldEnd }

  var hasFolds: Bool { timelines.contains { $0.foldEnd > .min } }

  private var sequences: SequenceBook? { book as? SequenceBook }

  func findFoldEnd() {
    guard let sequences else { return }
    timelines[selected ?? 0].foldEnd = partitions.reduce(.min) { max($0, sequences.lines[$1].foldEnd) }
  }

  /// Folds the rows before the watermark.
  func foldWindows() {
    // A virtual table may show other rows than it has announced.
    guard let sequences, allowsHorizons, query.program.allowsFolds, query.calls.isEmpty, !source.store.isVirtual
    else { return }
    let (program, width, ledger) = (query.program, book.entryWidth, ledger)
    for partition in book.keys.indices {
      let first = max(states[partition][.floor] ?? .min, states[partition][.unrecordedTick] ?? .min)
      guard let limit = threshold(in: partition), first < limit else { continue }
      sequences.lines[partition].fold(first..<limit, program) { entry in
        if ledger.isMarked(entry) { states[partition].keptEntries += UnsafeBufferPointer(start: entry, count: width) }
      }
    }
    forEachTimeline(findFoldEnd)
    checkInvariants()
  }

  /// Keeps the present rows from being folded, because the table may differ from them without a mark in the ledger.
  func noteUnrecordedRows() {
    guard let sequences, query.program.allowsFolds else { return }
    for partition in book.keys.indices {
      let latest = timelines[eventRules == nil ? 0 : partition].latest
      if sequences.lines[partition].rows.count > 0 { states[partition][.unrecordedTick] = latest }
    }
  }

  // MARK: Reading rows back

  /// Reads the rows of the folds back that an input would invalidate.
  /// - Parameter now: nanoseconds since 1970.
  func unfold(for input: StreamInput, now: Int64) throws {
    guard foldEnd > .min, let sequences, let limit = threshold else { return }
    var earliest: [Int: Int64] = [:]
    func note(_ time: Int64, in partition: Int) {
      guard partition >= 0, time < sequences.lines[partition].foldEnd, time < earliest[partition] ?? .max else {
        return
      }
      let isIgnored = options.ignoresExpired && input.deleted == nil && sequences.isExpired(time, partition, limit)
      if !isIgnored { earliest[partition] = time }
    }
    for rows in input.allRows where rows.earliestTick < foldEnd {
      for (time, partition) in zip(rows.ticks, try knownPartitions(of: rows, now: now)) { note(time, in: partition) }
    }
    // A row that was counted under other values may be in any partition.
    for case let rows? in [input.deleted, input.replaced] where rows.earliestTick < foldEnd {
      let (spread, time) = (spreadTables(of: rows), rows.earliestTick)
      for partition in partitions where !spread.isEmpty && book.hasRow(in: partition, of: spread.contains) {
        earliest[partition] = min(time, earliest[partition] ?? .max)
      }
    }
    try unfold(from: earliest, now: clock.precision.ticks(ofNanoseconds: now))
  }

  /// Reads all folded rows of some partitions back.
  /// - Parameter now: in ticks.
  func unfold(_ partitions: [Int], now: Int64) throws {
    guard foldEnd > .min else { return }
    try unfold(from: Dictionary(uniqueKeysWithValues: partitions.map { ($0, .min) }), now: now)
  }

  /// Unfolds the windows that have got earlier rows from before their horizon.
  func unfoldStale(among partitions: Set<Int>, now: Int64) throws {
    guard foldEnd > .min, let sequences else { return }
    try unfold(partitions.filter { sequences.lines[$0].hasStaleFolds }, now: now)
  }

  /// - Parameter ticks: by partition, the time of a row that is about to come or go.
  private func unfold(from ticks: [Int: Int64], now: Int64) throws {
    guard let sequences else { return }
    var ranges: [Int: Range<Int64>] = [:]
    for (partition, tick) in ticks {
      guard let first = sequences.lines[partition].folds.first(where: { $0.endTick >= tick }) else { continue }
      ranges[partition] = first.ticks.lowerBound..<sequences.lines[partition].foldEnd
    }
    guard !ranges.isEmpty else { return }
    collectChanges()
    do {
      var entries = try foldedEntries(ranges, now: now)
      for (partition, range) in ranges {
        let rows = try sequences.ordered(entries.removeValue(forKey: partition) ?? [])
        sequences.lines[partition].unfold(from: range.lowerBound, with: rows, query.program)
        removeKeptEntries(in: partition) { range.contains($0[0]) }
      }
    } catch { throw IncompleteState(cause: error) }
    findFoldEnd()
    noteOpenWindows()
  }

  /// The folded entries at some times. A final window may have lost those before the floor.
  private func foldedEntries(_ ticks: [Int: Range<Int64>], now: Int64) throws -> [Int: [Word]] {
    var found = try countedEntries(ticks, now: now)
    for partition in ticks.keys {
      let floor = states[partition][.floor] ?? .min
      found[partition] = found[partition]?.entries(width: book.entryWidth) {
        $0[0] >= floor && book.isFolded($0[0], in: partition)
      }
    }
    return found
  }

  /// The keys of the rows that the windows of a trigger's partition have in a range of ticks, folded or not.
  func rowKeys(in partition: Int, _ ticks: ClosedRange<Int64>, now: Int64) throws -> [RowLedger.Key] {
    var keys = book.rowKeys(in: partition, ticks)
    let end = min(ticks.upperBound + 1, timelines[partition].foldEnd)
    guard ticks.lowerBound < end else { return keys }
    let folded = try selecting(partition) { try foldedEntries([partition: ticks.lowerBound..<end], now: now) }
    folded[partition]?.forEachEntry(width: book.entryWidth) {
      keys.append(RowLedger.Key(time: $0[0], table: $0[1], second: $0[2]))
    }
    return keys
  }

  // MARK: Saving

  /// The partitions of the present step that have folds.
  var foldedPartitions: [Int] {
    guard foldEnd > .min, let sequences else { return [] }
    return partitions.filter { !sequences.lines[$0].folds.isEmpty }
  }

  func saveFolds(of partition: Int, _ encoder: inout ByteEncoder) {
    encoder.add(Word(partition - partitions.lowerBound))
    encoder.add(sequences?.lines[partition].folds ?? [])
  }

  /// Restores the folds of one partition, whose windows then have to be found anew.
  func restoreFolds(_ decoder: inout ByteDecoder) throws {
    let (place, number) = (decoder.next, try decoder.number(Word.self))
    let folds = try decoder.states(WindowFold.self)
    guard let sequences, folds.allSatisfy({ $0.prefix.states.count == query.program.aggregates.count }) else {
      throw place.damaged("the aggregates of a window belong to another stream")
    }
    sequences.lines[try decoder.partition(number, among: partitions)].folds = folds
  }
}

extension SeriesStream {
  /// Reads folded rows back, before a statement after which the table may not return them as they were counted.
  /// - Parameter tables: states of tables, whose partitions of a trigger are meant; nil for all partitions.
  func unfoldWindows(around tables: [TableState]? = nil, now: Int64) {
    guard let windows = core.windows, suspension == nil, windows.hasFolds else { return }
    let tick = windows.clock.precision.ticks(ofNanoseconds: now)
    windows.source.pendingSteps = backlog[...]
    defer { windows.source.pendingSteps = [] }
    func unfold() throws { try windows.unfold(Array(windows.partitions), now: tick) }
    do {
      try StreamWatch(obeysStatement: !isReplaying).run {
        guard let tables, let events = core as? EventStreamCore else { return try windows.forEachTimeline(unfold) }
        let keys = try events.plan.keys(of: tables)
        guard !events.plan.isPartedByTable, keys.first != keys.last else { return }
        for number in keys.compactMap(events.number(of:)) { try windows.selecting(number, unfold) }
      }
    } catch { handle(error, now: now) }
  }
}
