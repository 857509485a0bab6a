import WeirTables

/// Receives the parts of a document from `JSONParser`: the elements of an array or object first, then its end.
/// Bytes are valid only during the call.
protocol JSONBuilder: ~Copyable {
  mutating func addNull()
  mutating func add(_ flag: Bool)
  mutating func add(number digits: TextBytes)
  mutating func add(string bytes: TextBytes)
  /// Adds the name of the member whose value follows.
  mutating func add(name bytes: TextBytes)
  /// Called before the first element or member.
  mutating func begin(isObject: Bool)
  /// Replaces the last `count` values by their array.
  mutating func endArray(count: Int) throws
  /// Replaces the last `count` names and values by their object.
  mutating func endObject(count: Int) throws
}

extension JSONBuilder where Self: ~Copyable {
  mutating func begin(isObject: Bool) {}
}

/// A JSON parser (RFC 8259). Errors have the byte position, from 1, or the line of a file.
package struct JSONParser {
  private let bytes: TextBytes
  /// The file that the bytes come from.
  private let path: String?
  private var index: Int
  private var depth = 0
  /// The values so far, for checks of the stop flag.
  private var valueCount = 0
  /// The last string that had escapes, without them.
  private var unescaped: [UInt8] = []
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

  private init(_ bytes: TextBytes, path: String? = nil) {
    (self.bytes, self.path) = (bytes, path)
    // The first byte spares each short document the array of the mark.
    index = bytes.first == 0xEF && bytes.starts(with: DecodedText.byteOrderMark) ? DecodedText.byteOrderMark.count : 0
  }

  /// Parses a text with one document.
  /// - Parameter isRelaxed: allows comments after `//`, and a comma before `}` and `]`.
  /// - Throws: `.value` for invalid JSON; `Failure` instead when `isRelaxed`.
  package static func document(_ text: String, isRelaxed: Bool = false) throws -> JSONValue {
    var tree = JSONTreeBuilder()
    try read(text, isRelaxed: isRelaxed, into: &tree)
    return tree.values[0]
  }

  /// Adds the one document of a text to `builder`.
  /// - Throws: as `document`.
  static func read(_ text: String, isRelaxed: Bool = false, into builder: inout some JSONBuilder & ~Copyable) throws {
    var text = text
    try text.withUTF8 { try read($0, isRelaxed: isRelaxed, into: &builder) }
  }

  static func read(
    _ bytes: TextBytes, isRelaxed: Bool = false, into builder: inout some JSONBuilder & ~Copyable
  ) throws {
    var parser = JSONParser(bytes)
    parser.isRelaxed = isRelaxed
    try parser.value(&builder)
    parser.skipBlanks()
    guard parser.index == bytes.count else { throw parser.error("one value is expected") }
  }

  /// Parses several consecutive documents, separated by commas, blanks or nothing.
  /// - Throws: as `document`.
  static func documents(_ bytes: [UInt8], path: String?) throws -> [JSONValue] {
    var tree = JSONTreeBuilder()
    try bytes.withUnsafeBufferPointer { try readDocuments($0, path: path, into: &tree) }
    return tree.values
  }

  static func readDocuments(
    _ bytes: TextBytes, path: String?, into builder: inout some JSONBuilder & ~Copyable
  ) throws {
    var parser = JSONParser(bytes, path: path)
    parser.skipBlanks()
    while parser.index < bytes.count {
      try parser.value(&builder)
      parser.skipBlanks()
      if parser.take(",") { parser.skipBlanks() }
    }
  }

  private func error(_ what: String) -> any Error {
    if isRelaxed { return Failure(offset: index, reason: what) }
    guard let path else { return KernelError.value("the text is not valid JSON at byte \(index + 1): \(what)") }
    return KernelError.value("'\(path)', line \(bytes[..<index].count { $0 == 10 } + 1): invalid JSON: \(what)")
  }

  @inline(__always)
  private mutating func skipBlanks() {
    repeat {
      while index < bytes.count, bytes[index] == 32 || (9...10).contains(bytes[index]) || bytes[index] == 13 {
        index += 1
      }
    } while isRelaxed && skipComment()
  }

  @inline(never)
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

  @inline(__always)
  private mutating func take(_ scalar: Unicode.Scalar) -> Bool {
    guard index < bytes.count, bytes[index] == UInt8(ascii: scalar) else { return false }
    index += 1
    return true
  }

  private mutating func expect(_ scalar: Unicode.Scalar) throws {
    guard take(scalar) else { throw error("`\(scalar)` is expected") }
  }

  private mutating func value(_ builder: inout some JSONBuilder & ~Copyable) throws {
    try Interruption.check(atRow: valueCount)
    valueCount &+= 1
    skipBlanks()
    guard index < bytes.count else { throw error("a value is expected") }
    switch bytes[index] {
    case UInt8(ascii: "{"): try object(&builder)
    case UInt8(ascii: "["): try array(&builder)
    case UInt8(ascii: "\""): try string { builder.add(string: $0) }
    case UInt8(ascii: "N") where takeInFile("NaN"), UInt8(ascii: "I") where takeInFile("Infinity"),
      UInt8(ascii: "-") where takeInFile("-Infinity"):
      builder.addNull()
    case UInt8(ascii: "-"), 48...57: builder.add(number: try number())
    default: try word(&builder)
    }
  }

  /// Takes a word that JSON lacks, but that Python's `json.dump` writes to files for a number that is not finite.
  @inline(__always)
  private mutating func takeInFile(_ word: String) -> Bool {
    guard path != nil, bytes[index...].starts(with: word.utf8) else { return false }
    index += word.utf8.count
    return true
  }

  /// Takes the bracket that begins an array or object, and the blanks after it.
  private mutating func enter() throws {
    guard depth < JSONParser.depthMax else { throw error("nested more than \(JSONParser.depthMax) levels deep") }
    depth += 1
    index += 1
    skipBlanks()
  }

  private mutating func object(_ builder: inout some JSONBuilder & ~Copyable) throws {
    try enter()
    defer { depth -= 1 }
    builder.begin(isObject: true)
    if take("}") { return try builder.endObject(count: 0) }
    var count = 0
    repeat {
      skipBlanks()
      guard index < bytes.count, bytes[index] == UInt8(ascii: "\"") else { throw error("a name in quotes is expected") }
      try string { builder.add(name: $0) }
      skipBlanks()
      try expect(":")
      try value(&builder)
      count += 1
      skipBlanks()
    } while takeComma(before: "}")
    try expect("}")
    try builder.endObject(count: count)
  }

  private mutating func array(_ builder: inout some JSONBuilder & ~Copyable) throws {
    try enter()
    defer { depth -= 1 }
    builder.begin(isObject: false)
    if take("]") { return try builder.endArray(count: 0) }
    var count = 0
    repeat {
      try value(&builder)
      count += 1
      skipBlanks()
    } while takeComma(before: "]")
    try expect("]")
    try builder.endArray(count: count)
  }

  private mutating func word(_ builder: inout some JSONBuilder & ~Copyable) throws {
    let start = index
    while index < bytes.count, (97...122).contains(bytes[index]) { index += 1 }
    switch String(decoding: TextBytes(rebasing: bytes[start..<index]), as: UTF8.self) {
    case "true": builder.add(true)
    case "false": builder.add(false)
    case "null": builder.addNull()
    default:
      index = start
      throw error("a value is expected")
    }
  }

  private mutating func number() throws -> TextBytes {
    let start = index
    _ = take("-")
    try digits()
    if take(".") { try digits() }
    if take("e") || take("E") {
      if !take("-") { _ = take("+") }
      try digits()
    }
    return TextBytes(rebasing: bytes[start..<index])
  }

  @inline(__always)
  private mutating func digits() throws {
    var end = index
    while end < bytes.count, bytes[end] &- 48 <= 9 { end &+= 1 }
    guard end > index else { throw error("a digit is expected") }
    index = end
  }
}

// MARK: Strings

extension JSONParser {
  /// Calls `body` with the bytes that the string stands for.
  @inline(__always)
  private mutating func string(_ body: (TextBytes) -> Void) throws {
    index += 1
    let run = plainRun()
    if take("\"") { return body(run) }
    try unescape(after: run)
    unescaped.withUnsafeBufferPointer(body)
  }

  /// Takes the bytes up to the next quote or backslash.
  @inline(__always)
  private mutating func plainRun() -> TextBytes {
    var end = index
    while end < bytes.count, bytes[end] != UInt8(ascii: "\""), bytes[end] != UInt8(ascii: "\\") { end &+= 1 }
    defer { index = end }
    return TextBytes(rebasing: bytes[index..<end])
  }

  /// Reads the rest of a string that begins with `run` into `unescaped`.
  private mutating func unescape(after run: TextBytes) throws {
    var text: [UInt8] = []
    swap(&text, &unescaped)
    text.removeAll(keepingCapacity: true)
    text.append(contentsOf: run)
    while take("\\") {
      try Interruption.check(atRow: valueCount)
      valueCount &+= 1
      try escape(into: &text)
      text.append(contentsOf: plainRun())
    }
    guard take("\"") else { throw error("the string does not end") }
    unescaped = text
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
    case UInt8(ascii: "u"): UTF8.encode(try unicodeScalar()) { text.append($0) }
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
      let byte = index < bytes.count ? bytes[index] : 0
      guard byte &- 48 <= 9 || (byte | 32) &- 97 <= 5 else { throw error("a hexadecimal digit is expected") }
      value = value << 4 | UInt32(byte <= 57 ? byte - 48 : (byte | 32) - 87)
      index += 1
    }
    return value
  }
}
