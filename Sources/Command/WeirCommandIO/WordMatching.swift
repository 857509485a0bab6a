/// The loops of `.search` that run for each byte and word of the manual and of the help texts.
package enum WordMatching {
  /// The lines of a text, including the empty ones.
  package static func lines(of text: String) -> [Substring] {
    text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).map { Substring($0) }
  }

  /// The words of a text in lower case. `fail-over` counts as `fail`, `over` and `failover`; so it is with `_`.
  package static func words(of text: String) -> [String] {
    let isInWord = { (byte: UInt8) in 97...122 ~= byte || 48...57 ~= byte || byte >= 0x80 }
    let compounds = text.lowercased().utf8.split { !isInWord($0) && $0 != 45 && $0 != 95 }
    return compounds.flatMap { compound -> [String] in
      let parts = compound.split { !isInWord($0) }.map { String(decoding: $0, as: UTF8.self) }
      guard !compound.allSatisfy(isInWord) else { return parts }
      return parts + [String(decoding: compound.filter { $0 != 45 }, as: UTF8.self)]
    }
  }

  /// 2 if one of the words is `word` or its plural, 1 if one begins with it.
  package static func score(_ word: String, in words: [String]) -> Int {
    let longer = words.filter { $0.utf8.starts(with: word.utf8) }
    if longer.contains(where: { $0 == word || $0 == word + "s" }) { return 2 }
    return word.utf8.count > 3 && !longer.isEmpty ? 1 : 0
  }
}
