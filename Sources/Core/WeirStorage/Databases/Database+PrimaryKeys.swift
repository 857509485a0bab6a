import WeirTables

// The engine PKEY. A primary key is stored as sort columns that keep the last of equal rows.
extension Database {
  package var hasPrimaryKeys: Bool { engine == "PKEY" }

  /// The warning for a table of a PKEY database whose key was given as sort columns.
  package static func keyNotice(_ columns: [String], of table: String) -> String {
    "the engine PKEY has no sort columns: (\(columns.joined(separator: ", "))) is the primary key of \(table), "
      + "so a row replaces an earlier one with the same key"
  }

  /// The definition as the engine of this database stores it.
  /// - Throws: `.value`, `.type` for sort columns or a primary key that the engine does not take.
  func applyingEngine(to definition: TableDefinition) throws -> TableDefinition {
    let key = definition.sortColumns
    guard hasPrimaryKeys else {
      guard key.isEmpty || engine == "TSDB" else {
        throw KernelError.value("`sortColumns` are for the TSDB engine; the engine of \(directory) is \(engine)")
      }
      return definition
    }
    guard !key.isEmpty else {
      throw KernelError.value("a table of \(directory) needs `primaryKey`, because the engine is PKEY")
    }
    // Rows are compared within a partition only.
    if let name = definition.partitionColumns.first(where: { !key.contains($0) }) {
      throw KernelError.value("the primary key must contain the partitioning column `\(name)`")
    }
    for column in definition.columns where key.contains(column.name) {
      guard column.type.isFloating || [.blob, .point, .complex].contains(column.type) else { continue }
      throw KernelError.type("the column `\(column.name)` of type \(column.type.name) cannot be in a primary key")
    }
    var keyed = definition
    keyed.duplicates = .last
    return keyed
  }
}

extension TableDefinition {
  /// Checks an index such as `bloomfilter` or `vectorindex(type=flat, dim=5)`. None is built: queries are exact.
  /// - Throws: `.name` for an unknown column, `.value` for an unknown kind.
  package func checkIndex(_ index: String, on column: String) throws {
    let name = try require(column)
    let kind = index.prefix { $0 != "(" }.filter { !$0.isWhitespace }.lowercased()
    guard ["bloomfilter", "vectorindex", "textindex"].contains(kind) else {
      throw KernelError.value("the index of `\(name)` must be bloomfilter, vectorindex or textindex, got '\(index)'")
    }
  }

  static let changedPrimaryKey = KernelError(
    .unsupported, "a column of the primary key cannot be updated",
    hint: "delete the row, and append it with its new key")
}
