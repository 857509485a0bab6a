extension Parser {
  /// grammar: selectItems
  mutating func parseSelectItems() throws(SyntaxError) -> [SelectItem] {
    var items = [try parseSelectItem(bareAlias: true)]
    while try takeItemComma() { items.append(try parseSelectItem(bareAlias: true)) }
    return items
  }

  /// Sets `keepsQualifier` of the items `t.a`.
  func markQualifiedItems(_ items: inout [SelectItem]) {
    guard items.contains(where: { if case .member = $0.expression.kind { true } else { false } }) else { return }
    var keepsAll = options.legacy.keepsColumnQualifiers
    let names = items.map { item -> String? in
      if let alias = item.aliases.first { return alias.text.lowercased() }
      switch item.expression.kind {
      case .member(_, .name(let name)): return name.text.lowercased()
      case .member(_, .string(let name)), .quotedColumn(let name): return name.lowercased()
      case .name(let name): return name.text.lowercased()
      case .constant(.string(let literal)): return literal.text.lowercased()
      case .star, .starOf: keepsAll = true
      default: break
      }
      return nil
    }
    let counts = Dictionary(names.map { ($0, 1) }, uniquingKeysWith: +)
    for index in items.indices { items[index].keepsQualifier = keepsAll || counts[names[index]] != 1 }
  }

  /// A comma with another item behind it.
  mutating func takeItemComma() throws(SyntaxError) -> Bool {
    guard takeListComma() else { return false }
    let beginsClause = [.order, .group, .context, .pivot].contains(current.keyword) && peek(1).keyword == .by
    if isAt(.from) || beginsClause { throw expected("another column after the comma") }
    return true
  }

  /// An expression with its alias, if any; `as` may be left out before a bare word on the same line.
  ///
  /// grammar: selectItem
  mutating func parseSelectItem(bareAlias: Bool) throws(SyntaxError) -> SelectItem {
    let start = current.start
    let saved = mode.bareAliases
    mode.bareAliases = bareAlias
    defer { mode.bareAliases = saved }
    let expression = isStarItem() ? star() : isStatementWordItem() ? statementWord() : try parseExpression()
    var item = SelectItem(expression: expression)
    if isAt(.as) {
      advance()
      (item.aliases, item.aliasRange, item.aliasMacro) = try parseAliases()
    } else if bareAlias, !endsLine(current), let alias = bareAliasHere() {
      advance()
      item.aliases = [alias]
      if case .name = expression.kind { item.isBareAlias = !alias.isQuoted }
    }
    item.span = span(from: start)
    return item
  }

  private func isStarItem() -> Bool { isAt(.multiply) && endsItem(1) }

  /// `exec return from t`: no statement begins here, so that it is the column that `as return` has named.
  private func isStatementWordItem() -> Bool { isReserved(current) && !startsConstant() && endsItem(1) }

  private mutating func statementWord() -> Expression {
    let token = advance()
    return Expression(.quotedColumn(text(token)), span: span(token))
  }

  private mutating func star() -> Expression {
    let token = advance()
    return Expression(.star, span: span(token))
  }

  private func bareAliasHere() -> Identifier? { isBareAlias() && !isClauseWord() ? identifierHere() : nil }

  /// What follows `as`: a name, several backquoted words, `p1...p5`, or a macro.
  ///
  /// grammar: aliases
  mutating func parseAliases() throws(SyntaxError) -> (
    aliases: [Identifier], range: (first: Identifier, last: Identifier)?, macro: Expression?
  ) {
    switch current.kind {
    case .macro, .macroList: return ([], nil, try parsePrimary())
    case .word, .closedWord: return (parseWordAliases(), nil, nil)
    case .leftParenthesis: return (try parseIdentifierList("an alias"), nil, nil)
    default: break
    }
    let first = try parseAlias()
    guard isAt(.ellipsis) else { return ([first], nil, nil) }
    advance()
    let last = try parseAlias()
    return ([], (first, last), nil)
  }

  /// Any word can be an alias, also a keyword.
  mutating func parseAlias() throws(SyntaxError) -> Identifier {
    if let identifier = identifierHere() {
      advance()
      return identifier
    }
    guard isAt(.identifier) else { throw expected("an alias") }
    let token = advance()
    return Identifier(text(token), span: span(token))
  }

  /// `` `a`b ``; an empty word drops a column.
  private mutating func parseWordAliases() -> [Identifier] {
    var words: [Identifier] = []
    while isAt(.word) || isAt(.closedWord), words.isEmpty || !endsLine(current) {
      let token = advance()
      words.append(Identifier(content(token), span: span(token), isQuoted: true))
    }
    return words
  }
}
