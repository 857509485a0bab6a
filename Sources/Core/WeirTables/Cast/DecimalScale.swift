import CKernels
import Synchronization

extension Int128 {
  package init(_ wide: Wide) { self = Int128(Int64(bitPattern: wide.high)) << 64 | Int128(wide.low) }
}

extension Wide {
  package init(_ value: Int128) {
    self.init(low: UInt64(truncatingIfNeeded: value), high: UInt64(truncatingIfNeeded: value >> 64))
  }
}

/// Arithmetic of unscaled decimals.
package enum DecimalScale {
  /// The maximum scale (digits after the point) of a decimal type.
  package static func max(_ type: ElementType) -> Int {
    switch type {
    case .decimal32: 9
    case .decimal64: 18
    default: 38
    }
  }

  private static let powers = (0...38).map { (0..<$0).reduce(Int128(1)) { power, _ in power * 10 } }
  private static let doublePowers = (0...38).map { pow(10, Double($0)) }

  /// - Precondition: `exponent` is from 0 to 38.
  package static func power(_ exponent: Int) -> Int128 { powers[exponent] }

  static func doublePower(_ exponent: Int) -> Double {
    doublePowers.indices.contains(exponent) ? doublePowers[exponent] : pow(10, Double(exponent))
  }

  /// Avoids `Double.init`, which is an unspecialised generic for `Int128`.
  package static func double(_ value: Int128, scale: Int) -> Double {
    let words = Wide(value)
    return weir_double_of_int128(words.low, words.high) / doublePower(scale)
  }

  /// Changes the scale of an unscaled decimal; surplus digits are truncated.
  /// - Throws: `.overflow` when the result does not fit 128 bits.
  package static func rescale(_ value: Int128, from: Int, to: Int) throws -> Int128 {
    if from == to { return value }
    if from > to { return value / power(from - to) }
    let (scaled, overflow) = value.multipliedReportingOverflow(by: power(to - from))
    guard !overflow else { throw KernelError(.overflow, "Decimal math overflow") }
    return scaled
  }

  /// Whether conversions cut surplus digits in this process, instead of rounding them: `decimalRoundingMode=trunc`.
  package static var truncates: Bool {
    get { truncation.load(ordering: .relaxed) }
    set { truncation.store(newValue, ordering: .relaxed) }
  }

  private static let truncation = Atomic(false)

  /// Changes the scale in a conversion: surplus digits are rounded half away from zero, unless `truncates`.
  static func converted(_ value: Int128, from: Int, to: Int) throws -> Int128 {
    guard from > to, !truncates else { return try rescale(value, from: from, to: to) }
    let unit = power(from - to)
    let (whole, rest) = value.quotientAndRemainder(dividingBy: unit)
    return abs(rest) >= unit / 2 ? whole + value.signum() : whole
  }

  /// Converts a float to an unscaled decimal; surplus digits are rounded half away from zero. With `truncates` they are
  /// cut, after a correction of the rounding error of the float: 4.35 with scale 2 gives 435.
  /// As in DolphinDB, a whole number is exact, and other digits after the 16th are those of the product of two doubles.
  package static func unscaled(_ value: Double, scale: Int) throws -> Int128 {
    let exact = value * doublePower(scale)
    guard exact.magnitude < 1.7e38 else { throw KernelError(.overflow, "Decimal math overflow") }
    if exact.magnitude >= 0x1p53, value == value.rounded(), powers.indices.contains(scale) {
      return try rescale(Int128(value), from: 0, to: scale)
    }
    let nearest = exact.rounded(.toNearestOrAwayFromZero)
    if truncates { return Int128(abs(exact - nearest) <= 4 * exact.ulp ? nearest : exact.rounded(.towardZero)) }
    return exact.magnitude < 1e18 ? Int128(Int64(nearest)) : Int128(nearest)
  }

  /// A scalar of the decimal type `type`.
  /// - Throws: `.overflow` when the digits do not fit the type.
  package static func cell(_ unscaled: Int128, _ type: ElementType, scale: Int) throws -> Cell {
    switch type {
    case .decimal32:
      guard unscaled > Int128(Int32.min), unscaled <= Int128(Int32.max) else {
        throw KernelError(.overflow, "Decimal math overflow")
      }
    case .decimal64:
      guard unscaled > Int128(Int64.min), unscaled <= Int128(Int64.max) else {
        throw KernelError(.overflow, "Decimal math overflow")
      }
    default: return .wide(Wide(unscaled), type, scale: scale)
    }
    return .decimal(Int64(unscaled), type, scale: scale)
  }
}
