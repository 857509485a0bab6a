import WeirSyntax

// Commands that list the contents of the session.
extension Prompt {
  func listTables() {
    let tables = engine.inspection.tables()
    guard !tables.isEmpty else { return say("no tables; .databases lists those in databases") }
    say([["name", "kind", "rows", "columns"]] + tables.map { [$0.name, $0.kind, "\($0.rowCount)", columnNames($0)] })
  }

  func listDatabases() {
    do {
      let databases = try engine.inspection.databases()
      guard !databases.isEmpty else { return say("no databases") }
      let rows = databases.flatMap { database in
        database.tables.isEmpty
          ? [[database.name, "", "", ""]]
          : database.tables.map { [database.name, $0.name, "\($0.rowCount)", columnNames($0)] }
      }
      say([["database", "table", "rows", "columns"]] + rows)
    } catch { complain(error) }
  }

  private func columnNames(_ table: TableEntry) -> String { table.columns.map(\.name).joined(separator: ", ") }

  func schema(_ name: String) {
    if name.isEmpty { return complain(".schema needs a table; .tables lists them") }
    guard let table = engine.inspection.table(name) else {
      let nearest = Suggestion.nearest(to: name, among: engine.inspection.tables().map(\.name))
      return complain(
        "there is no table `\(name)`\(nearest.map { "; did you mean `\($0)`?" } ?? "; .tables lists them")")
    }
    say([["column", "type"]] + table.columns.map { [$0.name, $0.type] })
  }

  func listVariables() {
    let variables = engine.inspection.variables()
    guard !variables.isEmpty else { return say("no variables") }
    say([["name", "kind", "size"]] + variables.map { [$0.name, $0.kind, $0.size] })
  }

  func listFunctions(_ prefix: String) {
    let functions = engine.inspection.functions().filter {
      $0.name.hasPrefix(prefix) && (!prefix.isEmpty || !$0.isBuiltIn)
    }
    if functions.isEmpty {
      return say(
        prefix.isEmpty
          ? "no functions were defined; .funcs PREFIX lists built-in ones too" : "no function begins with `\(prefix)`")
    }
    say(functions.map(\.signature).joined(separator: "\n"))
  }
}
