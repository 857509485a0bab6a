import WeirRuntime
import WeirSyntax

/// The parsed text of the console's editor. It finds the part that Ctrl-Enter runs, which is never half a statement.
struct EditorScript {
  /// Statements that share a line.
  private struct Group {
    var span: SourceSpan
    var lines: ClosedRange<Int>
  }

  /// The text, with blanks in place of dot commands.
  let source: SourceText
  private let commandLines: Set<Int>
  private let options: ParserOptions
  private let parsed: ParsedUnit

  init(_ text: String, name: String, in session: SessionContext) {
    var lines = text.utf8.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
      .map { String(Substring($0)) }
    commandLines = Set(lines.indices.filter { ConsoleCommand(lines[$0]) != nil }.map { $0 + 1 })
    for line in commandLines { lines[line - 1] = String(repeating: " ", count: lines[line - 1].utf8.count) }
    source = session.addSource(lines.joined(separator: "\n"), name: name)
    options = session.parserOptions()
    parsed = parseUnit(source, options: options)
  }

  /// The lines, from 1, of the statement at an offset, or right above an empty line; nil when there is none.
  /// - Throws: a syntax error that may belong to that statement: it stands next to it, or leaves a bracket open.
  func linesOfStatement(at offset: UInt32) throws -> ClosedRange<Int>? {
    let line = source.position(of: offset).line
    if commandLines.contains(line) { return line...line }
    let groups = groups
    guard !groups.isEmpty else {
      guard parsed.diagnostics.isEmpty else { throw refusal(forErrorAfter: 0) }
      return nil
    }
    let index = groups.lastIndex { $0.lines.lowerBound <= line } ?? 0
    if !parsed.diagnostics.isEmpty { try checkErrors(around: index, in: groups) }
    let group = groups[index]
    let isRightBelow = line == group.lines.upperBound + 1 && source.line(line).allSatisfy(\.isWhitespace)
    guard group.lines.contains(line) || isRightBelow else { return nil }
    try check(from: group.span.start, to: group.span.end)
    return group.lines
  }

  private func checkErrors(around index: Int, in groups: [Group]) throws {
    // The parser leaves out statements with errors, so their tokens lie in the gaps between the groups.
    var open: [UInt32] = []
    for gap in 0...index + 1 {
      let start = gap == 0 ? 0 : groups[gap - 1].span.end
      let kinds = tokenKinds(from: start, to: gap < groups.count ? groups[gap].span.start : UInt32(source.bytes.count))
      if gap >= index, !kinds.isEmpty { throw refusal(forErrorAfter: start) }
      for kind in kinds {
        if Self.openers.contains(kind) { open.append(start) }
        if Self.closers.contains(kind) { _ = open.popLast() }
      }
    }
    if let start = open.last { throw refusal(forErrorAfter: start) }
  }

  /// Checks the last `delete` or `update` of a part. It is found by its tokens, so it may stand in a block, in a
  /// comment, or in text with errors.
  /// - Throws: when the text after the part may still belong to it.
  func check(from start: UInt32, to end: UInt32) throws {
    let (rest, length) = (part(from: start, to: UInt32(source.bytes.count)), end - start)
    let tokens = tokenize(rest, .withoutSession)
    let inside = tokens.indices.dropLast().prefix { tokens[$0].start < length }
    let first = inside.reversed().prefix { tokens[$0].kind != .semicolon }.first {
      [.delete, .update].contains(tokens[$0].keyword) && Self.afterVerb.contains(tokens[$0 + 1].kind)
    }
    guard let first else { return }
    var depth = 0
    let inBlock = tokens[first...].prefix {
      depth += Self.openers.contains($0.kind) ? 1 : Self.closers.contains($0.kind) ? -1 : 0
      return depth >= 0
    }
    let change = part(from: start + tokens[first].start, to: start + inBlock[inBlock.endIndex - 1].end)
    let span = parseUnit(change, options: options).unit.statements.first?.span
    // A line that begins with a sign ends a statement, which so may have lost its `where`.
    let clause = inBlock.dropFirst().first {
      $0.kind == .semicolon || [.where, .select, .exec, .delete, .update].contains($0.keyword)
    }
    let losesCondition = clause.map { $0.keyword == .where && $0.start >= length && $0.hasNewlineBefore } == true
    if let span, span.start == 0, tokens[first].start + span.end <= length, !losesCondition { return }
    throw ScriptError(
      .syntax, "what follows may belong to this statement, so nothing has run",
      at: SourceSpan(start: start + tokens[first].start, end: end, file: source.file),
      hint: "select all of it, or end it with `;`")
  }

  /// `from`, a hint or a table. Before other tokens, `delete` and `update` are names.
  private static let afterVerb: [TokenKind] = [
    .identifier, .leftBracket, .word, .closedWord, .doubleQuoted, .singleQuoted, .quotedColumn, .macro,
  ]
  private static let openers: [TokenKind] = [.leftParenthesis, .leftBracket, .leftBrace]
  private static let closers: [TokenKind] = [.rightParenthesis, .rightBracket, .rightBrace]

  private func part(from start: UInt32, to end: UInt32) -> SourceText {
    SourceText(name: source.name, bytes: Array(source.bytes[Int(start)..<Int(max(start, end))]))
  }

  private var groups: [Group] {
    var groups: [Group] = []
    for span in parsed.unit.statements.map(\.span) {
      let (first, last) = (source.position(of: span.start), source.position(of: max(span.start + 1, span.end) - 1))
      var group = Group(span: span, lines: first.line...last.line)
      if let previous = groups.last, previous.lines.upperBound >= first.line {
        groups.removeLast()
        group.span = SourceSpan(start: previous.span.start, end: span.end, file: span.file)
        group.lines = previous.lines.lowerBound...last.line
      }
      groups.append(group)
    }
    return groups
  }

  /// The tokens between two offsets, without semicolons.
  private func tokenKinds(from start: UInt32, to end: UInt32) -> [TokenKind] {
    tokenize(part(from: start, to: end), .withoutSession).map(\.kind).filter { $0 != .semicolon && $0 != .endOfText }
  }

  private func refusal(forErrorAfter offset: UInt32) -> ScriptError {
    let error = parsed.diagnostics.first { $0.span.start >= offset } ?? parsed.diagnostics[0]
    let advice = "nothing has run, because the error may belong to the statement at the cursor; a selection still runs"
    return ScriptError(.syntax, error.message, at: error.span, hint: (error.hint.map { $0 + "; " } ?? "") + advice)
  }
}
