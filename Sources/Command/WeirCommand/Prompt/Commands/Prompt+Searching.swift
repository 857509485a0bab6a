import Weir
import WeirRuntime
import WeirSyntax
import WeirTables

// `.search` and `.manual`.
extension Prompt {
  private static let sectionsMax = 5
  private static let functionsMax: Int = 8
  /// Up to so many functions that are not built are listed with their advice; more are counted.
  private static let unbuiltMax = 3

  /// Looks through functions, words of the language and the manual.
  func search(_ text: String) {
    let search = FunctionSearch(text)
    guard !search.isEmpty else { return complain(".search needs a word") }
    let hits = search.hits(in: FunctionEntry.languageTopics + engine.inspection.functions().filter(\.isBuiltIn))
    guard !hits.isEmpty else { return complain("no function and no page of the manual has to do with `\(text)`") }
    // Most entries have some word of a phrase, so only the best are shown. A single word lists all its functions.
    guard search.terms.count == 1 else {
      return say(rankedText(FunctionSearch.first(hits, functions: Self.functionsMax, sections: Self.sectionsMax)))
    }
    let found: [FunctionEntry] = hits.compactMap { if case .function(let entry) = $0 { entry } else { nil } }
    let sections: [FunctionSearch.Hit] = FunctionSearch.first(hits, functions: 0, sections: .max)
    let unbuiltNames = Set(LanguageCatalog.functions.unbuilt.all)
    let isUnbuilt = { (entry: FunctionEntry) in unbuiltNames.contains(entry.name) && entry.summary.hasPrefix("(") }
    let parts = [columns(found.filter { !isUnbuilt($0) }), manualText(sections), unbuiltText(found.filter(isUnbuilt))]
      .filter { !$0.isEmpty }
    say(parts.joined(separator: "\n\n"))
  }

  private func columns(_ entries: [FunctionEntry]) -> String {
    TextColumns.text(entries.map { [$0.name, $0.summary] }, width: width)
  }

  /// Returns two lines for each hit: the command that shows it, and its summary or best line.
  private func rankedText(_ hits: [FunctionSearch.Hit]) -> String {
    hits.map { hit -> String in
      let (command, line): (String, Substring) =
        switch hit {
        case .function(let entry): (".help \(entry.name)", entry.summary[...])
        case .section(let section, let line): (".manual \(section.address)", ManualText.withoutMarkup(line).text[...])
        }
      return command + "\n" + TextWidth.cut("  \(line.drop { $0 == " " })", to: min(width, 160))
    }.joined(separator: "\n")
  }

  private func manualText(_ found: [FunctionSearch.Hit]) -> String {
    guard !found.isEmpty else { return "" }
    let count = found.count > Self.sectionsMax ? " (\(Self.sectionsMax) of \(found.count) sections)" : ""
    return "In the manual\(count):\n" + rankedText(Array(found.prefix(Self.sectionsMax)))
  }

  private func unbuiltText(_ entries: [FunctionEntry]) -> String {
    guard entries.count > Self.unbuiltMax else { return columns(entries) }
    let line = "\(entries.count) more functions are documented and not built, such as `\(entries[0].name)`."
    return TextWidth.wrapped(line, to: width).joined(separator: "\n")
  }

  /// Shows a page or a section of the manual; without an address, the list of the pages.
  func showManual(_ address: String) {
    let all = ManualSection.all
    guard !address.isEmpty else { return say(all.filter { $0.address == $0.page }.map { [$0.page, $0.heading] }) }
    let sections = ManualSection.at(address)
    guard !sections.isEmpty else {
      let nearest = Suggestion.nearest(to: address, among: all.map(\.address))
      let advice = nearest.map { "did you mean `\($0)`?" } ?? ".manual lists the pages"
      return complain("the manual has no `\(address)`; \(advice)")
    }
    let lines = ManualText(sections).lines.flatMap { $0.isCode ? [$0.text] : TextWidth.wrapped($0.text, to: width) }
    say(lines.joined(separator: "\n"))
  }
}
