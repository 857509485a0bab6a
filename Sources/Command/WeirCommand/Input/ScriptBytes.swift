import WeirHost
import WeirTables

/// The bytes of a script in any encoding that Weir reads, and their text.
struct ScriptBytes {
  let bytes: [UInt8]
  let name: String
  /// The text, with LF for every kind of line end.
  let text: String

  init(_ bytes: [UInt8], name: String) throws {
    self.bytes = bytes
    self.name = name
    text = try DecodedText.string(bytes, path: name)
  }

  /// The bytes of a text that differs from this one only in blanks.
  ///
  /// All other characters are copied and not encoded again. So the encoding, the byte order mark, each line end, and
  /// invalid bytes stay as they are.
  func replacingBlanks(toMatch new: String) throws -> [UInt8] {
    guard !new.utf8.elementsEqual(text.utf8) else { return bytes }
    guard !bytes.withUnsafeBufferPointer(GzipStream.isCompressed) else {
      throw KernelError(.io, "cannot format '\(name)': it is compressed")
    }
    let encoding = Encoding(bytes)
    var position = encoding.markLength
    var result = Array(bytes[..<position])
    var rest = new.unicodeScalars[...]
    func insertBlanks(until old: Unicode.Scalar?) {
      while let blank = rest.first, blank != old, blank == " " || blank == "\t" {
        result += encoding.unit(UInt8(blank.value))
        rest.removeFirst()
      }
    }
    for old in text.unicodeScalars {
      let end = min(bytes.count, position + encoding.length(of: old, in: bytes[position...]))
      insertBlanks(until: old)
      if rest.first == old {
        result += bytes[position..<end]
        rest.removeFirst()
      }
      position = end
    }
    guard try DecodedText.string(result, path: name).utf8.elementsEqual(new.utf8) else {
      throw KernelError(.io, "cannot format '\(name)' in its encoding or with its line ends; save it as UTF-8")
    }
    return result
  }

  private struct Encoding {
    /// The bytes of a code unit: 2 for UTF-16, 4 for UTF-32, and otherwise 1.
    private let width: Int
    private let isBigEndian: Bool
    let markLength: Int

    init(_ bytes: [UInt8]) {
      width = DecodedText.wideEncoding(of: bytes).map { $0 == "UTF-16" ? 2 : 4 } ?? 1
      isBigEndian = width > 1 && bytes[0] != 0xFF
      markLength = width > 1 ? width : bytes.starts(with: DecodedText.byteOrderMark) ? 3 : 0
    }

    func unit(_ ascii: UInt8) -> [UInt8] {
      let zeros = [UInt8](repeating: 0, count: width - 1)
      return isBigEndian ? zeros + [ascii] : [ascii] + zeros
    }

    /// The number of bytes at the start of `bytes` that were decoded as `scalar`.
    func length(of scalar: Unicode.Scalar, in bytes: ArraySlice<UInt8>) -> Int {
      if scalar == "\n" {
        var returns = 0
        while bytes.dropFirst(returns).starts(with: unit(13)) { returns += width }
        return bytes.dropFirst(returns).starts(with: unit(10)) ? returns + width : width
      }
      if scalar.isASCII || width == 4 { return width }
      return width == 2 ? 2 * UTF16.width(scalar) : ForeignBytes.bytes(of: String(scalar)).count
    }
  }
}
