import WeirSyntax
import WeirTables

// Habits of standard SQL that show in the text: quotes around a column's name, a doubled apostrophe, `not` before a
// comparison, and `count(1)`.
extension Lowerer {
  /// Checks one expression, without its parts. The expressions of a query come here when it runs, with its columns.
  package func reportHabits(in expression: Expression, _ columns: QueryColumns?) {
    reportWrittenHabits(in: expression, columns)
    checkBoundValues(in: expression) { reportWrittenHabits(in: $0, columns) }
  }

  private func reportWrittenHabits(in expression: Expression, _ columns: QueryColumns?) {
    if case .constants(let constants) = expression.kind {
      return reportApostrophe(constants, isInQuery: columns != nil, at: expression.span)
    }
    if case .binary(let operation, let left, let right) = expression.kind, operation.level == .comparison {
      reportNot(left, before: right)
    }
    guard let columns else { return }
    switch expression.kind {
    case .binary(let operation, let left, let right) where operation.level == .comparison:
      reportQuotedColumn(left, comparedWith: [right], columns)
      reportQuotedColumn(right, comparedWith: [left], columns)
    case .between(let value, let low, let high): reportQuotedColumn(value, comparedWith: [low, high], columns)
    case .isNull(let value, _): reportQuotedColumn(value, comparedWith: [], columns)
    case .infix(let value, let name, let list) where isElementTest(name):
      reportQuotedColumn(value, comparedWith: [list], columns)
    case .call(let callee, let arguments) where arguments.count == 1:
      guard let name = callee.plainName, name == "count" || name == "sum",
        let number = arguments[0].value?.integerLiteral
      else { return }
      warn(
        .sqlHabit,
        at: expression.span, "`\(name)(\(number))` takes the number once, and not once for each row",
        hint: "`count(*)` counts the rows")
    default: return
    }
  }

  /// Reports `not x == 3`, which compares `not x`. With a truth value on the right, both readings agree.
  private func reportNot(_ left: Expression, before right: Expression) {
    guard case .unary(.not, _) = left.kind, session.text(of: left.span).lowercased().hasPrefix("not ") else { return }
    if case .constant(.bool) = right.kind { return }
    warn(
      .sqlHabit,
      at: left.span, "outside of queries `not` binds before a comparison, so its result is compared",
      hint: "write `not (x == y)`, or `(not x) == y`")
  }

  /// Reports a variable that a subquery reads, where standard SQL reads the column of the query around.
  func reportHiddenColumn(_ name: String, _ scope: Scope, at span: SourceSpan) {
    let isHidden = scope.hiddenColumns.contains { subquery, names in
      names.contains(name) && subquery.file == span.file && subquery.range.contains(Int(span.start))
    }
    guard isHidden, recorder == nil else { return }
    warn(
      .sqlHabit,
      at: span, "`\(name)` is ambiguous: the subquery reads the variable, not the column of the query around it",
      hint: "for the column, write the name of its table before it; else rename the variable")
  }

  /// Whether a word names a test of each element, such as `in` or `like`.
  private func isElementTest(_ name: Expression) -> Bool {
    name.plainName.flatMap(session.catalog.function)?.declaration.tests != nil
  }

  /// Reports `"city" = 'Oslo'`: a test of constants alone, of which one is the quoted name of a column.
  private func reportQuotedColumn(_ value: Expression, comparedWith others: [Expression], _ columns: QueryColumns) {
    guard let literal = value.stringLiteral, literal.style == .double || literal.style == .closedWord,
      others.allSatisfy({ $0.hasOnlyLiterals && $0.stringLiteral != literal }), columns.index(of: literal.text) != nil
    else { return }
    warn(
      .sqlHabit,
      at: value.span, "\"\(literal.text)\" in quotes is a string, not the column of that name",
      hint: "write `_\"\(literal.text)\"`, or the name without quotes")
  }

  /// Reports `'it''s'`, which is a vector of two strings. Scripts also write lists in this way, as in `'A''B'`. So it
  /// is reported in a query unless it follows `in`, and elsewhere only when it reads as words with an apostrophe.
  private func reportApostrophe(_ constants: [Constant], isInQuery: Bool, at span: SourceSpan) {
    let parts = constants.lazy.map { constant -> String? in
      if case .string(let literal) = constant, literal.style == .single { literal.text } else { nil }
    }
    guard !parts.contains(nil) else { return }
    let texts: [String] = parts.compactMap { $0 }
    let hasNoBlanks = span.range.count == texts.reduce(0) { $0 + $1.utf8.count + 2 }
    guard hasNoBlanks, isInQuery && followsIn(span) == false || Self.readsAsWords(texts) else { return }
    warn(
      .sqlHabit,
      at: span, "a doubled apostrophe ends one string and begins the next, so this is a vector",
      hint: "write `\"it's\"` or `'it\\'s'`")
  }

  /// Nil without a source text.
  private func followsIn(_ span: SourceSpan) -> Bool? {
    guard let before = session.sources[span]?.bytes.prefix(Int(span.start)) else { return nil }
    let end = before.lastIndex { $0 > UInt8(ascii: " ") }.map { $0 + 1 } ?? 0
    return String(decoding: before[..<end].suffix(2), as: UTF8.self).lowercased() == "in"
  }

  /// Whether an apostrophe between two of the parts would make a contraction (`it's`) or a name (`O'Brien`).
  private static func readsAsWords(_ parts: [String]) -> Bool {
    guard parts.contains(where: { $0.utf8.count != 1 }) else { return false }
    return zip(parts, parts.dropFirst()).contains { before, after in
      let lastWord = String(before.reversed().prefix(while: \.isLetter))
      let firstWord = String(after.prefix(while: \.isLetter))
      return ["s", "t", "d", "m", "re", "ve", "ll"].contains(firstWord)
        || ["o", "d", "l"].contains(lastWord.lowercased()) && firstWord.count > 1
    }
  }
}

extension Expression {
  fileprivate var stringLiteral: StringLiteral? {
    if case .constant(.string(let literal)) = kind { literal } else { nil }
  }

  fileprivate var hasOnlyLiterals: Bool {
    switch kind {
    case .constant, .constants: true
    case .vector(let elements), .tuple(let elements): elements.allSatisfy { $0?.hasOnlyLiterals ?? true }
    case .pair(let low, let high): [low, high].allSatisfy { $0?.hasOnlyLiterals ?? true }
    default: false
    }
  }
}
