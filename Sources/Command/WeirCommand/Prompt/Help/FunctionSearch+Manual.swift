import WeirCommandIO

extension FunctionSearch {
  /// The sections of the manual that have all words of the query, the best first, each with its best line.
  func sections(in sections: [ManualSection]) -> [(section: ManualSection, line: Substring)] {
    let found = sections.enumerated().compactMap { index, section in
      score(section).map { (score: $0.sum, index: index, line: $0.line) }
    }
    return found.sorted { (-$0.score, $0.index) < (-$1.score, $1.index) }.map { (sections[$0.index], $0.line) }
  }

  /// The weight of a word in a heading, in lines of text.
  private static let headingWeight = 8

  private func score(_ section: ManualSection) -> (sum: Int, line: Substring)? {
    var termScores = terms.map { _ in 0 }
    var best: (score: Int, line: Substring) = (0, "")
    for (index, line) in section.lines.enumerated() where !line.hasPrefix("```") && !line.hasPrefix("<!--") {
      let words = WordMatching.words(of: index == 0 ? "\(section.address) \(line)" : String(line))
      let scores = terms.map { term in
        WordMatching.score(term.word, in: words) * 4
          + (term.synonyms.contains { WordMatching.score($0, in: words) == 2 } ? 1 : 0)
      }
      for term in terms.indices { termScores[term] += scores[term] * (index == 0 ? Self.headingWeight : 1) }
      let sum = scores.reduce(0, +)
      if index > 0, sum > best.score || best.line.isEmpty { best = (sum, line) }
    }
    guard !termScores.contains(0) else { return nil }
    // A long list has every word many times, so a word counts only up to a limit.
    let limit = 8 * (Self.headingWeight + 4)
    let length = 1 + section.lines.count / 40
    return (termScores.map { min($0 / length, limit) }.reduce(0, +) + 2 * best.score, best.line)
  }
}
