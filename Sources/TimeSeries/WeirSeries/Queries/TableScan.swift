import WeirHost
import WeirTables

/// Some tables and times of a snapshot as a source, with its columns in the form in which values are computed with.
struct TableScan: RowSource, @unchecked Sendable {
  // Unchecked: nothing that it reads changes.

  private(set) var store: StoreScan
  private let snapshot: SeriesSnapshot

  /// - Parameters:
  ///   - tables: ascending ordinals of children; nil for all tables of the snapshot.
  ///   - endsOnly: see `StoreScan.init(endsOf:)`.
  init(
    _ snapshot: SeriesSnapshot, ticks: ClosedRange<Int64>, tables: [Int]? = nil, endsOnly: Bool = false,
    threads: any Threads = SerialThreads()
  ) throws {
    self.snapshot = snapshot
    let stored = snapshot.storedTimes(of: ticks)
    let wanted = stored == nil ? [] : tables ?? snapshot.tables
    let times = StoreScan.Times(stored ?? 0...0, expiredBefore: snapshot.firstTime, in: snapshot.retainedPartition)
    store =
      try endsOnly
      ? StoreScan(endsOf: snapshot.store, tables: wanted, times: times)
      : StoreScan(snapshot.store, tables: wanted, times: times, threads)
  }

  /// A scan with a range of stored times for each table.
  /// - Parameters:
  ///   - ranges: by ascending table; at least one.
  ///   - areUnique: whether the time alone is the key.
  init(_ snapshot: SeriesSnapshot, ranges: [TableTimes], areUnique: Bool, threads: any Threads) throws {
    self.snapshot = snapshot
    let first = ranges.reduce(Int64.max) { min($0, $1.times.lowerBound) }
    let last = ranges.reduce(Int64.min) { max($0, $1.times.upperBound) }
    var times = StoreScan.Times(first...last, expiredBefore: snapshot.firstTime, in: snapshot.retainedPartition)
    times.ofTables = ranges
    times.areUnique = areUnique
    store = try StoreScan(snapshot.store, tables: ranges.map(\.table), times: times, threads)
  }

  /// Leaves out the blocks of segments that have none of the first rows in the order of a column of the source.
  mutating func keepFirstRows(_ count: Int, by order: OrderClause.Key) {
    guard case .stored(let place, _) = snapshot.columns[order.place] else { return }
    store.keepFirstRows(count, by: place, isDescending: order.isDescending, nullsFirst: order.nullsFirst)
  }

  /// Fewer rows of a segment are tested about as fast as their summaries.
  private static let testedRowsMin: Int = 1 << 12

  /// Leaves out the stretches of segments in which the conditions hold for no row.
  mutating func removeStretches(failing test: StretchTest, now: Int64) throws {
    var rows = [[Range<Int>]](repeating: [], count: store.origins.count)
    for origin in rows.indices {
      try Interruption.check()
      let rowCount: Int = store.parts(of: origin).reduce(0) { $0 + $1.rowCount }
      guard Shortcut.pruning.pays(rowCount, from: Self.testedRowsMin),
        let stretches = Stretches(store, origin: origin, snapshot)
      else { continue }
      rows[origin] = stretches.keeping(try test.verdicts(on: stretches, now: now).map { $0 == .noRow }).rows
    }
    remove(rows)
  }

  /// See `StoreScan.remove`.
  mutating func remove(_ rows: [[Range<Int>]]) { store.remove(rows) }

  var count: Int { store.parts.count }
  func rowCount(of part: Int) -> Int { store.parts[part].rowCount }

  func open(_ part: Int) -> any PartitionRows {
    var count = 0
    let runs = store.parts[part].pieces.map { piece in
      defer { count += piece.rows.count }
      return RowRun(table: piece.table, rows: count..<count + piece.rows.count)
    }
    return ComputedRows(rowCount: count, runs: runs) { try column($0, of: store.parts[part]) }
  }

  private func column(_ index: Int, of part: StoreScan.Part) throws -> Vector {
    switch snapshot.columns[index] {
    case .stored(let place, let column):
      let values = try column.values(of: try store.column(place, of: part), snapshot.precision)
      return column.type.form == .time ? try snapshot.readPrecision.ticks(values, of: snapshot.precision) : values
    case .tag(let place):
      let offsets = part.pieces.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.rows.count) }
      return try snapshot.childColumns[place].gather(part.pieces.map(\.table)).repeatedRuns(offsets)
    case .missing(let form): return try Vector.repeating(.null, form, count: part.rowCount)
    }
  }
}

extension SeriesSnapshot {
  /// The stored times of a range of ticks in `readPrecision`; nil if the table can have none of them.
  func storedTimes(of ticks: ClosedRange<Int64>) -> ClosedRange<Int64>? {
    let factor = readPrecision.ticksPerSecond / precision.ticksPerSecond
    let first = ticks.lowerBound == .min ? .min : TemporalConversion.floorDivide(ticks.lowerBound - 1, factor) + 1
    let last = ticks.upperBound == .max ? .max : TemporalConversion.floorDivide(ticks.upperBound, factor)
    let low = first == .min ? .min : precision.stored(min(first, precision.ticksMax))
    // After a tick there may be finer units.
    let high = last >= precision.ticksMax ? .max : precision.stored(last + 1) - 1
    return low <= high && first <= precision.ticksMax ? low...high : nil
  }
}
