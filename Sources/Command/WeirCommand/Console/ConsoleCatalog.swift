import WeirAnalytics
import WeirEditor
import WeirRuntime
import WeirSearch
import WeirWide

/// The variables, functions and tables of a session, as the page and an assistant get them.
struct ConsoleCatalog {
  /// A table and the expression that gives it in a script. Other users choose the names, so none may become code.
  struct Entry {
    let table: TableEntry
    let source: String
    /// False for a table whose columns and rows only a query tells.
    var isDescribed = true
    var isSearchTable = false

    /// The script that runs `select` with these items and this ending on the table.
    func query(_ items: String, _ ending: String = "") -> String {
      let text = "select \(items) from \(source)\(ending)"
      return isSearchTable ? "searchSql(\(ConsoleCatalog.literal(text)))" : text
    }
  }

  struct Group {
    let name: String
    let entries: [Entry]
    var isDatabase: Bool = false
  }

  let inspection: SessionInspection
  private(set) var groups: [Group] = []
  /// The reasons why stored tables are missing.
  private(set) var failures: [String] = []

  /// The tables of a group, and the variables, that the page gets.
  private static let entriesMax = 500

  init(_ session: SessionContext) {
    inspection = SessionInspection(session: session)
    let tables = inspection.tables().map { table in
      let source = SessionContext.isIdentifier(table.name) ? table.name : "objByName(\(Self.literal(table.name)))"
      return Entry(table: table, source: source)
    }
    let own = { (entry: Entry) in session.globals.value(entry.table.name) != nil }
    let shared = Set(session.shared.names)
    groups = [
      Group(name: "Tables", entries: tables.filter { own($0) && !shared.contains($0.table.name) }),
      Group(name: "Shared", entries: tables.filter { shared.contains($0.table.name) }),
    ]
    do { for database in try inspection.databases() { add(database) } } catch { note(error) }
    do { groups.append(try Self.wideTables(in: session)) } catch { note(error) }
    do { groups.append(try Self.searchTables(in: session)) } catch { note(error) }
    groups.removeAll { $0.entries.isEmpty }
  }

  /// A line for each wanted table, with its kind, size and columns.
  func text(where isWanted: (Entry) -> Bool) -> String {
    var lines = failures
    for entry in groups.flatMap(\.entries) where isWanted(entry) {
      let columns = entry.table.columns.map { "\($0.name) \($0.type)" }.joined(separator: ", ")
      let size = entry.isDescribed ? ", \(entry.table.rowCount) rows: \(columns)" : "; see \(entry.query("*"))"
      lines.append("\(entry.source) (\(entry.table.kind))\(size)")
    }
    return lines.isEmpty ? "no tables" : lines.joined(separator: "\n")
  }

  private mutating func note(_ error: any Error) { failures.append(ScriptError(error, at: .none).text) }

  private mutating func add(_ database: DatabaseEntry) {
    guard database.name.contains("/") || Self.fitsInBackquotes(database.name) else {
      return failures.append("the database \(Self.literal(database.name)) is left out: no query can quote its name")
    }
    groups.append(Self.group(of: database))
  }

  /// Whether a name is words with a blank or `-` between them. A comma, for example, would end the quoting.
  private static func fitsInBackquotes(_ name: String) -> Bool {
    name.split(omittingEmptySubsequences: false) { $0 == " " || $0 == "-" }
      .allSatisfy { !$0.isEmpty && SessionContext.isIdentifier("_" + $0) }
  }

  private static func group(of database: DatabaseEntry) -> Group {
    let prefix = isPlain(database.name) ? database.name : "`\(database.name)`"
    // A super table has many children, which come last.
    let isChild = { (table: TableEntry) in table.parent != nil }
    let entries = (database.tables.filter { !isChild($0) } + database.tables.filter(isChild)).map { table in
      let source =
        database.name.contains("/")
        ? "loadTable(\(literal(database.name)), \(literal(table.name)))"
        : "\(prefix).\(isPlain(table.name) ? table.name : literal(table.name))"
      return Entry(table: table, source: source)
    }
    return Group(name: database.name, entries: entries, isDatabase: true)
  }

  private static func wideTables(in session: SessionContext) throws -> Group {
    let entries = try WideSite.of(session).tableNames().map { instance, name in
      Entry(
        table: TableEntry(name: "\(instance).\(name)", kind: "wide table", rowCount: 0, columns: []),
        source: "loadWideTable(\(literal(instance)), \(literal(name)))", isDescribed: false)
    }
    return Group(name: "Wide tables", entries: entries)
  }

  private static func searchTables(in session: SessionContext) throws -> Group {
    let entries = try SearchSite.tableNames(in: session).map { name in
      Entry(
        table: TableEntry(name: name, kind: "search table", rowCount: 0, columns: []), source: name,
        isDescribed: false, isSearchTable: true)
    }
    return Group(name: "Search tables", entries: entries)
  }

  static func literal(_ text: String) -> String {
    "\"" + text.unicodeScalars.map { $0 == "\"" || $0 == "\\" ? "\\\($0)" : String($0) }.joined() + "\""
  }

  /// Whether the name of a time-series database or table needs no quotes.
  private static func isPlain(_ name: String) -> Bool { SessionContext.isIdentifier(name) && name == name.lowercased() }

  var json: JSONValue {
    let variables = inspection.variables().prefix(Self.entriesMax).map { variable -> JSONValue in
      ["name": .string(variable.name), "kind": .string(variable.kind), "size": .string(variable.size)]
    }
    let functions = inspection.session.functions.sorted { $0.key < $1.key }.prefix(Self.entriesMax).map {
      JSONValue.string(SessionInspection.signature($0.key, $0.value))
    }
    let groups = groups.map { group -> JSONValue in
      [
        "name": .string(group.name), "count": .whole(group.entries.count), "isDatabase": .bool(group.isDatabase),
        "tables": .array(group.entries.prefix(Self.entriesMax).map(Self.json)),
      ]
    }
    return [
      "variables": .array(variables), "functions": .array(functions), "groups": .array(groups),
      "shared": .array(inspection.session.shared.names.prefix(Self.entriesMax).map(JSONValue.string)),
      "database": inspection.session.timeSeriesDatabase.map(JSONValue.string),
      "failures": .array(failures.map(JSONValue.string)),
    ]
  }

  private static func json(_ entry: Entry) -> JSONValue {
    let columns = entry.table.columns.map { column -> JSONValue in
      ["name": .string(column.name), "type": .string(column.type)]
    }
    return [
      "name": .string(entry.table.name), "kind": .string(entry.table.kind), "source": .string(entry.source),
      "rowCount": entry.isDescribed ? .whole(entry.table.rowCount) : nil, "columns": .array(columns),
      "firstRows": .string(entry.query("*", " limit 1000")), "parent": entry.table.parent.map(JSONValue.string),
      "counting": entry.isDescribed ? nil : .string(entry.query("count(*) as n")),
    ]
  }
}
