import Foundation
import Testing
import WeirSyntax

/// The TextMate grammar of `grammar/vscode` knows the words of the lexer.
struct HighlightingTests {
  private struct TextMateGrammar: Decodable {
    struct Group: Decodable { let patterns: [Rule] }
    struct Rule: Decodable { let match: String? }

    let repository: [String: Group]
  }

  @Test func keywordsAreThoseOfTheLexer() throws {
    let file = RepositoryFiles.root.appendingPathComponent("grammar/vscode/weir.tmLanguage.json")
    let grammar = try JSONDecoder().decode(TextMateGrammar.self, from: Data(contentsOf: file))
    let patterns = try #require(grammar.repository["keywords"]).patterns.compactMap(\.match)
    let words = patterns.flatMap { pattern in
      pattern.components(separatedBy: "(?:")[1].prefix { $0 != ")" }.components(separatedBy: "|")
    }
    #expect(words.sorted() == Keyword.allCases.filter { $0 != .none }.map(\.rawValue).sorted())
  }
}
