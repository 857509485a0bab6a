extension Parser {
  /// Sets the mode of a statement with clauses.
  mutating func enterQueryStatement() {
    mode.isQuery = true
    mode.joinsTables = true
    mode.equalsCompares = true
    mode.bareAliases = false
    mode.isCase = false
  }

  /// `insert into t …`, also for several tables. An old word for it is `import`.
  ///
  /// grammar: insert
  mutating func parseInsert() throws(SyntaxError) -> InsertStatement {
    advance()
    try expect(.into)
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    var targets = [try parseInsertTarget()]
    while startsInsertTarget() || takeTargetComma() { targets.append(try parseInsertTarget()) }
    return InsertStatement(targets: targets)
  }

  /// Takes a comma that stands between two tables.
  private mutating func takeTargetComma() -> Bool {
    guard take(.comma) else { return false }
    if startsInsertTarget() { return true }
    index -= 1
    return false
  }

  /// A further table goes on the statement, also on the next line: `t2 values`, `t2 using`, `t2 (columns) values`. A
  /// call and the query behind it look alike, so that no further table has a query.
  private func startsInsertTarget() -> Bool {
    guard let end = namePathEnd() else { return false }
    return peek(end).keyword == .values || peek(end).keyword == .using || isFile(end)
      || isColumnList(end, before: [.values, .using])
  }

  /// How many tokens the dotted name here takes.
  private func namePathEnd() -> Int? {
    func isPart(_ token: Token) -> Bool { isName(token) || token.kind == .closedWord || isTableString(token) }
    guard isPart(current) else { return nil }
    var end = 1
    while peek(end).kind == .dot, isPart(peek(end + 1)) { end += 2 }
    return end
  }

  /// Whether the parentheses `distance` ahead hold columns: what is inserted follows them.
  private func isColumnList(
    _ distance: Int, before keywords: [Keyword] = [.values, .select, .using, .exec, .with]
  ) -> Bool {
    guard peek(distance).kind == .leftParenthesis else { return false }
    var end = distance + 1
    while peek(end).kind != .rightParenthesis {
      switch peek(end).kind {
      case .identifier, .closedWord, .word, .comma, .doubleQuoted, .singleQuoted, .quotedColumn: end += 1
      default: return false
      }
    }
    return end > distance + 1 && (keywords.contains { $0 == peek(end + 1).keyword } || isFile(end + 1))
  }

  /// `file` and a string or a variable after it.
  private func isFile(_ distance: Int) -> Bool {
    let (word, name) = (peek(distance), peek(distance + 1))
    let isVariable: Bool =
      isName(name) && ![.values, .using, .select, .exec, .with].contains(name.keyword) && !endsLine(name)
    return word.keyword == .file && (name.kind == .singleQuoted || name.kind == .doubleQuoted || isVariable)
  }

  /// grammar: insertTarget
  ///
  /// grammar: insertCall
  private mutating func parseInsertTarget() throws(SyntaxError) -> InsertStatement.Target {
    var table = try parseInsertTable()
    var columns: [Identifier] = []
    if isAt(.leftParenthesis), !startsSubquery(0) { columns = try parseIdentifierList("a column's name") }
    if let split = Parser.columnsBehindCall(table) { (table, columns) = split }
    let subtable = isAt(.using) ? try parseSubtableClause() : nil
    if isAt(.leftParenthesis), isColumnList(0) { columns = try parseIdentifierList("a column's name") }
    let rows = try parseInsertRows()
    return InsertStatement.Target(table: table, subtable: subtable, columns: columns, rows: rows)
  }

  /// Whether a query in parentheses begins `distance` ahead.
  private func startsSubquery(_ distance: Int) -> Bool {
    peek(distance).kind == .leftParenthesis && [.select, .exec, .with].contains(peek(distance + 1).keyword)
  }

  /// Whether a function call follows. Its arguments can look like a list of columns.
  private func isCallOfFunction(_ end: Int) -> Bool {
    end == 1 && isName(current) && isKnownFunction(Name(text(current)))
  }

  /// `f(a)(c, d)`: the columns behind a call that gives the table read like another call.
  private static func columnsBehindCall(_ table: Expression) -> (table: Expression, columns: [Identifier])? {
    guard case .call(let inner, let arguments) = table.kind, inner.isCall, !arguments.isEmpty else { return nil }
    var columns: [Identifier] = []
    for argument in arguments {
      guard argument.keyword == nil, argument.aliases.isEmpty, let column = argument.value.flatMap(columnName) else {
        return nil
      }
      columns.append(column)
    }
    return (inner, columns)
  }

  private static func columnName(_ expression: Expression) -> Identifier? {
    switch expression.kind {
    case .name(let name) where name.modulePath.isEmpty && !name.isRoot && !name.isFunction:
      Identifier(name.text, span: expression.span)
    case .quotedColumn(let name): Identifier(name, span: expression.span, isQuoted: true)
    case .constant(.string(let literal)): Identifier(literal.text, span: expression.span, isQuoted: true)
    default: nil
    }
  }

  private func isTableString(_ token: Token) -> Bool {
    token.flags.contains(.seriesSQL) && (token.kind == .singleQuoted || token.kind == .doubleQuoted)
  }

  /// `'t'`, `'d.t'` or `d.'t'`: TDengine reads the text of a string as a name without quotes.
  private mutating func parseTableString() throws(SyntaxError) -> Expression {
    let name = try parseQualifiedName("a table's name")
    let parts = name.parts.flatMap { part -> [Identifier] in
      if source.bytes[Int(part.span.start)] == UInt8(ascii: "`") { return [part] }
      return part.text.split(separator: ".", omittingEmptySubsequences: false).map {
        Identifier(String($0), span: part.span)
      }
    }
    guard parts.count < 3 else { throw SyntaxError("a table's name has a database at most before it", at: name.span) }
    let quoted = Constant.string(StringLiteral(parts[0].text, style: .closedWord))
    let first = Expression(parts[0].isQuoted ? .constant(quoted) : .name(Name(parts[0].text)), span: parts[0].span)
    return parts.count == 1 ? first : Expression(.member(first, .name(parts[1])), span: name.span)
  }

  /// A dotted name in front of columns, or any expression that gives a table.
  private mutating func parseInsertTable() throws(SyntaxError) -> Expression {
    if isTableString(current) || peek(1).kind == .dot && isTableString(peek(2)) { return try parseTableString() }
    let first = index
    guard let end = namePathEnd(), isColumnList(end) || startsSubquery(end), !isCallOfFunction(end) else {
      return try parseTableReference()
    }
    var table = try parsePrimary()
    while take(.dot) {
      let name = try parseIdentifier("a table's name")
      table = Expression(.member(table, .name(name)), span: span(from: table.span.start))
    }
    try requireSQL(namesSeriesTable(from: first))
    return table
  }

  /// `using s [(tag names)] tags (values)`
  ///
  /// grammar: subtableClause
  mutating func parseSubtableClause() throws(SyntaxError) -> SubtableClause {
    try expect(.using)
    let superTable = try parseQualifiedName("a super table's name")
    let names = isAt(.leftParenthesis) ? try parseIdentifierList("a tag's name") : []
    try expect(.tags, "and the values of the tags")
    guard isAt(.leftParenthesis) else { throw expected("`(` and the values of the tags") }
    var values: [Expression] = []
    for element in try parseElements(closing: .rightParenthesis) {
      guard let element else { throw SyntaxError("a tag's value is missing", at: span(from: superTable.span.start)) }
      values.append(element)
    }
    var clause = SubtableClause(superTable: superTable, tagNames: names, tagValues: values)
    while isAt(.comment) || isAt(.ttl), startsWordOption(), startsConstant(1) {
      clause.options.append(try parseWordOption())
    }
    return clause
  }

  /// grammar: insertRows
  private mutating func parseInsertRows() throws(SyntaxError) -> InsertStatement.Rows {
    if isAt(.select) || isAt(.exec) || isAt(.with) || isAt(.leftParenthesis) {
      return .query(isAt(.leftParenthesis) ? try parseSubquery() : try parseQuery())
    }
    if isFile(0) {
      advance()
      // A whole expression would take the name of the next table for an infix function.
      var path = try parsePostfix(try parsePrimary())
      while text(current) == "+" {
        advance()
        let part = try parsePostfix(try parsePrimary())
        path = Expression(.binary(.add, path, part), span: span(from: path.span.start))
      }
      return .file(path)
    }
    if !endsLine(current), !isAt(.values), isName(current) || isAt(.closedWord) {
      return .table(try parseInsertedTable())
    }
    try expect(.values, "or a query")
    guard isAt(.leftParenthesis) else { return .values([try parseExpressions().map { $0 }]) }
    var groups = [try parseElements(closing: .rightParenthesis)]
    while startsRowGroup() {
      _ = take(.comma)
      groups.append(try parseElements(closing: .rightParenthesis))
    }
    return .values(groups)
  }

  /// `insert into t u`: all rows of `u`.
  ///
  /// grammar: insertedTable
  private mutating func parseInsertedTable() throws(SyntaxError) -> Expression { try parseTableReference() }

  private func startsRowGroup() -> Bool {
    isAt(.leftParenthesis) || (isAt(.comma) && peek(1).kind == .leftParenthesis)
  }
}

extension Expression {
  fileprivate var isCall: Bool {
    switch kind {
    case .call, .methodCall: true
    default: false
    }
  }
}
