// Error recovery for tools (`ParserOptions.recoversInBlocks`). A statement with an error is replaced by stand-ins that
// define the same names, so that one mistake causes no others.
extension Parser {
  /// Reads the next statement of a block.
  mutating func readStatement(into statements: inout [Statement]) throws(SyntaxError) {
    let (start, outerMode, outerNesting) = (index, mode, nesting)
    do throws(SyntaxError) {
      let statement = try parseStatement()
      try expectStatementEnd()
      statements.append(statement)
    } catch {
      guard options.recoversInBlocks else { throw error }
      (mode, nesting) = (outerMode, outerNesting)
      statements += salvage(from: start, after: error)
    }
  }

  /// Whether the block of the `{` at token `brace` has to end here though its `}` is missing; records that error.
  /// Before the end of the text the indentation decides, and only in a text that lacks a `}`.
  mutating func endsWithoutBrace(_ brace: Int) -> Bool {
    guard options.recoversInBlocks else { return false }
    if isAt(.endOfText) {
      do throws(SyntaxError) { try expectClosing(.rightBrace, for: tokens[brace]) } catch { recovered.append(error) }
      return true
    }
    guard missingBraces > 0, current.hasNewlineBefore, isOutsideOfBlock(brace) else { return false }
    missingBraces -= 1
    recovered.append(unclosed(tokens[brace]))
    return true
  }

  private func isOutsideOfBlock(_ brace: Int) -> Bool {
    let (own, outer, first) = (indentation(index), indentation(brace), brace + 1)
    let isIndented = first < index && (indentation(first) > outer || !tokens[first].hasNewlineBefore)
    if isAt(.rightBrace) { return own < outer && (isIndented || first == index) }
    return own <= outer && isIndented || startsStatementForSure()
  }

  private func indentation(_ token: Int) -> Int { source.indentation(at: tokens[token].start) }

  private func unclosed(_ bracket: Token) -> SyntaxError {
    SyntaxError("this `\(text(bracket))` is not closed", at: span(bracket))
  }

  /// The state of the scan over a statement with an error.
  private struct BrokenStatement {
    let start: Int
    /// The token at which the parser failed.
    let failure: Int
    /// The first `(` or `[` that is never closed.
    let openBracket: Token?
    var brackets = 0
    var braces = 0
  }

  private static let blockWords: Set<Keyword> = [.def, .defg, .if, .else, .for, .do, .while, .try, .catch, .timer]

  /// Records the error of the statement that began at token `start`, and goes to its end. Blocks after the error are
  /// parsed.
  /// - Returns: the stand-ins for the statement.
  mutating func salvage(from start: Int, after error: SyntaxError) -> [Statement] {
    let explanation = explained(error, from: start)
    var broken = BrokenStatement(start: start, failure: index, openBracket: bracketLeftOpen(from: start))
    index = start
    let hasBlocks = Self.blockWords.contains(current.keyword) || isAt(.at)
    var body: [Statement] = []
    repeat {
      if hasBlocks, broken.braces == 0, index >= broken.failure, isAt(.leftBrace), let block = salvagedBlock() {
        body += block
        broken.brackets = 0
      } else {
        body += definedNames(isFirst: index == start).map(standIn)
        skipToken(&broken)
      }
    } while !endsHere(broken)
    // The parser may have taken the next line for the rest of an unfinished statement.
    recovered.append(index < broken.failure ? unfinished(broken) : explanation)
    let statements = standIns(for: broken, body: body, hasBlocks: hasBlocks)
    if recovered.count >= Self.errorsMax { index = tokens.count - 1 }
    return statements
  }

  private func unfinished(_ broken: BrokenStatement) -> SyntaxError {
    let end = SourceSpan(start: previousEnd, end: previousEnd, file: source.file)
    return broken.openBracket.map(unclosed) ?? SyntaxError("expected an expression, but the line ends here", at: end)
  }

  /// Nil where blocks are nested too deeply, which is the error of the statement itself.
  private mutating func salvagedBlock() -> [Statement]? {
    let outerNesting = nesting
    defer { nesting = outerNesting }
    // The level of the broken statement, which has left it.
    guard (try? enter()) != nil else { return nil }
    return try? parseBlock()
  }

  private mutating func skipToken(_ broken: inout BrokenStatement) {
    switch advance().kind {
    case .leftParenthesis, .leftBracket: broken.brackets += 1
    case .rightParenthesis, .rightBracket: broken.brackets = max(0, broken.brackets - 1)
    case .leftBrace: broken.braces += 1
    case .rightBrace: broken.braces = max(0, broken.braces - 1)
    default: break
    }
  }

  private func bracketLeftOpen(from start: Int) -> Token? {
    var open: [Token] = []
    var braces = 0
    for place in start..<tokens.count {
      let token = tokens[place]
      if place > start, place >= index, token.hasNewlineBefore, open.isEmpty || startsStatementForSure(token) { break }
      switch token.kind {
      case .leftParenthesis, .leftBracket: open.append(token)
      case .rightParenthesis, .rightBracket: _ = open.popLast()
      case .leftBrace: braces += 1
      case .rightBrace: braces -= 1
      default: break
      }
      if braces < 0 { break }
    }
    return open.first
  }

  private mutating func endsHere(_ broken: BrokenStatement) -> Bool {
    if isAt(.endOfText) || isAt(.rightBrace) && broken.braces == 0 { return true }
    let isPastError = index >= broken.failure
    let isOutsideOfBrackets = broken.brackets == 0 || broken.openBracket != nil
    if isAt(.semicolon) { return isPastError && isOutsideOfBrackets && broken.braces == 0 }
    guard current.hasNewlineBefore else { return false }
    if isPastError, startsStatementForSure() { return true }
    guard isOutsideOfBrackets, !continuesStatement(current),
      indentation(index) <= indentation(broken.start) || !tokens[broken.start].hasNewlineBefore
    else { return false }
    guard broken.braces == 0 else {
      guard isPastError, missingBraces > 0, !isAt(.rightBrace) else { return false }
      missingBraces -= 1
      return true
    }
    return isPastError || beginsSwallowedStatement(broken)
  }

  /// Whether a line before the error is a statement of its own, after one that is unfinished.
  private func beginsSwallowedStatement(_ broken: BrokenStatement) -> Bool {
    guard isName(current) else { return false }
    let (previous, isAssignment) = (tokens[index - 1].kind, peek(1).kind == .assign)
    guard broken.brackets > 0 else {
      return isAssignment && broken.failure == index + 1 && (previous == .assign || BinaryOperator(previous) != nil)
    }
    return isAssignment || ![.comma, .leftParenthesis, .leftBracket].contains(previous)
  }

  private func continuesStatement(_ token: Token) -> Bool {
    guard token.kind == .identifier else {
      return [.leftBrace, .rightParenthesis, .rightBracket, .dot, .comma].contains(token.kind)
    }
    let isClause = Self.clauseWords.contains(token.keyword) || Self.clauseWordPairs[token.keyword] != nil
    return peek(1).kind != .assign && (isClause || [.from, .else, .catch, .while, .and, .or].contains(token.keyword))
  }

  // MARK: Stand-ins

  /// The variables that an assignment, a loop or a handler defines from the current token on.
  private func definedNames(isFirst: Bool) -> [Token] {
    var names: [Token] = []
    let previous = tokens[max(0, index - 1)]
    let isBound = previous.kind == .leftParenthesis && index > 1 && [.for, .catch].contains(tokens[index - 2].keyword)
    let isStart = isFirst || current.hasNewlineBefore || [.leftBrace, .semicolon].contains(previous.kind)
    guard isBound || isStart && previous.kind != .comma || previous.keyword == .const else { return [] }
    while isName(peek(2 * names.count)) {
      names.append(peek(2 * names.count))
      guard peek(2 * names.count - 1).kind == .comma else { break }
    }
    return !names.isEmpty && (isBound || peek(2 * names.count - 1).kind == .assign) ? names : []
  }

  private func standIn(for name: Token) -> Statement {
    let target = Expression(.name(Name(text(name))), span: span(name))
    let assignment = Assignment(targets: [target], operation: nil, value: Expression(.constant(.null)))
    return Statement(.assignment(assignment), span: span(name))
  }

  private func standIns(for broken: BrokenStatement, body: [Statement], hasBlocks: Bool) -> [Statement] {
    let span = span(from: tokens[broken.start].start)
    let head = tokens[broken.start..<index].prefix { $0.kind != .leftBrace }
    let words = head.first?.kind == .at ? head.drop { $0.keyword != .def && $0.keyword != .defg } : head
    guard let word = words.first, [.def, .defg, .class].contains(word.keyword), let name = words.dropFirst().first,
      isName(name)
    else {
      // A loop allows `break` in the blocks.
      return hasBlocks ? [Statement(.doWhile(body: body, Expression(.constant(.null))), span: span)] : body
    }
    let definition = FunctionDefinition(
      name: Identifier(text(name), span: self.span(name)), parameters: parameters(in: words),
      body: .block(hasBlocks ? body : []), span: span, source: source)
    return [Statement(.function(definition), span: span)]
  }

  private func parameters(in head: ArraySlice<Token>) -> [Parameter] {
    var seen: Set<String> = []
    return head.dropFirst(2).prefix { $0.kind != .rightParenthesis }.compactMap { token in
      guard isName(token), token.keyword != .mutable, seen.insert(text(token)).inserted else { return nil }
      return Parameter(name: Identifier(text(token), span: span(token)), isMutable: true)
    }
  }
}
