extension Parser {
  /// Whether `over` stands behind a call, and a window behind it.
  func startsOver(_ base: Expression) -> Bool {
    guard isAt(.over), mode.isQuery else { return false }
    switch base.kind {
    case .call, .filtered: break
    default: return false
    }
    if peek(1).kind == .leftParenthesis { return true }
    return isName(peek(1)) && !endsLine(peek(1)) && !isClauseWord(1) && !isOperatorWord(1)
      && !isKnownFunction(Name(text(current)))
  }

  /// `f(x) over (partition by … order by … rows between … and …)`, `f(x) over w`
  ///
  /// grammar: over
  mutating func parseOver(_ base: Expression) throws(SyntaxError) -> Expression {
    try enter()
    defer { nesting -= 1 }
    advance()
    let clause =
      isAt(.leftParenthesis)
      ? try parseWindow()
      : OverClause(base: try parseIdentifier("a window's name"), partition: [], order: [], frame: nil)
    return Expression(.over(base, clause), span: span(from: base.span.start))
  }

  /// `([w] partition by … order by … rows between … and …)`
  ///
  /// grammar: window
  private mutating func parseWindow() throws(SyntaxError) -> OverClause {
    let opening = try expect(.leftParenthesis)
    let saved = mode
    enterBracket()
    defer { mode = saved }
    let base = isName(current) && !isClauseWord() ? try parseIdentifier("a window's name") : nil
    let partition = take(.partition, .by) ? try parseExpressions() : []
    let order = take(.order, .by) ? try parseOrderItems() : []
    let frame = try parseFrame()
    try expectClosing(.rightParenthesis, for: opening)
    return OverClause(base: base, partition: partition, order: order, frame: frame)
  }

  /// `window w as (…), …`
  ///
  /// grammar: namedWindows
  mutating func parseNamedWindows() throws(SyntaxError) -> [NamedWindow] {
    var windows: [NamedWindow] = []
    repeat {
      advance()
      let name = try parseIdentifier("a window's name")
      try expect(.as)
      windows.append(NamedWindow(name: name, clause: try parseWindow()))
    } while isAt(.comma) && isNamedWindow(0)
    return windows
  }

  /// Whether `filter (where …)` stands behind a call.
  func startsFilter(_ base: Expression) -> Bool {
    guard isAt(.filter), mode.isQuery, peek(1).kind == .leftParenthesis, isNext(.where, 2) else { return false }
    if case .call = base.kind { return true }
    return false
  }

  /// `f(x) filter (where c)`
  ///
  /// grammar: filter
  mutating func parseFilter(_ base: Expression) throws(SyntaxError) -> Expression {
    try enter()
    defer { nesting -= 1 }
    advance()
    let opening = advance()
    advance()
    let saved = mode
    enterBracket()
    defer { mode = saved }
    let condition = try parseExpression()
    try expectClosing(.rightParenthesis, for: opening)
    return Expression(.filtered(base, where: condition), span: span(from: base.span.start))
  }

  /// Expressions between commas.
  mutating func parseExpressions() throws(SyntaxError) -> [Expression] {
    var result = [try parseExpression()]
    while take(.comma) { result.append(try parseExpression()) }
    return result
  }

  /// grammar: frame
  private mutating func parseFrame() throws(SyntaxError) -> WindowFrame? {
    let unit: WindowFrame.Unit
    if take(.rows) {
      unit = .rows
    } else if take(.range) {
      unit = .range
    } else {
      return nil
    }
    guard take(.between) else { return WindowFrame(unit: unit, start: try parseFrameBound(), end: .currentRow) }
    let start = try parseFrameBound()
    try expect(.and, "and the end of the frame")
    return WindowFrame(unit: unit, start: start, end: try parseFrameBound())
  }

  /// grammar: frameBound
  private mutating func parseFrameBound() throws(SyntaxError) -> WindowFrame.Bound {
    if take(.current, .row) { return .currentRow }
    if take(.unbounded, .preceding) { return .unboundedPreceding }
    if take(.unbounded, .following) { return .unboundedFollowing }
    let distance = try parsePostfix(try parsePrimary())
    if take(.preceding) { return .preceding(distance) }
    if take(.following) { return .following(distance) }
    throw expected("`preceding` or `following`")
  }
}
