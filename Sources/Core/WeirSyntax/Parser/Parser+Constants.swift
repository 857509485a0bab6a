extension Parser {
  /// Whether a constant begins here; a `-` directly before a number belongs to it.
  func startsConstant(_ distance: Int = 0) -> Bool {
    let token = peek(distance)
    switch token.kind {
    case .number, .temporal, .duration, .doubleQuoted, .singleQuoted, .word, .closedWord: return true
    case .subtract:
      let next = peek(distance + 1)
      return (next.kind == .number || next.kind == .duration) && isAdjacent(next)
    case .identifier: return isConstantWord(token) && peek(distance + 1).kind != .arrow
    default: return false
    }
  }

  private func isConstantWord(_ token: Token) -> Bool {
    switch token.keyword {
    case .true, .false, .null: isExactWord(token)
    default: false
    }
  }

  /// A constant, or a vector of constants in a row.
  ///
  /// grammar: constants
  mutating func parseConstants() throws(SyntaxError) -> Expression {
    let start = current.start
    let before = index > 0 ? tokens[index - 1] : nil
    let first = try parseConstant()
    let single = Expression(.constant(first), span: span(from: start))
    let isSubtracted = mode.reading == .timeSeries && before?.kind == .subtract && isAt(.subtract)
    guard continuesConstants(), !isSubtracted else { return single }
    let second = index
    var all = [first]
    // In a time-series statement `2 -1` subtracts, while `2 -1 3`, `[2 -1]` and `in 2 -1` are vectors.
    var maySubtract = mode.isQuery && before?.keyword != .in && before?.kind != .leftBracket
    while continuesConstants() {
      maySubtract = maySubtract && isAt(.subtract)
      all.append(try parseConstant())
    }
    guard maySubtract, readingOfAmbiguousPlace() == .timeSeries else {
      try requireSQL(false)
      return Expression(.constants(all), span: span(from: start))
    }
    index = second
    return single
  }

  /// A constant goes on the row behind a blank; texts also without.
  private func continuesConstants() -> Bool {
    let token = current
    if endsLine(token) || !startsConstant() || isBareAlias() { return false }
    switch token.kind {
    case .word, .closedWord: return !(mode.isQuery && startsTagClause())
    case .doubleQuoted, .singleQuoted:
      return token.hasBlankBefore || tokens[index - 1].kind == token.kind || tokens[index - 1].kind == .word
    default: return token.hasBlankBefore
    }
  }

  /// grammar: constant
  mutating func parseConstant() throws(SyntaxError) -> Constant {
    let isNegative = take(.subtract)
    var token = advance()
    // The lexer has joined `'it''s'` only if it knew the dialect at this point.
    while token.kind == .singleQuoted || token.kind == .doubleQuoted, isAt(token.kind), isAdjacent(current),
      readingOfAmbiguousPlace() == .timeSeries
    { token.end = advance().end }
    switch token.kind {
    case .number: return NumberLiteralParser.decode(text(token), isNegative: isNegative)
    case .temporal: return try decodeTemporal(token)
    case .duration: return try decodeDuration(token, isNegative: isNegative)
    case .doubleQuoted: return .string(StringLiteral(content(token), style: .double))
    case .singleQuoted:
      // Attached to a word, as in `` `1`2'3' ``, one letter is a string and no CHAR.
      let isAttached = !token.hasBlankBefore && index > 1 && tokens[index - 2].kind == .word
      return .string(StringLiteral(content(token), style: isAttached ? .double : .single))
    case .word: return .string(StringLiteral(content(token), style: .word))
    case .closedWord: return .string(StringLiteral(content(token), style: .closedWord))
    default:
      switch token.keyword {
      case .true: return .bool(true)
      case .false: return .bool(false)
      default: return .null
      }
    }
  }

  private func decodeTemporal(_ token: Token) throws(SyntaxError) -> Constant {
    guard let literal = TemporalLiteralParser.decode(text(token)) else {
      throw SyntaxError("`\(text(token))` is not a valid date or time", at: span(token))
    }
    return .temporal(literal)
  }

  private func decodeDuration(_ token: Token, isNegative: Bool) throws(SyntaxError) -> Constant {
    guard let literal = NumberLiteralParser.decodeDuration(text(token), isNegative: isNegative) else {
      throw SyntaxError("the duration `\(text(token))` is out of range", at: span(token))
    }
    return .duration(literal)
  }
}
