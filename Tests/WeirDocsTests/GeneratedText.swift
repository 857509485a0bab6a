import Weir
import WeirBuiltins
import WeirRuntime
import WeirSeries

/// The parts of the manual that are made from declarations.
enum GeneratedText {
  static func named(_ name: String) throws -> [String] {
    switch name {
    case "reference": reference()
    case "own functions": ownFunctions()
    case "not built": unbuiltFunctions()
    case "time-series functions": seriesFunctions()
    case "settings": settings()
    default: throw PageError(description: "there is no generated text `\(name)`")
    }
  }

  private static let declarations = LanguageCatalog.declarations.map { (key: $0.name.lowercased(), declaration: $0) }
    .sorted { ($0.key, $0.declaration.name) < ($1.key, $1.declaration.name) }.map(\.declaration)

  private static func reference() -> [String] {
    var lines = ["\(declarations.count) functions, and \(declarations.flatMap(\.aliases).count) other names for them."]
    var letter = ""
    for declaration in declarations {
      let initial = declaration.name.prefix(1).uppercased()
      if initial != letter { lines += ["", "## \(initial)", ""] }
      letter = initial
      let aliases = declaration.aliases.map { " Also `\($0)`\(mark($0))." }.joined()
      lines.append("- `\(declaration.signature)`\(mark(declaration.name)): \(prose(declaration.summary))\(aliases)")
    }
    return lines
  }

  private static func mark(_ name: String) -> String { LanguageCatalog.ownNames.contains(name) ? " (Weir only)" : "" }

  private static func ownFunctions() -> [String] {
    declarations.flatMap { declaration in
      ([declaration.name] + declaration.aliases).filter(LanguageCatalog.ownNames.contains).map { name in
        "- `\(name)\(declaration.signature.dropFirst(declaration.name.count))`: \(prose(declaration.summary))"
      }
    }
  }

  private static func seriesFunctions() -> [String] {
    SeriesFunctionDeclaration.all.sorted { $0.name < $1.name }.map { function -> String in
      let aliases = function.aliases.map { " Also `\($0)`." }.joined()
      return "- `\(function.signature)`: \(prose(function.summary))\(aliases)"
    }
  }

  private static func unbuiltFunctions() -> [String] {
    let unbuilt = StandardCatalog.unbuilt
    let groups = Dictionary(grouping: unbuilt.all.sorted()) { name in
      unbuilt.function(name)?.explanation.split(separator: ": ", maxSplits: 1).dropFirst().joined() ?? ""
    }
    return ["\(unbuilt.all.count) functions are not built.", "", "| functions | the error's advice |", "|---|---|"]
      + groups.sorted { $0.value[0] < $1.value[0] }.map { advice, names in
        "| \(names.map { "`\($0)`" }.joined(separator: " ")) | \(advice) |"
      }
  }

  private static func settings() -> [String] {
    SettingDeclaration.groups.flatMap { group in
      ["", "### \(group.title)", "", "| setting | default | meaning |", "|---|---|---|"]
        + group.settings.map { setting in
          "| `\(setting.name)` | \(setting.defaultValue.isEmpty ? "" : "`\(setting.defaultValue)`") | \(setting.summary) |"
        }
    }
  }

  /// Escapes the signs that Markdown would take for markup outside of backquotes.
  private static func prose(_ text: String) -> String {
    var isCode = false
    return text.map { character in
      if character == "`" { isCode.toggle() }
      return !isCode && "*<\\".contains(character) ? "\\\(character)" : String(character)
    }.joined()
  }
}
