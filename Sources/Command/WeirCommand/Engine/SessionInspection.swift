import Weir
import WeirEditor
import WeirRuntime
import WeirSyntax
import WeirTables

/// Reads the information from the session.
struct SessionInspection: Inspection {
  let session: SessionContext

  func functions() -> [FunctionEntry] {
    let own = session.modules.imported.reduce(into: session.functions) { known, module in
      known.merge(module.functions) { own, _ in own }
    }
    let scripted = own.sorted { $0.key < $1.key }.map { name, function in
      FunctionEntry(name: name, signature: Self.signature(name, function), summary: "", isBuiltIn: false)
    }
    let foreign = foreignNames()
    let builtIn = session.catalog.declarations.flatMap { Self.entries($0, foreign) } + unbuilt()
    return scripted + builtIn.sorted { $0.name < $1.name }
  }

  func function(named name: String) -> FunctionEntry? {
    // A variable may hold a function, too.
    let held = session.globals.value(name)?.function as? ScriptFunction
    guard let function = session.function(named: name) as? ScriptFunction ?? held else {
      // After `use mqtt`, its built-in functions also have short names.
      let qualified = session.function(named: name).flatMap { $0.name.hasSuffix("::" + name) ? $0.name : nil }
      let all = functions()
      return all.first { $0.name == qualified } ?? all.first { $0.name == name }
        ?? session.catalog.unbuiltFunction(named: name).map(Self.entry)
    }
    let (source, span) = (function.definition.source, function.definition.span)
    var entry = FunctionEntry(
      name: name, signature: Self.signature(name, function), summary: source.comment(above: span), isBuiltIn: false)
    let location = source.name.hasPrefix("<") ? nil : "\(source.name), line \(source.position(of: span.start).line)"
    entry.source = (function.definition.annotatedText, location)
    return entry
  }

  var moduleFunctionNames: [String] {
    session.modules.all.flatMap { module in module.functions.keys.map { module.name + "::" + $0 } }
  }

  /// By the name of the function that does the same here.
  private func foreignNames() -> [String: [String]] {
    session.catalog.foreignNames.reduce(into: [:]) { known, foreign in
      for call in foreign.calls { known[String(call.prefix { $0 != "(" }), default: []] += foreign.names }
    }
  }

  /// One for the name and one for each alias.
  private static func entries(_ declaration: Builtin, _ foreign: [String: [String]]) -> [FunctionEntry] {
    let help = declaration.help
    let examples = help?.examples.map(\.text) ?? []
    let parameters = declaration.signature.drop { $0 != "(" }
    return ([declaration.name] + declaration.aliases).map {
      let summary = (help?.summary ?? "") + (LanguageCatalog.ownNames.contains($0) ? " Only Weir has it." : "")
      return FunctionEntry(
        name: $0, signature: $0 + parameters, summary: summary, examples: examples, help: help, isBuiltIn: true,
        foreignNames: foreign[$0] ?? [])
    }
  }

  /// Documented functions that scripts may name and not call.
  private func unbuilt() -> [FunctionEntry] {
    session.catalog.unbuilt.all.compactMap(session.catalog.unbuilt.function).map(Self.entry)
  }

  private static func entry(_ function: UnbuiltFunction) -> FunctionEntry {
    FunctionEntry(
      name: function.name, signature: "\(function.name)(…)", summary: "(\(function.explanation))", isBuiltIn: true)
  }

  static func signature(_ name: String, _ function: Function) -> String {
    let parameters = function.parameters.list.map { parameter in
      let name = (parameter.isMutable ? "mutable " : "") + parameter.name + (parameter.isVariadic ? "..." : "")
      return parameter.isOptional ? "[\(name)]" : name
    }
    return "\(name)(\(parameters.joined(separator: ", ")))"
  }

  func variables() -> [VariableEntry] {
    session.globals.definedNames.compactMap { name in
      guard let value = session.globals.value(name) else { return nil }
      return VariableEntry(name: name, kind: Self.kind(value), size: Self.size(value))
    }
  }

  private static func kind(_ value: borrowing Cell) -> String {
    switch value.heapKind {
    case .table: value.table?.kind.rawValue ?? "table"
    case .function: "function"
    case .dictionary: "dictionary"
    case .vector where value.elementType == .any: "tuple"
    default: "\(value.elementType.name) \(value.form)"
    }
  }

  private static func size(_ value: borrowing Cell) -> String {
    if let table = value.table { return "\(table.rowCount) x \(table.columnNames.count)" }
    if let matrix = value.matrix { return "\(matrix.rows) x \(matrix.columns)" }
    if let vector = value.vector { return "\(vector.count)" }
    if let set = value.set { return "\(set.elements.count)" }
    return ""
  }

  func tables() -> [TableEntry] {
    var entries: [String: TableEntry] = [:]
    for name in session.shared.names {
      if let value = session.shared.value(name) { entries[name] = Self.entry(name, value) }
    }
    for table in tablesInUse { entries[table.name] = table }
    for name in session.globals.definedNames {
      if let value = session.globals.value(name), let entry = Self.entry(name, value) { entries[name] = entry }
    }
    return entries.values.sorted { $0.name < $1.name }
  }

  /// The table that a name stands for, with its database as in `power.meters` too.
  func table(_ name: String) -> TableEntry? {
    if let value = session.globals.value(name) ?? session.shared.value(name) { return Self.entry(name, value) }
    if let table = tablesInUse.first(where: { $0.name == name }) { return table }
    return timeSeries.flatMap { database in database.tables.filter { "\(database.name).\($0.name)" == name } }.first
  }

  var usesTimeSeries: Bool { session.timeSeriesDatabase != nil }

  private var tablesInUse: [TableEntry] {
    guard let name = session.timeSeriesDatabase else { return [] }
    return timeSeries.first { $0.name == name }?.tables ?? []
  }

  /// None where the journal cannot be read, which each statement on them reports.
  private var timeSeries: [DatabaseEntry] { (try? timeSeriesDatabases()) ?? [] }

  private func timeSeriesDatabases() throws -> [DatabaseEntry] {
    try (session.timeSeries?.outlines() ?? []).map { database in
      DatabaseEntry(
        name: database.name,
        tables: database.tables.map {
          TableEntry(name: $0.name, kind: $0.kind, rowCount: $0.rowCount, columns: $0.columns, parent: $0.parent)
        })
    }
  }

  func databases() throws -> [DatabaseEntry] {
    try session.databases.listing(partitionedDatabases) + timeSeriesDatabases()
  }

  private func partitionedDatabases() throws -> [DatabaseEntry] {
    let databases = session.databases
    return try databases.directories().map { directory in
      let database = try databases.database(directory)
      return DatabaseEntry(
        name: directory,
        tables: try database.tableNames.filter { try AccessGate.permits(.read, to: secured($0, in: directory)) }.map {
          try Self.entry($0, try databases.table($0, in: database))
        })
    }
  }

  private func secured(_ table: String, in directory: String) -> SecuredObject {
    SecuredObject(.partitioned, database: directory, table: table)
  }

  /// Nil if the value is no table.
  private static func entry(_ name: String, _ value: borrowing Cell) -> TableEntry? {
    if let table = value.table {
      return entry(name, table.kind.rawValue, table.memorySnapshot, rowCount: table.rowCount)
    }
    guard let segmented = value.segmentedTable else { return nil }
    // A table of a dropped database shows no rows here; reading it is an error.
    do { return try entry(name, segmented) } catch {
      return TableEntry(name: name, kind: segmented.typeName, rowCount: 0, columns: [])
    }
  }

  private static func entry(_ name: String, _ table: any SegmentedTable) throws -> TableEntry {
    let partitions = try table.partitions().counted()
    return entry(
      name, table.typeName, partitions.shape,
      rowCount: (0..<partitions.count).reduce(0) { $0 + partitions.rowCount(of: $1) })
  }

  private static func entry(_ name: String, _ kind: String, _ shape: TableSnapshot, rowCount: Int) -> TableEntry {
    let columns = zip(shape.names, shape.columns).map { name, column in
      (name: name, type: ConsoleDisplay.typeName(of: column))
    }
    return TableEntry(name: name, kind: kind, rowCount: rowCount, columns: columns)
  }
}
