import WeirHost
import WeirTables

// A late row far before a horizon does not lower it, because that would read all rows in between. The core puts its
// book aside, and takes the row into a *detached* book. That one has the rows from an anchor before the late row to an
// anchor after it, beyond which no window can change. The core computes the output, and returns to its own book.
//
// An input that spans much time, such as the rows of a table with new tags, goes through several such books in the
// order of time. `InputProgress` tells which rows each partition has taken, so that the next book reads the right ones.
extension WindowStreamCore {
  /// The rows that the first attempt reads after a late row. Further attempts double them.
  private static let detachedRowsMin: Int = 1 << 12
  /// Attempts that succeed grow up to so many rows.
  private static var partRows: Int { ExecutionMode.size(1 << 15, eager: 16) }
  /// Fewer rows between a late row and its horizon are read back, and then serve further late rows too.
  private static let skippedRowsMin: Int = 1 << 16

  /// Divides an input into parts for detached books, and the rest for the core's own book.
  /// - Parameter take: is called for each of them, and last for the rest.
  func takeInParts(
    _ input: StreamInput, deletesSilently: Bool, now: Int64, take: (StreamInput) throws -> Void
  ) throws {
    guard states.hasHorizons, !agenda.clockRule.isForced, case .input? = source.pendingSteps.first?.work,
      input.earliestTick < safeTick
    else { return try take(input) }
    let tick: Int64 = clock.precision.ticks(ofNanoseconds: now)
    defer { progress = nil }
    let rest: StreamInput = try takeDistantRows(of: input, deletesSilently: deletesSilently, now: now, take: take)
    try readBack(after: progress?.shifts ?? [:], now: tick)
    try take(rest)
    if let error = progress?.error { throw error }
  }

  /// - Returns: the rows that are left for the core's own book.
  private func takeDistantRows(
    of input: StreamInput, deletesSilently: Bool, now: Int64, take: (StreamInput) throws -> Void
  ) throws -> StreamInput {
    let tick: Int64 = clock.precision.ticks(ofNanoseconds: now)
    try lowerHorizons(before: [:], now: tick)
    var rest: StreamInput = input
    var near: Set<Int> = []
    var end: Int64 = 0
    // Each attempt visits the whole input.
    let inputCount: Int = input.allRows.reduce(0) { $0 + $1.count }
    var rowsMax: Int = ExecutionMode.size(max(Self.detachedRowsMin, inputCount / 8), eager: 1)
    var cost: Int = 0
    defer { detachedRowCount += cost }
    while true {
      var late: [Int: Int64] = try firstTicks(of: rest, deletesSilently: deletesSilently, now: now)
      late = late.filter { !near.contains($0.key) }
      guard let first = late.values.min() else { return rest }
      end = max(end, first)
      let last: Int64 = late.keys.reduce(0) { max($0, states[$1].horizon?.firstTick ?? 0) } - 1
      let tables: [Int]? = try output.tables(self, of: Array(late.keys))
      var batches = TimeBatches(source, from: end, through: last, of: tables, rowsMax: rowsMax)
      guard end <= last, skips(rowCount: try IncompleteState.reading { try source.rowCount(end...last, of: tables) }),
        let ticks = try IncompleteState.reading({ try batches.nextTicks() })
      else { return rest }
      end = ticks.upperBound + 1
      let border: Int64 = book.lastStart(forRowAt: end)
      near.formUnion(late.keys.filter { states[$0].horizon?.firstTick ?? .min <= border })
      late = late.filter { !near.contains($0.key) && $0.value < border }
      guard !late.isEmpty else { continue }
      // A scan decodes a block of each table, however few rows it needs.
      cost += rowsMax + 128 * (tables?.count ?? source.source.ordinals.count)
      let progress: InputProgress = try beginParts(of: input, now: now)
      progress.readRowCount = 0
      var hasTaken: Bool = false
      try detached(late, before: border, progress, now: tick) {
        hasTaken = try takePart(of: &rest, late, before: border, progress, now: now, take: take)
      }
      // A long window is read again for each part, so the parts grow with it.
      if !hasTaken || rowsMax < Self.partRows || progress.readRowCount > 3 * rowsMax { rowsMax *= 2 }
    }
  }

  /// By partition, the time from which a detached book has to take an input.
  private func firstTicks(of input: StreamInput, deletesSilently: Bool, now: Int64) throws -> [Int: Int64] {
    let found: UnsafeTicks = try unsafeTicks(of: input, deletesSilently: deletesSilently, now: now)
    var ticks: [Int: Int64] = found.earliest
    for (partition, time) in found.deferred { ticks[partition] = ticks[partition].map { min($0, time) } }
    for (partition, shift) in progress?.shifts ?? [:] { ticks[partition] = shift.end }
    return ticks
  }

  /// Whether the rows up to a horizon stay in the table. They are read back once the detached books of earlier inputs
  /// have cost as much, unless they need much of the memory.
  private func skips(rowCount: Int) -> Bool {
    Shortcut.pruning.pays(rowCount, from: Self.skippedRowsMin)
      && (detachedRowCount < rowCount || rowCount > ExecutionMode.size(MemoryLimit.bytes / 1024, eager: 0))
  }

  private func beginParts(of input: StreamInput, now: Int64) throws -> InputProgress {
    if let progress { return progress }
    let new: InputProgress = InputProgress(input, source.pendingSteps, now: now)
    // A window that earlier rows have marked would be computed without this input, after a part has written it.
    if hasIndependentResults, !agenda.changes.isEmpty {
      new.error = try IncompleteState.isolating { try computeEarly(now: now) }
    }
    progress = new
    return new
  }

  // MARK: Detached books

  /// Runs some work on a book with the rows of some partitions from an anchor up to a tick.
  /// - Parameter late: by partition, the time that has to be after the anchor.
  private func detached(
    _ late: [Int: Int64], before end: Int64, _ progress: InputProgress, now: Int64, _ work: () throws -> Void
  ) throws {
    collectChanges()
    do { for partition in late.keys { try findPhase(at: end, in: partition, progress, now: now) } } catch {
      throw IncompleteState(cause: error)
    }
    let own = (book: book, agenda: agenda, closing: output.closing, timeline: timelines[selected ?? 0])
    let ownStates: [(partition: Int, state: PartitionState)] = late.keys.map { ($0, states[$0]) }
    book = query.program.makeBook(query.encoder, source.source)
    book.setPartitionNumbers(own.book.partitionNumbers)
    book.assumeAllRows(own.book.knowsAllRows)
    if own.book.hasMovedRows { book.noteMovedRows() }
    agenda = Agenda(own.agenda.clockRule)
    swap(&agenda.lateRows, &own.agenda.lateRows)
    output.restore(closing: MinHeap())
    for (partition, state) in ownStates {
      book.endWindows(before: state[.finalStart] ?? .min, in: partition)
      states[partition].horizon = WindowHorizon(
        firstTick: end, firstStart: end + 1, safeTick: end + 1, lowestTick: state.horizon?.lowestTick ?? .min)
    }
    isDetached = true
    defer {
      isDetached = false
      for (partition, state) in ownStates {
        reattach(partition, as: state, before: end)
        own.book.endWindows(before: states[partition][.finalStart] ?? .min, in: partition)
      }
      swap(&agenda.lateRows, &own.agenda.lateRows)
      own.agenda.unfilledGap = [own.agenda.unfilledGap, agenda.unfilledGap].compactMap { $0 }.min()
      book = own.book
      agenda = own.agenda
      output.restore(closing: own.closing)
      timelines[selected ?? 0] = own.timeline
    }
    try readBack(after: progress.shifts.filter { late[$0.key] != nil }, now: now)
    try lowerHorizons(before: late.filter { progress.shifts[$0.key] == nil }, now: now)
    try work()
  }

  /// Gives a partition its own horizon again, with what the detached book adds to its evicted rows and results.
  private func reattach(_ partition: Int, as own: PartitionState, before end: Int64) {
    keepMarkedEntries(in: partition, before: end)
    let lastStart: Int64 = states[partition].written.last(before: end) ?? .min
    let borders: [Int64] = borderedGaps?.borders(of: states[partition], before: lastStart) ?? []
    var horizon: WindowHorizon? = own.horizon
    horizon?.lowestTick = min(own.horizon?.lowestTick ?? .min, book.firstTick(in: partition) ?? .max)
    states[partition].horizon = horizon
    states[partition].written = own.written
    states[partition].written.formUnion(borders)
    states[partition].opened = own.opened
  }

  // MARK: Parts

  /// Gives the detached book the rows of an input that it can take.
  /// - Parameter input: loses these rows. It keeps those that other partitions may have counted too.
  /// - Returns: false if there are none.
  private func takePart(
    of input: inout StreamInput, _ late: [Int: Int64], before end: Int64, _ progress: InputProgress, now: Int64,
    take: (StreamInput) throws -> Void
  ) throws -> Bool {
    let kinds: [SeriesSource.Rows?] = [input.deleted, input.replaced, input.inserted, input.stored]
    // The partition of each row; nil for one that the book looks for in all partitions.
    var owners: [[Int?]] = []
    var lastTicks: [Int?: Int64] = [:]
    for (kind, rows) in kinds.enumerated() {
      owners.append([])
      guard let rows else { continue }
      let searched: Set<Word> = kind < 2 ? searchedTables(of: rows, isDeleted: kind == 0) : []
      owners[kind] = zip(rows.tables, try knownPartitions(of: rows, now: now)).map { searched.contains($0) ? nil : $1 }
      for (time, owner) in zip(rows.ticks, owners[kind]) where time < end {
        lastTicks[owner] = max(lastTicks[owner] ?? .min, time)
      }
    }
    var ends: [Int: Int64] = [:]
    for (partition, first) in late {
      let last: Int64 = max(first, lastTicks[partition] ?? .min, lastTicks[nil] ?? .min)
      ends[partition] = endOfPart(with: first...last, before: end, in: partition)
    }
    guard let lastEnd = ends.values.max(), let first = ends.keys.compactMap({ late[$0] }).min() else { return false }
    func selecting(_ isKept: (_ time: Int64, _ owner: Int?) -> Bool) throws -> StreamInput {
      let kept: [SeriesSource.Rows?] = try zip(kinds, owners).map { rows, owners in
        guard var rows = rows, case let times = rows.ticks else { return nil }
        try rows.keep(times.indices.filter { isKept(times[$0], owners[$0]) })
        return rows
      }
      var part: StreamInput = input
      part.deleted = kept[0].flatMap { $0.count > 0 ? $0 : nil }
      part.replaced = kept[1].flatMap { $0.count > 0 ? $0 : nil }
      part.inserted = kept[2] ?? input.inserted
      part.stored = kept[3] ?? input.stored
      return part
    }
    let part: StreamInput = try selecting { time, owner in
      owner.map { time < ends[$0] ?? .min } ?? (time >= first && time < lastEnd)
    }
    input = try selecting { time, owner in owner.map { time >= ends[$0] ?? .min } ?? true }
    progress.partEnds = ends
    let error: (any Error)? = try IncompleteState.isolating { try take(part) }
    progress.error = progress.error ?? error
    progress.partEnds = nil
    handOnShifts(progress)
    for (partition, end) in ends {
      progress.takenEnds[partition] = end
      progress.phases[partition] = (end, 0)
    }
    return true
  }

  /// The tick before which the detached book can take the rows of a partition; nil if it can take none.
  /// - Parameter times: the first and the last row of the input before the end of the book.
  private func endOfPart(with times: ClosedRange<Int64>, before end: Int64, in partition: Int) -> Int64? {
    // Only the windows beyond the expiry show which ones are final.
    if countBook == nil, hasAnchor(after: max(times.upperBound, ledger.expiry), before: end, in: partition) {
      return end
    }
    guard mayEndPartBetweenRows(from: times.lowerBound) else { return nil }
    func start(_ place: Int) -> Int64 { book.window(place, of: partition).start }
    let places: Range<Int> = 0..<book.windowCount(of: partition)
    var place: Int = places.partitionPoint(where: { hasAnchor(after: start($0) - 1, before: end, in: partition) }) - 1
    while place >= 0, countBook?.beginsTimestamp(window: place, in: partition) == false { place -= 1 }
    return place >= 0 && start(place) > times.lowerBound ? start(place) : nil
  }

  /// Whether a part may end at the start of any window. A window that two parts change is then computed twice.
  private func mayEndPartBetweenRows(from first: Int64) -> Bool {
    guard first >= ledger.expiry else { return false }
    if countBook != nil || stored?.intervals.isTumbling == true { return true }
    // A trigger would have two events, and `recallHistory` would count the rows of the next part.
    return !output.queriesTable && first >= stored?.endOfEarlierWindows ?? .min
  }

  /// Whether the rows before a tick shield the later windows from a change at a time.
  private func hasAnchor(after time: Int64, before end: Int64, in partition: Int) -> Bool {
    guard let limit = threshold, time < end else { return false }
    let next: Int = book.place(of: time.clampedSum(reach + 1), in: partition)
    switch query.program.rule {
    case .interval(let rule) where hasIndependentResults: return rule.end(of: rule.start(before: time)) <= end
    case .session: return max(time, next > 0 ? book.window(next - 1, of: partition).end : time).clampedSum(reach) < end
    case .event(let rule):
      var hasEndRow: Bool = false
      book.forEachEntry(in: partition, before: end) {
        if $0[0] > time, $0[RowStamp.wordCount + rule.end] == 1 { hasEndRow = true }
      }
      return hasEndRow
    default:
      // The first window after the change may still join its neighbour, so that takes two anchors.
      let anchors = (next..<book.windowCount(of: partition)).lazy.filter { [book] in
        book.horizon(at: $0, in: partition, limit)?.safeTick ?? .max < end
      }
      return !anchors.dropFirst().isEmpty
    }
  }
}
