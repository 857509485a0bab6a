import WeirLog
import WeirTables

/// A table that has left its partition while the stream queued its input.
struct LeavingTable: SavedState {
  /// Its `lastTick` is the end of the times of `rows`.
  let state: TableState
  /// The rows that the core may have evicted, and can no longer read back.
  let rows: SeriesSource.Rows

  init(_ state: TableState, rows: SeriesSource.Rows) {
    self.state = state
    self.rows = rows
  }

  init(saved decoder: inout ByteDecoder) throws {
    self.init(try TableState(saved: &decoder), rows: try SeriesSource.Rows(saved: &decoder))
  }

  func save(_ encoder: inout ByteEncoder) {
    state.save(&encoder)
    rows.save(&encoder)
  }
}

extension SeriesStream {
  /// Drops that follow each other within so many nanoseconds remain one step.
  private static let dropsGapMax: Int64 = 1_000_000_000

  /// Prepares the stream for a table that leaves its partition.
  ///
  /// A flush keeps only the last final window as the neighbour of later ones. If that window goes with the table, an
  /// earlier one must not take its place merely because no flush has removed it yet.
  func releaseFinalRows(around table: SeriesTable, now: Int64) {
    guard source.family != nil, let windows = core.windows, windows.readsFinalNeighbours || windows.remembersFinalEnds,
      expiry(now: now) > .min
    else { return }
    if backlog.count != 1 || !followsDrop(now: now) { catchUp() }
    guard suspension == nil else { return }
    do {
      guard backlog.allSatisfy(\.isDrop) else { return try queueRelease(around: table, windows, now: now) }
      core.rereadSource?.ledger.expiry = expiry(now: now)
      try core.releaseFinalRows(around: source.state(of: table), besides: &releasedPartitions, now: now)
    } catch { handle(IncompleteState(cause: error), now: now) }
  }

  private func followsDrop(now: Int64) -> Bool {
    backlog.last.map { $0.isDrop && now - $0.now <= Self.dropsGapMax } ?? false
  }

  /// Adds the release to the backlog. Tables that are dropped in one step are released in the step before it.
  private func queueRelease(around table: SeriesTable, _ windows: WindowStreamCore, now: Int64) throws {
    guard (core as? EventStreamCore)?.plan.isPartedByTable != true else { return }
    var tables: [LeavingTable] = []
    if followsDrop(now: now), case .release(let earlier)? = backlog.dropLast().last?.work { tables = earlier }
    let time: Int64 = source.source.precision.stored(expiry(now: now))
    guard !tables.isEmpty || source.store.isVirtual || source.store.hasRows(before: time) else { return }
    let end: Int64 = (tables.isEmpty ? nil : evictedEndAtRelease) ?? windows.ticksBeforeHorizons.upperBound
    evictedEndAtRelease = end
    guard let leaving = try leavingTable(table, evictedBefore: end) else { return }
    let step: StreamStep = StreamStep(.release([leaving]), now: now)
    pause?.tableSteps.append(step)
    guard !tables.isEmpty else { return backlog.append(step) }
    let firstTime: Int64 = backlog.remove(at: backlog.count - 2).now
    tables.append(leaving)
    backlog.insert(StreamStep(.release(tables), now: firstTime), at: backlog.count - 1)
  }

  /// Nil if the rows would fill more than half of the backlog, because a suspension loses more than a missing release.
  private func leavingTable(_ table: SeriesTable, evictedBefore end: Int64) throws -> LeavingTable? {
    var state: TableState = source.state(of: table)
    state.lastTick = min(state.lastTick, end - 1)
    guard state.lastTick >= 0 else { return LeavingTable(state, rows: try source.read(RowNumbers())) }
    let (ticks, tables): (ClosedRange<Int64>, [Int]?) = (0...state.lastTick, try source.readable([table.ordinal]))
    let room: Int = Self.backlogBytesMax / 2 - (pause?.inputBytes ?? 0)
    let count: Int = try source.source.parts(source.used, ticks: ticks, tables: tables).rowCount
    guard 8 * source.used.count * count <= room else { return nil }
    let rows: SeriesSource.Rows = try source.storedRows(ticks, of: tables)
    let bytes: Int = try StreamInput(deleting: rows).backlogBytes
    guard bytes <= room else { return nil }
    pause?.inputBytes += bytes
    return LeavingTable(state, rows: rows)
  }

  /// Runs a release that has waited in the backlog.
  func releaseFinalRows(around tables: [LeavingTable], now: Int64) throws {
    for table in tables where table.rows.count > 0 { try keepEvicted(table.rows, of: table.state, now: now) }
    var done: Set<Int> = []
    for table in tables { try core.releaseFinalRows(around: table.state, besides: &done, now: now) }
  }

  /// Makes the core independent of the rows that a table has up to its `lastTick`.
  func keepEvicted(_ rows: SeriesSource.Rows, of table: TableState, now: Int64) throws {
    try core.relink(table, from: rows, now: now)
    core.rereadSource?.ledger.markEarlier(through: table.lastTick, of: table.ordinal)
  }
}
