/// Turns each `?` and `$name` that stands for a value into an identifier with the flag `parameter`.
///
/// Both signs are operators too, in `c ? a : b` and `x $ INT`. Only an operator follows an operand.
struct ParameterMarker {
  private let source: SourceText
  private let tokens: [Token]
  private var marked: [Token] = []
  private var openBrackets: [TokenKind] = []

  /// Words that are followed by an operand.
  private static let wordsBeforeOperands = Keyword.reserved.subtracting([.true, .false]).union(Parser.operatorWords)
    .union([.not, .from, .where, .by, .having, .when, .then])
  /// Words that cannot stand between the `?` and the `:` of a conditional, outside of a query or `case` there.
  private static let clauseWords: Set<Keyword> = [.as, .from, .on, .where, .when, .union]

  static func mark(_ tokens: [Token], in source: SourceText) -> [Token] {
    var marker = ParameterMarker(source: source, tokens: tokens)
    var index = 0
    while index < tokens.count { index += marker.take(at: index) }
    return marker.marked
  }

  private init(source: SourceText, tokens: [Token]) {
    self.source = source
    self.tokens = tokens
  }

  /// - Returns: the number of tokens that were taken.
  private mutating func take(at index: Int) -> Int {
    var token = tokens[index]
    var length = 0
    switch token.kind {
    case .leftParenthesis, .leftBracket, .leftBrace: openBrackets.append(token.kind)
    case .rightParenthesis, .rightBracket, .rightBrace: _ = openBrackets.popLast()
    case .question where !followsOperand(token) || !isConditional(at: index): length = 1
    case .cast where tokens[index + 1].kind == .identifier && !tokens[index + 1].hasBlankBefore:
      // A keyword may be a variable too, and a type is written in capitals: `limit $n`, but `offset $DOUBLE`.
      let isType = !text(tokens[index + 1]).contains(where: \.isLowercase)
      if !followsOperand(token) || token.hasBlankBefore && followsKeyword && !isType { length = 2 }
    default: break
    }
    if length > 0 {
      token.kind = .identifier
      token.flags.insert(.parameter)
      token.end = tokens[index + length - 1].end
    }
    marked.append(token)
    return max(length, 1)
  }

  private func text(_ token: Token) -> String { source.text(SourceSpan(start: token.start, end: token.end)) }

  private var followsKeyword: Bool {
    guard let last = marked.last, last.kind == .identifier else { return false }
    return last.keyword != .none || Parser.seriesOperators.contains(text(last).lowercased())
  }

  private func followsOperand(_ token: Token) -> Bool {
    guard let last = marked.last else { return false }
    if token.hasNewlineBefore, openBrackets.last ?? .leftBrace == .leftBrace { return false }
    switch last.kind {
    case .identifier: return !Self.wordsBeforeOperands.contains(last.keyword)
    case .number, .temporal, .duration, .doubleQuoted, .singleQuoted, .word, .closedWord, .quotedColumn, .macro,
      .macroList, .rightParenthesis, .rightBracket, .rightBrace:
      return true
    default: return false
    }
  }

  /// Whether an expression and a `:` follow the `?` at `index`.
  private func isConditional(at index: Int) -> Bool {
    // `limit ?` may end its statement.
    let isLimit = marked.last.map { [.limit, .offset, .slimit, .soffset].contains($0.keyword) } == true
    let endsAtLine = isLimit && openBrackets.last ?? .leftBrace == .leftBrace
    var hasClauses = false
    var depth = 0
    for next in index + 1..<tokens.count {
      let token = tokens[next]
      if depth == 0, endsAtLine, token.hasNewlineBefore, token.kind != .colon { return false }
      switch token.kind {
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace: depth -= 1
      case _ where depth > 0: continue
      case .colon: return next > index + 1
      case .comma, .semicolon: return false
      case .identifier where [.select, .exec, .case].contains(token.keyword): hasClauses = true
      case .identifier where Self.clauseWords.contains(token.keyword):
        if !hasClauses, tokens[next + 1].kind != .colon { return false }
      default: continue
      }
      if depth < 0 { return false }
    }
    return false
  }
}
