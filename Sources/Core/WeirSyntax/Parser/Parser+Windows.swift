extension Parser {
  /// `partition by e [[as] alias], …`
  ///
  /// grammar: partition
  mutating func parsePartition() throws(SyntaxError) -> [SelectItem] {
    advance()
    try expect(.by)
    return try parseSelectItems()
  }

  /// The clauses of time-series queries that look like calls.
  ///
  /// grammar: windowClause
  mutating func parseWindowClause(_ query: inout SelectStatement) throws(SyntaxError) {
    let word = current
    switch word.keyword {
    case .interval: query.window = try parseInterval()
    case .sliding: try parseSliding(&query)
    case .session: query.window = try parseSession()
    case .stateWindow: query.window = try parseStateWindow()
    case .extend, .zerothState: try parseStateOption(&query)
    case .trueFor: query.trueFor = try parseTrueFor()
    case .eventWindow: query.window = try parseEventWindow()
    case .countWindow: query.window = try parseCountWindow()
    case .externalWindow: query.window = try parseExternalWindow()
    case .fill: query.fill = try parseFill()
    case .surround: try parseSurround(&query)
    case .range: query.range = try parseClauseArguments(1...2)
    case .every: query.every = try parseOneArgument()
    default: throw expected("a clause")
    }
  }

  /// The arguments behind a clause word; their number is checked here.
  mutating func parseClauseArguments(_ counts: ClosedRange<Int>) throws(SyntaxError) -> [Expression] {
    let word = advance()
    let elements = try parseElements(closing: .rightParenthesis)
    var result: [Expression] = []
    for element in elements {
      guard let element else { throw SyntaxError("an argument is missing", at: span(from: word.start)) }
      result.append(element)
    }
    guard counts.contains(result.count) else {
      let range = counts.upperBound == Self.argumentsMax ? " or more" : " to \(counts.upperBound)"
      let wanted = "\(counts.lowerBound)" + (counts.count == 1 ? "" : range)
      throw SyntaxError("`\(text(word))` takes \(wanted) arguments, got \(result.count)", at: span(from: word.start))
    }
    return result
  }

  private static let argumentsMax = 4096

  private mutating func parseOneArgument() throws(SyntaxError) -> Expression {
    try parseClauseArguments(1...1)[0]
  }

  /// `interval(length [, offset])`
  ///
  /// grammar: interval
  private mutating func parseInterval() throws(SyntaxError) -> WindowClause {
    let arguments = try parseClauseArguments(1...2)
    return .interval(length: arguments[0], offset: arguments.count > 1 ? arguments[1] : nil, sliding: nil)
  }

  /// `sliding(step)`, behind `interval`. In the trigger of a stream the offset may stand here: `sliding(step, offset)`.
  ///
  /// grammar: sliding
  mutating func parseSliding(_ query: inout SelectStatement, takesOffset: Bool = false) throws(SyntaxError) {
    let place = span(current)
    guard case .interval(let length, let offset, nil) = query.window else {
      throw SyntaxError("`sliding` must follow `interval(…)`", at: place)
    }
    let arguments = try parseClauseArguments(1...(takesOffset ? 2 : 1))
    guard arguments.count == 1 || offset == nil else {
      throw SyntaxError("the offset stands in `interval` or in `sliding`, not in both", at: arguments[1].span)
    }
    query.window = .interval(length: length, offset: offset ?? arguments.dropFirst().first, sliding: arguments[0])
  }

  /// grammar: session
  private mutating func parseSession() throws(SyntaxError) -> WindowClause {
    let arguments = try parseClauseArguments(2...2)
    return .session(arguments[0], tolerance: arguments[1])
  }

  /// `state_window(a, b)`; in an older form constants behind the states say what `extend` and `zeroth_state` do.
  ///
  /// grammar: stateWindow
  private mutating func parseStateWindow() throws(SyntaxError) -> WindowClause {
    let arguments = try parseClauseArguments(1...Self.argumentsMax)
    let states = arguments.prefix(1) + arguments.dropFirst().prefix { !$0.isConstant }
    let rest = arguments.dropFirst(states.count)
    return .state(Array(states), extend: rest.first, zeroth: Array(rest.dropFirst()))
  }

  /// `extend(1)`, `zeroth_state(0)`, behind `state_window`.
  private mutating func parseStateOption(_ query: inout SelectStatement) throws(SyntaxError) {
    guard case .state(let states, let extend, let zeroth) = query.window else {
      throw SyntaxError("`\(text(current))` must follow `state_window(…)`", at: span(current))
    }
    if isAt(.extend) {
      query.window = .state(states, extend: try parseOneArgument(), zeroth: zeroth)
    } else {
      query.window = .state(states, extend: extend, zeroth: try parseClauseArguments(1...Self.argumentsMax))
    }
  }

  /// `true_for(3s)`, `true_for(count 100)`, `true_for(3s or count 100)`, `true_for(3s, start(count 2), end(1s))`
  ///
  /// grammar: trueFor
  private mutating func parseTrueFor() throws(SyntaxError) -> TrueForClause {
    advance()
    let opening = try expect(.leftParenthesis)
    let saved = mode
    enterBracket()
    defer { mode = saved }
    var clause = TrueForClause()
    repeat {
      let word = current
      let isStreak = take(.start) || take(.end)
      let part: WritableKeyPath<TrueForClause, TrueForClause.Limit?> =
        !isStreak ? \.window : word.keyword == .start ? \.start : \.end
      guard clause[keyPath: part] == nil else { throw SyntaxError("`true_for` has this part already", at: span(word)) }
      let inner = isStreak ? try expect(.leftParenthesis) : nil
      clause[keyPath: part] = try parseTrueForLimit()
      if let inner { try expectClosing(.rightParenthesis, for: inner) }
    } while take(.comma)
    try expectClosing(.rightParenthesis, for: opening)
    return clause
  }

  /// grammar: trueForLimit
  private mutating func parseTrueForLimit() throws(SyntaxError) -> TrueForClause.Limit {
    var limit = TrueForClause.Limit()
    if !isAt(.count) {
      let start = current.start
      if current.flags.contains(.parameter) || text(current).hasPrefix(ScriptParameters.columnName(of: "?")) {
        limit.length = try parsePrimary()
      } else {
        guard startsConstant() else { throw expected("a length of time or `count`") }
        limit.length = Expression(.constant(try parseConstant()), span: span(from: start))
      }
      limit.isEither = isAt(.or)
    }
    if limit.length == nil || take(.and) || take(.or) {
      try expect(.count, "and a number of rows")
      limit.count = try parseOperand()
    }
    return limit
  }

  /// `surround(10s, 0)`, behind `fill`.
  ///
  /// grammar: surround
  private mutating func parseSurround(_ query: inout SelectStatement) throws(SyntaxError) {
    guard query.fill != nil else { throw SyntaxError("`surround` must follow `fill(…)`", at: span(current)) }
    query.fill?.surround = try parseClauseArguments(1...Self.argumentsMax)
  }

  /// `event_window start with a end with b`
  ///
  /// grammar: eventWindow
  private mutating func parseEventWindow() throws(SyntaxError) -> WindowClause {
    advance()
    let saved = mode
    defer { mode = saved }
    // Streams have the conditions in parentheses.
    let opening = isAt(.leftParenthesis) ? advance() : nil
    if opening != nil { enterBracket() }
    let inner = mode
    try expect(.start, "after `event_window`")
    try expect(.with, "after `start`")
    mode.isCase = true
    let start = try parseExpression()
    var end = Expression(.constant(.bool(false)), span: start.span)
    // A window with several start conditions also ends when none of them holds.
    let hasSeveralStarts = if case .tuple(let starts) = start.kind { starts.count > 1 } else { false }
    if opening != nil, isAt(.rightParenthesis), !hasSeveralStarts {
      // The window of a trigger ends when its only start condition does not hold.
      let isFalse = Expression(.unary(.not, start), span: start.span)
      let isNull = Expression(.isNull(start, isNegated: false), span: start.span)
      end = Expression(.binary(.or, isFalse, isNull), span: start.span)
    } else if isAt(.end) || !hasSeveralStarts {
      try expect(.end, "and when the window ends")
      try expect(.with, "after `end`")
      mode = inner
      end = try parseExpression()
    }
    if let opening { try expectClosing(.rightParenthesis, for: opening) }
    return .event(start: start, end: end)
  }

  /// grammar: countWindow
  private mutating func parseCountWindow() throws(SyntaxError) -> WindowClause {
    let arguments = try parseClauseArguments(1...Self.argumentsMax)
    let sliding = arguments.dropFirst().first.flatMap { $0.isConstant ? $0 : nil }
    return .count(arguments[0], sliding: sliding, columns: Array(arguments.dropFirst(sliding == nil ? 1 : 2)))
  }

  /// `external_window ((select start, end, …) w)`
  ///
  /// grammar: externalWindow
  private mutating func parseExternalWindow() throws(SyntaxError) -> WindowClause {
    advance()
    let opening = try expect(.leftParenthesis)
    let saved = mode
    enterBracket()
    defer { mode = saved }
    let query = try parseSubquery()
    _ = take(.as)
    let name = try parseIdentifier("a name for the windows")
    try expectClosing(.rightParenthesis, for: opening)
    return .external(query, name: name)
  }

  /// `fill(prev)`, `fill(value, 1, 2)`
  ///
  /// grammar: fill
  private mutating func parseFill() throws(SyntaxError) -> FillClause {
    advance()
    let opening = try expect(.leftParenthesis)
    let saved = mode
    enterBracket()
    defer { mode = saved }
    let word = current
    guard word.kind == .identifier, let fill = FillClause.Mode(rawValue: text(word).lowercased()) else {
      let modes = FillClause.Mode.allCases.map { "`\($0.rawValue)`" }.joined(separator: ", ")
      throw expected("how to fill: \(modes)")
    }
    advance()
    var values: [Expression] = []
    while take(.comma) { values.append(try parseExpression()) }
    try expectClosing(.rightParenthesis, for: opening)
    return FillClause(mode: fill, values: values)
  }
}

extension Expression {
  fileprivate var isConstant: Bool { if case .constant = kind { true } else { false } }
}
