/// Splits text into words, as a full-text index does.
package enum WordParser: String, Sendable, CaseIterable {
  /// The whole text is one word.
  case none
  /// Splits at blanks and punctuation, and leaves out words that are in every text.
  case english
  /// English words as they are; of Chinese text every two characters that follow each other.
  case mixed

  /// Words that an English text has anyway, as in Lucene's `StandardAnalyzer`.
  private static let frequentWords: Set<String> = [
    "a", "an", "and", "are", "as", "at", "be", "but", "by", "for", "if", "in", "into", "is", "it", "no", "not", "of",
    "on", "or", "such", "that", "the", "their", "then", "there", "these", "they", "this", "to", "was", "will", "with",
  ]

  package func words(_ text: String, isLowercased: Bool, isStemmed: Bool) -> [String] {
    guard self != .none else { return text.isEmpty ? [] : [text] }
    return pieces(text).flatMap { piece -> [String] in
      if piece.isIdeographic { return WordParser.pairs(piece.text) }
      let word = isLowercased ? piece.text.lowercased() : piece.text
      if WordParser.frequentWords.contains(word) { return [] }
      return [self == .english && isStemmed ? EnglishStemmer.stem(word) : word]
    }
  }

  /// Runs of letters and digits, and in a mixed text runs of ideographs.
  private func pieces(_ text: String) -> [(text: String, isIdeographic: Bool)] {
    var pieces: [(text: String, isIdeographic: Bool)] = []
    var continues = false
    for character in text {
      guard character.isLetter || character.isNumber else {
        continues = false
        continue
      }
      let isIdeographic = self == .mixed && character.unicodeScalars.allSatisfy(\.properties.isIdeographic)
      if continues, pieces[pieces.count - 1].isIdeographic == isIdeographic {
        pieces[pieces.count - 1].text.append(character)
      } else {
        pieces.append((String(character), isIdeographic))
      }
      continues = true
    }
    return pieces
  }

  private static func pairs(_ text: String) -> [String] {
    let characters = Array(text)
    guard characters.count > 1 else { return [text] }
    return zip(characters, characters.dropFirst()).map { String([$0, $1]) }
  }
}
