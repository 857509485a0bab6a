import WeirRuntime
import WeirSeries
import WeirSyntax
import WeirTables

/// Follows the rows of the inputs through a script. The script runs without them, so a job is wrong if it uses a value
/// that is computed from an input, or reads an input that the script has changed.
struct FlinkInputFlow {
  /// The statement that has computed a variable or table from inputs.
  private struct Origin {
    let inputs: Set<Int>
    let span: SourceSpan
  }

  /// The names of the input tables.
  let inputs: [String]
  /// For each input the ordinary tables that have had its name.
  private(set) var tables: [[any RowTarget]]
  /// Variables that hold an input under another name.
  private var aliases: [String: Int] = [:]
  private var derived: [String: Origin] = [:]
  /// The first change of each input since its definition.
  private var changes: [Int: SourceSpan] = [:]
  /// The columns of the inputs in small letters. In a query they hide variables.
  private var columnNames: Set<String> = []

  init(_ inputs: [String]) { (self.inputs, tables) = (inputs, inputs.map { _ in [] }) }

  /// Finds the tables that have the names of the inputs now.
  mutating func noteTables(in session: SessionContext) {
    for (index, name) in inputs.enumerated() {
      guard let table = session.table(name), tables[index].last !== table else { continue }
      tables[index].append(table)
      // A table whose columns cannot be read is refused by the job that reads it.
      if let shape = try? table.columnShape() { noteColumns(of: shape) }
    }
  }

  mutating func noteColumns(of shape: TableSnapshot) { columnNames.formUnion(shape.names.map { $0.lowercased() }) }

  /// The input that has a name. Names of time-series tables have no case unless they are quoted.
  func input(named table: QualifiedName, in session: SessionContext) -> Int? {
    let words = table.parts.map { $0.isQuoted ? $0.text : $0.text.lowercased() }
    if table.parts.count == 1, let exact = inputs.firstIndex(of: table.last.text) { return exact }
    guard let database = words.count > 1 ? words.first : session.timeSeriesDatabase, let name = words.last,
      words.count > 1 || !session.globals.isDefined(table.last.text)
    else { return nil }
    return ["\(database).\(name)", name].lazy.compactMap { wanted in
      self.inputs.firstIndex { $0 == wanted || $0.lowercased() == wanted }
    }.first
  }

  /// The input whose rows a name gives: also by an alias, or as a child table.
  private func input(behind name: QualifiedName, in session: SessionContext) -> Int? {
    if let input = input(named: name, in: session) { return input }
    if name.parts.count == 1 {
      if let input = aliases[name.last.text] { return input }
      if let table = session.table(name.last.text) { return tables.firstIndex { $0.last === table } }
      if session.timeSeriesDatabase == nil || session.globals.isDefined(name.last.text) { return nil }
    }
    return SeriesSite.of(session).superTable(of: name, in: session).flatMap { input(named: $0, in: session) }
  }

  /// The inputs that a use takes values from; nil for none. The span is `.none` where it reads an input itself.
  private func origin(of use: FlinkNameUses.Use, in session: SessionContext) -> Origin? {
    let name = use.name.last.text
    switch use.kind {
    case .write, .assignment, .change: return nil
    case .shape: return session.table(name) == nil ? derived[name] : nil
    case .readOrColumn where columnNames.contains(name.lowercased()): return nil
    default: return input(behind: use.name, in: session).map { Origin(inputs: [$0], span: .none) } ?? derived[name]
    }
  }

  // MARK: Definitions

  /// The reasons why a definition in a statement that is about to take effect cannot be a job.
  /// - Returns: the refusals for any input, and the location of the change of each changed input.
  func obstacles(
    _ uses: FlinkNameUses, in session: SessionContext
  ) -> (values: [(subject: String, span: SourceSpan)], changes: [Int: SourceSpan]) {
    var (values, changes) = ([(subject: String, span: SourceSpan)](), changes)
    for use in uses.all.prefix(uses.definitionEnd) {
      switch use.kind {
      case .source, .query, .write, .assignment: break
      case .change:
        if let input = input(behind: use.name, in: session), changes[input] == nil { changes[input] = use.span }
      case .read, .readOrColumn, .shape:
        guard let origin = origin(of: use, in: session), let first = origin.inputs.min() else { break }
        let line = session.sources[origin.span].map { " in line \($0.position(of: origin.span.start).line)" } ?? ""
        let subject =
          origin.span == .none
          ? "a value from the rows of the input `\(inputs[first])`"
          : "`\(use.name.last.text)`, which is computed from the input `\(inputs[first])`\(line),"
        values.append((subject, use.span))
      }
    }
    return (values, changes)
  }

  // MARK: Statements

  /// The queries and changes of a statement that involve the rows of an input, with a description of each.
  func omissions(_ uses: FlinkNameUses, in session: SessionContext) -> [(subject: String, span: SourceSpan)] {
    uses.all.compactMap { use in
      switch use.kind {
      case .change: return input(behind: use.name, in: session).map { ("the change of `\(inputs[$0])`", use.span) }
      case .query(let isGrouping):
        guard let origin = origin(of: use, in: session), let first = origin.inputs.min() else { return nil }
        if origin.span == .none { return ("the query on `\(inputs[first])`", use.span) }
        let subject = "the query on `\(use.name.last.text)`, which is computed from `\(inputs[first])`,"
        return isGrouping ? (subject, use.span) : nil
      default: return nil
      }
    }
  }

  /// The state after a statement. Call it before the statement runs, while its names have their earlier values.
  func after(_ statement: Statement, _ uses: FlinkNameUses, in session: SessionContext) -> FlinkInputFlow {
    var next = self
    let read = uses.all.compactMap { origin(of: $0, in: session) }.reduce(into: Set<Int>()) { $0.formUnion($1.inputs) }
    for use in uses.all {
      let input = input(behind: use.name, in: session)
      if use.kind == .change, let input, next.changes[input] == nil { next.changes[input] = use.span }
      guard use.kind == .write || use.kind == .assignment, !read.isEmpty else { continue }
      if input == nil { next.derived[use.name.last.text] = Origin(inputs: read, span: statement.span) }
      // An assignment within `if` or a loop.
      if use.kind == .assignment, statement.definedValue == nil, let input, read.contains(input) {
        next.changes[input] = next.changes[input] ?? use.span
      }
    }
    if case .createTable(let create) = statement.kind, let input = input(named: create.name, in: session) {
      if !create.ifNotExists { next.changes[input] = nil }
    } else if let (value, name) = statement.definedValue, let name {
      let whole = value.reference.flatMap { input(behind: $0, in: session) }
      let shared = value.reference.flatMap { derived[$0.last.text] }?.inputs ?? []
      next.replace(name, reading: read.union(shared), alias: whole, at: statement.span)
    }
    return next
  }

  /// Gives a variable a new value. An input that is computed from its own rows counts as changed.
  /// - Parameter alias: the input that the value is.
  private mutating func replace(_ name: String, reading read: Set<Int>, alias: Int?, at span: SourceSpan) {
    guard let input = inputs.firstIndex(of: name) else {
      aliases[name] = alias
      derived[name] = alias != nil || read.isEmpty ? nil : Origin(inputs: read, span: span)
      return
    }
    if alias != input { changes[input] = read.contains(input) ? changes[input] ?? span : nil }
  }

  /// Marks the output tables of an engine that reads an input.
  mutating func addOutputs(
    _ uses: FlinkNameUses, besides dummies: [AnyObject], of input: Int, at span: SourceSpan, in session: SessionContext
  ) {
    for use in uses.all {
      guard use.kind == .shape, let table = session.table(use.name.last.text),
        !dummies.contains(where: { $0 === table }), self.input(behind: use.name, in: session) == nil
      else { continue }
      derived[use.name.last.text] = Origin(inputs: [input], span: span)
    }
  }
}

extension SessionContext {
  /// The table in a variable or shared object.
  fileprivate func table(_ name: String) -> (any RowTarget)? {
    globals.value(name)?.rowTarget ?? shared.value(name)?.rowTarget
  }
}
