import WeirHost

/// A statistical model of the text in a code page. The raw value is the name for `iconv`.
///
/// A character costs about as many bits as it is rare in the language; the code page with the cheapest text wins. The
/// double-byte code pages keep their common characters in ranges of their own, so ranges are enough.
enum CodePageModel: String, CaseIterable {
  case western = "WINDOWS-1252"
  case cyrillic = "WINDOWS-1251"
  case simplifiedChinese = "GB18030"
  case traditionalChinese = "BIG5"
  case korean = "CP949"
  case japanese = "CP932"

  private static let wordsMax = 2000
  private static let wordBytesMax = 64
  /// The cost of a byte that the code page does not have.
  private static let invalid = 24

  /// Each distinct word counts once: a column that repeats one value is no more evidence than the value.
  static func mostLikely(for samples: [TextBytes]) -> CodePageModel {
    var words: Set<[UInt8]> = []
    for sample in samples {
      // No second byte of a character is below 0x40.
      for word in sample.lazy.split(whereSeparator: { $0 < 0x40 }) where word.contains(where: { $0 >= 0x80 }) {
        guard words.count < wordsMax else { break }
        words.insert(Array(word.prefix(wordBytesMax)))
      }
    }
    let costs = allCases.map { model in (model: model, bits: words.reduce(model.prior) { $0 + model.cost(of: $1) }) }
    return costs.min { $0.bits < $1.bits }?.model ?? .western
  }

  /// Decides for short texts: most files of this language's users are Chinese or western.
  private var prior: Int { self == .western || self == .simplifiedChinese ? 0 : 8 }

  private func cost(of word: [UInt8]) -> Int {
    var (bits, index) = (0, 0)
    while index < word.count {
      let (byte, previous) = (word[index], index > 0 ? word[index - 1] : 0)
      let next = index + 1 < word.count ? word[index + 1] : 0
      index += 1
      if byte < 0x80 {
        bits += 4
      } else if let pair = next == 0 || next == 0x7F || next == 0xFF ? nil : pairCost(byte, next) {
        index += 1
        // An ideograph seldom stands within a Latin word.
        let isInWord = index < word.count && 0x61...0x7A ~= word[index] || index == 3 && previous < 0x80
        bits += pair + (isInWord ? 4 : 0)
      } else {
        bits += singleCost(byte, after: previous, before: next)
      }
    }
    return bits
  }

  /// The cost of a character of two bytes; nil when there is none.
  private func pairCost(_ lead: UInt8, _ trail: UInt8) -> Int? {
    switch (self, lead, trail) {
    case (.simplifiedChinese, 0xB0...0xD7, 0xA1...), (.simplifiedChinese, 0xA1...0xA3, 0xA1...): 12
    case (.simplifiedChinese, 0xD8...0xF7, 0xA1...): 17
    case (.simplifiedChinese, 0x81...0xFE, _): 19
    case (.traditionalChinese, _, 0x80...0xA0): nil
    case (.traditionalChinese, 0xA1...0xC6, _): 13
    case (.traditionalChinese, 0xC9...0xF9, _): 20
    case (.korean, 0xB0...0xC8, 0xA1...): CodePageModel.commonHangul.contains([lead, trail]) ? 9 : 15
    case (.korean, 0xA1...0xA3, 0xA1...): 13
    case (.korean, 0x81...0xFD, _): 22
    case (.japanese, 0x81...0x83, _): 9
    case (.japanese, 0x88...0x98, _): 13
    case (.japanese, 0x84...0x9F, _), (.japanese, 0xE0...0xFC, _): 21
    default: nil
    }
  }

  /// - Parameters:
  ///   - previous, next: the neighbours in the word; 0 at its ends.
  private func singleCost(_ byte: UInt8, after previous: UInt8, before next: UInt8) -> Int {
    let touchesLatin = 0x41...0x7A ~= previous || 0x41...0x7A ~= next
    switch (self, byte) {
    case (.western, 0x81), (.western, 0x8D), (.western, 0x8F), (.western, 0x90), (.western, 0x9D):
      return CodePageModel.invalid
    // Accented letters stand between plain ones.
    case (.western, _):
      let isRareSign = 0xA1...0xBF ~= byte && ![0xA3, 0xAB, 0xB0, 0xB2, 0xB4, 0xB5, 0xBA, 0xBB].contains(byte)
      return (previous < 0x80 ? 7 : touchesLatin ? 8 : 13) + (isRareSign ? 5 : 0)
    case (.cyrillic, 0xC0...), (.cyrillic, 0xA8), (.cyrillic, 0xB2...0xB3), (.cyrillic, 0xB8):
      let isCapital = 0xC0...0xDF ~= byte
      let letter = isCapital ? (previous >= 0xE0 ? 14 : 6) : byte < 0xC0 ? 9 : 5
      return letter + (previous == 0 ? 3 : 0) + (touchesLatin ? 8 : 0)
    case (.cyrillic, _): return previous >= 0x80 && next >= 0x80 ? 14 : 10
    case (.simplifiedChinese, 0x80): return 12
    case (.japanese, 0xA1...0xDF): return 10
    default: return CodePageModel.invalid
    }
  }

  /// Frequent syllables of Korean words and names. Korean has the byte ranges of common Chinese characters, so only
  /// the syllables tell them apart.
  private static let commonHangul: Set<[UInt8]> = {
    var bytes: [UInt8] = []
    var syllables = """
      가각간값강같개거건검것게결경계고공과관광교구국군권규그근금기길김끝나남내너널년농는능니닙다단당대더데덱도동되\
      된됨두드든들디딩따때또라래랜램러런럼레렉려력렬령로록료룹류르른를름리릴림링마만매메면명모목못무문물미민밋바박\
      반발방배백버번범법베변별병보복본볼부북분브블비사삭산삼상새색생서석선설성세션소속송수순숫스습시식신실십쓰쓸아\
      안않알압았야약양어업없었에여역연열영예오온올옵와외요용우운울원월위유육윤융으은을음의이인일읽임입있자작잘장재\
      잭저적전절접정제젝져조종주준줄중증지진집째쪽차참찾처천철청체초최추축출충치카칼커코크클키타태택터턴테텍템통트\
      티파판패퍼페평포표품프플필하학한할함합항해했행허현형호홍화확환활황회희
      """
    _ = syllables.withUTF8 { CharacterConverter(from: "UTF-8", to: korean.rawValue)?.convert($0, into: &bytes) }
    return Set(stride(from: 1, to: bytes.count, by: 2).map { [bytes[$0 - 1], bytes[$0]] })
  }()
}
