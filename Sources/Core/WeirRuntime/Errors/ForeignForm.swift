import WeirSyntax

/// A sequence of tokens from another language, or a common mistake, with a hint that says what to write instead.
///
/// Forms are searched only in the line of an error, so they cannot change the meaning of a script.
///
///     error.hint = ForeignForm.hint(for: error, in: source) ?? error.hint
package final class ForeignForm: Sendable {
  /// Longer lines are generated, and are not searched.
  private static let lineBytesMax: Int = 600
  private static let all: [ForeignForm] = parse(table)

  /// The kinds of error that the form explains.
  private let kinds: [String]
  /// The alternatives for each token.
  private let pattern: [[String]]
  private let hint: String

  private init(kinds: [String], pattern: String, hint: String) {
    self.kinds = kinds
    self.pattern = Self.parts(of: pattern, " ").map { Self.parts(of: $0, "/") }
    self.hint = hint
  }

  /// The hint of the first form within which the error begins, or with which it ends.
  package static func hint(for error: ScriptError, in source: SourceText) -> String? {
    let kind: String = error.cause == .unknownName ? "unknown" : error.kind.rawValue
    let start: Int = source.startOfLine(at: error.span.start)
    let bytes: ArraySlice<UInt8> = source.bytes[start...].prefix(lineBytesMax).prefix { $0 != UInt8(ascii: "\n") }
    guard bytes.count < lineBytesMax, all.contains(where: { $0.kinds.contains(kind) }) else { return nil }
    let line = TokenLine(Array(bytes), errorOffset: Int(error.span.start) - start)
    for form in all where form.kinds.contains(kind) {
      for first in line.tokens.indices {
        guard let end = form.match(from: 0, in: line, at: first) else { continue }
        let lower: UInt32 = UInt32(start) + line.tokens[first].start
        let upper: UInt32 = UInt32(start) + line.tokens[end - 1].end
        if lower <= error.span.start && error.span.start <= upper || error.span.end == upper { return form.hint }
      }
    }
    return nil
  }

  /// Matches the pattern from its element `step` against the tokens from `index`.
  /// - Returns: the index after the last token of the match.
  @inline(never)
  private func match(from step: Int, in line: TokenLine, at index: Int) -> Int? {
    guard step < pattern.count else { return index }
    let isEnd: Bool = line.tokens[index].kind == .endOfText || line.tokens[index].kind == .semicolon
    switch pattern[step][0] {
    case "START":
      let isStart: Bool = index == 0 || line.tokens[index - 1].kind == .semicolon
      return isStart ? match(from: step + 1, in: line, at: index) : nil
    case "HERE":
      return Int(line.tokens[index].start) == line.errorOffset ? match(from: step + 1, in: line, at: index) : nil
    case "PLAIN":
      let isPlain: Bool = line.tokens[index].kind == .identifier && line.tokens[index].keyword == .none
      return isPlain ? match(from: step + 1, in: line, at: index + 1) : nil
    case "END": return isEnd ? index : nil
    case "...":
      var next: Int? = index
      while let position = next {
        if let end = match(from: step + 1, in: line, at: position) { return end }
        next = line.index(afterGroupAt: position)
      }
      return nil
    default:
      let fits: Bool = pattern[step].contains(line.words[index]) || pattern[step].contains(line.className(at: index))
      return fits && !isEnd ? match(from: step + 1, in: line, at: index + 1) : nil
    }
  }

  private static func parse(_ table: String) -> [ForeignForm] {
    var forms: [ForeignForm] = []
    var kinds: [String] = []
    var patterns: [String] = []
    for line in parts(of: table, "\n") {
      if line.hasPrefix("KINDS") {
        kinds = parts(of: line, " ")
      } else if line.hasPrefix("  ") {
        let hint = String(line.dropFirst(2))
        for pattern in patterns { forms.append(ForeignForm(kinds: kinds, pattern: pattern, hint: hint)) }
        patterns = []
      } else {
        patterns.append(line)
      }
    }
    return forms
  }

  @inline(never)
  private static func parts(of text: String, _ separator: Character) -> [String] {
    text.split(separator: separator).map(String.init)
  }
}

/// The tokens of one line. The last one is `.endOfText`.
private final class TokenLine {
  let tokens: [Token]
  /// The text of each token, in lower case.
  let words: [String]
  /// The byte of the line at which the error begins.
  let errorOffset: Int

  init(_ bytes: [UInt8], errorOffset: Int) {
    self.errorOffset = errorOffset
    let source = SourceText(name: "", text: String(decoding: bytes, as: UTF8.self))
    tokens = tokenize(source, TimeSeriesNames())
    words = tokens.map { source.text(SourceSpan(start: $0.start, end: $0.end)).lowercased() }
  }

  func className(at index: Int) -> String {
    switch tokens[index].kind {
    case .identifier: "NAME"
    case .number: "NUMBER"
    case .temporal: "TIME"
    case .duration: "DURATION"
    case .doubleQuoted, .singleQuoted, .word, .closedWord: "STRING"
    default: ""
    }
  }

  /// The index after one token or a pair of brackets; nil at a closing bracket and at the end of the statement.
  func index(afterGroupAt first: Int) -> Int? {
    var depth: Int = 0
    for index in first..<tokens.count {
      switch tokens[index].kind {
      case .endOfText, .semicolon: return depth > 0 ? index : nil
      case .leftParenthesis, .leftBracket, .leftBrace: depth += 1
      case .rightParenthesis, .rightBracket, .rightBrace: depth -= 1
      default: break
      }
      if depth <= 0 { return depth == 0 ? index + 1 : nil }
    }
    return nil
  }
}
