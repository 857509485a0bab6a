extension Parser {
  /// `create stream [if not exists] s [options] into t [(columns)] [tags (…)] [subtable(e)] as select …`
  ///
  /// grammar: createStream
  mutating func parseCreateStream(from start: UInt32) throws(SyntaxError) -> CreateStreamStatement {
    advance()
    beginStoredDefinition()
    let ifNotExists = takeIfNotExists()
    let name = try parseStreamName()
    var statement = CreateStreamStatement(ifNotExists: ifNotExists, name: name.last)
    (statement.database, statement.legacy) = (name.qualifiers.last, options.legacy.ofStatement)
    if startsStreamEvent() {
      statement.event = try parseStreamEvent()
    } else {
      statement.options = try parseStreamOptions()
      guard isAt(.into) else { throw expected("`into` and the stream's target") }
    }
    if take(.into) {
      statement.target = try parseQualifiedName("the target's name")
      try parseStreamTarget(&statement)
    }
    if statement.event == nil || isAt(.as) {
      try expect(.as, "and the stream's query")
      statement.query = isAt(.leftParenthesis) ? try parseSubquery() : try parseQuery()
    }
    if isAt(.notify) {
      throw SyntaxError(
        "`notify` must come before `into` and needs a window clause before `from`", at: span(current))
    }
    statement.span = span(from: start)
    return statement
  }

  /// `s`, `db.s`
  mutating func parseStreamName() throws(SyntaxError) -> QualifiedName { try parseQualifiedName("the stream's name") }

  /// `explain create stream …`
  ///
  /// grammar: streamControl
  mutating func parseExplainedStream() throws(SyntaxError) -> Statement.Kind {
    advance()
    let start = current.start
    advance()
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    var statement = try parseCreateStream(from: start)
    statement.isExplained = true
    return .createStream(statement)
  }

  /// The columns, `tags (…)` and `subtable(e)`, in any order.
  private mutating func parseStreamTarget(_ statement: inout CreateStreamStatement) throws(SyntaxError) {
    while true {
      if isAt(.tags) {
        advance()
        statement.tags = try parseStreamTags()
      } else if isAt(.leftParenthesis), statement.columns.isEmpty {
        statement.columns = try parseStreamColumns()
      } else if isAt(.subtable) || isAt(.outputSubtable) {
        advance()
        guard isAt(.leftParenthesis) else { throw expected("`(` and the subtable's name") }
        statement.subtable = try parseParentheses()
      } else if statement.event != nil, text(current).lowercased() == "nodelay_create_subtable" {
        advance()
        statement.createsChildren = true
      } else {
        return
      }
    }
  }

  /// grammar: streamOptions
  private mutating func parseStreamOptions() throws(SyntaxError) -> [StreamOption] {
    var options: [StreamOption] = []
    while let option = try parseStreamOption() { options.append(option) }
    return options
  }

  /// grammar: streamOption
  private mutating func parseStreamOption() throws(SyntaxError) -> StreamOption? {
    let start = current.start
    let kind: StreamOption.Kind
    switch current.keyword {
    case .trigger:
      advance()
      kind = .trigger(try parseTrigger())
    case .watermark: kind = .watermark(try parseOptionNumber())
    case .ignore where isNext(.expired):
      advance()
      kind = .ignoreExpired(try parseOptionNumber())
    case .ignore where isNext(.update):
      advance()
      kind = .ignoreUpdate(try parseOptionNumber())
    case .fillHistory:
      kind = .fillHistory(try parseOptionNumber())
      // The history is there when the statement ends, with this word and without.
      if text(current).lowercased() == "async" { advance() }
    case .deleteMark: kind = .deleteMark(try parseOptionNumber())
    case .into: return nil
    default: throw expected("a stream option or `into`")
    }
    return StreamOption(kind, span: span(from: start))
  }

  /// The number or duration behind an option's last word.
  private mutating func parseOptionNumber() throws(SyntaxError) -> Expression {
    advance()
    // The stored text of a stream has plain variables in the places of its parameters.
    if current.flags.contains(.parameter) || text(current).hasPrefix(ScriptParameters.columnName(of: "?")) {
      return try parsePrimary()
    }
    guard startsConstant() else { throw expected("a number or duration") }
    let start = current.start
    return Expression(.constant(try parseConstant()), span: span(from: start))
  }

  /// grammar: trigger
  private mutating func parseTrigger() throws(SyntaxError) -> StreamTrigger {
    switch current.keyword {
    case .atOnce:
      advance()
      return .atOnce
    case .windowClose:
      advance()
      return .windowClose
    case .maxDelay: return .maxDelay(try parseOptionNumber())
    case .forceWindowClose:
      advance()
      return .forceWindowClose
    case .continuousWindowClose:
      advance()
      // Changed rows count at once here, so there is nothing to do again after a while.
      if isAt(.recalculate) { _ = try parseOptionNumber() }
      return .continuousWindowClose
    default:
      throw expected("`at_once`, `window_close`, `max_delay`, `force_window_close` or `continuous_window_close`")
    }
  }

  /// `(ts, a primary key, b)`
  ///
  /// grammar: streamColumns
  private mutating func parseStreamColumns() throws(SyntaxError) -> [StreamColumn] {
    let opening = advance()
    let saved = mode
    enterBracket()
    defer { mode = saved }
    var columns: [StreamColumn] = []
    repeat {
      let name = try parseIdentifier("a column's name")
      columns.append(StreamColumn(name: name, isKey: take(.primary, .key) || take(.composite, .key)))
    } while take(.comma)
    try expectClosing(.rightParenthesis, for: opening)
    return columns
  }

  /// `(tag [type [comment '…']] [as e], …)`
  ///
  /// grammar: streamTags
  private mutating func parseStreamTags() throws(SyntaxError) -> [StreamTag] {
    let opening = try expect(.leftParenthesis, "and the tags")
    let saved = mode
    enterBracket()
    defer { mode = saved }
    var tags: [StreamTag] = []
    repeat {
      let name = try parseIdentifier("a tag's name")
      let type = isAt(.identifier) ? try parseTypeName() : nil
      let comment = take(.comment) ? try parseIdentifier("a comment in quotes").text : nil
      let value = take(.as) ? try parseExpression() : nil
      tags.append(StreamTag(name: name, type: type, comment: comment, value: value))
    } while take(.comma)
    try expectClosing(.rightParenthesis, for: opening)
    return tags
  }

  /// `pause stream [if exists] s`, `resume stream [if exists] [ignore untreated] s`
  ///
  /// grammar: streamControl
  mutating func parseStreamControl() throws(SyntaxError) -> StreamControl {
    advance()
    advance()
    let ifExists = take(.if, .exists)
    let ignoreUntreated = take(.ignore, .untreated)
    return StreamControl(ifExists: ifExists, ignoreUntreated: ignoreUntreated, name: try parseStreamName())
  }

  /// `recalculate stream s from a [to b]`
  ///
  /// grammar: recalculateStream
  mutating func parseRecalculation() throws(SyntaxError) -> RecalculateStreamStatement {
    advance()
    advance()
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    let name = try parseStreamName()
    try expect(.from, "and a time")
    let start = try parsePostfix(try parsePrimary())
    let end = take(.to) ? try parsePostfix(try parsePrimary()) : nil
    return RecalculateStreamStatement(name: name, start: start, end: end)
  }
}
