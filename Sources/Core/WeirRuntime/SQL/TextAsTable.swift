import WeirTables

/// A table of files, which can give the file of each row.
package protocol FileNaming: AnyObject {
  /// The table with a column `filename` that `*` leaves out, unless the files have a column of that name.
  func withFileNames() throws -> Cell
}

extension ColumnLabel {
  /// Marks the column that `FileNaming` adds, in the shape of its table. The text is the name of the column.
  package static let fileName: ColumnLabel = ColumnLabel("filename")
}

/// A string used as a table: the files that it names, or a hint.
package enum TextAsTable {
  /// The table of the files that a value after `from` names; nil for other values, and for a word that names no file.
  package static func files(_ value: borrowing Cell, _ session: SessionContext) throws -> Cell? {
    guard let text = value.stringValue, !text.isEmpty, !text.hasPrefix(databasePrefix), let open = session.catalog.files
    else { return nil }
    // A remote session may be refused to look.
    guard text == "-" || text.contains(where: "./*?".contains) || (try? session.host.disk.exists(text)) == true else {
      return nil
    }
    return try open(text, session)
  }

  /// - Parameter value: the value after `from`.
  package static func hint(_ value: borrowing Cell) -> String? {
    guard let text = value.stringValue else { return messageHint(value) }
    if text.hasPrefix(databasePrefix) {
      let parts = text.dropFirst(databasePrefix.count).split(separator: "/")
      return loading(databasePrefix + (parts.first ?? "name"), parts.count > 1 ? String(parts[1]) : "table")
    }
    return text.contains { $0 == "." || $0 == "/" }
      ? "`select * from \"\(text)\"` reads files" : "write the name of a table without quotes"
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
