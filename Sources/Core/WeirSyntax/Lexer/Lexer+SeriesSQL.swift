// Reads the statements of a request or `.sql` file by TDengine's rules for white space, keywords and quotes.
//
// The text up to each `;` is split into tokens by those rules, and the parser tries them without the syntax of scripts.
// If they are no SQL on time-series tables, that text is split by the rules of scripts. The tokens alone carry the
// decision: a line break that is white space has no `newlineBefore`, and a word of scripts has no keyword.
extension Lexer {
  /// The findings of a lexer that reads by TDengine's rules.
  struct Trial {
    /// Whether the rules of scripts may give another statement. If not, the parser need not try the tokens.
    var differsFromScript: Bool = false
    /// Whether a backslash that joins two lines stands between two operands.
    var mayDivide: Bool = false
    /// Whether the lexer calls `skipConstantRows`, and whether tokens are missing for that reason.
    var skipsRows: Bool = false
    var hasSkippedRows: Bool = false
  }

  /// The keywords of scripts and of their queries that would keep a word from being a name.
  ///
  /// grammar: scriptKeyword
  private static let scriptWords: Set<Keyword> = [
    .def, .defg, .mapr, .class, .module, .const, .mutable, .do, .while, .break, .continue, .return, .try, .catch,
    .throw, .assert, .timer, .rollback, .go, .share, .undef, .dflt, .exec, .csort, .map,
  ]

  private static let statementWords: Set<Keyword> = [
    .select, .insert, .import, .delete, .create, .alter, .drop, .show, .describe, .desc, .use, .grant, .revoke, .pause,
    .resume, .stop, .start, .recalculate, .flush, .trim, .compact, .reset, .explain, .set, .source,
  ]

  /// The token at an index; the last one after the end.
  func token(_ index: Int) -> Token { tokens[min(index, tokens.count - 1)] }

  /// The text of a token without its backquotes.
  func word(_ token: Token) -> String {
    String(decoding: bytes[Int(token.start)..<Int(token.end)].filter { $0 != UInt8(ascii: "`") }, as: UTF8.self)
  }

  /// Scans the text up to the next `;` as TDengine's SQL.
  /// - Returns: false, with nothing done, if it is to be read as a script.
  ///
  /// grammar: seriesUnit
  mutating func scanSeriesSQL(_ scope: SeriesScope, _ options: ParserOptions) -> Bool {
    let first = bytes[position...].drop { $0 == UInt8(ascii: "(") || $0 <= 0x20 }.prefix(while: isNamePart)
    scope.isInScript =
      !Self.statementWords.contains(KeywordTable.shared.find(UnsafeBufferPointer(rebasing: first)).keyword)
      && !first.lazy.map(lowered).elementsEqual("kill".utf8)
    guard !scope.isInScript else { return false }
    var series: Lexer = branch(Trial(skipsRows: true), options)
    scope.noteDefinitions(of: series)
    guard series.errors.isEmpty, series.applySeriesRules(scope),
      source.reading == .storedSQL || prefers(series, scope, options)
    else { return false }
    if series.trial?.hasSkippedRows == true {
      series = branch(Trial(), options)
      guard series.errors.isEmpty, series.applySeriesRules(scope) else { return false }
    }
    for token in series.tokens.dropLast() {
      tokens.append(token)
      sql?.note(tokens, bytes, nextByte: Int(token.end) < bytes.count ? bytes[Int(token.end)] : 0)
    }
    position = Int(tokens[tokens.count - 1].end)
    flags = []
    return true
  }

  /// A copy of the lexer that has scanned the text up to the next `;`.
  /// - Parameter trial: nil for the rules of scripts.
  private func branch(_ trial: Trial?, _ options: ParserOptions) -> Lexer {
    var lexer: Lexer = self
    lexer.tokens = []
    lexer.errors = []
    lexer.tightComments = []
    lexer.seriesScope = nil
    lexer.trial = trial
    lexer.flags.insert(.newlineBefore)
    lexer.run(options, toSemicolon: true)
    return lexer
  }

  /// Where both readings fail, the one that gets further has the more helpful error.
  private func prefers(_ series: Lexer, _ scope: SeriesScope, _ options: ParserOptions) -> Bool {
    guard let trial = series.trial, trial.differsFromScript else { return false }
    let failure: UInt32? = series.firstError(within: scope, options)
    if failure == nil, !trial.mayDivide { return true }
    return branch(nil, options).firstError(within: nil, options) ?? .max < failure ?? .max
  }

  /// The offset of the first syntax error in the tokens.
  /// - Parameter scope: nil to accept the syntax of scripts too.
  private func firstError(within scope: SeriesScope?, _ options: ParserOptions) -> UInt32? {
    var parser = Parser(source: source, tokens: tokens, tightComments, options: options)
    parser.trialScope = scope
    return parser.tryStatements()
  }

  /// Turns the words of scripts into names, and line breaks within a statement into blanks.
  /// - Returns: false if a token belongs to scripts only.
  ///
  /// grammar: seriesWord
  private mutating func applySeriesRules(_ scope: SeriesScope) -> Bool {
    var depth: Int = 0
    var isInsert: Bool = false
    // In `from t cross left join u on cross.ts = u.ts`, only the dot shows that the word is an alias.
    let aliases: [Keyword] = [.natural, .cross].filter { word in
      tokens.indices.contains { tokens[$0].keyword == word && token($0 + 1).kind == .dot }
    }
    for index in tokens.indices.dropLast() {
      let token: Token = tokens[index]
      if token.hasNewlineBefore, index > 0, depth > 0 || !startsStatement(at: index, scope) {
        tokens[index].flags.remove(.newlineBefore)
        tokens[index].flags.insert(.joinedLine)
        let previous: Token = tokens[index - 1]
        let followsRow: Bool = previous.kind == .rightParenthesis || previous.kind == .comma
        let startsRow: Bool = isInsert && token.kind == .leftParenthesis && (followsRow || previous.keyword == .values)
        if !startsRow { trial?.differsFromScript = true }
      }
      tokens[index].flags.formUnion([.timeSeries, .seriesSQL])
      switch token.kind {
      case .leftParenthesis: depth += 1
      case .rightParenthesis: depth -= 1
      case .singleQuoted, .doubleQuoted: if isInsert, depth == 0 { trial?.differsFromScript = true }
      case .identifier where token.keyword == .insert || token.keyword == .import: isInsert = true
      case .identifier where token.keyword != .none:
        guard Self.scriptWords.contains(token.keyword) || aliases.contains(token.keyword) else { break }
        // A line that stays a statement, such as `go`, needs its keyword.
        if index > 0, tokens[index].hasNewlineBefore, !SQLTracker.needsOperand(tokens[index - 1]) { break }
        tokens[index].keyword = .none
        trial?.differsFromScript = true
      // In scripts, `print` takes all that follows it.
      case .identifier: if token.end - token.start == 5, word(token) == "print" { trial?.differsFromScript = true }
      case .word, .macro, .macroList, .leftBracket, .leftBrace, .rightBrace, .colon, .doubleColon, .question, .hash,
        .ratio, .cast, .at:
        return false
      default: break
      }
    }
    return true
  }

  /// Whether a line begins with the words of another statement, or only names a variable.
  ///
  /// grammar: seriesBreak
  private func startsStatement(at index: Int, _ scope: SeriesScope) -> Bool {
    let previous: Keyword = tokens[index - 1].keyword
    let next: Token = token(index + 1)
    guard tokens[index].kind == .identifier, ![.show, .explain, .column, .tag].contains(previous) else { return false }
    let isNameNext: Bool =
      (next.kind == .identifier || next.kind == .closedWord) && !SQLTracker.continuingWords.contains(next.keyword)
    switch (tokens[index].keyword, next.keyword) {
    case (.drop, .column), (.drop, .tag), (.alter, .column), (.set, .tag): return false
    case (.select, _), (.insert, _), (.import, _), (.delete, _), (.create, _), (.alter, _), (.drop, _), (.show, _),
      (.describe, _), (.use, _), (.grant, _), (.revoke, _), (.reset, _), (.explain, _), (.flush, .database),
      (.trim, .database), (.compact, .database), (_, .stream), (_, .query), (.set, .timezone):
      return true
    case (.desc, _): return isNameNext && !next.hasNewlineBefore
    case (.set, _): return word(next).lowercased() == "max_binary_display_width"
    case (.source, _) where next.flags.contains(.path) || next.kind == .singleQuoted || next.kind == .doubleQuoted:
      return true
    default: break
    }
    // `desc`, `set` and `start` can both continue a statement and begin one.
    let isStatementNext: Bool =
      isNameNext || token(index + 2).keyword == .stream
      || (next.keyword == .desc || next.keyword == .set) && startsStatement(at: index + 1, scope)
    guard next.kind == .endOfText || next.kind == .semicolon || next.hasNewlineBefore && isStatementNext,
      ![.table, .stable, .database, .describe, .use].contains(previous), index > 1, source.reading != .storedSQL
    else { return false }
    let name: String = word(tokens[index])
    return scope.isVariable(name) || source.isSQLFile && scope.isShellStatement(name)
  }

  /// The offset of the backquote that closes a name, which may have any other character.
  ///
  /// In `` `a, `b `` the second backquote begins a word of scripts instead.
  ///
  /// grammar: seriesBackquoted
  func closingSeriesBackquote() -> Int? {
    guard let end = bytes[(position + 1)...].firstIndex(where: { $0 == UInt8(ascii: "`") || $0 == 0x0A }),
      bytes[end] != 0x0A, end > position + 1
    else { return nil }
    return !isNamePart(byte(end + 1 - position)) || bytes[(position + 1)..<end].allSatisfy(isNamePart) ? end : nil
  }
}
