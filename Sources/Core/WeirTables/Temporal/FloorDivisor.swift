/// Divides many numbers by one positive number with a multiplication, and rounds towards minus infinity.
///
///     let day = FloorDivisor(86_400_000)
///     day.quotient(-1)  // -1
///
/// - Source: Granlund and Montgomery, "Division by invariant integers using multiplication".
struct FloorDivisor {
  private let divisor: Int64
  /// 2^(63 + shift) / divisor, rounded up.
  private let multiplier: UInt64
  private let shift: UInt64

  init(_ divisor: Int64) {
    precondition(divisor > 0, "a divisor of \(divisor)")
    self.divisor = divisor
    shift = UInt64(Int64.bitWidth - (divisor - 1).leadingZeroBitCount)
    let power: (high: UInt64, low: UInt64) = shift == 0 ? (0, 1 << 63) : (1 << (shift - 1), 0)
    let (quotient, remainder) = UInt64(divisor).dividingFullWidth(power)
    multiplier = remainder == 0 ? quotient : quotient + 1
  }

  @inline(__always)
  func quotient(_ value: Int64) -> Int64 {
    // The complement of a negative number is not negative, and its quotient is the complement of the number's.
    let sign = value >> 63
    let product = multiplier.multipliedFullWidth(by: UInt64(bitPattern: value ^ sign) &<< 1)
    return Int64(bitPattern: product.high &>> shift) ^ sign
  }

  /// From 0 up to the divisor.
  @inline(__always)
  func remainder(_ value: Int64) -> Int64 { value &- quotient(value) &* divisor }
}
