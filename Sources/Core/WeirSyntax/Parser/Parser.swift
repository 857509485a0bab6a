import CKernels

/// Reads tokens into a tree, by hand: a function per rule of `grammar/`, and precedence climbing for operators.
///
/// The files beside this one are the grammar's chapters.
struct Parser {
  let source: SourceText
  let tokens: [Token]
  /// See `Lexer.tightComments`.
  let tightComments: [UInt32]
  let options: ParserOptions
  var index = 0
  /// The token with which the statement begins that was begun last.
  var firstOfStatement = 0
  var mode = Mode.script
  var nesting = 0
  /// How many levels were ever entered: the parser's measure of time.
  private var entered = 0
  var names = NameShapes()
  /// What the next line may bring for the last statement; nil where it has all that it needs.
  private(set) var openEnd: OpenEnd?
  /// The errors after which parsing has gone on.
  var recovered: [SyntaxError] = []
  /// With `recoversInBlocks`: how many more `{` than `}` the text has, less those that are reported.
  var missingBraces = 0
  /// Empty until the first parameter is read.
  var parameters = ScriptParameters()
  /// The source offsets of the parameters that were read as operands.
  var boundOffsets: Set<UInt32> = []

  // The records from which `endAmbiguity` makes an `Ambiguity`.
  let lookups = NameLookups()
  var ambiguousQueries: [Ambiguity.Query] = []
  var ambiguousPlaceCount = 0
  /// The `mark` of `names` at the beginning of the innermost statement.
  var statementNamesMark = 0
  /// The location of a `--` in the innermost SQL statement that is no comment.
  var twoMinuses: SourceSpan?
  /// For each tight comment, the offset of the innermost SQL statement around it.
  var commentOwners: [UInt32: UInt32] = [:]
  /// The offset of a tight comment that ended a query before its `from`: the rest of that query may cause errors.
  var cuttingComment: UInt32?
  /// See `Ambiguity.Choices.readings`; empty when a text is first read.
  var readings: [UInt32: SQLReading] = [:]
  /// Set while the parser accepts only SQL on time-series tables: see `requireSQL`.
  var trialScope: SeriesScope?

  /// The context that decides how tokens are read.
  struct Mode {
    /// A newline ends the statement: true outside of brackets.
    var newlinesEnd: Bool
    /// Inside a query or a statement with clauses: clause words end an expression.
    var isQuery: Bool
    /// `=` compares.
    var equalsCompares: Bool
    /// `a : b` is a pair: false between `?` and `:`, and in keys of dictionaries.
    var pairsAllowed: Bool
    /// Directly inside `< … >`: a `>` may close it.
    var isMetacode: Bool
    /// A bare word behind a complete operand may be its alias.
    var bareAliases: Bool
    /// Inside `case … end`: `when`, `then`, `else` and `end` end an expression.
    var isCase: Bool
    /// Directly inside the parentheses of a call: a query here may be followed by `, name=value`.
    var isArgument = false
    /// Behind `from` and its clauses `join` joins tables; as an argument of a call there it is a function.
    var joinsTables = true
    /// The dialect of the clauses around; nil outside of SQL statements, and in the arguments of their sources.
    var reading: SQLReading?
    /// Within the definition of a stream, view or topic.
    var isStored = false
    /// Within metacode, whose tables may not exist yet.
    var isQuoted = false
    /// Directly in the name of a table, after which a list of columns may follow.
    var isTable = false

    static let script = Mode(
      newlinesEnd: true, isQuery: false, equalsCompares: false, pairsAllowed: true, isMetacode: false,
      bareAliases: false,
      isCase: false)
  }

  init(source: SourceText, tokens: [Token], _ tightComments: [UInt32], options: ParserOptions) {
    self.source = source
    self.tokens = tokens
    self.tightComments = tightComments
    var options = options
    options.legacy = options.legacy.combined(with: source.legacy)
    self.options = options
    guard options.recoversInBlocks else { return }
    missingBraces = tokens.reduce(0) { $0 + ($1.kind == .leftBrace ? 1 : $1.kind == .rightBrace ? -1 : 0) }
  }

  // MARK: Tokens

  var current: Token { tokens[index] }

  /// The token `distance` ahead; the last one is `.endOfText`.
  func peek(_ distance: Int) -> Token { tokens[min(index + distance, tokens.count - 1)] }

  var previousEnd: UInt32 { index > 0 ? tokens[index - 1].end : 0 }

  @discardableResult
  mutating func advance() -> Token {
    let token = tokens[index]
    if index < tokens.count - 1 { index += 1 }
    return token
  }

  func isAt(_ kind: TokenKind) -> Bool { current.kind == kind }

  /// The current token is this keyword, in any case.
  func isAt(_ keyword: Keyword) -> Bool { current.keyword == keyword }

  func isNext(_ keyword: Keyword, _ distance: Int = 1) -> Bool { peek(distance).keyword == keyword }

  mutating func take(_ kind: TokenKind) -> Bool {
    guard isAt(kind) else { return false }
    advance()
    return true
  }

  mutating func take(_ keyword: Keyword) -> Bool {
    guard isAt(keyword) else { return false }
    advance()
    return true
  }

  /// Takes all of `keywords` if they stand in a row here.
  mutating func take(_ keywords: Keyword...) -> Bool {
    for (distance, keyword) in keywords.enumerated() where !isNext(keyword, distance) { return false }
    for _ in keywords { advance() }
    return true
  }

  func text(_ token: Token) -> String {
    String(decoding: source.bytes[Int(token.start)..<Int(token.end)], as: UTF8.self)
  }

  func span(_ token: Token) -> SourceSpan { SourceSpan(start: token.start, end: token.end, file: source.file) }

  /// From `start` to the end of the last token taken.
  func span(from start: UInt32) -> SourceSpan {
    SourceSpan(start: start, end: max(start, previousEnd), file: source.file)
  }

  /// Whether `token` follows the one before it without a blank.
  func isAdjacent(_ token: Token) -> Bool { !token.hasBlankBefore }

  /// The statement cannot go on with this token, whatever it is.
  func endsLine(_ token: Token) -> Bool {
    token.kind == .endOfText || token.kind == .semicolon || (mode.newlinesEnd && token.hasNewlineBefore)
  }

  var isAtStatementEnd: Bool { endsLine(current) || isAt(.rightBrace) }

  /// Notes a clause that is missing where the text ends. A `;` or an empty line tells that none is to come.
  mutating func noteOpenEnd(_ end: OpenEnd) {
    guard isAt(.endOfText) else { return }
    let lines = source.bytes[Int(previousEnd)...].split(separator: 0x0A, omittingEmptySubsequences: false)
    // Comments may stand between.
    if lines.count == 1 || lines[lines.count - 1].contains(where: { $0 > 32 }) { openEnd = end }
  }

  // MARK: Nesting

  /// The levels of a statement and its expression, which are not nested in anything.
  private static let outerLevels = 2

  /// Counts one level of nesting; the caller leaves with `nesting -= 1`. A bracket or a block is counted by the
  /// expression or statement inside.
  mutating func enter() throws(SyntaxError) {
    nesting += 1
    entered &+= 1
    if entered & 0xFFF == 0, let isStopped = options.isStopped, isStopped() {
      throw SyntaxError("interrupted", at: span(current))
    }
    guard nesting <= options.nestingMax + Self.outerLevels else {
      throw SyntaxError(
        "nested deeper than \(options.nestingMax) levels", at: span(current), hint: "use variables for the parts")
    }
    // The reserve is that of `NestingLimit.isNearStackEnd`.
    guard weir_frame_address() >= weir_stack_lowest_address() + min(256 << 10, UInt(weir_stack_size()) / 8) else {
      throw SyntaxError("nested too deeply for this thread", at: span(current), hint: "use variables for the parts")
    }
  }

  /// A chain of operators or calls this long is refused: trees are walked and freed recursively.
  static let chainMax = 2_000

  func checkChain(_ length: Int) throws(SyntaxError) {
    guard length <= Self.chainMax else {
      throw SyntaxError(
        "a chain of more than \(Self.chainMax) operators", at: span(current), hint: "use variables for the parts")
    }
  }
}
