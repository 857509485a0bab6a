import WeirSyntax
import WeirTables

// Mistakes that show in the text: habits of Python and SQL, numbers as conditions, and dropped results.
extension Lowerer {
  /// Checks one expression, before its parts, and gives its hints.
  /// - Returns: the mistake for which it has to be refused.
  @inline(never)
  func checkMistakes(in expression: Expression, _ scope: Scope, _ columns: QueryColumns?) -> Mistake? {
    noteIntent(of: expression, scope)
    if givesHints { giveHints(about: expression, columns) }
    return hoursMistake(in: expression, scope, columns) ?? numberCondition(in: expression)
      ?? numberAfterQuery(in: expression) ?? habit(in: expression, columns)
  }

  private func giveHints(about expression: Expression, _ columns: QueryColumns?) {
    let span: SourceSpan = expression.span
    switch expression.kind {
    case .binary(.matrixMultiply, _, let right) where right.isNumber:
      hint(.pythonHabit, at: span, "`**` is the matrix product, and not a power", advice: "write `pow(x, y)`")
    case .binary(.bitXor, _, let right) where right.integerLiteral == 2:
      hint(.pythonHabit, at: span, "`^` is the exclusive or, and not a power", advice: "write `pow(x, 2)`")
    case .binary(.divide, let left, let right): checkDivision(left, right, columns, at: span)
    case .index(_, let indexes): for case let index? in indexes { checkBounds(of: index) }
    default: return
    }
  }

  /// Checks the clauses of a query. Its plan may compute parts of them without lowering them as they are written.
  package func checkMistakes(in query: SelectStatement, _ scope: Scope, _ columns: QueryColumns) throws {
    let items: [Expression] = (query.items + query.grouping.flatMap(\.keys)).map(\.expression)
    for clause in items + query.conditions + [query.having].compactMap(\.self) {
      clause.forEachOperand { if let mistake = checkMistakes(in: $0, scope, columns) { refuse(mistake) } }
    }
    for condition in query.conditions { condition.forEachOperand { refuseAggregate(inFilter: $0, columns) } }
    if let star = query.order.first(where: \.expression.isStar) {
      refuse(Mistake(.sortKey, at: star.expression.span, "`order by *` sorts nothing", spelling: "list the columns"))
    }
    if let error = errors.first { throw error }
  }

  /// Refuses `where count(*) > 1`, which keeps all rows or none. A test such as `x > avg(x)` is meant as it is written.
  private func refuseAggregate(inFilter test: Expression, _ columns: QueryColumns) {
    guard case .binary(let operation, let left, let right) = test.kind, operation.level == .comparison else { return }
    func readsRows(_ side: Expression) -> Bool {
      var words = NameCollector()
      words.visit(side)
      return side.isStar || (words.names + words.members.map(\.column)).contains { columns.index(of: $0) != nil }
    }
    for (total, bound) in [(left, right), (right, left)] where bound.isNumber || bound.plainName != nil {
      guard let call = PlainCall(total), call.arguments.count == 1,
        ["count", "sum", "avg", "min", "max"].contains(call.name.lowercased()), readsRows(call.arguments[0]),
        !readsRows(bound)
      else { continue }
      refuse(
        Mistake(
          .sqlHabit, at: total.span, "in `where`, `\(call.name)` is computed over all rows, and not for each group",
          spelling: "to filter groups, write `having` after `group by`; for all rows, write a subquery"))
    }
  }

  /// Finds `qty = 250 or 300` and `qty > 200 & qty < 400`.
  private func numberCondition(in expression: Expression) -> Mistake? {
    switch expression.kind {
    case .binary(.or, let left, let right), .binary(.orSign, let left, let right), .binary(.and, let left, let right):
      return right.isNumber && right.integerLiteral ?? 2 > 1 && left.isTest ? alwaysHolds(right) : nil
    case .comparisons(_, let links): return links.dropLast().compactMap { bitOperator($0.operand) }.first
    case .binary(let outer, let left, _) where outer.level == .comparison:
      guard case .binary(let inner, _, let middle) = left.kind, inner.level == .comparison, !isInParentheses(left)
      else { return nil }
      return bitOperator(middle)
    default: return nil
    }
  }

  private func alwaysHolds(_ number: Expression) -> Mistake {
    Mistake(
      .numberCondition, at: number.span, "the number \(session.text(of: number.span)) is a condition that always holds",
      spelling: "repeat the comparison, or write `x in [a, b]`")
  }

  private func bitOperator(_ middle: Expression) -> Mistake? {
    guard case .binary(let operation, _, _) = middle.kind, operation == .bitAnd || operation == .bitOr,
      !isInParentheses(middle)
    else { return nil }
    return Mistake(
      .numberCondition, at: middle.span,
      "`\(operation.rawValue)` binds before a comparison, so it combines the bits of two numbers",
      spelling: "write `\(operation == .bitAnd ? "and" : "or")`, or parentheses")
  }

  /// Adds a check to an operand whose value decides whether the operator is a mistake: `qty = ? or ?` and `x - 24h`.
  @inline(never)
  func guarded(
    _ node: Node, _ operand: Expression, _ operation: BinaryOperator, beside other: Expression, _ scope: Scope
  ) -> Node {
    if operation.level == .additive, let check = hoursCheck(other, scope) { return GuardNode(node, check: check) }
    guard operand.parameterName != nil, operation.level == .and || operation.level == .or, other.isTest,
      other.span.start < operand.span.start
    else { return node }
    return GuardNode(node) { [mistake = alwaysHolds(operand)] value, frame in
      guard value.isScalar, value.elementType.isNumeric, !value.isNull, ![0, 1].contains(try value.asDouble()) else {
        return
      }
      try frame.session.refuse(mistake)
    }
  }

  /// Also true without a text.
  private func isInParentheses(_ expression: Expression) -> Bool {
    guard case .binary(_, let left, _) = expression.kind, let bytes = session.sources[expression.span]?.bytes else {
      return true
    }
    return bytes.prefix(Int(left.span.start)).last { $0 > 32 } == UInt8(ascii: "(")
      && (expression.span.start < left.span.start
        || bytes.dropFirst(Int(expression.span.end)).first { $0 > 32 } == UInt8(ascii: ")"))
  }

  /// Finds `sym = sym` in a query whose columns are not known.
  package func selfComparison(_ expression: Expression, _ scope: Scope) -> Mistake? {
    guard case .binary(let operation, let left, let right) = expression.kind, operation.level == .comparison,
      let name = left.plainName, name == right.plainName, isVariable(name, scope)
    else { return nil }
    return Mistake(
      .hiddenVariable, at: left.span, "`\(name)` is compared with itself, because the column hides the variable",
      spelling: "rename the variable")
  }

  // MARK: Integer division

  /// Scripts divide by constants to number buckets. A quotient of totals or of columns is meant as a ratio.
  private func checkDivision(_ left: Expression, _ right: Expression, _ columns: QueryColumns?, at span: SourceSpan) {
    if let top = left.integerLiteral, let bottom = right.integerLiteral {
      guard top > 0, top < bottom else { return }
    } else {
      guard right.isTotal || right.plainName != nil, isInteger(left, columns), isInteger(right, columns) else { return }
    }
    // The plans of queries build divisions of their own.
    guard session.text(of: span).utf8.contains(UInt8(ascii: "/")) else { return }
    hint(
      .integerDivision, at: span, "`/` of two integers drops the fraction",
      advice: "write `\\` for the exact quotient, or `floor(x / y)`")
  }

  private func isInteger(_ expression: Expression, _ columns: QueryColumns?) -> Bool {
    if expression.integerLiteral != nil || expression.isTest { return true }
    if let name = expression.plainName { return columns?.type(at: columns?.index(of: name))?.category == .integral }
    if case .binary(let operation, let left, let right) = expression.kind {
      return [.add, .subtract, .multiply].contains(operation) && isInteger(left, columns) && isInteger(right, columns)
    }
    if case .caseWhen(let cases) = expression.kind {
      return cases.branches.allSatisfy { isInteger($0.value, columns) }
        && cases.otherwise.map { isInteger($0, columns) } != false
    }
    guard let call = PlainCall(expression) else { return false }
    switch call.name.lowercased() {
    case "count", "size", "nunique", "isnull", "isvalid": return true
    case "sum", "cumsum", "max", "min", "abs": return call.arguments.allSatisfy { isInteger($0, columns) }
    case "iif": return call.arguments.dropFirst().allSatisfy { isInteger($0, columns) }
    default: return false
    }
  }

  // MARK: Dropped results

  /// Checks the statements of a block, whose values are not displayed.
  func checkResults(of statements: [Statement], _ scope: Scope) {
    for (index, statement) in statements.enumerated() where givesHints {
      guard case .expression(let expression) = statement.kind, !triedSpan.contains(statement.span) else { continue }
      // The last statement of a function may lack its `return` instead.
      let isFollowed: Bool = index < statements.count - 1
      if case .binary(.equal, _, _) = expression.kind, isFollowed || scope.isTopLevel {
        hint(.unusedResult, at: expression.span, "the result of `==` is not used", advice: "`=` assigns a value")
      }
      guard let name = WrittenCall(expression)?.callee.plainName, !name.hasSuffix("!"), !methodNames.contains(name),
        case let hasTwin = session.catalog.function(name + "!") != nil,
        hasTwin || isFollowed && hasNoEffect(expression),
        let builtin = function(named: name) as? BuiltinFunction, !builtin.changesArguments, !isVariable(name, scope),
        // After `use odbc`, `append` is not the twin of `append!`.
        !builtin.name.contains(":")
      else { continue }
      hint(
        .unusedResult, at: expression.span, "`\(name)` changes nothing, and its result is not used",
        advice: hasTwin ? "write `\(name)!`, or assign the result" : "assign the result")
    }
  }
}

extension SourceSpan {
  fileprivate func contains(_ other: SourceSpan) -> Bool { file == other.file && range.contains(Int(other.start)) }
}

extension Lowerer {
  /// Notes a `timer` or `try`, in which scripts compute values only to see the time or the error.
  func noteTrial(at span: SourceSpan) { if !triedSpan.contains(span) { triedSpan = span } }
}

extension Expression {
  var isNumber: Bool { if case .constant(.number) = kind { true } else { false } }

  fileprivate var isTest: Bool {
    switch kind {
    case .binary(let operation, _, _): operation.level <= .comparison
    case .comparisons, .between, .isNull: true
    default: false
    }
  }

  /// Whether it is a sum or a count, or a multiple of one.
  fileprivate var isTotal: Bool {
    if case .binary(.multiply, let left, let right) = kind { return left.isTotal || right.isTotal }
    return PlainCall(self).map { ["sum", "count", "size", "rows", "nunique"].contains($0.name.lowercased()) } ?? false
  }

  /// Visits the expression and its parts, but not those of subqueries, functions and metacode.
  package func forEachOperand(_ visit: (Expression) -> Void) {
    forEachPart { part in
      guard !NestingLimit.isNearStackEnd else { return false }
      visit(part)
      switch part.kind {
      case .select, .exists, .quantified, .lambda, .metacode: return false
      default: return true
      }
    }
  }
}
