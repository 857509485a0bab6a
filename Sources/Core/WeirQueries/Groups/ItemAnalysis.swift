import WeirRuntime
import WeirSyntax
import WeirTables

/// Splits the items of a query into keys, aggregates and the rest. `group by`, `context by`, `pivot by`, the merging of
/// partial aggregates and the stream engines all read this one result.
///
///     let item = try analysis.split(value, binder)  // round(sum(px * qty) / sum(qty), 2)
///     item.parts                                    // sum(px * qty), sum(qty)
///     item.rest                                     // round(`#0` / `#1`, 2)
///
/// Equal parts of all items are one `GroupStep`, unless they are volatile. The analysis is kept with the plan of the
/// query, and holds nothing of a run.
package final class ItemAnalysis {
  /// The values that a query has for each group without reading its rows.
  package struct Known {
    /// The key or the result column that an expression is; nil for any other expression.
    var role: (PlannedExpression) throws -> GroupStep.Role? = { _ in nil }
    /// Whether an expression reads keys, and no other column.
    var readsOnlyKeys: (Expression) throws -> Bool = { _ in false }
  }

  /// The operations that lie around an expression within its item.
  private enum Position {
    /// Only elementwise ones, which compute all their operands for all groups.
    case top
    /// Only row-wise ones, which may have branches. Here too, a key is one value for its group.
    case rowwise
    /// Another function, which gets the key of each row.
    case inner
  }

  /// The parts of all items, by the number in their placeholder.
  package private(set) var parts: [GroupStep] = []
  /// The items whose steps are not derived yet.
  var pendingItems: [GroupStep] = []
  private var partsByKey: [ExpressionKey: GroupStep] = [:]
  private var stepsByKey: [ExpressionKey: GroupStep] = [:]
  private let sharesSteps: Bool

  /// No script can name a column like this.
  private static let prefix = "\u{1}part"

  /// - Parameter sharesSteps: false makes a part of each occurrence.
  package init(sharesSteps: Bool = Shortcut.sharedExpressions.isOn) { self.sharesSteps = sharesSteps }

  package func split(_ value: PlannedExpression, _ binder: QueryBinder, known: Known = Known()) throws -> GroupStep {
    let rest = try rest(of: value.expression, binder, known, at: .top)
    let item = try part(at: rest) ?? GroupStep(value, rest: rest, parts: parts(in: rest))
    pendingItems.append(item)
    return item
  }

  /// The call of an aggregate with placeholders for the aggregates within its arguments.
  func splitArguments(of part: GroupStep, _ binder: QueryBinder) throws -> GroupStep {
    func inner(_ operand: Expression) throws -> Expression {
      try self.rest(of: operand, binder, Known(), at: .inner)
    }
    let (call, condition) = part.value.expression.withoutFilter
    var rest = try call.replacingOperands(by: inner)
    if let condition { rest = Expression(.filtered(rest, where: try inner(condition)), span: part.value.span) }
    return GroupStep(part.value, rest: rest, parts: try parts(in: rest))
  }

  /// The expression with placeholders for its parts.
  @inline(never)
  private func rest(
    of expression: Expression, _ binder: QueryBinder, _ known: Known, at position: Position
  ) throws -> Expression {
    guard !expression.isLiteral else { return expression }
    try NestingLimit.checkStack()
    let value = PlannedExpression(expression)
    if position != .inner, let role = try known.role(value), role.isKey || !binder.isAggregate(expression) {
      return placeholder(of: GroupStep(value, role: role), key: nil)
    }
    if try isPart(aggregate: expression, binder) {
      let key = sharedKey(of: value, binder)
      if let part = key.flatMap({ partsByKey[$0] }) {
        part.isShared = true
        return part.rest.placed(at: expression.span)
      }
      return placeholder(of: GroupStep(value, role: .aggregate(AggregateCall(expression, binder))), key: key)
    }
    let isElementwise = binder.isElementwiseOperation(expression)
    if position != .inner, !isElementwise, try isOfKeys(value, binder, known, at: position) {
      return placeholder(of: GroupStep(value, role: .ofKeys), key: nil)
    }
    guard !expression.hasOwnRows, binder.column(expression) == nil else { return expression }
    let rowOperands = position == .inner ? 0..<0 : binder.rowOperands(of: expression)
    var index = 0
    return try expression.replacingOperands { operand in
      defer { index += 1 }
      let own: Position = !rowOperands.contains(index) ? .inner : isElementwise ? position : .rowwise
      return try rest(of: operand, binder, known, at: own)
    }
  }

  /// Whether the keys of a group give the value of an expression.
  private func isOfKeys(
    _ value: PlannedExpression, _ binder: QueryBinder, _ known: Known, at position: Position
  ) throws -> Bool {
    guard !PlainCall.isGrouping(value.expression) else { return true }
    guard try known.readsOnlyKeys(value.expression), try !namesResult(value.expression, binder, known),
      position == .top || value.properties(binder).isRowwise
    else { return false }
    var aggregatesRows = false
    value.expression.forEachPart { part in
      if binder.isAggregate(part), ExpressionProperties(part, binder).readsColumns { aggregatesRows = true }
      return !part.hasOwnRows
    }
    return !aggregatesRows
  }

  /// Whether an expression names a key or a column of the result that the source does not have.
  private func namesResult(_ expression: Expression, _ binder: QueryBinder, _ known: Known) throws -> Bool {
    var collector = NameCollector()
    collector.visit(expression)
    return try collector.operandNames.contains { name in
      try binder.columns.index(of: name) == nil && known.role(PlannedExpression(Expression(.name(Name(name))))) != nil
    }
  }

  /// Whether an expression aggregates the rows. `avg([min(x), max(x)])` aggregates only other aggregates.
  private func isPart(aggregate expression: Expression, _ binder: QueryBinder) throws -> Bool {
    guard binder.isAggregate(expression) else { return false }
    var hasAggregate = false
    let others = try expression.withoutFilter.call.replacingOperands { operand in
      try TreeRewriter { part in
        guard binder.isAggregate(part) else { return part.hasOwnRows ? part : nil }
        hasAggregate = true
        return Expression(.constant(.null), span: part.span)
      }.rewrite(operand)
    }
    return !hasAggregate || expression.withoutFilter.condition != nil || AggregateCall(expression, binder).makesLists
      || ExpressionProperties(others, binder).readsColumns
  }

  private func placeholder(of part: GroupStep, key: ExpressionKey?) -> Expression {
    part.rest = Expression(.quotedColumn(Self.prefix + String(parts.count)), span: part.value.span)
    parts.append(part)
    if let key { partsByKey[key] = part }
    return part.rest
  }

  /// Nil for an expression that is computed wherever it occurs.
  private func sharedKey(of value: PlannedExpression, _ binder: QueryBinder) -> ExpressionKey? {
    sharesSteps && value.properties(binder).stability != .volatile ? value.key(binder) : nil
  }

  // MARK: Placeholders

  /// The number of the part that an expression stands for; nil for any other expression.
  func index(ofPart expression: Expression) -> Int? {
    guard case .quotedColumn(let name) = expression.kind, name.hasPrefix(Self.prefix) else { return nil }
    return Int(name.dropFirst(Self.prefix.count))
  }

  private func part(at expression: Expression) -> GroupStep? { index(ofPart: expression).map { parts[$0] } }

  private func parts(in rest: Expression) throws -> [GroupStep] {
    var found: [GroupStep] = []
    _ = try replacingParts(in: rest) { part in
      found.append(part)
      return nil
    }
    return found
  }

  /// Visits the placeholders from left to right.
  /// - Parameter replacement: gives nil to keep a placeholder.
  package func replacingParts(
    in rest: Expression, by replacement: (GroupStep) throws -> Expression?
  ) throws -> Expression {
    try withoutActuallyEscaping(replacement) { replacement in
      try TreeRewriter { [self] expression in
        try part(at: expression).flatMap(replacement)?.placed(at: expression.span)
      }.rewrite(rest)
    }
  }

  /// The step of an operand within the rest of an item.
  func step(of rest: Expression, _ binder: QueryBinder) throws -> GroupStep {
    if let part = part(at: rest) { return part }
    let value = PlannedExpression(try replacingParts(in: rest, by: \.value.expression))
    let key = sharedKey(of: value, binder).map { _ in binder.key(of: rest) }
    if let step = key.flatMap({ stepsByKey[$0] }) {
      step.isShared = true
      return step
    }
    let step = GroupStep(value, rest: rest, parts: try parts(in: rest))
    if let key { stepsByKey[key] = step }
    return step
  }

  /// A binder whose columns are those of `binder`, followed by the placeholders of all parts.
  func binder(withPartsAfter binder: QueryBinder) -> QueryBinder {
    let columns = binder.columns.adding(
      names: parts.indices.map { Self.prefix + String($0) }, like: parts.map { binder.column($0.value.expression) })
    return QueryBinder(session: binder.lowerer.session, scope: binder.scope, columns: columns)
  }

  /// The properties of an item without its parts, which tell whether it reads rows in another way.
  func propertiesOfRest(_ item: GroupStep, _ binder: QueryBinder) throws -> ExpressionProperties {
    ExpressionProperties(try withoutParts(item), binder)
  }

  /// The item with NULL in place of its parts.
  package func withoutParts(_ item: GroupStep) throws -> Expression {
    try replacingParts(in: item.rest) { _ in Expression(.constant(.null)) }
  }
}

extension QueryBinder {
  /// Whether an expression calls a function that gives one value for many rows.
  package func isAggregate(_ expression: Expression) -> Bool {
    guard let call = WrittenCall(expression.withoutFilter.call), let function = function(calledBy: call) else {
      return false
    }
    guard let declaration = (function as? BuiltinFunction)?.declaration else { return function.isAggregate }
    // `max(a, b)` goes row by row.
    guard call.arguments.count < declaration.rowwiseFrom ?? .max else { return false }
    return function.isAggregate || declaration.merge != nil || declaration.formula != nil || declaration.fold != nil
  }

  /// Whether an expression applies an operator or a built-in function to the elements at each position.
  func isElementwiseOperation(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .unary: return true
    case .binary(let operation, let left, let right):
      return operation.isElementwise && (operation != .and || left.outsideRange(to: right) == nil)
    default:
      if expression.seriesCall?.isElementwise == true { return true }
      guard let call = PlainCall(expression), let function = elementwiseFunction(call.name) else { return false }
      return [.asRows, .leading].contains(function.declaration.scalarUse)
        || call.arguments.dropFirst().allSatisfy { $0.isLiteral || $0.isEmbeddedScalar }
    }
  }

  /// The indices of the operands that an operation takes row by row. `in` takes its list as a whole.
  func rowOperands(of expression: Expression) -> Range<Int> {
    guard let call = WrittenCall(expression) else { return 0..<(expression.rowOperands?.rows.count ?? 0) }
    return (function(calledBy: call) as? BuiltinFunction)?.declaration.rowArguments(of: call.arguments.count) ?? 0..<0
  }

  private func function(calledBy call: WrittenCall) -> Function? {
    guard case .name(let name) = call.callee.kind else { return call.callee.embeddedFunction }
    return PropertyDerivation(self, resultNames: []).function(named: name)
  }
}

extension Expression {
  /// Whether the aggregates within it are not those of the groups of the query.
  var hasOwnRows: Bool {
    switch kind {
    case .select, .exists, .quantified, .lambda, .metacode, .over, .filtered: true
    default: false
    }
  }

  fileprivate func placed(at span: SourceSpan) -> Expression { Expression(kind, span: span) }
}
