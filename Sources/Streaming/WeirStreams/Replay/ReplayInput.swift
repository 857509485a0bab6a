import WeirRuntime
import WeirTables

/// Rows that `replay` has read, with their times.
final class ReplayChunk {
  let rows: TableSnapshot
  /// Nanoseconds.
  let times: [Int64]
  /// Whether the times have no date.
  let isTimeOfDay: Bool

  init(_ rows: TableSnapshot, _ columns: ReplayTimes) throws {
    self.rows = rows
    let column = try columns.column(of: rows)
    isTimeOfDay = column.type == .nanotime
    times = try column.longs().elements
  }
}

/// One input of `replay`: a table, or data sources that are read when their turn comes.
final class ReplayInput {
  /// What tells the rows of this input from those of others in one output; nil where nothing has to.
  let key: EmbeddedValue?
  let times: ReplayTimes
  private var sources: ArraySlice<DataSource> = []
  /// The rows of a stream table that has some only on disk, and its parts that are not read yet.
  private var retained: RetainedRows?
  private var parts: Range<Int> = 0..<0
  private var loaded: ArraySlice<ReplayChunk> = []
  /// How many data sources are read at once.
  private let parallelLevel: Int
  private let session: SessionContext
  /// The first row that was not replayed yet, in the first chunk.
  private(set) var next = 0

  init(
    _ value: borrowing Cell, key: EmbeddedValue? = nil, _ times: ReplayTimes, parallelLevel: Int,
    in session: SessionContext
  ) throws {
    (self.key, self.times, self.parallelLevel, self.session) = (key, times, parallelLevel, session)
    if let rows = try value.table?.retainedRows() {
      retained = rows
      parts = 0..<rows.count
      try loadPart()
    } else if let table = value.table {
      loaded = [try ReplayChunk(try table.snapshotForQuery(), times)]
    } else if let sources = ReplayInput.sources(value) {
      self.sources = sources[...]
    } else {
      throw KernelError.type(
        "replay: `inputTables` must have tables in memory or data sources, got \(ValueDescription.short(value))")
    }
  }

  /// The data sources that a value is or has; nil for any other value.
  static func sources(_ value: borrowing Cell) -> [DataSource]? {
    if let source = value.dataSource { return [source] }
    guard let tuple = value.tuple, tuple.count > 0 else { return nil }
    let sources = (0..<tuple.count).compactMap { tuple.cell(at: $0).dataSource }
    return sources.count == tuple.count ? sources : nil
  }

  /// The rows that are read and not replayed yet, at least one; nil at the end.
  func chunk() throws -> ReplayChunk? {
    while true {
      if let first = loaded.first {
        if next < first.times.count { return first }
        loaded.removeFirst()
        next = 0
      } else if !parts.isEmpty {
        try loadPart()
      } else if !sources.isEmpty {
        try load(parallelLevel)
      } else {
        return nil
      }
    }
  }

  func advance(by count: Int) { next += count }

  /// Whether the next chunk goes on with the same table, so that rows of one time may lie in both.
  var hasFurtherPart: Bool { retained != nil && (loaded.count > 1 || !parts.isEmpty) }

  /// Reads all parts and data sources.
  /// - Returns: the chunks that are not replayed yet.
  func loadAll() throws -> ArraySlice<ReplayChunk> {
    while !parts.isEmpty { try loadPart() }
    while !sources.isEmpty { try load(parallelLevel) }
    return loaded
  }

  private func loadPart() throws {
    guard let retained, let part = parts.popFirst() else { return }
    let rows = TableSnapshot(differentNames: retained.shape.names, columns: try retained.part(part))
    loaded.append(try ReplayChunk(rows, times))
  }

  private func load(_ count: Int) throws {
    let now = sources.prefix(count)
    let tuple = AnyVector(capacity: now.count)
    for source in now { tuple.push(.dataSource(source)) }
    let slab = ArgumentSlab(count: 1)
    slab[0] = .vector(tuple)
    let isParallel = now.count > 1 && now.allSatisfy(\.isPortable)
    let results = try HigherOrder.each(
      DataSource.loader, slab.cells, count: 1, session, .tuple, isParallel: isParallel)
    for index in 0..<now.count {
      guard let table = results.tuple?.cell(at: index).table else {
        throw KernelError.type("replay: a data source must give a table")
      }
      loaded.append(try ReplayChunk(table.snapshot, times))
    }
    sources = sources.dropFirst(count)
  }
}
