import WeirLog
import WeirTables

/// An entry of a `TopicLog`. It describes itself, because its table may change before a consumer reads it.
enum TopicMessage {
  case rows(TopicRows)
  /// A change of tables, in TDengine's JSON. `table` is the super table or normal table that it belongs to.
  case meta(table: String, json: String)

  private enum Kind: UInt8 { case rows = 1, meta }

  /// The number of rows; 1 for meta. Its sum does not depend on how rows are cut into messages.
  var weight: Int { if case .rows(let rows) = self { rows.count } else { 1 } }

  /// - Parameter stamp: see `TopicLog.stamp`.
  func encoded(stamp: Int64) -> [UInt8] {
    var encoder = ByteEncoder()
    encoder.add(stamp)
    switch self {
    case .rows(let rows):
      encoder.add(Kind.rows.rawValue)
      rows.save(&encoder)
    case .meta(let table, let json):
      encoder.add(Kind.meta.rawValue)
      encoder.add(table)
      encoder.add(json)
    }
    return encoder.bytes
  }

  /// - Throws: `.io` for bytes that are no message.
  static func decoded(_ bytes: [UInt8], in path: String) throws -> (message: TopicMessage, stamp: Int64) {
    try bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace(path))
      let stamp = try decoder.number(Int64.self)
      switch Kind(rawValue: try decoder.number()) {
      case .rows: return (.rows(try TopicRows(saved: &decoder)), stamp)
      case .meta: return (.meta(table: try decoder.text(), json: try decoder.text()), stamp)
      case nil: throw decoder.next.newer("an unknown kind of message")
      }
    }
  }
}

/// Rows of one normal table, or of children of one super table, table by table.
struct TopicRows {
  struct Run {
    let table: String
    let tags: [Scalar]
    let rowCount: Int
  }

  /// The normal table or super table.
  let owner: String
  let columns: [SeriesColumn]
  let tags: [SeriesColumn]
  let runs: [Run]
  /// In the form in which values are computed with.
  let values: [Vector]

  static let rowsMax = 4096

  var count: Int { values[0].count }

  /// Cuts rows into messages of up to `rowsMax` rows.
  /// - Parameters:
  ///   - rows: each with the ordinal of its table; the rows of a table follow each other.
  ///   - column: gives some rows of the column at an index.
  static func messages(
    of target: InsertPart.Target, _ rows: [(row: Int, table: Int)], column: (Int, [Int]) throws -> Vector
  ) throws -> [TopicMessage] {
    try stride(from: 0, to: rows.count, by: rowsMax).map { start in
      let part = rows[start..<min(rows.count, start + rowsMax)]
      var runs: [Run] = []
      var rest = part
      while let ordinal = rest.first?.table {
        let count = rest.prefix { $0.table == ordinal }.count
        let table = target.table(ordinal)
        runs.append(Run(table: table?.name ?? "", tags: table?.tags ?? [], rowCount: count))
        rest = rest.dropFirst(count)
      }
      let numbers = part.map(\.row)
      let values = try target.columns.indices.map { try column($0, numbers) }
      return .rows(
        TopicRows(owner: target.name, columns: target.columns, tags: target.tags, runs: runs, values: values))
    }
  }

  /// The values of a column, a tag or `tbname`; nulls where the table had no such column then.
  func values(of wanted: SeriesSource.Column) throws -> Vector {
    let form = wanted.type.form
    if let index = columns.index(of: wanted.name), columns[index].type.form == form { return values[index] }
    let tag = tags.index(of: wanted.name).flatMap { tags[$0].type.form == form ? $0 : nil }
    let scalars = runs.map { run -> Scalar in
      if wanted.name == SeriesSource.tableName { return .text(run.table) }
      return tag.flatMap { $0 < run.tags.count ? run.tags[$0] : nil } ?? .null
    }
    return try Vector.of(scalars, form).repeatedRuns(starts)
  }

  /// The first row of each run, and the number of all rows.
  var starts: [Int] { runs.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1.rowCount) } }
}

extension TopicRows: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encoder.add(owner)
    encoder.add(columns)
    encoder.add(tags)
    encoder.add(UInt32(runs.count))
    for run in runs {
      encoder.add(run.table)
      encoder.add(UInt32(run.rowCount))
      encoder.add(UInt32(run.tags.count))
      for tag in run.tags { encoder.add(tag) }
    }
    for column in values {
      encoder.add(StoredType(of: column))
      encoder.add(elements: column)
    }
  }

  init(saved decoder: inout ByteDecoder) throws {
    owner = try decoder.text()
    columns = try decoder.states()
    tags = try decoder.states()
    runs = try (0..<decoder.number(UInt32.self)).map { _ in
      let (table, count) = (try decoder.text(), Int(try decoder.number(UInt32.self)))
      return Run(table: table, tags: try decoder.scalars(), rowCount: count)
    }
    let count = runs.reduce(0) { $0 + $1.rowCount }
    values = try columns.map { column in
      let values = try decoder.elements(try decoder.storedType(), count: count)
      // Formats before 6 have BIGINT UNSIGNED as LONG.
      return column.type.form == .unsigned ? try values.widened(to: .decimal128) : values
    }
  }
}

extension InsertPart.Target {
  var name: String {
    switch self {
    case .table(let table): table.name
    case .family(let family): family.name
    }
  }

  var tags: [SeriesColumn] { if case .family(let family) = self { family.tags } else { [] } }

  func table(_ ordinal: Int) -> SeriesTable? {
    switch self {
    case .table(let table): table
    case .family(let family): family.members[ordinal]
    }
  }
}

extension SeriesMember {
  /// The normal table or super table that has the rows.
  var target: InsertPart.Target {
    switch self {
    case .table(let table): table.family.map { .family($0) } ?? .table(table)
    case .family(let family): .family(family)
    }
  }
}
