/// Cuts a text into tokens.
///
/// It looks at bytes and never at meaning; the two places where a text alone does not decide (what a `<`, `{` or `:`
/// is, whether a word is a keyword) are left to the parser. It never fails: what begins no token becomes `.invalid` and
/// an error.
struct Lexer {
  let source: SourceText
  let bytes: UnsafeBufferPointer<UInt8>
  var position = 0
  var tokens: [Token] = []
  var errors: [SyntaxError] = []
  /// The offsets of the `--` that are comments only if their statement is one on time-series tables.
  var tightComments: [UInt32] = []
  var flags: Token.Flags = [.newlineBefore, .blankBefore]
  /// Nil for a text of format 2, in which SQL statements have no rules of their own.
  var sql: SQLTracker?
  /// In such a file `--` opens a comment everywhere.
  let isSQLFile: Bool
  let legacy: LegacyRules
  /// Nil for a text that is only read as a script.
  var seriesScope: SeriesScope?
  /// Nil while the rules of scripts hold.
  var trial: Trial?

  /// Splits `source` into tokens, the last one `.endOfText`, and collects errors. `isStopped` is asked now and then,
  /// and ends the text early with an error.
  static func tokenize(
    _ source: SourceText, _ options: ParserOptions
  ) -> (tokens: [Token], tightComments: [UInt32], errors: [SyntaxError]) {
    source.bytes.withUnsafeBufferPointer { bytes in
      var lexer = Lexer(source: source, bytes: bytes, options)
      lexer.tokens.reserveCapacity(bytes.count / 4 + 8)
      lexer.run(options)
      if options.takesParameters { lexer.tokens = ParameterMarker.mark(lexer.tokens, in: source) }
      return (lexer.tokens, lexer.tightComments, lexer.errors)
    }
  }

  private init(source: SourceText, bytes: UnsafeBufferPointer<UInt8>, _ options: ParserOptions) {
    self.source = source
    self.bytes = bytes
    isSQLFile = source.reading.hasShellLines
    seriesScope = source.reading.triesSeriesSQL ? SeriesScope(options.timeSeries) : nil
    var names = options.timeSeries
    names.isDatabaseInUse = names.isDatabaseInUse || isSQLFile
    legacy = options.legacy.combined(with: source.legacy)
    sql = legacy.lexesSQLAsScript ? nil : SQLTracker(names)
  }

  mutating func run(_ options: ParserOptions, toSemicolon: Bool = false) {
    while !toSemicolon || tokens.last?.kind != .semicolon {
      skipBlanks()
      guard position < bytes.count else { break }
      if let scope = seriesScope, tokens.last?.kind ?? .semicolon == .semicolon, scope.braceDepth == 0 {
        if options.isStopped?() == true {
          report("interrupted", from: position)
          break
        }
        if scanSeriesSQL(scope, options) { continue }
      }
      if !scanPath() { scanToken() }
      if trial == nil { sql?.note(tokens, bytes, nextByte: position < bytes.count ? bytes[position] : 0) }
      seriesScope?.noteScriptToken(of: self)
      if sql?.isTimeSeries == true { tokens[tokens.count - 1].flags.insert(.timeSeries) }
      flags = []
      if trial?.skipsRows == true, tokens.last?.keyword == .values, tokens[0].keyword == .insert { skipConstantRows() }
      if tokens.count & 0xFFFF == 0, options.isStopped?() == true {
        report("interrupted", from: position)
        break
      }
    }
    append(.endOfText, from: toSemicolon ? position : bytes.count)
  }

  /// The byte `distance` ahead; 0 behind the end, which begins no token.
  @inline(__always)
  func byte(_ distance: Int = 0) -> UInt8 {
    let index = position &+ distance
    return index < bytes.count ? bytes[index] : 0
  }

  mutating func append(_ kind: TokenKind, from start: Int, keyword: Keyword = .none) {
    tokens.append(Token(kind: kind, keyword: keyword, flags: flags, start: UInt32(start), end: UInt32(position)))
  }

  mutating func report(_ message: String, from start: Int, hint: String? = nil, isIncomplete: Bool = false) {
    let span = SourceSpan(start..<max(position, start), file: source.file)
    errors.append(SyntaxError(message, at: span, hint: hint, isIncomplete: isIncomplete))
  }

  /// One token, chosen by its first byte.
  private mutating func scanToken() {
    let first = byte()
    if first >= 0xC2, let sign = foreignSign() { return scanForeignSign(sign) }
    switch first {
    case UInt8(ascii: "0")...UInt8(ascii: "9"): scanNumber()
    case UInt8(ascii: "\""): scanString(quote: first, kind: .doubleQuoted)
    case UInt8(ascii: "'"): scanString(quote: first, kind: .singleQuoted)
    case UInt8(ascii: "`"): scanBackquote()
    case UInt8(ascii: "_") where byte(1) == UInt8(ascii: "\""): scanQuotedColumn()
    case UInt8(ascii: "_") where byte(1) == UInt8(ascii: "$"): scanMacro()
    case UInt8(ascii: ".") where isDigit(byte(1)) && !followsOperand(): scanNumber()
    case UInt8(ascii: "\\") where isVerticalMark():
      position += 2
      append(.semicolon, from: position - 2)
    case _ where isNameStart(first): scanWord()
    default: scanSign()
    }
  }

  /// Whether `\G` stands at the end of a line or before a `;`, and ends a time-series statement, a `show` or a
  /// `describe`. Anywhere else it divides by `G`.
  private func isVerticalMark() -> Bool {
    guard byte(1) == UInt8(ascii: "G"), let sql, !sql.isVariable("G") else { return false }
    let next = bytes[(position + 2)...].first { !isBlank($0) } ?? UInt8(ascii: ";")
    guard ";\r\n".utf8.contains(next) else { return false }
    if trial != nil { return true }
    if sql.kind != nil { return sql.isTimeSeries && sql.kind != .storedDefinition }
    let first = tokens.indices.last { tokens[$0].hasNewlineBefore || $0 > 0 && tokens[$0 - 1].kind == .semicolon }
    return first.map { [.show, .describe, .desc].contains(tokens[$0].keyword) } ?? false
  }

  /// Whether the token before stands directly in front and ends an operand, so that a `.` here is a member's.
  private func followsOperand() -> Bool {
    guard flags.isEmpty, let last = tokens.last else { return false }
    switch last.kind {
    case .identifier, .rightParenthesis, .rightBracket, .rightBrace, .word, .closedWord, .doubleQuoted, .quotedColumn:
      return true
    default: return false
    }
  }

  private mutating func scanSign() {
    let start = position
    let first = byte()
    if first < 128 {
      for sign in Punctuation.byFirstByte[Int(first)] where isNext(sign.rest) && !isLessThanNumber(sign.kind) {
        if sign.kind == .joinSign, trial != nil {
          trial?.differsFromScript = true
          continue
        }
        position += 1 + sign.rest.count
        append(sign.kind, from: start)
        return
      }
    }
    position += 1
    append(.invalid, from: start)
    report(
      "the character `\(String(decoding: bytes[start..<position], as: UTF8.self))` is not valid here", from: start)
  }

  /// `x<-0.5`: `<-` joins, as in `4<-1 2`, but between a name and a number scripts mean a comparison.
  private func isLessThanNumber(_ sign: TokenKind) -> Bool {
    guard sign == .joinSign, tokens.last?.kind != .number else { return false }
    return isDigit(byte(2)) || byte(2) == UInt8(ascii: ".") && isDigit(byte(3))
  }

  private func isNext(_ rest: [UInt8]) -> Bool {
    for (index, expected) in rest.enumerated() where byte(index + 1) != expected { return false }
    return true
  }

  /// A name or keyword. A trailing `!` belongs to it unless a `=` follows: `sort!(x)`, but `x!=y`.
  ///
  /// grammar: word
  private mutating func scanWord() {
    let start = position
    while isNamePartHere() { position += 1 }
    if byte() == UInt8(ascii: "!"), byte(1) != UInt8(ascii: "=") {
      position += 1
      append(.identifier, from: start)
      return
    }
    let found = KeywordTable.shared.find(UnsafeBufferPointer(rebasing: bytes[start..<position]))
    if found.isLowerCase { flags.insert(.lowerCase) }
    append(.identifier, from: start, keyword: found.keyword)
  }

  /// `_$name`, `_$$name`.
  ///
  /// grammar: macro
  private mutating func scanMacro() {
    let start = position
    let isList = byte(2) == UInt8(ascii: "$")
    position += isList ? 3 : 2
    while isNamePart(byte()) { position += 1 }
    append(isList ? .macroList : .macro, from: start)
  }
}
