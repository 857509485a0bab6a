import CKernels

/// Parses scalars from strings, as casts do.
package enum ScalarParser {
  /// A string that cannot be parsed gives the null of `type`.
  /// - Throws: `.type` for types without a text form.
  package static func parse(_ text: String, as type: ElementType, scale: Int = 0) throws -> Cell {
    guard !type.isLiteral else { return .literal(text, type) }
    var text = text
    text.makeContiguousUTF8()
    return try text.utf8.span.withUnsafeBufferPointer { try parse($0, type, scale: scale) }
  }

  /// Parses as `parse` does, but keeps NaN, which the loaders of files read as null.
  /// - Precondition: `type` is no type of strings.
  static func cast(_ bytes: TextBytes, to type: ElementType, scale: Int = 0) throws -> Cell {
    let parsed: Cell = try parse(bytes, type, scale: scale)
    guard type.isFloating, parsed.isNull, spellsNaN(bytes) else { return parsed }
    return Cell.double(.nan).convertedNull(type, scale: 0)
  }

  private static func parse(_ bytes: TextBytes, _ type: ElementType, scale: Int) throws -> Cell {
    switch type.category {
    case .logical: return boolean(bytes)
    case .integral: return type == .char ? try character(bytes) : integer(bytes, type)
    case .floating: return number(bytes, type)
    case .temporal: return TemporalParser.parse(bytes, as: type).map { .integer($0, type) } ?? .null(type)
    case .decimal: return try decimal(bytes, type, scale: scale)
    case .wide: return WideParser.parse(bytes, as: type).map { .wide($0, type) } ?? .null(type)
    case .duration: return duration(bytes)
    default: throw KernelError.type("a STRING cannot be converted to \(type.name)")
    }
  }

  /// Whether a string is a word in any case.
  /// - Parameter word: in lower case.
  static func spells(_ bytes: TextBytes, _ word: StaticString) -> Bool {
    bytes.count == word.utf8CodeUnitCount && bytes.indices.allSatisfy { bytes[$0] | 32 == word.utf8Start[$0] }
  }

  private static func boolean(_ bytes: UnsafeBufferPointer<UInt8>) -> Cell {
    if spells(bytes, "true") { return .bool(true) }
    if spells(bytes, "false") { return .bool(false) }
    guard let value = leadingInteger(bytes) else { return .null(.bool) }
    return .bool(value != 0)
  }

  /// One byte is the character itself, more are its code, none is null.
  private static func character(_ bytes: UnsafeBufferPointer<UInt8>) throws -> Cell {
    if bytes.isEmpty { return .null(.char) }
    if bytes.count == 1 { return .integer(Int64(Int8(bitPattern: bytes[0])), .char) }
    guard let code = Int8(String(decoding: bytes, as: UTF8.self)) else {
      throw KernelError.type("Failed to convert the string to CHAR")
    }
    return .integer(Int64(code), .char)
  }

  /// The digits that the text begins with: `int("10.9")` is 10. Null for a number that the type cannot hold.
  private static func integer(_ bytes: UnsafeBufferPointer<UInt8>, _ type: ElementType) -> Cell {
    guard let value = leadingInteger(bytes), Cell.wrapped(value, to: type.storage) == value else { return .null(type) }
    return .integer(value, type)
  }

  /// The integer at the start of the text; nil without digits, and beyond LONG.
  package static func leadingInteger(_ bytes: UnsafeBufferPointer<UInt8>) -> Int64? {
    var index = 0
    while index < bytes.count, bytes[index] == 32 || bytes[index] == 9 { index += 1 }
    var negative = false
    if index < bytes.count, bytes[index] == UInt8(ascii: "-") || bytes[index] == UInt8(ascii: "+") {
      negative = bytes[index] == UInt8(ascii: "-")
      index += 1
    }
    let firstDigit = index
    var value: Int64 = 0
    while index < bytes.count, bytes[index] &- 48 <= 9 {
      let (tens, isLong) = value.multipliedReportingOverflow(by: 10)
      let (next, isLonger) = tens.addingReportingOverflow(Int64(bytes[index] &- 48))
      guard !isLong, !isLonger else { return nil }
      value = next
      index += 1
    }
    guard index > firstDigit else { return nil }
    return negative ? -value : value
  }

  /// A whole text of up to 15 digits with a sign and a point, which one division rounds correctly (Clinger 1990); nil
  /// for any other text.
  static func shortDecimal(_ bytes: UnsafeBufferPointer<UInt8>) -> Double? {
    let isNegative = bytes.first == UInt8(ascii: "-")
    var (mantissa, digits, divisor, isFraction) = (0, 0, 1.0, false)
    for index in (isNegative ? 1 : 0)..<bytes.count {
      if bytes[index] &- 48 <= 9, digits < 15 {
        mantissa = mantissa &* 10 &+ Int(bytes[index] &- 48)
        digits &+= 1
        if isFraction { divisor *= 10 }
      } else {
        guard bytes[index] == UInt8(ascii: "."), !isFraction else { return nil }
        isFraction = true
      }
    }
    return digits == 0 ? nil : Double(mantissa) / (isNegative ? -divisor : divisor)
  }

  private static func number(_ bytes: TextBytes, _ type: ElementType) -> Cell {
    var value = 0.0
    // `strtod` needs a zero after the bytes.
    let consumed = withUnsafeTemporaryAllocation(of: UInt8.self, capacity: bytes.count + 1) { copy -> Int in
      guard let start = copy.baseAddress else { return 0 }
      bytes.copy(to: start)
      start[bytes.count] = 0
      return start.withMemoryRebound(to: CChar.self, capacity: copy.count) { start in
        var end: UnsafeMutablePointer<CChar>?
        value = strtod(start, &end)
        return end.map { $0 - start } ?? 0
      }
    }
    guard consumed > 0, !value.isNaN else { return .null(type) }
    return type == .float ? .float(Float(value)) : .double(value)
  }

  /// Whether a string is `nan` in any case, also with a sign and with blanks around it.
  private static func spellsNaN(_ bytes: TextBytes) -> Bool {
    var word: Slice<TextBytes> = bytes.drop { $0 <= 32 }
    if word.first == UInt8(ascii: "-") || word.first == UInt8(ascii: "+") { word = word.dropFirst() }
    return word.prefix(3).elementsEqual("nan".utf8) { $0 | 32 == $1 } && word.dropFirst(3).allSatisfy { $0 <= 32 }
  }

  /// `1.23E5` as `123000`; nil for a number without an exponent.
  private static func withoutExponent(_ bytes: UnsafeBufferPointer<UInt8>) -> [UInt8]? {
    guard let mark = bytes.firstIndex(where: { $0 | 0x20 == UInt8(ascii: "e") }),
      bytes[(mark + 1)...].dropFirst().allSatisfy({ $0 &- 48 <= 9 }),
      let exponent = Int(String(decoding: bytes[(mark + 1)...], as: UTF8.self)), (-100...100).contains(exponent)
    else { return nil }
    let sign = bytes.prefix { $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: "+") }
    let digits = bytes[sign.count..<mark]
    let point = (digits.firstIndex(of: UInt8(ascii: ".")) ?? mark) - sign.count + exponent
    let zero = UInt8(ascii: "0")
    var all = digits.filter { $0 != UInt8(ascii: ".") }
    guard !all.isEmpty else { return nil }
    if point > all.count { all += [UInt8](repeating: zero, count: point - all.count) }
    if point < 0 { all.insert(contentsOf: [UInt8](repeating: zero, count: -point), at: 0) }
    all.insert(UInt8(ascii: "."), at: max(point, 0))
    return sign + all
  }

  private static func decimal(_ bytes: UnsafeBufferPointer<UInt8>, _ type: ElementType, scale: Int) throws -> Cell {
    guard let value = try unscaledDecimal(bytes, scale: scale) else { return .null(type, scale: scale) }
    return try DecimalScale.cell(value, type, scale: scale)
  }

  /// The number of a text in units of its last decimal place; nil for a text that is no number.
  /// - Throws: `.overflow` beyond 128 bits.
  static func unscaledDecimal(_ bytes: UnsafeBufferPointer<UInt8>, scale: Int) throws -> Int128? {
    if let plain = withoutExponent(bytes) {
      return try plain.withUnsafeBufferPointer { try unscaledDecimal($0, scale: scale) }
    }
    var value = Int128(0)
    var digitsBehindPoint = -1
    var index = 0
    let negative = bytes.first == UInt8(ascii: "-")
    if negative || bytes.first == UInt8(ascii: "+") { index = 1 }
    let firstDigit = index
    var roundUp = false
    while index < bytes.count {
      let byte = bytes[index]
      index += 1
      if byte == UInt8(ascii: "."), digitsBehindPoint < 0 {
        digitsBehindPoint = 0
        continue
      }
      guard byte &- 48 <= 9 else { return nil }
      if digitsBehindPoint >= scale {
        if digitsBehindPoint == scale { roundUp = byte >= UInt8(ascii: "5") }
        digitsBehindPoint += 1
        continue
      }
      let digit = Int128(byte &- 48)
      // A checked product of 128 bits is slow, and few numbers come near the limit.
      guard value < 1 << 120 || value <= (.max - digit) / 10 else {
        throw KernelError(.overflow, "Decimal math overflow")
      }
      value = value &* 10 &+ digit
      if digitsBehindPoint >= 0 { digitsBehindPoint += 1 }
    }
    guard index > firstDigit else { return nil }
    guard !roundUp || value < .max else { throw KernelError(.overflow, "Decimal math overflow") }
    value = try DecimalScale.rescale(value, from: min(max(digitsBehindPoint, 0), scale), to: scale) + (roundUp ? 1 : 0)
    return negative ? -value : value
  }

  private static func duration(_ bytes: UnsafeBufferPointer<UInt8>) -> Cell {
    let split = bytes.firstIndex { !($0 &- 48 <= 9 || $0 == UInt8(ascii: "-")) } ?? bytes.count
    guard let count = Int32(String(decoding: bytes[..<split], as: UTF8.self)),
      let value = Duration(count: count, unitText: String(decoding: bytes[split...], as: UTF8.self))
    else { return .null(.duration) }
    return .duration(value)
  }
}
