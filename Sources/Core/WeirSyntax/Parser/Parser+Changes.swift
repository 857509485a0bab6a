extension Parser {
  /// `update t [[as] x] set a = 1 [from …] [where …] [context by …]`
  ///
  /// grammar: update
  mutating func parseUpdate() throws(SyntaxError) -> UpdateStatement {
    let first = index
    advance()
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    let table = try parseTableReference()
    let alias: Identifier? = try parseChangedAlias(before: [.set])
    try expect(.set, "after the table")
    var update = UpdateStatement(
      table: table, settings: try parseSettings(), source: nil, conditions: [], grouping: nil)
    update.alias = alias
    if let alias, isAt(.from) {
      throw SyntaxError(
        "an `update` with `from` takes its aliases there", at: alias.span,
        hint: "join the tables, as in `update t set … from t x join u on x.id = u.id`")
    }
    if take(.from) { update.source = try parseTableSource() }
    if isAt(.where) { update.conditions = try parseConditions() }
    if isAt(.context), isNext(.by) { update.grouping = try parseGrouping() }
    if take(.having) { update.having = try parseExpression() }
    _ = take(.map)
    try endChange(from: first, changesAllRows: update.conditions.isEmpty && update.having == nil)
    return update
  }

  /// Without `as`, one of the clauses has to follow the alias. Otherwise `delete from t expired`, which lacks its
  /// `where`, would empty the table.
  ///
  /// grammar: changedAlias
  private mutating func parseChangedAlias(before clauses: [Keyword]) throws(SyntaxError) -> Identifier? {
    guard isAt(.as) || !clauses.contains(current.keyword) && clauses.contains(peek(1).keyword) else { return nil }
    return try parseSourceAlias()
  }

  /// grammar: settings
  private mutating func parseSettings() throws(SyntaxError) -> [UpdateStatement.Setting] {
    var settings: [UpdateStatement.Setting] = []
    repeat {
      let column = try parseTableReference()
      guard isAt(.assign) || isAt(.equal) else { throw expected("`=` and the column's value") }
      advance()
      settings.append(.init(column: column, value: try parseExpression()))
    } while take(.comma)
    return settings
  }

  /// `delete from t [[as] x] [where …]`, `delete t from ej(t, u, …) where …`
  ///
  /// grammar: delete
  mutating func parseDelete() throws(SyntaxError) -> DeleteStatement {
    let first = index
    advance()
    let saved = mode
    enterQueryStatement()
    defer { mode = saved }
    var statement: DeleteStatement
    if take(.from) {
      statement = DeleteStatement(table: try parseTableReference(), source: nil, conditions: [])
      statement.alias = try parseChangedAlias(before: [.where, .context])
    } else {
      let table = try parseTableReference()
      guard take(.from) else { throw expected("`from` after the table", hint: "write `delete from t where …`") }
      statement = DeleteStatement(table: table, source: try parseTableSource(), conditions: [])
    }
    if isAt(.where) { statement.conditions = try parseConditions() }
    if isAt(.context), isNext(.by) { statement.grouping = try parseGrouping() }
    if take(.having) { statement.having = try parseExpression() }
    _ = isAt(.map) && endsItem(1) && take(.map)
    try endChange(from: first, changesAllRows: statement.conditions.isEmpty && statement.having == nil)
    return statement
  }

  // MARK: Text with two readings

  /// Rejects a layout under which the statement may change other rows than it seems to, and makes the prompt wait.
  /// - Parameter first: the index of the statement's first token.
  mutating func endChange(from first: Int, changesAllRows: Bool) throws(SyntaxError) {
    noteOpenEnd(changesAllRows ? .condition : .clause)
    guard !options.legacy.skipsChangeChecks else { return }
    var isInConditions = tokens[first].keyword == .delete
    for offset in first..<index {
      if tokens[offset].keyword == .where { isInConditions = true }
      if areTwoMinuses(at: offset), !subtractsNegation(at: offset, isInConditions: isInConditions) {
        throw ambiguousDashes(at: offset)
      }
    }
    guard isAt(.subtract), endsLine(current),
      tokens[first..<index].contains(where: { [.set, .on, .where, .by].contains($0.keyword) })
    else { return }
    throw SyntaxError(
      "this line is ambiguous: it may continue the `\(tokens[first].keyword.rawValue)` before it", at: span(current),
      hint: "write a space after the minus to subtract, or end that statement with `;`")
  }

  /// Whether `--` follows an operand at a token.
  private func areTwoMinuses(at offset: Int) -> Bool {
    offset > 0 && tokens[offset].kind == .subtract && tokens[offset + 1].kind == .subtract
      && isAdjacent(tokens[offset + 1]) && !SQLTracker.needsOperand(tokens[offset - 1])
  }

  /// Whether the `--` at a token cannot be meant as a comment. Generated text has `a--1` for a negative number.
  private func subtractsNegation(at offset: Int, isInConditions: Bool) -> Bool {
    if DashText(source.bytes, after: Int(tokens[offset].start)).startsWithDate { return false }
    let operand = tokens[offset + 2]
    if isAdjacent(tokens[offset]), isAdjacent(operand) {
      if operand.kind == .number || operand.kind == .duration { return true }
      if !isInConditions, tokens[offset - 1].kind == .identifier { return true }
    }
    // A comment would take away the condition, or a closing bracket.
    var depth = 0
    for token in tokens[(offset + 2)..<max(index, offset + 2)].prefix(while: { !$0.hasNewlineBefore }) {
      if token.kind == .leftParenthesis || token.kind == .leftBracket { depth += 1 }
      if token.kind == .rightParenthesis || token.kind == .rightBracket { depth -= 1 }
      if depth < 0 || token.keyword == .where && !isInConditions { return true }
    }
    return false
  }

  /// Rejects `id < 3 -- 42` and `--2024-03-15` in the text of one expression, which may become part of a change.
  func refuseDashComments() throws(SyntaxError) {
    guard !options.legacy.skipsChangeChecks else { return }
    var isCondition = false
    for offset in 0..<index {
      if BinaryOperator(tokens[offset].kind)?.level == .comparison || tokens[offset].kind == .assign
        || Self.operatorWords.contains(tokens[offset].keyword)
      {
        isCondition = true
      }
      guard areTwoMinuses(at: offset) else { continue }
      let isDate = DashText(source.bytes, after: Int(tokens[offset].start)).startsWithDate
      if isDate || isCondition && tokens[offset + 2].hasBlankBefore { throw ambiguousDashes(at: offset) }
    }
  }

  func ambiguousDashes(at offset: Int) -> SyntaxError {
    SyntaxError(
      "`--` is ambiguous here: it may open a comment, or subtract a negative value",
      at: span(tokens[offset]).through(span(tokens[offset + 1])),
      hint: "write `//` for a comment, or `a - -b` to subtract")
  }
}
