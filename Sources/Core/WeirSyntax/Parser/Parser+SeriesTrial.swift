// The mode in which the parser accepts only SQL on time-series tables; see `Lexer.scanSeriesSQL`.
//
// Without line breaks, the next line of a script often fits the syntax of scripts: `v > 1 print x` calls `print`
// between two operands. So the rules that take any word or operand call `requireSQL`.
extension Parser {
  /// The options of columns and users.
  private static let furtherOptions: Set<String> = [
    "encode", "compress", "level", "pass", "sysinfo", "enable", "createdb", "host", "is_import", "meta_only",
  ]

  /// Parses all tokens, and drops the trees.
  /// - Returns: the offset of the token at which that fails.
  ///
  /// grammar: seriesStatements
  mutating func tryStatements() -> UInt32? {
    do {
      while !isAt(.semicolon), !isAt(.endOfText) {
        switch try parseStatement().kind {
        case .assignment: try requireSQL(false)
        default: try expectStatementEnd()
        }
      }
      return nil
    } catch { return current.start }
  }

  /// The reading with which a definition that has the current token is parsed again.
  var storedReading: TextReading {
    current.flags.contains(.seriesSQL) ? .storedSQL : source.reading.hasShellLines ? .storedFileScript : .script
  }

  /// - Throws: only in a trial, whose errors nobody sees.
  func requireSQL(_ isSQL: @autoclosure () -> Bool) throws(SyntaxError) {
    if trialScope != nil, !isSQL() { throw expected("TDengine's SQL") }
  }

  func isSQLOption(_ token: Token) -> Bool {
    token.keyword != .none || Self.isSeriesOption(text(token)) || Self.furtherOptions.contains(text(token).lowercased())
  }

  /// Whether the tokens since `first` are a subquery, or a name that no ordinary table has.
  func namesSeriesTable(from first: Int) -> Bool {
    guard let scope = trialScope, tokens[first].kind != .leftParenthesis, !mode.isStored else { return true }
    let name: String = content(tokens[first])
    guard !scope.isVariable(name), tokens[first].kind == .closedWord || !name.contains("/") else { return false }
    let rest: ArraySlice<Token> = tokens[(first + 1)..<index]
    if rest.first?.kind == .dot { return rest.count == 2 && !scope.isSchema(name) }
    // `insert into log (ts, v)` reads like a call.
    return rest.isEmpty
      || !(first > 0 && [.from, .join].contains(tokens[first - 1].keyword))
        && rest.dropFirst().dropLast().allSatisfy {
          $0.kind == .comma || $0.kind == .closedWord || $0.kind == .identifier && !scope.isVariable(text($0))
        }
  }
}
