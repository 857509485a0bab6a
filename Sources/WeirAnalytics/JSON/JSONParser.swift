import WeirTables

/// A JSON parser (RFC 8259). Errors have the byte position, from 1, or the line of a file.
package struct JSONParser {
  private let bytes: [UInt8]
  /// The file that the bytes come from.
  private let path: String?
  private var index: Int
  private var depth = 0
  /// Whether `//` begins a comment, and a comma may stand before `}` and `]`.
  private var isRelaxed = false

  /// An error in a relaxed document.
  package struct Failure: Error {
    /// In bytes, from 0.
    package let offset: Int
    package let reason: String
  }

  /// Deeper documents are refused: each level takes stack.
  private static let depthMax = 200

  private init(_ bytes: [UInt8], path: String? = nil) {
    (self.bytes, self.path) = (bytes, path)
    index = bytes.starts(with: DecodedText.byteOrderMark) ? DecodedText.byteOrderMark.count : 0
  }

  /// Parses a text with one document.
  /// - Parameter isRelaxed: allows comments after `//`, and a comma before `}` and `]`.
  /// - Throws: `.value` for invalid JSON; `Failure` instead when `isRelaxed`.
  package static func document(_ text: String, isRelaxed: Bool = false) throws -> JSONValue {
    var parser = JSONParser(Array(text.utf8))
    parser.isRelaxed = isRelaxed
    let value = try parser.value()
    parser.skipBlanks()
    guard parser.index == parser.bytes.count else { throw parser.error("one value is expected") }
    return value
  }

  /// Parses several consecutive documents, separated by commas, blanks or nothing.
  /// - Throws: as `document`.
  package static func documents(_ text: String) throws -> [JSONValue] { try documents(Array(text.utf8), path: nil) }

  static func documents(_ bytes: [UInt8], path: String?) throws -> [JSONValue] {
    var parser = JSONParser(bytes, path: path)
    var values: [JSONValue] = []
    while true {
      parser.skipBlanks()
      if !values.isEmpty, parser.take(",") { parser.skipBlanks() }
      guard parser.index < parser.bytes.count else { return values }
      try Interruption.check(atRow: values.count)
      values.append(try parser.value())
    }
  }

  private func error(_ what: String) -> any Error {
    if isRelaxed { return Failure(offset: index, reason: what) }
    guard let path else { return KernelError.value("the text is no JSON at byte \(index + 1): \(what)") }
    return KernelError.value("'\(path)', line \(bytes[..<index].count { $0 == 10 } + 1): invalid JSON: \(what)")
  }

  private mutating func skipBlanks() {
    repeat {
      while index < bytes.count, bytes[index] == 32 || (9...10).contains(bytes[index]) || bytes[index] == 13 {
        index += 1
      }
    } while isRelaxed && skipComment()
  }

  private mutating func skipComment() -> Bool {
    guard bytes[index...].starts(with: "//".utf8) else { return false }
    index = bytes[index...].firstIndex { $0 == 10 || $0 == 13 } ?? bytes.count
    return true
  }

  /// Takes a comma that has another member or element after it.
  private mutating func takeComma(before end: Unicode.Scalar) -> Bool {
    guard take(",") else { return false }
    guard isRelaxed else { return true }
    skipBlanks()
    return bytes[index...].first != UInt8(ascii: end)
  }

  private mutating func take(_ scalar: Unicode.Scalar) -> Bool {
    guard index < bytes.count, bytes[index] == UInt8(ascii: scalar) else { return false }
    index += 1
    return true
  }

  private mutating func expect(_ scalar: Unicode.Scalar) throws {
    guard take(scalar) else { throw error("`\(scalar)` is expected") }
  }

  private mutating func value() throws -> JSONValue {
    skipBlanks()
    guard index < bytes.count else { throw error("a value is expected") }
    switch bytes[index] {
    case UInt8(ascii: "{"): return try nested { try $0.object() }
    case UInt8(ascii: "["): return try nested { try $0.array() }
    case UInt8(ascii: "\""): return .string(try string())
    case UInt8(ascii: "-"), 48...57: return .number(try number())
    default: return try word()
    }
  }

  private mutating func nested(_ body: (inout JSONParser) throws -> JSONValue) throws -> JSONValue {
    guard depth < JSONParser.depthMax else { throw error("nested more than \(JSONParser.depthMax) levels deep") }
    depth += 1
    index += 1
    defer { depth -= 1 }
    return try body(&self)
  }

  private mutating func object() throws -> JSONValue {
    var members: [JSONValue.Member] = []
    skipBlanks()
    if take("}") { return .object(members) }
    repeat {
      skipBlanks()
      guard index < bytes.count, bytes[index] == UInt8(ascii: "\"") else { throw error("a name in quotes is expected") }
      let name = try string()
      skipBlanks()
      try expect(":")
      try Interruption.check(atRow: members.count)
      members.append(JSONValue.Member(name: name, value: try value()))
      skipBlanks()
    } while takeComma(before: "}")
    try expect("}")
    return .object(members)
  }

  private mutating func array() throws -> JSONValue {
    var elements: [JSONValue] = []
    skipBlanks()
    if take("]") { return .array(elements) }
    repeat {
      try Interruption.check(atRow: elements.count)
      elements.append(try value())
      skipBlanks()
    } while takeComma(before: "]")
    try expect("]")
    return .array(elements)
  }

  private mutating func word() throws -> JSONValue {
    let start = index
    while index < bytes.count, (97...122).contains(bytes[index]) { index += 1 }
    switch String(decoding: bytes[start..<index], as: UTF8.self) {
    case "true": return .bool(true)
    case "false": return .bool(false)
    case "null": return .null
    default:
      index = start
      throw error("a value is expected")
    }
  }

  private mutating func number() throws -> String {
    let start = index
    _ = take("-")
    try digits()
    if take(".") { try digits() }
    if take("e") || take("E") {
      if !take("-") { _ = take("+") }
      try digits()
    }
    return String(decoding: bytes[start..<index], as: UTF8.self)
  }

  private mutating func digits() throws {
    let start = index
    while index < bytes.count, bytes[index] &- 48 <= 9 { index += 1 }
    guard index > start else { throw error("a digit is expected") }
  }
}

// MARK: Strings

extension JSONParser {
  private mutating func string() throws -> String {
    index += 1
    var text: [UInt8] = []
    while index < bytes.count {
      let byte = bytes[index]
      index += 1
      switch byte {
      case UInt8(ascii: "\""): return String(decoding: text, as: UTF8.self)
      case UInt8(ascii: "\\"): try escape(into: &text)
      default: text.append(byte)
      }
    }
    throw error("the string does not end")
  }

  private mutating func escape(into text: inout [UInt8]) throws {
    guard index < bytes.count else { throw error("the string does not end") }
    let byte = bytes[index]
    index += 1
    switch byte {
    case UInt8(ascii: "n"): text.append(10)
    case UInt8(ascii: "r"): text.append(13)
    case UInt8(ascii: "t"): text.append(9)
    case UInt8(ascii: "b"): text.append(8)
    case UInt8(ascii: "f"): text.append(12)
    case UInt8(ascii: "u"): text.append(contentsOf: Array(String(try unicodeScalar()).utf8))
    case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): text.append(byte)
    default:
      index -= 1
      throw error("`\\` is followed by no escape")
    }
  }

  /// Four hexadecimal digits, or two times four that are a pair of surrogates; half a pair becomes the replacement
  /// character.
  private mutating func unicodeScalar() throws -> Unicode.Scalar {
    let first = try hexadecimal()
    if (0xD800..<0xDC00).contains(first), index + 1 < bytes.count, bytes[index] == UInt8(ascii: "\\"),
      bytes[index + 1] == UInt8(ascii: "u")
    {
      index += 2
      let second = try hexadecimal()
      if (0xDC00..<0xE000).contains(second) {
        return Unicode.Scalar(0x10000 + (first - 0xD800) << 10 + (second - 0xDC00)) ?? "\u{FFFD}"
      }
      return Unicode.Scalar(second) ?? "\u{FFFD}"
    }
    return Unicode.Scalar(first) ?? "\u{FFFD}"
  }

  private mutating func hexadecimal() throws -> UInt32 {
    var value: UInt32 = 0
    for _ in 0..<4 {
      guard index < bytes.count, let digit = Character(Unicode.Scalar(bytes[index])).hexDigitValue else {
        throw error("a hexadecimal digit is expected")
      }
      value = value << 4 | UInt32(digit)
      index += 1
    }
    return value
  }
}
