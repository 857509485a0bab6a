import WeirHost
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

extension SessionEngine {
  func completions(at context: CompletionContext) -> Completions {
    let candidates = candidates(at: context)
    return Completions(
      replacedBytes: context.prefix.utf8.count, candidates: candidates, hint: hint(at: context, candidates))
  }

  private func candidates(at context: CompletionContext) -> [String] {
    // A database that cannot be read offers nothing: a key that asks for help must not fail.
    if let path = context.database {
      return matching((try? session.databases.database(path).tableNames) ?? [], context.prefix)
    }
    switch context.place {
    case .nowhere: return []
    case .file:
      let isBegun = context.prefix.hasPrefix("dfs:") || Self.databaseFunctions.contains(context.call ?? "")
      return isBegun ? matching((try? session.databases.directories()) ?? [], context.prefix) : []
    case .key(let owner): return matching(keys(of: owner) ?? [], context.prefix)
    // A method call: every function takes its first argument from the left of the dot.
    case .member(let owner): return matching(keys(of: owner) ?? session.functionNames, context.prefix)
    case .table:
      let tables = matching(inspection.tables().map(\.name), context.prefix)
      if !tables.isEmpty { return tables }
    case .name: break
    }
    let named = context.sources.flatMap { columnNames(of: $0) } + storedColumnNames(context.sourceStrings)
    // A query that names no table yet can be about any.
    let columns = context.isInQuery && named.isEmpty ? inspection.tables().flatMap { $0.columns.map(\.name) } : named
    // Without a letter everything fits; of that, the columns in sight are what is most likely meant.
    if context.prefix.isEmpty { return Set(columns).sorted() }
    let names =
      session.globals.definedNames + session.functionNames + inspection.moduleFunctionNames + session.shared.names
    let near = matching(columns, context.prefix) + matching(parameterNames(at: context), context.prefix)
    return near + matching(names + keywords(like: context.prefix), context.prefix).filter { !near.contains($0) }
  }

  /// The functions whose first argument is the path of a database.
  private static let databaseFunctions: Set<String> = [
    "database", "loadTable", "existsDatabase", "existsTable", "dropDatabase", "getTables", "listTables",
  ]

  /// The parameters of the call at the cursor, each with its `=`.
  private func parameterNames(at context: CompletionContext) -> [String] {
    guard context.beginsArgument, let function = context.call.flatMap(session.function(named:)) else { return [] }
    return function.parameters.list.filter { !$0.isVariadic }.map { $0.name + "=" }
  }

  /// The columns of the files, and of the tables of databases, that a query names with strings.
  private func storedColumnNames(_ strings: [String]) -> [String] {
    strings.indices.flatMap { index -> [String] in
      // A source that cannot be read offers no columns; the query reports why.
      guard strings[index].hasPrefix("dfs://") else { return (try? columnNames(ofFile: strings[index])) ?? [] }
      guard index + 1 < strings.count, let database = try? session.databases.database(strings[index]) else { return [] }
      return (try? session.databases.table(strings[index + 1], in: database).partitions().shape.names) ?? []
    }
  }

  /// Reads the schema in a site of its own, whose notices are not shown.
  private func columnNames(ofFile pattern: String) throws -> [String] {
    let disk = session.host.disk
    let path = try disk.exists(pattern) ? pattern : try disk.paths(matching: pattern).first
    // Reading a pipe could wait for ever.
    guard let path, try disk.status(of: path)?.kind == .file else { return [] }
    var settings = SiteSettings(isReadOnly: true)
    settings.notify = { _ in }
    let reader = SessionFactory(catalog: session.catalog).makeSession(at: Site(on: .system, settings: settings))
    reader.globals.set("filePath", .string(path))
    let script =
      switch path.split(separator: ".").last?.lowercased() {
      case "parquet": "parquet::extractParquetSchema(filePath).name"
      case "arrow", "feather": "columnNames(feather::load(filePath))"
      default: "extractTextSchema(filePath).name"
      }
    try reader.run("found = " + script, name: "completion")
    return reader.globals.value("found")?.vector.map { names in (0..<names.count).map { names.text(at: $0) } } ?? []
  }

  private func matching(_ names: [String], _ prefix: String) -> [String] {
    Set(names.filter { $0.hasPrefix(prefix) }).sorted()
  }

  /// Query words are written in capitals too: as the word was begun.
  private func keywords(like prefix: String) -> [String] {
    let isUpper = prefix.utf8.allSatisfy { !(97...122).contains($0) }
    return Keyword.allCases.filter { $0 != .none }.map { isUpper ? $0.rawValue.uppercased() : $0.rawValue }
  }

  /// None where the name stands for no table.
  private func columnNames(of name: String) -> [String] { sessionInspection.table(name)?.columns.map(\.name) ?? [] }

  /// The columns of a table, the keys of a dictionary; nil for other values.
  private func keys(of owner: String) -> [String]? {
    guard let value = value(named: owner) else { return [] }
    if value.isAnyTable { return columnNames(of: owner) }
    // A dictionary whose keys cannot be had for want of memory offers none: a key that asks for help must not fail.
    guard let dictionary = value.dictionary, let keys = try? dictionary.keys, keys.type.isLiteral else { return nil }
    return (0..<keys.count).map { keys.text(at: $0) }
  }

  private func value(named name: String) -> Cell? { session.globals.value(name) ?? session.shared.value(name) }

  /// How the function at the cursor is called: the one that is written, else the one whose arguments are being written.
  private func hint(at context: CompletionContext, _ candidates: [String]) -> String? {
    switch context.place {
    case .file, .key: return nil
    default: break
    }
    let name = candidates.contains(context.prefix) ? context.prefix : context.prefix.isEmpty ? context.call : nil
    guard let name, let entry = inspection.function(named: name) else { return nil }
    return entry.summary.isEmpty ? entry.signature : "\(entry.signature)\n  \(entry.summary)"
  }
}
