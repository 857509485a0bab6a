/// A number, time or string in a text that a variable with its value could replace.
///
///     TextLiteral.all(in: source).map(\.constant)   // 7 and "a" for `id = 7 and name = "a"`
///
/// Nulls, characters, SHORT numbers and strings with escapes are left out, because they have rules of their own.
package struct TextLiteral {
  /// Includes a minus directly before a number.
  package let span: SourceSpan
  package let constant: Constant
  /// Equal for literals that the parser treats alike. It is no ASCII character.
  package let shape: UInt8

  /// The literals of a script, in the order of the text; none if it has a lexical error.
  package static func all(in source: SourceText) -> [TextLiteral] {
    let (tokens, _, errors) = Lexer.tokenize(source, ParserOptions(.withoutSession))
    guard errors.isEmpty else { return [] }
    var literals: [TextLiteral] = []
    for index in tokens.indices {
      let token: Token = tokens[index]
      let isNegative: Bool =
        token.kind == .number && index > 0 && tokens[index - 1].kind == .subtract && !token.hasBlankBefore
      guard let constant = constant(of: token, isNegative: isNegative, in: source) else { continue }
      let span = SourceSpan(
        start: isNegative ? tokens[index - 1].start : token.start, end: token.end, file: source.file)
      literals.append(
        TextLiteral(span: span, constant: constant, shape: token.kind.rawValue | (isNegative ? 192 : 128)))
    }
    return literals
  }

  /// The words of a text that may be names, without their quotes.
  package static func words(in source: SourceText) -> Set<String> {
    var words: Set<String> = []
    for token in Lexer.tokenize(source, ParserOptions(.withoutSession)).tokens {
      let marks: (before: UInt32, after: UInt32)
      switch token.kind {
      case .identifier: marks = (0, 0)
      case .word: marks = (1, 0)
      case .closedWord, .singleQuoted, .doubleQuoted: marks = (1, 1)
      case .quotedColumn: marks = (2, 1)
      default: continue
      }
      words.insert(source.text(SourceSpan(start: token.start + marks.before, end: token.end - marks.after)))
    }
    return words
  }

  private static func constant(of token: Token, isNegative: Bool, in source: SourceText) -> Constant? {
    let span: SourceSpan = SourceSpan(start: token.start, end: token.end)
    switch token.kind {
    case .number:
      guard isDigit(source.bytes[Int(token.start)]),
        case .number(let literal) = NumberLiteralParser.decode(source.text(span), isNegative: isNegative)
      else { return nil }
      switch literal.value {
      case .int(_?), .long(_?), .float(_?), .double(_?): return .number(literal)
      default: return nil
      }
    case .temporal:
      guard let literal = TemporalLiteralParser.decode(source.text(span)), literal.value != nil else { return nil }
      return .temporal(literal)
    case .doubleQuoted: return string(SourceSpan(start: span.start + 1, end: span.end - 1), .double, in: source)
    case .singleQuoted: return string(SourceSpan(start: span.start + 1, end: span.end - 1), .single, in: source)
    case .word: return string(SourceSpan(start: span.start + 1, end: span.end), .word, in: source)
    default: return nil
    }
  }

  private static func string(_ content: SourceSpan, _ style: StringLiteral.Style, in source: SourceText) -> Constant? {
    guard content.range.count > (style == .single ? 1 : 0) else { return nil }
    let quote: UInt8 = source.bytes[content.range.lowerBound - 1]
    // F4 begins the characters that stand for bytes which are not UTF-8. Reading those gives a notice.
    for byte in source.bytes[content.range] where byte < 32 || byte == quote || byte == 92 || byte == 0xF4 {
      return nil
    }
    return .string(StringLiteral(source.text(content), style: style))
  }
}
