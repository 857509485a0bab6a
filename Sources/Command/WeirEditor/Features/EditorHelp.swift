import Weir
import WeirAnalytics
import WeirRuntime
import WeirSeries
import WeirSyntax

/// The explanation of a name, for hover, signature help and completion.
package struct EditorHelp {
  /// A line of code: a signature, or the form of a statement.
  let heading: String
  /// Paragraphs, separated by empty lines.
  let summary: String
  /// Scripts with their results.
  private var examples: [String]
  /// The parameters as the heading shows them, with their names.
  private(set) var parameters: [(label: String, name: String)] = []
  /// Whether the summary comes from a script. Links and tags in it stay text.
  private var isFromScript = false

  package init(heading: String, summary: String, example: Example? = nil) {
    self.heading = heading
    self.summary = summary
    examples = example.map { [$0.text] } ?? []
  }

  /// - Parameter name: the name or alias by which the function is called.
  private init(_ name: String, signature: String, help: FunctionHelp?, isWeirOnly: Bool = false) {
    let list = signature.drop { $0 != "(" }
    let described = (help?.allParameters ?? []).map { parameter in
      parameter.names.map { "`\($0)`" }.joined(separator: ", ") + ": " + parameter.text
    }
    let paragraphs = (help?.allParagraphs ?? []) + (isWeirOnly ? ["Only Weir has it."] : []) + described
    self.init(heading: name + list, summary: paragraphs.joined(separator: "\n\n"))
    examples = help?.examples.map(\.text) ?? []
    var depth = 0
    let labels = list.dropFirst().dropLast().split { character in
      if "({".contains(character) { depth += 1 } else if ")}".contains(character) { depth -= 1 }
      return character == "," && depth == 0
    }
    parameters = labels.map { part in
      let label = part.drop { $0 == " " }
      let name = label.drop { $0 == "[" }.trimmingPrefix("mutable ").prefix { $0.isLetter || $0.isNumber || $0 == "_" }
      return (String(label), String(name))
    }
  }

  init?(builtin name: String) {
    guard let declaration = LanguageCatalog.functions.function(name)?.declaration else {
      guard let unbuilt = LanguageCatalog.functions.unbuilt.function(name) else { return nil }
      self.init(heading: "\(name)(…)", summary: "This function is \(unbuilt.explanation).")
      return
    }
    let isWeirOnly = LanguageCatalog.ownNames.contains(name)
    self.init(name, signature: declaration.signature, help: declaration.help, isWeirOnly: isWeirOnly)
  }

  /// For a function of time-series statements.
  init?(seriesFunction written: String) {
    let name = written.lowercased()
    guard let known = SeriesFunctionDeclaration.all.first(where: { $0.name == name || $0.aliases.contains(name) })
    else { return nil }
    self.init(name, signature: known.signature, help: known.help)
  }

  /// - Parameter written: the word that names the symbol.
  init?(_ symbol: ScriptSymbol, written: String, in analysis: ScriptAnalysis) {
    guard symbol.kind != .builtin else {
      guard let help = EditorHelp(builtin: written) ?? EditorHelp(builtin: symbol.name) else { return nil }
      self = help
      return
    }
    let source = analysis.source(of: symbol.span)
    let isDocumented = ![.parameter, .column].contains(symbol.kind)
    let comment = isDocumented ? source?.comment(above: symbol.extent) ?? "" : ""
    let columns = symbol.members.filter { $0.kind == .column }.map { "`\($0.name)`" + ($0.type.map { " " + $0 } ?? "") }
    let paragraphs = [comment, columns.isEmpty ? "" : "Columns: " + columns.joined(separator: ", ")]
    self.init(
      heading: Self.heading(of: symbol, source), summary: paragraphs.filter { !$0.isEmpty }.joined(separator: "\n\n"))
    (parameters, isFromScript) = (symbol.definition.map(Self.parameters) ?? [], true)
  }

  static func heading(of symbol: ScriptSymbol, _ source: SourceText?) -> String {
    if let definition = symbol.definition {
      let word = symbol.kind == .class ? "class" : definition.isAggregate ? "defg" : "def"
      let name = symbol.function?.name ?? symbol.name
      return "\(word) \(name)(\(parameters(of: definition).map(\.label).joined(separator: ", ")))"
    }
    guard [.variable, .constant].contains(symbol.kind), symbol.extent != symbol.span, let source else {
      return "\(symbol.kind.rawValue) \(symbol.name)" + (symbol.type.map { " :: " + $0 } ?? "")
    }
    let text = source.text(symbol.extent)
    let line = text.prefix(120).prefix { !$0.isNewline }
    return line.count < text.count ? line + " …" : text
  }

  private static func parameters(of definition: FunctionDefinition) -> [(label: String, name: String)] {
    definition.parameters.map { parameter in
      let value = parameter.defaultValue.map { "=" + definition.source.text($0.span) } ?? ""
      return ((parameter.isMutable ? "mutable " : "") + parameter.name.text + value, parameter.name.text)
    }
  }

  /// The help as `MarkupContent`.
  func markup(isMarkdown: Bool, withHeading: Bool = true) -> JSONValue {
    func code(_ text: String) -> String {
      // A fence is longer than any run of backquotes within it.
      let longest = text.split { $0 != "`" }.map(\.count).max() ?? 0
      let fence = String(repeating: "`", count: max(3, longest + 1))
      return isMarkdown ? "\(fence)weir\n\(text)\n\(fence)" : text
    }
    var prose = summary
    if isMarkdown, isFromScript {
      for sign in ["\\", "<", "["] { prose.replace(sign, with: "\\" + sign) }
    }
    let parts = ([withHeading ? code(heading) : "", prose] + examples.map(code)).filter { !$0.isEmpty }
    return ["kind": isMarkdown ? "markdown" : "plaintext", "value": .string(parts.joined(separator: "\n\n"))]
  }
}

extension SourceText {
  /// The comment directly above a definition, without its signs.
  package func comment(above span: SourceSpan) -> String {
    var (number, lines, isInBlock) = (position(of: span.start).line - 1, [Substring](), false)
    while number > 0, lines.count < 60 {
      var text = line(number).drop(while: \.isWhitespace)
      while text.last?.isWhitespace == true { text.removeLast() }
      number -= 1
      if lines.isEmpty, text.hasPrefix("@") { continue }
      if text.hasSuffix("*/"), text.hasPrefix("/*") || !text.contains("/*") {
        (text, isInBlock) = (text.dropLast(2), true)
      }
      guard isInBlock || text.hasPrefix("//") else { break }
      if text.contains("/*") { isInBlock = false }
      lines.append(text.drop { $0 == "/" || $0 == "*" }.drop { $0 == " " })
    }
    return lines.reversed().drop(while: \.isEmpty).joined(separator: "\n")
  }
}
