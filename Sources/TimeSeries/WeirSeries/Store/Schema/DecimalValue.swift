import WeirTables

/// A decimal of up to 38 digits.
struct DecimalValue: Sendable, Hashable {
  /// The number times 10 to the power of `scale`.
  let units: Int128
  /// Digits behind the point.
  let scale: Int

  /// Digits that a decimal can have.
  static let digitsMax = 38
  /// The first number with more digits. It stands for all larger ones, which no column can hold.
  static let unitsEnd = power(digitsMax)

  static func power(_ exponent: Int) -> Int128 { DecimalScale.power(exponent) }

  init(units: Int128, scale: Int) {
    self.units = min(max(units, -DecimalValue.unitsEnd), DecimalValue.unitsEnd)
    self.scale = scale
  }

  /// Reads a number such as `-12.345` or `1.5e3`. What lies behind the last digit is rounded, halves away from zero.
  /// - Returns: nil for other text.
  init?(_ text: String, scale: Int) {
    var rest = text.utf8[...]
    let isNegative = rest.first == UInt8(ascii: "-")
    if isNegative || rest.first == UInt8(ascii: "+") { rest = rest.dropFirst() }
    var digits: [UInt8] = []
    var wholeCount: Int?
    while let letter = rest.first, letter &- 48 <= 9 || (letter == UInt8(ascii: ".") && wholeCount == nil) {
      if letter == UInt8(ascii: ".") { wholeCount = digits.count } else { digits.append(letter - 48) }
      rest = rest.dropFirst()
    }
    var exponent = 0
    if let letter = rest.first, letter | 32 == UInt8(ascii: "e") {
      guard let power = Int(String(decoding: rest.dropFirst(), as: UTF8.self)) else { return nil }
      exponent = min(max(power, -1000), 1000)
      rest = rest.suffix(0)
    }
    guard !digits.isEmpty, rest.isEmpty else { return nil }
    let leadingZeros = digits.prefix { $0 == 0 }.count
    // How many of the digits the decimal has.
    let count = (wholeCount ?? digits.count) + exponent + scale
    var units = Int128(0)
    if leadingZeros < digits.count, count - leadingZeros > DecimalValue.digitsMax {
      units = DecimalValue.unitsEnd
    } else if leadingZeros < digits.count {
      for place in leadingZeros..<max(leadingZeros, count) {
        units = units * 10 + Int128(place < digits.count ? digits[place] : 0)
      }
      if digits.indices.contains(count), digits[count] >= 5 { units += 1 }
    }
    self.init(units: isNegative ? -units : units, scale: scale)
  }

  var number: Double { DecimalScale.double(units, scale: scale) }

  /// With all digits of the scale: `12.50`.
  var text: String { NumberText.decimal(units, scale: scale) }

  var negated: DecimalValue { DecimalValue(units: -units, scale: scale) }

  /// The whole number that is left when the digits behind the point are cut off.
  var whole: Int64 { Int64(clamping: units / DecimalValue.power(scale)) }

  func rescaled(to other: Int) -> DecimalValue {
    let factors = DecimalValue.power(max(0, other - scale))
    let units = DecimalValue.scaled(units, by: factors, over: DecimalValue.power(max(0, scale - other)))
    return DecimalValue(units: units, scale: other)
  }

  /// Rounds to some digits behind the point, or for a negative number before it.
  func rounded(to digits: Int, _ rule: FloatingPointRoundingRule) -> DecimalValue {
    guard digits < scale else { return self }
    guard scale - digits <= DecimalValue.digitsMax else { return DecimalValue(units: 0, scale: scale) }
    let unit = DecimalValue.power(scale - digits)
    let (quotient, rest) = units.quotientAndRemainder(dividingBy: unit)
    let isAway =
      switch rule {
      case .up: rest > 0
      case .down: rest < 0
      case .towardZero: false
      default: rest.magnitude >= unit.magnitude - rest.magnitude
      }
    let (result, isOver) = (quotient + (isAway ? rest.signum() : 0)).multipliedReportingOverflow(by: unit)
    return DecimalValue(units: isOver ? DecimalValue.unitsEnd * units.signum() : result, scale: scale)
  }

  /// `value * factor / divisor`, rounded, halves away from zero. The product may have more than 128 bits.
  /// - Returns: `unitsEnd`, with the sign, where the result has more than 38 digits.
  static func scaled(_ value: Int128, by factor: Int128, over divisor: Int128) -> Int128 {
    let isNegative = ((value < 0) != (factor < 0)) != (divisor < 0)
    let product = value.magnitude.multipliedFullWidth(by: factor.magnitude)
    guard product.high < divisor.magnitude else { return isNegative ? -unitsEnd : unitsEnd }
    let (quotient, rest) = divisor.magnitude.dividingFullWidth(product)
    let rounded = min(quotient, unitsEnd.magnitude) + (rest >= divisor.magnitude - rest ? 1 : 0)
    let result = min(Int128(rounded), unitsEnd)
    return isNegative ? -result : result
  }

  /// Adds to a sum of units, which stays at the end of the range once it has got there.
  static func sum(_ sum: Int128, _ units: Int128) -> Int128 {
    if sum.magnitude >= unitsEnd.magnitude { return sum }
    let (total, isOver) = sum.addingReportingOverflow(units)
    return isOver || total.magnitude > unitsEnd.magnitude ? unitsEnd * sum.signum() : total
  }
}

extension DecimalValue: Comparable {
  static func < (left: DecimalValue, right: DecimalValue) -> Bool {
    if left.scale == right.scale { return left.units < right.units }
    let (first, second) = (
      left.units.quotientAndRemainder(dividingBy: power(left.scale)),
      right.units.quotientAndRemainder(dividingBy: power(right.scale))
    )
    if first.quotient != second.quotient { return first.quotient < second.quotient }
    let scale = max(left.scale, right.scale)
    return first.remainder * power(scale - left.scale) < second.remainder * power(scale - right.scale)
  }
}
