import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  /// `show vtables`, `show create vtable` and `show vtable validate for`; nil for any other statement.
  func showVirtual(_ show: ShowStatement) throws -> Cell? {
    switch show.words {
    case ["vtables"], ["child", "vtables"], ["normal", "vtables"]:
      let tables = try shownDatabase(show).tables.filter { table in
        table.isVirtual && (show.words.count == 1 || (table.family == nil) == (show.words[0] == "normal"))
      }
      return try list("table_name", tables.map(\.name), show)
    case ["create", "vtable"]:
      let table = try virtualTable(show)
      return try declared(table.name, declaration(ofVirtual: table))
    case ["vtable", "validate"]:
      let schema = InformationSchema(site, context(.milliseconds))
      return .table(try schema.shown(schema.references(of: [try virtualTable(show)])))
    default: return nil
    }
  }

  private func virtualTable(_ show: ShowStatement) throws -> SeriesTable {
    guard let name = show.names.first else { throw KernelError.arguments("the name of a virtual table is missing") }
    guard case .table(let table) = try site.tableOrFamily(name, in: session), table.isVirtual else {
      throw Self.notVirtual(name)
    }
    return table
  }

  static func notVirtual(_ name: QualifiedName) -> ScriptError {
    ScriptError(.type, "`\(name.last.text)` is not a virtual table", at: name.span)
  }

  /// The statement that makes the table again.
  func declaration(ofVirtual table: SeriesTable) -> String {
    func from(_ path: ColumnPath) -> String { "FROM `\(path.database)`.`\(path.table)`.`\(path.column)`" }
    let options = table.options
    let tags = Array(zip(table.tagColumns, table.tags))
    guard let family = table.family else {
      let columns: [String] = table.columns.map { column in
        "`\(column.name)` \(column.type.declaration)"
          + (options.columnSources[column.name].map { " " + from($0) } ?? "")
      }
      let own: [String] = tags.map { tag, value in
        "`\(tag.name)` \(tag.type.declaration) " + (options.tagSources[tag.name].map(from) ?? "= \(value.literal)")
      }
      return "CREATE VTABLE `\(table.name)` (\(columns.joined(separator: ", ")))"
        + (own.isEmpty ? "" : " TAGS (\(own.joined(separator: ", ")))") + options.declaration
    }
    let columns: [String] = table.columns.compactMap { column in
      options.columnSources[column.name].map { "`\(column.name)` \(from($0))" }
    }
    let values: [String] = tags.map { tag, value in
      options.tagSources[tag.name].map { "`\(tag.name)` \(from($0))" } ?? value.literal
    }
    return "CREATE VTABLE `\(table.name)` " + (columns.isEmpty ? "" : "(\(columns.joined(separator: ", "))) ")
      + "USING `\(family.name)` TAGS (\(values.joined(separator: ", ")))"
  }
}

extension InformationSchema {
  /// `ins_virtual_tables_referencing`: each source of some virtual tables, and whether it can be read.
  func references(of tables: [SeriesTable]) -> Content {
    let names = [
      "virtual_db_name", "virtual_stable_name", "virtual_table_name", "virtual_col_name", "src_db_name",
      "src_table_name", "src_column_name",
    ]
    var rows: [[Scalar]] = []
    func add(_ table: SeriesTable, _ column: SeriesColumn, _ path: ColumnPath?, check: () throws -> Void) {
      guard let path else { return }
      var status: [Scalar] = [.integer(0), .text("")]
      do { try check() } catch { status = [.integer(1), .text(ScriptError(error, at: .none).text)] }
      let family: Scalar = table.family.map { .text($0.name) } ?? .null
      let words: [Scalar] = [table.name, column.name, path.database, path.table, path.column].map { .text($0) }
      rows.append([.text(table.database.name), family] + words + status)
    }
    for table in tables where table.isVirtual {
      for (index, column) in table.columns.enumerated() {
        add(table, column, table.options.columnSources[column.name]) { _ = try site.origin(ofColumn: index, in: table) }
      }
      for (index, tag) in table.tagColumns.enumerated() {
        add(table, tag, table.options.tagSources[tag.name]) {
          _ = try site.value(ofTag: TableColumn(table: table, index: index))
        }
      }
    }
    return (names.map(text) + [number("err_code"), text("err_msg")], rows)
  }
}
