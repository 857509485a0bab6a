/// The tables that an SQL statement names.
struct StatementSources {
  private(set) var names: [(name: String, isQualifier: Bool)] = []
  /// Whether a source is no name, such as a string or a call of `table`.
  private(set) var hasOther = false
  /// Whether the next token, except for parentheses, begins a source.
  private var expectsSource = false
  /// The bracket depths at which a `from` clause is open, so that a comma is followed by a source.
  private var fromDepths: [Int] = []

  mutating func add(_ name: String, isQualifier: Bool) { names.append((name, isQualifier)) }

  /// Takes in the newest token of a query.
  /// - Parameter depth: of the brackets before the token.
  mutating func note(_ token: Token, after previous: Token, depth: Int, isQualifier: Bool, _ text: (Token) -> String) {
    while let open = fromDepths.last, open > depth { fromDepths.removeLast() }
    switch previous.keyword {
    case .from:
      fromDepths.append(depth)
      expectsSource = true
    case .join, .into: expectsSource = true
    case .where, .by, .having, .limit, .select: fromDepths.removeAll { $0 == depth }
    default: if previous.kind == .comma, fromDepths.last == depth { expectsSource = true }
    }
    if token.keyword == .table { hasOther = true }
    guard expectsSource, token.kind != .leftParenthesis else { return }
    expectsSource = false
    if token.kind != .identifier, token.kind != .closedWord {
      hasOther = true
    } else if token.keyword != .select {
      add(text(token), isQualifier: isQualifier)
    }
  }
}
