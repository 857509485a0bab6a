import Weir
import WeirBuiltins
import WeirPortability
import WeirRuntime
import WeirSeries

/// The parts of the manual that are made from declarations and help texts.
enum GeneratedText {
  static func named(_ name: String) throws -> [String] {
    switch name {
    case "reference": reference()
    case "own functions": ownFunctions()
    case "own arguments": ownArguments()
    case "not built": unbuiltFunctions()
    case "time-series functions": seriesFunctions()
    case "limits of TDengine":
      ["| rule | limit |", "|---|---|"] + PortabilityRule.all.map { "| \($0.limit.name) | \($0.limit.text) |" }
    case "settings": settings()
    case "fixed settings": fixedSettings()
    default: try functions(named: name)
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

  /// The index of the pages in `docs/functions/`.
  private static func reference() -> [String] {
    let all = LanguageCatalog.declarations
    var lines = ["\(all.count) functions, and \(all.flatMap(\.aliases).count) other names for them."]
    for topic in topics {
      let page: String = "functions/\(anchor(topic.title)).md"
      lines += ["", "## \(topic.title)", ""] + index(of: topic.functions.map(\.name), on: page)
    }
    let series: [String] = SeriesFunctionDeclaration.all.map(\.name).sorted()
    return lines + ["", "## Functions of time-series queries", ""] + index(of: series, on: "functions/tdengine-sql.md")
  }

  private static func index(of names: [String], on page: String) -> [String] {
    names.map { "[`\($0)`](\(page)#\(anchor($0)))" }
  }

  /// The text `functions: TITLE`, which has the functions of one topic.
  private static func functions(named name: String) throws -> [String] {
    guard let topic = topics.first(where: { "functions: " + $0.title == name }) else {
      throw PageError(description: "there is no generated text `\(name)`")
    }
    let functions = topic.functions.compactMap { function in function.help.map { ($0, function.aliases) } }
    return entries(functions) { LanguageCatalog.ownNames.contains($0) ? " (Weir only)" : "" }
  }

  /// The functions with their aliases and examples, then the shared sections that they use.
  /// - Parameter mark: returns the remark that follows a name.
  private static func entries(_ functions: [(FunctionHelp, [String])], mark: (String) -> String) -> [String] {
    var lines: [String] = []
    for (help, aliases) in functions {
      lines += ["", "## \(help.name)", "", "`\(help.heading)`\(mark(help.name))"] + description(of: help)
      var notes = references(of: help)
      let otherNames = aliases.map { "`\($0)`" + mark($0) }.joined(separator: ", ")
      if !aliases.isEmpty { notes.append("Also called \(otherNames).") }
      if !notes.isEmpty { lines += ["", notes.joined(separator: " ")] }
      for example in help.examples { lines += ["", "```dos"] + example.text.lines + ["```"] }
    }
    var seen: Set<String> = []
    for section in functions.flatMap({ $0.0.sections }) where seen.insert(section.heading).inserted {
      lines += ["", "## Shared: \(section.heading)"] + description(of: section)
    }
    return lines
  }

  private static func description(of help: FunctionHelp) -> [String] {
    let items = help.parameters.map { "- \(code($0.names)): \(prose($0.text))" }
    return help.paragraphs.flatMap { ["", prose($0)] } + (items.isEmpty ? [] : [""] + items)
  }

  /// A sentence for each shared section, with the parameters that the function takes from it.
  private static func references(of help: FunctionHelp) -> [String] {
    let own = help.parameters.flatMap(\.names)
    var remaining = help.allParameters.flatMap(\.names).filter { !own.contains($0) }
    return help.sections.map { section -> String in
      let described = section.parameters.flatMap(\.names)
      let taken = remaining.filter { described.contains($0) }
      remaining.removeAll { described.contains($0) }
      let subject = taken.isEmpty ? "See also" : "For \(code(taken)), see"
      return "\(subject) [\(section.heading)](#\(anchor("shared " + section.heading)))."
    }
  }

  private static func code(_ names: [String]) -> String { names.map { "`\($0)`" }.joined(separator: ", ") }

  private static func anchor(_ heading: String) -> String {
    heading.lowercased().filter { $0.isLetter || $0.isNumber || " -_".contains($0) }.replacing(" ", with: "-")
  }

  private static func ownFunctions() -> [String] {
    ["| topic | functions |", "|---|---|"]
      + topics.compactMap { topic -> String? in
        let names = topic.functions.flatMap { [$0.name] + $0.aliases }.filter(LanguageCatalog.ownNames.contains)
        return names.isEmpty ? nil : "| \(topic.title) | \(names.map { "`\($0)`" }.joined(separator: " ")) |"
      }
  }

  private static func ownArguments() -> [String] {
    ["", "| function | added arguments |", "|---|---|"]
      + LanguageCatalog.declarations.map(\.name).sorted().compactMap { name -> String? in
        guard let function = LanguageCatalog.functions.function(name), let first = function.firstOwnParameter
        else { return nil }
        return "| `\(name)` | \(code(function.parameters.list[first...].map(\.name))) |"
      }
  }

  private static func seriesFunctions() -> [String] {
    let declarations = SeriesFunctionDeclaration.all.sorted { $0.name < $1.name }
    let functions = declarations.compactMap { function in function.help.map { ($0, function.aliases) } }
    return entries(functions) { _ in "" }
  }

  private static func unbuiltFunctions() -> [String] {
    let unbuilt = StandardCatalog.unbuilt
    let groups = Dictionary(grouping: unbuilt.all.sorted()) { name in
      unbuilt.function(name)?.explanation.split(separator: ": ", maxSplits: 1).dropFirst().joined() ?? ""
    }
    return [
      "\(unbuilt.all.count) functions are not implemented.", "", "| functions | the error's advice |", "|---|---|",
    ]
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
