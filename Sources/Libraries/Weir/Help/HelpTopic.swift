import CWeir
import WeirRuntime
import WeirSeries

/// A file of `Sources/Libraries/CWeir/Topics`. The files are parsed when help is first asked for, not at start-up.
package struct HelpTopic: Sendable {
  /// The name of the file, without `.txt`.
  package let name: String
  package let functions: [FunctionHelp]

  package static let all: [HelpTopic] = {
    var topics: [HelpTopic] = []
    var entry = weir_help_topics()
    while let name = entry.pointee.name, let text = entry.pointee.text {
      topics.append(HelpTopic(name: String(cString: name), functions: HelpParser.functions(in: text)))
      entry += 1
    }
    return topics
  }()

  /// The functions of time-series queries have names of their own: `avg` exists in both languages.
  package var isOfSeriesQueries: Bool { name == "series-queries" }

  fileprivate static let builtins = byName(all.filter { !$0.isOfSeriesQueries })
  fileprivate static let seriesFunctions = byName(all.filter(\.isOfSeriesQueries))

  private static func byName(_ topics: [HelpTopic]) -> [String: FunctionHelp] {
    Dictionary(topics.flatMap(\.functions).map { ($0.name, $0) }) { first, _ in first }
  }
}

extension Builtin {
  /// The help of a function of `LanguageCatalog`, found by its name.
  package var help: FunctionHelp? { HelpTopic.builtins[name] }
}

extension SeriesFunctionDeclaration {
  package var help: FunctionHelp? { HelpTopic.seriesFunctions[name] }
}
