/// Follows the tokens of a text to tell whether the lexer is inside an SQL statement, and of which dialect.
///
/// `--`, a doubled quote and an operator at the start of a line mean different things in the script language and in a
/// statement on time-series tables. A comment may hold any character, so the lexer has to decide before the parser.
/// These rules are frozen. The lowerer decides what a statement means, and reports a guess that was wrong.
struct SQLTracker {
  enum Kind {
    /// `select`, `insert`, `delete` and the like.
    case query
    /// `create …`
    case definition
    /// A stream or view. Its text is stored, so it must read the same in every session.
    case storedDefinition
  }

  /// The parts of an `update` or `delete`.
  enum ChangePart {
    /// An `update` before its `where`.
    case settings
    case conditions
  }

  /// Nil outside of `update` and `delete`. Unlike `kind`, it is set for all kinds of table.
  private(set) var changePart: ChangePart?
  /// The bracket depth at which the current `update` or `delete` began.
  private var changeDepth = 0
  /// Nil outside of SQL statements.
  private(set) var kind: Kind?
  /// Whether the current SQL statement is one on time-series tables.
  private(set) var isTimeSeries = false
  /// The first word of a query or change: `select`, `update`, or the `from` of a `delete`.
  private(set) var firstWord = Keyword.none
  private var names: TimeSeriesNames
  private var variables: Set<String> = []
  private var databases: Set<String> = []
  private var bracketDepth = 0
  /// The bracket depth at which the current SQL statement began.
  private var statementDepth = 0
  private(set) var hasTable = false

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
    if let previous {
      if kind != nil, ends(at: token, after: previous, depth: statementDepth, text) {
        (kind, isTimeSeries) = (nil, false)
      }
      followChange(at: token, after: previous, text)
    }
    switch token.kind {
    case .leftParenthesis, .leftBracket, .leftBrace: bracketDepth += 1
    case .rightParenthesis, .rightBracket, .rightBrace: bracketDepth -= 1
    case .assign:
      guard let previous, previous.kind == .identifier else { return }
      let before = tokens.dropLast(2).last
      // `start = 1` on a line of its own is an assignment, though its word could continue a statement.
      if previous.hasNewlineBefore, bracketDepth <= statementDepth, before.map(Self.needsOperand) != true {
        (kind, isTimeSeries) = (nil, false)
        if bracketDepth <= changeDepth { changePart = nil }
      }
      if kind == nil, before?.kind != .comma, before?.kind != .leftParenthesis { variables.insert(text(previous)) }
    case .question, .cast:
      // A parameter in the place of a table counts as a variable.
      guard kind == .query, !hasTable, previous?.keyword == .from || previous?.keyword == .into else { return }
      (isTimeSeries, hasTable) = (false, true)
    case .identifier, .closedWord, .doubleQuoted:
      if kind == nil { begin(at: token, after: previous) }
      guard let previous, previous.keyword != .none else { return }
      if kind != nil {
        noteWord(token, text(token), after: previous.keyword, isQualifier: nextByte == UInt8(ascii: "."))
      } else if previous.keyword == .update, !token.hasNewlineBefore, token.kind != .doubleQuoted {
        beginUpdate(of: text(token), token, isQualifier: nextByte == UInt8(ascii: "."))
      } else if previous.keyword == .use, !token.hasNewlineBefore, isDatabase(text(token), token) {
        names.isDatabaseInUse = true
      }
    default: return
    }
  }

  private mutating func followChange(at token: Token, after previous: Token, _ text: (Token) -> String) {
    if changePart != nil {
      // A `>` at the end of a line closes metacode.
      let endsMetacode = previous.kind == .greater && token.hasNewlineBefore
      if endsMetacode || ends(at: token, after: previous, depth: changeDepth, text) {
        changePart = nil
      } else if token.keyword == .where, bracketDepth == changeDepth {
        changePart = .conditions
      }
    } else if previous.keyword == .update || previous.keyword == .delete, !token.hasNewlineBefore,
      [.identifier, .closedWord, .doubleQuoted, .macro].contains(token.kind),
      !Parser.operatorWords.contains(token.keyword)
    {
      changePart = previous.keyword == .update ? .settings : .conditions
      changeDepth = bracketDepth
    }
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
      kind = .query
    default: return
    }
    (statementDepth, hasTable) = (bracketDepth, false)
    isTimeSeries = names.isDatabaseInUse || kind == .storedDefinition || [.stable, .using].contains(token.keyword)
    if token.keyword == .vtable { (isTimeSeries, hasTable) = (true, true) }
    firstWord = token.keyword
  }

  /// An `update` of any other table keeps the rules of the script language.
  private mutating func beginUpdate(of name: String, _ token: Token, isQualifier: Bool) {
    guard !isVariable(name), isQualifier ? isDatabase(name, token) : names.isDatabaseInUse else { return }
    kind = .query
    firstWord = .update
    statementDepth = bracketDepth
    (isTimeSeries, hasTable) = (true, true)
  }

  /// The first table of a statement decides its dialect.
  private mutating func noteWord(_ token: Token, _ name: String, after keyword: Keyword, isQualifier: Bool) {
    guard kind != .storedDefinition, !hasTable, token.keyword != .if, token.keyword != .select else { return }
    switch keyword {
    case .database, .exists, .from, .into, .table: hasTable = keyword != .exists || kind == .definition
    default: return
    }
    if token.kind == .doubleQuoted || isVariable(name) {
      isTimeSeries = false
    } else if isQualifier {
      isTimeSeries = isDatabase(name, token)
    } else if kind == .definition, keyword != .table {
      databases.insert(name.lowercased())
    }
  }

  func isVariable(_ name: String) -> Bool { variables.contains(name) || names.isVariable(name) }

  private func isDatabase(_ name: String, _ token: Token) -> Bool {
    let small = name.lowercased()
    return databases.contains(small) || names.isDatabase(token.kind == .closedWord ? name : small)
  }

  private func ends(at token: Token, after previous: Token, depth: Int, _ text: (Token) -> String) -> Bool {
    guard bracketDepth <= depth else { return false }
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

  private static let openWords: Set<Keyword> = [
    .select, .exec, .distinct, .from, .where, .by, .having, .as, .into, .values, .on, .join, .and, .or, .not, .with,
    .union, .all, .case, .when, .then, .else,
  ]

  static let continuingWords = Parser.clauseWords.union(Parser.clauseCalls).union(Parser.clauseWordPairs.keys)
    .union(Parser.operatorWords).union(Parser.caseWords)
    .union([.not, .case, .start, .period, .trigger, .ignore, .fillHistory, .add, .modify, .rename, .except, .intersect])
}
