import WeirQueries
import WeirRunning
import WeirRuntime
import WeirSyntax
import WeirTables

/// A function of a script whose only open parameter is a message, with the values of its other variables.
final class MessageFunction {
  let definition: FunctionDefinition
  /// The name of that parameter.
  let message: String
  let variables: CapturedVariables

  @inline(never) @_optimize(size)
  init?(_ function: Function) {
    let partial: PartialFunction? = function as? PartialFunction
    // The names in a module may mean other functions than those of the session.
    guard let script = (partial?.target ?? function) as? ScriptFunction, !script.name.contains(":"),
      script.definition.ambiguity == nil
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
    guard open.count == 1 else { return nil }
    definition = script.definition
    message = open[0]
    self.variables = variables
  }

  /// An expression of the function with the values of its variables in place of their names.
  @_optimize(size)
  func embeddingVariables(in expression: Expression, over inputs: [TableSnapshot]) -> Expression? {
    let columns: Set<String> = Set(inputs.flatMap(\.names).map { $0.lowercased() })
    let embedding: TreeRewriter = TreeRewriter { [variables] part in
      guard let name = part.plainName, !columns.contains(name.lowercased()) else { return nil }
      return variables[name].map { Expression(.embedded($0), span: part.span) }
    }
    return try? embedding.rewrite(expression)
  }

  /// Whether each row of the result of a query follows from one row of its source alone.
  @inline(never) @_optimize(size)
  func isRowwise(
    _ query: SelectStatement, over inputs: [TableSnapshot], _ columns: JoinedColumns, in session: SessionContext
  ) -> Bool {
    let binder: QueryBinder = QueryBinder(
      session: session, scope: Scope(enclosing: nil, isTopLevel: true),
      columns: QueryColumns(names: columns.names, qualifiers: columns.qualifiers))
    let survey: CodeSurvey = CodeSurvey(in: session)
    // Without a column, the result has one row for the whole message.
    var hasColumn: Bool = false
    for (index, written) in (query.items.map(\.expression) + query.conditions).enumerated() {
      if written.isStar {
        hasColumn = true
        continue
      }
      guard let expression = embeddingVariables(in: written, over: inputs), binder.isOfOneRow(expression) else {
        return false
      }
      let properties: ExpressionProperties = ExpressionProperties(expression, binder)
      if index < query.items.count, properties.readsColumns, !properties.mayBeScalar { hasColumn = true }
      survey.add(expression, [:])
    }
    return hasColumn && survey.isSelfContained(over: inputs, in: session)
  }
}

/// A step of a graph that returns its message, or a row-wise query of it. It may get single rows together.
///
///     def large(msg) { return select time, price * qty as amount from msg where qty > 100 }
package final class RowwiseFunction {
  private static let rowColumn: String = "weirRowOfMessage"

  /// The query of the indices of the rows that pass; nil without `where`.
  private var filter: Function?

  /// - Returns: nil for any other function.
  @inline(never) @_optimize(size)
  package init?(_ function: Function, over rows: TableSnapshot, in session: SessionContext) {
    guard session.probes == nil, !session.failsOnWarnings, rows.columnIndex(Self.rowColumn) == nil,
      let call = MessageFunction(function), let result = Self.onlyResult(of: call.definition)
    else { return nil }
    if result.plainName == call.message { return }
    guard let (whole, read) = result.plainQuery, read.plainName == call.message,
      call.isRowwise(whole, over: [rows], JoinedColumns(rows), in: session)
    else { return nil }
    guard !whole.conditions.isEmpty else { return }
    var query: SelectStatement = whole
    query.items = [SelectItem(expression: Expression(.quotedColumn(Self.rowColumn)))]
    query.conditions = query.conditions.compactMap { call.embeddingVariables(in: $0, over: [rows]) }
    filter = try? session.makeFunction(of: Expression(.select(query), span: result.span), parameters: [call.message])
    guard filter != nil else { return nil }
  }

  private static func onlyResult(of function: FunctionDefinition) -> Expression? {
    if case .expression(let body) = function.body { return body }
    guard case .block(let statements) = function.body, statements.count == 1, statements[0].ambiguity == nil,
      case .returnValues(let values) = statements[0].kind, values.count == 1
    else { return nil }
    return values[0]
  }

  /// The index of the row from which each of so many results comes.
  package func sourceRows(of resultCount: Int, in rows: TableSnapshot, _ session: SessionContext) throws -> [Int] {
    guard let filter, resultCount > 0, resultCount < rows.rowCount else { return Array(0..<resultCount) }
    let indices: Vector = try FixedVector.ofIntegers(.long, count: rows.rowCount) { Int64($0) }
    let slab: ArgumentSlab = ArgumentSlab(count: 1)
    slab[0] = .table(try Table(names: rows.names + [Self.rowColumn], columns: rows.columns + [indices]))
    guard let kept = try session.callFromOutside(filter, slab.cells, count: 1).table?.snapshot.columns.first,
      kept.count == resultCount
    else { throw KernelError.value("the condition of the function keeps other rows each time") }
    return (0..<resultCount).map { Int(kept.pointer(Int64.self)[$0]) }
  }
}

extension Expression {
  /// A query with no other clause than `where`, and the expression after its `from`.
  var plainQuery: (query: SelectStatement, source: Expression)? {
    guard case .select(let query) = kind, query.hasOnly([.conditions]), let from = query.source,
      from.columnNames.isEmpty, case .table(let read) = from.kind
    else { return nil }
    return (query, read)
  }
}
