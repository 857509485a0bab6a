import CKernels
import WeirTables

/// The dispersion of the values in windows.
package enum WindowDispersion {
  /// The mean distance from the mean, or with `usesMedian` the median distance from the median.
  package static func absoluteDeviation(usesMedian: Bool) -> WindowFunction {
    usesMedian ? WindowOrder.medianDeviation : WindowFunction(ofValues: meanDeviation)
  }

  @Sendable private static func meanDeviation(_ values: UnsafeBufferPointer<Double>) -> Double {
    guard let (origin, shift) = values.centre else { return .null }
    return (values.reduce(0) { $0 + abs($1 - origin - shift) } / Double(values.count)).orNull
  }

  /// The average with a weight for each position in the window; the last weight belongs to the current row. Nulls and
  /// their weights are left out.
  package static func weightedByPlace(_ values: Vector, _ weights: Vector) throws -> Vector {
    let (weights, numbers) = (try Numbers.array(weights), try values.doubles())
    let result = try FixedVector(.double, count: numbers.count)
    let (source, target) = (numbers.pointer(Double.self), result.pointer(Double.self))
    let first = weights.isEmpty ? numbers.count : min(weights.count - 1, numbers.count)
    target.update(repeating: .null, count: first)
    let step = max(16, (1 << 22) / max(weights.count, 1))
    for row in stride(from: first, to: numbers.count, by: step) {
      try Interruption.check()
      weir_weigh_windows(source + (row - first), min(step, numbers.count - row), weights, weights.count, target + row)
    }
    return withExtendedLifetime(numbers) { result }
  }

  /// The same for rows that come one after another.
  /// - Parameter columns: a vector of the type that is to come.
  package static func weightedByPlace(like columns: [Vector], _ weights: Vector) throws -> RunningFunction {
    let weights = try Numbers.array(weights)
    return try .column(PlaceWeightedMean(weights), like: columns)
  }
}

/// The mean of the last rows, as many as there are weights.
private struct PlaceWeightedMean: WholeState, ~Copyable {
  private let weights: [Double]
  private var rows = RecentRows<Double>()
  private var count = 0

  init(_ weights: [Double]) { self.weights = weights }

  mutating func step(_ row: Double) -> Double {
    guard !weights.isEmpty else { return .null }
    count &+= 1
    let first = count &- weights.count
    rows.forget(before: max(first, 0))
    rows.append(row)
    guard first >= 0 else { return .null }
    var (sum, total) = (0.0, 0.0)
    for (place, weight) in weights.enumerated() {
      let value = rows[first &+ place]
      guard value.hasValue, weight.hasValue else { continue }
      sum += value * weight
      total += weight
    }
    return total == 0 ? .null : (sum / total).nullIfNaN
  }

  func encode(into encoder: inout StateEncoder) {
    encoder.add(count)
    rows.encode(into: &encoder)
  }

  mutating func decode(from decoder: inout StateDecoder) throws {
    count = try decoder.value()
    rows = try RecentRows(from: &decoder)
  }
}
