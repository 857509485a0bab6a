import WeirRuntime
import WeirSyntax
import WeirTables

/// Gives each expression of a query a meaning that does not depend on its surroundings. It runs once before planning,
/// so that later passes may compute any operand by itself.
///
///     x > all(limits)            // one node
///     id in (caller, callee)     // id = caller or id = callee
///     (a, b) = (1, 2)            // a = 1 and b = 2, where a condition is expected
///     coalesce((select …), 0)    // the subquery gets the form `single`
///
/// A second rewrite changes nothing.
struct ConditionRewrite {
  /// The use of an expression's value.
  private enum Position {
    case condition
    /// An item, a key, or an argument that is taken row by row.
    case value
    /// As `value`, beside an operator, where an `exec` without rows is a null too.
    case operand
    /// An argument that is taken as a whole, as by `size`.
    case whole
  }

  private let binder: QueryBinder
  /// Whether a comparison with null is null, as on time-series tables.
  private let propagatesNulls: Bool

  /// Whether a statement has any of the forms. Most have none, and are not copied.
  static func isNeeded(for statement: SelectStatement) -> Bool {
    statement.hasPart { part in
      switch part.kind {
      case .select, .quantified: true
      case .tuple(let members), .vector(let members): members.contains { $0?.isLiteral == false }
      case .name(let name): name.text == "any" || name.text == "all"
      default: false
      }
    }
  }

  static func value(_ written: Expression, _ binder: QueryBinder) throws -> Expression {
    try ConditionRewrite(binder: binder, propagatesNulls: false).rewritten(written, as: .value)
  }

  /// - Parameter keepsNames: whether the items give their names to the columns of a result.
  static func apply(
    to written: SelectStatement, _ binder: QueryBinder, keepsNames: Bool, propagatesNulls: Bool
  ) throws -> SelectStatement {
    let rewrite: ConditionRewrite = ConditionRewrite(binder: binder, propagatesNulls: propagatesNulls)
    func item(_ written: SelectItem) throws -> SelectItem {
      var item: SelectItem = written
      item.expression = try rewrite.rewritten(written.expression, as: .value)
      if keepsNames, item.aliases.isEmpty, case let name = binder.naming.name(written.expression),
        name != binder.naming.name(item.expression)
      {
        item.aliases = [Identifier(name, span: item.span)]
      }
      return item
    }
    func key(_ written: OrderItem) throws -> OrderItem {
      var key: OrderItem = written
      key.expression = try rewrite.rewritten(written.expression, as: .value)
      return key
    }
    var query: SelectStatement = written
    query.items = try written.items.map(item)
    query.conditions = try written.conditions.map { try rewrite.rewritten($0, as: .condition) }
    for (index, clause) in written.grouping.enumerated() {
      query.grouping[index].keys = try clause.keys.map(item)
      query.grouping[index].sort = try clause.sort.map(key)
    }
    query.having = try written.having.map { try rewrite.rewritten($0, as: .condition) }
    query.order = try written.order.map(key)
    return query
  }

  @inline(never)
  private func rewritten(_ part: Expression, as position: Position) throws -> Expression {
    try NestingLimit.checkStack()
    switch part.kind {
    case .constant, .constants, .name, .exists, .quantified, .quantifiedComparison, .lambda, .metacode: return part
    case .select(let query):
      let isSingle: Bool = query.form == .plain && position != .whole && (position == .operand || !query.isExec)
      return isSingle ? part.withForm(.single) : part
    case .comparisons(let first, var links):
      guard links.count > 1, let last = links.popLast(), case let middle = links[links.count - 1].operand,
        QuantifiedComparison(middle, last.comparison, last.operand) != nil
      else { break }
      // Both tests get the middle operand, and on a time-series table a test for null gets a third copy.
      func copies(in part: Expression) throws -> Int {
        try NestingLimit.checkStack()
        let inner: Int = try part.children.reduce(1) { max($0, try copies(in: $1)) }
        guard case .comparisons(let first, let links) = part.kind, let last = links.last,
          QuantifiedComparison(first, last.comparison, last.operand) != nil
        else { return inner }
        guard case let count = inner * (propagatesNulls ? 3 : 2), count <= 1_000_000 else {
          throw KernelError(
            .depth, "nested conditions repeat an operand more than 1,000,000 times",
            hint: "compute the inner condition in a subquery")
        }
        return count
      }
      _ = try copies(in: part)
      let start: Expression.Kind =
        links.count == 1 ? .binary(links[0].comparison, first, middle) : .comparisons(first, links)
      let tests: [Expression] = [start, .binary(last.comparison, middle, last.operand)].map {
        Expression($0, span: part.span)
      }
      return try rewritten(.joining(tests[...], by: .and, at: part.span), as: position)
    case .binary(let comparison, let left, let right) where position == .condition && comparison.level == .comparison:
      guard let row = left.rowMembers, right.rowMembers != nil else { break }
      return try rewritten(.comparing(row, comparison, right, at: part.span), as: position)
    default: break
    }
    if let test = QuantifiedComparison(part), let result = try rewritten(test, part, as: position) { return result }
    let positions: [Position] = operandPositions(of: part, as: position)
    var index: Int = -1
    return try part.replacingOperands { operand in
      index += 1
      return try rewritten(operand, as: index < positions.count ? positions[index] : .whole)
    }
  }

  /// The positions of the first operands; further ones are taken as a whole.
  private func operandPositions(of part: Expression, as position: Position) -> [Position] {
    let logical: Position = position == .condition ? .condition : .operand
    // Unlike `case`, these choose for each column of a tuple.
    let choice: [Position] = [position == .condition ? .condition : .value, .value, .value]
    switch part.kind {
    case .unary(.not, _): return [position == .condition ? .condition : .value]
    case .binary(let operation, _, _) where operation.level <= .and: return [logical, logical]
    case .binary(let operation, _, _) where operation.isElementwise: return [.operand, .operand]
    case .conditional: return choice
    case .filtered: return [.whole, .condition]
    case .pair: return [.value, .value]
    case .caseWhen(let cases):
      let branch: [Position] = [cases.subject == nil ? .condition : .value, .value]
      return (cases.subject == nil ? [] : [.value]) + cases.branches.flatMap { _ in branch } + [.value]
    default:
      if PlainCall(part)?.name == "iif" { return choice }
      let rows: Range<Int> = binder.rowOperands(of: part)
      return (0..<rows.upperBound).map { rows.contains($0) ? .value : .whole }
    }
  }

  // MARK: Lists

  /// Nil for an `in` that the function of that name computes as it is written.
  private func rewritten(
    _ written: QuantifiedComparison, _ part: Expression, as position: Position
  ) throws -> Expression? {
    var test: QuantifiedComparison = written
    let isCall: Bool = PlainCall(part) != nil
    if let row = test.operands[0].rowMembers {
      let listsRows: Bool =
        test.list.isSubquery || test.list.writtenMembers?.allSatisfy { $0.rowMembers != nil } == true
      // Elsewhere a tuple of columns gives a result for each column. Only its value tells what a variable lists.
      let mayListRows: Bool = isCall && test.list.plainName != nil && !varies(test.list)
      guard position == .condition || listsRows && test.isMembership || mayListRows else { return nil }
      guard test.isMembership else { throw Expression.unorderedRows(test.comparison, at: part.span) }
      if let rows = test.list.writtenRows, varies(test.list) {
        return try rewritten(test.expanded(rows, at: part.span), as: position)
      }
      test.operands = row
      test.mayBeFunction = position != .condition && mayListRows
    } else if let members = test.list.writtenMembers, varies(test.list) {
      return try expanded(test, members, at: part.span)
    } else if isCall, !test.list.isSubquery {
      return nil
    }
    test.operands = try test.operands.map { try rewritten($0, as: .value) }
    test.list = try rewritten(test.list, as: .whole).withForm(.list)
    guard isCall, test.operands.count == 1 else { return Expression(.quantifiedComparison(test), span: part.span) }
    // The planner makes a semi join of this form.
    return membership(test, in: test.list, at: part.span)
  }

  /// Compares a value with a list of which some members differ from row to row.
  private func expanded(
    _ written: QuantifiedComparison, _ members: [Expression], at span: SourceSpan
  ) throws -> Expression {
    var test: QuantifiedComparison = written
    test.operands = [try rewritten(written.operands[0], as: .value)]
    if test.isMembership, !binder.lowerer.isRepeatable(written.operands[0]) {
      // `case` evaluates its subject once.
      let isIn: Bool = test.quantifier == .any
      let branches: [CaseExpression.Branch] = try members.map {
        .init(condition: try rewritten($0, as: .value), value: Expression(.constant(.bool(isIn)), span: span))
      }
      let otherwise: Expression = Expression(.constant(.bool(!isIn)), span: span)
      return Expression(
        .caseWhen(CaseExpression(subject: test.operands[0], branches: branches, otherwise: otherwise)), span: span)
    }
    guard size(of: test.operands[0]) * members.count <= Self.copiedPartsMax else {
      throw ScriptError(
        .depth, "this list repeats its operand too often", at: span, hint: "compute the operand in a subquery")
    }
    // The other members stay one list, which is searched at once, and may have values of other types.
    let fixed: [Expression] = test.isMembership ? members.filter { !varies($0) } : []
    var tests: [Expression] = try members.filter { fixed.isEmpty || varies($0) }.map { member in
      // The null of a subquery without rows would equal a null operand.
      guard test.isMembership, member.isSubquery, !propagatesNulls else {
        return try test.expanded([try rewritten(member, as: .value)], at: span)
      }
      return membership(test, in: member.withForm(.list), at: span)
    }
    if !fixed.isEmpty { tests.append(membership(test, in: Expression(.tuple(fixed), span: span), at: span)) }
    return .joining(tests[...], by: test.quantifier == .any ? .or : .and, at: span)
  }

  /// Nested lists would otherwise grow exponentially.
  private static let copiedPartsMax: Int = 1_000_000

  private func size(of expression: Expression) -> Int {
    var count: Int = 0
    expression.forEachPart { _ in
      count += 1
      return true
    }
    return count
  }

  private func membership(_ test: QuantifiedComparison, in list: Expression, at span: SourceSpan) -> Expression {
    let function: Expression = Expression(.name(Name(builtin: test.quantifier == .any ? "in" : "notIn")), span: span)
    return Expression(.infix(test.operands[0], function: function, list), span: span)
  }

  /// Whether an expression has a subquery, or names a column of this query, of its result or of a query around it.
  private func varies(_ expression: Expression) -> Bool {
    expression.hasPart { part in
      if part.isSubquery || part.isStar || binder.column(part) != nil { return true }
      if let name = part.plainName, binder.lowerer.isVariable(name, binder.scope) { return false }
      if let name = part.plainName, binder.columns.results.contains(where: { $0.lowercased() == name.lowercased() }) {
        return true
      }
      var around: QueryColumns? = binder.columns.outer?.columns
      while let outer = around, outer.index(of: part) == nil { around = outer.outer?.columns }
      return around != nil
    }
  }
}

extension Expression {
  /// A subquery in another form; other expressions stay as they are.
  fileprivate func withForm(_ form: SubqueryForm) -> Expression {
    guard case .select(var query) = kind else { return self }
    query.form = form
    return Expression(.select(query), span: span)
  }
}
