import WeirTables

/// Hints for a string used as a table, as other query languages read files and databases.
enum TextAsTable {
  /// - Parameter value: the value after `from`.
  static func hint(_ value: borrowing Cell) -> String? {
    guard let text = value.stringValue else { return messageHint(value) }
    if text.hasPrefix(databasePrefix) {
      let parts = text.dropFirst(databasePrefix.count).split(separator: "/")
      return loading(databasePrefix + (parts.first ?? "name"), parts.count > 1 ? String(parts[1]) : "table")
    }
    if text.hasSuffix(".parquet") { return "`parquet::loadParquet(\"\(text)\")` reads a Parquet file" }
    if text.hasSuffix(".xlsx") { return "save the file as CSV, which `loadText` reads" }
    return text.contains { $0 == "." || $0 == "/" }
      ? "`loadText(\"\(text)\")` reads a file" : "the name of a table stands without quotes"
  }

  /// For `"dfs://name"."table"`.
  static func hint(_ value: borrowing Cell, member: String) -> String? {
    guard let text = value.stringValue, text.hasPrefix(databasePrefix) else { return messageHint(value) }
    return loading(text, member)
  }

  /// For a tuple of columns, as a handler gets it by default.
  private static func messageHint(_ value: borrowing Cell) -> String? {
    guard let tuple = value.tuple, tuple.count > 0, (0..<tuple.count).allSatisfy({ tuple.cell(at: $0).vector != nil })
    else { return nil }
    return "a handler gets a table if `subscribeTable` or its engine has `msgAsTable=true`"
  }

  private static let databasePrefix = "dfs://"

  private static func loading(_ database: String, _ table: String) -> String {
    "write `loadTable(\"\(database)\", \"\(table)\")`"
  }
}
