import Weir
import WeirRuntime

extension FunctionSearch {
  /// The functions and sections of the manual that a query finds, or the section at its address, as plain text.
  /// - Returns: nil for a query without a word.
  static func text(for query: String, in session: SessionContext) -> String? {
    // A search has no time limit, and reads the manual once for each word.
    let query = query.cut(toBytes: 200).split(separator: " ").prefix(12).joined(separator: " ")
    let search = FunctionSearch(query)
    guard !search.isEmpty else { return nil }
    let entries = FunctionEntry.languageTopics + SessionInspection(session: session).functions().filter(\.isBuiltIn)
    let page = ManualSection.at(query).flatMap(\.lines).filter { !$0.hasPrefix("<!--") }
    let found = page.isEmpty ? Array(search.results(in: entries).prefix(12)) : entries.filter { $0.name == query }
    var parts = found.enumerated().map { index, entry -> String in
      var lines = [entry.signature, entry.summary]
      guard index < 4 else { return lines.joined(separator: "\n") }
      lines += entry.details
      lines += (entry.help?.allParameters ?? []).map { "- " + $0.line }
      lines += entry.examples.map { "Example and its result:\n\($0)" }
      return lines.joined(separator: "\n")
    }
    parts +=
      page.isEmpty
      ? search.sections(in: ManualSection.all).prefix(5).map { "Manual, address `\($0.section.address)`: \($0.line)" }
      : [page.joined(separator: "\n")]
    return parts.isEmpty ? "nothing found; try other words" : parts.joined(separator: "\n\n")
  }
}
