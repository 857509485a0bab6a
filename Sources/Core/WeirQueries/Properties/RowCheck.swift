import WeirRuntime
import WeirSyntax
import WeirTables

/// The reason why a step of a query needs all its rows at once.
package struct SplitObstacle {
  package let text: String
  package let span: SourceSpan

  package init(_ text: String, at span: SourceSpan) {
    self.text = text
    self.span = span
  }

  /// Adds the reason to an out-of-memory error that has no hint.
  func explaining(_ error: any Error) -> any Error {
    var placed = ScriptError(error, at: span)
    guard placed.kind == .memory, placed.hint == nil else { return error }
    placed.hint = "the query cannot run in parts, because \(text)"
    return placed
  }

  /// - Parameter words: follow the quoted expression.
  init(_ part: Expression, _ words: String = "may look at other rows") {
    self.init("`\(TreePrinter.metacode.text(part))` \(words)", at: part.span)
  }
}

/// Tests whether an expression is computed row by row, with the values that its variables have in one run. It is kept
/// with the plan of the query.
///
///     if let obstacle = try RowCheck(expression, binder).obstacle(frame) { … }
final class RowCheck {
  let expression: Expression
  let properties: ExpressionProperties
  private var operands: [Node] = []
  private var lookups: [Node] = []
  /// The variables that are given to functions such as `each`.
  private var callees: [Node] = []
  private var subqueries: [Subquery] = []
  private var bound: BoundExpression?

  /// - Parameter bound: the expression, if it is bound already.
  /// - Throws: the first error that binding finds.
  init(
    _ expression: Expression, _ binder: QueryBinder, bound: BoundExpression? = nil, resultNames: Set<String> = []
  ) throws {
    self.expression = expression
    properties = ExpressionProperties(expression, binder, resultNames: resultNames)
    guard properties.blocker == nil, properties.volatileCall == nil else { return }
    operands = try properties.operands.map { try binder.bind($0).node }
    lookups = try properties.lookups.map { try binder.bind($0.container).node }
    if properties.callsArguments {
      callees = properties.callees.compactMap { binder.lowerer.variable($0, binder.scope, at: expression.span) }
    }
    if properties.hasSubquery { subqueries = try (bound ?? binder.bind(expression)).subqueries }
  }

  /// Nil when the value of each row depends on that row alone. Runs the uncorrelated subqueries.
  /// - Parameter takesVectors: whether the caller aligns `vectors` with the rows.
  func obstacle(_ frame: Frame, takesVectors: Bool = false) throws -> SplitObstacle? {
    if let part = try properties.obstacle ?? properties.anchor(in: frame) { return SplitObstacle(part) }
    if try callsVariable(frame) { return SplitObstacle(expression, "calls the function of a variable") }
    func positional(_ subject: String) -> SplitObstacle {
      SplitObstacle(
        "\(subject) in `\(TreePrinter.metacode.text(expression))` compares by position", at: expression.span)
    }
    for node in operands {
      let value = try node.eval(frame)
      // A script function may also use its argument as a whole.
      let isAligned = takesVectors && properties.scriptUse == .none && value.vector?.count ?? 0 > 1
      if !value.isScalar, !isAligned { return positional("a vector") }
    }
    guard try hasTables(frame) else { return SplitObstacle(expression) }
    for subquery in subqueries where try !subquery.isOfOneRow(frame) { return positional("a subquery of several rows") }
    return nil
  }

  /// Whether an expression that reads columns has a value for each row in this run. Its value for no rows shows it,
  /// because only operands that read no column can choose a scalar. The query itself reports an error.
  /// - Precondition: `obstacle` finds nothing.
  func givesColumn(_ query: QueryExecution) throws -> Bool {
    guard properties.mayBeScalar else { return true }
    return try query.frame.tolerating {
      let made = try bound ?? query.binder.bind(expression)
      bound = made
      // The query is planned again with the first part of a subquery, which has these columns.
      if made.ownColumns.contains(where: { query.source.columns[$0].isUncomputed }) { return true }
      // A function may make a list of the scalar: `split`.
      return try QueryExecution(query.plan, query.source.withoutRows, query.frame).evaluate(made).vector?.count == 0
    } == true
  }

  /// Whether `obstacle` finds nothing. The query itself reports an operand that cannot be evaluated.
  func passes(_ frame: Frame) -> Bool {
    do { return try properties.isRowwise && obstacle(frame) == nil } catch { return false }
  }

  /// Whether one evaluation for all rows may give the values of all groups.
  var isOfAllGroups: Bool {
    properties.isElementwise
      || properties.readsColumns && properties.blocker == nil && properties.volatileCall == nil
        && !properties.hasSubquery
  }

  /// Whether the variables of this run allow that evaluation.
  /// - Precondition: `isOfAllGroups`.
  func fits(rowCount: Int, _ frame: Frame) throws -> Bool {
    if try callsVariable(frame) { return false }
    for node in operands {
      let value = try node.eval(frame)
      guard value.isScalar || properties.isElementwise && value.vector?.count == rowCount else { return false }
    }
    return try hasTables(frame)
  }

  /// The operands that are vectors in this run.
  func vectors(_ frame: Frame) throws -> [(operand: Expression, values: Vector)] {
    try zip(properties.operands, operands).compactMap { operand, node in
      try node.eval(frame).vector.map { (operand, $0) }
    }
  }

  /// Such a function may have side effects.
  private func callsVariable(_ frame: Frame) throws -> Bool {
    try callees.contains { node in
      try frame.tolerating { ExpressionProperties.mayHoldFunction(try node.eval(frame)) } == true
    }
  }

  /// Whether each container gives one value of a fixed type for each key.
  private func hasTables(_ frame: Frame) throws -> Bool {
    for (node, lookup) in zip(lookups, properties.lookups) {
      let value = try node.eval(frame)
      let isVector = lookup.takesVector && value.vector?.storage.isNested == false
      guard isVector || value.dictionary.map({ $0.valueType != .any }) == true else { return false }
    }
    return true
  }
}
