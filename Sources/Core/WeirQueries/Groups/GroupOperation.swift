import WeirRuntime
import WeirSyntax
import WeirTables

/// An operator or a call whose operands are steps.
package final class GroupOperation {
  package let operands: [GroupStep]
  /// Has the operands as its columns.
  package let node: Node
  /// Tells whether `node` goes row by row.
  let check: RowCheck
  /// Nil when it gives for scalars what it gives for the rows of columns.
  let scalarRule: ScalarRule?
  /// The built-in function that has the value of `node`, and its arguments; nil for an operator.
  let call: (function: BuiltinFunction, arguments: [Node])?

  static func operand(_ index: Int, at span: SourceSpan) -> Expression {
    Expression(.quotedColumn("#\(index)"), span: span)
  }

  /// - Parameters:
  ///   - expression: names its operands as `operand` does.
  ///   - query: the binder of the query.
  init(_ expression: Expression, _ operands: [GroupStep], _ query: QueryBinder) throws {
    let columns = query.columns.replaced(
      by: operands.indices.map { "#\($0)" }, like: operands.map { query.column($0.value.expression) })
    let binder = QueryBinder(session: query.lowerer.session, scope: query.scope, columns: columns)
    self.operands = operands
    node = try binder.bind(expression).node
    check = try RowCheck(expression, binder)
    scalarRule = ScalarRule(expression, binder)
    var called = node
    if case .index(let target, let indices) = expression.kind, indices.count == 1 {
      let arguments = [Argument(value: target), Argument(value: indices[0])]
      called = try binder.bind(Expression(.call(Expression(.name(Name(builtin: "at"))), arguments), span: node.span))
        .node
    }
    let parts = (called as? CallNode)?.parts ?? (called as? UnaryCallNode)?.parts ?? (called as? HabitCallNode)?.parts
    guard let parts, let function = parts.function as? BuiltinFunction,
      parts.arguments.count(where: { $0 is ColumnNode }) == operands.count
    else {
      call = nil
      return
    }
    call = (function, parts.arguments)
  }

  /// Whether it calls a function such as `rowSum`, which takes a scalar as one row and a column as many rows.
  var takesRows: Bool {
    guard let call, call.function.declaration.takesRows, !call.function.declaration.callsArguments else { return false }
    return call.arguments.allSatisfy { $0 is ColumnNode || ($0 as? ConstantNode)?.value.isScalar == true }
  }
}

extension QueryColumns {
  /// Other columns for expressions of the same query.
  /// - Parameter sources: for each name the own column that it stands for; nil for a computed one.
  func replaced(by names: [String], like sources: [Int?], qualifiers: TableQualifiers = .init()) -> QueryColumns {
    func having(_ property: [Int]) -> [Int] {
      property.isEmpty ? [] : sources.indices.filter { sources[$0].map(property.contains) == true }
    }
    var labels: [Int: ColumnLabel] = [:]
    for (index, source) in sources.enumerated() { labels[index] = source.flatMap { keyLabels[$0] } }
    let columns = QueryColumns(
      names: names, qualifiers: qualifiers, renamedTables: renamedTables, texts: having(texts),
      folderKeys: having(folderKeys), keyLabels: labels)
    columns.subqueryResults = subqueryResults
    columns.outer = outer
    columns.results = results
    return columns
  }

  /// The own columns, followed by further ones.
  func adding(names further: [String], like sources: [Int?]) -> QueryColumns {
    replaced(by: names + further, like: names.indices.map { $0 } + sources, qualifiers: qualifiers)
  }
}
