import WeirQueries
import WeirRunning
import WeirRuntime
import WeirSyntax
import WeirTables

/// All that a handler does, if it only appends: its rows to an engine or table, or a row-wise query of them to a table.
///
///     def keep(mutable target, msg) { target.append!(select time, price * qty from msg where qty > 100) }
final class HandlerRoute {
  /// The number of columns in the messages.
  let columnCount: Int
  private(set) var engine: StreamEngine?
  private(set) var input: Int = 0
  /// The handler owns its tables. A further reference would hide that nobody else can read them.
  private var target: Unmanaged<Table>?
  private var joined: Unmanaged<Table>?
  /// The tables that the handler finds by their shared names.
  private var named: [(name: String, table: Table)] = []
  /// The names of the columns in `lookup` when the query was read.
  private var lookupNames: [String] = []

  var table: Table? { target?.takeUnretainedValue() }
  /// The table with which the query joins its rows.
  var lookup: Table? { joined?.takeUnretainedValue() }
  /// Whether a row may give several.
  private(set) var multipliesRows: Bool = false

  private static let clauses: ClauseSet = [.conditions]

  init(to engine: StreamEngine, input: Int, columnCount: Int) {
    self.engine = engine
    self.input = input
    self.columnCount = columnCount
  }

  init(to table: Table, columnCount: Int) {
    target = .passUnretained(table)
    self.columnCount = columnCount
  }

  /// - Parameter rows: a message.
  /// - Returns: nil unless the function is one append of its message, or of a row-wise query of it.
  @inline(never) @_optimize(size)
  init?(of handler: Function, over rows: TableSnapshot, in session: SessionContext) {
    columnCount = rows.columns.count
    let partial: PartialFunction? = handler as? PartialFunction
    // The names in a module may mean other functions than those of the session.
    guard let script = (partial?.target ?? handler) as? ScriptFunction, !script.name.contains(":"),
      let (receiver, source) = Self.onlyAppend(in: script.definition, session)
    else { return nil }
    var variables: CapturedVariables = [:]
    for (name, value) in script.capturedValues() { variables[name] = value }
    var open: [String] = []
    let fixed: [EmbeddedValue] = partial?.boundValues() ?? []
    for (index, parameter) in script.definition.parameters.enumerated() {
      let isFixed: Bool = index < fixed.count && !fixed[index].cell.isMissing
      variables[parameter.name.text] = isFixed ? fixed[index] : nil
      if !isFixed { open.append(parameter.name.text) }
    }
    guard open.count == 1, let table = table(receiver, variables, besides: open[0], session) else { return nil }
    target = .passUnretained(table)
    if source.plainName == open[0] { return }
    guard case .select(let query) = source.kind, query.hasOnly(Self.clauses), let from = query.source,
      from.columnNames.isEmpty, case .table(let read) = from.kind
    else { return nil }
    var columns: JoinedColumns = JoinedColumns(rows)
    var inputs: [TableSnapshot] = [rows]
    if read.plainName != open[0] {
      guard let join = PlainCall(read), ["ej", "lj", "lsj"].contains(join.name), (3...4).contains(join.arguments.count),
        session.function(named: join.name) is BuiltinFunction, join.arguments[0].plainName == open[0],
        join.arguments.dropFirst(2).allSatisfy(\.isConstant),
        let lookup = self.table(join.arguments[1], variables, besides: open[0], session), lookup !== table,
        lookup.kind != .cached, let shape = try? lookup.columnShape()
      else { return nil }
      joined = .passUnretained(lookup)
      lookupNames = shape.names
      let matched: [String] = join.arguments[join.arguments.count - 1].strings(in: session)
      multipliesRows = join.name != "lsj" && !(lookup.kind.overwrites && lookup.key?.columns == matched)
      inputs.append(shape)
      columns = JoinedColumns(rows, open[0], shape, join.arguments[1].plainName)
    }
    let binder: QueryBinder = QueryBinder(
      session: session, scope: Scope(enclosing: nil, isTopLevel: true),
      columns: QueryColumns(names: columns.names, qualifiers: columns.qualifiers))
    guard Self.isRowwise(query, binder, variables, over: inputs, session) else { return nil }
  }

  /// Whether the names in the handler still mean the same tables and columns.
  func isCurrent(in session: SessionContext) -> Bool {
    for (name, table) in named where session.shared.value(name)?.table !== table { return false }
    return lookup?.columnNames ?? [] == lookupNames
  }

  private func table(
    _ expression: Expression, _ variables: CapturedVariables, besides message: String, _ session: SessionContext
  ) -> Table? {
    guard let name = expression.plainName, name != message else { return nil }
    if let value = variables[name] { return value.cell.table }
    guard let table = session.shared.value(name)?.table else { return nil }
    named.append((name, table))
    return table
  }

  /// The receiver and the rows of an append that is the whole body of a function.
  @_optimize(size)
  private static func onlyAppend(
    in function: FunctionDefinition, _ session: SessionContext
  ) -> (Expression, Expression)? {
    var call: Expression?
    if case .expression(let body) = function.body { call = body }
    if case .block(let statements) = function.body, statements.count == 1, statements[0].ambiguity == nil {
      if case .expression(let body) = statements[0].kind { call = body }
      if case .insert(let insert) = statements[0].kind, insert.targets.count == 1, insert.targets[0].subtable == nil,
        case .query(let query) = insert.targets[0].rows
      {
        return (insert.targets[0].table, Expression(.select(query)))
      }
    }
    guard function.ambiguity == nil, let append = call.flatMap(PlainCall.init), append.arguments.count == 2,
      append.name == "append!" || append.name == "tableInsert", session.function(named: append.name) is BuiltinFunction
    else { return nil }
    return (append.arguments[0], append.arguments[1])
  }

  /// Whether each row of the result follows from one row of the source alone.
  @_optimize(size)
  private static func isRowwise(
    _ query: SelectStatement, _ binder: QueryBinder, _ variables: CapturedVariables, over inputs: [TableSnapshot],
    _ session: SessionContext
  ) -> Bool {
    let columns: Set<String> = Set(inputs.flatMap(\.names).map { $0.lowercased() })
    let embedding: TreeRewriter = TreeRewriter { part in
      guard let name = part.plainName, !columns.contains(name.lowercased()) else { return nil }
      return variables[name].map { Expression(.embedded($0), span: part.span) }
    }
    let survey: CodeSurvey = CodeSurvey(in: session)
    // Without a column, the result has one row for the whole message.
    var hasColumn: Bool = false
    for (index, written) in (query.items.map(\.expression) + query.conditions).enumerated() {
      if written.isStar {
        hasColumn = true
        continue
      }
      guard let expression = try? embedding.rewrite(written), binder.isOfOneRow(expression) else { return false }
      let properties: ExpressionProperties = ExpressionProperties(expression, binder)
      if index < query.items.count, properties.readsColumns, !properties.mayBeScalar { hasColumn = true }
      survey.add(expression, [:])
    }
    return hasColumn && survey.isSelfContained(over: inputs, in: session)
  }
}

extension Expression {
  fileprivate var isConstant: Bool {
    switch kind {
    case .constant, .constants: true
    default: false
    }
  }

  /// The strings of a constant; none for other values.
  fileprivate func strings(in session: SessionContext) -> [String] {
    let code: CodeObject = CodeObject(.expression(self))
    guard let value = try? EmbeddedValue(session.evaluate(code)) else { return [] }
    if let text = value.cell.stringValue { return [text] }
    return (try? value.cell.vector?.literals()) ?? []
  }
}

extension CodeSurvey {
  /// Whether the code that it has visited has no effect, never waits, and reads no table and no clock.
  /// - Parameter inputs: the tables whose columns the code may name. If there are two, their names qualify columns.
  @inline(never) @_optimize(size)
  func isSelfContained(over inputs: [TableSnapshot], in session: SessionContext) -> Bool {
    let columns: Set<String> = Set(inputs.flatMap(\.names).map { $0.lowercased() })
    var seen: Set<String> = []
    while let name = names.first(where: { !seen.contains($0) }) {
      seen.insert(name)
      // In a function that the code calls, the name of a column stands for the variable.
      if let value = session.globals.value(name) ?? session.shared.value(name) {
        add(value)
      } else if !columns.contains(name.lowercased()), ReservedConstants.value(name) == nil {
        return false
      }
    }
    return isPure
      && targets.allSatisfy { target in
        inputs.count > 1 && inputs.contains { $0.names == target.cell.table?.columnNames }
      }
  }
}
