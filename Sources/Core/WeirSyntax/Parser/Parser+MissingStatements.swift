// Statements of TDengine that Weir lacks. Their errors say so, in place of a hint about the script language.
extension Parser {
  private static let nodeKinds: Set<String> = ["anode", "bnode", "dnode", "mnode", "qnode", "xnode"]

  /// The second words of these statements, by their first word.
  private static let missingStatements: [String: Set<String>] = [
    "create": nodeKinds.union(["aggregate", "encrypt_key", "function", "mount", "role", "rsma", "sma", "token"]),
    "drop": nodeKinds.union(["function", "mount", "role", "rsma", "token"]),
    "alter": ["all", "cluster", "dnode", "local", "rsma", "token"],
    "balance": ["vgroup"], "merge": ["vgroup"], "redistribute": ["vgroup"], "split": ["vgroup"],
    "restore": ["dnode", "mnode", "qnode", "vnode"], "kill": ["compact", "connection", "scan", "transaction"],
    "recalculate": ["rsma"], "rollup": ["database"], "scan": ["database"], "ssmigrate": ["database"],
  ]

  func missingFeature(_ words: String, at span: SourceSpan, hint: String? = nil) -> SyntaxError {
    SyntaxError("Weir does not have TDengine's `\(words)`", at: span, hint: hint)
  }

  /// The error of such a statement; nil for any other.
  func missingStatement() -> SyntaxError? {
    guard peek(1).kind == .identifier, !endsLine(peek(1)) else { return nil }
    let (first, second) = (text(current).lowercased(), text(peek(1)).lowercased())
    guard Self.missingStatements[first]?.contains(second) == true else { return nil }
    // `f x` calls a function, and `a f b` one between its arguments.
    let isAlone = endsLine(peek(2))
    guard isAlone ? isUnknown(text(current)) : !peek(2).kind.continuesOperand else { return nil }
    return missingFeature("\(first) \(second)", at: span(current).through(span(peek(1))))
  }

  /// The error of such a statement at the word after `create`; nil for any other word.
  func missingDefinition() -> SyntaxError? {
    let word = text(current).lowercased()
    guard Self.missingStatements["create"]?.contains(word) == true else { return nil }
    return missingFeature("create \(word)", at: span(current))
  }

  /// - Throws: for `base on` at `distance`, by which a virtual super table inherits from others.
  func refuseInheritance(_ distance: Int) throws(SyntaxError) {
    guard isNext(.on, distance + 1), text(peek(distance)).lowercased() == "base" else { return }
    throw missingFeature("base on", at: span(peek(distance)).through(span(peek(distance + 1))))
  }
}

extension TokenKind {
  fileprivate var continuesOperand: Bool { ![.identifier, .number, .singleQuoted, .closedWord].contains(self) }
}
