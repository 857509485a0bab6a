import WeirSyntax
import WeirTables

// Habits from other languages that read as something else here show as errors that do not name them.
extension ScriptError {
  static let commaHint: String = "a comma continues the query: put the query in parentheses, `(select …)`"

  /// The error with a hint, where the line shows such a habit.
  func explained(in sources: SourceLibrary) -> ScriptError {
    guard let source = sources[span] else { return self }
    var error = self
    if [".csv", ".tsv", ".jsonl"].contains(where: { source.name.hasSuffix($0) }) {
      error.hint = "this file was run as a script; to read it as data, run `weir -c 'loadText(\"\(source.name)\")'`"
    } else if source.hasDashComment(before: span.start) {
      error.hint = SyntaxError.commentHint
    } else if source.hasVerticalMark(behind: span) {
      error.hint = "`\\G` divides by `G` here: `.mode vertical` shows rows one below the other"
    } else if hint == nil || kind == .type, let comparison = source.comparisonReadAsJoin(span) {
      error.hint = "`<-` joins values: write `\(comparison)`"
    } else if let hint = habit(in: source) ?? ForeignForm.hint(for: self, in: source) {
      error.hint = hint
    } else if kind != .user, kind != .interrupted, cause != .warning, source.followsCommaOfOpenQuery(span) {
      // The item may also belong to the query, with a slip in a name.
      let guess: String? = kind == .name && hint?.hasSuffix(Self.commaHint) == false ? hint : nil
      error.hint = (guess.map { $0 + ($0.hasSuffix("?") ? " Otherwise, " : "; ") } ?? "") + Self.commaHint
    } else if hint == nil, kind != .user {
      error.hint = ReferenceHints.hint(forMessage: text)
    }
    return error
  }

  /// The hint of a habit that only errors of some kinds can come from.
  private func habit(in source: SourceText) -> String? {
    if let call = source.wholePrintCall(span) {
      return "`print (…)` prints what is in the parentheses: write `\(call)`"
    }
    switch kind {
    case .name where source.isTextPrefix(span): return "there is no string interpolation: write `\"n = \" + n`"
    case .operation where hint?.hasSuffix(FlatOperators.quoteHint) == true:
      return source.operandBesideNumber(span).map { "`\($0)` has strings: write `double(\($0))`, or quote the number" }
    case .operation: return source.bitSignBetweenComparisons(span).map(FlatOperators.bitSignHint)
    case .arguments where source.hasOpenQuery(span): return Self.commaHint
    default: return nil
    }
  }

  /// Does the same for all errors of a unit.
  package static func explained(_ error: any Error, in sources: SourceLibrary) -> any Error {
    switch error {
    case let error as ScriptError: error.explained(in: sources)
    case let unit as UnitErrors: UnitErrors(explained(list: unit.errors, in: sources))
    default: error
    }
  }

  /// A foreign form may have several unknown words. Only the error of the first is kept.
  private static func explained(list errors: [ScriptError], in sources: SourceLibrary) -> [ScriptError] {
    var seen: Set<String> = []
    var result: [ScriptError] = []
    for error in errors {
      if errors.count > 1, let source = sources[error.span], let form = ForeignForm.hint(for: error, in: source) {
        guard seen.insert("\(source.file) \(source.startOfLine(at: error.span.start)) \(form)").inserted else { continue }
      }
      result.append(error.explained(in: sources))
    }
    return result
  }
}

extension SourceText {
  /// Whether `-- ` stands on the line before `offset`, outside of quotes: two signs of an expression, but a comment in
  /// SQL.
  fileprivate func hasDashComment(before offset: UInt32) -> Bool {
    let start = startOfLine(at: offset)
    let before = bytes[start..<max(start, min(Int(offset), bytes.count))]
    var isQuoted = false
    for place in before.indices.dropLast(2) {
      if bytes[place] == UInt8(ascii: "\"") { isQuoted.toggle() }
      if !isQuoted, bytes[place...].starts(with: "-- ".utf8) { return true }
    }
    return false
  }

  /// Whether the statement ends with `\G`, by which other databases show rows one below the other.
  fileprivate func hasVerticalMark(behind span: SourceSpan) -> Bool {
    let start = min(Int(span.start), bytes.count)
    let end = bytes[start...].firstIndex { $0 == UInt8(ascii: ";") || $0 == UInt8(ascii: "\n") } ?? bytes.count
    let line = bytes[startOfLine(at: span.start)..<end]
    let last = line.lastIndex { $0 != UInt8(ascii: " ") && $0 != UInt8(ascii: "\r") }
    return last.map { line[...$0].suffix(2).elementsEqual("\\G".utf8) } ?? false
  }

  /// The bytes of `span`, with blanks for texts in quotes.
  private func unquoted(_ span: SourceSpan) -> [UInt8] {
    var quote: UInt8?
    var isEscaped = false
    return bytes[span.range.clamped(to: 0..<bytes.count)].map { byte in
      defer { isEscaped = byte == UInt8(ascii: "\\") && !isEscaped }
      if let open = quote {
        if byte == open, !isEscaped { quote = nil }
        return UInt8(ascii: " ")
      }
      guard byte == UInt8(ascii: "\"") || byte == UInt8(ascii: "'") else { return byte }
      quote = byte
      return UInt8(ascii: " ")
    }
  }

  /// `print((1 + 2) * 3)` for `print (1 + 2) * 3`; nil for what `print` prints as a whole.
  fileprivate func wholePrintCall(_ span: SourceSpan) -> String? {
    let code = unquoted(span)
    guard code.starts(with: "print (".utf8) else { return nil }
    var depth = 0
    for (place, byte) in code.enumerated() {
      if byte == UInt8(ascii: "(") { depth += 1 }
      guard byte == UInt8(ascii: ")") else { continue }
      depth -= 1
      if depth == 0 { return place < code.count - 1 ? "print(\(text(span).dropFirst("print ".count)))" : nil }
    }
    return nil
  }

  /// Whether the name at `span` stands directly before a quote, as in `f"value {x}"`.
  fileprivate func isTextPrefix(_ span: SourceSpan) -> Bool {
    let end = span.range.upperBound
    return text(span) == "f" && end < bytes.count && [UInt8(ascii: "\""), UInt8(ascii: "'")].contains(bytes[end])
  }

  /// The sign of `a = 1 & b = 2`, which is read as `a = (1 & b) = 2`.
  fileprivate func bitSignBetweenComparisons(_ span: SourceSpan) -> BinaryOperation? {
    let words = String(decoding: unquoted(span), as: UTF8.self)
      .split(whereSeparator: { $0 == " " || $0 == "\n" })
    guard !words.contains("and"), !words.contains("or"),
      let sign = words.firstIndex(where: { $0 == "&" || $0 == "|" }),
      [words[..<sign], words[sign...]].allSatisfy({ $0.contains { $0.contains { "=<>".contains($0) } } })
    else { return nil }
    return words[sign] == "&" ? .bitAnd : .bitOr
  }

  /// Whether an argument of the call at `span` is a query without parentheses, and a comma follows its `from`.
  fileprivate func hasOpenQuery(_ span: SourceSpan) -> Bool {
    var (depth, code) = (0, [UInt8]())
    for byte in unquoted(span) {
      if byte == UInt8(ascii: ")") || byte == UInt8(ascii: "]") { depth -= 1 }
      if depth == 1 { code += byte == UInt8(ascii: ",") ? Array(" , ".utf8) : [byte] }
      if byte == UInt8(ascii: "(") || byte == UInt8(ascii: "[") { depth += 1 }
    }
    let words = String(decoding: code, as: UTF8.self).split(whereSeparator: \.isWhitespace)
    guard let query = words.firstIndex(where: { $0 == "select" || $0 == "exec" }) else { return false }
    return words[query...].drop { $0 != "from" }.contains(",")
  }

  /// Whether `span` begins in an item after a comma, in a clause of a query that is an argument without parentheses.
  fileprivate func followsCommaOfOpenQuery(_ span: SourceSpan) -> Bool {
    let end: Int = min(Int(span.start), bytes.count)
    let start: Int = startOfLine(at: UInt32(max(0, end - 1000)))
    // For each open bracket, the word before it and the code within it that is in no further brackets.
    var open: [(callee: String, code: [UInt8])] = [("", [])]
    for byte in unquoted(SourceSpan(start..<end, file: span.file)) {
      let last: Int = open.count - 1
      if "([{".utf8.contains(byte) {
        let word: [UInt8] = open[last].code.reversed().prefix { ($0 | 32) &- 97 < 26 || $0 &- 48 < 10 || $0 == 33 }
        open.append((byte == UInt8(ascii: "(") ? String(decoding: word.reversed(), as: UTF8.self) : "", []))
      } else if ")]}".utf8.contains(byte) {
        if last > 0 { open.removeLast() }
      } else {
        open[last].code += ",=".utf8.contains(byte) ? [32, byte, 32] : [byte]
      }
    }
    let operators: [String] = ["", "all", "and", "any", "as", "exists", "from", "in", "join", "not", "or", "union"]
    return open.contains { callee, code in
      let words: [Substring] = String(decoding: code, as: UTF8.self).lowercased().split(whereSeparator: \.isWhitespace)
      guard !operators.contains(callee.lowercased()),
        let query = words.firstIndex(where: { $0 == "select" || $0 == "exec" }),
        query == 0 || words[query - 1] == "," || words[query - 1] == "=", words[query...].contains("from")
      else { return false }
      return words.last { [",", "select", "from", "where", "by", "csort", "having", "limit", "on"].contains($0) } == ","
    }
  }

  /// `lot` for the comparison `lot > 20`, in which no side has quotes.
  fileprivate func operandBesideNumber(_ span: SourceSpan) -> String? {
    let code: String = text(span)
    let sides: [String] = code.split { "<>=!".contains($0) }.map { $0.split(separator: " ").joined(separator: " ") }
    let others: [String] = sides.filter { Double($0) == nil }
    return sides.count == 2 && others.count == 1 && !code.contains { "\"'`".contains($0) } ? others[0] : nil
  }

  /// `k < -limit` for a span with `k<-limit`, where `<-` is an operator.
  fileprivate func comparisonReadAsJoin(_ span: SourceSpan) -> String? {
    // A long span is a whole statement, with another mistake.
    guard span.range.count < 100 else { return nil }
    let words = text(span).split { $0 == " " || $0 == "(" || $0 == ")" || $0 == "," }
    guard let word = words.first(where: { $0.contains("<-") }) else { return nil }
    let sides = word.split(separator: "<-", maxSplits: 1, omittingEmptySubsequences: false)
    guard !sides[0].isEmpty, !sides[1].isEmpty else { return nil }
    return "\(sides[0]) < -\(sides[1])"
  }
}
