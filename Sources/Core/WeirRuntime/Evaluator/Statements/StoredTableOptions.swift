import WeirStorage
import WeirTables

/// The options of a new table on disk that decide which rows it keeps and how. The functions and `create table` check
/// them here, so that none is silently ignored.
package struct StoredTableOptions {
  package var sortColumns: [String] = []
  package var primaryKey: [String] = []
  /// The value of `keepDuplicates`; nil if it was omitted.
  package var duplicates: DuplicatePolicy?
  package var encryptMode = "plaintext"

  package init() {}

  /// The columns that the table is sorted by: its sort columns or its primary key.
  package var keyColumns: [String] { primaryKey.isEmpty ? sortColumns : primaryKey }

  /// - Returns: warnings about options that have another effect than their name says.
  /// - Throws: `.unsupported` for encryption, `.value` for a `keepDuplicates` that the engine cannot honour.
  package func check(for table: String, in database: Database, _ session: SessionContext) throws -> [String] {
    guard encryptMode.lowercased() == "plaintext" else {
      throw KernelError.unsupported("tables on disk are not encrypted, `encryptMode` can only be plaintext")
    }
    guard database.hasPrimaryKeys else {
      guard let duplicates, duplicates != .all, sortColumns.isEmpty else { return [] }
      throw KernelError(
        refusing: .unusedOption, "`keepDuplicates=\(duplicates.name)` needs `sortColumns`",
        spelling: "name the columns that make rows duplicates, or leave `keepDuplicates` out")
    }
    if let duplicates, duplicates != .last, !session.legacy.ignoresStorageOptions {
      throw KernelError(
        .value, "the engine PKEY keeps the last row of each key, so `keepDuplicates` cannot be \(duplicates.name)",
        hint: "the engine TSDB keeps duplicates")
    }
    return sortColumns.isEmpty ? [] : [Database.keyNotice(sortColumns, of: table) + "; name it `primaryKey`"]
  }
}
