extension Parser {
  /// One statement, chosen by its first words.
  ///
  /// grammar: statement
  mutating func parseStatement() throws(SyntaxError) -> Statement {
    try enter()
    defer { nesting -= 1 }
    let start = current.start
    let first = index
    firstOfStatement = index
    let mark = beginAmbiguity()
    let kind = try parseStatementKind()
    var statement = Statement(kind, span: span(from: start))
    statement.ambiguity = endAmbiguity(mark)
    if options.takesParameters { try checkParameters(of: statement, from: first) }
    statement.legacy = options.legacy.ofStatement
    statement.isVertical = isAt(.semicolon) && current.end - current.start > 1
    if isAt(.endOfText), openEnd == nil, awaitsSemicolon(statement) { noteOpenEnd(.clause) }
    return statement
  }

  private mutating func parseStatementKind() throws(SyntaxError) -> Statement.Kind {
    switch current.kind {
    case .at: return try parseAnnotated()
    case .hash: return try parseInclude()
    case .leftBrace where !isLambdaBrace() && !isDictionaryBrace(): return .block(try parseBlock())
    case .bitAnd where isName(peek(1)) && peek(2).kind == .assign: return try parseAlias()
    case .identifier:
      if current.flags.contains(.lowerCase), let kind = try parseScriptStatement() { return kind }
      if current.keyword != .none || startsKill(), let kind = try parseSQLStatement() { return kind }
      if let error = foreignAssignment() ?? foreignStatement() { throw error }
    default: break
    }
    return try parseSimpleStatement()
  }

  /// The statements of the script language; their words are small letters.
  ///
  /// grammar: scriptStatement
  private mutating func parseScriptStatement() throws(SyntaxError) -> Statement.Kind? {
    switch current.keyword {
    case .def, .defg: return isName(peek(1)) ? .function(try parseFunction(annotations: [])) : nil
    case .mapr where isName(peek(1)): return try parseMapReduce()
    case .class where isName(peek(1)): return .classDefinition(try parseClass())
    case .module where isName(peek(1)): return try parseModule()
    case .use where isName(peek(1)) || peek(1).kind == .closedWord: return .use(try parseUse())
    case .const where isName(peek(1)): return try parseConstantDefinition()
    case .if: return try parseIf()
    case .for: return try parseFor()
    case .do: return try parseDo()
    case .while: return try refuseWhile()
    case .break: return parseWord(.breakLoop)
    case .continue: return parseWord(.continueLoop)
    case .return: return try parseReturn()
    case .try where peek(1).kind == .leftBrace: return try parseTry()
    case .throw: return try parseThrow()
    case .assert where startsOperand(1) || startsOperatorCall(1): return try parseAssert()
    case .timer where startsTimer(): return try parseTimer()
    case .transaction where peek(1).kind == .leftBrace: return try parseTransaction()
    case .go where endsLine(peek(1)) || peek(1).kind == .rightBrace: return parseWord(.go)
    case .share where startsShare(): return try parseShare()
    case .undef where startsOperand(1): return try parseUndef()
    default: return nil
    }
  }

  private mutating func parseWord(_ kind: Statement.Kind) -> Statement.Kind {
    advance()
    return kind
  }

  /// A statement about tables, in the reading of its dialect; nil if its word is a name here.
  private mutating func parseSQLStatement() throws(SyntaxError) -> Statement.Kind? {
    // `parseQuery` sets the reading of a query.
    if isAt(.select) || isAt(.exec) || isAt(.with) { return try parseTableStatement() }
    let saved = mode
    defer { mode = saved }
    let mark = beginSQL()
    guard let kind = try parseTableStatement() else { return nil }
    endSQL(mark, kind)
    return kind
  }

  /// The statements about tables; their words are found in any case.
  ///
  /// grammar: tableStatement
  private mutating func parseTableStatement() throws(SyntaxError) -> Statement.Kind? {
    switch current.keyword {
    case .select, .exec: return .expression(parseExport(of: try parseQueryExpression()))
    case .with where startsCommonTables(): return .expression(try parseQueryExpression())
    case .insert where isNext(.into), .import where isNext(.into): return .insert(try parseInsert())
    case .update where isNextTable(): return .update(try parseUpdate())
    case .delete where isNext(.from) || isNextTable(): return .delete(try parseDelete())
    case .create where startsUserStatement(), .alter where startsUserStatement(), .drop where startsUserStatement():
      return try parseUserStatement()
    case .grant where startsPrivileges(), .revoke where startsPrivileges(): return try parsePrivileges()
    case .create where peek(1).kind == .identifier: return try parseCreate()
    case .alter where startsTagUpdate(): return .update(try parseTagUpdate())
    case .alter where isNext(.table) || isNext(.stable) || isNext(.vtable): return .alterTable(try parseAlter())
    case .drop where startsDrop(): return .drop(try parseDrop())
    case .show where startsShow(): return .show(try parseShow())
    case .describe where isNextTable(): return .describe(try parseDescribe())
    case .desc where isNextTable() && endsNamePath(1): return .describe(try parseDescribe())
    case .pause where isNext(.stream), .stop where isNext(.stream): return .pauseStream(try parseStreamControl())
    case .resume where isNext(.stream), .start where isNext(.stream): return .resumeStream(try parseStreamControl())
    case .recalculate where isNext(.stream): return .recalculateStream(try parseRecalculation())
    case .alter where isNext(.database), .flush where isNext(.database), .trim where isNext(.database),
      .compact where isNext(.database):
      return .maintainDatabase(try parseMaintenance())
    case .reset where isNext(.query) && isNext(.cache, 2): return parseCacheReset()
    case .drop where isNext(.snode): return .placeNode(try parseNodePlacement())
    case .explain where isNext(.create) && peek(2).keyword == .stream: return try parseExplainedStream()
    case .use where isNextTable() && endsLine(peek(2)): return .use(try parseUse())
    case .none where startsKill(): return .expression(parseKill())
    case .source where startsSource(): return .expression(parseSource())
    case .set where startsDisplayWidth(): return parseDisplayWidth()
    case .set where isNext(.timezone) && !endsLine(peek(2)) && startsConstant(2): return try parseTimeZone()
    default: return nil
    }
  }

  /// A query or data statement inside metacode; nil if its word is a name here.
  mutating func parseQueryStatementHere() throws(SyntaxError) -> Statement? {
    let start = current.start
    let saved = mode
    defer { mode = saved }
    mode.isMetacode = true
    let mark = beginAmbiguity()
    let kind = try parseSQLStatement()
    let ambiguity = endAmbiguity(mark)
    var statement = kind.map { Statement($0, span: span(from: start)) }
    statement?.ambiguity = ambiguity
    return statement
  }

  /// A name of a table follows: a word or quotes, on this line.
  func isNextTable() -> Bool {
    let next = peek(1)
    if endsLine(next) { return false }
    switch next.kind {
    case .identifier: return isName(next) && !isOperatorWord(1)
    case .closedWord, .doubleQuoted, .macro: return true
    default: return false
    }
  }

  /// Whether the statement ends behind the dotted name that begins `distance` ahead.
  private func endsNamePath(_ distance: Int) -> Bool {
    var end = distance + 1
    while peek(end).kind == .dot { end += 2 }
    return endsLine(peek(end))
  }

  /// An expression or an assignment.
  ///
  /// grammar: simpleStatement
  private mutating func parseSimpleStatement() throws(SyntaxError) -> Statement.Kind {
    let first = try parseExpression()
    guard !endsLine(current) else { return .expression(first) }
    if isAt(.comma) { return try parseMultipleAssignment(first) }
    if isAt(.assign) || BinaryOperator(assignment: current.kind) != nil { return try parseAssignment([first]) }
    return .expression(first)
  }

  /// `x, y = e`
  @_optimize(size)
  private mutating func parseMultipleAssignment(_ first: Expression) throws(SyntaxError) -> Statement.Kind {
    let comma = index
    var targets = [first]
    while take(.comma) { targets.append(try parseExpression()) }
    guard isAt(.assign) else {
      throw targets.allSatisfy(isAssignable) ? expected("`=` after the names") : strayComma(at: comma)
    }
    return try parseAssignment(targets)
  }

  /// `x = e`, `x += e`; that the targets can be assigned is checked first.
  ///
  /// grammar: assignment
  private mutating func parseAssignment(_ targets: [Expression]) throws(SyntaxError) -> Statement.Kind {
    for target in targets where !isAssignable(target) {
      var hint = "only a variable, an index or a member can be assigned to"
      if case .tuple(let names) = target.kind, names.allSatisfy({ $0.map(isAssignable) ?? false }) {
        hint = "write the variables without parentheses: `a, b = 1, 2`"
      }
      throw SyntaxError(Self.equalsMessage, at: span(current), hint: hint)
    }
    let operation = BinaryOperator(assignment: advance().kind)
    let value = try parseAssignedValue(targets.count)
    for target in targets {
      if case .name(let name) = target.kind { defineName(name.text, value) }
    }
    return .assignment(Assignment(targets: targets, operation: operation, value: value))
  }

  /// A variable that holds a lambda can be called like a function.
  private mutating func defineName(_ name: String, _ value: Expression) {
    switch value.kind {
    case .lambda, .partial, .template: names.define(name, .functionInVariable)
    default: names.defineVariable(name)
    }
  }

  /// `x, y = 1, 2` gives a tuple.
  private mutating func parseAssignedValue(_ targets: Int) throws(SyntaxError) -> Expression {
    let value = try parseExpression()
    if isAt(.assign), !endsLine(current) { throw SyntaxError(Self.equalsMessage, at: span(current)) }
    if isAt(.as), !endsLine(current) {
      // The alias names nothing: the variable has its own name.
      advance()
      let _: Identifier = try parseAlias()
    }
    guard targets > 1, isAt(.comma), !endsLine(current) else { return value }
    var values: [Expression?] = [value]
    while take(.comma) { values.append(try parseExpression()) }
    return Expression(.tuple(values), span: span(from: value.span.start))
  }

  private func isAssignable(_ target: Expression) -> Bool {
    switch target.kind {
    case .name, .index, .member, .quotedColumn, .arrayType: true
    default: false
    }
  }

  /// `&x = y`
  ///
  /// grammar: alias
  private mutating func parseAlias() throws(SyntaxError) -> Statement.Kind {
    advance()
    let name = try parseIdentifier("a name")
    try expect(.assign)
    names.defineVariable(name.text)
    return .alias(name, try parseExpression())
  }

  /// `{ … }`
  ///
  /// grammar: block
  mutating func parseBlock() throws(SyntaxError) -> [Statement] {
    let brace = index
    let opening = try expect(.leftBrace)
    let saved = mode
    mode = .script
    defer { mode = saved }
    var statements: [Statement] = []
    while true {
      while take(.semicolon) {}
      if endsWithoutBrace(brace) || take(.rightBrace) { return statements }
      if isAt(.endOfText) { try expectClosing(.rightBrace, for: opening) }
      try readStatement(into: &statements)
    }
  }

  /// A `;`, a newline, what closes the surroundings, or a reserved word that begins the next statement.
  mutating func expectStatementEnd() throws(SyntaxError) {
    if isAtStatementEnd || index > 0 && tokens[index - 1].kind == .rightBrace { return }
    if isAt(.assign) { throw SyntaxError(Self.equalsMessage, at: span(current)) }
    if let error = foreignClause() { throw error }
    if isAt(.comma) { throw strayComma(at: index) }
    if isReserved(current), ![.else, .select, .exec].contains(current.keyword) { return }
    if startsJoinedStatement() { return }
    throw SyntaxError("\(describe(current)) does not belong to this statement", at: span(current), hint: endHint)
  }

  /// Whether the next statement begins on the line of this one: `t = table(1 2 as id)share t as s`. Programs that join
  /// the pieces of a script write this.
  func startsJoinedStatement() -> Bool {
    guard current.keyword != .none, mode.newlinesEnd, !mode.isQuery, current.flags.contains(.lowerCase) else {
      return false
    }
    switch current.keyword {
    case .share:
      // Without `as` it is the function `share` between its arguments.
      var distance = 1
      while !endsLine(peek(distance)), peek(distance).keyword != .as { distance += 1 }
      return startsShare() && !endsLine(peek(distance))
    case .insert: return isNext(.into)
    case .delete: return isNext(.from)
    case .update: return isNextTable() && isNext(.set, 2)
    case .create, .drop, .alter: return isNext(.table) || isNext(.database)
    case .undef, .assert, .go:
      guard index > 0, [.rightParenthesis, .rightBracket].contains(tokens[index - 1].kind) else { return false }
      return current.keyword == .go ? endsLine(peek(1)) : startsOperand(1)
    default: return false
    }
  }

  /// Whether the statement continues `with recursive`, which a line break has made a statement of its own.
  private var followsWithRecursive: Bool {
    (max(firstOfStatement - 2, 0)..<firstOfStatement).contains {
      tokens[$0].keyword == .with && tokens[$0 + 1].keyword == .recursive
    }
  }

  private var endHint: String? {
    if isAt(.hash) || isAt(.subtract) && tokens[index + 1].kind == .subtract { return SyntaxError.commentHint }
    if isAt(.as), followsWithRecursive { return SyntaxError.recursionHint }
    if isAt(.as), firstOfStatement > 0, tokens[firstOfStatement].hasNewlineBefore { return Self.missingCommaHint }
    return isAt(.identifier) || isAt(.select) || isAt(.exec) ? "statements end at a newline or `;`" : nil
  }
}
