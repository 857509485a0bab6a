import WeirRuntime
import WeirSyntax

/// The parsed text of the console's editor. It finds the part that Ctrl-Enter runs, which is never half a statement.
struct EditorScript {
  /// Statements that share a line.
  private struct Group {
    var span: SourceSpan
    var lines: ClosedRange<Int>
  }

  private let source: SourceText
  private let parsed: ParsedUnit

  init(_ source: SourceText, in session: SessionContext) {
    self.source = source
    parsed = parseUnit(source, options: session.parserOptions())
  }

  /// The lines, from 1, of the statement at an offset or before it; nil for a text without statements.
  /// - Throws: a syntax error that may belong to that statement: it stands next to it, or leaves a bracket open.
  func linesOfStatement(at offset: UInt32) throws -> ClosedRange<Int>? {
    let line = source.position(of: offset).line
    if ConsoleCommand(source.line(line)) != nil { return line...line }
    let groups = groups
    guard !groups.isEmpty else {
      guard parsed.diagnostics.isEmpty else { throw refusal(forErrorAfter: 0) }
      return nil
    }
    let index = groups.lastIndex { $0.lines.lowerBound <= line } ?? 0
    guard !parsed.diagnostics.isEmpty else { return groups[index].lines }
    // The parser leaves out statements with errors, so their tokens lie in the gaps between the groups.
    var open: [UInt32] = []
    for gap in 0...index + 1 {
      let start = gap == 0 ? 0 : groups[gap - 1].span.end
      let kinds = tokenKinds(from: start, to: gap < groups.count ? groups[gap].span.start : UInt32(source.bytes.count))
      if gap >= index, !kinds.isEmpty { throw refusal(forErrorAfter: start) }
      for kind in kinds {
        if [.leftParenthesis, .leftBracket, .leftBrace].contains(kind) { open.append(start) }
        if [.rightParenthesis, .rightBracket, .rightBrace].contains(kind) { _ = open.popLast() }
      }
    }
    if let start = open.last { throw refusal(forErrorAfter: start) }
    return groups[index].lines
  }

  /// - Throws: for a selection that has the start of a `delete` or `update`, and not its end.
  func check(selection: Range<UInt32>) throws {
    for statement in parsed.unit.statements
    where selection.contains(statement.span.start) && statement.span.end > selection.upperBound {
      switch statement.kind {
      case .delete, .update:
        throw ScriptError(
          .syntax, "the selection ends inside this statement, so nothing has run", at: statement.span,
          hint: "select all of it, or end it with `;`")
      default: continue
      }
    }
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
    let text = SourceText(name: source.name, bytes: Array(source.bytes[Int(start)..<Int(max(start, end))]))
    return tokenize(text, .withoutSession).map(\.kind).filter { $0 != .semicolon && $0 != .endOfText }
  }

  private func refusal(forErrorAfter offset: UInt32) -> ScriptError {
    let error = parsed.diagnostics.first { $0.span.start >= offset } ?? parsed.diagnostics[0]
    let advice = "nothing has run, because the error may belong to the statement at the cursor; a selection still runs"
    return ScriptError(.syntax, error.message, at: error.span, hint: (error.hint.map { $0 + "; " } ?? "") + advice)
  }
}
