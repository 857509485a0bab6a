import WeirTables

/// The stored tables that some virtual tables read, at one moment. Reading it needs no lock.
struct VirtualSnapshot {
  /// A stored column.
  private struct Origin {
    /// The index in `sources`.
    let source: Int
    /// The ordinal of the table in that source.
    let table: Int
    let column: Int
  }

  /// The columns that a virtual table takes from one stored table.
  struct Input {
    let source: SeriesSource
    /// The ordinal of the table in the source.
    let table: Int
    /// The index of each column in the source, by its index in the virtual table's source.
    var columns: [Int: Int]

    var used: Set<Int> { Set(columns.values).union([0]) }
  }

  /// A snapshot of each normal table or super table.
  private var sources: [SeriesSource] = []
  /// By the ordinal of the virtual table, one for each column. A missing source fails the query that needs it.
  private var origins: [Int: [Result<Origin?, any Error>]] = [:]

  /// For the query of a trigger: the tables whose rows have not expired from a stored time on, besides hidden ones.
  var window: (tables: Set<Int>, firstTime: Int64, hiddenTimes: [Int: [ClosedRange<Int64>]])?

  /// - Precondition: the task holds the lock of the site.
  init(_ tables: [SeriesTable], now: Int64?) throws {
    var indices: [ObjectIdentifier: Int] = [:]
    var ordinals: [Set<Int>] = []
    func add(_ origin: TableColumn) -> Origin {
      let table = origin.table
      let index = indices[ObjectIdentifier(table.store)] ?? sources.count
      if index == sources.count {
        indices[ObjectIdentifier(table.store)] = index
        sources.append(table.family.map { SeriesSource($0, name: nil) } ?? SeriesSource(table, name: nil))
        ordinals.append([])
      }
      ordinals[index].insert(table.ordinal)
      return Origin(source: index, table: table.ordinal, column: origin.index)
    }
    for table in tables {
      let found = table.columns.indices.map { index in
        Result<Origin?, any Error> { try table.database.site?.origin(ofColumn: index, in: table).map(add) }
      }
      origins[table.ordinal] = found
    }
    sources = try zip(sources, ordinals).map { try $0.frozen(tables: $1.sorted(), now: now) }
  }

  /// The tables with their times in a finer precision.
  func counting(in precision: TimePrecision) throws -> VirtualSnapshot {
    var snapshot = self
    snapshot.sources = try sources.map { try $0.counting(in: precision) }
    return snapshot
  }

  /// No row from this stored time on has expired in any source.
  var firstTime: Int64 { sources.reduce(.min) { max($0, $1.snapshot?.firstTime ?? .min) } }

  /// The segments whose files it reads.
  var segmentNumbers: [Int] { sources.flatMap { $0.snapshot?.store.segments.map(\.segment.summary.number) ?? [] } }

  /// The stored tables whose timestamps make the rows of a virtual table: those of the used columns, or of all columns
  /// where only the time and tags are used.
  func inputs(of table: Int, _ columns: [SeriesSnapshot.Column], used: Set<Int>) throws -> [Input] {
    let stored = columns.enumerated().compactMap { index, column -> (index: Int, place: Int)? in
      if case .stored(let place, _) = column, place > 0 { (index, place) } else { nil }
    }
    let readsValues = stored.contains { used.contains($0.index) }
    var inputs: [Input] = []
    var indices: [[Int]: Int] = [:]
    for (index, place) in stored where used.contains(index) || !readsValues {
      guard let origin = try origins[table]?[place].get() else { continue }
      let input = indices[[origin.source, origin.table]] ?? inputs.count
      if input == inputs.count {
        indices[[origin.source, origin.table]] = input
        var source = sources[origin.source]
        if let window, window.tables.contains(table), window.firstTime < source.snapshot?.firstTime ?? .min {
          source.snapshot?.firstTime = window.firstTime
          try source.snapshot?.store.hide([origin.table: window.hiddenTimes[table] ?? []])
        }
        inputs.append(Input(source: source, table: origin.table, columns: [:]))
      }
      if readsValues { inputs[input].columns[index] = origin.column }
    }
    return inputs
  }
}
