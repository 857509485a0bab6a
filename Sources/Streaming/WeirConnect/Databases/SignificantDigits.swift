/// A decimal number without its sign and its outer zeros, which tells whether another type keeps the number.
///
///     SignificantDigits("-12.50".utf8) == SignificantDigits("1.25e1".utf8)
struct SignificantDigits: Equatable {
  private var digits: [UInt8] = []
  /// The number of decimal places; negative for a multiple of ten.
  private(set) var places: Int = 0

  /// Nil for a text that is no finite number.
  init?(_ text: some Collection<UInt8>) {
    let parts: [ArraySlice<UInt8>] = text.filter { $0 != 0x20 }.split(maxSplits: 1) { $0 | 0x20 == UInt8(ascii: "e") }
    guard let number = parts.first?.drop(while: "+-".utf8.contains),
      let exponent = parts.count == 1 ? 0 : Int32(String(decoding: parts[1], as: UTF8.self)),
      number.allSatisfy({ $0 &- 48 <= 9 || $0 == UInt8(ascii: ".") })
    else { return nil }
    digits = Array(number.filter { $0 != UInt8(ascii: ".") }.drop { $0 == 48 })
    guard !digits.isEmpty else { return }
    places = number.drop { $0 != UInt8(ascii: ".") }.dropFirst().count - Int(exponent)
    while digits.last == 48 {
      digits.removeLast()
      places -= 1
    }
  }

  /// Whether the nearest floating-point number prints as this number, or equals it.
  func isKept(by nearest: Double, asFloat: Bool = false) -> Bool {
    let stored: Double = asFloat ? Double(Float(nearest)) : nearest
    return self == Self("\(stored)".utf8) || asFloat && self == Self("\(Float(nearest))".utf8)
      || self == Int128(exactly: stored).flatMap { Self(String($0).utf8) }
  }
}
