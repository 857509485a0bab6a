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
  /// Whether each row gives exactly one.
  private(set) var keepsRows: Bool = true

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
    guard let call = MessageFunction(handler), let (receiver, source) = Self.onlyAppend(in: call.definition, session),
      let table = table(receiver, of: call, session)
    else { return nil }
    target = .passUnretained(table)
    if source.plainName == call.message { return }
    guard let (query, read) = source.plainQuery else { return nil }
    keepsRows = query.conditions.isEmpty && read.plainName == call.message
    var columns: JoinedColumns = JoinedColumns(rows)
    var inputs: [TableSnapshot] = [rows]
    if read.plainName != call.message {
      guard let join = PlainCall(read), ["ej", "lj", "lsj"].contains(join.name), (3...4).contains(join.arguments.count),
        session.function(named: join.name) is BuiltinFunction, join.arguments[0].plainName == call.message,
        join.arguments.dropFirst(2).allSatisfy(\.isConstant),
        let lookup = self.table(join.arguments[1], of: call, session), lookup !== table,
        lookup.kind != .cached, let shape = try? lookup.columnShape()
      else { return nil }
      joined = .passUnretained(lookup)
      lookupNames = shape.names
      let matched: [String] = join.arguments[join.arguments.count - 1].strings(in: session)
      multipliesRows = join.name != "lsj" && !(lookup.kind.overwrites && lookup.key?.columns == matched)
      inputs.append(shape)
      columns = JoinedColumns(rows, call.message, shape, join.arguments[1].plainName)
    }
    guard call.isRowwise(query, over: inputs, columns, in: session) else { return nil }
  }

  /// Whether the names in the handler still mean the same tables and columns.
  func isCurrent(in session: SessionContext) -> Bool {
    for (name, table) in named where session.shared.value(name)?.table !== table { return false }
    return lookup?.columnNames ?? [] == lookupNames
  }

  private func table(_ expression: Expression, of call: MessageFunction, _ session: SessionContext) -> Table? {
    guard let name = expression.plainName, name != call.message else { return nil }
    if let value = call.variables[name] { return value.cell.table }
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
    guard let append = call.flatMap(PlainCall.init), append.arguments.count == 2,
      append.name == "append!" || append.name == "tableInsert", session.function(named: append.name) is BuiltinFunction
    else { return nil }
    return (append.arguments[0], append.arguments[1])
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
  /// - Parameters:
  ///   - inputs: the tables whose columns the code may name. If there are two, their names qualify columns.
  ///   - qualifiers: such names, which in a graph are no variables.
  @inline(never) @_optimize(size)
  func isSelfContained(
    over inputs: [TableSnapshot], named qualifiers: [String] = [], in session: SessionContext
  ) -> Bool {
    let columns: Set<String> = Set((inputs.flatMap(\.names) + qualifiers).map { $0.lowercased() })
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
