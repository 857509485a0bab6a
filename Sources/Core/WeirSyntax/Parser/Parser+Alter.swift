extension Parser {
  /// `alter table t …`
  ///
  /// grammar: alter
  mutating func parseAlter() throws(SyntaxError) -> AlterTableStatement {
    advance()
    let isVirtual = advance().keyword == .vtable
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    let table = try parseQualifiedName("the table's name")
    var changes = [try parseChange()]
    while isAt(.comma) {
      advance()
      changes.append(try parseChange())
    }
    for change in changes where !isVirtual {
      switch change {
      case .addColumns(let columns): try refuseSources(columns)
      case .modifyColumn(let column), .addTag(let column), .modifyTag(let column): try refuseSources([column])
      default: break
      }
    }
    var statement = AlterTableStatement(table: table, changes: changes)
    statement.isVirtual = isVirtual
    guard changes.count == 1, case .setTags = changes[0] else { return statement }
    while startsTagClause() {
      statement.furtherTags.append((try parseQualifiedName("a table's name"), try parseTagSettings()))
    }
    return statement
  }

  /// Whether `t set tag` or `d.t set tag` begins `distance` ahead.
  func startsTagClause(_ distance: Int = 0) -> Bool {
    let end = distance + (peek(distance + 1).kind == .dot ? 3 : 1)
    return isNext(.set, end) && isNext(.tag, end + 1) && (isName(peek(distance)) || peek(distance).kind == .closedWord)
  }

  func startsTagUpdate() -> Bool { isNext(.table) && isNext(.using, 2) && startsTagClause(3) }

  /// `alter table using s set tag g = 1 [where …]`
  ///
  /// grammar: tagUpdate
  mutating func parseTagUpdate() throws(SyntaxError) -> UpdateStatement {
    let first = index
    for _ in 0..<3 { advance() }
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    let table = try parseTableReference()
    var update = UpdateStatement(
      table: table, settings: try parseTagSettings(), source: nil, conditions: [], grouping: nil)
    update.setsTags = true
    if isAt(.where) { update.conditions = try parseConditions() }
    try endChange(from: first, changesAllRows: update.conditions.isEmpty)
    return update
  }

  /// `alter database d keep 10`, `flush database d`, `trim database d`, `compact database d`
  ///
  /// grammar: maintenance
  mutating func parseMaintenance() throws(SyntaxError) -> MaintenanceStatement {
    let work = MaintenanceStatement.Work(rawValue: advance().keyword.rawValue) ?? .alter
    advance()
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    let name = try parseIdentifier("the database's name")
    return MaintenanceStatement(work: work, database: name, options: try parseOptions())
  }

  /// `create snode on dnode 1`, `drop snode on dnode 1`, from `snode` on or before it.
  ///
  /// grammar: nodePlacement
  mutating func parseNodePlacement() throws(SyntaxError) -> Bool {
    let isDropped = take(.drop)
    advance()
    try expect(.on, "and a `dnode`")
    try expect(.dnode, "and its number")
    _ = try parseConstant()
    return !isDropped
  }

  /// grammar: alteration
  private mutating func parseChange() throws(SyntaxError) -> AlterTableStatement.Change {
    if isAt(Keyword.add) || isAt(.drop) { try refuseInheritance(1) }
    switch current.keyword {
    case .add: return try parseAdd()
    case .alter where isNext(.column): return try parseSourceChange()
    case .drop: return try parseDropPart()
    case .rename: return try parseRename()
    case .modify: return try parseModify()
    case .set where isNext(.tag): return .setTags(try parseTagSettings())
    default:
      let options = try parseOptions()
      if options.isEmpty { throw expected("`add`, `drop`, `rename`, `modify` or `set tag`") }
      return .options(options)
    }
  }

  /// `add [column] c type, …`, `add tag g type`
  private mutating func parseAdd() throws(SyntaxError) -> AlterTableStatement.Change {
    advance()
    if isAt(.tag), isName(peek(1)) || peek(1).kind == .closedWord, !endsLine(peek(2)) {
      advance()
      return .addTag(try parseColumnDefinition())
    }
    if isAt(.column), isName(peek(1)) || peek(1).kind == .closedWord { advance() }
    if isAt(.leftParenthesis) { return .addColumns(try parseColumnDefinitions()) }
    var columns = [try parseColumnDefinition()]
    while isAt(.comma), !isChangeWord(1) {
      advance()
      columns.append(try parseColumnDefinition())
    }
    return .addColumns(columns)
  }

  private func isChangeWord(_ distance: Int) -> Bool {
    [.add, .drop, .rename, .modify].contains(peek(distance).keyword) && peek(distance + 2).kind == .identifier
  }

  /// Whether a word is the beginning of the next change, and no name: something follows it.
  private func startsChange(_ distance: Int) -> Bool {
    [.add, .drop, .rename, .modify].contains(peek(distance).keyword) && !endsLine(peek(distance + 1))
      && peek(distance + 1).kind != .comma
  }

  /// `drop [column] c, …`, `drop tag g`
  private mutating func parseDropPart() throws(SyntaxError) -> AlterTableStatement.Change {
    advance()
    if isAt(.tag), !endsLine(peek(1)) {
      advance()
      return .dropTag(try parseIdentifier("a tag's name"))
    }
    if isAt(.column), !endsLine(peek(1)) { advance() }
    var names = [try parseIdentifier("a column's name")]
    while isAt(.comma), !startsChange(1) {
      advance()
      names.append(try parseIdentifier("a column's name"))
    }
    return .dropColumns(names)
  }

  /// `rename [column] a to b`, `rename tag a b`
  private mutating func parseRename() throws(SyntaxError) -> AlterTableStatement.Change {
    advance()
    let isTag = isAt(.tag) && !isNext(.to) && take(.tag)
    if !isTag, isAt(.column), !isNext(.to) { advance() }
    let old = try parseIdentifier("the old name")
    _ = take(.to)
    let new = try parseIdentifier("the new name")
    return isTag ? .renameTag(old, to: new) : .renameColumn(old, to: new)
  }

  /// `modify [column] c type`, `modify tag g type`
  private mutating func parseModify() throws(SyntaxError) -> AlterTableStatement.Change {
    advance()
    if take(.tag) { return .modifyTag(try parseColumnDefinition()) }
    if isAt(.column), isName(peek(1)) || peek(1).kind == .closedWord { advance() }
    guard startsCompression(1) else { return .modifyColumn(try parseColumnDefinition()) }
    let name = try parseIdentifier("a column's name")
    var options: [Argument] = []
    while startsCompression(0) { options.append(try parseWordOption()) }
    return .setCompression(name, options)
  }

  /// Whether `encode`, `compress` or `level` and a string stand `distance` ahead.
  private func startsCompression(_ distance: Int) -> Bool {
    isString(distance + 1) && ["encode", "compress", "level"].contains(text(peek(distance)).lowercased())
  }

  /// `set tag g = 1, h = 2`
  private mutating func parseTagSettings() throws(SyntaxError) -> [UpdateStatement.Setting] {
    advance()
    advance()
    var settings: [UpdateStatement.Setting] = []
    repeat {
      let name = try parseIdentifier("a tag's name")
      try expect(.assign, "and the tag's value")
      let column = Expression(name.isQuoted ? .quotedColumn(name.text) : .name(Name(name.text)), span: name.span)
      settings.append(.init(column: column, value: try parseExpression()))
    } while take(.comma)
    return settings
  }

  private var dropsConsumerGroup: Bool { text(peek(1)).lowercased() == "consumer" && isNext(.group, 2) }

  func startsDrop() -> Bool {
    if dropsConsumerGroup { return true }
    guard DropStatement.Kind(rawValue: peek(1).keyword.rawValue) != nil, !endsLine(peek(2)) else { return false }
    switch peek(2).kind {
    case .identifier: return !isOperatorWord(2)
    case .closedWord, .doubleQuoted, .singleQuoted, .word: return true
    default: return false
    }
  }

  /// `drop table [if exists] a, b`
  ///
  /// grammar: drop
  mutating func parseDrop() throws(SyntaxError) -> DropStatement {
    if dropsConsumerGroup { return try parseDropConsumerGroup() }
    advance()
    let kind = DropStatement.Kind(rawValue: advance().keyword.rawValue) ?? .table
    let ifExists = take(.if, .exists)
    var names = [try parseQualifiedName("a name")]
    while take(.comma) {
      _ = take(.if, .exists)
      names.append(try parseQualifiedName("a name"))
    }
    // Streams go with their database, with this word and without.
    if kind == .database, !endsLine(current) { _ = take(.force) }
    return DropStatement(kind: kind, ifExists: ifExists, names: names)
  }

  /// `drop consumer group [if exists] [force] g on t`
  ///
  /// grammar: drop
  private mutating func parseDropConsumerGroup() throws(SyntaxError) -> DropStatement {
    for _ in 0..<3 { advance() }
    var drop = DropStatement(kind: .consumerGroup, ifExists: take(.if, .exists), names: [])
    drop.isForced = !isNext(.on) && take(.force)
    drop.names.append(try parseQualifiedName("the name of a group"))
    try expect(.on, "before the topic")
    drop.names.append(try parseQualifiedName("the name of a topic"))
    return drop
  }
}
