import WeirAnalytics
import WeirHost
import WeirTables

/// Reads the tokens of the line protocol from a text that ends with a newline.
struct LineScanner {
  struct Value {
    let kind: DataType.Kind
    /// An integer, or the bit pattern of a DOUBLE or a BIGINT UNSIGNED. A number that is not finite is infinite.
    var bits: Int64 = 0
    /// A string without its quotes, with its escapes.
    var text: TextBytes?
  }

  private var position: UnsafePointer<UInt8>
  private let end: UnsafePointer<UInt8>
  private let powers: UnsafePointer<Double>
  /// The number of the current line, from 1.
  private(set) var line = 0

  static let newline = UInt8(ascii: "\n")
  static let backslash = UInt8(ascii: "\\")

  /// - Precondition: the last byte is a newline.
  static func scanning(_ text: [UInt8], line: Int = 0, _ body: (inout LineScanner) throws -> Void) rethrows {
    try text.withUnsafeBufferPointer { text in
      try NumberScan.powersOfTen.withUnsafeBufferPointer { powers in
        guard let start = text.baseAddress, let powers = powers.baseAddress else { return }
        let hasMark = text.starts(with: [0xEF, 0xBB, 0xBF])
        var scanner = LineScanner(position: start + (hasMark ? 3 : 0), end: start + text.count, powers: powers)
        scanner.line = line
        try body(&scanner)
      }
    }
  }

  /// A scanner at the start of a token of the current line.
  func restarted(at token: TextBytes) -> LineScanner {
    var scanner = self
    scanner.position = token.baseAddress ?? position
    return scanner
  }

  func error(_ text: String) -> KernelError { LineBatch.error(inLine: line, text) }

  @inline(__always)
  private func isAt(_ character: Unicode.Scalar) -> Bool { position.pointee == UInt8(ascii: character) }

  @inline(__always)
  mutating func take(_ character: Unicode.Scalar) -> Bool {
    guard isAt(character) else { return false }
    position += 1
    return true
  }

  @inline(__always)
  private mutating func skipBlanks() { while isAt(" ") || isAt("\t") || isAt("\r") { position += 1 } }

  /// Moves to the next line that is neither empty nor a comment.
  /// - Returns: false at the end of the text.
  mutating func beginLine() -> Bool {
    while position < end {
      line += 1
      skipBlanks()
      if isAt("#") { while !isAt("\n") { position += 1 } }
      guard take("\n") else { return true }
    }
    return false
  }

  // MARK: Names

  /// Reads the measurement and the tags, and the blanks after them.
  mutating func seriesKey() throws -> TextBytes {
    let start = position
    var next = start
    while next.pointee != Self.newline, next.pointee != UInt8(ascii: " ") {
      next += next.pointee == Self.backslash && (next[1] == UInt8(ascii: " ") || next[1] == Self.backslash) ? 2 : 1
    }
    position = next
    skipBlanks()
    guard !isAt("\n") else { throw error("a line needs a measurement, a blank and at least one field") }
    return TextBytes(start: start, count: next - start)
  }

  /// Reads up to a comma, a blank or the end of the line. The escapes stay.
  @inline(__always)
  mutating func word(endsAtEquals: Bool) -> TextBytes {
    func isSeparator(_ byte: UInt8) -> Bool {
      byte == UInt8(ascii: ",") || byte == UInt8(ascii: " ") || endsAtEquals && byte == UInt8(ascii: "=")
    }
    let start = position
    var next = start
    while next.pointee != Self.newline, !isSeparator(next.pointee) {
      next += next.pointee == Self.backslash && (isSeparator(next[1]) || next[1] == Self.backslash) ? 2 : 1
    }
    position = next
    return TextBytes(start: start, count: next - start)
  }

  /// Removes each backslash that stands before one of `characters`.
  static func unescaped(_ text: TextBytes, escaping characters: String) -> [UInt8] {
    var (result, index) = ([UInt8](), 0)
    result.reserveCapacity(text.count)
    while index < text.count {
      if text[index] == backslash, index + 1 < text.count, characters.utf8.contains(text[index + 1]) { index += 1 }
      result.append(text[index])
      index += 1
    }
    return result
  }

  /// A name or the value of a tag without its escapes. A measurement has no escape for `=`.
  func plain(_ word: TextBytes, isMeasurement: Bool = false) -> [UInt8] {
    Self.unescaped(word, escaping: isMeasurement ? ", \\" : ", =\\")
  }

  /// The name of a column from the key of a tag or field.
  func name(of key: TextBytes, _ role: String) throws -> String {
    let bytes = plain(key)
    guard (1...LineBatch.keyBytesMax).contains(bytes.count) else {
      throw error("the name of a \(role) has 1 to \(LineBatch.keyBytesMax) bytes")
    }
    let name = ForeignBytes.text(bytes)
    // `LinePlan` knows whether a tag names the table.
    guard name != SeriesSource.tableName || role == "tag" else { throw error("a \(role) cannot be called `\(name)`") }
    return name
  }

  /// The series of a result of `seriesKey`.
  func series(_ key: TextBytes) throws -> LineSeries {
    var parts = restarted(at: key)
    let name = plain(parts.word(endsAtEquals: false), isMeasurement: true).map {
      $0 == UInt8(ascii: ".") ? UInt8(ascii: "_") : $0
    }
    guard !name.isEmpty else { throw error("a measurement is expected") }
    var tags: [LineTag] = []
    while parts.take(",") {
      let name = try parts.name(of: parts.word(endsAtEquals: true), "tag")
      let value = parts.take("=") ? plain(parts.word(endsAtEquals: false)) : []
      guard !value.isEmpty else { throw error("the tag `\(name)` has no value") }
      guard tags.count < LineBatch.tagsMax else { throw error("a line has \(LineBatch.tagsMax) tags at most") }
      tags.append(LineTag(name: name, value: ForeignBytes.text(value)))
    }
    tags.sortInline { $0.name.bytesPrecede($1.name) }
    for (first, second) in zip(tags, tags.dropFirst()) where first.name == second.name {
      throw error("the tag `\(first.name)` occurs twice")
    }
    return LineSeries(key: Array(key), measurement: ForeignBytes.text(name), tags: tags)
  }

  // MARK: Values

  @inline(__always)
  private static func endsToken(_ byte: UInt8) -> Bool {
    byte == UInt8(ascii: ",") || byte == UInt8(ascii: " ") || byte == newline || byte == UInt8(ascii: "\r")
  }

  mutating func value() throws -> Value {
    if let (number, next) = NumberScan.double(position, powers) {
      if Self.endsToken(next.pointee) {
        position = next
        return Value(kind: .double, bits: Int64(bitPattern: number.apartFromNull.bitPattern))
      }
    }
    if take("\"") { return Value(kind: .varchar, text: try string()) }
    if !isAt("\n"), position[1] == UInt8(ascii: "\""), let kind = Self.stringKinds[position.pointee | 0x20] {
      position += 2
      return Value(kind: kind, text: try string())
    }
    let token = token()
    guard let value = try Self.truth(token) ?? number(token) ?? Self.notFinite(token) else {
      throw error("\(Self.quoted(token)) is no value")
    }
    return value
  }

  /// By the small letter before the quote.
  private static let stringKinds: [UInt8: DataType.Kind] = [
    UInt8(ascii: "l"): .nchar, UInt8(ascii: "b"): .varbinary, UInt8(ascii: "g"): .geometry,
  ]

  /// `nan` or `inf`, also with a sign and with the suffix `f32` or `f64`.
  private static func notFinite(_ token: TextBytes) -> Value? {
    var word: Substring = String(decoding: token, as: UTF8.self).lowercased()[...]
    if word.first == "+" || word.first == "-" { word = word.dropFirst() }
    let kind: DataType.Kind = word.hasSuffix("f32") ? .float : .double
    if word.hasSuffix("f32") || word.hasSuffix("f64") { word = word.dropLast(3) }
    guard ["nan", "inf", "infinity"].contains(word) else { return nil }
    return Value(kind: kind, bits: Int64(bitPattern: Double.infinity.bitPattern))
  }

  private mutating func token() -> TextBytes {
    let start = position
    while !Self.endsToken(position.pointee) { position += 1 }
    return TextBytes(start: start, count: position - start)
  }

  private static func quoted(_ token: TextBytes) -> String {
    "`" + String(decoding: token.prefix(40), as: UTF8.self) + (token.count > 40 ? "...`" : "`")
  }

  private mutating func string() throws -> TextBytes {
    let start = position
    while !isAt("\"") {
      guard !isAt("\n") else { throw error("a string has no closing quote") }
      position += position.pointee == Self.backslash && position[1] != Self.newline ? 2 : 1
    }
    position += 1
    guard Self.endsToken(position.pointee) else { throw error("a comma or a blank is expected after a string") }
    return TextBytes(start: start, count: position - 1 - start)
  }

  private static func truth(_ token: TextBytes) -> Value? {
    guard let first = token.first, first >= UInt8(ascii: "A"), token.count <= 5 else { return nil }
    switch String(decoding: token, as: UTF8.self) {
    case "t", "T", "true", "True", "TRUE": return Value(kind: .bool, bits: 1)
    case "f", "F", "false", "False", "FALSE": return Value(kind: .bool, bits: 0)
    default: return nil
    }
  }

  /// A number with a suffix such as `i`, `u16` or `f32`, or without one.
  private func number(_ token: TextBytes) throws -> Value? {
    let split = token.firstIndex { $0 > UInt8(ascii: "9") && $0 | 0x20 != UInt8(ascii: "e") } ?? token.count
    let digits = TextBytes(rebasing: token[..<split])
    let letter = split < token.count ? token[split] : UInt8(ascii: "f")
    let width = split + 1 < token.count ? Self.integer(TextBytes(rebasing: token[(split + 1)...])) : 64
    guard let width, width == 64 || width == 32 || width == 16 || width == 8 else { return nil }
    if letter == UInt8(ascii: "f") {
      guard width >= 32, digits.allSatisfy({ $0 >= UInt8(ascii: "+") }), let number = NumberScan.slowDouble(digits)
      else { return nil }
      let type = DataType(width == 32 ? .float : .double)
      guard width == 64 || Float(number).isFinite else { throw outOfRange(token, type) }
      return Value(kind: type.kind, bits: Int64(bitPattern: DataType.storable(number, isFloat: width == 32).bitPattern))
    }
    guard letter == UInt8(ascii: "i") || letter == UInt8(ascii: "u") else { return nil }
    let type = DataType(.integer(bytes: Int(width / 8), isSigned: letter == UInt8(ascii: "i")))
    let number = Self.integer(digits).map { Int128($0) } ?? UInt64(digits.string).map { Int128($0) }
    guard let number, type.holds(number) else {
      let isWhole = digits.count > 1 && digits.dropFirst().allSatisfy { $0 &- 48 <= 9 }
      if isWhole { throw outOfRange(token, type) }
      return nil
    }
    return Value(kind: type.kind, bits: Int64(truncatingIfNeeded: number))
  }

  private func outOfRange(_ token: TextBytes, _ type: DataType) -> KernelError {
    error("\(Self.quoted(token)) is out of the range of \(type.name)")
  }

  /// Nil unless the text is an integer of 64 bits.
  @inline(__always)
  private static func integer(_ text: TextBytes) -> Int64? {
    let isNegative = text.first == UInt8(ascii: "-")
    var (index, magnitude) = (isNegative || text.first == UInt8(ascii: "+") ? 1 : 0, UInt64(0))
    // Nineteen digits cannot wrap around.
    guard index < text.count, text.count - index <= 19 else { return nil }
    while index < text.count {
      let digit = text[index] &- 48
      guard digit <= 9 else { return nil }
      magnitude = magnitude &* 10 &+ UInt64(digit)
      index &+= 1
    }
    return Int64(exactly: magnitude).map { isNegative ? -$0 : $0 }
  }

  /// Reads the rest of the line.
  /// - Returns: nanoseconds since 1970; nil for a line without a timestamp, or with 0.
  mutating func timestamp(unit: Int64) throws -> Int64? {
    skipBlanks()
    if take("\n") { return nil }
    let token = token()
    skipBlanks()
    guard let count = Self.integer(token) else { throw error("\(Self.quoted(token)) is not a timestamp") }
    guard take("\n") else { throw error("the line should end after its timestamp") }
    let (time, overflows) = count.multipliedReportingOverflow(by: unit)
    guard !overflows, time >= 0, time <= TimePrecision.nanoseconds.ticksMax else {
      throw error("the timestamp \(count) is not between 1970 and 2199; check the precision")
    }
    return time == 0 ? nil : time
  }
}
