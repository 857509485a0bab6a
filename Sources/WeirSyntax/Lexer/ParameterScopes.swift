/// Follows the tokens of a text to tell which parameters of functions and variables of loops are in scope.
struct ParameterScopes {
  private struct Scope {
    /// The bracket depth outside of the head and the body.
    let depth: Int
    var names: Set<String> = []
    var isInHead = true
  }

  private var scopes: [Scope] = []

  func contains(_ name: String) -> Bool { scopes.contains { $0.names.contains(name) } }

  /// Takes in the newest token.
  /// - Parameter depth: the bracket depth before it.
  mutating func note(_ tokens: [Token], depth: Int, isInSQL: Bool, _ text: (Token) -> String) {
    guard tokens.count > 1 else { return }
    let (token, previous) = (tokens[tokens.count - 1], tokens[tokens.count - 2])
    while let scope = scopes.last, !scope.isInHead, Self.ends(scope, at: token, depth: depth, isInSQL: isInSQL) {
      scopes.removeLast()
    }
    if let scope = scopes.last, scope.isInHead, depth == scope.depth + 1 {
      let followsSeparator = previous.kind == .leftParenthesis || previous.kind == .comma
      if token.kind == .rightParenthesis {
        scopes[scopes.count - 1].isInHead = false
      } else if token.kind == .identifier, followsSeparator || previous.keyword == .mutable {
        scopes[scopes.count - 1].names.insert(text(token))
      }
    }
    guard !isInSQL else { return }
    if token.kind == .leftParenthesis {
      let isFunction = tokens.suffix(3).contains { $0.keyword == .def || $0.keyword == .defg }
      if isFunction || previous.keyword == .for { scopes.append(Scope(depth: depth)) }
    } else if token.kind == .arrow, previous.kind == .identifier {
      scopes.append(Scope(depth: depth, names: [text(previous)], isInHead: false))
    }
  }

  private static func ends(_ scope: Scope, at token: Token, depth: Int, isInSQL: Bool) -> Bool {
    switch token.kind {
    case .rightBrace: depth <= scope.depth + 1
    case .semicolon, .rightParenthesis, .rightBracket: depth <= scope.depth
    case .leftBrace: false
    default: depth <= scope.depth && token.hasNewlineBefore && !isInSQL
    }
  }
}
