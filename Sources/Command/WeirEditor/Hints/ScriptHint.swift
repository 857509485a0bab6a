import WeirRuntime
import WeirSyntax

/// A finding that is probably a mistake, and that never changes an exit status.
package struct ScriptHint {
  enum Rule: String {
    case unusedVariable = "unused-variable"
    case unreachableCode = "unreachable-code"
    case unknownColumn = "unknown-column"
  }

  let rule: Rule
  let text: String
  let span: SourceSpan
  /// The name that was probably meant.
  var suggestion: String?

  package var error: ScriptError {
    ScriptError(.value, text, at: span, hint: suggestion.map { "did you mean `\($0)`?" })
  }
}

extension ScriptAnalysis {
  /// The unused variables, unreachable code and misspelt columns, in the order of their locations. A text with a syntax
  /// error has none. Each call parses the text.
  package func hints() -> [ScriptHint] {
    let script = ParsedScript.parse(source)
    guard script.errors.isEmpty else { return [] }
    let names = NameIndex(script, self)
    let all =
      UnusedVariables(script: script, names: names).hints() + UnreachableCode.hints(in: script)
      + MisspeltColumns(script: script, names: names).hints()
    var reported = Set(findings.map(\.error.span).filter { $0.file == source.file }.map(\.start))
    let own = all.filter { reported.insert($0.span.start).inserted }
    return source.unexpected(own, \.error).sorted { $0.span.start < $1.span.start }
  }
}

/// The places at which a script mentions each word.
struct NameIndex {
  /// The symbols that the analysis has resolved, by the offset of their name.
  let symbols: [UInt32: ScriptSymbol]
  /// The offsets of the identifiers with each text, ascending.
  private(set) var identifiers: [String: [UInt32]] = [:]
  /// The offsets of the strings and macros that contain each word in lower case, ascending.
  private(set) var quoted: [String: [UInt32]] = [:]

  init(_ script: ParsedScript, _ analysis: ScriptAnalysis) {
    symbols = Dictionary(analysis.uses.map { ($0.span.start, $0.symbol) }) { first, _ in first }
    for token in script.tokens {
      if token.kind == .identifier {
        identifiers[script.source.text(token), default: []].append(token.start)
      } else if token.isString || token.kind == .macro || token.kind == .macroList || token.kind == .quotedColumn {
        for word in script.source.text(token).lowercased().split(whereSeparator: Self.separatesWords) {
          quoted[String(word), default: []].append(token.start)
        }
      }
    }
  }

  private static func separatesWords(_ letter: Character) -> Bool {
    !letter.isLetter && !letter.isNumber && letter != "_"
  }

  /// The name that a misspelt one resembles. Names such as `bid1` and `bid2`, `prob_n` and `prob_p`, `t` and `pt`, or
  /// `orderQty` and `orderValue` differ on purpose.
  static func nearest(to name: String, among names: [String]) -> String? {
    let own = stem(of: name)
    let others = names.filter { other in
      let stem = stem(of: other)
      return other.lowercased() == name.lowercased()
        || abs(other.count - name.count) <= 1 && !stem.isEmpty && stem != own
    }
    return Suggestion.nearest(to: name, among: others)
  }

  /// The words of a name that have at least three letters, in lower case.
  private static func stem(of name: String) -> String {
    name.lowercased().split { !$0.isLetter }.filter { $0.count >= 3 }.joined()
  }
}
