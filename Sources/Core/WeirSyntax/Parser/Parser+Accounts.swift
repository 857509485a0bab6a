// TDengine's statements about users and their privileges.
extension Parser {
  /// Whether `create user`, `alter user` or `drop user` and a name stand here.
  func startsUserStatement() -> Bool {
    guard isNext(.user), !endsLine(peek(1)), !endsLine(peek(2)) else { return false }
    return [.identifier, .closedWord, .word, .singleQuoted, .doubleQuoted].contains(peek(2).kind)
  }

  /// `create user ann pass 'secret' sysinfo 0`, `alter user ann enable 0`, `drop user ann`
  ///
  /// grammar: userStatement
  mutating func parseUserStatement() throws(SyntaxError) -> Statement.Kind {
    let verb = advance().keyword
    advance()
    let hasCondition = verb == .create ? takeIfNotExists() : verb == .drop && take(.if, .exists)
    let user = try parseIdentifier("the user's name")
    if verb == .drop { return .account(AccountStatement(user: user, change: .drop(ifExists: hasCondition))) }
    var options: [AccountStatement.Option] = []
    repeat { options.append(try parseUserOption()) } while !isAtStatementEnd && isAt(.identifier) && !isAt(.else)
    let change: AccountStatement.Change =
      verb == .create ? .create(ifNotExists: hasCondition, options) : .alter(options)
    return .account(AccountStatement(user: user, change: change))
  }

  /// grammar: userOption
  private mutating func parseUserOption() throws(SyntaxError) -> AccountStatement.Option {
    guard isAt(.identifier), !isAtStatementEnd else { throw expected("an option such as `pass 'password'`") }
    try requireSQL(isSQLOption(current))
    let name = try parseIdentifier("an option")
    let token = current
    guard [.number, .singleQuoted, .doubleQuoted].contains(token.kind) else {
      throw expected("a number, or a string in quotes")
    }
    advance()
    let isQuoted = token.kind != .number
    return AccountStatement.Option(
      name: name, value: Identifier(isQuoted ? content(token) : text(token), span: span(token), isQuoted: isQuoted))
  }

  /// Whether words and `on` follow `grant` or `revoke`. The functions of these names have parentheses.
  func startsPrivileges() -> Bool {
    var distance = 1
    while peek(distance).kind == .identifier, !endsLine(peek(distance)) {
      if isNext(.on, distance + 1) { return true }
      guard peek(distance + 1).kind == .comma else { return false }
      distance += 2
    }
    return false
  }

  /// `grant read, write on db.* to ann`, `revoke all on db.t from ann`
  ///
  /// grammar: privileges
  mutating func parsePrivileges() throws(SyntaxError) -> Statement.Kind {
    let isGrant = advance().keyword == .grant
    let names = try parseIdentifiers("`read`, `write` or `all`")
    try expect(.on)
    let database = take(.multiply) ? nil : try parseIdentifier("a database's name or `*`")
    var table: Identifier?
    if take(.dot), !take(.multiply) {
      guard database != nil else { throw expected("`*`") }
      table = try parseIdentifier("a table's name or `*`")
    }
    if isAt(.with) {
      throw SyntaxError(
        "privileges with a condition on tags are not offered", at: span(current),
        hint: "create a view with the condition, and grant `read` on the view")
    }
    try expect(isGrant ? Keyword.to : Keyword.from)
    let privileges = AccountStatement.Privileges(names: names, database: database, table: table)
    let user = try parseIdentifier("the user's name")
    return .account(AccountStatement(user: user, change: isGrant ? .grant(privileges) : .revoke(privileges)))
  }
}
