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
    case "limits of TDengine":
      ["| rule | limit |", "|---|---|"] + PortabilityRule.all.map { "| \($0.name) | \($0.limit) |" }
    case "settings": settings()
    case "fixed settings": fixedSettings()
    default: throw PageError(description: "there is no generated text `\(name)`")
    }
  }

  /// The functions of each heading, in alphabetical order.
  private static var topics: [(title: String, functions: [Builtin])] {
    let topics = LanguageCatalog.topics
    var seen: Set<String> = []
    return topics.map(\.title).filter { seen.insert($0).inserted }.map { title in
      let functions = topics.filter { $0.title == title }.flatMap(\.functions)
      return (title, functions.sorted { ($0.name.lowercased(), $0.name) < ($1.name.lowercased(), $1.name) })
    }
  }

  private static func reference() -> [String] {
    let all = LanguageCatalog.declarations
    var lines = ["\(all.count) functions, and \(all.flatMap(\.aliases).count) other names for them.", ""]
    lines += topics.map { "- [\($0.title)](#\($0.title.lowercased().filter { $0 != "," }.replacing(" ", with: "-")))" }
    for topic in topics {
      lines += ["", "## \(topic.title)", ""]
      for function in topic.functions {
        let aliases = function.aliases.map { " Also `\($0)`\(mark($0))." }.joined()
        lines.append("- `\(function.signature)`\(mark(function.name)): \(prose(function.summary))\(aliases)")
      }
    }
    return lines
  }

  private static func mark(_ name: String) -> String { LanguageCatalog.ownNames.contains(name) ? " (Weir only)" : "" }

  private static func ownFunctions() -> [String] {
    ["| topic | functions |", "|---|---|"]
      + topics.compactMap { topic -> String? in
        let names = topic.functions.flatMap { [$0.name] + $0.aliases }.filter(LanguageCatalog.ownNames.contains)
        return names.isEmpty ? nil : "| \(topic.title) | \(names.map { "`\($0)`" }.joined(separator: " ")) |"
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

  private static func fixedSettings() -> [String] {
    let rows = [(true, "is always `true`"), (false, "is always `false`"), (nil, "names files that are not loaded")]
    return ["", "| setting | in Weir |", "|---|---|"]
      + rows.map { (value: Bool?, text: String) in
        let names = FixedSetting.all.filter { $0.value == value }.map { "`\($0.name)`" }
        return "| \(names.joined(separator: ", ")) | \(text) |"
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
