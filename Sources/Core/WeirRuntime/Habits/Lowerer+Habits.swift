import WeirSyntax
import WeirTables

// Habits of standard SQL that show in the text: quotes around a column's name, a doubled apostrophe, and `not` before a
// comparison.
extension Lowerer {
  /// Checks one expression, without its parts. The expressions of a query come here when it runs, with its columns.
  func habit(in expression: Expression, _ columns: QueryColumns?) -> Mistake? {
    switch expression.kind {
    case .constants(let constants): apostrophe(constants, isInQuery: columns != nil, at: expression.span)
    case .binary(let operation, let left, let right) where operation.level == .comparison:
      negation(left, before: right) ?? quotedColumn(left, comparedWith: [right], columns)
        ?? quotedColumn(right, comparedWith: [left], columns)
    case .between(let value, let low, let high): quotedColumn(value, comparedWith: [low, high], columns)
    case .isNull(let value, _): quotedColumn(value, comparedWith: [], columns)
    case .infix(let value, let name, let list) where isElementTest(name):
      quotedColumn(value, comparedWith: [list], columns)
    default: nil
    }
  }

  /// Finds `not x == 3`, which compares `not x`. With a truth value on the right, both readings agree.
  private func negation(_ left: Expression, before right: Expression) -> Mistake? {
    guard case .unary(.not, _) = left.kind, session.text(of: left.span).lowercased().hasPrefix("not ") else {
      return nil
    }
    if case .constant(.bool) = right.kind { return nil }
    return Mistake(
      .sqlHabit, at: left.span, "outside of queries `not` binds before a comparison, so its result is compared",
      spelling: "write `not (x == y)`, or `(not x) == y`")
  }

  /// Refuses a variable that a subquery reads, where standard SQL reads the column of the query around.
  func refuseHiddenColumn(_ name: String, _ scope: Scope, at span: SourceSpan) {
    let isHidden = scope.hiddenColumns.contains { subquery, names in
      names.contains(name) && subquery.file == span.file && subquery.range.contains(Int(span.start))
    }
    guard isHidden, recorder == nil, span != .none else { return }
    refuse(
      Mistake(
        .sqlHabit, at: span,
        "`\(name)` is ambiguous: the subquery reads the variable, not the column of the query around it",
        spelling: "for the column, write the name of its table before it; else rename the variable"))
  }

  /// Whether a word names a test of each element, such as `in` or `like`.
  private func isElementTest(_ name: Expression) -> Bool {
    name.plainName.flatMap(session.catalog.function)?.declaration.tests != nil
  }

  /// Finds `"city" = 'Oslo'`: a test of constants and parameters alone, of which one is the quoted name of a column.
  private func quotedColumn(
    _ value: Expression, comparedWith others: [Expression], _ columns: QueryColumns?
  ) -> Mistake? {
    guard let literal = value.stringLiteral, literal.style == .double || literal.style == .closedWord,
      others.allSatisfy({ $0.hasOnlyLiterals && $0.stringLiteral != literal }), columns?.index(of: literal.text) != nil,
      value.span != .none
    else { return nil }
    return Mistake(
      .sqlHabit, at: value.span, "\"\(literal.text)\" in quotes is a string, not the column of that name",
      spelling: "write `_\"\(literal.text)\"` or the name without quotes; for the string, write single quotes")
  }

  /// Finds `'it''s'`, which is a vector of two strings. Scripts also write lists in this way, as in `'A''B'`. So it is
  /// a mistake in a query unless it follows `in`, and elsewhere only when it reads as words with an apostrophe.
  private func apostrophe(_ constants: [Constant], isInQuery: Bool, at span: SourceSpan) -> Mistake? {
    let parts = constants.lazy.map { constant -> String? in
      if case .string(let literal) = constant, literal.style == .single { literal.text } else { nil }
    }
    guard !parts.contains(nil) else { return nil }
    let texts: [String] = parts.compactMap { $0 }
    let hasNoBlanks = span.range.count == texts.reduce(0) { $0 + $1.utf8.count + 2 }
    guard hasNoBlanks, isInQuery && followsIn(span) == false || Self.readsAsWords(texts) else { return nil }
    return Mistake(
      .sqlHabit, at: span, "a doubled apostrophe ends one string and begins the next, so this is a vector",
      spelling: "write `\"it's\"` or `'it\\'s'`; for a vector, write `['a', 'b']`")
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
    default: parameterName != nil
    }
  }
}
