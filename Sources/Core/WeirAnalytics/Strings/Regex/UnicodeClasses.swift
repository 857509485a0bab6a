/// Sets of characters by their properties in Unicode. Each table is made at its first use.
enum UnicodeClasses {
  typealias Ranges = [ClosedRange<UInt32>]

  static let last: UInt32 = 0x10FFFF

  /// The characters of a general category such as `Lu` or `L`, or of a common script; nil for another name.
  static func named(_ name: String) -> Ranges? {
    if let script = scripts[name] { return script }
    // The unassigned characters are no part of `C`, as in RE2.
    let ranges = categories.filter { $0.key == name || $0.key.prefix(1) == name && $0.key != "Cn" }.flatMap(\.value)
    return ranges.isEmpty ? nil : ranges
  }

  /// The characters together with their other cases.
  /// - Parameter isASCII: whether only the letters of ASCII have cases.
  static func withCases(_ ranges: Ranges, isASCII: Bool) -> Ranges {
    if ranges.count == 1, ranges[0].count == 1 {
      let character = ranges[0].lowerBound
      let other = character ^ 32
      if isASCII { return (97...122).contains(character | 32) ? ranges + [other...other] : ranges }
      return casesByCharacter[character]?.map { $0...$0 } ?? ranges
    }
    let sets = isASCII ? (UInt32(65)...90).map { [$0, $0 + 32] } : cases
    let found = sets.filter { set in set.contains { character in ranges.contains { $0.contains(character) } } }
    return ranges + found.joined().map { $0...$0 }
  }

  static func complement(_ ranges: Ranges) -> Ranges {
    CharacterClass(ranges, isNegated: true).ranges.filter { $0.lowerBound <= last }.map { $0.clamped(to: 0...last) }
  }

  private static let casesByCharacter: [UInt32: [UInt32]] = Dictionary(
    uniqueKeysWithValues: cases.flatMap { set in set.map { ($0, set) } })

  /// The sets of characters that differ only in case.
  private static let cases: [[UInt32]] = {
    func single(_ text: String) -> Unicode.Scalar? { text.unicodeScalars.count == 1 ? text.unicodeScalars.first : nil }
    var sets: [Unicode.Scalar: [UInt32]] = [:]
    // No later plane has cases. The dotless i has the capital I, but is another letter than i.
    for value in UInt32(0)..<0x20000 where value != 0x131 {
      guard let scalar = Unicode.Scalar(value), scalar.properties.changesWhenCaseMapped else { continue }
      let capital = single(scalar.properties.uppercaseMapping) ?? scalar
      sets[single(capital.properties.lowercaseMapping) ?? scalar, default: []].append(value)
    }
    return sets.values.filter { $0.count > 1 }
  }()

  private static let categories: [String: Ranges] = {
    let names: [Unicode.GeneralCategory: String] = [
      .uppercaseLetter: "Lu", .lowercaseLetter: "Ll", .titlecaseLetter: "Lt", .modifierLetter: "Lm", .otherLetter: "Lo",
      .nonspacingMark: "Mn", .spacingMark: "Mc", .enclosingMark: "Me", .decimalNumber: "Nd", .letterNumber: "Nl",
      .otherNumber: "No", .connectorPunctuation: "Pc", .dashPunctuation: "Pd", .openPunctuation: "Ps",
      .closePunctuation: "Pe", .initialPunctuation: "Pi", .finalPunctuation: "Pf", .otherPunctuation: "Po",
      .mathSymbol: "Sm", .currencySymbol: "Sc", .modifierSymbol: "Sk", .otherSymbol: "So", .spaceSeparator: "Zs",
      .lineSeparator: "Zl", .paragraphSeparator: "Zp", .control: "Cc", .format: "Cf", .surrogate: "Cs",
      .privateUse: "Co",
    ]
    var table: [String: Ranges] = [:]
    var run = (first: UInt32(0), category: Unicode.GeneralCategory.control)
    for value in 1...last + 1 {
      let category = Unicode.Scalar(value)?.properties.generalCategory ?? .surrogate
      guard category != run.category else { continue }
      table[names[run.category] ?? "Cn", default: []].append(run.first...value - 1)
      run = (value, category)
    }
    return table
  }()

  private static let scripts: [String: Ranges] = Dictionary(
    uniqueKeysWithValues: scriptText.split(separator: "#").map { entry in
      let words = entry.split(whereSeparator: \.isWhitespace)
      let ends = words.dropFirst().map { $0.split(separator: "-").compactMap { UInt32($0, radix: 16) } }
      return (String(words[0]), ends.map { $0[0]...$0[$0.count - 1] })
    })

  /// Swift's library does not tell the script of a character.
  /// - Source: the property Script of Unicode 18.0.
  private static let scriptText = """
    #Arabic 600-604 606-60B 60D-61A 61C-61E 620-63F 641-64A 656-66F 671-6DC 6DE-6FF 750-77F 870-891 897-8E1 8E3-8FF
    FB50-FD3D FD40-FDCF FDF0-FDFF FE70-FE74 FE76-FEFC 10E60-10E7E 10EC2-10EC7 10EC9-10EEE 10EF0-10EFF 1EE00-1EE03
    1EE05-1EE1F 1EE21-1EE22 1EE24 1EE27 1EE29-1EE32 1EE34-1EE37 1EE39 1EE3B 1EE42 1EE47 1EE49 1EE4B 1EE4D-1EE4F
    1EE51-1EE52 1EE54 1EE57 1EE59 1EE5B 1EE5D 1EE5F 1EE61-1EE62 1EE64 1EE67-1EE6A 1EE6C-1EE72 1EE74-1EE77 1EE79-1EE7C
    1EE7E 1EE80-1EE89 1EE8B-1EE9B 1EEA1-1EEA3 1EEA5-1EEA9 1EEAB-1EEBB 1EEF0-1EEF1
    #Cyrillic 400-484 487-52F 1C80-1C8A 1D2B 1D78 2DE0-2DFF A640-A69F FE2E-FE2F 1E030-1E06D 1E08F
    #Devanagari 900-950 955-963 966-97F A8E0-A8FF 11B00-11B0A
    #Greek 370-373 375-377 37A-37D 37F 384 386 388-38A 38C 38E-3A1 3A3-3E1 3F0-3FF 1D26-1D2A 1D5D-1D61 1D66-1D6A 1DBF
    1F00-1F15 1F18-1F1D 1F20-1F45 1F48-1F4D 1F50-1F57 1F59 1F5B 1F5D 1F5F-1F7D 1F80-1FB4 1FB6-1FC4 1FC6-1FD3 1FD6-1FDB
    1FDD-1FEF 1FF2-1FF4 1FF6-1FFE 2126 AB65 10140-1018E 101A0 1D200-1D245 1DFF3-1DFF4
    #Han 2E80-2E99 2E9B-2EF3 2F00-2FD5 3005 3007 3021-3029 3038-303B 3400-4DBF 4E00-9FFF F900-FA6D FA70-FAD9
    16FE2-16FE3 16FF0-16FF6 20000-2A6DF 2A700-2B81E 2B820-2CEAD 2CEB0-2EBE0 2EBF0-2EE5D 2F800-2FA1D 30000-3134A
    31350-33479
    #Hangul 1100-11FF 302E-302F 3131-318E 3200-321E 3260-327E A960-A97C AC00-D7A3 D7B0-D7C6 D7CB-D7FB FFA0-FFBE
    FFC2-FFC7 FFCA-FFCF FFD2-FFD7 FFDA-FFDC
    #Hebrew 591-5C9 5D0-5EA 5EF-5F4 FB1D-FB36 FB38-FB3C FB3E FB40-FB41 FB43-FB44 FB46-FB4F
    #Hiragana 3041-3096 309D-309F 1B001-1B11F 1B123 1B132 1B150-1B152 1F200
    #Katakana 30A1-30FA 30FD-30FF 31F0-31FF 32D0-32FE 3300-3357 FF66-FF6F FF71-FF9D 1AFF0-1AFF3 1AFF5-1AFFB
    1AFFD-1AFFE 1B000 1B120-1B122 1B124-1B128 1B155 1B164-1B168
    #Latin 41-5A 61-7A AA BA C0-D6 D8-F6 F8-2B8 2E0-2E4 1D00-1D25 1D2C-1D5C 1D62-1D65 1D6B-1D77 1D79-1DBE 1E00-1EFF
    2071 207F 2090-209F 212A-212B 2132 214E 2160-2188 2C60-2C7F A722-A787 A78B-A7DD A7E2 A7F1-A7FF AB30-AB5A AB5C-AB64
    AB66-AB69 AB6C-AB6D FB00-FB06 FF21-FF3A FF41-FF5A 10780-10785 10787-107B0 107B2-107BF 1DF00-1DF81 1DF90-1DF96
    1DFCD-1DFF2 1DFF5-1DFFF
    #Thai E01-E3A E40-E5B
    """
}
