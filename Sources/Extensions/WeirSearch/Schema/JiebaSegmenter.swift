import CKernels
import WeirTables

/// Cuts Chinese text into words, as `jieba.cut` does: the most probable path through the words of a dictionary, and a
/// hidden Markov model for runs of characters that this path leaves single.
final class JiebaSegmenter: Sendable {
  /// The words and all their prefixes.
  private let words: SearchTermTable
  /// The logarithm of each word's share of the text; NaN for a prefix that is no word.
  private let weights: [Double]
  private let unknownWeight: Double
  private let model: JiebaModel?

  /// A character, and the offset after it.
  private typealias Letter = (code: UInt32, end: Int)
  typealias Segment = (end: Int, isWord: Bool)

  /// - Parameter dictionaries: lines `word frequency [tag]`. A word without a frequency gets the median.
  init(dictionaries: [TextBytes], model: JiebaModel?) {
    var (words, counts, total) = (SearchTermTable(), [Double](), 0.0)
    var uncounted: [Int] = []
    func number(_ word: TextBytes) -> Int {
      let number = words.number(adding: word)
      if number == counts.count { counts.append(0) }
      return number
    }
    for text in dictionaries {
      var start = text.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0
      while start < text.count {
        var (end, digitsEnd) = (start, start)
        while end < text.count, text[end] > 32 {
          if end > start, text[end] & 0xC0 != 0x80 { _ = number(text.part(start, end)) }
          end += 1
        }
        digitsEnd = end < text.count && text[end] != 10 ? end + 1 : end
        while digitsEnd < text.count, text[digitsEnd] > 32 { digitsEnd += 1 }
        if end > start {
          let (word, count) = (
            number(text.part(start, end)), SearchType.integer(text.part(min(end + 1, digitsEnd), digitsEnd))
          )
          if let count { counts[word] = Double(count) } else { uncounted.append(word) }
          total += Double(count ?? 0)
        }
        start = digitsEnd
        while start < text.count, text[start] != 10 { start += 1 }
        start += 1
      }
    }
    let sorted = uncounted.isEmpty ? [] : counts.filter { $0 > 0 }.sorted()
    for word in uncounted { counts[word] = sorted.isEmpty ? 1 : sorted[sorted.count / 2] }
    let logTotal = log(max(total, Double(uncounted.count), 1))
    (self.words, self.model, unknownWeight) = (words, model, -logTotal)
    weights = counts.map { $0 > 0 ? log($0) - logTotal : .nan }
  }

  private static func isChinese(_ code: UInt32) -> Bool { (0x4E00...0x9FD5).contains(code) }
  private static func isDigit(_ code: UInt32) -> Bool { code &- 48 < 10 }
  private static func isAlphanumeric(_ code: UInt32) -> Bool { isDigit(code) || code < 128 && (code | 32) &- 97 < 26 }

  private static func mayBeInWord(_ code: UInt32) -> Bool {
    isChinese(code) || isAlphanumeric(code) || code < 128 && "+#&._%-".utf8.contains(UInt8(code))
  }

  /// The tokens of a text, which cover it. White space is no word.
  func segments(of text: TextBytes) -> [Segment] {
    var (segments, block, offset) = ([Segment](), [Letter](), 0)
    while offset < text.count {
      let letter = SearchAnalyzer.character(text, offset)
      offset = letter.end
      if Self.mayBeInWord(letter.code) {
        block.append(letter)
        continue
      }
      cut(block, of: text, into: &segments)
      block.removeAll(keepingCapacity: true)
      segments.append((offset, Unicode.Scalar(letter.code)?.properties.isWhitespace != true))
    }
    cut(block, of: text, into: &segments)
    return segments
  }

  private func cut(_ block: [Letter], of text: TextBytes, into segments: inout [Segment]) {
    guard !block.isEmpty else { return }
    let first = segments.last?.end ?? 0
    func weight(_ range: Range<Int>) -> Double? {
      let start = range.lowerBound == 0 ? first : block[range.lowerBound - 1].end
      return words.number(of: text.part(start, block[range.upperBound - 1].end)).map { weights[$0] }
    }
    // The best path from each character to the end, and where its first word ends.
    var paths = [(weight: Double, end: Int)](repeating: (0, block.count), count: block.count + 1)
    for start in block.indices.reversed() {
      var best: (weight: Double, end: Int)?
      for end in start + 1...block.count {
        guard let own = weight(start..<end) else { break }
        if !own.isNaN, own + paths[end].weight >= best?.weight ?? -.infinity { best = (own + paths[end].weight, end) }
      }
      paths[start] = best ?? (unknownWeight + paths[start + 1].weight, start + 1)
    }
    var start = 0
    while start < block.count {
      var end = start
      while end < block.count, paths[end].end == end + 1 { end += 1 }
      if end == start {
        end = paths[start].end
        segments.append((block[end - 1].end, true))
      } else if end == start + 1 || weight(start..<end)?.isNaN == false {
        segments += block[start..<end].map { ($0.end, true) }
      } else {
        cutUnknown(block[start..<end], into: &segments)
      }
      start = end
    }
  }

  /// Cuts characters that the dictionary has no word for.
  private func cutUnknown(_ letters: ArraySlice<Letter>, into segments: inout [Segment]) {
    var rest = letters
    while let first = rest.first?.code {
      var count: Int
      if Self.isChinese(first) {
        let run = rest.prefix { Self.isChinese($0.code) }
        let ends = model?.wordEnds(of: run.map(\.code)) ?? run.map { _ in true }
        segments += zip(run, ends).dropLast().filter(\.1).map { ($0.0.end, true) }
        count = run.count
      } else if Self.isAlphanumeric(first) {
        // A number keeps its fraction and its percent sign.
        count = rest.prefix { Self.isAlphanumeric($0.code) }.count
        let fraction = rest.dropFirst(count + 1).prefix { Self.isDigit($0.code) }.count
        if rest.dropFirst(count).first?.code == 46, fraction > 0 { count += 1 + fraction }
        if rest.dropFirst(count).first?.code == 37 { count += 1 }
      } else {
        count = rest.prefix { !Self.isChinese($0.code) && !Self.isAlphanumeric($0.code) }.count
      }
      segments.append((rest[rest.startIndex + count - 1].end, true))
      rest = rest.dropFirst(count)
    }
  }
}

/// A hidden Markov model whose states are the beginning, the end and the middle of a word, and a single character.
/// All numbers are logarithms, in the order B, E, M, S.
struct JiebaModel: Sendable {
  static let impossible = -3.14e100
  static let states = Array("BEMS")

  var start = [Double](repeating: impossible, count: 4)
  /// From the state `i` to `j` at `4 * i + j`.
  var transitions = [Double](repeating: impossible, count: 16)
  var emissions = [[UInt32: Double]](repeating: [:], count: 4)

  /// The two states that may come before each state. The second wins a tie.
  private static let predecessors = [(1, 3), (0, 2), (0, 2), (1, 3)]

  /// Whether a word ends with each character, by Viterbi's algorithm.
  /// - Precondition: there is a character.
  func wordEnds(of codes: [UInt32]) -> [Bool] {
    var weights = (0..<4).map { start[$0] + (emissions[$0][codes[0]] ?? Self.impossible) }
    var choices: [Int] = []
    for code in codes.dropFirst() {
      weights = (0..<4).map { state in
        let (emission, (first, second)) = (emissions[state][code] ?? Self.impossible, Self.predecessors[state])
        let one = weights[first] + transitions[4 * first + state] + emission
        let other = weights[second] + transitions[4 * second + state] + emission
        choices.append(one > other ? first : second)
        return max(one, other)
      }
    }
    var (state, ends) = (weights[1] > weights[3] ? 1 : 3, [Bool]())
    for index in codes.indices.reversed() {
      ends.append(state == 1 || state == 3)
      if index > 0 { state = choices[4 * (index - 1) + state] }
    }
    return ends.reversed()
  }
}
