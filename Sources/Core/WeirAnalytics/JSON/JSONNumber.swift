import WeirTables

/// Converts the numbers of JSON to doubles.
enum JSONNumber {
  /// The powers of five that fit into 64 bits.
  private static let powersOfFive: [UInt64] = Array(sequence(first: 1) { $0 <= .max / 5 ? $0 * 5 : nil })

  /// Whether a text is digits, perhaps after a minus, with one point between them at most.
  static func isPlain(_ text: TextBytes) -> Bool {
    var pointCount = 0
    var endsInDigit = false
    for index in (text.first == UInt8(ascii: "-") ? 1 : 0)..<text.count {
      let isDigit = text[index] &- 48 <= 9
      guard isDigit || endsInDigit && text[index] == UInt8(ascii: ".") else { return false }
      if !isDigit { pointCount += 1 }
      endsInDigit = isDigit
    }
    return endsInDigit && pointCount <= 1
  }

  /// Whether a text is digits, perhaps after a minus.
  static func isInteger(_ text: TextBytes) -> Bool {
    let first = text.first == UInt8(ascii: "-") ? 1 : 0
    for index in first..<text.count where text[index] &- 48 > 9 { return false }
    return text.count > first
  }

  /// The whole number that a text has in any notation, such as `1.7e12`.
  /// - Parameter isPlain: the result of `isInteger`.
  /// - Returns: nil for a fraction, and where a double may have been rounded.
  static func integer(_ text: TextBytes, isPlain: Bool) -> Int64? {
    guard !isPlain else { return ScalarParser.leadingInteger(text) }
    return NumberScan.slowDouble(text).flatMap { abs($0) < 0x1p53 ? Int64(exactly: $0) : nil }
  }

  /// The nearest double.
  /// - Precondition: `digits` is a number that `JSONParser` accepts.
  static func double(_ digits: TextBytes) -> Double {
    let isNegative = digits[0] == UInt8(ascii: "-")
    var mantissa: UInt64 = 0
    var places = 0
    for index in (isNegative ? 1 : 0)..<digits.count {
      let digit = digits[index] &- 48
      if digit <= 9, mantissa < 1_000_000_000_000_000_000 {
        mantissa = mantissa &* 10 &+ UInt64(digit)
      } else if digits[index] == UInt8(ascii: ".") {
        places = digits.count &- index &- 1
      } else {
        return general(digits)
      }
    }
    guard let value = places == 0 || mantissa == 0 ? Double(mantissa) : quotient(mantissa, places: places) else {
      return general(digits)
    }
    return isNegative ? -value : value
  }

  /// `mantissa / 10^places`, rounded once; nil for too many places.
  /// - Precondition: `mantissa` is not 0.
  private static func quotient(_ mantissa: UInt64, places: Int) -> Double? {
    // A division of two exact doubles rounds once too, and is much quicker than one of 128 bits.
    if mantissa <= 1 << 53, places < NumberScan.powersOfTen.count {
      return Double(Int64(truncatingIfNeeded: mantissa)) / NumberScan.powersOfTen[places]
    }
    guard places < powersOfFive.count else { return nil }
    let divisor = powersOfFive[places]
    let (up, down) = (mantissa.leadingZeroBitCount, divisor.leadingZeroBitCount)
    let dividend = mantissa &<< UInt64(up)
    let (whole, rest) = (divisor &<< UInt64(down)).dividingFullWidth((dividend >> 2, dividend << 62))
    // The quotient has 62 or 63 bits. A remainder sets the last one, so that the conversion sees no false tie.
    let rounded = Double(Int64(truncatingIfNeeded: whole | (rest == 0 ? 0 : 1)))
    return rounded * Double(bitPattern: UInt64(1023 + down - up - 62 - places) << 52)
  }

  private static func general(_ digits: TextBytes) -> Double {
    NumberScan.slowDouble(digits) ?? Double(String(decoding: digits, as: UTF8.self)) ?? .null
  }
}
