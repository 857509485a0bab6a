import WeirHost

/// Texts in a code page of Windows, as Excel and old editors save them.
package enum CodePageText {
  /// Files up to this size are looked at as a whole, longer ones in samples.
  private static let wholeBytesMax = 4 << 20
  private static let sampleBytes = 64 << 10
  private static let sampleCount = 64

  /// The names of the code pages that can be guessed.
  package static let guessable = CodePageModel.allCases.map(\.rawValue)

  /// The most likely code page; nil for UTF-8 and for bytes that are no text.
  package static func guess(_ bytes: TextBytes) -> String? {
    var signs = Signs()
    let samples = samples(of: bytes)
    for sample in samples { signs.count(sample) }
    guard !signs.hasControls, signs.foreign > signs.valid / 3 else { return nil }
    return CodePageModel.mostLikely(for: samples).rawValue
  }

  /// Converts a text to UTF-8. A byte that is invalid in the code page stays unchanged.
  /// - Throws: `.io` when the system has no table for the code page.
  static func utf8(of bytes: TextBytes, in codePage: String, path: String) throws -> [UInt8] {
    try BufferPool.checkRoom(bytes: 3 * bytes.count)
    if codePage == CodePageModel.western.rawValue { return western(bytes) }
    guard let converter = CharacterConverter(from: codePage, to: "UTF-8") else {
      throw KernelError(
        .io, "cannot convert '\(path)' from \(codePage): this system has no table for it (`iconv -l` lists them)",
        hint: "save the file as UTF-8, or install the gconv modules of glibc")
    }
    return utf8(of: bytes, converter, hasEuroByte: codePage == CodePageModel.simplifiedChinese.rawValue)
  }

  /// Converts a text to UTF-8, and keeps the bytes that `converter` refuses.
  /// - Parameter hasEuroByte: the byte 0x80 is the euro sign, as Windows writes it in GBK.
  package static func utf8(of bytes: TextBytes, _ converter: CharacterConverter, hasEuroByte: Bool = false) -> [UInt8] {
    var result: [UInt8] = []
    result.reserveCapacity(bytes.count + bytes.count / 2)
    appendUTF8(of: bytes, converter, hasEuroByte: hasEuroByte, to: &result)
    return result
  }

  /// As `utf8(of:_:hasEuroByte:)`, after the bytes that `result` has.
  package static func appendUTF8(
    of bytes: TextBytes, _ converter: CharacterConverter, hasEuroByte: Bool = false, to result: inout [UInt8]
  ) {
    var position = 0
    while position < bytes.count {
      position += converter.convert(TextBytes(rebasing: bytes[position...]), into: &result)
      guard position < bytes.count else { break }
      if hasEuroByte, bytes[position] == 0x80 { result += "€".utf8 } else { result.append(bytes[position]) }
      position += 1
    }
  }

  /// The characters 0x80 to 0x9F of Windows-1252; all others are those of Unicode. A static executable has no other
  /// table without the files of glibc.
  private static let westernSigns = Array("€\u{81}‚ƒ„…†‡ˆ‰Š‹Œ\u{8D}Ž\u{8F}\u{90}‘’“”•–—˜™š›œ\u{9D}žŸ".unicodeScalars)

  private static func western(_ bytes: TextBytes) -> [UInt8] {
    var result: [UInt8] = []
    result.reserveCapacity(bytes.count + bytes.count / 8)
    for byte in bytes {
      if byte < 0x80 {
        result.append(byte)
      } else {
        UTF8.encode(byte < 0xA0 ? westernSigns[Int(byte - 0x80)] : Unicode.Scalar(byte)) { result.append($0) }
      }
    }
    return result
  }

  private static func samples(of bytes: TextBytes) -> [TextBytes] {
    guard bytes.count > wholeBytesMax else { return [bytes] }
    let step = (bytes.count - sampleBytes) / (sampleCount - 1)
    return (0..<sampleCount).map { index in
      // From an ASCII character to another one, so that no character is cut.
      var sample = bytes[index * step..<index * step + sampleBytes].drop { $0 >= 0x80 }
      while let last = sample.last, last >= 0x80 { sample.removeLast() }
      return TextBytes(rebasing: sample)
    }
  }

  /// What tells the encoding.
  private struct Signs {
    /// Bytes that are not UTF-8.
    var foreign = 0
    /// Characters of several bytes in valid UTF-8: a text with many of them is UTF-8 with a damaged place.
    var valid = 0
    var hasControls = false

    mutating func count(_ bytes: TextBytes) {
      var position = 0
      while position < bytes.count {
        if position &+ 8 <= bytes.count {
          // Eight bytes from 9 to 127 tell nothing.
          let word = UnsafeRawBufferPointer(bytes).loadUnaligned(fromByteOffset: position, as: UInt64.self)
          if (word | word &- 0x0909_0909_0909_0909) & 0x8080_8080_8080_8080 == 0 {
            position &+= 8
            continue
          }
        }
        let length = ForeignBytes.characterLength(bytes, position)
        if length == 1, bytes[position] < 9 { hasControls = true }
        if length > 1 { valid += 1 }
        if length > 0 {
          position += length
          continue
        }
        foreign += 1
        position += position + 1 < bytes.count && bytes[position + 1] >= 0x80 ? 2 : 1
      }
    }
  }
}
