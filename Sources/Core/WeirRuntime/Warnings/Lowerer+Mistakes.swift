import WeirSyntax
import WeirTables

// Mistakes that show in the text: habits of Python and SQL, numbers as conditions, and dropped results.
extension Lowerer {
  /// Checks one expression, before its parts.
  func checkMistakes(in expression: Expression, _ scope: Scope, _ columns: QueryColumns?) {
    noteIntent(of: expression, scope)
    checkHours(in: expression, scope, columns)
    checkOperator(of: expression, columns)
    checkComma(in: expression)
    checkBoundValues(in: expression) { checkOperator(of: $0, columns) }
  }

  private func checkOperator(of expression: Expression, _ columns: QueryColumns?) {
    switch expression.kind {
    case .binary(.matrixMultiply, _, let right) where right.isNumber:
      warn(.pythonHabit, at: expression.span, "`**` is the matrix product, and not a power", hint: "write `pow(x, y)`")
    case .binary(.bitXor, _, let right) where right.integerLiteral == 2:
      warn(.pythonHabit, at: expression.span, "`^` is the exclusive or, and not a power", hint: "write `pow(x, 2)`")
    case .binary(.divide, let left, let right): checkDivision(left, right, columns, at: expression.span)
    case .binary(.or, let left, let right), .binary(.orSign, let left, let right), .binary(.and, let left, let right):
      guard right.isNumber, right.integerLiteral ?? 2 > 1, left.isTest else { return }
      warn(
        .numberCondition, at: right.span, "the number \(session.text(of: right.span)) is a condition that always holds",
        hint: "repeat the comparison, or write `x in [a, b]`")
    case .comparisons(_, let links): for link in links.dropLast() { checkBitOperator(link.operand) }
    case .binary(let outer, let left, _) where outer.level == .comparison:
      guard case .binary(let inner, _, let middle) = left.kind, inner.level == .comparison, !isInParentheses(left)
      else { return }
      checkBitOperator(middle)
    case .index(_, let indexes): for case let index? in indexes { checkBounds(of: index) }
    default: return
    }
  }

  /// Checks the clauses of a query. Its plan may compute parts of them without lowering them as they are written.
  /// - Throws: `.value` when warnings are errors.
  package func checkMistakes(in query: SelectStatement, _ scope: Scope, _ columns: QueryColumns) throws {
    func check(_ clause: Expression) { clause.forEachOperand { checkMistakes(in: $0, scope, columns) } }
    for item in query.items { check(item.expression) }
    for condition in query.conditions {
      check(condition)
      condition.forEachOperand { checkAggregate(inFilter: $0, columns) }
    }
    for grouping in query.grouping { for key in grouping.keys { check(key.expression) } }
    if let having = query.having { check(having) }
    if let error = errors.first { throw error }
  }

  /// Reports `where count(*) > 1`, which keeps all rows or none. A test such as `x > avg(x)` is meant as it is written.
  private func checkAggregate(inFilter test: Expression, _ columns: QueryColumns) {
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
      warn(
        .sqlHabit, at: total.span, "in `where`, `\(call.name)` is computed over all rows, and not for each group",
        hint: "to filter groups, write `having` after `group by`")
    }
  }

  /// Reports the `200 & qty` of `qty > 200 & qty < 400`.
  private func checkBitOperator(_ middle: Expression) {
    guard case .binary(let operation, _, _) = middle.kind, operation == .bitAnd || operation == .bitOr,
      !isInParentheses(middle)
    else { return }
    warn(
      .numberCondition, at: middle.span,
      "`\(operation.rawValue)` binds before a comparison, so it combines the bits of two numbers",
      hint: "write `\(operation == .bitAnd ? "and" : "or")`")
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

  /// Reports `sym = sym` in a query whose columns are not known.
  package func checkSelfComparison(_ expression: Expression, _ scope: Scope) {
    guard case .binary(let operation, let left, let right) = expression.kind, operation.level == .comparison,
      let name = left.plainName, name == right.plainName, isVariable(name, scope)
    else { return }
    warn(
      .hiddenVariable, at: left.span, "`\(name)` is compared with itself, because the column hides the variable",
      hint: "rename the variable")
  }

  // MARK: Integer division

  /// Scripts divide by constants to number buckets. A quotient of totals or of columns is meant as a ratio.
  private func checkDivision(_ left: Expression, _ right: Expression, _ columns: QueryColumns?, at span: SourceSpan) {
    if let top = left.integerLiteral, let bottom = right.integerLiteral {
      guard top > 0, top < bottom else { return }
    } else {
      guard let columns, right.isTotal || right.plainName != nil, isInteger(left, columns), isInteger(right, columns)
      else { return }
    }
    // The plans of queries build divisions of their own.
    guard session.text(of: span).utf8.contains(UInt8(ascii: "/")), !session.meansWholeQuotient(at: span) else { return }
    warn(.integerDivision, at: span, OperandCheck.divisionText, hint: OperandCheck.divisionHint)
  }

  private func isInteger(_ expression: Expression, _ columns: QueryColumns) -> Bool {
    if expression.integerLiteral != nil || expression.isTest { return true }
    if let name = expression.plainName { return columns.index(of: name).map(columns.integers.contains) ?? false }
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
    for (index, statement) in statements.enumerated() {
      guard case .expression(let expression) = statement.kind, !triedSpan.contains(statement.span) else { continue }
      // The last statement of a function may lack its `return` instead.
      let isFollowed: Bool = index < statements.count - 1
      if case .binary(.equal, _, _) = expression.kind, isFollowed || scope.isTopLevel {
        warn(.unusedResult, at: expression.span, "the result of `==` is not used", hint: "`=` assigns a value")
      }
      guard let name = WrittenCall(expression)?.callee.plainName, !name.hasSuffix("!"), !methodNames.contains(name),
        case let hasTwin = session.catalog.function(name + "!") != nil,
        hasTwin || isFollowed && hasNoEffect(expression),
        let builtin = function(named: name) as? BuiltinFunction, !builtin.changesArguments, !isVariable(name, scope),
        // After `use odbc`, `append` is not the twin of `append!`.
        !builtin.name.contains(":")
      else { continue }
      warn(
        .unusedResult, at: expression.span, "`\(name)` changes nothing, and its result is not used",
        hint: hasTwin ? "write `\(name)!`, or assign the result" : "assign the result")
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
  var isTotal: Bool {
    if case .binary(.multiply, let left, let right) = kind { return left.isTotal || right.isTotal }
    return PlainCall(self).map { ["sum", "count", "size", "rows", "nunique"].contains($0.name.lowercased()) } ?? false
  }

  /// Visits the expression and the operands of its operators and calls. The warnings of release 0.6.0 look no further:
  /// a script that passed with warnings as errors must still pass.
  package func forEachOperand(_ visit: (Expression) -> Void) {
    forEachPart { part in
      guard !NestingLimit.isNearStackEnd else { return false }
      visit(part)
      switch part.kind {
      case .unary, .cast, .isNull, .binary, .pair, .between, .comparisons, .call, .methodCall, .prefix, .infix:
        return true
      default: return false
      }
    }
  }
}
