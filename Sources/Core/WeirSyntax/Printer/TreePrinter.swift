/// Formats trees in the canonical form of metacode: `< select price + 1 as p from t where sym == "A" >`.
///
/// Constants are written by their values (`[1,2,3]` for `1 2 3`), `=` as `==`; parentheses appear only where precedence
/// needs them. A comma is followed by a blank between arguments, not between the items of a query.
package struct TreePrinter: Sendable {
  /// How much of a tree its text keeps.
  package enum Fidelity: Comparable, Sendable {
    /// For column names and the signatures of stored states, whose texts must never change.
    case label
    /// For people. It differs from a label only where that would mean something else.
    case display
    /// For code that is stored or sent. The text parses to an equal tree.
    case exact
  }

  package var fidelity: Fidelity
  /// Formats a run-time value embedded in metacode.
  package var embedded: @Sendable (any AnyObject & Sendable) -> String
  /// Whether every operation gets parentheses, to show the structure of a tree.
  package var showsShape: Bool

  package init(
    _ fidelity: Fidelity = .label, showsShape: Bool = false,
    embedded: @escaping @Sendable (any AnyObject & Sendable) -> String = { _ in "<value>" }
  ) {
    self.fidelity = fidelity
    self.showsShape = showsShape
    self.embedded = embedded
  }

  /// Metacode with its `< >`.
  package func text(_ metacode: Metacode) -> String { "< \(content(metacode)) >" }

  /// Metacode without its `< >`.
  package func content(_ metacode: Metacode) -> String {
    switch metacode {
    case .expression(let expression):
      // A vector alone would be a list of items.
      if case .vector = expression.kind, isExact { "(\(text(expression)))" } else { text(expression) }
    case .item(let item): text(item)
    case .list(let items): "[" + items.map(text).joined(separator: ",") + "]"
    case .statement(let statement):
      if case .expression(let query) = statement.kind, isExact { plainText(query) } else { text(statement) }
    }
  }

  var isExact: Bool { fidelity == .exact }

  package func text(_ expression: Expression) -> String { text(expression, above: .prefixCall) }

  /// The text of an operand whose surroundings bind as tightly as `level`; in parentheses when it binds less tightly
  /// itself.
  @inline(never)
  func text(_ expression: Expression, above level: OperatorLevel) -> String {
    let own = self.level(of: expression)
    let plain = plainText(expression)
    if isExact { return needsParentheses(expression, above: level) ? "(\(plain))" : plain }
    guard let own else { return plain }
    return showsShape || own < level ? "(\(plain))" : plain
  }

  /// Some forms bind otherwise in queries than in scripts, or reach as far to the right as they can. An exact text
  /// encloses them wherever that could matter.
  private func needsParentheses(_ expression: Expression, above level: OperatorLevel) -> Bool {
    switch expression.kind {
    // The sign `>` may close metacode.
    case .binary(.greater, _, _), .comparisons, .conditional, .select, .metacode, .lambda: true
    case .binary(let operation, _, _): operation.level < level
    case .infix, .between, .isNull, .quantifiedComparison, .constants: level > .comparison
    case .pair, .operatorFunction, .columnRange: level > .prefixCall
    case .unary: level >= .pair
    // Before a sign, these are words of SQL.
    case .name(let name): level == .additive && ["distinct", "all"].contains(name.text.lowercased())
    case .constant(.string), .constant(.null), .constant(.bool): level == .postfix
    case .constant: level >= .unary
    default: false
    }
  }

  func level(after level: OperatorLevel) -> OperatorLevel {
    OperatorLevel.allCases.first { $0 > level } ?? .postfix
  }

  /// Nil for what needs no parentheses anywhere.
  private func level(of expression: Expression) -> OperatorLevel? {
    switch expression.kind {
    case .unary: .unary
    case .binary(let operation, _, _): operation.level
    case .comparisons, .isNull, .quantifiedComparison: .comparison
    case .between: .predicate
    case .infix(_, let function, _): isPredicate(function) ? .predicate : infixLevel(function)
    case .conditional, .prefix, .select: .prefixCall
    case .lambda(let definition): qualifiedMemberText(definition) == nil ? .prefixCall : nil
    default: nil
    }
  }

  /// `in`, `like` and `between`: in queries they compare.
  private func isPredicate(_ function: Expression) -> Bool {
    if case .name(let name) = function.kind { ["in", "like", "between"].contains(name.text) } else { false }
  }

  func list(_ expressions: [Expression], separator: String = ",") -> String {
    expressions.map(text).joined(separator: separator)
  }

  func list(_ expressions: [Expression?], separator: String) -> String {
    expressions.map { $0.map(text) ?? "" }.joined(separator: separator)
  }
}
