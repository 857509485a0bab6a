/// Follows the tokens of a text to tell whether the lexer is inside an SQL statement, and of which dialect.
///
/// `--`, a doubled quote and an operator at the start of a line mean different things in the script language and in a
/// statement on time-series tables. A comment may hold any character, so the lexer has to decide before the parser.
struct SQLTracker {
  enum Kind {
    /// `select`, `insert`, `delete` and the like.
    case query
    /// `create …`
    case definition
    /// A stream or view. Its text is stored, so it must read the same in every session.
    case storedDefinition
  }

  /// Nil outside of SQL statements.
  private(set) var kind: Kind?
  /// Whether the current SQL statement is one on time-series tables.
  private(set) var isTimeSeries = false
  /// Whether it is an `update`. Its table may also be a parameter, or be shared later in the same text.
  private(set) var isUpdate = false
  private var names: TimeSeriesNames
  private var variables: Set<String> = []
  private var parameters = ParameterScopes()
  /// Whether the first table of the current statement is a parameter or a call, so that `abs -x` is a call.
  private var isOnScriptTable = false
  private var databases: Set<String> = []
  private var bracketDepth = 0
  /// The bracket depth at which the current SQL statement began.
  private var statementDepth = 0
  private var hasTable = false
  /// Whether an `insert` or `create` may go on. Otherwise `u using` belongs to a join, and `in values` to a call.
  private var takesFurtherTables = false
  /// Whether the current statement began at the `using` of a join or at a call of `values`. Comments and quotes then
  /// follow the time-series rules. A minus follows the script's rules, unless a later source is a time-series table.
  private var isScriptLike = false
  /// Whether a later source of the current statement is a table of a time-series database.
  private var joinsTimeSeries = false
  /// The indices of the minus tokens of the current statement.
  private var minuses: [Int] = []
  /// The indices of the minus tokens of all time-series statements that have ended.
  private(set) var timeSeriesMinuses: [Int] = []
  private var sources = StatementSources()
  /// Whether the current statement has a minus behind a constant and a blank: `2 -1`.
  private var hasMinusAfterConstant = false
  private var subtractions = ConstantSubtractions()

  init(_ names: TimeSeriesNames) { self.names = names }

  /// Takes in the newest token.
  /// - Parameter nextByte: the byte after it.
  mutating func note(_ tokens: [Token], _ bytes: UnsafeBufferPointer<UInt8>, nextByte: UInt8) {
    let token = tokens[tokens.count - 1]
    let previous = tokens.count > 1 ? tokens[tokens.count - 2] : nil
    func text(_ token: Token) -> String {
      let quotes = token.kind == .closedWord ? 1 : 0
      return String(decoding: bytes[Int(token.start) + quotes..<Int(token.end) - quotes], as: UTF8.self)
    }
    if kind != nil, let previous, ends(at: token, after: previous, text) { endStatement() }
    noteListOfTables(token)
    parameters.note(tokens, depth: bracketDepth, isInSQL: kind != nil, text)
    if kind == .query, previous != nil { noteInQuery(tokens, nextByte: nextByte, text) }
    switch token.kind {
    case .leftParenthesis, .leftBracket, .leftBrace: bracketDepth += 1
    case .rightParenthesis, .rightBracket, .rightBrace: bracketDepth -= 1
    case .subtract:
      guard kind != nil, let previous else { return }
      minuses.append(tokens.count - 1)
      if token.hasBlankBefore, Self.constantKinds.contains(previous.kind) { hasMinusAfterConstant = true }
    case .assign:
      guard let previous, previous.kind == .identifier else { return }
      let before = tokens.dropLast(2).last
      // `start = 1` on a line of its own is an assignment, though its word could continue a statement.
      if previous.hasNewlineBefore, bracketDepth <= statementDepth, before.map(Self.needsOperand) != true {
        endStatement()
      }
      if kind == nil, before?.kind != .comma, before?.kind != .leftParenthesis { variables.insert(text(previous)) }
    case .identifier, .closedWord, .doubleQuoted:
      if kind == nil {
        begin(at: token, after: previous)
        if kind != nil, token.keyword == .values || token.keyword == .using { noteFurtherTable(tokens, text) }
      }
      guard let previous, previous.keyword != .none else { return }
      if kind != nil {
        noteSource(token, after: previous.keyword, nextByte: nextByte, text)
        noteWord(token, text(token), after: previous.keyword, isQualifier: nextByte == UInt8(ascii: "."))
      } else if previous.keyword == .update, !token.hasNewlineBefore, token.kind != .doubleQuoted {
        beginUpdate(of: text(token), isQualifier: nextByte == UInt8(ascii: "."))
      } else if previous.keyword == .use, !token.hasNewlineBefore, isDatabase(text(token)) {
        names.isDatabaseInUse = true
        subtractions.database = text(token).lowercased()
      }
    default: return
    }
  }

  mutating func endStatement() {
    if isTimeSeries && !isOnScriptTable && !isScriptLike || joinsTimeSeries {
      timeSeriesMinuses += minuses
      // A query without a source may have one on its next line. Streams and views know only time-series tables.
      if hasMinusAfterConstant, !isScriptLike, kind == .storedDefinition || kind == .query && !sources.names.isEmpty {
        subtractions.add(minuses, sources)
      }
    }
    sources = StatementSources()
    hasMinusAfterConstant = false
    minuses.removeAll(keepingCapacity: true)
    kind = nil
    isTimeSeries = false
    isUpdate = false
    isOnScriptTable = false
    isScriptLike = false
    joinsTimeSeries = false
  }

  /// The indices of the minus tokens before which a constant makes no vector. Call it at the end of the text.
  func subtractingMinuses(_ tokens: [Token], _ bytes: UnsafeBufferPointer<UInt8>) -> [Int] {
    subtractions.minuses(tokens, bytes, names, isDatabase: isDatabase)
  }

  /// Notes the sources of a query, also those behind a comma, and the child table of `insert into child using`.
  private mutating func noteInQuery(_ tokens: [Token], nextByte: UInt8, _ text: (Token) -> String) {
    let (token, previous, count) = (tokens[tokens.count - 1], tokens[tokens.count - 2], sources.names.count)
    let isQualifier = nextByte == UInt8(ascii: ".")
    if isScriptLike, count == 0, token.keyword == .select || token.keyword == .exec { minuses.removeAll() }
    sources.note(token, after: previous, depth: bracketDepth, isQualifier: isQualifier, text)
    let isLaterSource = previous.kind == .comma || isScriptLike && previous.keyword == .from
    if isLaterSource, sources.names.count > count, nextByte != UInt8(ascii: "(") {
      noteLaterSource(text(token), isQualifier: isQualifier)
    } else if token.keyword == .using, tokens.dropLast(2).last?.keyword == .into {
      subtractions.noteCreated(text(previous))
    } else if previous.keyword == .using, count == 0, !isScriptLike {
      sources.add(text(token), isQualifier: isQualifier)
    }
  }

  /// Notes the name before `values` as a source, and the one before `using` as a new table.
  private mutating func noteFurtherTable(_ tokens: [Token], _ text: (Token) -> String) {
    guard !isScriptLike else { return }
    let name = tokens[tokens.count - 2]
    guard tokens.last?.keyword == .values else { return subtractions.noteCreated(text(name)) }
    let database = tokens.dropLast(2).last?.kind == .dot ? tokens.dropLast(3).last : nil
    sources.add(text(database ?? name), isQualifier: database != nil)
  }

  private mutating func noteListOfTables(_ token: Token) {
    if token.keyword == .into || token.keyword == .create {
      takesFurtherTables = true
    } else if kind == nil, takesFurtherTables {
      takesFurtherTables = !Self.kindsAfterTables.contains(token.kind) && !Self.wordsAfterTables.contains(token.keyword)
    }
  }

  /// Notes a new time-series table, and a first source that is a call. A join may still be one of time-series tables.
  private mutating func noteSource(_ token: Token, after keyword: Keyword, nextByte: UInt8, _ text: (Token) -> String) {
    if kind != .query, isTimeSeries, [.table, .stable, .view, .exists].contains(keyword) {
      subtractions.noteCreated(text(token))
    } else if kind == .query, keyword == .from, nextByte == UInt8(ascii: "("), !hasTable, bracketDepth == statementDepth
    {
      isOnScriptTable = !names.isJoinFunction(text(token))
    }
  }

  private mutating func noteLaterSource(_ name: String, isQualifier: Bool) {
    guard !variables.contains(name), !names.isVariable(name) else { return }
    if isQualifier ? isDatabase(name) : names.isDatabaseInUse && !parameters.contains(name) { joinsTimeSeries = true }
  }

  private mutating func begin(at token: Token, after previous: Token?) {
    switch (previous?.keyword ?? .none, token.keyword) {
    case (_, .select), (_, .exec), (.insert, .into), (.delete, .from), (.alter, .table), (.alter, .stable),
      (.alter, .database), (.drop, .table), (.drop, .stable), (.drop, .stream), (.drop, .database):
      kind = .query
    case (.create, .vtable), (.alter, .vtable), (.drop, .vtable): kind = .query
    case (.create, .stream), (.create, .view), (.create, .or): kind = .storedDefinition
    case (.create, .table), (.create, .stable), (.create, .database): kind = .definition
    // A further table of an `insert`, on a line of its own.
    case (_, .values) where previous?.kind == .identifier && !token.hasNewlineBefore && names.isDatabaseInUse,
      (_, .using) where previous?.kind == .identifier && !token.hasNewlineBefore:
      isScriptLike = !takesFurtherTables
      kind = .query
    default: return
    }
    (statementDepth, hasTable) = (bracketDepth, false)
    isTimeSeries = names.isDatabaseInUse || kind == .storedDefinition || [.stable, .using].contains(token.keyword)
    if token.keyword == .vtable { (isTimeSeries, hasTable) = (true, true) }
  }

  /// An `update` of any other table keeps the rules of the script language.
  private mutating func beginUpdate(of name: String, isQualifier: Bool) {
    guard !variables.contains(name), !names.isVariable(name), isQualifier ? isDatabase(name) : names.isDatabaseInUse
    else { return }
    kind = .query
    statementDepth = bracketDepth
    isUpdate = true
    sources.add(name, isQualifier: isQualifier)
    isOnScriptTable = !isQualifier && parameters.contains(name)
    (isTimeSeries, hasTable) = (true, true)
  }

  /// The first table of a statement decides its dialect.
  private mutating func noteWord(_ token: Token, _ name: String, after keyword: Keyword, isQualifier: Bool) {
    if hasTable, !isTimeSeries || isOnScriptTable, keyword == .join || keyword == .from {
      noteLaterSource(name, isQualifier: isQualifier)
    }
    guard kind != .storedDefinition, !hasTable, token.keyword != .if, token.keyword != .select else { return }
    switch keyword {
    case .database, .exists, .from, .into, .table: hasTable = keyword != .exists || kind == .definition
    default: return
    }
    if token.kind == .doubleQuoted || variables.contains(name) || names.isVariable(name) {
      isTimeSeries = false
    } else if isQualifier {
      isTimeSeries = isDatabase(name)
    } else if kind == .definition, keyword != .table {
      databases.insert(name.lowercased())
    } else if kind == .query {
      isOnScriptTable = isOnScriptTable || parameters.contains(name)
    }
  }

  private func isDatabase(_ name: String) -> Bool { databases.contains(name.lowercased()) || names.isDatabase(name) }

  private func ends(at token: Token, after previous: Token, _ text: (Token) -> String) -> Bool {
    guard bracketDepth <= statementDepth else { return false }
    switch token.kind {
    case .semicolon, .rightParenthesis, .rightBracket, .rightBrace: return true
    default: break
    }
    guard token.hasNewlineBefore, !Self.needsOperand(previous) else { return false }
    if token.kind == .identifier {
      return !Self.continuingWords.contains(token.keyword) && !Parser.isSeriesOption(text(token))
        && !Parser.seriesOperators.contains(text(token).lowercased())
    }
    return ![.leftParenthesis, .comma, .assign].contains(token.kind) && BinaryOperator(token.kind) == nil
  }

  /// Whether a statement cannot end with a token.
  static func needsOperand(_ token: Token) -> Bool {
    token.kind == .comma || token.kind == .assign || BinaryOperator(token.kind) != nil
      || openWords.contains(token.keyword)
  }

  private static let constantKinds: [TokenKind] = [.number, .duration, .temporal, .singleQuoted, .doubleQuoted]

  /// The tokens and keywords that end the list of tables of an `insert` or `create`.
  private static let kindsAfterTables: [TokenKind] = [.semicolon, .assign, .leftBrace, .rightBrace]
  private static let wordsAfterTables: [Keyword] = [.update, .delete, .return, .assert, .in]

  private static let openWords: Set<Keyword> = [
    .select, .exec, .distinct, .from, .where, .by, .having, .as, .into, .values, .on, .join, .and, .or, .not, .with,
    .union, .all, .case, .when, .then, .else,
  ]

  private static let continuingWords = Parser.clauseWords.union(Parser.clauseCalls).union(Parser.clauseWordPairs.keys)
    .union(Parser.operatorWords).union(Parser.caseWords)
    .union([.not, .case, .start, .period, .trigger, .ignore, .fillHistory, .add, .modify, .rename, .except, .intersect])
}
