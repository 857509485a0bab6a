import WeirHost
import WeirTables

/// What the rows of a query come from: a table, a super table, or rows that another query has made.
package struct SeriesSource {
  package struct Column {
    package var name: String
    /// The alias or name of its table.
    package var table: String?
    package var type: DataType
    /// `*` gives it.
    var isListed = true
    var isTag = false
    /// See `VectorExpression.isUntyped`.
    var isUntyped = false
  }

  enum Kind {
    case table(SeriesTable)
    case family(SuperTable)
    /// Gives the rows, with at least the columns at some indices, in the form in which values are computed with.
    case rows((_ used: Set<Int>) throws -> any RowSource)
  }

  private(set) var kind: Kind
  package var columns: [Column]
  /// The precision in which its times are read.
  private(set) var precision: TimePrecision
  /// Whether the rows come from an ordinary table of the session.
  var isOfSession = false
  /// Whether a subquery gives the latest row first.
  var isDescending = false
  /// The rows and tags of a table that a query reads. Streams have none: they follow the table.
  var snapshot: SeriesSnapshot?
  /// Whether these are only some rows of the query, so that their result needs its `origin`.
  var isPart = false
  /// Gives the rows of a part that are read and filtered already.
  var part: ((QueryBinding, _ used: Set<Int>) -> Rows)?

  /// The timestamps of the driving table of a join, where the first timestamps can be null.
  var drivingTimeColumn: Int?
  /// The timestamps that order the rows: by default the first column of the type TIMESTAMP; nil without one.
  var timeColumn: Int? { drivingTimeColumn ?? columns.firstIndex { $0.type.form == .time } }
  /// The columns that an inner join has made equal to `timeColumn`.
  var equalTimeColumns: Set<Int> = []
  /// Whether the second column belongs to the key.
  var hasSecondKey: Bool { store?.hasSecondKey ?? false }

  /// Whether some columns are all tags or `tbname`.
  func areTags(_ columns: Set<Int>) -> Bool { columns.allSatisfy { $0 >= valueCount } }

  /// The columns by which rows are ordered: the time, and the second column of the key.
  var orderingColumns: [Int] { hasSecondKey ? [0, 1] : timeColumn.map { [$0] } ?? [] }

  package static let tableName = "tbname"
  /// How many of the columns are stored; tags and `tbname` follow.
  package private(set) var valueCount = 0

  /// The columns of a table, then its tags, then `tbname`.
  /// - Parameters:
  ///   - columns: for the source of a stream, those that the table had when the stream was made.
  ///   - tags: likewise.
  package init(_ table: SeriesTable, _ columns: [SeriesColumn]? = nil, _ tags: [SeriesColumn]? = nil, name: String?) {
    kind = .table(table)
    precision = table.database.precision
    self.columns = Self.columns(
      columns ?? table.columns, tags ?? table.tagColumns, name ?? table.name, listsTags: false)
    valueCount = (columns ?? table.columns).count
  }

  package init(_ family: SuperTable, _ columns: [SeriesColumn]? = nil, _ tags: [SeriesColumn]? = nil, name: String?) {
    kind = .family(family)
    precision = family.database.precision
    self.columns = Self.columns(columns ?? family.columns, tags ?? family.tags, name ?? family.name, listsTags: true)
    valueCount = (columns ?? family.columns).count
  }

  /// - Parameter values: a vector for each column, in the form in which values are computed with.
  init(_ columns: [Column], _ values: [Vector], count: Int, _ precision: TimePrecision) {
    self.init(columns, precision) { _ in ColumnSlices(values, rowCount: count) }
  }

  init(_ columns: [Column], _ precision: TimePrecision, rows: @escaping (Set<Int>) throws -> any RowSource) {
    (kind, self.columns, self.precision, valueCount) = (.rows(rows), columns, precision, columns.count)
  }

  /// The rows of an ordinary table, in memory or on disk.
  /// - Throws: `.type` for columns that a query on time-series tables cannot compute with.
  init(ofSession table: TableSnapshot, _ parts: any RowSource, name: String?, _ clock: SeriesClock) throws {
    let types = try zip(table.names, table.columns).map { column, values in
      guard let type = DataType(values.type, scale: values.scale, clock.precision) else {
        throw KernelError.type(
          "`\(column)` is a column of \(values.type.name), which no query on time-series tables reads: leave it out "
            + "by a `select` of its own")
      }
      // All columns of moments take part in comparisons of times.
      return type.hasDate && values.type != .month && values.type != .date ? .timestamp : type
    }
    self.init(zip(table.names, types).map { Column(name: $0, table: name, type: $1) }, clock.precision) { _ in
      ConvertedRows(parts: parts) { index, values in
        try clock.received(types[index] == .timestamp ? values.cast(to: clock.precision.storage) : values, types[index])
      }
    }
    isOfSession = true
  }

  private static func columns(
    _ columns: [SeriesColumn], _ tags: [SeriesColumn], _ table: String, listsTags: Bool
  ) -> [Column] {
    columns.map { Column(name: $0.name, table: table, type: $0.type) }
      + tags.map { Column(name: $0.name, table: table, type: $0.type, isListed: listsTags, isTag: true) }
      + [Column(name: tableName, table: table, type: .text, isListed: false)]
  }

  /// Returns this source on the table's copy in a `DatabaseVersion`; nil where that has no such table.
  func copy(in database: SeriesDatabase) -> SeriesSource? {
    let copied: Kind? =
      switch kind {
      case .table(let table): database.table(table.name).map { .table($0) }
      case .family(let family): database.superTable(family.name).map { .family($0) }
      case .rows: nil
      }
    guard let copied else { return nil }
    var source = self
    source.kind = copied
    return source
  }

  /// The source's rows with their times in another precision.
  /// - Precondition: a table has its snapshot, and its precision is no finer.
  func counting(in wanted: TimePrecision) throws -> SeriesSource {
    guard wanted != precision else { return self }
    var source = self
    source.precision = wanted
    if case .rows(let rows) = kind {
      let (isTime, own) = (columns.map { $0.type.form == .time }, precision)
      source.kind = .rows { used in
        ConvertedRows(parts: try rows(used)) { index, values in
          isTime[index] ? try wanted.ticks(values, of: own) : values
        }
      }
    }
    for (column, origin) in zip(columns, snapshot?.columns ?? []) where column.type.form == .time {
      guard case .tag(let place) = origin, let tags = snapshot?.childColumns[place] else { continue }
      source.snapshot?.childColumns[place] = try wanted.ticks(tags, of: precision)
    }
    source.snapshot?.readPrecision = wanted
    return source
  }

  /// Rows that were read.
  struct Rows {
    /// One for each column of the source; those that were not asked for are empty.
    var columns: [Vector]
    /// For each row the ordinal of its child table.
    var tables: [Word]
    /// In a part: the position of each row among all rows that the conditions leave.
    var numbers: Vector?
    var count: Int { tables.count }

    func batch(now: Int64) -> RowBatch { RowBatch(columns, count: count, now: now) }

    mutating func keep(_ places: [Int]) throws {
      columns = try columns.map { $0.count == tables.count ? try $0.gather(places) : $0 }
      tables = places.map { tables[$0] }
      numbers = try numbers?.gather(places)
    }
  }

  /// The parts that have the rows of some tables and ticks. Rows that another query has made are all there.
  /// - Parameter tables: ascending ordinals of children; nil for all.
  func parts(
    _ used: Set<Int>, ticks: ClosedRange<Int64>, tables: [Int]? = nil, threads: any Threads = SerialThreads()
  ) throws -> any RowSource {
    if case .rows(let rows) = kind { return try rows(used.union(orderingColumns)) }
    let snapshot = try snapshot ?? SeriesSnapshot(self, tables: tables)
    if let virtual = try snapshot.virtual?.counting(in: snapshot.readPrecision) {
      return try VirtualScan(snapshot, virtual, used: used, ticks: ticks, tables: tables)
    }
    return try TableScan(snapshot, ticks: ticks, tables: tables, threads: threads)
  }

  /// Reads columns of these rows, table by table.
  /// - Parameter used: indices in `columns`.
  func read(_ used: Set<Int>, _ ticks: ClosedRange<Int64>, tables: [Int]? = nil) throws -> Rows {
    try SourceReader(try parts(used, ticks: ticks, tables: tables), of: self, used).rows()
  }
}

/// A source whose columns are converted when they are read.
private struct ConvertedRows: RowSource {
  let parts: any RowSource
  let convert: @Sendable (_ column: Int, Vector) throws -> Vector

  var count: Int { parts.count }
  func rowCount(of part: Int) -> Int { parts.rowCount(of: part) }

  func open(_ part: Int) throws -> any PartitionRows {
    let rows = try parts.open(part)
    return ComputedRows(rowCount: rows.rowCount) { try convert($0, rows.column($0)) }
  }
}
