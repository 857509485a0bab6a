/// Reads the text of numbers and durations.
package enum NumberLiteralParser {
  /// The letters that give a number its type.
  static let typeSuffixes = Array("bchilfFpP".utf8)
  /// The letters that, behind `00`, give a null of a type.
  static let nullSuffixes = Array("bchilfFdMtmsDTnNpP".utf8)
  /// Units of both flavours: `a`, `u`, `n` are those of time-series statements alone.
  static let units = [
    "y", "M", "w", "d", "B", "H", "m", "s", "ms", "us", "ns", "a", "u", "n", "h", "b", "A", "S", "D", "W", "N", "Y",
    "U", "q", "Q",
  ]

  static func isTypeSuffix(
    _ suffix: Slice<UnsafeBufferPointer<UInt8>>, digits: Slice<UnsafeBufferPointer<UInt8>>
  ) -> Bool {
    guard suffix.count == 1, let letter = suffix.first else { return false }
    if typeSuffixes.contains(letter) { return true }
    return digits.count == 2 && digits.allSatisfy { $0 == UInt8(ascii: "0") } && nullSuffixes.contains(letter)
  }

  /// 16 for `0x1f`, 2 for `0b101`; nil for any other text.
  static func radix(_ text: Substring) -> Int? {
    guard text.utf8.count > 2, text.utf8.first == UInt8(ascii: "0") else { return nil }
    // Capital letters differ from small ones in this bit alone.
    let radix: Int
    switch text.utf8.dropFirst().first.map({ $0 | 0x20 }) {
    case UInt8(ascii: "x"): radix = 16
    case UInt8(ascii: "b"): radix = 2
    default: return nil
    }
    let isWhole = text.dropFirst(2).allSatisfy { $0.isASCII && $0.hexDigitValue.map { $0 < radix } == true }
    return isWhole ? radix : nil
  }

  /// A unit of time, or the four capitals of a trading calendar.
  static func isUnit(_ suffix: Slice<UnsafeBufferPointer<UInt8>>) -> Bool {
    if suffix.count == 4, suffix.allSatisfy(isUpper) { return true }
    guard suffix.count <= 2 else { return false }
    let text = String(decoding: suffix, as: UTF8.self)
    return units.contains(text)
  }

  /// The duration that is meant by `5min`, `1 hour` or `1h`; nil for any other text.
  package static func duration(meantBy text: String) -> String? {
    let count = text.prefix { $0.isASCII && $0.isNumber }
    let unit = text.dropFirst(count.count).drop { $0 == " " }
    guard !count.isEmpty else { return nil }
    if ["y", "M", "w", "d", "B", "H", "m", "s", "ms", "us", "ns"].contains(unit) { return "\(count)\(unit)" }
    let word = unit.lowercased()
    return foreignUnits[word.count > 1 && word.hasSuffix("s") ? String(word.dropLast()) : word].map { "\(count)\($0)" }
  }

  private static let foreignUnits = [
    "year": "y", "month": "M", "week": "w", "day": "d", "hour": "H", "hr": "H", "h": "H", "minute": "m", "min": "m",
    "second": "s", "sec": "s", "millisecond": "ms", "microsecond": "us", "nanosecond": "ns",
  ]

  /// The constant a number token stands for.
  static func decode(_ text: String, isNegative: Bool) -> Constant {
    if let value = shortValue(text, isNegative: isNegative) {
      return .number(NumberLiteral(text: text, isNegative: isNegative, value: value))
    }
    if radix(text[...]) != nil {
      return whole(text, isNegative: isNegative)
    }
    guard let last = text.utf8.last, isLetter(last) else { return plain(text, isNegative: isNegative) }
    if text.utf8.count == 3, text.hasPrefix("00"), let null = typedNull(last, text: text) { return null }
    let body = String(text.dropLast())
    return .number(
      NumberLiteral(text: text, isNegative: isNegative, value: value(body, suffix: last, isNegative: isNegative)))
  }

  /// The value of at most 15 digits and perhaps a point; nil for any other text. Doubles hold these digits and the
  /// power of ten exactly, so their quotient is rounded correctly.
  private static func shortValue(_ text: String, isNegative: Bool) -> NumberValue? {
    guard text.utf8.count <= 15 else { return nil }
    var (digits, divisor) = (Int64(0), 0.0)
    for byte in text.utf8 {
      if isDigit(byte) {
        digits = digits &* 10 &+ Int64(byte &- UInt8(ascii: "0"))
        divisor *= 10
      } else {
        guard byte == UInt8(ascii: ".") else { return nil }
        divisor = 1
      }
    }
    guard divisor > 0 else { return integer(isNegative ? -digits : digits) }
    return .double(Double(digits) / (isNegative ? -divisor : divisor))
  }

  /// Without a suffix: an integer or a DOUBLE.
  private static func plain(_ text: String, isNegative: Bool) -> Constant {
    if text.utf8.allSatisfy(isDigit) { return whole(text, isNegative: isNegative) }
    let value = Double(isNegative ? "-" + text : text)
    return .number(NumberLiteral(text: text, isNegative: isNegative, value: .double(value)))
  }

  private static func whole(_ text: String, isNegative: Bool) -> Constant {
    let value = integer(Int64(written: isNegative ? "-" + text : text))
    return .number(NumberLiteral(text: text, isNegative: isNegative, value: value))
  }

  /// An INT if it fits, else a LONG. Beyond LONG it has no value; a time-series statement may still read its digits.
  private static func integer(_ whole: Int64?) -> NumberValue {
    notMinimum(whole.flatMap { Int32(exactly: $0) }).map { .int($0) } ?? .long(notMinimum(whole))
  }

  private static func value(_ body: String, suffix: UInt8, isNegative: Bool) -> NumberValue {
    let signed = isNegative ? "-" + body : body
    let whole = Int64(signed) ?? saturated(signed, isNegative: isNegative)
    switch suffix {
    case UInt8(ascii: "b"): return .bool(whole != 0)
    case UInt8(ascii: "c"): return .char(notMinimum(Int8(exactly: whole)))
    case UInt8(ascii: "h"): return .short(notMinimum(Int16(exactly: whole)))
    case UInt8(ascii: "i"): return .int(notMinimum(Int32(exactly: whole)))
    case UInt8(ascii: "l"): return .long(notMinimum(whole))
    case UInt8(ascii: "f"): return .float(Float(signed))
    case UInt8(ascii: "F"): return .double(Double(signed))
    default: return .decimal(signed)
    }
  }

  /// A fraction is rounded half up; a LONG out of range saturates.
  private static func saturated(_ signed: String, isNegative: Bool) -> Int64 {
    let wide = (Double(signed) ?? 0).rounded(.toNearestOrAwayFromZero)
    if wide >= 9.2e18 { return .max }
    if wide <= -9.2e18 { return .min + 1 }
    return Int64(wide)
  }

  /// The smallest value of an integer type is its null.
  private static func notMinimum<T: FixedWidthInteger>(_ value: T?) -> T? { value == T.min ? nil : value }

  private static func typedNull(_ suffix: UInt8, text: String) -> Constant? {
    func number(_ value: NumberValue) -> Constant { .number(NumberLiteral(text: text, value: value)) }
    func temporal(_ kind: TemporalLiteral.Kind) -> Constant {
      .temporal(TemporalLiteral(kind: kind, value: nil, text: text))
    }
    switch suffix {
    case UInt8(ascii: "b"): return number(.bool(nil))
    case UInt8(ascii: "c"): return number(.char(nil))
    case UInt8(ascii: "h"): return number(.short(nil))
    case UInt8(ascii: "i"): return number(.int(nil))
    case UInt8(ascii: "l"): return number(.long(nil))
    case UInt8(ascii: "f"): return number(.float(nil))
    case UInt8(ascii: "F"): return number(.double(nil))
    case UInt8(ascii: "p"), UInt8(ascii: "P"): return number(.decimal(nil))
    case UInt8(ascii: "d"): return temporal(.date)
    case UInt8(ascii: "M"): return temporal(.month)
    case UInt8(ascii: "t"): return temporal(.time)
    case UInt8(ascii: "m"): return temporal(.minute)
    case UInt8(ascii: "s"): return temporal(.second)
    case UInt8(ascii: "D"): return temporal(.datetime)
    case UInt8(ascii: "T"): return temporal(.timestamp)
    case UInt8(ascii: "n"): return temporal(.nanotime)
    case UInt8(ascii: "N"): return temporal(.nanotimestamp)
    default: return nil
    }
  }

  /// The count and unit of a duration token; nil when the count is out of range.
  static func decodeDuration(_ text: String, isNegative: Bool) -> DurationLiteral? {
    let digits = text.prefix { $0.isASCII && $0.isNumber }
    guard let count = Int64(digits) else { return nil }
    return DurationLiteral(count: isNegative ? -count : count, unit: String(text.dropFirst(digits.count)))
  }
}

extension NumberLiteral {
  /// The number as a duration of a time-series statement: `1h` hours, `1b` nanoseconds.
  package var duration: DurationLiteral? {
    guard let unit = text.utf8.last, unit == UInt8(ascii: "h") || unit == UInt8(ascii: "b") else { return nil }
    return NumberLiteralParser.decodeDuration(text, isNegative: isNegative)
  }

  /// Whether this is an integer without a suffix that does not fit into 64 bits.
  package var isBeyondLong: Bool { value == .long(nil) && !text.hasSuffix("l") && bigint == nil }

  /// The number as a BIGINT of a time-series statement; nil when it is not whole, has a suffix, or does not fit.
  package var bigint: Int64? { Int64(written: isNegative ? "-" + text : text) }
}

extension Int64 {
  /// An integer in decimal digits, or written as `0x1f` or `0b101`; nil for any other text.
  package init?(written text: String) {
    if let number = Int64(text) {
      self = number
      return
    }
    let sign = text.hasPrefix("-") ? "-" : ""
    let digits = text.dropFirst(sign.count)
    guard let radix = NumberLiteralParser.radix(digits) else { return nil }
    self.init(sign + digits.dropFirst(2), radix: radix)
  }
}
