extension Parser {
  /// The words that make `show` a statement.
  static let showWords: Set<Keyword> = [
    .databases, .tables, .stables, .streams, .create, .tags, .table, .vgroups, .users, .dnodes, .topics, .views,
    .functions,
    .variables, .clusters, .child, .normal, .topLevelSystem, .cluster, .mnodes, .snodes, .queries, .connections,
    .indexes, .alive, .user, .local,
  ]

  func startsShow() -> Bool {
    if endsLine(peek(1)) { return false }
    // A database may be called like a list: `show accounts.tables`.
    if isShowWord(peek(1)), peek(2).kind != .dot { return !isFollowedByOperator(2) }
    return (isName(peek(1)) || peek(1).kind == .closedWord) && peek(2).kind == .dot
      && isShowWord(peek(3))
      && (endsLine(peek(4)) || isNext(.like, 4) || peek(4).kind == .rightBrace)
  }

  /// The further lists of TDengine's `show`. Running the statement reports those that Weir lacks.
  private static let otherShowWords: Set<String> = [
    "accounts", "anodes", "apps", "arbgroups", "bnodes", "compacts", "consumers", "disk_info", "encryptions", "grants",
    "licences", "mounts", "qnodes", "rsmas", "scans", "scores", "subscriptions", "transactions", "tsmas", "vnodes",
    "xnodes",
  ]

  private func isShowWord(_ token: Token) -> Bool {
    if Self.showWords.contains(token.keyword) || token.keyword == .vtables || token.keyword == .vtable { return true }
    return token.kind == .identifier && Self.otherShowWords.contains(text(token).lowercased()) && isUnknown(text(token))
  }

  private func isFollowedByOperator(_ distance: Int) -> Bool {
    switch peek(distance).kind {
    case .assign, .dot, .leftParenthesis, .leftBracket: true
    default: false
    }
  }

  /// `show tables`, `show db.tables`, `show create table t`, `show tags from t`
  ///
  /// grammar: show
  mutating func parseShow() throws(SyntaxError) -> ShowStatement {
    advance()
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    var statement = ShowStatement(words: [])
    if isName(current) || isAt(.closedWord), peek(1).kind == .dot, !endsLine(peek(1)) {
      statement.names.append(QualifiedName(parts: [try parseIdentifier("a database's name")]))
      advance()
    }
    while isAt(.identifier) || isAt(.closedWord) && peek(1).kind == .dot, !endsLine(current) || statement.words.isEmpty
    {
      try parseShowPart(&statement)
    }
    if identifierHere() != nil, !endsLine(current) {
      try requireSQL(statement.words.first == "create")
      statement.names.append(try parseQualifiedName("a name"))
    }
    return statement
  }

  private mutating func parseShowPart(_ statement: inout ShowStatement) throws(SyntaxError) {
    let isLast = statement.words.first == "create" && statement.words.count == 2
    if isName(current) || isAt(.closedWord), peek(1).kind == .dot, !isLast {
      statement.names.append(QualifiedName(parts: [try parseIdentifier("a database's name")]))
      advance()
    } else if take(.from) || take(.for) || isLast {
      statement.names.append(try parseQualifiedName("a name"))
    } else if take(.like) {
      statement.pattern = try parseExpression()
    } else {
      try requireSQL(current.keyword != .none || isShowWord(current) || text(current).lowercased() == "privileges")
      statement.words.append(text(advance()).lowercased())
      guard statement.words == ["table", "tags"], !isNext(.from, 0), !endsLine(current) else { return }
      repeat { statement.columns.append(try parseIdentifier("a tag's name")) } while take(.comma)
    }
  }

  /// `describe t`, `desc db.t`
  ///
  /// grammar: describe
  mutating func parseDescribe() throws(SyntaxError) -> QualifiedName {
    advance()
    return try parseQualifiedName("a table's name")
  }
}
