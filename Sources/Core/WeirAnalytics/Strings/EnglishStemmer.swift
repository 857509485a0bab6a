/// Reduces English words to their stems, so that "walked" and "walking" are one word.
///
/// - Source: Porter, "The English (Porter2) stemming algorithm" (snowballstem.org).
package struct EnglishStemmer {
  private var word: [UInt8]
  /// Where the parts begin that suffixes have to lie in: after the first consonant behind a vowel, and after the next.
  private var first = 0
  private var second = 0

  /// - Parameter word: in small letters; words with other letters than a to z stay as they are.
  package static func stem(_ word: String) -> String {
    let bytes = Array(word.utf8)
    guard bytes.count > 2, bytes.allSatisfy({ isLetter($0) || $0 == apostrophe }) else { return word }
    if let stem = irregular[word] { return stem }
    var stemmer = EnglishStemmer(word: bytes)
    stemmer.run()
    return String(decoding: stemmer.word, as: UTF8.self).lowercased()
  }

  private init(word: [UInt8]) {
    self.word = word.first == EnglishStemmer.apostrophe ? Array(word.dropFirst()) : word
  }

  private static let apostrophe = UInt8(ascii: "'")
  private static func isLetter(_ byte: UInt8) -> Bool { byte >= UInt8(ascii: "a") && byte <= UInt8(ascii: "z") }

  private static let irregular = [
    "skis": "ski", "skies": "sky", "idly": "idl", "gently": "gentl", "ugly": "ugli", "early": "earli", "only": "onli",
    "singly": "singl", "sky": "sky", "news": "news", "howe": "howe", "atlas": "atlas", "cosmos": "cosmos",
    "bias": "bias", "andes": "andes", "dying": "die", "lying": "lie", "tying": "tie",
  ]
  /// Words that end after the first step.
  private static let short: Set<String> = [
    "inning", "outing", "canning", "herring", "earring", "proceed", "exceed", "succeed",
  ]

  private mutating func run() {
    markConsonants()
    markRegions()
    removeGenitive()
    removePlural()
    if EnglishStemmer.short.contains(String(decoding: word, as: UTF8.self)) { return }
    removeTense()
    let last = word.count - 1
    if last > 1, word[last] | 0x20 == UInt8(ascii: "y"), !isVowel(last - 1) { word[last] = UInt8(ascii: "i") }
    replaceDerivations()
    removeDerivations()
    removeLastLetter()
  }

  // MARK: Letters

  /// A capital Y is a consonant: at the beginning and behind a vowel.
  private mutating func markConsonants() {
    for place in word.indices where word[place] == UInt8(ascii: "y") && (place == 0 || isVowel(place - 1)) {
      word[place] = UInt8(ascii: "Y")
    }
  }

  private func isVowel(_ place: Int) -> Bool { "aeiouy".utf8.contains(word[place]) }

  private mutating func markRegions() {
    let prefix = ["gener", "commun", "arsen"].first { word.starts(with: $0.utf8) }
    first = prefix?.utf8.count ?? region(from: 0)
    second = region(from: first)
  }

  private func region(from start: Int) -> Int {
    guard let vowel = (start..<max(word.count, start)).first(where: isVowel),
      let consonant = (vowel..<word.count).first(where: { !isVowel($0) })
    else { return word.count }
    return consonant + 1
  }

  /// Whether the first `count` letters end in a short syllable.
  private func endsShort(_ count: Int) -> Bool {
    guard count >= 2, !isVowel(count - 1), isVowel(count - 2) else { return false }
    return count == 2 || !isVowel(count - 3) && !"wxY".utf8.contains(word[count - 1])
  }

  private func ends(_ suffix: String) -> Bool { word.suffix(suffix.utf8.count).elementsEqual(suffix.utf8) }

  private mutating func replace(_ suffix: String, _ ending: String) {
    word.removeLast(suffix.utf8.count)
    word += ending.utf8
  }

  // MARK: Steps

  private mutating func removeGenitive() {
    if let suffix = ["'s'", "'s", "'"].first(where: ends) { replace(suffix, "") }
  }

  private mutating func removePlural() {
    if ends("sses") {
      replace("sses", "ss")
    } else if ends("ied") || ends("ies") {
      replace("ies", word.count > 4 ? "i" : "ie")
    } else if ends("s"), !ends("us"), !ends("ss"), (0..<max(word.count - 2, 0)).contains(where: isVowel) {
      word.removeLast()
    }
  }

  private mutating func removeTense() {
    if let suffix = ["eedly", "eed"].first(where: ends) {
      if word.count - suffix.utf8.count >= first { replace(suffix, "ee") }
      return
    }
    guard let suffix = ["ingly", "edly", "ing", "ed"].first(where: ends),
      (0..<(word.count - suffix.utf8.count)).contains(where: isVowel)
    else { return }
    replace(suffix, "")
    let last = word.count - 1
    if ends("at") || ends("bl") || ends("iz") {
      word.append(UInt8(ascii: "e"))
    } else if last > 0, word[last] == word[last - 1], "bdfgmnprt".utf8.contains(word[last]) {
      // "adding" comes from "add", but "hopping" from "hop".
      if last != 2 || !"aeo".utf8.contains(word[0]) { word.removeLast() }
    } else if first >= word.count, endsShort(word.count) {
      word.append(UInt8(ascii: "e"))
    }
  }

  /// From long suffixes to short ones.
  private static let derivations = [
    ("ization", "ize"), ("ational", "ate"), ("fulness", "ful"), ("ousness", "ous"), ("iveness", "ive"),
    ("tional", "tion"), ("biliti", "ble"), ("lessli", "less"), ("entli", "ent"), ("ation", "ate"), ("alism", "al"),
    ("aliti", "al"), ("ousli", "ous"), ("iviti", "ive"), ("fulli", "ful"), ("enci", "ence"), ("anci", "ance"),
    ("abli", "able"), ("izer", "ize"), ("ator", "ate"), ("alli", "al"), ("bli", "ble"), ("ogi", "og"), ("li", ""),
  ]
  private static let laterDerivations = [
    ("ational", "ate"), ("tional", "tion"), ("alize", "al"), ("icate", "ic"), ("iciti", "ic"), ("ative", ""),
    ("ical", "ic"), ("ness", ""), ("ful", ""),
  ]

  private mutating func replaceDerivations() {
    if let (suffix, ending) = EnglishStemmer.derivations.first(where: { ends($0.0) }) {
      let start = word.count - suffix.utf8.count
      let isAllowed =
        switch suffix {
        case "ogi": start > 0 && word[start - 1] == UInt8(ascii: "l")
        case "li": start > 0 && "cdeghkmnrt".utf8.contains(word[start - 1])
        default: true
        }
      if start >= first, isAllowed { replace(suffix, ending) }
    }
    if let (suffix, ending) = EnglishStemmer.laterDerivations.first(where: { ends($0.0) }) {
      if word.count - suffix.utf8.count >= (suffix == "ative" ? second : first) { replace(suffix, ending) }
    }
  }

  private mutating func removeDerivations() {
    let suffixes = [
      "ement", "ance", "ence", "able", "ible", "ment", "ant", "ent", "ism", "ate", "iti", "ous", "ive", "ize", "ion",
      "al", "er", "ic",
    ]
    guard let suffix = suffixes.first(where: ends) else { return }
    let start = word.count - suffix.utf8.count
    guard start >= second, suffix != "ion" || start > 0 && "st".utf8.contains(word[start - 1]) else { return }
    replace(suffix, "")
  }

  private mutating func removeLastLetter() {
    let last = word.count - 1
    guard last > 0 else { return }
    if word[last] == UInt8(ascii: "e") {
      if last >= second || last >= first && !endsShort(last) { word.removeLast() }
    } else if word[last] == UInt8(ascii: "l"), last >= second, word[last - 1] == word[last] {
      word.removeLast()
    }
  }
}
