/// The result of parsing a text.
package struct ParsedUnit: Sendable {
  package var unit: ScriptUnit
  /// All syntax errors in the order of the text.
  package var diagnostics: [SyntaxError]
  /// Nil when no clause may follow that would change what the last statement does.
  package var openEnd: OpenEnd?
  /// With `ParserOptions.takesParameters`: the parameters, and all identifiers of the text.
  package var parameters = ScriptParameters()
  package var words: Set<String> = []

  /// Whether the text is incomplete: it ends within brackets, a string, a block comment or a statement, and has no
  /// error before.
  package var needsMoreInput: Bool { diagnostics.first?.isIncomplete ?? false }

  /// Whether the text ends with the head of a function, whose braces may follow on the next line. A `;` or an empty
  /// line makes it a declaration.
  package var endsInFunctionHead: Bool {
    guard diagnostics.isEmpty, case .function(let function)? = unit.statements.last?.kind, case .none = function.body
    else { return false }
    return unit.source.bytes.last { $0 != 32 && $0 != 9 } == UInt8(ascii: ")")
  }
}

/// A clause that may still follow a statement that is complete without it.
package enum OpenEnd: Sendable {
  /// `from` behind these items of a query.
  case source([SelectItem])
  /// `where` behind a `delete` or `update` of all rows.
  case condition
  /// Any clause or operator after another `delete` or `update`, or after a time-series statement that is stored,
  /// selects rows, or has several lines.
  case clause
}

/// Parses a whole text: a file, a cell, an entry at the prompt.
///
/// A statement with a syntax error is reported and left out; parsing continues at the next statement.
package func parseUnit(_ source: SourceText, options: ParserOptions) -> ParsedUnit {
  let (tokens, tightComments, errors) = Lexer.tokenize(source, options)
  var parser = Parser(source: source, tokens: tokens, tightComments, options: options)
  let (statements, more) = parser.parseStatements()
  let diagnostics = mergeDiagnostics(errors, more, tokens)
  var parsed = ParsedUnit(
    unit: ScriptUnit(statements: statements, source: source), diagnostics: diagnostics, openEnd: parser.openEnd)
  if options.takesParameters {
    parsed.parameters = parser.parameters
    parsed.words = Set(tokens.filter { $0.kind == .identifier && !$0.flags.contains(.parameter) }.map(parser.text))
  }
  return parsed
}

/// The tokens of a text, for tools: each one that begins a line has `newlineBefore`. The last one is `.endOfText`.
package func tokenize(_ source: SourceText, _ names: TimeSeriesNames) -> [Token] {
  Lexer.tokenize(source, ParserOptions(names)).tokens.map { token in
    var token = token
    if token.flags.contains(.joinedLine) { token.flags.insert(.newlineBefore) }
    return token
  }
}

/// Parses a text with a single expression or query (`parseExpr`), optionally followed by `as` and a name.
package func parseExpressionText(
  _ source: SourceText, options: ParserOptions
) throws(SyntaxError) -> (item: SelectItem, ambiguity: Ambiguity?) {
  let (tokens, tightComments, errors) = Lexer.tokenize(source, options)
  if let error = errors.first { throw error }
  // Words in a row are an expression too, whose error would hide what is wrong with the statement.
  if tokens.first?.keyword == .update, tokens.contains(where: { $0.keyword == .set }),
    let error = parseUnit(source, options: options).diagnostics.first
  {
    throw error
  }
  var parser = Parser(source: source, tokens: tokens, tightComments, options: options)
  parser.mode.newlinesEnd = false
  parser.mode.equalsCompares = true
  parser.mode.isQuoted = true
  let mark = parser.beginAmbiguity()
  let item: SelectItem
  do { item = try parser.parseSelectItem(bareAlias: false) } catch { throw parser.hintingAtComment(error, from: 0) }
  try parser.refuseDashComments()
  let ambiguity = parser.endAmbiguity(mark)
  _ = parser.take(.semicolon)
  guard parser.isAt(.endOfText) else {
    throw parser.hintingAtComment(parser.expected("the end of the expression"), from: 0)
  }
  return (item, ambiguity)
}

/// The lexer's and the parser's errors by place; where the lexer complained of a token the parser only stumbled over
/// it.
private func mergeDiagnostics(_ lexical: [SyntaxError], _ syntactic: [SyntaxError], _ tokens: [Token]) -> [SyntaxError]
{
  guard !lexical.isEmpty else { return syntactic }
  let invalid = Set(tokens.lazy.filter { $0.kind == .invalid }.map(\.start))
  let rest = syntactic.filter { !invalid.contains($0.span.start) }
  // Sorted stably by place: the parser's own order decides among equals.
  let sorted = (lexical + rest).enumerated().sorted {
    ($0.element.span.start, $0.offset) < ($1.element.span.start, $1.offset)
  }
  return sorted.prefix(Parser.errorsMax).map(\.element)
}

extension Parser {
  /// The maximum number of errors; parsing stops there.
  static let errorsMax = 100

  /// grammar: unit
  mutating func parseStatements() -> (statements: [Statement], errors: [SyntaxError]) {
    var statements: [Statement] = []
    while true {
      while take(.semicolon) {}
      if isAt(.endOfText) || recovered.count >= Self.errorsMax { return (statements, distinctErrors) }
      let start = index
      let isSource = startsSource()
      do throws(SyntaxError) {
        let statement = try parseStatement()
        try expectStatementEnd()
        if isAt(.rightBrace), tokens[index - 1].kind != .rightBrace || !current.hasNewlineBefore {
          let error = SyntaxError("`}` closes nothing", at: span(current))
          guard options.recoversInBlocks else { throw error }
          recovered.append(error)
          advance()
        }
        statements.append(statement)
        // The file may make databases and tables, which later statements need when they are bound.
        if isSource { statements.append(Statement(.go, span: statement.span)) }
      } catch {
        if options.recoversInBlocks {
          (mode, nesting) = (.script, 0)
          statements += salvage(from: start, after: error)
        } else {
          recovered.append(hintingAtComment(explained(error, from: start), from: start))
          recover(from: start)
        }
      }
    }
  }

  /// The first error of each location: the end of the text is one for every open block.
  private var distinctErrors: [SyntaxError] {
    guard options.recoversInBlocks else { return recovered }
    var seen: Set<UInt32> = []
    return recovered.filter { seen.insert($0.span.start).inserted }.sorted { $0.span.start < $1.span.start }
  }

  /// Goes to the border of the statement that began at token `start`: a `;` or a new line outside of its brackets, or a
  /// line that begins with a word that only begins statements.
  private mutating func recover(from start: Int) {
    mode = .script
    nesting = 0
    let reached = index
    index = start
    var (depth, braces) = (0, 0)
    repeat {
      if isAt(.leftBrace) { braces += 1 } else if isAt(.rightBrace) { braces -= 1 }
      switch current.kind {
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace: depth = max(0, depth - 1)
      default: break
      }
      advance()
      if isAt(.endOfText) { return }
      if index <= reached, !(index == reached && current.hasNewlineBefore) { continue }
      // No statement begins with `from`: the query with the error goes on.
      if depth == 0, isAt(.semicolon) || current.hasNewlineBefore && !isAt(.from) { return }
      if current.hasNewlineBefore, startsStatementForSure() || braces <= 0 && startsAssignmentForSure() { return }
    } while true
  }

  /// A line that begins with `x =`, where the line before cannot go on with an argument.
  private func startsAssignmentForSure() -> Bool {
    isName(current) && peek(1).kind == .assign && beginsAtMargin(current)
      && ![.comma, .leftParenthesis, .leftBracket].contains(tokens[index - 1].kind)
  }

  func startsStatementForSure(_ other: Token? = nil) -> Bool {
    let token = other ?? current
    guard token.flags.contains(.lowerCase) else { return false }
    switch token.keyword {
    case .def, .defg, .class, .go, .module, .use, .share: break
    default: return false
    }
    return beginsAtMargin(token)
  }

  /// Only such lines start a new statement, so that indented lines in an open block do not.
  private func beginsAtMargin(_ token: Token) -> Bool {
    token.start == 0 || source.bytes[Int(token.start) - 1] == UInt8(ascii: "\n")
  }
}
