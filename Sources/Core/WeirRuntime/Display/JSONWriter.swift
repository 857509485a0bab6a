import WeirTables

/// Builds JSON text as bytes.
package struct JSONWriter {
  package private(set) var bytes: [UInt8] = []
  /// The instances around what is being written.
  var instanceDepth = 0

  package init() {}

  /// Lets a writer append to some bytes.
  package static func write(to bytes: inout [UInt8], _ body: (inout JSONWriter) -> Void) {
    var writer = JSONWriter()
    swap(&writer.bytes, &bytes)
    body(&writer)
    swap(&writer.bytes, &bytes)
  }

  package var text: String { String(decoding: bytes, as: UTF8.self) }

  package mutating func raw(_ text: String) { bytes.append(contentsOf: text.utf8) }

  package mutating func raw(_ text: UnsafeBufferPointer<UInt8>) { bytes.append(contentsOf: text) }

  package mutating func raw(byte: UInt8) { bytes.append(byte) }

  package mutating func integer(_ value: Int64) {
    digits(bytesMax: NumberText.integerBytesMax) { NumberText.write(value, to: $0) }
  }

  /// - Precondition: `value` is finite.
  mutating func double(_ value: Double) {
    assert(value.isFinite, "JSON has only finite numbers")
    digits(bytesMax: NumberText.doubleBytesMax) { NumberText.write(value, to: $0) }
  }

  private mutating func digits(bytesMax: Int, _ write: (UnsafeMutableBufferPointer<UInt8>) -> Int) {
    withUnsafeTemporaryAllocation(of: UInt8.self, capacity: bytesMax) { digits in
      raw(TextBytes(start: digits.baseAddress, count: write(digits)))
    }
  }

  /// `count` items with commas between them.
  package mutating func commaSeparated(_ count: Int, _ item: (Int, inout JSONWriter) throws -> Void) rethrows {
    for index in 0..<count {
      if index > 0 { bytes.append(UInt8(ascii: ",")) }
      try item(index, &self)
    }
  }

  package mutating func string(_ text: String) {
    var text = text
    text.withUTF8 { string($0) }
  }

  /// In quotes, with escapes. Bytes that are not UTF-8 become the replacement character when the text is made.
  package mutating func string(_ text: UnsafeBufferPointer<UInt8>) {
    bytes.append(UInt8(ascii: "\""))
    for byte in text {
      switch byte {
      case UInt8(ascii: "\""), UInt8(ascii: "\\"):
        bytes.append(UInt8(ascii: "\\"))
        bytes.append(byte)
      case 0..<0x20: control(byte)
      default: bytes.append(byte)
      }
    }
    bytes.append(UInt8(ascii: "\""))
  }

  private mutating func control(_ byte: UInt8) {
    switch byte {
    case 0x0A: raw("\\n")
    case 0x0D: raw("\\r")
    case 0x09: raw("\\t")
    default:
      let digits = String(byte, radix: 16)
      raw("\\u00" + (digits.utf8.count == 1 ? "0" : "") + digits)
    }
  }
}
