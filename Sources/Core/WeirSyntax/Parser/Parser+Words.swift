extension Parser {
  /// Words that are operators between two operands.
  static let operatorWords: Set<Keyword> = [.and, .or, .in, .like, .between, .is]

  /// Clause words of one word: they end an expression inside a query wherever an operator could stand.
  static let clauseWords: Set<Keyword> = [
    .from, .where, .having, .csort, .limit, .union, .as, .asc, .desc, .nulls, .on, .join, .slimit, .soffset, .offset,
    .eventWindow, .jlimit, .into, .set, .values, .using,
  ]

  /// Clause words that need a second one behind them.
  static let clauseWordPairs: [Keyword: Set<Keyword>] = [
    .group: [.by], .context: [.by], .cgroup: [.by], .pivot: [.by], .order: [.by], .partition: [.by],
    .inner: [.join], .left: [.join, .outer, .semi, .semijoin, .anti, .asof, .window],
    .right: [.join, .outer, .semi, .anti, .asof, .window], .full: [.join, .outer],
    .cross: [.join], .asof: [.join], .outer: [.join], .anti: [.join], .semi: [.join],
    .fetch: [.first, .next], .with: [.rollup],
  ]

  /// Clause words that need a `(` behind them.
  static let clauseCalls: Set<Keyword> = [
    .interval, .sliding, .session, .stateWindow, .countWindow, .externalWindow, .fill, .range, .every, .over, .subtable,
    .tags,
    .extend, .zerothState, .trueFor, .surround, .windowOffset, .streamOptions, .outputSubtable, .notify, .notifyOptions,
  ]

  static let caseWords: Set<Keyword> = [.when, .then, .else, .end]

  /// Whether the word `distance` ahead begins a clause, so that an expression before it is complete.
  func isClauseWord(_ distance: Int = 0) -> Bool {
    let token = peek(distance)
    guard token.kind == .identifier, token.keyword != .none else { return false }
    if token.keyword == .as { return true }
    if mode.isCase, Self.caseWords.contains(token.keyword) { return true }
    guard mode.isQuery else { return false }
    if token.keyword == .join, !mode.joinsTables { return false }
    if Self.clauseWords.contains(token.keyword) { return true }
    if let seconds = Self.clauseWordPairs[token.keyword] { return seconds.contains(peek(distance + 1).keyword) }
    if Self.clauseCalls.contains(token.keyword), peek(distance + 1).kind == .leftParenthesis { return true }
    switch token.keyword {
    case .except, .intersect: return isSetOperation(distance)
    case .natural:
      let next = peek(distance + 1).keyword
      return next == .join || [.inner, .left, .right, .full].contains(next) && isClauseWord(distance + 1)
    case .window: return isNamedWindow(distance) || peek(distance + 1).keyword == .join
    default: break
    }
    if token.keyword == .rows || token.keyword == .range { return isFrame(distance) }
    return token.keyword == .map && endsItem(distance + 1)
  }

  /// `window w as (…)`
  func isNamedWindow(_ distance: Int) -> Bool {
    isName(peek(distance + 1)) && peek(distance + 2).keyword == .as && peek(distance + 3).kind == .leftParenthesis
  }

  /// `rows between …`, `range unbounded …`, `rows 2 preceding`.
  private func isFrame(_ distance: Int) -> Bool {
    if [.between, .unbounded, .current].contains(peek(distance + 1).keyword) { return true }
    return peek(distance + 2).keyword == .preceding || peek(distance + 2).keyword == .following
  }

  func isOperatorWord(_ distance: Int = 0) -> Bool {
    let token = peek(distance)
    guard token.kind == .identifier, token.keyword != .none else { return false }
    if token.keyword == .not { return true }
    return Self.operatorWords.contains(token.keyword)
  }

  /// Nothing more of an item can follow: a comma, a closing bracket, a clause word, the end.
  func endsItem(_ distance: Int) -> Bool {
    let token = peek(distance)
    switch token.kind {
    case .endOfText, .semicolon, .comma, .rightParenthesis, .rightBracket, .rightBrace: return true
    case .greater: return mode.isMetacode
    case .identifier: return endsLine(token) || isClauseWord(distance)
    default: return endsLine(token)
    }
  }

  /// A word that names something; reserved words do not.
  func isName(_ token: Token) -> Bool {
    token.kind == .identifier && !isReserved(token)
  }

  func isReserved(_ token: Token) -> Bool {
    guard token.keyword != .none, Keyword.reserved.contains(token.keyword) else { return false }
    return token.flags.contains(.lowerCase) || token.keyword == .select || token.keyword == .exec
  }

  /// Whether an operand may begin with the token `distance` ahead, on this line.
  ///
  /// Signs that are operators between operands too (`<`, `&`, `*`) do not count; a `-` does when a blank stands before
  /// it and none behind.
  func startsOperand(_ distance: Int) -> Bool {
    let token = peek(distance)
    if endsLine(token) { return false }
    switch token.kind {
    case .number, .temporal, .duration, .doubleQuoted, .singleQuoted, .word, .closedWord, .quotedColumn, .macro,
      .macroList,
      .leftParenthesis, .leftBracket, .leftBrace, .doubleColon:
      return true
    case .bang: return isAdjacent(peek(distance + 1))
    case .subtract: return token.hasBlankBefore && isAdjacent(peek(distance + 1))
    case .identifier: return startsOperandWord(token, distance)
    default: return false
    }
  }

  private func startsOperandWord(_ token: Token, _ distance: Int) -> Bool {
    if isClauseWord(distance) || (isOperatorWord(distance) && token.keyword != .not) { return false }
    guard isReserved(token) else { return true }
    switch token.keyword {
    case .select, .exec, .def, .defg, .true, .false: return true
    case .if: return mode.isQuery && peek(distance + 1).kind == .leftParenthesis
    default: return false
    }
  }
}
