import WeirSyntax
import WeirTables

/// An expression over the rows of a group, as a tree of steps that each run for all groups before the next one does.
/// It is kept with the plan of the query, and `GroupEvaluation` runs it.
///
/// `round(sum(abs(deltas(px * 2))), 1)` has the rows `px * 2`, and four operations.
final class GroupedExpression {
  final class Step {
    enum Kind {
      /// An expression that is computed row by row from the columns.
      case rows(RowCheck)
      /// An expression that reads no column.
      case constant
      /// `count(*)`
      case rowCount
      case operation(Operation)
    }

    let value: PlannedExpression
    let kind: Kind
    /// For `count(distinct x)` and `filter (where …)`, whose kernels take more than the operands.
    fileprivate(set) var aggregate: AggregateCall?
    /// Whether it occurs several times.
    fileprivate(set) var isShared = false

    fileprivate init(_ expression: Expression, _ kind: Kind) {
      value = PlannedExpression(expression)
      self.kind = kind
    }
  }

  /// An operator or a call, of whose operands some differ from group to group.
  final class Operation {
    let operands: [Step]
    /// Has the operands as its columns.
    let node: Node
    /// Tells whether `node` goes row by row.
    let check: RowCheck
    /// The built-in function that has the value of `node`, and its arguments; nil for an operator.
    let call: (function: BuiltinFunction, arguments: [Node])?

    fileprivate init(_ operands: [Step], _ expression: Expression, _ binder: QueryBinder) throws {
      self.operands = operands
      node = try binder.bind(expression).node
      check = try RowCheck(expression, binder)
      var called = node
      if case .index(let target, let indices) = expression.kind, indices.count == 1 {
        let arguments = [Argument(value: target), Argument(value: indices[0])]
        called = try binder.bind(Expression(.call(Expression(.name(Name("at"))), arguments), span: node.span)).node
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
      guard let call, call.function.declaration.takesRows, !call.function.declaration.callsArguments else {
        return false
      }
      return call.arguments.allSatisfy { $0 is ColumnNode || ($0 as? ConstantNode)?.value.isScalar == true }
    }
  }

  /// Nil when the expression has to be interpreted for each group.
  private(set) var root: Step?
  /// The reason for that.
  private(set) var obstacle: SplitObstacle?
  private var stepsByText: [String: Step] = [:]

  /// - Precondition: the expression can be bound.
  init(_ value: PlannedExpression, _ query: QueryExecution) throws {
    let properties = value.properties(query)
    if properties.scriptUse != .none {
      obstacle = SplitObstacle("it calls a script function", at: value.span)
    } else if properties.stability == .volatile {
      obstacle = SplitObstacle(properties.volatileCall ?? value.expression, "may have side effects")
    } else {
      root = try query.frame.tolerating { try step(value.expression, query.binder) } ?? nil
      if root == nil, obstacle == nil { obstacle = SplitObstacle("it cannot be taken apart", at: value.span) }
    }
    stepsByText = [:]
  }

  private func step(_ expression: Expression, _ binder: QueryBinder) throws -> Step? {
    try NestingLimit.checkStack()
    let text = TreePrinter.metacode.text(expression)
    if let known = stepsByText[text] {
      known.isShared = true
      return known
    }
    guard let kind = try kind(expression, binder) else {
      obstacle = obstacle ?? SplitObstacle(expression, "needs the rows of one group")
      return nil
    }
    let step = Step(expression, kind)
    if expression.withoutFilter.condition != nil || PlainCall(expression)?.arguments.first?.distinctOperand != nil {
      step.aggregate = AggregateCall(expression, binder)
    }
    stepsByText[text] = step
    return step
  }

  @inline(never)
  private func kind(_ expression: Expression, _ binder: QueryBinder) throws -> Step.Kind? {
    if PlainCall.isRowCount(expression) { return .rowCount }
    let properties = ExpressionProperties(expression, binder)
    guard properties.readsColumns else { return .constant }
    if properties.isRowwise, !properties.hasSubquery { return .rows(try RowCheck(expression, binder)) }
    // Such a function shows the names of its columns.
    let callee = WrittenCall(expression)?.callee.plainName.flatMap(binder.lowerer.function) as? BuiltinFunction
    if callee?.declaration.wantsArgumentNames == true { return nil }
    var operands: [Expression] = []
    let replaced = try Self.replacingOperands(of: expression) { operand in
      let own = ExpressionProperties(operand, binder)
      guard own.readsColumns || own.hasSubquery else { return operand }
      operands.append(operand)
      return Expression(.quotedColumn("#\(operands.count - 1)"), span: operand.span)
    }
    guard let replaced else { return nil }
    let columns = QueryColumns(names: operands.indices.map { "#\($0)" })
    columns.subqueryResults = binder.columns.subqueryResults
    columns.outer = binder.columns.outer
    var steps: [Step] = []
    for operand in operands {
      guard let step = try step(operand, binder) else { return nil }
      steps.append(step)
    }
    let own = QueryBinder(session: binder.lowerer.session, scope: binder.scope, columns: columns)
    let operation = try Operation(steps, replaced, own)
    // Row-wise functions read the key of a folder as its name spells it, which only the column itself tells.
    let readsKey = operands.compactMap(binder.column).contains {
      binder.columns.folderKeys.contains($0) || binder.columns.keyLabels[$0] != nil
    }
    return readsKey && operation.check.properties.isRowwise ? nil : .operation(operation)
  }

  /// Nil for an expression whose value does not follow from the values of its operands.
  private static func replacingOperands(
    of expression: Expression, by replace: @escaping (Expression) throws -> Expression
  ) throws -> Expression? {
    switch expression.kind {
    case .filtered(let call, let condition):
      return try replacingOperands(of: call, by: replace).map {
        Expression(.filtered($0, where: try replace(condition)), span: expression.span)
      }
    case .call, .prefix, .infix:
      guard let call = WrittenCall(expression), case .name = call.callee.kind else { return nil }
      let arguments = try call.arguments.map {
        Argument(keyword: $0.keyword, value: try $0.value.map(replace), aliases: $0.aliases)
      }
      return Expression(.call(call.callee, arguments), span: expression.span)
    case .unary, .binary, .comparisons, .pair, .conditional, .methodCall, .index, .cast, .caseWhen, .isNull, .between,
      .vector, .tuple:
      var whole = expression
      if case .binary(.and, let left, let right) = whole.kind { whole = left.outsideRange(to: right) ?? whole }
      var isWhole = true
      return try TreeRewriter { part in
        defer { isWhole = false }
        return isWhole ? nil : try replace(part)
      }.rewrite(whole)
    default: return nil
    }
  }
}
