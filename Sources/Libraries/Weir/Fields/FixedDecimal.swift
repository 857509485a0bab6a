import WeirTables

/// An exact decimal number: an integer, and how many of its digits stand after the point.
///
/// ```swift
/// let price = FixedDecimal("10.50")
/// let cents = price?.rescaled(to: 2)?.unscaled
/// ```
///
/// Numbers of different scales are equal when they have the same value.
public struct FixedDecimal: Sendable, Hashable, Comparable, Codable, LosslessStringConvertible {
  public let unscaled: Int128
  /// From 0 to 38.
  public let scale: Int

  /// Nil for a scale outside of 0 to 38, and for `Int128.min`, which is null in columns.
  public init?(unscaled: Int128, scale: Int) {
    guard (0...DecimalScale.max(.decimal128)).contains(scale), unscaled != .min else { return nil }
    self.unscaled = unscaled
    self.scale = scale
  }

  /// Reads digits with an optional sign and point, such as `-10.50`; nil for any other text, and for too many digits.
  public init?(_ description: String) {
    let parts = description.split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    let fraction = parts.count == 2 ? parts[1] : ""
    guard fraction.allSatisfy(\.isNumber), let unscaled = Int128(parts[0] + fraction) else { return nil }
    self.init(unscaled: unscaled, scale: fraction.count)
  }

  /// The number with another scale; nil when digits would be lost, or there would be too many.
  public func rescaled(to other: Int) -> FixedDecimal? {
    guard (0...DecimalScale.max(.decimal128)).contains(other) else { return nil }
    guard other < scale else {
      let (product, overflows) = unscaled.multipliedReportingOverflow(by: DecimalScale.power(other - scale))
      return overflows ? nil : FixedDecimal(unscaled: product, scale: other)
    }
    let (whole, rest) = unscaled.quotientAndRemainder(dividingBy: DecimalScale.power(scale - other))
    return rest == 0 ? FixedDecimal(unscaled: whole, scale: other) : nil
  }

  /// The number without the digits after a scale, rounded half away from zero.
  func rounded(toAtMost other: Int) -> FixedDecimal {
    guard other < scale else { return self }
    let unit: Int128 = DecimalScale.power(scale - other)
    let (whole, rest) = unscaled.quotientAndRemainder(dividingBy: unit)
    return FixedDecimal(unscaled: abs(rest) < unit / 2 ? whole : whole + rest.signum(), scale: other) ?? self
  }

  public var description: String {
    let digits = String(unscaled.magnitude)
    let padded = String(repeating: "0", count: max(0, scale + 1 - digits.count)) + digits
    let fraction = scale > 0 ? "." + String(padded.suffix(scale)) : ""
    return (unscaled < 0 ? "-" : "") + String(padded.dropLast(scale)) + fraction
  }

  /// The whole part, and the fraction with 38 digits. Both have the sign of the number.
  private var parts: (Int128, Int128) {
    let (whole, rest) = unscaled.quotientAndRemainder(dividingBy: DecimalScale.power(scale))
    return (whole, rest * DecimalScale.power(DecimalScale.max(.decimal128) - scale))
  }

  public static func == (left: FixedDecimal, right: FixedDecimal) -> Bool { left.parts == right.parts }
  public static func < (left: FixedDecimal, right: FixedDecimal) -> Bool { left.parts < right.parts }

  public func hash(into hasher: inout Hasher) {
    hasher.combine(parts.0)
    hasher.combine(parts.1)
  }

  /// Other coders, such as those of JSON, have it as a string.
  public init(from decoder: any Decoder) throws {
    let container = try decoder.singleValueContainer()
    guard let number = FixedDecimal(try container.decode(String.self)) else {
      throw DecodingError.dataCorruptedError(in: container, debugDescription: "no decimal number")
    }
    self = number
  }

  public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}
