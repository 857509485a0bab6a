extension Parser {
  /// An operand with what is attached to it: a unary operator or a prefix call in front, calls and indices behind.
  ///
  /// grammar: operand
  mutating func parseOperand() throws(SyntaxError) -> Expression {
    switch current.kind {
    case .subtract where !isOperatorFunction() && !startsConstant(): return try parseUnary(.negate)
    case .add where isAdjacent(peek(1)) && peek(1).kind == .number: advance()
    case .add where startsPlus(): return try parsePlus()
    case .bang where !isOperatorFunction(): return try parseUnary(.not)
    case .identifier where current.keyword == .not && startsNotOperand(): return try parseNot()
    default: break
    }
    let primary = try parsePrimary()
    let operand = try parsePostfix(primary)
    return isPrefixCall(of: operand) ? try parsePrefixCall(of: operand) : operand
  }

  /// grammar: unary
  private mutating func parseUnary(_ operation: UnaryOperator) throws(SyntaxError) -> Expression {
    let token = advance()
    let operand = try parseNested(.unary)
    return Expression(.unary(operation, operand), span: span(token).through(operand.span))
  }

  /// No statement begins with `+x`, or a line that continues a sum would pass for one. Scripts have no `++`.
  private func startsPlus() -> Bool {
    guard !isOperatorFunction() else { return false }
    guard !mode.isQuery else { return true }
    guard index != firstOfStatement, peek(1).kind != .add else { return false }
    return current.hasBlankBefore || tokens[index - 1].kind != .add
  }

  /// `+x` is `x`.
  ///
  /// grammar: plus
  private mutating func parsePlus() throws(SyntaxError) -> Expression {
    let start = advance().start
    return Expression(try parseNested(.unary).kind, span: span(from: start))
  }

  private func startsNotOperand() -> Bool {
    guard isExactWord(current), !isAdjacentCall(1) || mode.isQuery || negatedTest() != nil else { return false }
    let isSigned = [.subtract, .add].contains(peek(1).kind) && !endsLine(peek(1))
    return (startsOperand(1) || isSigned || isNegatedPredicate() && isAdjacentCall(2)) && peek(1).kind != .colon
  }

  /// The level of the `in`, `like`, `between` or `is null` whose left side is the operand of the `not` here.
  private func negatedTest() -> OperatorLevel? {
    guard !options.legacy.bindsNotBeforeTests else { return nil }
    var depth = 0
    for distance in 1..<min(4_000, tokens.count - index) {
      let token = peek(distance)
      switch token.kind {
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace: depth -= 1
      case _ where depth > 0: continue
      case .comma, .question, .assign, .arrow: return nil
      case .identifier where [.and, .or].contains(token.keyword): return nil
      case .identifier where [.in, .like, .between].contains(token.keyword):
        if distance > 1, peek(distance - 1).kind != .dot { return endsLine(token) ? nil : .multiplicative }
      case .identifier where token.keyword == .is && (isNext(.null, distance + 1) || isNext(.not, distance + 1)):
        return .comparison
      case .subtract where distance == 1: continue
      default: if let operation = BinaryOperator(token.kind), operation.level < .multiplicative { return nil }
      }
      // A new line outside of brackets ends the statement, also if it begins with a bracket.
      if depth < 0 || depth == 0 && endsLine(peek(distance + 1)) { return nil }
    }
    return nil
  }

  /// `in(x, y)`, where the word is no operator.
  func startsOperatorCall(_ distance: Int) -> Bool { isOperatorWord(distance) && isAdjacentCall(distance + 1) }

  private func isAdjacentCall(_ distance: Int) -> Bool {
    peek(distance).kind == .leftParenthesis && isAdjacent(peek(distance))
  }

  /// `not x`: as tight as `!`, but looser than `in`, `like`, `between` and `is null`. Inside a query it is also looser
  /// than comparisons, as in standard SQL.
  private mutating func parseNot() throws(SyntaxError) -> Expression {
    let level: OperatorLevel = mode.isQuery ? .comparison : negatedTest() ?? .unary
    let token = advance()
    let operand = try parseNested(level)
    return Expression(.unary(.not, operand), span: span(token).through(operand.span))
  }

  /// What an expression can begin with, but for unary operators.
  ///
  /// grammar: primary
  mutating func parsePrimary() throws(SyntaxError) -> Expression {
    if startsConstant() { return try parseConstants() }
    switch current.kind {
    case .identifier where current.flags.contains(.parameter): return parseBoundValue()
    case .identifier: return try parseWordPrimary()
    case .doubleColon: return try parseNamePrimary()
    case .bitAnd: return try parseFunctionReference()
    case .leftParenthesis: return isParameterList() ? try parseArrowLambda() : try parseParentheses()
    case .leftBracket: return try parseVector()
    case .leftBrace: return try parseBraces()
    case .quotedColumn: return quotedColumn()
    case .macro, .macroList: return macroColumn()
    default: return try parseSignPrimary()
    }
  }

  /// A sign where an operand is expected: an operator standing for its function, metacode, an open pair.
  private mutating func parseSignPrimary() throws(SyntaxError) -> Expression {
    if isPlaceholder() { return parsePlaceholder() }
    if isOperatorFunction() { return parseOperatorFunction() }
    switch current.kind {
    case .less, .joinSign: return try parseMetacode()
    case .colon where mode.pairsAllowed: return try parseOpenPair()
    case .multiply where mode.isQuery: return star()
    default: throw expected("an expression")
    }
  }

  private mutating func star() -> Expression {
    let token = advance()
    return Expression(.star, span: span(token))
  }

  private mutating func quotedColumn() -> Expression {
    let token = advance()
    return Expression(.quotedColumn(content(token)), span: span(token))
  }

  private mutating func macroColumn() -> Expression {
    let token = advance()
    return Expression(.macroColumn(content(token), isList: token.kind == .macroList), span: span(token))
  }

  /// `:n` and `:`.
  private mutating func parseOpenPair() throws(SyntaxError) -> Expression {
    let token = advance()
    guard startsPairEnd() else { return Expression(.pair(nil, nil), span: span(token)) }
    let end = try parseNested(levelAbove(.pair))
    return Expression(.pair(nil, end), span: span(token).through(end.span))
  }

  /// `&f`: the function of that name, even where a variable or column hides it.
  private mutating func parseFunctionReference() throws(SyntaxError) -> Expression {
    let token = advance()
    var name = try parseName()
    name.isFunction = true
    return Expression(.name(name), span: span(from: token.start))
  }

  /// A word where an operand is expected.
  private mutating func parseWordPrimary() throws(SyntaxError) -> Expression {
    if isReserved(current) {
      switch current.keyword {
      case .if where mode.isQuery && peek(1).kind == .leftParenthesis: return try parseChoice()
      case .select, .exec: return try parseQueryExpression()
      case .def, .defg: return try parseAnonymousFunction()
      case .else where index == firstOfStatement:
        throw expected("a statement", hint: "an `if` without braces has one statement: put `{ }` around several")
      default: throw expected("an expression")
      }
    }
    switch current.keyword {
    case .case where startsCase(): return try parseCase()
    case .exists where isSubqueryCall(): return try parseExists()
    case .any where isSubqueryCall(), .some where isSubqueryCall(): return try parseQuantified(.any)
    case .all where isSubqueryCall(): return try parseQuantified(.all)
    case .with where startsCommonTables(): return try parseQueryExpression()
    case .cast where isCall(with: .as): return try parseCast()
    case .trim where isCall(with: .from): return try parseTextCall()
    case .substring where isCall(with: .from), .substr where isCall(with: .from): return try parseTextCall()
    case .dflt where current.end - current.start == 4 && !current.flags.contains(.lowerCase): return defaultValue()
    case .from where isStrayFrom():
      var hint: String = "a query begins with `select`, as in `select * from t`"
      if index > 0, tokens[index - 1].kind != .semicolon { hint += "; or " + Self.missingCommaHint }
      throw expected("an expression", hint: index == firstOfStatement ? hint : nil)
    case .from, .where, .then, .when: if mode.isQuery, isClauseWord() { throw expected("an expression") }
    default: break
    }
    if isJSONMember() { return try parseJSONMember() }
    if peek(1).kind == .arrow { return try parseArrowLambda() }
    if peek(1).kind == .ellipsis { return try parseColumnRange() }
    if let moment = try parseWrittenMoment() { return moment }
    return try parseNamePrimary()
  }

  /// `from t` outside of a query: its first word is misspelt, or a comma is missing before.
  private func isStrayFrom() -> Bool {
    !mode.isQuery && isName(peek(1)) && !endsLine(peek(1)) && !isOperatorWord(1) && isUnknown("from")
  }

  /// `timestamp '2025-01-01 00:00:00'` in a query: the moment that the text names.
  private mutating func parseWrittenMoment() throws(SyntaxError) -> Expression? {
    if let error = foreignOperand() { throw error }
    guard mode.isQuery, peek(1).kind == .singleQuoted || peek(1).kind == .doubleQuoted, !endsLine(current),
      text(current).lowercased() == "timestamp",
      text(peek(1)).dropFirst().first?.isNumber == true
    else { return nil }
    let word = advance()
    let start = current.start
    let literal = Expression(.constant(try parseConstant()), span: span(from: start))
    let type = TypeName(words: [text(word)], parameters: [], span: span(word))
    return Expression(.cast(literal, type), span: span(from: word.start))
  }

  private mutating func parseNamePrimary() throws(SyntaxError) -> Expression {
    let start = current.start
    let name = try parseName()
    return Expression(.name(name), span: span(from: start))
  }

  private mutating func defaultValue() -> Expression {
    let token = advance()
    return Expression(.defaultValue, span: span(token))
  }

  /// `col1...col5`
  ///
  /// grammar: columnRange
  private mutating func parseColumnRange() throws(SyntaxError) -> Expression {
    let first = advance()
    advance()
    guard isName(current) else { throw expected("the last column of the range") }
    let last = advance()
    return Expression(.columnRange(text(first), text(last)), span: span(from: first.start))
  }
}
