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

  let session: SessionContext

  /// - Parameter table: the unknown name, if it stands where a statement expects a table.
  func hint(for error: ScriptError, table: String?) -> String? {
    // The lists are not filtered by privileges.
    guard !AccessGate.isActive, error.kind != .user else { return nil }
    do {
      if let table { return try hint(forTable: table) }
      return error.hint?.hasPrefix("did you mean") == true ? nil : try hint(forMessage: error.text)
    } catch { return "similar names cannot be listed: " + ScriptError(error, at: .none).text }
  }

  private func hint(forMessage text: String) throws -> String? {
    func part(_ before: String, _ after: String = "\n") -> String? {
      guard let start = text.firstRange(of: before)?.upperBound else { return nil }
      let rest: String = text[start...] + "\n"
      return rest.firstRange(of: after).map { String(rest[..<$0.lowerBound]) }
    }
    if let path = part("cannot open '", "': No such file") { return try hint(forFile: path) }
    if let name = part("The table ", " does not exist in "), let directory = part(" does not exist in ", ".\n") {
      return choice(name, try session.databases.database(directory).tableNames, "tables")
    }
    if let name = part("The database dfs://", " does not exist") {
      return choice("dfs://" + name, try session.databases.directories(), "databases")
    }
    if let name = part("Invalid engine: there is none called '", "'") {
      return choice(name, EngineBoard.of(session).allNamed.map(\.name), "engines")
    }
    if let name = part("Can't find stream table ") ?? part("Can't find the object with name ") {
      return choice(name, session.shared.names + session.globals.definedNames, "variables")
    }
    if let name = part("there is no table `", "`") {
      return choice(name, SessionInspection(session: session).tables().map(\.name), "tables")
    }
    if let name = part("Database not exist: ") {
      return choice(name, try session.timeSeries?.outlines().map(\.name) ?? [], "time-series databases")
    }
    guard let path = part("Table does not exist: ")?.split(separator: "."), path.count == 2,
      let database = try session.timeSeries?.outlines().first(where: { $0.name == path[0] })
    else { return nil }
    return choice(String(path[1]), database.tables.map(\.name), "tables")
  }

  private func hint(forTable name: String) throws -> String {
    let databases: [Database] = try session.databases.all()
    let stored: [String] = databases.flatMap(\.tableNames)
    if let meant = stored.contains(name) ? name : Suggestion.nearest(to: name, among: stored),
      let database = databases.first(where: { $0.tableNames.contains(meant) })
    {
      return "load the stored table first: `\(name) = loadTable(\"\(database.directory)\", \"\(meant)\")`"
    }
    let names: [String] = SessionInspection(session: session).tables().map(\.name)
    return (names.isEmpty ? "" : list(names, "tables") + "; ")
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
    let stem: String = name.prefix { $0 != "." } + "."
    let similar: String? = Suggestion.nearest(to: name, among: names) ?? names.first { $0.hasPrefix(stem) }
    return similar.map { "did you mean `\(prefix)\($0)`?" } ?? list(names, "files in that directory")
  }

  private func choice(_ name: String, _ names: [String], _ noun: String) -> String {
    Suggestion.nearest(to: name, among: names).map { "did you mean `\($0)`?" } ?? list(names, noun)
  }

  private func list(_ names: [String], _ noun: String) -> String {
    guard !names.isEmpty else { return "there are no \(noun)" }
    let shown: String = names.sorted().prefix(Self.namesMax).joined(separator: ", ")
    return "the \(noun) are \(shown)" + (names.count > Self.namesMax ? ", …" : "")
  }
}
