import WeirHost
import WeirTables

/// The windows that one step of a stream must not write.
struct FinalWindows {
  /// By partition: earlier windows are final.
  var firstStarts: [Int: Int64] = [:]
  /// That tick for the other partitions whose number is below `knownCount`, and for new ones.
  var others = Int64.min
  var new = Int64.min
  var knownCount = 0
  /// By partition: the new values of `PartitionState.Border.finalStart`.
  var lastingStarts: [Int: Int64] = [:]

  func firstStart(in partition: Int) -> Int64 { firstStarts[partition] ?? (partition < knownCount ? others : new) }
}

// A window is final when it is closed and starts before the first tick that has not expired. Rows that lie only in
// final windows are ignored, and no step writes a final window again. The clock decides that, and no flush does: a
// flush retains the expired rows that any other window needs.
//
// A partition whose rows had all expired when they came is loading history. Its own last row closes its windows, so
// that history may come table by table.
//
// A state window is closed by the next one, and a gap is filled from its neighbours. Later rows may come and go, so
// `finalStart` remembers that such windows have been final.
extension WindowStreamCore {
  /// Windows of a partition whose last tick is before it may be final.
  func finalLimit(in partition: Int, _ limit: Int64) -> Int64 {
    min(limit, states[partition][.loadedTick]?.clampedDifference(options.watermark) ?? limit)
  }

  /// - Parameter partition: -1 for one without rows.
  func finalBounds(in partition: Int, expiry: Int64) -> FinalBounds {
    guard expiry > .min, let threshold else { return FinalBounds() }
    return book.finalBounds(in: partition, states[partition], expiry: expiry, finalLimit(in: partition, threshold))
  }

  // MARK: Input

  /// Takes the rows out of an input that lie only in final windows, as far as these are in memory.
  /// - Returns: the other rows, and the final windows if the input comes near one.
  func withoutFinalRows(_ input: StreamInput, now: Int64) throws -> (input: StreamInput, final: FinalWindows?) {
    let expiry = input.expiry
    guard expiry > .min, !agenda.clockRule.isForced, let limit = threshold else { return (input, nil) }
    let earliest = input.earliestTick
    let late: LateEffect? = lateEffect(of: input, from: earliest)
    guard let effect = late ?? tieEffect(from: earliest, limit) else { return (input, nil) }
    let isPlain = effect == .values && gaps == nil
    // The rows from before the stream that a late row brings along also lie in earlier windows.
    let isNear: Bool = (stored?.firstRecalledTick(byRowAt: earliest) ?? earliest) < expiry + reach
    guard !isPlain || isNear else { return (input, nil) }
    collectChanges()
    var known: [Int: FinalBounds] = [:]
    func bounds(_ partition: Int) -> FinalBounds {
      if let found = known[partition] { return found }
      var found = finalBounds(in: partition, expiry: expiry)
      // A timely row is never ignored.
      if late == nil { found.tick = min(found.tick, earliest) }
      if partition < 0, mayLoad(input) { found = FinalBounds() }
      if input.isMove, firstDeletedTick < found.tick, partition < 0 || effect == .bounds {
        // Rows that have left an open window of their old partition must count in the new one, except in a window that
        // is final there.
        found.tick = max(firstDeletedTick, found.end)
        found.start = min(found.start, book.lastStart(forRowAt: found.tick))
      } else if input.isMove {
        // Expired rows that have stayed in their old partition do not move into one that is loading history.
        found.tick = max(found.tick, min(firstDeletedTick, expiry))
      }
      known[partition] = found
      return found
    }
    func part(of rows: SeriesSource.Rows, in partitions: [Int], isFinal: Bool) throws -> SeriesSource.Rows {
      let times = rows.ticks
      var rows = rows
      // The marked rows of a table that moves have stayed in final windows of an earlier partition.
      let keys = input.isMove && effect == .bounds ? rows.ledgerKeys(query.encoder) : nil
      let kept = times.indices.filter { row in
        (times[row] < bounds(partitions[row]).tick || keys.map { ledger.hasOwnMark($0[row]) } == true) == isFinal
      }
      if kept.count < rows.count { try rows.keep(kept) }
      return rows
    }
    func part(isFinal: Bool) throws -> StreamInput {
      var own = try input.selecting { try part(of: $0, in: try knownPartitions(of: $0, now: now), isFinal: isFinal) }
      guard earliest <= ledger.lastRetaggedTick else { return own }
      func removed(_ rows: SeriesSource.Rows) throws -> SeriesSource.Rows? {
        let kept = try part(of: rows, in: try countedPartitions(of: rows, now: now), isFinal: isFinal)
        return kept.count > 0 ? kept : nil
      }
      (own.deleted, own.replaced) = (try input.deleted.flatMap(removed), try input.replaced.flatMap(removed))
      return own
    }
    let isSpread = [input.deleted, input.replaced].contains { $0.map(spreadTables)?.isEmpty == false }
    if isSpread { for partition in partitions { _ = bounds(partition) } }
    let ignored = try part(isFinal: true)
    let isIgnoring = ignored.earliestTick < .max
    let hasFinal = known.keys.contains { $0 >= 0 && book.firstTick(in: $0) ?? .max < expiry + reach }
    guard isIgnoring || hasFinal || isNear else { return (input, nil) }
    var final = FinalWindows(new: bounds(-1).start, knownCount: book.keys.count)
    if isPlain { final.others = finalBounds(in: -1, expiry: expiry).start }
    for (partition, found) in known where partition >= 0 {
      final.firstStarts[partition] = found.start
      if found.isRevocable { final.lastingStarts[partition] = found.end }
      if gaps != nil {
        final.firstStarts[partition] = min(found.start, output.firstOpenGap(self, in: partition, limit))
      }
    }
    let admitted = isIgnoring ? try part(isFinal: false) : input
    for partition in try output.partitionsWithFinalGaps(self, after: admitted, limit, now: now) where partition >= 0 {
      final.lastingStarts[partition] = bounds(partition).start
    }
    guard isIgnoring else { return (input, final) }
    try markIgnored(ignored, now: now)
    for time in try filtered(ignored.inserted, clock.precision.ticks(ofNanoseconds: now)).ticks where !input.isMove {
      agenda.lateRows.add(time, by: limit - time, now: now, .final)
    }
    return (admitted, final)
  }

  /// Takes the expired rows out of a delete that no window has.
  /// - Precondition: the input has no rows of final windows.
  func withoutUncountedRows(_ input: StreamInput) throws -> StreamInput {
    guard let deleted = input.deleted, deleted.earliestTick < input.expiry else { return input }
    let rest = try book.retained(among: deleted, in: partitions, expiry: input.expiry)
    var input = input
    input.deleted = rest.count > 0 ? rest : nil
    return input
  }

  /// Nil for an input that changes no closed window or gap.
  /// - Parameter earliest: the time of its earliest row.
  func lateEffect(of input: StreamInput, from earliest: Int64) -> LateEffect? {
    guard let limit = threshold else { return nil }
    let removesRows = input.deleted != nil || input.replaced != nil
    return book.lateEffect(from: earliest, removesRows: removesRows, limit, latest: latest ?? limit)
      ?? (removesRows && gaps != nil ? .values : nil)
  }

  /// The effect of a new row with the latest timestamp, which a composite key may place before the last row.
  private func tieEffect(from earliest: Int64, _ limit: Int64) -> LateEffect? {
    guard earliest == latest, query.encoder.secondColumn != nil else { return nil }
    return book.lateEffect(from: earliest, removesRows: false, limit, latest: earliest + 1)
  }

  /// Keeps windows final from now on.
  /// - Precondition: their earlier changes have been computed.
  func raiseFinalStarts(to starts: [Int: Int64]) {
    for (partition, start) in starts {
      // A gap that has never been filled is not final.
      let start = query.fill == nil ? start : min(start, (states[partition].lastWrittenStart ?? .min) + 1)
      guard start > states[partition][.finalStart] ?? .min else { continue }
      states[partition][.finalStart] = start
      book.endWindows(before: start, in: partition)
    }
  }

  /// Whether the new partitions of an input may be loading history.
  private func mayLoad(_ input: StreamInput) -> Bool {
    guard !options.ignoresExpired || tableTicks != nil else { return false }
    return !query.keys.isEmpty && !input.isMove && input.deleted == nil
  }

  /// Notes how far the partitions have come that are loading history.
  /// - Parameter knownCount: the number of partitions before the input.
  func noteLoadedRows(_ input: StreamInput, knownCount: Int, now: Int64) throws {
    let begins = book.keys.count > knownCount && mayLoad(input) && input.inserted.earliestTick < input.expiry
    guard begins || states.contains(.loadedTick) else { return }
    var lastTicks: [Int: Int64] = [:]
    for (partition, time) in zip(try knownPartitions(of: input.inserted, now: now), input.inserted.ticks)
    where states[partition][.loadedTick] != nil || (begins && partition >= knownCount) {
      lastTicks[partition] = max(lastTicks[partition] ?? states[partition][.loadedTick] ?? .min, time)
    }
    for (partition, tick) in lastTicks { states[partition][.loadedTick] = tick < input.expiry ? tick : nil }
  }

  /// Applies an input whose changes of final windows are dropped. Earlier changes of such windows are still written.
  func apply(_ input: StreamInput, sparing final: FinalWindows, now: Int64) throws {
    try computeEarly(now: now)
    raiseFinalStarts(to: final.lastingStarts)
    try apply(input, now: now)
    finalWindows = final
    try computeSparingFinalWindows(now: now)
    // The expiry of this step decides which rows from before the stream count. A delete has to wait: it may be the
    // first half of a change of tags, which the table does not have yet.
    guard recomputesWindows, historyEnd != nil, input.inserted.count > 0 else { return }
    finalWindows = final
    defer { finalWindows = nil }
    try source.afterPresentStep { try computeEarly(now: now) }
  }

  /// Drops the changes of `finalWindows`, and resets that.
  func computeSparingFinalWindows(now: Int64) throws {
    guard let final = finalWindows else { return }
    defer { finalWindows = nil }
    // Other windows have neighbours, which their output may write too.
    if defersLateRows { return try source.afterPresentStep { try computeEarly(now: now) } }
    guard recomputesWindows else { return try computeEarly(now: now) }
    collectChanges()
    _ = agenda.changes.take { $0.start < final.firstStart(in: $0.partition) }
  }

  /// Computes the output now, for the next call of `output`.
  func computeEarly(now: Int64) throws {
    // The journal may end before this output.
    let wasReplaying = isReplaying
    isReplaying = false
    defer { isReplaying = wasReplaying }
    var outputs = earlyOutputs
    earlyOutputs = []
    outputs += try wholeOutput(now: now)
    earlyOutputs = outputs
  }

  // MARK: Rows that leave the table

  func expireRows(before tick: Int64, retaining retained: inout RetainedTimes, now: Int64) throws {
    let needed = try raiseFloors(before: tick, now: now)
    guard !needed.isEmpty else { return }
    let tables = try tablesOfPartitions()
    for (partition, ticks) in needed {
      retained.add(ticks, of: tables.map { $0[partition] ?? [] } ?? source.table.map { [$0.ordinal] }, clock.precision)
    }
  }

  /// Raises the floor of each partition to the first row that a window needs which is not final.
  /// - Parameter some: the partitions to do that for; nil for all.
  /// - Returns: the times before `expiry` that have such rows.
  func raiseFloors(
    before expiry: Int64, among some: [Int]? = nil, now: Int64
  ) throws -> [(partition: Int, ticks: ClosedRange<Int64>)] {
    guard let threshold, let latest else { return [] }
    collectChanges()
    let partitions = some ?? Array(self.partitions)
    var wanted: [Int: Range<Int64>] = [:]
    for partition in partitions {
      guard let horizon = states[partition].horizon else { continue }
      let end = book.endOfDecidingRows(before: horizon, expiry: expiry, readsPrevious: readsPreviousInterval)
      if case let first = states[partition].lowestTick, first < end { wanted[partition] = first..<end }
    }
    let evicted = try countedEntries(wanted, now: clock.precision.ticks(ofNanoseconds: now))
    var needed: [(partition: Int, ticks: ClosedRange<Int64>)] = []
    for partition in partitions {
      let expiring = ExpiringRows(
        expiry: expiry, limit: finalLimit(in: partition, threshold), latest: states[partition][.loadedTick] ?? latest,
        evicted: evicted[partition] ?? [], readsPreviousInterval: readsPreviousInterval,
        queriesTable: output.queriesTable, waitingStart: output.waitingStart(self, in: partition))
      let (floor, ranges) = try book.neededTimes(among: expiring, in: partition, states[partition])
      needed += ranges.map { (partition, $0) }
      if keepsLedger, floor > states[partition][.floor] ?? .min {
        states[partition][.floor] = floor
        removeKeptEntries(in: partition) { $0[0] < floor }
      }
    }
    if !allowsHorizons, !recomputesWindows { dropFinalWindows(of: partitions, expiry: expiry) }
    return needed
  }

  /// Lets the expired rows be read back by which an open window grows to an earlier start.
  func lowerFloors(for input: StreamInput, now: Int64) throws {
    guard states.contains(.floor), input.inserted.earliestTick < input.expiry else { return }
    let rows = try filtered(input.inserted, clock.precision.ticks(ofNanoseconds: now))
    for (partition, time) in zip(try knownPartitions(of: rows, now: now), rows.ticks) {
      if let old = states[partition][.floor] { states[partition][.floor] = book.floor(old, afterRowAt: time) }
    }
  }

  private var readsPreviousInterval: Bool { query.fill != nil || query.looksBeyondWindows }

  /// Whether a result depends on the window before it, however long ago that has expired.
  var readsFinalNeighbours: Bool { readsPreviousInterval || keepsAllWindows }

  /// Whether a dropped table takes rows along that tell where the final windows end. Count windows need that only
  /// where a table that is created again may lag.
  var remembersFinalEnds: Bool { book.dropsShortenFinalWindows || tableTicks != nil && query.program.rule.isCount }

  /// Keeps the final windows of some partitions as long as they are now, whichever rows they lose.
  func rememberFinalEnds(in partitions: [Int], now: Int64) throws {
    var ends: [Int: Int64] = [:]
    for partition in partitions {
      guard let end = try finalEnd(in: partition, now: now), end > states[partition][.finalStart] ?? .min else {
        continue
      }
      // A window that an earlier drop has closed is still to be written.
      if end <= output.waitingStart(self, in: partition) ?? .max { ends[partition] = end }
    }
    guard !ends.isEmpty else { return }
    try computeEarly(now: now)
    raiseFinalStarts(to: ends)
  }

  private func finalEnd(in partition: Int, now: Int64) throws -> Int64? {
    let bounds: FinalBounds = finalBounds(in: partition, expiry: ledger.expiry)
    let tick: Int64 = clock.precision.ticks(ofNanoseconds: now)
    return try book.finalEnd(
      in: partition, states[partition], bounds, expiry: ledger.expiry, firstSpan: clock.precision.ticksPerSecond
    ) { try countedEntries([partition: $0], now: tick)[partition] ?? [] }
  }

  func releaseFinalRows(around table: TableState, besides done: inout Set<Int>, now: Int64) throws {
    let releases: Bool = tableKeyIndex == nil && readsFinalNeighbours
    guard releases || remembersFinalEnds else { return }
    let nameIndex: Int? = tableKeyIndex
    let new = (try partitions(of: [table]) ?? Array(partitions)).filter { partition in
      nameIndex.map { key(partition)[$0].letters == table.name } != false && done.insert(partition).inserted
    }
    guard !new.isEmpty else { return }
    collectChanges()
    if remembersFinalEnds { try rememberFinalEnds(in: new, now: now) }
    guard releases else { return }
    if !agenda.changes.isEmpty { try computeEarly(now: now) }
    try releaseFinalRows(in: new, now: now)
  }

  /// Forgets the rows of some partitions that a flush would remove now.
  func releaseFinalRows(in partitions: [Int], now: Int64) throws {
    _ = try raiseFloors(before: ledger.expiry, among: partitions, now: now)
    for partition in partitions {
      guard let floor = states[partition][.floor], book.firstTick(in: partition) ?? .max < floor else { continue }
      book.keepRows(in: partition, from: floor, of: { _ in true })
      guard book.windowCount(of: partition) > 0 else { continue }
      _ = states[partition].written.replace(after: .min, before: book.window(0, of: partition).start, with: [])
    }
  }

  /// Where closed windows cannot leave memory, final ones can. The last two stay as neighbours of the others.
  private func dropFinalWindows(of partitions: [Int], expiry: Int64) {
    guard agenda.changes.isEmpty else { return }
    var firstTicks: [Int: Int64] = [:]
    for partition in partitions where states[partition][.shortenedStart] == nil {
      var end = finalBounds(in: partition, expiry: expiry).start
      // A delete can still empty a final interval that overlaps a later one.
      if end > .min { end = book.firstStart(overlapping: end) }
      var place = book.place(of: end, in: partition) - 1
      while place > 0, !query.program.qualifies(book.window(place, of: partition)) { place -= 1 }
      guard place > 1, book.beginsTimestamp(window: place - 1, in: partition) else {
        continue
      }
      let first = book.window(place - 1, of: partition).start
      firstTicks[partition] = first
      _ = states[partition].written.replace(after: .min, before: first, with: [])
      _ = states[partition].opened.replace(after: .min, before: first - reach, with: [])
    }
    if !firstTicks.isEmpty { keepRows(from: firstTicks) }
  }
}
