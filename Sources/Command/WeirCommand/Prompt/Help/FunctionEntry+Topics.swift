import Weir
import WeirRuntime
import WeirSeries

// Entries for the words of the language and the functions of time-series queries, which no session lists.
extension FunctionEntry {
  static let languageTopics = LanguageTopic.all.map { FunctionEntry($0) } + seriesFunctions

  private static let seriesFunctions = SeriesFunctionDeclaration.all.map { function -> FunctionEntry in
    let help = function.help
    return FunctionEntry(
      name: function.name, signature: function.signature, summary: "On time-series tables: " + (help?.summary ?? ""),
      examples: help?.examples.map(\.text) ?? [], help: help, isBuiltIn: true, foreignNames: function.aliases)
  }

  static func seriesFunctions(named name: String) -> [FunctionEntry] {
    let lowered = name.lowercased()
    return seriesFunctions.filter { $0.name == lowered || $0.foreignNames.contains(lowered) }
  }

  init(_ topic: LanguageTopic) {
    self.init(
      name: topic.name, signature: topic.form, summary: topic.summary, examples: topic.example.map { [$0.text] } ?? [],
      isBuiltIn: true, foreignNames: topic.otherNames)
  }

  /// The paragraphs after the summary.
  var details: [String] { Array((help?.allParagraphs ?? []).dropFirst()) }
}
