/// The width of strings in terminal columns. Sequences that choose a colour have none.
package enum TextWidth {
  package static func of(_ text: String) -> Int {
    var text = text
    let isPlain = text.withUTF8 { bytes in bytes.allSatisfy { $0 < 0x80 && $0 != 0x1B } }
    if isPlain { return text.utf8.count }
    var isInColour = false
    return text.unicodeScalars.reduce(0) { width, scalar in
      if scalar == "\u{1B}" { isInColour = true }
      if isInColour {
        isInColour = scalar != "m"
        return width
      }
      return width + of(scalar)
    }
  }

  /// 2 for the wide and fullwidth blocks of East Asian scripts and for emoji, 0 for combining marks, else 1.
  ///
  /// - Source: Unicode Standard Annex 11, by blocks.
  package static func of(_ scalar: Unicode.Scalar) -> Int {
    switch scalar.value {
    case ..<0x300: 1
    case 0x1100...0x115F, 0x2329...0x232A, 0x2E80...0x303E, 0x3041...0x3096, 0x309B...0xA4CF, 0xA960...0xA97F,
      0xAC00...0xD7A3, 0xF900...0xFAFF, 0xFE10...0xFE19, 0xFE30...0xFE6F, 0xFF00...0xFF60, 0xFFE0...0xFFE6,
      0x16FE0...0x1B2FF, 0x1F200...0x1F2FF, 0x20000...0x3FFFD:
      2
    // The vowels and final consonants of decomposed Hangul.
    case 0x1160...0x11FF: 0
    // Two regional indicators make one flag.
    case 0x1F1E6...0x1F1FF: 1
    default:
      switch scalar.properties.generalCategory {
      case .nonspacingMark, .enclosingMark, .format: 0
      default: scalar.properties.isEmojiPresentation ? 2 : 1
      }
    }
  }

  /// Pads `text` with blanks to `width` columns.
  package static func padded(_ text: String, to width: Int) -> String {
    text + String(repeating: " ", count: max(0, width - of(text)))
  }

  /// Cuts `text` to `most` columns; a cut text ends with `...`.
  package static func cut(_ text: String, to most: Int) -> String {
    guard of(text) > most else { return text }
    var kept = String.UnicodeScalarView()
    var width = 0
    for scalar in text.unicodeScalars {
      width += of(scalar)
      if width > most - 3 { break }
      kept.append(scalar)
    }
    return String(kept) + "..."
  }

  /// The lines of a text that is broken between words. A word that is longer than a line has one of its own.
  package static func wrapped(_ text: String, to width: Int) -> [String] {
    guard of(text) > width else { return [text] }
    var lines: [String] = []
    for word in text.split(separator: " ", omittingEmptySubsequences: false) {
      if let last = lines.last, of(last) + 1 + of(String(word)) <= width {
        lines[lines.count - 1] = last + " " + word
      } else {
        lines.append(String(word))
      }
    }
    return lines
  }
}
