import WeirSyntax

/// Prepares a statement for the `PlanCache`: replaces its literals by variables where they are only values.
///
/// Elsewhere a literal may name a column, give a position or a type, or be refused for its spelling. So these are the
/// only places, and only in statements on one ordinary table:
///
///     where id = 7 or day between 2024.01.01 and 2024.01.31
///     update t set price = 1.5
///     insert into t values (7, "a")
package struct LiteralLifting {
  /// For each literal, whether a variable stands for it.
  private(set) var lifted: [Bool]
  private let literals: [TextLiteral]
  private var indexByStart: [UInt32: Int] = [:]
  private let lowerer: Lowerer
  private let scope: Scope

  private static let clauses: ClauseSet = [.exec, .distinct, .top, .conditions, .grouping, .having, .order, .limit]
  /// No script can write a name that begins like this, and no hint takes it for a misspelling.
  private static let prefix: String = String(repeating: "\u{0}", count: 10)

  static func variable(_ index: Int) -> String { prefix + String(index) }

  /// Whether an expression was a literal in its text.
  package static func wasLiteral(_ expression: Expression) -> Bool { expression.plainName?.hasPrefix(prefix) == true }

  /// - Parameter scope: has the parameters of the statement.
  init(_ literals: [TextLiteral], _ scope: Scope, in session: SessionContext) {
    self.literals = literals
    self.scope = scope
    lifted = Array(repeating: false, count: literals.count)
    lowerer = Lowerer(session: session)
    for index in literals.indices { indexByStart[literals[index].span.start] = index }
  }

  /// - Returns: nil for a statement whose nodes must not be kept.
  mutating func repeatable(_ written: Statement) -> Statement? {
    var statement: Statement = lowerer.resolved(written, scope)
    var words: NameCollector = NameCollector()
    words.visit(statement)
    // The nodes of such calls and parts would keep values alive, and code would keep the locations of another text.
    guard lowerer.errors.isEmpty, !words.hasFunctionBody, !words.hasQualifiedName,
      !words.calledNames.contains(where: { lowerer.isVariable($0, scope) }), !statement.hasPart(where: Self.holdsValues)
    else { return nil }
    // Reading the statement again would bring the literals back.
    statement.ambiguity = nil
    switch statement.kind {
    case .expression(let expression):
      statement.kind = .expression(words.subqueries.count == 1 ? lift(inQuery: expression) : expression)
    case .assignment(var assignment):
      if words.subqueries.count == 1 { assignment.value = lift(inQuery: assignment.value) }
      statement.kind = .assignment(assignment)
    case .insert, .update, .delete:
      if !words.hasSubquery, !lowerer.isTimeSeries(statement, scope) { lift(inChange: &statement) }
    default: return nil
    }
    return statement
  }

  private static func holdsValues(_ part: Expression) -> Bool {
    switch part.kind {
    case .lambda, .metacode: true
    case .select(let query): !query.commonTables.isEmpty
    case .call(let callee, _): callee.plainName == nil
    case .index(_, let indexes): indexes.contains { if case .pair? = $0?.kind { true } else { false } }
    default: false
    }
  }

  private mutating func lift(inQuery expression: Expression) -> Expression {
    guard case .select(var query) = expression.kind, query.hasOnly(Self.clauses), case .table? = query.source?.kind,
      !lowerer.isTimeSeries(query, scope)
    else { return expression }
    lift(inConditions: &query.conditions)
    var changed: Expression = expression
    changed.kind = .select(query)
    return changed
  }

  private mutating func lift(inChange statement: inout Statement) {
    switch statement.kind {
    case .insert(var insert):
      guard insert.targets[0].table.plainName != nil, case .values(var rows) = insert.targets[0].rows else { return }
      for row in rows.indices { rows[row] = rows[row].map { $0.map { lift($0) } } }
      insert.targets[0].rows = .values(rows)
      statement.kind = .insert(insert)
    case .update(var update) where update.source == nil && update.grouping == nil:
      for index in update.settings.indices { update.settings[index].value = lift(update.settings[index].value) }
      lift(inConditions: &update.conditions)
      statement.kind = .update(update)
    case .delete(var delete) where delete.source == nil && delete.grouping == nil:
      lift(inConditions: &delete.conditions)
      statement.kind = .delete(delete)
    default: break
    }
  }

  private mutating func lift(inConditions conditions: inout [Expression]) {
    for index in conditions.indices { conditions[index] = lift(inCondition: conditions[index], depth: 32) }
  }

  /// - Parameter depth: how many further levels of `and` and `or` are searched.
  @inline(never)
  private mutating func lift(inCondition condition: Expression, depth: Int) -> Expression {
    func isName(_ operand: Expression) -> Bool {
      if case .member(let table, .name) = operand.kind { return table.plainName != nil && table.parameterName == nil }
      return operand.plainName != nil && operand.parameterName == nil
    }
    var changed: Expression = condition
    switch condition.kind {
    case .binary(let operation, let left, let right) where operation.level <= .and && depth > 0:
      let first: Expression = lift(inCondition: left, depth: depth - 1)
      changed.kind = .binary(operation, first, lift(inCondition: right, depth: depth - 1))
    case .binary(let operation, let left, let right) where operation.level == .comparison && isName(left):
      changed.kind = .binary(operation, left, lift(right))
    case .between(let value, let low, let high) where isName(value):
      let first: Expression = lift(low)
      changed.kind = .between(value, low: first, high: lift(high))
    default: break
    }
    return changed
  }

  /// The variable for a literal; any other expression as it is.
  private mutating func lift(_ value: Expression) -> Expression {
    guard case .constant(let constant) = value.kind, let index = indexByStart[value.span.start],
      literals[index].span == value.span, literals[index].constant == constant
    else { return value }
    lifted[index] = true
    return Expression(.name(Name(Self.variable(index))), span: value.span)
  }
}
