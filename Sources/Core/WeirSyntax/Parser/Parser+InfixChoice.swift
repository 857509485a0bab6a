extension Parser {
  /// Which operator, if any, the current token is behind a complete operand.
  func infixHere(after left: Expression) -> Infix? {
    let token = current
    if mode.newlinesEnd, token.hasNewlineBefore, !continuesOverNewline(token) { return nil }
    switch token.kind {
    case .identifier: return wordInfix(after: left)
    case .colon: return colonInfix()
    case .leftBrace: return isLambdaBrace() ? .lambda : nil
    case .assign: return mode.equalsCompares ? .comparison : nil
    default: return signInfix()
    }
  }

  /// Inside a query a line may begin with an operator, unless the line has the form of a statement.
  private func continuesOverNewline(_ token: Token) -> Bool {
    guard mode.isQuery else { return false }
    if continuesTimeSeries(token) || token.kind == .subtract && mode.bareAliases && isBeforeSource() { return true }
    switch token.kind {
    case .identifier: return isOperatorWord() || isNamedOperator()
    case .subtract: return peek(1).hasBlankBefore && !options.legacy.endsQueryBeforeLeadingMinus
    // `&x = y`, `&f` and `@jit` begin statements.
    case .bitAnd, .at: return !isName(peek(1)) || peek(1).hasBlankBefore && peek(2).kind != .assign
    case .less, .joinSign: return !isMetacodeLine()
    case .assign, .colon: return true
    default: return BinaryOperator(token.kind) != nil
    }
  }

  /// The functions that conditions use between two operands.
  private static let namedOperators: Set<String> = ["notIn", "notLike", "notBetween", "ilike", "regexp", "xor"]

  private func isNamedOperator() -> Bool {
    peek(1).hasBlankBefore && startsOperand(1) && Self.namedOperators.contains(text(current))
  }

  /// Whether the `<` here opens a quoted statement, or metacode that a `>` closes before the line ends.
  private func isMetacodeLine() -> Bool {
    if [.select, .exec, .update, .delete, .insert, .with].contains(peek(1).keyword) { return true }
    var depth = 0
    for distance in 1..<4_000 {
      let (token, next) = (peek(distance), peek(distance + 1))
      switch token.kind {
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace: depth -= 1
      case .greater where depth == 0 && (endsLine(next) || next.kind == .dot || next.kind == .rightBrace): return true
      case .semicolon, .endOfText: return false
      default: break
      }
      if depth < 0 || depth == 0 && endsLine(next) && !SQLTracker.needsOperand(token) { return false }
    }
    return false
  }

  /// Whether the `from` of the query is still to come, so that the line cannot begin another statement.
  private func isBeforeSource() -> Bool {
    var depth = 0
    for token in tokens[index...].prefix(4_000) {
      switch token.kind {
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace: depth -= 1
      case .semicolon: return false
      default: break
      }
      if depth < 0 { return false }
      if depth == 0, [.from, .select, .exec, .delete, .update].contains(token.keyword) {
        return token.keyword == .from
      }
    }
    return false
  }

  private func signInfix() -> Infix? {
    guard let operation = BinaryOperator(current.kind), !(mode.isQuery && startsExport()) else { return nil }
    if mode.isMetacode, current.kind == .greater, closesMetacode() { return nil }
    if isTemplate(1), startsOperand(1 + templatesLength(1)) { return .operatorTemplate }
    return operation.level == .comparison ? .comparison : .binary(operation)
  }

  /// A comparison sign that goes on a chain.
  func comparisonHere() -> BinaryOperator? {
    if mode.newlinesEnd, current.hasNewlineBefore, !continuesOverNewline(current) { return nil }
    if isAt(.assign) { return mode.equalsCompares ? .equal : nil }
    guard let operation = BinaryOperator(current.kind), operation.level == .comparison else { return nil }
    if mode.isMetacode, current.kind == .greater, closesMetacode() { return nil }
    return operation
  }

  private func colonInfix() -> Infix? { mode.pairsAllowed ? .pair : nil }

  private func wordInfix(after left: Expression) -> Infix? {
    if isClauseWord() { return nil }
    if case .select = left.kind, isSetOperation() { return nil }
    switch current.keyword {
    case .and where isExactWord(current): return .binary(.and)
    case .or where isExactWord(current): return .binary(.or)
    case .in, .like: return isExactWord(current) ? .predicate : nil
    case .between: return isExactWord(current) ? .between : nil
    case .is where isNext(.null) || (isNext(.not) && isNext(.null, 2)): return .isNull
    case .not where isNegatedPredicate(): return .negatedPredicate
    default: return isInfixWord(after: left) ? .word(infixWordLevel()) : nil
    }
  }

  /// `regexp` as an operator of queries.
  func isRegularExpression(_ distance: Int) -> Bool {
    mode.isQuery && isName(peek(distance)) && text(peek(distance)).lowercased() == "regexp"
  }

  /// A keyword as the script language writes it: in small letters or capitals; in queries also mixed.
  func isExactWord(_ token: Token) -> Bool {
    if mode.isQuery || token.flags.contains(.lowerCase) { return true }
    return source.bytes[Int(token.start)..<Int(token.end)].allSatisfy(isUpper)
  }

  /// A word behind an operand is an infix function when an operand follows it.
  private func isInfixWord(after left: Expression) -> Bool {
    guard isName(current), !startsJoinedStatement(), let length = infixWordLength(at: 0) else { return false }
    let next = peek(length)
    guard startsOperand(length) || isFunctionAtLineEnd(behind: left, length) else { return false }
    if next.kind == .leftParenthesis || next.kind == .leftBracket || next.kind == .leftBrace, isAdjacent(next) {
      // `x f(y)`: a prefix call of `x`, unless `x` cannot be called.
      if case .name(let name) = left.kind {
        return options.isFunction != nil && !isKnownFunction(name) && next.kind == .leftParenthesis
      }
      return next.kind == .leftParenthesis
    }
    return true
  }

  /// A line that ends with a value and a function of two arguments, `x = a join`, goes on in the next one.
  private func isFunctionAtLineEnd(behind left: Expression, _ length: Int) -> Bool {
    guard mode.newlinesEnd, peek(length).hasNewlineBefore, !isBareAlias() else { return false }
    guard isKnownFunction(Name(text(current)), isFinal: true), !isKnownFunction(left, isFinal: true) else {
      return false
    }
    var onward = self
    onward.mode.newlinesEnd = false
    return onward.startsOperand(length)
  }

  /// The level of the word between operands here: a template or a module makes it a function like any other.
  private func infixWordLevel() -> OperatorLevel {
    infixWordLength(at: 0) == 1 ? OperatorLevel(ofFunction: text(current)) : .multiplicative
  }

  /// How many tokens a word between operands takes: `f`, `a::f`, `f:E`.
  func infixWordLength(at distance: Int) -> Int? {
    var length = 1
    while peek(distance + length).kind == .doubleColon, isAdjacent(peek(distance + length)),
      isName(peek(distance + length + 1))
    { length += 2 }
    return length + templatesLength(distance + length)
  }
}
