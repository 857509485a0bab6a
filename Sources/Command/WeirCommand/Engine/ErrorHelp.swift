import Weir
import WeirRuntime
import WeirSyntax

/// The lines below an error that show how the failed call or statement is written.
final class ErrorHelp {
  /// Longer scripts are generated, and are not tokenized again.
  private static let scriptBytesMax: Int = 200_000
  private static let kinds: [ScriptError.Kind] = [.syntax, .name, .type, .shape, .value, .arguments, .unsupported]
  /// Foreign names of functions that also precede a parenthesis in valid statements.
  private static let clauseWords: [String] = ["ifnull", "nvl", "varchar", "list", "index"]

  private let error: ScriptError
  private let session: SessionContext
  /// The tokens from the start of the error's statement or line to the end of the error.
  private let words: [String]
  /// The index in `words` at which the error begins.
  private let start: Int
  private let isSeries: Bool

  /// The text to append to the first of the rendered errors; empty if there is no help.
  static func text(for errors: [ScriptError], in session: SessionContext) -> String {
    let error: ScriptError = errors[0]
    guard let source = session.sources[error.span], source.bytes.count <= scriptBytesMax else { return "" }
    let help = ErrorHelp(error, source, session)
    let isForeign: Bool = ForeignForm.hint(for: error, in: source) != nil
    var lines: [String] = kinds.contains(error.kind) && !isForeign ? help.lines : []
    let missing = MissingObjectHelp(session: session, words: Array(help.words[help.start...]))
    if let hint = missing.hint(for: error, isTable: !isForeign && help.isUnknownTable) {
      lines.insert("hint: " + hint, at: 0)
    }
    if kinds.contains(error.kind) { lines += help.linesForOtherNames(in: source, besides: errors) }
    return lines.map { "\n" + $0 }.joined()
  }

  private init(_ error: ScriptError, _ source: SourceText, _ session: SessionContext) {
    var tokens: [Token] = []
    for token in tokenize(source, session.timeSeriesNames) {
      guard token.start < error.span.end, token.kind != .endOfText else { break }
      // A syntax error at the start of a line is mostly caused by the line before.
      let isBefore: Bool = token.start < error.span.start || token.start == error.span.start && error.kind != .syntax
      if isBefore && token.flags.contains(.newlineBefore) { tokens = [] }
      if token.start <= error.span.start && tokens.last?.kind == .semicolon { tokens = [] }
      tokens.append(token)
    }
    self.error = error
    self.session = session
    words = tokens.map { source.text(SourceSpan(start: $0.start, end: $0.end)) }
    start = tokens.firstIndex { $0.start >= error.span.start } ?? tokens.count
    isSeries = tokens.contains { $0.flags.contains(.timeSeries) }
  }

  private var lines: [String] {
    if error.kind == .name { return error.cause == .unknownName ? linesForForeignName : [] }
    if error.kind != .syntax, let help = failedFunction {
      return CallHelp.lines(of: help, mentioning: quoted, hasUsage: error.kind == .arguments && error.hint != nil)
    }
    guard error.hint == nil, error.cause == nil || error.kind != .unsupported else { return [] }
    return statementExamples.map { "example: " + $0 }
  }

  /// Whether an unknown name stands in the place of a table.
  private var isUnknownTable: Bool {
    guard error.cause == .unknownName || error.cause == .missing(.table), start > 0, start == words.count - 1
    else { return false }
    return ["from", "join", "into", "update"].contains(words[start - 1].lowercased())
  }

  /// The advice for the foreign calls and constants in the error's line that none of the errors explains.
  private func linesForOtherNames(in source: SourceText, besides errors: [ScriptError]) -> [String] {
    let tokens: [Token] = tokenize(source, session.timeSeriesNames)
    let texts: [String] = tokens.map { source.text(SourceSpan(start: $0.start, end: $0.end)) }
    // The script may define a name in a part that has not run.
    var skipped = Set<String>(zip(texts, texts.dropFirst()).compactMap { $0 == "def" ? $1 : $1 == "=" ? $0 : nil })
    let first: Int = source.startOfLine(at: error.span.start)
    let end: Int = source.bytes[first...].firstIndex(of: UInt8(ascii: "\n")) ?? source.bytes.count
    var lines: [String] = []
    for index in tokens.indices.dropLast() where (first..<end).contains(Int(tokens[index].start)) {
      let (token, name): (Token, String) = (tokens[index], texts[index])
      // SQL's window functions are valid before `over`.
      let isWindow: Bool = texts[index...].prefix(20).drop { $0 != ")" }.dropFirst().first?.lowercased() == "over"
      guard token.kind == .identifier, token.keyword == .none || name == "range", !isWindow,
        !token.flags.contains(.timeSeries), index == 0 || texts[index - 1] != "::",
        texts[index + 1] == "(" || ["True", "False", "None"].contains(name), skipped.insert(name).inserted,
        !Self.clauseWords.contains(name.lowercased()), session.function(named: name) == nil,
        !session.globals.isDefined(name),
        !errors.contains(where: { $0.span.start == token.start || $0.hint != nil && $0.text.contains("`\(name)`") })
      else { continue }
      let method: String? = index > 0 && texts[index - 1] == "." ? session.catalog.foreignHint("." + name) : nil
      if let hint = method ?? session.catalog.foreignHint(name), !errors.contains(where: { $0.hint == hint }) {
        lines.append("also `\(name)`: \(hint)")
      }
    }
    return lines
  }

  /// The parts of the message that are in backquotes.
  private var quoted: [String] {
    let parts: [Substring] = error.text.split(separator: "`", omittingEmptySubsequences: false)
    return stride(from: 1, to: parts.count, by: 2).map { String(parts[$0]) }
  }

  /// An example of the function that the hint recommends in place of a foreign one.
  private var linesForForeignName: [String] {
    guard start < words.count, let hint = error.hint, hint == session.catalog.foreignHint(words[start]),
      let call = hint.split(separator: "`").dropFirst().first, let help = help(String(call.prefix { $0 != "(" }))
    else { return [] }
    return CallHelp.lines(of: help, mentioning: [], hasUsage: true)
  }

  /// The called function that the message names at its start, or else the one whose call the error spans.
  private var failedFunction: FunctionHelp? {
    let called: [String] = zip(words, words.dropFirst()).filter { $1 == "(" }.map(\.0)
    let named: [String] = error.text.split(separator: " ").prefix(3).map { String($0.filter { !"`:".contains($0) }) }
    if let name = (named + quoted).first(where: called.contains), let help = help(name) { return help }
    // A hint, a refusal or a rule of a definition is about the place of the call rather than its arguments.
    guard error.hint == nil, error.kind != .unsupported, words.first?.lowercased() != "create" else { return nil }
    var depth: Int = 0
    for index in words.indices.dropFirst(start + 1).reversed() {
      depth += words[index] == ")" ? 1 : words[index] == "(" ? -1 : 0
      if depth == 0 { return words[index] == "(" && index == start + 1 ? help(words[start]) : nil }
    }
    return nil
  }

  private func help(_ name: String) -> FunctionHelp? {
    if isSeries { return FunctionEntry.seriesFunctions(named: name).first?.help }
    return session.functions[name] == nil ? session.catalog.function(name)?.declaration.help : nil
  }

  /// The examples of the clause that the message names, or else of the last one that begins before the error.
  private var statementExamples: [String] {
    let lowered: [String] = words.map { $0.lowercased() }
    let isSyntax: Bool = error.kind == .syntax
    let named: [Int] = quoted.prefix(1).compactMap { name in lowered.lastIndex { (name + " ").hasPrefix($0 + " ") } }
    let places: [Int] = isSyntax ? named + (0..<start).reversed() : named + [start]
    for place in places + (isSeries ? (0..<start).reversed() : []) {
      let phrase: String = lowered.dropFirst(place).prefix(2).joined(separator: " ")
      let examples: [String] = StatementExamples.examples(for: phrase, isSeries: isSeries, isSyntax: isSyntax)
      if !examples.isEmpty { return examples }
    }
    return []
  }
}
