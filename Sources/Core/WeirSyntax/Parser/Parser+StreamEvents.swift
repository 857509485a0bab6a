// `create stream` with a trigger that is apart from the query.
extension Parser {
  private static let eventWords: Set<Keyword> = [
    .period, .interval, .sliding, .session, .stateWindow, .eventWindow, .countWindow, .window,
  ]

  func startsStreamEvent() -> Bool { Self.eventWords.contains(current.keyword) }

  /// `interval(5m) sliding(5m) from t partition by tbname stream_options(…) notify(…)`
  ///
  /// grammar: streamEvent
  mutating func parseStreamEvent() throws(SyntaxError) -> StreamEvent {
    let layers = isAt(.window) ? try parseLayers() : []
    var event = StreamEvent(layers.isEmpty ? try parseEventKind() : layers[layers.count - 1].kind)
    event.layers = layers
    while true {
      switch current.keyword {
      case .from:
        advance()
        event.table = try parseQualifiedName("the name of the table whose rows trigger the stream")
      case .partition:
        advance()
        try expect(.by)
        event.partition = [try parseEventKey()]
        while take(.comma) { event.partition.append(try parseEventKey()) }
      case .streamOptions: event.options = try parseEventOptions()
      case .notify: event.notice = try parseNotice()
      default:
        guard text(current).lowercased() == "rollup" else { return event }
        throw SyntaxError("Weir does not have TDengine's `rollup by`", at: span(current))
      }
    }
  }

  /// `tbname`, `street + 10`. A word that another word follows is a name, even if it is a keyword or a function.
  ///
  /// grammar: eventKey
  private mutating func parseEventKey() throws(SyntaxError) -> Expression {
    if current.kind == .identifier, identifierHere() != nil, !isAt(.case),
      [.identifier, .comma].contains(peek(1).kind), !isOperatorWord(1)
    {
      let name = try parseIdentifier("a tag or `tbname`")
      return Expression(.name(Name(name.text)), span: name.span)
    }
    let saved = mode
    enterQuery()
    defer { mode = saved }
    return try parseExpression()
  }

  /// `window (state_window(lot) extend(1) as outer, count_window(2, 1))`
  ///
  /// grammar: layers
  private mutating func parseLayers() throws(SyntaxError) -> [StreamEvent.Layer] {
    advance()
    let opening = try expect(.leftParenthesis, "and the nested windows")
    let saved = mode
    enterBracket()
    defer { mode = saved }
    var layers: [StreamEvent.Layer] = []
    repeat {
      guard startsStreamEvent(), !isAt(.window) else { throw expected("a window or `sliding`") }
      let start = current.start
      let kind = try parseEventKind()
      let name = take(.as) ? try parseIdentifier("a name for the window") : nil
      layers.append(StreamEvent.Layer(kind: kind, name: name, span: span(from: start)))
    } while take(.comma)
    try expectClosing(.rightParenthesis, for: opening)
    return layers
  }

  /// grammar: eventKind
  private mutating func parseEventKind() throws(SyntaxError) -> StreamEvent.Kind {
    if isAt(.period) || isAt(.sliding) {
      let isPeriod = isAt(.period)
      let arguments = try parseClauseArguments(1...2)
      let offset = arguments.count > 1 ? arguments[1] : nil
      return isPeriod ? .period(arguments[0], offset: offset) : .sliding(arguments[0], offset: offset)
    }
    var query = SelectStatement()
    repeat {
      if isAt(.sliding) { try parseSliding(&query, takesOffset: true) } else { try parseWindowClause(&query) }
    } while [.sliding, .extend, .zerothState, .trueFor].contains(current.keyword)
    guard let window = query.window else { throw expected("a window") }
    return .window(window, query.trueFor)
  }

  /// `stream_options(watermark(10s) | ignore_disorder)`, `notify_options(notify_history)`
  ///
  /// grammar: eventOptions
  private mutating func parseEventOptions() throws(SyntaxError) -> [StreamEvent.Option] {
    advance()
    let opening = try expect(.leftParenthesis)
    let saved = mode
    enterBracket()
    defer { mode = saved }
    var options: [StreamEvent.Option] = []
    repeat {
      let name = try parseIdentifier("an option")
      let arguments = isAt(.leftParenthesis) ? try parseElements(closing: .rightParenthesis) : []
      options.append(StreamEvent.Option(name: name, arguments: arguments.compactMap { $0 }))
    } while take(.bitOr)
    try expectClosing(.rightParenthesis, for: opening)
    return options
  }

  /// `notify('ws://…') [on (window_close)] [where e] [notify_options(…)]`
  ///
  /// grammar: notice
  private mutating func parseNotice() throws(SyntaxError) -> StreamNotice {
    var notice = StreamNotice(addresses: try parseClauseArguments(1...100))
    if take(.on) {
      guard isAt(.leftParenthesis) else { throw expected("`(` and events") }
      notice.events = try parseParentheses()
    }
    if take(.where) { notice.condition = try parseExpression() }
    if isAt(.notifyOptions) { notice.options = try parseEventOptions() }
    return notice
  }

  /// Whether `%%trows`, `%%tbname` or `%%1` stands here.
  func isPlaceholder() -> Bool {
    guard mode.isQuery, isAt(.modulo), peek(1).kind == .modulo, isAdjacent(peek(1)), isAdjacent(peek(2)) else {
      return false
    }
    return peek(2).kind == .identifier || peek(2).kind == .number
  }

  /// A name for something that the trigger of a stream knows.
  ///
  /// grammar: placeholder
  mutating func parsePlaceholder() -> Expression {
    let start = advance().start
    advance()
    let name = "%%" + text(advance()).lowercased()
    return Expression(.name(Name(name)), span: span(from: start))
  }
}
