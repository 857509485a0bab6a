import WeirRuntime
import WeirSyntax
import WeirTables

/// An item of a query with groups, or an expression within one. `GroupEvaluation` computes a step for all groups before
/// it begins the next one.
///
/// `round(sum(abs(deltas(px * 2))), 1)` has the rows `px * 2`, and four operations.
package final class GroupStep {
  /// The reason why a step is a part of its item.
  package enum Role {
    case key(Int)
    /// For `having` and `order by`, which see the columns of the result too.
    case resultColumn(Int)
    /// An expression that reads nothing but keys, such as `sectors[sym]`.
    case ofKeys
    case aggregate(AggregateCall)

    var isKey: Bool { if case .key = self { true } else { false } }
    var aggregate: AggregateCall? { if case .aggregate(let call) = self { call } else { nil } }
  }

  enum Method {
    /// An expression that is computed row by row from the columns.
    case rows(RowCheck)
    /// An expression that reads no column.
    case constant
    /// The elementwise operations at the top of an item, as one node. They run on columns in every mode.
    case combination(GroupOperation)
    case operation(GroupOperation)
    /// The interpreter evaluates the expression for each group.
    case interpreted(SplitObstacle)
  }

  /// The expression as it is written.
  package let value: PlannedExpression
  /// The expression with placeholders for its parts. For a part it is its own placeholder.
  package var rest: Expression
  /// Nil unless the step is a part.
  package let role: Role?
  /// Whether it occurs several times.
  var isShared = false
  /// Nil until a run needs it.
  fileprivate var method: Method?
  /// For an aggregate whose kernel does not take its arguments: its call, with the aggregates within it as parts.
  fileprivate var call: GroupStep?
  private let ownParts: [GroupStep]

  init(_ value: PlannedExpression, rest: Expression? = nil, parts: [GroupStep] = [], role: Role? = nil) {
    self.value = value
    self.rest = rest ?? value.expression
    self.role = role
    ownParts = parts
  }

  /// The keys and aggregates that it is made of, once for each occurrence.
  package var parts: [GroupStep] { role == nil ? ownParts : [self] }

  /// Whether it has a part that the rows of a group do not give.
  var hasKnownPart: Bool { parts.contains { $0.role?.aggregate == nil } }

  /// Whether it is a key, a variable, a subquery, or a plain call of a function that is declared as an aggregate.
  fileprivate func isPlainOperand(_ binder: QueryBinder) -> Bool {
    switch (role, rest.kind) {
    case (.aggregate?, _):
      PlainCall(value.expression.withoutFilter.call).flatMap { binder.lowerer.function(named: $0.name) }?.isAggregate
        == true
    case (_?, _), (nil, .name), (nil, .select): true
    default: false
    }
  }
}

// Derives the methods of steps from the declared properties of their functions.
extension ItemAnalysis {
  /// Derives the steps of all items, so that each knows whether it is shared before one of them runs.
  func deriveItems(_ query: QueryExecution) throws {
    while let item = pendingItems.first {
      if item.role == nil, item.method == nil {
        var combination = try combination(of: item, query.binder)
        if query.plan.grouping?.kind != .context, hasLogicalOperator(item.rest, query.binder),
          combination?.operands.allSatisfy({ $0.isPlainOperand(query.binder) }) == false
        {
          // The left side of `and` may decide for its group, and keep the right side from failing.
          combination = nil
        }
        for operand in combination?.operands ?? [] where operand.role == nil { _ = try method(of: operand, query) }
        item.method = try combination.map { .combination($0) } ?? method(of: item, query)
      }
      pendingItems.removeFirst()
    }
  }

  /// Whether `and` or `or` is among the elementwise operations at the top of an expression.
  @inline(never)
  private func hasLogicalOperator(_ rest: Expression, _ binder: QueryBinder) -> Bool {
    var isFound = false
    rest.forEachPart { part in
      guard binder.isElementwiseOperation(part) else { return false }
      if case .binary(let operation, _, _) = part.kind, [.and, .or].contains(operation.level) { isFound = true }
      return true
    }
    return isFound
  }

  /// The step that computes a part from its arguments; any other step is its own.
  func withoutRole(_ step: GroupStep, _ binder: QueryBinder) throws -> GroupStep {
    guard step.role != nil else { return step }
    let call = try step.call ?? splitArguments(of: step, binder)
    step.call = call
    return call
  }

  /// - Precondition: the step is no part.
  func method(of step: GroupStep, _ query: QueryExecution) throws -> GroupStep.Method {
    if let method = step.method { return method }
    let properties = step.value.properties(query)
    var obstacle: SplitObstacle
    if properties.scriptUse != .none {
      obstacle = SplitObstacle("it calls a script function", at: step.value.span)
    } else if properties.stability == .volatile {
      obstacle = SplitObstacle(properties.volatileCall ?? step.value.expression, "may have side effects")
    } else {
      // The interpreter reports an expression that cannot be bound.
      obstacle = SplitObstacle("it cannot be taken apart", at: step.value.span)
      try query.frame.tolerating { if let found = try derive(step, query.binder) { obstacle = found } }
    }
    let method = step.method ?? .interpreted(obstacle)
    step.method = method
    return method
  }

  /// Sets the method of a step and of its operands.
  /// - Returns: the reason why one of them has none; nil when all have one.
  @inline(never)
  private func derive(_ step: GroupStep, _ binder: QueryBinder) throws -> SplitObstacle? {
    try NestingLimit.checkStack()
    if case .interpreted(let obstacle)? = step.method { return obstacle }
    guard step.role == nil, step.method == nil else { return nil }
    if step.parts.isEmpty {
      let properties = step.value.properties(binder)
      if !properties.readsColumns {
        step.method = .constant
      } else if properties.isRowwise, !properties.hasSubquery {
        step.method = .rows(try RowCheck(step.rest, binder))
      }
      if step.method != nil { return nil }
    }
    var operands: [GroupStep] = []
    let takesAll = ScalarRule(step.rest, binder)?.readsOperands == true
    let replaced = try Self.replacingOperands(of: step.rest, binder) { rest in
      let own = ExpressionProperties(rest, binder)
      let operand = try self.step(of: rest, binder)
      guard takesAll || !operand.parts.isEmpty || own.readsColumns || own.hasSubquery else { return rest }
      operands.append(operand)
      return GroupOperation.operand(operands.count - 1, at: rest.span)
    }
    guard let replaced else { return SplitObstacle(step.value.expression, "needs the rows of one group") }
    for operand in operands { if let obstacle = try derive(operand, binder) { return obstacle } }
    step.method = .operation(try GroupOperation(replaced, operands, binder))
    return nil
  }

  /// Nil for an expression whose value does not follow from the values of its operands.
  private static func replacingOperands(
    of expression: Expression, _ binder: QueryBinder, by replace: (Expression) throws -> Expression
  ) throws -> Expression? {
    // A correlated list has its own members for each row, so it is no column of values.
    for operand in expression.children where operand.isListQuery {
      guard try binder.bind(operand).columns.isEmpty else { return nil }
    }
    switch expression.kind {
    case .filtered(let call, let condition):
      return try replacingOperands(of: call, binder, by: replace).map {
        Expression(.filtered($0, where: try replace(condition)), span: expression.span)
      }
    case .call, .prefix, .infix, .methodCall:
      guard let call = WrittenCall(expression), case .name(let name) = call.callee.kind,
        case let declaration = (binder.lowerer.function(named: name.text) as? BuiltinFunction)?.declaration,
        // Such a function shows the names of its columns, except in a vector. `GroupCalls` keeps no table.
        declaration?.wantsArgumentNames != true || declaration?.groupedLists != nil
      else { return nil }
      if case .methodCall = expression.kind { return try expression.replacingOperands(by: replace) }
      return try Expression(.call(call.callee, call.arguments), span: expression.span).replacingOperands(by: replace)
    case .binary(.and, let left, let right):
      return try (left.outsideRange(to: right) ?? expression).replacingOperands(by: replace)
    case .unary, .binary, .comparisons, .pair, .conditional, .index, .cast, .caseWhen, .isNull, .between, .vector,
      .tuple, .quantifiedComparison:
      return try expression.replacingOperands(by: replace)
    default: return nil
    }
  }

  /// The elementwise operations at the top of an item; nil when it has none and is no literal.
  /// - Throws: the first error that binding finds in them.
  package func combination(of item: GroupStep, _ binder: QueryBinder) throws -> GroupOperation? {
    func isFixed(_ rest: Expression) -> Bool { rest.isLiteral || rest.isEmbeddedScalar && binder.column(rest) == nil }
    guard item.role == nil, isFixed(item.rest) || binder.isElementwiseOperation(item.rest) else { return nil }
    var operands: [GroupStep] = []
    func combined(_ rest: Expression) throws -> Expression {
      try NestingLimit.checkStack()
      guard !isFixed(rest) else { return rest }
      guard binder.isElementwiseOperation(rest) else {
        let operand = try step(of: rest, binder)
        if !operands.contains(where: { $0 === operand }) { operands.append(operand) }
        return GroupOperation.operand(operands.firstIndex { $0 === operand } ?? 0, at: rest.span)
      }
      return try rest.replacingOperands(by: combined)
    }
    let expression = try combined(item.rest)
    return try GroupOperation(expression, operands, binder)
  }
}
