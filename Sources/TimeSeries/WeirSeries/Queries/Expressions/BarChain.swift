import WeirRuntime
import WeirSyntax

/// Decides by the types of its operands whether each `||` of a chain concatenates strings or means `or`.
///
/// The parser knows no types, and gives `||` the precedence of `or`. Concatenation binds more tightly than a
/// comparison, so `(n > 1 and s like '%') || t` is regrouped as `n > 1 and s like ('%' || t)`.
///
///     let chain = try BarChain(written, kind: operandKind)
///     if let operands = chain.concatenated { … } else { try bind(chain.regrouped) }
struct BarChain {
  /// The part that an operand can play.
  enum OperandKind {
    case string
    case condition
    /// An integer that depends on the row, or a member of a JSON tag, which may be meant as a condition.
    case flag
    /// Any other number, a time or `NULL`.
    case value
  }

  /// An operand of `and`, `or` or `||`.
  private struct Term {
    /// The operator before the term.
    let link: BinaryOperator
    var expression: Expression
    var kind: OperandKind?
  }

  private var terms: [Term] = []
  private let kindOf: (Expression) throws -> OperandKind
  private(set) var joinsStrings = false
  /// Whether a `||` beside a string stands between a condition and a value, so that it may mean either.
  private(set) var isDoubtful = false

  /// - Precondition: the expression is a `||`.
  init(_ expression: Expression, kind: @escaping (Expression) throws -> OperandKind) throws {
    kindOf = { try $0.isComparison ? .condition : kind($0) }
    var pending = [Term(link: .or, expression: expression)]
    var isRoot = true
    while var term = pending.popLast() {
      if case .binary(let operation, let left, let right) = term.expression.kind, operation.level <= .and,
        isRoot || term.expression.begins(with: left)
      {
        pending += [Term(link: operation, expression: right), Term(link: term.link, expression: left)]
      } else {
        while term.link == .orSign, let merged = try merged(with: &term) {
          terms.removeLast()
          term = merged
          joinsStrings = true
        }
        terms.append(term)
      }
      isRoot = false
    }
    for (left, right) in zip(terms, terms.dropFirst()) where right.link == .orSign && !isDoubtful {
      guard left.kind != .condition || right.kind != .condition else { continue }
      isDoubtful = try nearestKinds(left, right).contains(.string)
    }
  }

  /// The operands, if the whole chain is one concatenation.
  var concatenated: [Expression]? {
    terms.count == 1 && terms[0].kind == .string ? terms[0].expression.barOperands : nil
  }

  /// The chain with `or` between its conditions.
  var regrouped: Expression {
    var alternatives: [Expression] = []
    for term in terms {
      alternatives.append(term.link == .and ? alternatives.removeLast().joined(.and, term.expression) : term.expression)
    }
    return alternatives.dropFirst().reduce(alternatives[0]) { $0.joined(.or, $1) }
  }

  /// The last term and the next one as one; nil if the `||` between them means `or`.
  private mutating func merged(with right: inout Term) throws -> Term? {
    var left = terms[terms.count - 1]
    // In `not a || b = c`, the negation covers the whole comparison.
    if case .unary(.not, let operand) = left.expression.kind, left.expression.ends(with: operand),
      right.expression.isComparison, try kindOf(operand) == .string
    {
      let test = right.expression.replacingFirstOperand(operand.followed)
      let negation = Expression(.unary(.not, test), span: left.expression.span.through(test.span))
      return Term(link: left.link, expression: negation, kind: .condition)
    }
    left.kind = try left.kind ?? kindOf(left.expression)
    right.kind = try right.kind ?? kindOf(right.expression)
    terms[terms.count - 1] = left
    guard left.kind != .condition || right.kind != .condition else { return nil }
    let nearest = try nearestKinds(left, right)
    guard nearest.contains(.string), !nearest.contains(.condition) else { return nil }
    guard left.kind == .condition || right.kind == .condition else {
      return Term(link: left.link, expression: left.expression.followed(by: right.expression), kind: .string)
    }
    if !endsWithConcatenation(left), ![left.kind, right.kind].contains(.string) {
      guard left.kind != .flag, right.kind != .flag else { return nil }
      isDoubtful = true
    }
    let (first, second) = (left.expression, right.expression)
    let comparison =
      left.kind == .condition
      ? first.replacingLastOperand { $0.followed(by: second) } : second.replacingFirstOperand(first.followed)
    return Term(link: left.link, expression: comparison, kind: .condition)
  }

  private func endsWithConcatenation(_ term: Term) -> Bool {
    var isFound = false
    _ = term.expression.replacingLastOperand { operand in
      if case .binary(.orSign, let first, _) = operand.kind { isFound = operand.begins(with: first) }
      return operand
    }
    return isFound
  }

  /// The kinds of the two operands that stand next to the `||` between two terms.
  private func nearestKinds(_ left: Term, _ right: Term) throws -> [OperandKind?] {
    var operands: [Expression] = []
    func note(_ operand: Expression) -> Expression {
      operands.append(operand)
      return operand
    }
    _ = left.expression.replacingLastOperand(note)
    _ = right.expression.replacingFirstOperand(note)
    return try zip([left, right], operands).map { term, operand in
      guard term.kind == .condition else { return term.kind }
      // Without parentheses, only an earlier merge puts a `||` into a comparison.
      if case .binary(.orSign, let first, _) = operand.kind, operand.begins(with: first) { return .string }
      return try kindOf(operand)
    }
  }
}

extension Expression {
  /// Whether no parenthesis stands before a part. Generated code has no spans, and is never regrouped.
  fileprivate func begins(with part: Expression) -> Bool { span != .none && span.start == part.span.start }
  fileprivate func ends(with part: Expression) -> Bool { span != .none && span.end == part.span.end }

  fileprivate var isComparison: Bool {
    switch kind {
    case .binary(let operation, _, _): operation != .orSign && operation.level <= .comparison
    case .comparisons, .between, .isNull, .unary(.not, _), .exists: true
    case .infix: isOwnOperation
    default: false
    }
  }

  fileprivate func joined(_ operation: BinaryOperator, _ right: Expression) -> Expression {
    Expression(.binary(operation, self, right), span: span.through(right.span))
  }

  /// The operands of a chain of `||` without parentheses.
  /// - Precondition: the expression is a `||`.
  fileprivate var barOperands: [Expression] {
    var operands: [Expression] = []
    var rest = self
    while case .binary(.orSign, let left, let right) = rest.kind, operands.isEmpty || rest.begins(with: left) {
      operands.append(right)
      rest = left
    }
    return [rest] + operands.reversed()
  }

  /// A concatenation in the shape that the parser gives it, so that it equals a key of `group by`.
  fileprivate func followed(by other: Expression) -> Expression {
    guard case .binary(.orSign, let first, _) = other.kind, other.begins(with: first) else {
      return joined(.orSign, other)
    }
    return other.barOperands.reduce(self) { $0.joined(.orSign, $1) }
  }

  /// Replaces the operand with which a comparison ends, or else the whole expression.
  fileprivate func replacingLastOperand(_ replace: (Expression) -> Expression) -> Expression {
    func with(_ operand: Expression, _ make: (Expression) -> Kind) -> Expression {
      guard ends(with: operand), isComparison else { return replace(self) }
      let new = operand.replacingLastOperand(replace)
      return Expression(make(new), span: span.through(new.span))
    }
    switch kind {
    case .binary(_, _, let right) where right.isQuantified: return replace(self)
    case .binary(let operation, let left, let right): return with(right) { .binary(operation, left, $0) }
    case .infix(let left, let word, let right) where word.seriesName?.seriesText != "in":
      return with(right) { .infix(left, function: word, $0) }
    case .between(let value, let low, let high): return with(high) { .between(value, low: low, high: $0) }
    case .unary(.not, let operand): return with(operand) { .unary(.not, $0) }
    case .comparisons(let first, let links):
      let last = links[links.count - 1]
      return with(last.operand) { .comparisons(first, links.dropLast() + [ComparisonLink(last.comparison, $0)]) }
    default: return replace(self)
    }
  }

  /// Replaces the operand with which a comparison begins, or else the whole expression.
  fileprivate func replacingFirstOperand(_ replace: (Expression) -> Expression) -> Expression {
    func with(_ operand: Expression, _ make: (Expression) -> Kind) -> Expression {
      guard begins(with: operand), isComparison else { return replace(self) }
      let new = operand.replacingFirstOperand(replace)
      return Expression(make(new), span: span.through(new.span))
    }
    switch kind {
    case .binary(let operation, let left, let right): return with(left) { .binary(operation, $0, right) }
    case .infix(let left, let word, let right): return with(left) { .infix($0, function: word, right) }
    case .between(let value, let low, let high): return with(value) { .between($0, low: low, high: high) }
    case .isNull(let operand, let isNegated): return with(operand) { .isNull($0, isNegated: isNegated) }
    case .unary(.not, let operand): return with(operand) { .unary(.not, $0) }
    case .comparisons(let first, let links): return with(first) { .comparisons($0, links) }
    default: return replace(self)
    }
  }

  private var isQuantified: Bool { if case .quantified = kind { true } else { false } }
}
