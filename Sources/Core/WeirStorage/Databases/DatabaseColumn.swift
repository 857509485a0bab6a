import WeirHost
import WeirLog
import WeirTables

/// A column of a table in a database.
package struct DatabaseColumn: Sendable, Equatable {
  /// The number in the names of its files. A renamed column keeps its number; a new column with an old name gets a new
  /// one.
  package let number: Int
  package var name: String
  package let type: ElementType
  package let scale: Int
  package let isList: Bool
  package var comment: String
  /// Identifies the column in backups and in restored tables, also under another name or type. It is drawn when the
  /// column is created. A column of an earlier format derives it from its number and name when it is first read.
  var identity: UInt64

  /// - Throws: `.unsupported` for a column type that cannot be stored.
  package init(number: Int, name: String, like column: Vector, comment: String = "") throws {
    try EncodedColumn.requireStorable(column, named: name)
    self.number = number
    self.name = name
    type = column.type
    scale = column.scale
    isList = column.storage == .array
    self.comment = comment
    identity = DatabaseColumn.identity(number, name, seed: 0)
  }

  /// The number and name are part of it, because each run of a simulation draws the same seeds.
  static func identity(_ number: Int, _ name: String, seed: UInt64) -> UInt64 {
    PathWord.hash("\(seed) \(number) \(name)")
  }

  /// Gives a new column an identity that no column of another table has.
  mutating func drawIdentity(from entropy: any Entropy) {
    identity = DatabaseColumn.identity(number, name, seed: entropy.nextSeed(for: "columns"))
  }

  /// Nulls, or empty lists.
  func nulls(_ count: Int) throws -> Vector {
    guard isList else { return try Vector.nulls(type, count: count, scale: scale) }
    return ArrayVector(offsets: [Int](repeating: 0, count: count + 1), values: try Vector.empty(type, scale: scale))
  }

  /// Values of the column's kind as the column has them: strings that are going to be symbols.
  func own(_ values: Vector) throws -> Vector {
    if values.type == type, values.storage == (isList ? .array : type.storage) { return values }
    let own = try nulls(0)
    try own.append(contentsOf: values)
    return own
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(UInt32(number))
    encoder.add(name)
    encoder.add(type.rawValue)
    encoder.add(UInt8(isList ? 1 : 0))
    encoder.add(Int16(scale))
    encoder.add(comment)
  }

  init(_ decoder: inout ByteDecoder) throws {
    number = Int(try decoder.number(UInt32.self))
    name = try decoder.text()
    let place = decoder.next
    let raw = try decoder.number(UInt8.self)
    guard let type = ElementType(rawValue: raw), type.storage != .any else {
      throw place.newer("the unknown type \(raw)")
    }
    self.type = type
    isList = try decoder.number(UInt8.self) == 1
    scale = Int(try decoder.number(Int16.self))
    comment = try decoder.text()
    identity = DatabaseColumn.identity(number, name, seed: 0)
  }
}

/// Which of several rows with equal sort columns are kept: `keepDuplicates`.
package enum DuplicatePolicy: UInt8, Sendable, CaseIterable {
  case all, last, first

  package var name: String { "\(self)".uppercased() }

  /// Reads the constant FIRST, LAST or ALL, or its name; nil for other values.
  package init?(designator: borrowing Cell) {
    if let text = designator.stringValue {
      guard let policy = DuplicatePolicy.allCases.first(where: { $0.name == text.uppercased() }) else { return nil }
      self = policy
      return
    }
    guard designator.isScalar, designator.elementType.category == .integral else { return nil }
    switch designator.rawInteger {
    case 0: self = .first
    case 1: self = .last
    case 3: self = .all
    default: return nil
    }
  }
}

/// The definition of a table: columns, partitioning, sort columns, comments.
package struct TableDefinition: Sendable {
  package var columns: [DatabaseColumn]
  /// The partitioning column of each level; empty for a table that is not partitioned.
  package var partitionColumns: [String]
  /// For each level the function that is applied to its column; nil for none.
  package let partitionFunctions: [PartitionFunction?]
  /// The columns that sort the rows of each partition; empty to keep the order of insertion.
  package var sortColumns: [String]
  package var duplicates: DuplicatePolicy
  /// The functions that make an index over the sort columns smaller, as scripts write them. There is none here, so that
  /// only `schema` shows them.
  package var sortKeyMappings: [String]
  package var comment: String
  var nextColumn: Int
  /// How many columns there were before the first that was added to a table with rows; nil where none was.
  var olderCount: Int?
  /// Rows without the columns that were added may still come, as long as none came with them.
  var acceptsOlderRows = false

  package init(
    shape: TableSnapshot, partitionColumns: [String], functions: [PartitionFunction?]? = nil,
    sortColumns: [String] = [], duplicates: DuplicatePolicy = .all, sortKeyMappings: [String] = [],
    comment: String = "", columnComments: [String]? = nil
  ) throws {
    columns = try shape.names.indices.map {
      try DatabaseColumn(number: $0, name: shape.names[$0], like: shape.columns[$0], comment: columnComments?[$0] ?? "")
    }
    nextColumn = columns.count
    partitionFunctions = functions ?? partitionColumns.map { _ in nil }
    self.partitionColumns = try partitionColumns.map { shape.names[try Table.require($0, in: shape)] }
    self.sortColumns = try sortColumns.map { shape.names[try Table.require($0, in: shape)] }
    self.duplicates = duplicates
    self.sortKeyMappings = sortKeyMappings
    self.comment = comment
    guard Set(self.partitionColumns).count == partitionColumns.count else {
      throw KernelError.value("a partition column is named twice")
    }
    guard Set(self.sortColumns).count == sortColumns.count else {
      throw KernelError.value("a sort column is named twice")
    }
    for name in self.partitionColumns + self.sortColumns where columns.contains(where: { $0.name == name && $0.isList })
    {
      throw KernelError.type("the column `\(name)` is an array vector, so it cannot partition or sort a table")
    }
  }

  /// The columns, without rows.
  func shape() throws -> TableSnapshot {
    try TableSnapshot(names: columns.map(\.name), columns: try columns.map { try $0.nulls(0) })
  }

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(UInt32(nextColumn))
    encoder.add(UInt32(columns.count))
    for column in columns { column.encode(into: &encoder) }
    encoder.add(partitionColumns)
    encoder.add(sortColumns)
    encoder.add(duplicates.rawValue)
    encoder.add(comment)
    encoder.add(UInt32(olderCount ?? 0))
    var parts: Parts = acceptsOlderRows ? [.identities, .olderRows] : .identities
    if !sortKeyMappings.isEmpty { parts.insert(.sortKeyMappings) }
    let hasFunctions = partitionFunctions.contains { $0 != nil }
    if hasFunctions { parts.insert(.partitionFunctions) }
    encoder.add(parts.rawValue)
    if !sortKeyMappings.isEmpty { encoder.add(sortKeyMappings) }
    for function in partitionFunctions where hasFunctions {
      if let function { function.encode(into: &encoder) } else { encoder.add([String]()) }
    }
    for column in columns { encoder.add(column.identity) }
  }

  /// What else there is to a definition.
  private struct Parts: OptionSet {
    let rawValue: UInt8
    static let olderRows = Parts(rawValue: 1)
    /// They follow.
    static let sortKeyMappings = Parts(rawValue: 2)
    /// They follow, one for each level.
    static let partitionFunctions = Parts(rawValue: 4)
    /// The identities follow, one for each column.
    static let identities = Parts(rawValue: 8)
  }

  init(_ decoder: inout ByteDecoder) throws {
    nextColumn = Int(try decoder.number(UInt32.self))
    let count = try decoder.number(UInt32.self)
    columns = []
    for _ in 0..<count { columns.append(try DatabaseColumn(&decoder)) }
    partitionColumns = try decoder.names()
    sortColumns = try decoder.names()
    let place = decoder.next
    guard let duplicates = DuplicatePolicy(rawValue: try decoder.number(UInt8.self)) else {
      throw place.newer("an unknown rule for duplicates")
    }
    self.duplicates = duplicates
    comment = try decoder.text()
    let older = Int(try decoder.number(UInt32.self))
    olderCount = older == 0 ? nil : older
    let parts = Parts(rawValue: try decoder.number(UInt8.self))
    acceptsOlderRows = parts.contains(.olderRows)
    sortKeyMappings = parts.contains(.sortKeyMappings) ? try decoder.names() : []
    var functions: [PartitionFunction?] = []
    for _ in partitionColumns {
      functions.append(parts.contains(.partitionFunctions) ? try PartitionFunction.decode(&decoder) : nil)
    }
    partitionFunctions = functions
    for index in columns.indices where parts.contains(.identities) { columns[index].identity = try decoder.number() }
  }

  /// Rows of the columns' types.
  /// - Parameter key: the names of the columns by which an upsert finds rows.
  /// - Throws: `.type` for values that a column does not take, `.shape`.
  func converted(_ given: [Vector], key: Set<String> = []) throws -> [Vector] {
    let shape = try shape()
    let rows: [Vector] = try Table.adapted(given, for: shape)
    for (index, values) in rows.enumerated() where rows.count == columns.count && !values.isEmpty {
      guard let refused = values.type(refusedBy: columns[index].type.takes) else { continue }
      throw KernelError(
        .type,
        "The column [\(columns[index].name)] expects type of \(Table.typeName(shape.columns[index])), but the actual type is \(refused.name). RefId:S05004",
        hint: refused == .char && columns[index].type.isLiteral
          ? "one letter in single quotes is a CHAR: write `\"A\"`"
          : "columns are matched by position: give all \(columns.count) in order, or convert them with a function such as `int(x)`; "
            + Table.listing(columns: shape.names))
    }
    let unique: Set<String> = key.isEmpty && dropsDuplicates ? Set(sortColumns + partitionColumns) : key
    return try Table.converted(rows, for: shape, .regular, key: unique.compactMap(shape.columnIndex).sorted())
  }

  static let fewerColumns = KernelError.shape("The data to append contains fewer columns than the schema.")

  /// Rows that are to be added, with nulls for the columns that are newer than they are, and for those that they
  /// leave out after the partitioning columns, if there are any.
  /// - Throws: `.shape` once rows with the new columns came.
  func completed(_ columns: [Vector]) throws -> [Vector] {
    guard columns.count < self.columns.count else { return columns }
    if let olderCount {
      guard acceptsOlderRows, columns.count >= olderCount else {
        throw TableDefinition.fewerColumns.hinting(Table.listing(columns: self.columns.map(\.name)))
      }
    } else {
      let given = self.columns[..<columns.count].map(\.name)
      guard !columns.isEmpty, partitionColumns.allSatisfy(given.contains) else { return columns }
    }
    let count = columns.first?.count ?? 0
    return try columns + self.columns[columns.count...].map { try $0.nulls(count) }
  }
}
