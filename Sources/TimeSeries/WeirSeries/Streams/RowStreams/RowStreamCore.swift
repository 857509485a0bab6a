import WeirAnalytics
import WeirTables

/// A stream without windows: one output row for each row of the source.
final class RowStreamCore: StreamCore {
  let source: StreamSource
  let filter: VectorExpression?
  /// The conditions that depend only on a row and its tags. A row that fails them has no output, but another row may
  /// have its place. Nil where `contest` knows that, or no place is shared.
  let removalFilter: VectorExpression?
  let keys: [VectorExpression]
  /// The first one is the time of the output row.
  let items: [VectorExpression]
  private let clock: SeriesClock
  /// Whether the query asks for the time of the statement.
  private let readsClock: Bool
  /// Nil where each row of the source has a place of its own in the output, which follows from its values.
  var contest: OutputContest?
  /// Used where `contest` is nil.
  var formerPartitions = FormerPartitions()
  /// Nil unless rows that share a key of the target are looked up in the table.
  var sharedKeys: SharedKeys?
  /// Whether the rows that want a place are those that the table has at its time. Then places can leave memory.
  private let readsPlacesBack: Bool
  /// Earlier places are in `contest` only if one of their rows is marked in the `RowLedger`, or since a late row.
  var evictedBefore = Int64.min
  /// The key of each partition, by its number.
  private(set) var partitionKeys: [[Scalar]] = []
  private var partitionNumbers: [[Scalar]: Int] = [:]
  private var waiting: [StreamOutput] = []

  init(
    _ source: StreamSource, filter: VectorExpression?, keys: [VectorExpression], items: [VectorExpression],
    _ clock: SeriesClock, readsClock: Bool, isContested: Bool, readsPlacesBack: Bool, removalFilter: VectorExpression?
  ) {
    self.removalFilter = removalFilter
    (self.source, self.filter, self.keys, self.items) = (source, filter, keys, items)
    (self.clock, self.readsClock) = (clock, readsClock)
    contest = isContested ? OutputContest() : nil
    self.readsPlacesBack = isContested && readsPlacesBack
  }

  var dependsOnStatements: Bool { readsClock }

  func emptied(now: Int64) -> any StreamCore {
    source.ledger.removeAll()
    let core = RowStreamCore(
      source, filter: filter, keys: keys, items: items, clock, readsClock: readsClock, isContested: contest != nil,
      readsPlacesBack: readsPlacesBack, removalFilter: removalFilter)
    core.sharedKeys = sharedKeys
    return core
  }

  var rereadSource: StreamSource? { readsPlacesBack ? source : nil }
  var byteCount: Int { contest?.byteCount ?? 0 }

  func noteOtherTags() { contest?.hasMovedRows = true }

  func retag(_ table: TableState, to tags: [Scalar], now: Int64) {
    noteOtherTags()
    guard readsPlacesBack || contest == nil else { return }
    source.ledger.add(RowLedger.FormerTags(lastTick: table.lastTick, values: table.tags), of: table.ordinal)
  }

  func forget(_ tables: [TableState], now: Int64) {
    let dropped = Set(tables.map { Word($0.ordinal) })
    contest?.removeRows { dropped.contains($0.table) }
    formerPartitions.removeAll { dropped.contains($1) }
    source.ledger.forget(dropped)
  }

  func evictClosedWindows() {
    guard readsPlacesBack, let last = contest?.lastTime else { return }
    evictedBefore = max(evictedBefore, last)
    let (end, ledger) = (evictedBefore, source.ledger)
    contest?.removePlaces { place, rows in
      place.time < end && !rows.contains { ledger.isMarked(RowLedger.Key(time: $0.time, table: $0.table)) }
    }
  }

  var hasEvictedRows: Bool { evictedBefore > .min }

  func relink(_ table: TableState, from rows: SeriesSource.Rows, now: Int64) throws {
    guard readsPlacesBack else { return }
    var input = try StreamInput(deleting: rows)
    input.expiry = source.ledger.expiry
    try readPlacesBack(for: input, clock.precision.ticks(ofNanoseconds: now))
  }

  /// Only the places of `contest` need the numbers of their partitions. Other numbers save looking up a child.
  func removeUnusedPartitions(erases: Bool) -> Bool {
    guard waiting.isEmpty, !keys.isEmpty, erases || partitionKeys.count > 2 * source.tables.count else { return false }
    let old = partitionKeys
    (partitionKeys, partitionNumbers) = ([], [:])
    contest = contest?.renumbered { number(of: old[$0]) }
    return true
  }

  func expireRows(before tick: Int64, retaining retained: inout RetainedTimes, now: Int64) {
    if readsPlacesBack { contest?.removePlaces { place, _ in place.time < tick } }
    formerPartitions.removeAll { time, _ in time < tick }
  }

  func assumeHistory() { if readsPlacesBack { source.markStoredRows() } }

  /// Notes that the rows of a table in a range of times may have had other values or tags when they were written.
  func noteMissedUpdates(_ ticks: ClosedRange<Int64>, of table: Int) {
    if removalFilter != nil { source.ledger.markUntreated(ticks, of: table) }
  }

  /// Brings the evicted places of an input into `contest`.
  private func readPlacesBack(for input: StreamInput, _ now: Int64) throws {
    let ledger = source.ledger
    if input.earliestTick < evictedBefore {
      let times = Set(input.allRows.flatMap(\.ticks).filter { $0 < evictedBefore && $0 >= input.expiry })
      let ticks = times.min().map { $0...(times.max() ?? $0) }
      for batch in try ticks.map({ try source.rowsBeforePendingSteps($0, of: nil) }) ?? [] {
        let rows = try batch.selecting { times.contains($0) && !ledger.isMarked(RowLedger.Key(time: $0, table: $1)) }
        let known = try outputRows(of: try filtered(try source.withFormerTags(rows), now), now)
        for row in known.indices { _ = contest?.add(known.sources[row], at: known.place(row)) }
      }
    }
    guard input.inserted.earliestTick <= ledger.lastRetaggedTick else { return }
    ledger.mark(input.inserted.ledgerKeys(nil).filter { ledger.tags(at: $0.time, of: $0.table) != nil })
  }

  func take(_ input: StreamInput, now: Int64) throws {
    let tick = clock.precision.ticks(ofNanoseconds: now)
    guard contest != nil else { return try takeUncontested(input, tick) }
    if readsPlacesBack { try readPlacesBack(for: input, tick) }
    var uncovered: UncoveredRows = [:]
    // The output of an expired row is final.
    for case let rows? in [input.deleted, input.replaced] { try remove(try rows.since(input.expiry), &uncovered, tick) }
    guard input.stored.count > 0 else { return try write(uncovered, tick) }
    var new = try outputRows(of: try filtered(input.stored, tick), tick)
    // Whether an expired rival is still stored would depend on a flush.
    for row in readsPlacesBack && input.stored.earliestTick < input.expiry ? new.indices : []
    where new.sources[row].time < input.expiry { contest?.clear(new.place(row)) }
    new.indices = new.indices.filter { contest?.add(new.sources[$0], at: new.place($0)) ?? true }
    for row in uncovered.isEmpty ? [] : new.indices { uncovered[new.place(row)] = nil }
    try write(uncovered, tick)
    try write(new)
  }

  func output(now: Int64) -> [StreamOutput] {
    defer { waiting = [] }
    return waiting
  }

  // MARK: Output rows

  /// Output rows, with the partition of each, and where places are contested its source.
  struct OutputRows {
    let columns: [Vector]
    var partitions: [Int]
    let sources: [OutputContest.SourceRow]
    /// Those that count.
    var indices: [Int]

    func place(_ row: Int) -> OutputContest.Place {
      OutputContest.Place(partition: partitions[row], time: Scalar(columns[0], at: row).tick)
    }
  }

  func filtered(_ rows: SeriesSource.Rows, _ now: Int64) throws -> SeriesSource.Rows {
    guard let filter, rows.count > 0 else { return rows }
    let mask = try filter.values(RowBatch(rows.columns, count: rows.count, now: now))
    let holds = mask.pointer(Int64.self)
    var kept = rows
    try kept.keep((0..<rows.count).filter { holds[$0] == 1 })
    return kept
  }

  func outputRows(of rows: SeriesSource.Rows, _ now: Int64) throws -> OutputRows {
    let batch = RowBatch(rows.columns, count: rows.count, now: now)
    let columns = try items.map { try $0.values(batch) }
    let keyColumns = try keys.map { try $0.values(batch) }
    let partitions =
      keys.isEmpty
      ? [Int](repeating: number(of: []), count: rows.count)
      : (0..<rows.count).map { row in number(of: zip(keyColumns, keys).map { Scalar($0, at: row, $1.type.form) }) }
    var sources: [OutputContest.SourceRow] = []
    if contest != nil, let time = source.source.timeColumn {
      let column = rows.columns[time]
      let times = column.pointer(Int64.self)
      sources = rows.tables.enumerated().map { OutputContest.SourceRow(time: times[$0], table: $1) }
    }
    return OutputRows(
      columns: columns, partitions: partitions, sources: sources,
      indices: (0..<rows.count).filter { !columns[0].isNull(at: $0) })
  }

  func number(of key: [Scalar]) -> Int {
    if key.isEmpty, !partitionKeys.isEmpty { return 0 }
    if let known = partitionNumbers[key] { return known }
    partitionNumbers[key] = partitionKeys.count
    partitionKeys.append(key)
    return partitionKeys.count - 1
  }

  func write(_ new: OutputRows) throws {
    var order = new.indices
    var parts: [StreamTarget.Part] = []
    if !keys.isEmpty {
      let members = Dictionary(grouping: new.indices) { new.partitions[$0] }
      order = []
      for partition in members.keys.sorted() {
        let first = order.count
        order += members[partition] ?? []
        parts.append(part(partition, rows: first..<order.count))
      }
    } else if !order.isEmpty {
      parts = [part(0, rows: 0..<order.count)]
    }
    guard !parts.isEmpty else { return }
    let isWhole = parts.count == 1 && order.count == new.partitions.count
    waiting.append(
      StreamOutput(parts: parts, columns: isWhole ? new.columns : try new.columns.map { try $0.gather(order) }))
  }

  private func part(_ partition: Int, rows: Range<Int>) -> StreamTarget.Part {
    StreamTarget.Part(partition: partition, key: partitionKeys[partition], rows: rows, placement: .replacingKey)
  }

  // MARK: Rows that go

  /// The hidden rows whose places have lost their shown rows. They wait for the new rows of the same input, which may
  /// hide them again.
  private typealias UncoveredRows = [OutputContest.Place: OutputContest.SourceRow]

  private func remove(_ rows: SeriesSource.Rows, _ uncovered: inout UncoveredRows, _ now: Int64) throws {
    guard rows.count > 0 else { return }
    let old = try outputRows(of: rows, now)
    var removed: [Int: [StreamTarget.RemovedRow]] = [:]
    for row in old.indices {
      guard let change = contest?.remove(old.sources[row], at: old.place(row)) else { continue }
      removed[change.place.partition, default: []].append(StreamTarget.RemovedRow(time: change.place.time))
      uncovered[change.place] = change.next
    }
    try write(removed: removed, successors: nil)
  }

  /// Removes rows from the output, by partition.
  /// - Parameter successors: rows that take the places of those that the target has had.
  func write(removed: [Int: [StreamTarget.RemovedRow]], successors: OutputRows?) throws {
    guard !removed.isEmpty else { return }
    let members = successors.map { rows in Dictionary(grouping: rows.indices) { rows.partitions[$0] } } ?? [:]
    var order: [Int] = []
    let parts = removed.sorted { $0.key < $1.key }.map { partition, rows in
      let first = order.count
      order += members[partition] ?? []
      return StreamTarget.Part(
        partition: partition, key: partitionKeys[partition], rows: first..<order.count,
        placement: first < order.count ? .replacingRemoved : .replacingKey, removed: rows)
    }
    let columns = try successors?.columns.map { try $0.gather(order) } ?? items.map { try $0.type.form.stored.empty() }
    waiting.append(StreamOutput(parts: parts, columns: columns))
  }

  /// Writes uncovered rows to the partitions in which they were counted.
  private func write(_ uncovered: UncoveredRows, _ now: Int64) throws {
    guard !uncovered.isEmpty else { return }
    var batches: [SeriesSource.Rows] = []
    var partitions: [Int] = []
    for (place, row) in uncovered.sorted(by: { $0.value < $1.value }) {
      let stored: SeriesSource.Rows = try source.storedRows(row.time...row.time, of: [Int(row.table)])
      batches.append(stored)
      partitions += repeatElement(place.partition, count: stored.count)
    }
    guard let rows = try SeriesSource.Rows.joined(batches) else { return }
    var late: [Int: [Scalar]] = [:]
    for (row, key) in rows.ledgerKeys(nil).enumerated() where source.ledger.hasOwnMark(key) {
      // Only its partition tells of the tags that such a row has had.
      late[row] = zip(source.tagColumns, source.tags(at: row, of: rows)).map { column, present in
        keys.firstIndex { $0.column == column }.map { partitionKeys[partitions[row]][$0] } ?? present
      }
    }
    var output: OutputRows = try outputRows(of: try source.withFormerTags(rows, late: late), now)
    output.partitions = partitions
    try write(output)
  }
}
