import WeirHost
import WeirRuntime
import WeirStorage
import WeirStreams
import WeirSyntax
import WeirTables

/// Suggests existing tables, databases, files and engines in place of a missing one.
///
/// The search runs only when an error is shown, so an error that a script catches costs nothing more.
struct MissingObjectHelp {
  private static let namesMax: Int = 8
  private static let fileFunctions: [String] = [
    "loadText", "ploadText", "extractTextSchema", "textChunkDS", "loadParquet", "loadNpy", "file", "run",
  ]

  let session: SessionContext

  /// The tokens that the error spans.
  let words: [String]

  /// - Parameter isTable: whether the error spans one name, in the place of a table.
  func hint(for error: ScriptError, isTable: Bool) -> String? {
    // The lists are not filtered by privileges.
    guard !AccessGate.isActive, let last = words.last else { return nil }
    do {
      if isTable, session.timeSeries?.databases(withTable: last).isEmpty != false {
        return try hint(forTable: last, isExplained: error.hint != nil)
      }
      if error.cause == .missing(.database) {
        return list(try session.timeSeries?.outlines().map(\.name) ?? [], "time-series databases")
      }
      if error.kind == .name, error.cause == nil, error.hint == nil, let hint = try hintForStatement(error) {
        return hint
      }
      guard error.cause == .missing(.table), error.hint == nil else { return try hintForCall(error) }
      let name: String? = zip(words, words.dropFirst()).first { $1 == "." }?.0 ?? session.timeSeriesDatabase
      return try session.timeSeries?.outlines().first { $0.name == name }.map { list($0.tables.map(\.name), "tables") }
    } catch { return "similar names cannot be listed: " + ScriptError(error, at: .none).text }
  }

  /// Looks for the object of a failed `use` or `drop table`.
  private func hintForStatement(_ error: ScriptError) throws -> String? {
    let start: [String] = words.prefix(2).map { $0.lowercased() }
    let isUse: Bool = words.count == 2 && start[0] == "use"
    guard isUse || words.count == 3 && start == ["drop", "table"], let name = words.last else { return nil }
    if isUse {
      let series = try session.timeSeries?.outlines() ?? []
      let names: [String] = Array(Set(series.map(\.name) + createdDatabases(before: error.span)))
      guard names.isEmpty else { return choice(name, names, "time-series databases") }
      return
        "there are no time-series databases; `create database \(name)` creates one, and `--home DIR` opens stored ones"
    }
    if let database = session.timeSeries?.databases(withTable: name).first {
      return "the time-series database `\(database)` has such a table: `drop table \(database).\(name)`"
    }
    if let database = try session.databases.all().first(where: { $0.tableNames.contains(name) }) {
      return "to drop the stored table, write `dropTable(database(\"\(database.directory)\"), \"\(name)\")`"
    }
    let names: [String] = SessionInspection(session: session).tables().map(\.name)
    return names.isEmpty ? "`drop table if exists \(name)` accepts a missing table" : choice(name, names, "tables")
  }

  /// The databases that the script would have created. A script with a wrong `use` does not start.
  private func createdDatabases(before span: SourceSpan) -> [String] {
    guard let source = session.sources[span] else { return [] }
    let words: [String] = tokenize(source, session.timeSeriesNames).prefix { $0.start < span.start }
      .map { source.text(SourceSpan(start: $0.start, end: $0.end)).lowercased() }
      .filter { !["if", "not", "exists"].contains($0) }
    return words.indices.dropFirst(2).filter { words[$0 - 2] == "create" && words[$0 - 1] == "database" }
      .map { words[$0] }.filter { !$0.contains("://") }
  }

  /// Looks for the object that the failed call names in its first strings.
  private func hintForCall(_ error: ScriptError) throws -> String? {
    let strings: [String] = words.compactMap(string)
    guard error.cause != .unknownName, error.cause != .forbiddenPath, !words.contains("+"), let name = strings.first,
      let function = zip(words, words.dropFirst()).first(where: { $1 == "(" })?.0
    else { return nil }
    if error.kind == .io { return Self.fileFunctions.contains(function) ? try hint(forFile: name) : nil }
    if function == "dropStreamTable" { return choice(name, session.shared.names, "shared variables") }
    guard error.kind == .name else { return nil }
    if function.hasSuffix("StreamEngine") {
      return choice(name, StreamViewer(session).engines.map(\.name), "engines")
    }
    let takesTable: Bool = ["loadTable", "dropTable", "truncate"].contains(function)
    guard name.hasPrefix("dfs://") else {
      return takesTable && strings.count == 1
        ? choice(name, try session.databases.all().flatMap(\.tableNames), "stored tables") : nil
    }
    guard let database = try session.databases.existing(name) else {
      return choice(name, try session.databases.directories(), "databases")
    }
    return takesTable && strings.count > 1 ? choice(strings[1], database.tableNames, "tables") : nil
  }

  /// The value of a string literal or of a variable that holds a string.
  private func string(_ word: String) -> String? {
    if word.hasPrefix("`") { return word.filter { $0 != "`" } }
    if word.hasPrefix("\"") || word.hasPrefix("'") { return String(word.dropFirst().dropLast()) }
    guard let value = session.globals.value(word) else { return nil }
    return value.stringValue
  }

  private func hint(forTable name: String, isExplained: Bool) throws -> String? {
    let databases: [Database] = try session.databases.all()
    let stored: [String] = databases.flatMap(\.tableNames)
    if let meant = stored.contains(name) ? name : Suggestion.nearest(to: name, among: stored),
      let database = databases.first(where: { $0.tableNames.contains(meant) })
    {
      return "load the stored table first: `\(name) = loadTable(\"\(database.directory)\", \"\(meant)\")`"
    }
    guard !isExplained else { return nil }
    let names: [String] = SessionInspection(session: session).tables().map(\.name)
    // The time-series databases are not opened for a name that may be misspelt.
    let hasSeries: Bool = try session.host.disk.exists(FilePath.join(session.site.settings.directory, "series"))
    return (names.isEmpty ? "" : list(names, "tables") + "; ")
      + (hasSeries ? "a time-series table needs its database, as in `db.\(name)`; " : "")
      + "`getDFSTables()` lists stored tables, `loadTable(\"dfs://db\", \"t\")` loads one, "
      + "and `loadText(\"t.csv\")` reads a file"
  }

  private func hint(forFile path: String) throws -> String? {
    guard !path.contains("://") else { return nil }
    let name = String(path.reversed().prefix { $0 != "/" }.reversed())
    let prefix = String(path.dropLast(name.count))
    let folder: DataFile = try session.dataFile(prefix.isEmpty ? "." : prefix)
    guard try folder.disk.status(of: folder.path) != nil else { return "there is no directory `\(prefix)`" }
    let names: [String] = try folder.disk.list(folder.path).filter { !$0.hasPrefix(".") }.sorted()
    guard !name.isEmpty, !name.hasPrefix("."), !name.contains("*"), !names.contains(name) else { return nil }
    let stem: String = name.prefix { $0 != "." } + "."
    let similar: String? = Suggestion.nearest(to: name, among: names) ?? names.first { $0.hasPrefix(stem) }
    return similar.map { "did you mean `\(prefix)\($0)`?" } ?? list(names, "files in that directory")
  }

  private func choice(_ name: String, _ names: [String], _ noun: String) -> String? {
    guard !names.contains(name) else { return nil }
    return Suggestion.nearest(to: name, among: names).map { "did you mean `\($0)`?" } ?? list(names, noun)
  }

  private func list(_ names: [String], _ noun: String) -> String {
    guard !names.isEmpty else { return "there are no \(noun)" }
    let shown: String = names.sorted().prefix(Self.namesMax).joined(separator: ", ")
    return "the \(noun) are \(shown)" + (names.count > Self.namesMax ? ", …" : "")
  }
}
