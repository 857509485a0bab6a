/// Decodes the text between quotes.
enum StringText {
  /// Resolves `\n \r \t \\ \' \"` (and `` \` ``); any other backslash stays, as patterns need it.
  /// - Parameter quote: the quote around the text. Without a backslash it occurs only doubled, and stands for one.
  static func decode(_ bytes: ArraySlice<UInt8>, quote: UInt8 = UInt8(ascii: "\"")) -> String {
    guard bytes.contains(where: { $0 == UInt8(ascii: "\\") || $0 == quote }) else {
      return String(decoding: bytes, as: UTF8.self)
    }
    var result: [UInt8] = []
    result.reserveCapacity(bytes.count)
    var index = bytes.startIndex
    while index < bytes.endIndex {
      let byte = bytes[index]
      index += byte == quote ? 2 : 1
      guard byte == UInt8(ascii: "\\"), index < bytes.endIndex else {
        result.append(byte)
        continue
      }
      if let escaped = escape(bytes[index]) {
        result.append(escaped)
        index += 1
      } else {
        result.append(byte)
      }
    }
    return String(decoding: result, as: UTF8.self)
  }

  private static func escape(_ letter: UInt8) -> UInt8? {
    switch letter {
    case UInt8(ascii: "n"): UInt8(ascii: "\n")
    case UInt8(ascii: "r"): UInt8(ascii: "\r")
    case UInt8(ascii: "t"): UInt8(ascii: "\t")
    case UInt8(ascii: "\\"), UInt8(ascii: "'"), UInt8(ascii: "\""): letter
    default: nil
    }
  }
}
