import WeirRuntime
import WeirSyntax
import WeirTables

/// Gives a query of the script language the comparisons and the division of time-series tables.
///
///     with x as (select * from tank) select v / 2 from x where v < 5   // 3 / 2 is 1.5, and null is not below 5
///
/// Names, functions and tests against a literal NULL keep their meaning. So does a division in a place that needs an
/// integer, such as an index.
struct SeriesOperatorRewrite {
  private let operators: SeriesOperators
  private let binder: QueryBinder
  /// Whether an equality in `where` may join tables, or the query with the one around it.
  private let mayJoin: Bool
  private var keepsDivision: Bool = false

  static func apply(
    _ operators: SeriesOperators, to written: SelectStatement, _ binder: QueryBinder, isCorrelated: Bool
  ) throws -> SelectStatement {
    let isOfOneTable: Bool = if case .table? = written.source?.kind { true } else { false }
    let rewrite = SeriesOperatorRewrite(operators, binder, mayJoin: isCorrelated || !isOfOneTable)
    for clause in written.children { try rewrite.check(clause, copies: 1) }
    var clauses = SelectStatement()
    clauses.items = written.items
    clauses.grouping = written.grouping
    clauses.having = written.having
    clauses.order = written.order
    clauses = try TreeRewriter(replace: rewrite.value).rewrite(clauses)
    var query = written
    query.items = clauses.items
    query.grouping = clauses.grouping
    query.having = clauses.having
    query.order = clauses.order
    query.conditions = try written.conditions.map(rewrite.filter)
    return query
  }

  private init(_ operators: SeriesOperators, _ binder: QueryBinder, mayJoin: Bool) {
    self.operators = operators
    self.binder = binder
    self.mayJoin = mayJoin
  }

  /// Rewrites a condition for which null is as good as false. It keeps the forms that the planner looks for.
  @inline(never)
  private func filter(_ written: Expression) throws -> Expression {
    if let call = try evaluatingOnce(written) { return call }
    let part = Self.expanded(written)
    switch part.kind {
    case .binary(let operation, let left, let right) where [.and, .or, .orSign].contains(operation):
      return Expression(.binary(operation == .and ? .and : .or, try filter(left), try filter(right)), span: part.span)
    case .binary(.equal, let left, let right) where mayJoin && mayBeKey(left) && mayBeKey(right):
      let (first, second) = (try value(left), try value(right))
      return requiring(readsOwnColumn(left) ? first : second, .binary(.equal, first, second), for: part)
    case .infix(let left, let function, let right) where function.plainName == "in" && right.isSubquery:
      let operand = try value(left)
      return requiring(operand, .infix(operand, function: function, right), for: part)
    default: return try value(written)
    }
  }

  /// A test of the script language, and the condition that its operand is not null.
  private func requiring(_ operand: Expression, _ test: Expression.Kind, for written: Expression) -> Expression {
    let hasValue = operators.call(.binary(.equal), operand, operand, for: written)
    return Expression(.binary(.and, Expression(test, span: written.span), hasValue), span: written.span)
  }

  @inline(never)
  private func value(_ written: Expression) throws -> Expression {
    try NestingLimit.checkStack()
    if let call = try evaluatingOnce(written) { return call }
    let part = Self.expanded(written)
    switch part.kind {
    // A subquery has tables of its own.
    case .select, .exists, .quantified, .lambda, .metacode: return part
    case .binary(let operation, let left, let right):
      return try binary(operation, left, right, for: written)
    case .infix(let left, let function, let right):
      return try test(left, function, right, for: part) ?? call(part)
    case .quantifiedComparison(var test):
      test.operands = try test.operands.map(compared)
      test.list = try compared(test.list)
      let plain = Expression(.quantifiedComparison(test), span: part.span)
      return test.operands.reduce(plain) { operators.call(.nullWhereNull, $0, $1, for: written) }
    case .call, .methodCall, .prefix: return try call(part)
    case .index(let target, let indices):
      let places: [Expression?] = try indices.map { try $0.map(keepingDivision(if: true).value) }
      return Expression(.index(try value(target), places), span: part.span)
    case .pair: return try part.mapChildren(keepingDivision(if: true).value)
    case .over, .partial, .methodPartial:
      return try part.mapChildren { try keepingDivision(if: !readsRows($0)).value($0) }
    default: return try part.mapChildren(value)
    }
  }

  /// Rejects an expression whose tests are nested so that the copies of an operand grow exponentially.
  @inline(never)
  private func check(_ written: Expression, copies: Int) throws {
    try NestingLimit.checkStack()
    guard copies <= 1_000_000 else {
      throw KernelError(
        .depth, "nested conditions repeat an operand more than 1,000,000 times",
        hint: "compute the inner condition in a subquery")
    }
    var rest: Expression = written
    var factor: Int = 1
    switch written.kind {
    case .constant, .constants, .name, .select: return
    case _ where sharedComparisons(written) != nil: break
    case .between, .comparisons, .quantifiedComparison: factor = 2
    case .infix(_, let function, let right):
      if right.isSubquery || ["between", "notBetween", "like", "notLike"].contains(function.plainName) { factor = 2 }
    case .caseWhen(var cases):
      if let subject = cases.subject.take() { try check(subject, copies: copies * cases.branches.count) }
      rest = Expression(.caseWhen(cases))
    default: break
    }
    for operand in rest.children { try check(operand, copies: copies * factor) }
  }

  /// Spells ranges, chains and `case x when` with single comparisons.
  private static func expanded(_ written: Expression) -> Expression {
    func binary(_ operation: BinaryOperator, _ left: Expression, _ right: Expression) -> Expression {
      Expression(.binary(operation, left, right), span: written.span)
    }
    switch written.kind {
    case .binary(.and, let left, let right): return left.outsideRange(to: right) ?? written
    case .between(let operand, let low, let high):
      return binary(.and, binary(.greaterOrEqual, operand, low), binary(.lessOrEqual, operand, high))
    case .infix(let operand, let function, let range) where function.plainName == "between":
      guard case .pair(let low?, let high?) = range.kind else { return written }
      return expanded(Expression(.between(operand, low: low, high: high), span: written.span))
    case .comparisons(let first, let links) where !links.isEmpty:
      let tests: [Expression] = zip([first] + links.map(\.operand), links).map { binary($1.comparison, $0, $1.operand) }
      return tests.dropFirst().reduce(tests[0]) { binary(.and, $0, $1) }
    case .caseWhen(var cases):
      guard let subject = cases.subject.take() else { return written }
      cases.branches = cases.branches.map { .init(condition: binary(.equal, subject, $0.condition), value: $0.value) }
      return Expression(.caseWhen(cases), span: written.span)
    default: return written
    }
  }

  /// The parts of a range, a chain or `case x when` whose operand must not be copied; nil for other expressions.
  @inline(never)
  private func sharedComparisons(_ written: Expression) -> (SeriesComparisons, operands: [Expression])? {
    var comparisons = SeriesComparisons(.range, [.greaterOrEqual, .lessOrEqual])
    let operands: [Expression]
    var shared: Range<Int> = 0..<1
    switch written.kind {
    case .between(let operand, let low, let high): operands = [operand, low, high]
    case .infix(let operand, let function, let range) where function.plainName == "between":
      guard case .pair(let low?, let high?) = range.kind else { return nil }
      operands = [operand, low, high]
    case .comparisons(let first, let links) where !links.isEmpty:
      comparisons = SeriesComparisons(.chain, links.map(\.comparison))
      operands = [first] + links.map(\.operand)
      shared = 1..<links.count
    case .caseWhen(let cases):
      guard let subject = cases.subject else { return nil }
      comparisons = SeriesComparisons(.branches, cases.branches.map { _ in .equal })
      operands = [subject] + cases.branches.map(\.condition)
      // A function after `when` may rely on the branches before it. See `GuardedCaseNode`.
      for branch in cases.branches
      where branch.condition.words.names.contains(where: binder.lowerer.session.isPerRowFunction) { return nil }
    default: return nil
    }
    guard !operands[shared].allSatisfy(binder.lowerer.isRepeatable),
      !operands.dropFirst().contains(where: \.isQuantified)
    else { return nil }
    return (comparisons, operands)
  }

  /// Rewrites an expression that has `sharedComparisons`; nil for other expressions.
  @inline(never)
  private func evaluatingOnce(_ written: Expression) throws -> Expression? {
    guard var (comparisons, operands) = sharedComparisons(written) else { return nil }
    operands = try operands.map(compared)
    comparisons.isLiteralNull = try operands.map(isLiteralNull)
    let call: Expression = operators.call(comparisons, operands, for: written)
    guard case .caseWhen(var cases) = written.kind else { return call }
    cases.subject = call
    cases.branches = try cases.branches.enumerated().map {
      .init(condition: .integer(Int32($0), at: $1.condition.span), value: try value($1.value))
    }
    cases.otherwise = try cases.otherwise.map(value)
    return Expression(.caseWhen(cases), span: written.span)
  }

  // MARK: Operators

  private func binary(
    _ operation: BinaryOperator, _ left: Expression, _ right: Expression, for written: Expression
  ) throws -> Expression {
    if operation.level == .comparison { return try comparison(operation, left, right, for: written) }
    let takesFractions: [BinaryOperator] = [.add, .subtract, .multiply, .divide, .ratio, .modulo, .cast]
    let isLogical: Bool = [.and, .or, .orSign].contains(operation)
    let operands = keepingDivision(if: !isLogical && !takesFractions.contains(operation))
    let (first, second) = (try operands.value(left), try operands.value(right))
    let isOwn: Bool = operation == .divide ? !keepsDivision : isLogical && readsRows(written)
    guard isOwn else {
      var kept: Expression = written
      kept.kind = .binary(operation, first, second)
      return kept
    }
    return operators.call(.binary(operation == .orSign ? .or : operation), first, second, for: written)
  }

  private func comparison(
    _ operation: BinaryOperator, _ left: Expression, _ right: Expression, for written: Expression
  ) throws -> Expression {
    let (first, second) = (try compared(left), try compared(right))
    let plain = Expression(.binary(operation, first, second), span: written.span)
    if try isLiteralNull(first) || isLiteralNull(second) { return plain }
    if right.isQuantified { return operators.call(.nullWhereNull, plain, first, for: written) }
    return operators.call(.binary(operation), first, second, for: written)
  }

  /// `in`, `like`, `between` and their negations; nil for any other word between two operands.
  private func test(
    _ left: Expression, _ function: Expression, _ right: Expression, for written: Expression
  ) throws -> Expression? {
    guard let name = function.plainName, ["in", "notIn", "like", "notLike", "between", "notBetween"].contains(name)
    else { return nil }
    let (operand, other) = (try compared(left), try compared(right))
    func plain(_ operand: Expression) -> Expression {
      Expression(.infix(operand, function: function, other), span: written.span)
    }
    func call(_ operation: SeriesOperation, _ first: Expression, _ second: Expression) -> Expression {
      operators.call(operation, first, second, for: written)
    }
    if try isLiteralNull(operand) || isLiteralNull(other) { return plain(operand) }
    guard name == "in" || name == "notIn" else { return call(.nullWhereNull, plain(operand), operand) }
    guard right.isSubquery else {
      let isMember = call(.membership, operand, other)
      return name == "in" ? isMember : call(.binary(.equal), isMember, Expression(.constant(.bool(false))))
    }
    // A value that is not found may equal a null of the subquery.
    let (inner, outer): (BinaryOperator, BinaryOperator) = name == "in" ? (.and, .or) : (.or, .and)
    let doubt = call(.binary(inner), plain(call(.nulls, operand, operand)), Expression(.constant(.null)))
    return call(.binary(outer), call(.nullWhereNull, plain(operand), operand), doubt)
  }

  /// An operand of a comparison. The script language reads `'5'` as a CHAR.
  private func compared(_ operand: Expression) throws -> Expression {
    switch operand.kind {
    case .constant(.string(let literal)) where literal.style == .single:
      return Expression(.constant(.string(StringLiteral(literal.text, style: .double))), span: operand.span)
    case .tuple, .vector: return try operand.mapChildren(compared)
    default: return try SeriesOperatorRewrite(operators, binder, mayJoin: mayJoin).value(operand)
    }
  }

  /// Whether an operand is `NULL`, a typed null such as `00i`, `""` or `int()`, or a list with one of them.
  private func isLiteralNull(_ operand: Expression) throws -> Bool {
    switch operand.kind {
    case .constant: return try (binder.bind(operand).node as? ConstantNode)?.value.isNull == true
    case .constants(let all): return try all.contains { try isLiteralNull(Expression(.constant($0))) }
    case .tuple(let members), .vector(let members): return try members.contains { try $0.map(isLiteralNull) ?? true }
    case .cast(let inner, _): return try isLiteralNull(inner)
    default:
      guard let call = PlainCall(operand), ElementType(named: call.name.uppercased()) != nil else { return false }
      return try call.arguments.first.map(isLiteralNull) ?? true
    }
  }

  // MARK: Calls

  private static let fractionNames: Set<String> = ["Z", "funcArgs", "q", "percent", "alpha"]

  private func call(_ written: Expression) throws -> Expression {
    guard let call = WrittenCall(written), written.seriesCall == nil else { return written }
    let function: Function? = call.callee.embeddedFunction ?? call.callee.plainName.flatMap(binder.lowerer.function)
    var arguments: [Argument] = call.arguments
    for (index, argument) in call.arguments.enumerated() {
      guard let operand = argument.value else { continue }
      let position: Int = argument.keyword.flatMap { function?.parameters.index(of: $0.text) } ?? index
      arguments[index].value = try keepingDivision(if: !isData(operand, at: position, of: function)).value(operand)
    }
    let operands: [Expression] = arguments.compactMap(\.value)
    let kind: Expression.Kind =
      switch written.kind {
      case .methodCall(_, let method, _): .methodCall(operands[0], method: method, Array(arguments.dropFirst()))
      case .prefix: .prefix(function: call.callee, operands[0])
      case .infix: .infix(operands[0], function: call.callee, operands[1])
      default: .call(call.callee, arguments)
      }
    return Expression(kind, span: written.span)
  }

  /// Whether a function computes with an argument, which is then no length, position or count. Signatures call such
  /// parameters `X`, `Y`, or one of `fractionNames`.
  private func isData(_ argument: Expression, at position: Int, of function: Function?) -> Bool {
    guard let builtin = function as? BuiltinFunction, let parameter = builtin.parameters.list.prefix(position + 1).last
    else { return readsRows(argument) }
    // The `q` of `qcut` counts its bins.
    if Self.fractionNames.contains(parameter.name), builtin.name != "qcut" { return true }
    let declaration: Builtin = builtin.declaration
    guard declaration.operation?.isBitwise != true, declaration.goesRowByRow || readsRows(argument) else {
      return false
    }
    // `bar` takes no fractions, and neither do counts and the times of windows.
    if position == 0 { return builtin.name != "bar" && !["n", "T"].contains(parameter.name) }
    return parameter.isVariadic || parameter.name.hasPrefix("X") || parameter.name.hasPrefix("Y")
      || declaration.scalarUse == .condition
  }

  private func keepingDivision(if isNeeded: Bool) -> SeriesOperatorRewrite {
    var rewrite = self
    rewrite.keepsDivision = keepsDivision || isNeeded
    return rewrite
  }

  // MARK: Names

  /// Whether an expression counts rows, or has a name that is no variable: a column, or the alias of a result.
  private func readsRows(_ expression: Expression) -> Bool {
    let words = expression.words
    return readsOwnColumn(expression) || words.calledNames.contains("count")
      || (words.operandNames + words.members.map(\.table)).contains { !binder.lowerer.isVariable($0, binder.scope) }
  }

  private func readsOwnColumn(_ expression: Expression) -> Bool {
    let words = expression.words
    return words.operandNames.contains { binder.columns.index(of: $0) != nil }
      || words.members.contains { binder.columns.qualifiers.index(of: $0.column, in: $0.table) != nil }
  }

  private func mayBeKey(_ side: Expression) -> Bool {
    let words = side.words
    return !words.hasSubquery && (!words.members.isEmpty || readsRows(side))
  }
}

extension Expression {
  fileprivate var words: NameCollector {
    var words = NameCollector()
    words.visit(self)
    return words
  }

  /// `any(…)`, `all(…)`
  fileprivate var isQuantified: Bool {
    if case .quantified = kind { return true }
    return PlainCall(self).map { $0.name == "any" || $0.name == "all" } ?? false
  }
}
