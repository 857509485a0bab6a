/// A character that looks like a sign of the language and is another: East Asian keyboards, word processors and web
/// pages write them.
struct ForeignSign {
  /// The equivalent in the script language.
  let meant: String
  /// In bytes.
  let length: Int

  /// Nil for a character that can be part of a name.
  static func meant(by scalar: Unicode.Scalar) -> String? {
    switch scalar.value {
    // Full-width digits and letters are parts of names.
    case 0xFF10...0xFF19, 0xFF21...0xFF3A, 0xFF41...0xFF5A: nil
    case 0xFF01...0xFF5E: String(UnicodeScalar(UInt8(scalar.value - 0xFEE0)))
    case 0x2018...0x201B, 0x2032: "'"
    case 0x201C...0x201F, 0x2033: "\""
    case 0x3001: ","
    case 0x3002: "."
    case 0x3008, 0x300A: "<"
    case 0x3009, 0x300B: ">"
    case 0x3010: "["
    case 0x3011: "]"
    case 0x2010...0x2015, 0x2212: "-"
    case 0x2026: "..."
    case 0xD7: "*"
    case 0xF7: "/"
    case 0x2260: "!="
    case 0x2264: "<="
    case 0x2265: ">="
    default: nil
    }
  }
}

extension Lexer {
  /// The foreign sign at the current byte.
  func foreignSign(_ distance: Int = 0) -> ForeignSign? {
    // The first bytes of the blocks above: letters of most scripts begin with others.
    guard [0xC3, 0xE2, 0xE3, 0xEF].contains(byte(distance)) else { return nil }
    let start = position + distance
    var rest = bytes[start..<min(start + 3, bytes.count)].makeIterator()
    var decoder = UTF8()
    guard case .scalarValue(let scalar) = decoder.decode(&rest), let meant = ForeignSign.meant(by: scalar) else {
      return nil
    }
    return ForeignSign(meant: meant, length: UTF8.width(scalar))
  }

  /// The length of a blank outside of ASCII at the current byte, also of one without width, as in texts copied from web
  /// pages; nil for none.
  func wideBlankLength(_ distance: Int = 0) -> Int? {
    switch (byte(distance), byte(distance + 1), byte(distance + 2)) {
    case (0xC2, 0xA0, _): 2
    case (0xE3, 0x80, 0x80), (0xE2, 0x80, 0x80...0x8F), (0xE2, 0x80, 0xAF), (0xE2, 0x81, 0x9F...0xA0): 3
    case (0xEF, 0xBB, 0xBF): 3
    default: nil
    }
  }

  /// Whether the current byte belongs to the name or number that it follows.
  @inline(__always)
  func isNamePartHere() -> Bool {
    let next = byte()
    return isNamePart(next) && (next < 0xC2 || !endsName())
  }

  @inline(never)
  private func endsName() -> Bool { wideBlankLength() != nil || foreignSign() != nil }

  /// Reports the sign, or the whole text between two foreign quotes.
  mutating func scanForeignSign(_ sign: ForeignSign) {
    let start = position
    position += sign.length
    let isQuote = sign.meant == "\"" || sign.meant == "'"
    let inside = isQuote ? skipToQuote(sign.meant) : nil
    append(.invalid, from: start)
    let text = String(decoding: bytes[start..<position], as: UTF8.self)
    report(
      "`\(text)` is not valid here", from: start,
      hint: "write `\(inside.map { sign.meant + $0 + sign.meant } ?? sign.meant)`")
  }

  /// Goes behind the quote that ends a text on this line.
  /// - Returns: the text; nil where no quote follows.
  private mutating func skipToQuote(_ quote: String) -> String? {
    var distance = 0
    while position + distance < bytes.count, byte(distance) != UInt8(ascii: "\n") {
      let length =
        byte(distance) == quote.utf8.first ? 1 : foreignSign(distance).flatMap { $0.meant == quote ? $0.length : nil }
      if let length {
        defer { position += distance + length }
        return String(decoding: bytes[position..<position + distance], as: UTF8.self)
      }
      distance += 1
    }
    return nil
  }
}
