import WeirTables

/// What the rows of a query come from: a table, a super table, or rows that another query has made.
struct SeriesSource {
  struct Column {
    var name: String
    /// The alias or name of its table.
    var table: String?
    var type: DataType
    /// `*` gives it.
    var isListed = true
  }

  enum Kind {
    case table(SeriesTable)
    case family(SuperTable)
    case rows([Vector], count: Int)
  }

  private(set) var kind: Kind
  var columns: [Column]
  let precision: TimePrecision
  /// Whether the rows come from an ordinary table of the session.
  var isOfSession = false
  /// Whether a subquery gives the latest row first.
  var isDescending = false
  /// The instant at which expired rows are left out, in nanoseconds since 1970; nil to read all stored rows.
  var expiryInstant: Int64?
  /// The first column of the type TIMESTAMP; nil without one.
  var timeColumn: Int? { columns.firstIndex { $0.type.form == .time } }
  /// Whether the second column belongs to the key.
  var hasSecondKey: Bool {
    switch kind {
    case .table(let table): table.hasSecondKey
    case .family(let family): family.hasSecondKey
    case .rows: false
    }
  }

  static let tableName = "tbname"
  /// How many of the columns are stored; tags and `tbname` follow.
  private(set) var valueCount = 0

  /// The columns of a table, then its tags, then `tbname`.
  init(_ table: SeriesTable, name: String?) {
    kind = .table(table)
    precision = table.database.precision
    let tags = table.family?.tags ?? []
    columns = SeriesSource.columns(table.columns, tags, name ?? table.name, listsTags: false)
    valueCount = table.columns.count
  }

  init(_ family: SuperTable, name: String?) {
    kind = .family(family)
    precision = family.database.precision
    columns = SeriesSource.columns(family.columns, family.tags, name ?? family.name, listsTags: true)
    valueCount = family.columns.count
  }

  /// The source of a stream, with the columns and tags that it had when the stream was made.
  init(_ table: SeriesTable, _ columns: [SeriesColumn], _ tags: [SeriesColumn], name: String?) {
    self.init(table, name: name)
    self.columns = SeriesSource.columns(columns, tags, name ?? table.name, listsTags: false)
    valueCount = columns.count
  }

  init(_ family: SuperTable, _ columns: [SeriesColumn], _ tags: [SeriesColumn], name: String?) {
    self.init(family, name: name)
    self.columns = SeriesSource.columns(columns, tags, name ?? family.name, listsTags: true)
    valueCount = columns.count
  }

  /// - Parameter values: a vector for each column, in the form in which values are computed with.
  init(_ columns: [Column], _ values: [Vector], count: Int, _ precision: TimePrecision) {
    kind = .rows(values, count: count)
    self.columns = columns
    self.precision = precision
    valueCount = columns.count
  }

  /// The rows of an ordinary table.
  /// - Throws: `.type` for columns that a query on time-series tables cannot compute with.
  init(ofSession table: TableSnapshot, name: String?, _ clock: SeriesClock) throws {
    let types = try zip(table.names, table.columns).map { column, values in
      guard let type = DataType(values.type, scale: values.scale, clock.precision) else {
        throw KernelError.type(
          "`\(column)` is a column of \(values.type.name), which no query on time-series tables reads: leave it out "
            + "by a `select` of its own")
      }
      // All columns of moments take part in comparisons of times.
      return type.hasDate && values.type != .month && values.type != .date ? .timestamp : type
    }
    self.init(
      zip(table.names, types).map { Column(name: $0, table: name, type: $1) },
      try zip(table.columns, types).map { values, type in
        try clock.received(type == .timestamp ? values.cast(to: clock.precision.storage) : values, type)
      }, count: table.rowCount, clock.precision)
    isOfSession = true
  }

  /// Adds a column to rows that another query has made.
  mutating func append(_ column: Column, _ values: Vector) throws {
    guard case .rows(let known, let count) = kind else { return }
    kind = .rows(known + [values], count: count)
    columns.append(column)
  }

  private static func columns(
    _ columns: [SeriesColumn], _ tags: [SeriesColumn], _ table: String, listsTags: Bool
  ) -> [Column] {
    columns.map { Column(name: $0.name, table: table, type: $0.type) }
      + tags.map { Column(name: $0.name, table: table, type: $0.type, isListed: listsTags) }
      + [Column(name: tableName, table: table, type: .text, isListed: false)]
  }

  /// Rows that were read.
  struct Rows {
    /// One for each column of the source; those that were not asked for are empty.
    var columns: [Vector]
    /// For each row the ordinal of its child table.
    var tables: [Word]
    var count: Int { tables.count }

    mutating func keep(_ places: [Int]) throws {
      columns = try columns.map { $0.count == tables.count ? try $0.gather(places) : $0 }
      tables = places.map { tables[$0] }
    }
  }

  /// Reads columns of the rows in a range of time, child by child.
  /// - Parameters:
  ///   - used: indices in `columns`.
  ///   - range: ticks.
  func read(_ used: Set<Int>, _ range: ClosedRange<Int64>) throws -> Rows {
    switch kind {
    case .rows(let values, let count): return Rows(columns: values, tables: [Word](repeating: 0, count: count))
    case .table, .family: return try TableScan(self, ticks: range).rows(used)
    }
  }
}
