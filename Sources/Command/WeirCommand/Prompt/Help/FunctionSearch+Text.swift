import Weir
import WeirRuntime

extension FunctionSearch {
  /// The functions and sections of the manual that a query finds, or the section at its address, as plain text.
  /// - Returns: nil for a query without a word.
  static func text(for query: String, in session: SessionContext) -> String? {
    let query = query.cut(toBytes: 200).split(separator: " ").joined(separator: " ")
    let search = FunctionSearch(query)
    guard !search.isEmpty else { return nil }
    let entries = FunctionEntry.languageTopics + SessionInspection(session: session).functions().filter(\.isBuiltIn)
    let page = ManualText(ManualSection.at(query)).lines.map(\.text)
    let hits: [Hit] =
      page.isEmpty
      ? first(search.hits(in: entries), functions: 12, sections: 5)
      : entries.filter { $0.name == query }.map(Hit.function)
    var parts = hits.enumerated().map { index, hit -> String in
      switch hit {
      case .section(let section, let line):
        return "Manual, address `\(section.address)`: \(ManualText.withoutMarkup(line).text)"
      case .function(let entry):
        var lines = [entry.signature, entry.summary]
        guard index < 4 else { return lines.joined(separator: "\n") }
        lines += entry.details
        lines += (entry.help?.allParameters ?? []).map { "- " + $0.line }
        lines += entry.examples.map { "Example and its result:\n\($0)" }
        return lines.joined(separator: "\n")
      }
    }
    if !page.isEmpty { parts.append(page.joined(separator: "\n")) }
    return parts.isEmpty ? "nothing found; try other words" : parts.joined(separator: "\n\n")
  }
}
