// Virtual tables, whose columns and tags name their sources in other tables.
extension Parser {
  /// `vtable v (ts timestamp, a int from t.c) [tags (…)]`, or a list of virtual child tables.
  ///
  /// grammar: createVirtualTable
  mutating func parseCreateVirtualTable() throws(SyntaxError) -> Statement.Kind {
    advance()
    guard !startsVirtualChild() else {
      var children: [CreateSubtable] = []
      repeat { children.append(try parseVirtualChild()) } while startsVirtualChild()
      return .createSubtables(children)
    }
    let ifNotExists = takeIfNotExists()
    let name = try parseQualifiedName("the table's name")
    guard isAt(.leftParenthesis) else { throw expected("`(` and the columns") }
    var statement = CreateTableStatement(
      kind: .virtualTable, ifNotExists: ifNotExists, name: name, columns: try parseColumnDefinitions())
    if isAt(.tags), peek(1).kind == .leftParenthesis {
      advance()
      statement.tags = try parseColumnDefinitions()
    }
    statement.options = try parseOptions()
    return .createTable(statement)
  }

  /// Whether `using` follows a name and its optional list of sources.
  private func startsVirtualChild() -> Bool {
    var distance = isAt(.if) && isNext(.not) && isNext(.exists, 2) ? 3 : 0
    guard isWord(peek(distance)) else { return false }
    distance += 1
    while peek(distance).kind == .dot, isWord(peek(distance + 1)) { distance += 2 }
    if peek(distance).kind == .leftParenthesis {
      repeat { distance += 1 } while isWord(peek(distance)) || [.dot, .comma].contains(peek(distance).kind)
      guard peek(distance).kind == .rightParenthesis else { return false }
      distance += 1
    }
    return isNext(.using, distance)
  }

  /// `v (a from t.c, u.d) using s tags (1, from t.g)`
  ///
  /// grammar: virtualChild
  private mutating func parseVirtualChild() throws(SyntaxError) -> CreateSubtable {
    let ifNotExists = takeIfNotExists()
    let name = try parseQualifiedName("the table's name")
    var columns: [SourceDefinition] = []
    if isAt(.leftParenthesis) {
      let opening = advance()
      repeat { columns.append(try parseSourceDefinition()) } while take(.comma)
      try expectClosing(.rightParenthesis, for: opening)
    }
    try expect(.using)
    let superTable = try parseQualifiedName("a super table's name")
    let tagNames = isAt(.leftParenthesis) ? try parseIdentifierList("a tag's name") : []
    try expect(.tags, "and the values of the tags")
    let clause = SubtableClause(superTable: superTable, tagNames: tagNames, tagValues: [])
    var child = CreateSubtable(ifNotExists: ifNotExists, name: name, clause: clause)
    child.columnSources = columns
    try parseVirtualTags(of: &child)
    if text(current).lowercased() == "series", isNext(.as, 2) {
      throw missingFeature("series … as", at: span(current), hint: "the sources of a virtual table are tables of Weir")
    }
    return child
  }

  /// grammar: virtualTag
  private mutating func parseVirtualTags(of child: inout CreateSubtable) throws(SyntaxError) {
    let opening = try expect(.leftParenthesis)
    let saved = mode
    enterBracket()
    defer { mode = saved }
    repeat {
      let start = current.start
      guard isAt(.from) || isWord(current) && isNext(.from) else {
        child.clause.tagValues.append(try parseExpression())
        continue
      }
      if isSourceName(1) { _ = take(.from) }
      child.tagSources[child.clause.tagValues.count] = try parseSourceDefinition()
      child.clause.tagValues.append(Expression(.constant(.null), span: span(from: start)))
    } while take(.comma)
    try expectClosing(.rightParenthesis, for: opening)
  }

  private mutating func parseSourceDefinition() throws(SyntaxError) -> SourceDefinition {
    let name = isNext(.from) ? try parseIdentifier("a name") : nil
    if name != nil { advance() }
    return SourceDefinition(name: name, source: try parseSourceName())
  }

  /// Whether `t.c` begins `distance` ahead.
  func isSourceName(_ distance: Int) -> Bool { isWord(peek(distance)) && peek(distance + 1).kind == .dot }

  /// `t.c`, `db.t.c`
  ///
  /// grammar: sourceName
  mutating func parseSourceName() throws(SyntaxError) -> QualifiedName {
    let name = try parseQualifiedName("a table and its column")
    guard name.parts.count == 2 || name.parts.count == 3 else {
      throw SyntaxError("a source is `table.column` or `database.table.column`", at: name.span)
    }
    return name
  }

  /// `alter column a set t.c`, `alter column a set null`
  ///
  /// grammar: sourceChange
  mutating func parseSourceChange() throws(SyntaxError) -> AlterTableStatement.Change {
    _ = take(.alter, .column)
    let name = try parseIdentifier("a column's name")
    try expect(.set, "and the source of the column")
    return .setSource(name, !isSourceName(0) && take(.null) ? nil : try parseSourceName())
  }

  /// - Throws: for a column with `from` or `=` in a table that is not virtual.
  func refuseSources(_ columns: [ColumnDefinition]) throws(SyntaxError) {
    for column in columns {
      guard let span = column.source?.span ?? column.value?.span else { continue }
      throw SyntaxError("only a `vtable` has a source or a value after a type", at: span)
    }
  }

  private func isWord(_ token: Token) -> Bool { isName(token) || token.kind == .closedWord }
}
