// Statements of TDengine's shell, and the rules by which a time-series statement goes on over several lines.
extension Parser {
  private func isPath(_ token: Token) -> Bool {
    token.flags.contains(.path) || token.kind == .singleQuoted || token.kind == .doubleQuoted
  }

  /// A call of a built-in function whose last argument is the path at the current token.
  private mutating func parseFileCall(_ function: String, _ arguments: [Expression], from start: UInt32) -> Expression {
    let token = advance()
    let path = Expression(.constant(.string(StringLiteral(content(token), style: .double))), span: span(token))
    let name = Expression(.name(Name(function, isFunction: true)), span: span(token))
    return Expression(.call(name, (arguments + [path]).map { Argument(value: $0) }), span: span(from: start))
  }

  func startsSource() -> Bool {
    isAt(.source) && !endsLine(peek(1)) && isPath(peek(1)) && endsLine(peek(2))
      && (peek(1).flags.contains(.path) || isUnknown(text(current)))
  }

  /// `source more.sql` is `run("more.sql")`.
  ///
  /// grammar: source
  mutating func parseSource() -> Expression { parseFileCall("run", [], from: advance().start) }

  /// Whether `>> 'file'` ends a query here. A single letter in quotes is a CHAR, by which bits are shifted.
  func startsExport() -> Bool {
    isAt(.shiftRight) && isPath(peek(1)) && peek(1).end - peek(1).start > 3
      && (endsLine(peek(2)) || peek(2).kind == .rightBrace)
  }

  /// `select … >> 'rows.csv'` is `saveText(select …, "rows.csv")`.
  ///
  /// grammar: export
  mutating func parseExport(of query: Expression) -> Expression {
    guard startsExport(), case .select(var select) = query.kind else { return query }
    advance()
    select.isExported = true
    return parseFileCall("saveText", [Expression(.select(select), span: query.span)], from: query.span.start)
  }

  func startsKill() -> Bool {
    isAt(.identifier) && peek(1).kind == .identifier && !endsLine(peek(1)) && !endsLine(peek(2))
      && [.singleQuoted, .doubleQuoted].contains(peek(2).kind) && text(current).lowercased() == "kill"
      && text(peek(1)).lowercased() == "query"
  }

  /// `kill query 'id'` is `cancelConsoleJob("id")`.
  ///
  /// grammar: kill
  mutating func parseKill() -> Expression {
    let start = advance().start
    advance()
    return parseFileCall("cancelConsoleJob", [], from: start)
  }

  /// `set timezone 'Asia/Shanghai'`
  ///
  /// grammar: timeZone
  mutating func parseTimeZone() throws(SyntaxError) -> Statement.Kind {
    advance()
    advance()
    return .setTimeZone(try parseIdentifier("the name of a time zone in quotes"))
  }

  func startsDisplayWidth() -> Bool {
    peek(1).kind == .identifier && peek(2).kind == .number && !endsLine(peek(1)) && !endsLine(peek(2))
      && text(peek(1)).lowercased() == "max_binary_display_width"
  }

  /// `set max_binary_display_width 60`
  ///
  /// grammar: displayWidth
  mutating func parseDisplayWidth() -> Statement.Kind {
    advance()
    advance()
    return .setDisplayWidth(text(advance()))
  }

  /// `reset query cache`
  ///
  /// grammar: cacheReset
  mutating func parseCacheReset() -> Statement.Kind {
    _ = take(.reset, .query, .cache)
    return .resetQueryCache
  }

  /// `tsma a on t function(avg(v)) interval(1m)`, `recursive tsma b on a interval(1h)`
  ///
  /// grammar: createTSMA
  mutating func parseCreateTSMA() throws(SyntaxError) -> CreateNamedStatement {
    let isRecursive = take(.recursive)
    try expect(.tsma)
    let ifNotExists = takeIfNotExists()
    let name = try parseQualifiedName("a name")
    var statement = CreateNamedStatement(
      kind: isRecursive ? "recursive tsma" : "tsma", ifNotExists: ifNotExists, name: name)
    try expect(.on, "and a table")
    statement.table = try parseQualifiedName("a table's name")
    for word: Keyword in isRecursive ? [.interval] : [.function, .interval] {
      guard isAt(word), peek(1).kind == .leftParenthesis else { throw expected("`\(word.rawValue)(…)`") }
      let token = advance()
      let members = Expression(.tuple(try parseElements(closing: .rightParenthesis)), span: span(from: token.start))
      statement.options.append(Argument(keyword: Identifier(word.rawValue, span: span(token)), value: members))
    }
    return statement
  }

  // MARK: Several lines

  private static let seriesOptions: Set<String> = [
    "blocks", "buffer", "cache", "cachelast", "cachemodel", "cachesize", "comment", "comp", "days", "delete_mark",
    "dnodes", "duration", "encrypt_algorithm", "fsync", "keep", "keep_time_offset", "max_delay", "maxrows", "minrows",
    "pages", "pagesize", "precision", "quorum", "replica", "retentions", "rollup", "single_stable", "sma", "strict",
    "stt_trigger", "table_prefix", "table_suffix", "tsdb_pagesize", "ttl", "vgroups", "virtual", "wal", "watermark",
  ]

  /// The operators of time-series statements that are no keywords.
  static let seriesOperators: Set<String> = ["match", "nmatch", "regexp", "contains"]

  /// Whether a word is an option of a time-series database or table.
  static func isSeriesOption(_ word: String) -> Bool {
    let word = word.lowercased()
    return seriesOptions.contains(word) || ["wal_", "s3_", "ss_", "compact_"].contains(where: word.hasPrefix)
  }

  /// Whether a word option stands here: on the line of its statement, or with its value on a line of its own.
  func startsWordOption() -> Bool {
    guard isAt(.identifier) else { return false }
    guard endsLine(current) else { return true }
    guard !options.legacy.endsOptionsAtLineEnd, Self.isSeriesOption(text(current)), !endsLine(peek(1)) else {
      return false
    }
    let takesList = isAt(.rollup) || text(current).lowercased() == "sma"
    return takesList ? current.flags.contains(.timeSeries) && peek(1).kind == .leftParenthesis : startsConstant(1)
  }

  /// Whether the operator at the start of a line continues a time-series statement. In the script language these
  /// tokens may begin a statement.
  func continuesTimeSeries(_ token: Token) -> Bool {
    guard token.flags.contains(.timeSeries) else { return false }
    switch token.kind {
    case .subtract, .modulo, .less, .assign, .bitOr, .ratio: return true
    case .bitAnd: return peek(2).kind != .assign || peek(1).hasBlankBefore
    case .identifier: return Self.seriesOperators.contains(text(token).lowercased()) && startsConstant(1)
    default: return false
    }
  }

  /// Whether the prompt waits for a `;` or an empty line after a statement that ends the text.
  func awaitsSemicolon(_ statement: Statement) -> Bool {
    guard tokens[index - 1].flags.contains(.timeSeries) else { return false }
    switch statement.kind {
    case .createStream: return true
    case .createNamed(let create): return create.query != nil
    case .expression(let expression):
      if case .select(let query) = expression.kind, !query.isExec, query.source != nil { return true }
      fallthrough
    default: return source.bytes[statement.span.range].contains(UInt8(ascii: "\n"))
    }
  }
}
