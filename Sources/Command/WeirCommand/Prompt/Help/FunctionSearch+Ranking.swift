import Weir
import WeirCommandIO

// Ranks functions and sections on one scale. A term counts for more if few entries have it, and if it stands in a name,
// a heading or a short line. An entry may lack some terms of a phrase.
extension FunctionSearch {
  enum Hit {
    case function(FunctionEntry)
    /// A section of the manual, with its best line.
    case section(ManualSection, line: Substring)
  }

  /// For each term, how clearly an entry is about it, from 0 to 1.
  private struct Evidence {
    var terms: [Double]

    /// Adds the matches of one text. Each further match counts for less.
    mutating func add(_ strengths: [Double]?, weight: Double) {
      guard let strengths else { return }
      for term in terms.indices { terms[term] += (1 - terms[term]) * strengths[term] * weight }
    }
  }

  /// An entry with its evidence. A section has one variant for each line that matches, and is ranked by the best.
  private typealias Candidate = [(hit: Hit, evidence: Evidence)]

  /// Returns the entries that have any term, the best first. A function whose name is the query leads.
  func hits(in functions: [FunctionEntry]) -> [Hit] {
    let candidates: [Candidate] = (functions.map(candidate) + ManualSection.all.map(candidate)).filter { !$0.isEmpty }
    let rarities: [Double] = terms.indices.map { term in
      let count: Int = candidates.count { $0[0].evidence.terms[term] > 0 }
      return 1 / Double(count + 20).squareRoot().squareRoot()
    }
    var ranked: [(score: Double, index: Int, hit: Hit)] = []
    for (index, candidate) in candidates.enumerated() {
      var best: (score: Double, index: Int, hit: Hit) = (0, index, candidate[0].hit)
      for (hit, evidence) in candidate {
        // The root prefers some evidence of all terms to strong evidence of a few.
        var score: Double = zip(evidence.terms, rarities).reduce(0) { $0 + $1.0.squareRoot() * $1.1 }
        if case .function(let function) = hit, function.name.lowercased() == query { score = .infinity }
        // A guide comes before a corner case that matches as well.
        if case .section(let section, _) = hit, section.page.hasPrefix("reference/") { score *= 0.9 }
        if score > best.score { best = (score, index, hit) }
      }
      ranked.append(best)
    }
    return ranked.sorted { (-$0.score, $0.index) < (-$1.score, $1.index) }.map(\.hit)
  }

  private var noEvidence: Evidence { Evidence(terms: terms.map { _ in 0 }) }

  /// The weight of a match in a text, which halves at `length` bytes.
  private static func focus(_ text: Substring, halvingAt length: Double) -> Double {
    length / (length + Double(text.utf8.count))
  }

  private func candidate(_ function: FunctionEntry) -> Candidate {
    var evidence: Evidence = noEvidence
    func add(_ text: String, weight: Double, halvingAt length: Double) {
      evidence.add(matching.strengths(in: text[...]), weight: weight * Self.focus(text[...], halvingAt: length))
    }
    add(function.name, weight: 0.9, halvingAt: 20)
    add(function.summary, weight: 0.8, halvingAt: 150)
    add(function.foreignNames.joined(separator: " "), weight: 0.6, halvingAt: 150)
    add(Self.subjectWords[function.name] ?? "", weight: 0.9, halvingAt: 1000)
    add(function.help?.paragraphs.dropFirst().joined(separator: " ") ?? "", weight: 0.2, halvingAt: 300)
    if terms.count == 1 {
      // A single word may be any part of a name, as `avg` is of `mavg`.
      let name: String = function.name.lowercased()
      if let word = terms[0].first(where: { name == $0 || $0.utf8.count > 2 && name.contains($0) }) {
        evidence.add([word == terms[0][0] ? 1 : WordMatching.synonymStrength], weight: name == word ? 1 : 0.3)
      }
    }
    return evidence.terms.contains { $0 > 0 } ? [(.function(function), evidence)] : []
  }

  private func candidate(_ section: ManualSection) -> Candidate {
    var common: Evidence = noEvidence
    common.add(matching.strengths(in: section.lines[0]), weight: Self.focus(section.lines[0], halvingAt: 100))
    common.add(matching.strengths(in: section.page[...]), weight: section.address == section.page ? 0.5 : 0.2)
    let lines: [Substring] = section.lines.dropFirst().filter { line in
      !line.isEmpty && !["```", "<!--", "Reference: ", "For contributors: "].contains(where: line.hasPrefix)
    }
    let matches: [(line: Substring, strengths: [Double])] = lines.compactMap { line in
      matching.strengths(in: line).map { (line, $0) }
    }
    for match in matches { common.add(match.strengths, weight: 0.4 / Double(lines.count + 4)) }
    guard common.terms.contains(where: { $0 > 0 }) else { return [] }
    return [(.section(section, line: lines.first ?? ""), common)]
      + matches.map { line, strengths in
        var evidence: Evidence = common
        evidence.add(strengths, weight: 0.55 * Self.focus(line, halvingAt: 150))
        // The first cell of a table's row is the heading of that row.
        let cell: Substring = line.hasPrefix("|") ? line.dropFirst().prefix { $0 != "|" } : ""
        evidence.add(matching.strengths(in: cell), weight: 0.8 * Self.focus(cell, halvingAt: 50))
        return (.section(section, line: line), evidence)
      }
  }

  /// Returns the first functions and the first sections among the hits, in their order.
  static func first(_ hits: [Hit], functions: Int, sections: Int) -> [Hit] {
    var room: [Int] = [functions, sections]
    return hits.filter { hit in
      let kind: Int = if case .function = hit { 0 } else { 1 }
      room[kind] -= 1
      return room[kind] >= 0
    }
  }
}
