import CKernels
import WeirHost

/// How a quantile between two elements is computed.
package enum Interpolation: String, Sendable {
  case linear, lower, higher, nearest, midpoint
}

/// Order statistics.
package enum Quantiles {
  /// The quantile at `fraction` (0 to 1) of the values; null without values. Reorders `values`.
  package static func quantile(
    _ values: inout [Double], _ fraction: Double, _ interpolation: Interpolation = .linear
  ) -> Double {
    guard values.count > 0, fraction >= 0, fraction <= 1 else { return .null }
    return value(&values, atRank: rank(of: fraction, among: values.count), interpolation)
  }

  /// The rank of a quantile, from 0 to `count - 1`.
  package static func rank(of fraction: Double, among count: Int) -> Double {
    // The product of a fraction such as 0.54 with a count may miss a whole number by its last bit.
    let exact = fraction * Double(count - 1)
    return abs(exact - exact.rounded()) < 1e-9 ? exact.rounded() : exact
  }

  /// The value at a rank from 0 to `values.count - 1`, which may lie between two. Reorders `values`.
  package static func value(
    _ values: inout [Double], atRank place: Double, _ interpolation: Interpolation = .linear
  ) -> Double {
    let below = Int(place)
    let lower = select(&values, below)
    let share = place - Double(below)
    guard share > 0 else { return lower }
    // What lies behind a selected place is not smaller: the next value is the smallest of it.
    let higher = values[(below + 1)...].min() ?? lower
    return between(lower, higher, share, interpolation)
  }

  package static func between(
    _ lower: Double, _ higher: Double, _ share: Double, _ interpolation: Interpolation
  ) -> Double {
    switch interpolation {
    // Every point between an infinity and a number is that infinity.
    case .linear: lower.isInfinite ? lower + higher : lower + (higher - lower) * share
    case .lower: lower
    case .higher: higher
    case .nearest: share <= 0.5 ? lower : higher
    case .midpoint: (lower + higher) / 2
    }
  }

  package static func median(_ values: [Double]) -> Double {
    var values = values
    return quantile(&values, 0.5)
  }

  /// Gives the value of rank `rank`, and partitions `values` around it (quickselect).
  ///
  /// After an interruption the result is null; the evaluator then throws before a script can see it.
  private static func select(_ values: inout [Double], _ rank: Int) -> Double {
    values.withUnsafeMutableBufferPointer { values in
      var part = values.indices
      // Pivots come from scattered positions: partitioning leaves patterns at the ends. No result depends on them.
      var random = SeededRandom(seed: 1)
      func sample() -> Double { values[part.lowerBound + Int(random.next(below: UInt64(part.count)))] }
      /// A value a little nearer to the middle than the rank, so that a short part is left (Floyd and Rivest 1975).
      func nearPivot() -> Double {
        let place = (rank - part.lowerBound) * 128 / part.count
        var samples = (0..<128).map { _ in sample() }
        return select(&samples, place < 64 ? place + 8 : place - 8)
      }
      while part.count > 1 {
        let pivot =
          part.count < 16 ? values[rank] : part.count < 4096 ? medianOfThree(sample(), sample(), sample()) : nearPivot()
        guard var border = partition(values, part, where: { $0 < pivot }) else { return .null }
        if border == part.lowerBound {
          // The pivot is the least value. All that equal it are set aside at once.
          guard let end = partition(values, part, where: { !($0 > pivot) }) else { return .null }
          guard rank >= end else { break }
          border = end
        }
        part = rank < border ? part.lowerBound..<border : border..<part.upperBound
      }
      return values[rank]
    }
  }

  /// Moves the values that pass a test to the start of a part, without a branch on them (Lomuto's scheme).
  /// - Returns: the index after those values; nil after an interruption.
  @inline(__always)
  private static func partition(
    _ values: UnsafeMutableBufferPointer<Double>, _ part: Range<Int>, where passes: (Double) -> Bool
  ) -> Int? {
    var border = part.lowerBound
    for start in stride(from: part.lowerBound, to: part.upperBound, by: 65_536) {
      if part.count > 4096, StopFlag.isRaised { return nil }
      for index in start..<min(start + 65_536, part.upperBound) {
        let value = values[index]
        values[index] = values[border]
        values[border] = value
        border &+= passes(value) ? 1 : 0
      }
    }
    return border
  }

  private static func medianOfThree(_ a: Double, _ b: Double, _ c: Double) -> Double {
    max(min(a, b), min(max(a, b), c))
  }

  /// The mean absolute distance from the mean.
  package static func meanDeviation(_ values: [Double]) -> Double {
    guard let (origin, shift) = values.centre else { return .null }
    return values.reduce(0) { $0 + abs($1 - origin - shift) } / Double(values.count)
  }

  /// The median absolute distance from the median.
  package static func medianDeviation(_ values: [Double]) -> Double {
    guard values.count > 0 else { return .null }
    let middle = median(values)
    return median(values.map { abs($0 - middle) })
  }
}

extension Aggregate {
  package static let median = ofPresent { Quantiles.median($0) }

  package static func quantile(_ fraction: Double, _ interpolation: Interpolation) -> Aggregate {
    ofPresent {
      var values = $0
      return Quantiles.quantile(&values, fraction, interpolation)
    }
  }

  package static func meanAbsoluteDeviation(useMedian: Bool) -> Aggregate {
    useMedian ? ofPresent { Quantiles.medianDeviation($0) } : ofPresent { Quantiles.meanDeviation($0) }
  }
}
