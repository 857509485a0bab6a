import WeirRuntime
import WeirSyntax

/// A comment in an `update` that release 0.4.0 read as arithmetic, as in `set v = v -- w`.
struct FormerSubtraction {
  /// The location of `--`.
  let span: SourceSpan
  /// The names in the comment that had to be columns or variables.
  private(set) var operands: [String] = []

  /// Returns nil if both releases read the statement alike, or if it was a syntax error.
  init?(inUpdateAt statement: SourceSpan, of source: SourceText, _ session: SessionContext) {
    // A comment after the statement begins within these bytes. The limit spares a long line of many statements.
    let reach: Int = min(source.bytes.count, Int(statement.end) + 200)
    let start: Int = Int(statement.start)
    guard start < reach, source.bytes[start..<reach].firstRange(of: "-- ".utf8) != nil else { return nil }
    let end: Int = source.bytes.dropFirst(Int(statement.end)).firstIndex(of: UInt8(ascii: "\n")) ?? source.bytes.count
    let text: String = String(decoding: source.bytes[start..<end], as: UTF8.self)
    let present: SourceText = SourceText(name: "", text: text, reading: source.reading)
    let former: SourceText = SourceText(name: "", text: text, legacy: .beforeChangeComments, reading: source.reading)
    // The statement is one on an ordinary table.
    var options: ParserOptions = session.parserOptions()
    options.timeSeries = .withoutSession
    guard let update = parseUnit(former, options: options).unit.statements.first, update.span.start == 0 else {
      return nil
    }
    let kept: Set<UInt32> = Set(tokenize(present, options.timeSeries).map(\.start))
    let hidden: [Token] = tokenize(former, options.timeSeries).filter {
      $0.start < update.span.end && !kept.contains($0.start)
    }
    guard let first = hidden.first else { return nil }
    span = SourceSpan(start: statement.start + first.start, end: statement.start + first.start + 2, file: source.file)
    var collector: NameCollector = NameCollector()
    collector.visit(Metacode.statement(update))
    for (index, token) in hidden.enumerated() where token.kind == .identifier {
      let word: String = former.text(SourceSpan(start: token.start, end: token.end))
      let isCalled: Bool = index + 1 < hidden.count && [.leftParenthesis, .dot].contains(hidden[index + 1].kind)
      if collector.names.contains(word), !isCalled { operands.append(word) }
    }
  }
}
