/// Finds the terms of a query in texts. It has the loops of `.search` that run for each byte of the manual.
///
///     let matching = WordMatching(terms: [["deleting", "remove"], ["row"]])
///     matching.strengths(in: "deleteRows")  // [1, 1]
///
/// A word matches in any case and with any regular English ending, also as a part of `camelCase` or `snake_case`.
package struct WordMatching {
  private struct Form {
    let stem: [UInt8]
    let term: Int
    let strength: Double
    /// The strength in a longer word that begins with the stem.
    let prefixStrength: Double
  }

  /// The forms by their first byte.
  private var forms: [[Form]] = Array(repeating: [], count: 256)
  private let termCount: Int

  package static let synonymStrength: Double = 0.7
  /// The longer endings come first.
  private static let endings: [[UInt8]] = ["ing", "ies", "ied", "ed", "es", "ly", "s", "e", "y"].map { Array($0.utf8) }

  /// - Parameter terms: for each term, its word and then its synonyms, in lower case.
  package init(terms: [[String]]) {
    termCount = terms.count
    for (term, words) in terms.enumerated() {
      for (index, word) in words.enumerated() {
        let stem: [UInt8] = Self.stem(word)
        guard let first = stem.first else { continue }
        forms[Int(first)].append(
          Form(
            stem: stem, term: term, strength: index == 0 ? 1 : Self.synonymStrength,
            prefixStrength: index == 0 && stem.count > 3 ? 0.3 : 0))
      }
    }
  }

  /// The lines of a text, including the empty ones.
  package static func lines(of text: String) -> [Substring] {
    text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).map { Substring($0) }
  }

  /// Returns a word without its ending: `stor` for `stores` and `storing`, and `run` for `running`.
  package static func stem(_ word: String) -> [UInt8] {
    var stem: [UInt8] = Array(word.utf8)
    let ending: [UInt8]? = endings.first { stem.count >= $0.count + 3 && Array(stem.suffix($0.count)) == $0 }
    guard let ending, !word.hasSuffix("ss") else { return stem }
    stem.removeLast(ending.count)
    if stem.count > 3, let last = stem.last, last == stem[stem.count - 2], "gmnpt".utf8.contains(last) {
      stem.removeLast()
    }
    return stem
  }

  /// Returns how well the text has each term, from 0 to 1; nil if it has none.
  package func strengths(in text: Substring) -> [Double]? {
    var text: Substring = text
    return text.withUTF8 { bytes in
      var found: [Double]?
      var start: Int = 0
      while start < bytes.count {
        let candidates: [Form] = forms[Int(Self.lowered(bytes[start]))]
        var index: Int = 0
        while index < candidates.count {
          let strength: Double = Self.strength(of: candidates[index], in: bytes, at: start)
          if strength > found?[candidates[index].term] ?? 0 {
            found = found ?? Array(repeating: 0, count: termCount)
            found?[candidates[index].term] = strength
          }
          index += 1
        }
        start = Self.wordEnd(in: bytes, from: start + 1)
      }
      return found
    }
  }

  private static func strength(of form: Form, in bytes: UnsafeBufferPointer<UInt8>, at start: Int) -> Double {
    var offset: Int = start
    var matched: Int = 0
    while matched < form.stem.count {
      // `failover` finds `fail-over`.
      if matched > 0, offset < bytes.count, bytes[offset] == UInt8(ascii: "-") { offset += 1 }
      guard offset < bytes.count, lowered(bytes[offset]) == form.stem[matched] else { return 0 }
      offset += 1
      matched += 1
    }
    var rest: [UInt8] = bytes[offset..<wordEnd(in: bytes, from: offset)].map(lowered)
    if rest.count > 1, rest.first == form.stem.last, !endings.contains(rest) { rest.removeFirst() }
    return rest.isEmpty || matched > 2 && endings.contains(rest) ? form.strength : form.prefixStrength
  }

  /// Returns the first border of a word at or after `offset`, which is at least 1.
  private static func wordEnd(in bytes: UnsafeBufferPointer<UInt8>, from offset: Int) -> Int {
    var end: Int = offset
    guard isLetter(bytes[end - 1]) else { return end }
    while end < bytes.count, isLetter(bytes[end]), bytes[end] >= 97 || bytes[end - 1] < 97 { end += 1 }
    return end
  }

  private static func isLetter(_ byte: UInt8) -> Bool { (byte | 32) &- 97 < 26 }
  private static func lowered(_ byte: UInt8) -> UInt8 { byte &- 65 < 26 ? byte | 32 : byte }
}
