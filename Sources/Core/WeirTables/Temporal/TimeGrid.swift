import WeirHost

/// Adjacent windows of one length on a line of integers, numbered from the origin. It serves `bar`, `interval`, `roll`,
/// resampling, stream engines and the windows of time-series queries.
@usableFromInline
package struct TimeGrid: Sendable {
  /// The start of window 0.
  @usableFromInline package let origin: Int64
  /// The length of a window; at least 1.
  @usableFromInline package let step: Int64
  /// 1 where a window includes its end and excludes its start, else 0.
  @usableFromInline let shift: Int64
  @usableFromInline let reciprocal: Double

  package init(origin: Int64 = 0, step: Int64, closesRight: Bool = false) {
    (self.origin, self.step, shift, reciprocal) = (origin, step, closesRight ? 1 : 0, 1 / Double(step))
  }

  /// The number of the window that contains a time.
  @inlinable
  package func number(of time: Int64) -> Int64 {
    TemporalConversion.floorDivide(time.clampedDifference(origin).clampedDifference(shift), step)
  }

  /// The start of a window, or the end of the range of integers where it lies outside.
  @inlinable
  package func start(of number: Int64) -> Int64 { origin.clampedSum(number.clampedProduct(step)) }

  @inlinable
  package func end(of number: Int64) -> Int64 { start(of: number.clampedSum(1)) }

  /// The start of the window that contains a time. It wraps around at the ends of the range of integers.
  @inlinable @inline(__always)
  package func start(before time: Int64) -> Int64 {
    let distance = time &- origin &- shift
    // A double holds these distances exactly, and the quotient is wrong by one at most. That saves the division.
    guard distance >= 0, distance < 1 << 52 else {
      return time &- shift &- TemporalConversion.floorModulo(distance, step)
    }
    let rest = distance &- Int64(Double(distance) * reciprocal) &* step
    return time &- shift &- (rest < 0 ? rest &+ step : rest >= step ? rest &- step : rest)
  }
}
