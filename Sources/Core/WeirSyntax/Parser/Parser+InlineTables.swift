// The sources `text(…) values …` and `file(…)`; see `InlineTable`.
extension Parser {
  /// Returns nil, with nothing taken, for any other source, such as a call of a function with one of these names.
  ///
  /// grammar: inlineTable
  mutating func parseInlineTable() throws(SyntaxError) -> Expression? {
    guard isAt(.identifier), peek(1).kind == .leftParenthesis else { return nil }
    let start = current.start
    let table: InlineTable
    if isAt(.file), isString(2), peek(3).kind == .comma, isString(4) {
      table = try parseFileTable()
    } else if text(current).lowercased() == "text", isBeforeValues() {
      table = try parseTextTable()
    } else {
      return nil
    }
    return Expression(.inlineTable(table), span: span(from: start))
  }

  func isString(_ distance: Int) -> Bool { [.singleQuoted, .doubleQuoted].contains(peek(distance).kind) }

  /// Whether `values` follows the parentheses after the current word.
  private func isBeforeValues() -> Bool {
    var depth = 0
    for distance in 1..<tokens.count - index {
      if peek(distance).kind == .leftParenthesis { depth += 1 }
      if peek(distance).kind == .rightParenthesis { depth -= 1 }
      if depth == 0 { return isNext(.values, distance + 1) }
    }
    return false
  }

  private mutating func parseTextTable() throws(SyntaxError) -> InlineTable {
    advance()
    let columns = try parseColumnDefinitions()
    try expect(.values)
    guard isAt(.leftParenthesis) else { throw expected("`(` and the values of a row") }
    var groups: [[Expression?]] = []
    repeat {
      groups.append(try parseElements(closing: .rightParenthesis))
      // After a comma, parentheses may also hold a subquery as the next source.
      let startsQuery = isNext(.select, 2) || isNext(.exec, 2) || isNext(.with, 2)
      if isAt(.comma), peek(1).kind == .leftParenthesis, !startsQuery { advance() }
    } while isAt(.leftParenthesis)
    return InlineTable(columns: columns, rows: .values(groups))
  }

  private mutating func parseFileTable() throws(SyntaxError) -> InlineTable {
    advance()
    let opening = advance()
    let path = parseStringToken()
    advance()
    let columns = try parseColumns(in: advance())
    var (hasHeader, delimiter) = (false, ",")
    while take(.comma) {
      let name = text(current).lowercased()
      if name == "header", peek(1).kind == .assign, isNext(.true, 2) || isNext(.false, 2) {
        hasHeader = isNext(.true, 2)
      } else if name == "delimiter", peek(1).kind == .assign, isString(2) {
        delimiter = content(peek(2))
      } else {
        throw expected("`header=true`, `header=false` or `delimiter='…'`")
      }
      for _ in 0..<3 { advance() }
    }
    try expectClosing(.rightParenthesis, for: opening)
    return InlineTable(columns: columns, rows: .file(path: path, hasHeader: hasHeader, delimiter: delimiter))
  }

  /// One string, which no further constant joins.
  mutating func parseStringToken() -> Expression {
    let token = advance()
    return Expression(.constant(.string(StringLiteral(content(token), style: .double))), span: span(token))
  }

  /// Parses the columns that a string declares. They and their errors get the location of the string.
  ///
  /// grammar: columnsInString
  private func parseColumns(in literal: Token) throws(SyntaxError) -> [ColumnDefinition] {
    let declaration = SourceText(name: source.name, text: "(\(content(literal)))")
    let (tokens, comments, errors) = Lexer.tokenize(declaration, ParserOptions(.withoutSession))
    var parser = Parser(source: declaration, tokens: tokens, comments, options: ParserOptions(.withoutSession))
    var columns: [ColumnDefinition]
    do throws(SyntaxError) {
      if let error = errors.first { throw error }
      columns = try parser.parseColumnDefinitions()
      guard parser.isAt(.endOfText) else { throw parser.expected("the end of the columns") }
    } catch {
      throw SyntaxError(error.message, at: span(literal), hint: "columns are written like 'ts timestamp, v int'")
    }
    for index in columns.indices {
      let name = columns[index].name
      columns[index].name = Identifier(name.text, span: span(literal), isQuoted: name.isQuoted)
      columns[index].type.span = span(literal)
    }
    return columns
  }
}
