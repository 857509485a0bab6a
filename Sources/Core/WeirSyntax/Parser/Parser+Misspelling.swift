// A slip in a word of the language often shows only some tokens later. These guesses lead an error back to the word.
extension Parser {
  /// The error of a statement that began at token `start`, moved to a misspelt word where one explains it.
  func explained(_ error: SyntaxError, from start: Int) -> SyntaxError {
    guard !error.isIncomplete, let place = tokens[start...].firstIndex(where: { $0.start >= error.span.start }) else {
      return error
    }
    if let habit = foreignWriting(at: place) { return habit }
    if place > start, let note = source.beginning(of: tokens[place - 1]) {
      return SyntaxError(error.message, at: error.span, notes: error.notes + [note], hint: error.hint)
    }
    if let word = misspelling(at: start, of: Self.statementWords), place > start {
      return moved(error, to: start, word)
    }
    if place > start, beginsQuery(tokens[start]), let word = misspelling(at: place - 1, of: Self.queryWords) {
      return moved(error, to: place - 1, word)
    }
    return error
  }

  /// The error of a query without `from` where a word in front of a table nearly is one, as in `select * form t`.
  ///
  /// - Parameter first: the token that the query's items begin with.
  func misspeltFrom(behind first: Int) -> SyntaxError? {
    let alias = text(tokens[first + 1])
    if tokens[first].kind == .multiply, index == first + 2, alias.hasPrefix("from") {
      return moved(SyntaxError("", at: span(tokens[first + 1])), to: first + 1, "from \(alias.dropFirst(4))")
    }
    guard let place = (first + 1..<max(first + 1, index)).first(where: standsForFrom) else { return nil }
    return moved(SyntaxError("", at: span(tokens[place])), to: place, "from")
  }

  private func standsForFrom(_ place: Int) -> Bool {
    let next = tokens[place + 1]
    guard isName(next) || next.kind == .doubleQuoted || next.kind == .leftParenthesis && next.hasBlankBefore,
      !endsLine(next)
    else { return false }
    switch tokens[place - 1].kind {
    case .identifier, .number, .multiply, .rightParenthesis, .rightBracket, .closedWord, .doubleQuoted, .quotedColumn:
      break
    default: return false
    }
    // `form` is a function of one argument, which never stands between two others.
    return text(tokens[place]) == "form" || misspelling(at: place, of: ["from"]) != nil
  }

  private func moved(_ error: SyntaxError, to place: Int, _ word: String) -> SyntaxError {
    SyntaxError(
      "`\(text(tokens[place]))` is not known here", at: span(tokens[place]), notes: error.notes,
      hint: "did you mean `\(word)`?")
  }

  /// The keyword that the word at token `place` nearly is; nil for a keyword and for a name that the text or the
  /// session knows.
  private func misspelling(at place: Int, of words: [String]) -> String? {
    let token = tokens[place]
    guard token.kind == .identifier, token.keyword == .none else { return nil }
    let name = text(token)
    guard name.utf8.count >= Self.lettersMin, isUnknown(name) else { return nil }
    return Suggestion.nearest(to: name, among: words)
  }

  private func beginsQuery(_ token: Token) -> Bool {
    [.select, .exec, .update, .delete, .insert].contains(token.keyword)
  }

  /// Shorter names are too near to too many words.
  private static let lettersMin = 3

  private static let statementWords = [
    "select", "exec", "update", "delete", "insert", "create", "alter", "drop", "def", "defg", "class", "return",
    "while", "for", "if", "try", "throw", "module",
    "use", "share", "undef", "const", "timer", "assert", "transaction",
  ]
  private static let queryWords = [
    "where", "from", "group", "order", "having", "context", "pivot", "limit", "csort", "values", "into", "set",
  ]
}
