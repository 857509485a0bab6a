/// The parameters of a text. In the tree each is a name that no script can write: `?1` for the first `?`, and `?low`
/// for `$low`.
package struct ScriptParameters: Sendable {
  /// The number of `?`.
  package private(set) var count = 0
  /// The words after `$`, each once, in the order of the text.
  package private(set) var names: [String] = []
  /// The text with plain variables in the places of the parameters, where it defines a stream, view or topic with some.
  /// Such a definition keeps its text, and the values of the variables in it.
  package private(set) var plainText: String?
  /// The end of the plain variables. It follows from the text, so that no column of another view has their name.
  private var suffix = ""
  /// The name in the tree, by the source offset of the token.
  fileprivate var variables: [UInt32: String] = [:]

  package init() {}

  init(_ tokens: [Token], _ source: SourceText) {
    var known: Set<String> = []
    for token in tokens where token.flags.contains(.parameter) {
      let name = source.text(SourceSpan(start: token.start + 1, end: token.end))
      if name.isEmpty { count += 1 } else if known.insert(name).inserted { names.append(name) }
      variables[token.start] = name.isEmpty ? "?\(count)" : "?\(name)"
    }
  }

  /// The names in the tree, or in `plainText` where there is one: those of each `?`, then those of `names`.
  package var variableNames: [String] {
    let all = (0..<count).map { "?\($0 + 1)" } + names.map { "?\($0)" }
    return plainText == nil ? all : all.map { Self.columnName(of: $0) + suffix }
  }

  package static func isVariableName(_ name: String) -> Bool { name.utf8.first == UInt8(ascii: "?") }

  /// The name of a column that is made of a variable. A column with the name of a parameter would hide those of
  /// later scripts.
  package static func columnName(of variable: String) -> String {
    isVariableName(variable) ? "weirParameter\(variable.dropFirst())" : variable
  }

  fileprivate mutating func writePlainText(_ tokens: [Token], _ source: SourceText) {
    // FNV-1a
    suffix = "_" + String(source.bytes.reduce(0x811C_9DC5) { ($0 ^ UInt32($1)) &* 0x0100_0193 }, radix: 16)
    var bytes: [UInt8] = []
    var position = 0
    for token in tokens {
      guard let variable = variables[token.start] else { continue }
      bytes += source.bytes[position..<Int(token.start)]
      bytes += " \(Self.columnName(of: variable))\(suffix) ".utf8
      position = Int(token.end)
    }
    plainText = String(decoding: bytes + source.bytes[position...], as: UTF8.self)
  }
}

extension Parser {
  /// grammar: boundValue
  mutating func parseBoundValue() -> Expression {
    if parameters.variables.isEmpty { parameters = ScriptParameters(tokens, source) }
    let token = advance()
    boundOffsets.insert(token.start)
    return Expression(.name(Name(parameters.variables[token.start] ?? text(token))), span: span(token))
  }

  /// Refuses the parameters of a statement that were read as names, and all in a function or class.
  /// - Parameter first: the index of the first token of the statement.
  mutating func checkParameters(of statement: Statement, from first: Int) throws(SyntaxError) {
    for token in tokens[first..<index] where token.flags.contains(.parameter) {
      guard boundOffsets.contains(token.start) else {
        throw SyntaxError("a parameter is a value, and cannot stand for a name or an option", at: span(token))
      }
      switch statement.kind {
      case .function, .mapReduce, .classDefinition:
        throw SyntaxError(
          "the definition of a function or class takes no parameters", at: span(token),
          hint: "pass the value as an argument")
      case .createStream, .createNamed: if parameters.plainText == nil { parameters.writePlainText(tokens, source) }
      default: continue
      }
    }
  }
}
