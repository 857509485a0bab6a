import CKernels
import WeirAnalytics
import WeirTables

/// Outliers by the generalised extreme studentised deviate test.
///
/// - Source: Rosner, "Percentage Points for a Generalized ESD Many-Outlier Procedure" (1983); with median and median
///   absolute deviation as in Hochenbaum, Vallis and Kejariwal, "Automatic Anomaly Detection in the Cloud" (2017).
package struct StudentizedOutliers {
  /// Ascending.
  private let values: [Double]
  private let isRobust: Bool
  /// The values without the most extreme ones, which are removed one after the other.
  private var rest: Range<Int>
  /// Sums of the values in `rest`, less their first mean.
  private var sum = 0.0
  private var squares = 0.0
  private var origin = 0.0
  /// `squares` when the sums were last computed anew.
  private var reference = 0.0
  /// Deviations below it are rounding errors.
  private let resolution: Double

  /// The rows of the outliers, the most extreme first.
  /// - Parameters:
  ///   - values: without nulls.
  ///   - most: the largest number of outliers, below half of the values.
  ///   - significance: the probability of an outlier in normal data.
  ///   - resolution: of the values. A standard deviation below it is a rounding error.
  /// - Throws: `.interrupted`.
  package static func rows(
    _ values: [Double], most: Int, significance: Double, isRobust: Bool, resolution: Double
  ) throws -> [Int] {
    let order = values.indices.sorted { (values[$0], $0) < (values[$1], $1) }
    var search = StudentizedOutliers(order.map { values[$0] }, isRobust, resolution)
    var removed: [Int] = []
    var count = 0
    for _ in 0..<most {
      try Interruption.check()
      guard let (place, deviation) = search.removeMostExtreme() else { break }
      removed.append(order[place])
      // All that were removed until the last significant one are outliers.
      if isSignificant(deviation, among: values.count - removed.count + 1, significance) { count = removed.count }
    }
    return Array(removed.prefix(count))
  }

  private init(_ values: [Double], _ isRobust: Bool, _ resolution: Double) {
    (self.values, self.isRobust, self.resolution, rest) = (values, isRobust, resolution, values.indices)
    computeSums()
  }

  private mutating func computeSums() {
    origin = values[rest].reduce(0, +) / Double(max(rest.count, 1))
    (sum, squares) = (0, 0)
    for value in values[rest] { add(value, 1) }
    reference = squares
  }

  private mutating func add(_ value: Double, _ times: Double) {
    sum += times * (value - origin)
    squares += times * (value - origin) * (value - origin)
  }

  /// Removes the value that is farthest from the centre, and returns its place and its distance in deviations; nil when
  /// the values do not differ.
  private mutating func removeMostExtreme() -> (place: Int, deviation: Double)? {
    let (centre, scale) = isRobust ? medians : moments
    guard rest.count > 2, scale > resolution else { return nil }
    let (low, high) = (centre - values[rest.lowerBound], values[rest.upperBound - 1] - centre)
    let place = high >= low ? rest.upperBound - 1 : rest.lowerBound
    rest = high >= low ? rest.dropLast() : rest.dropFirst()
    add(values[place], -1)
    // Of much larger sums, the rounding errors would be left.
    if squares < reference / 16 { computeSums() }
    return (place, max(low, high) / scale)
  }

  private var moments: (Double, Double) {
    let count = Double(rest.count)
    return (origin + sum / count, max((squares - sum * sum / count) / (count - 1), 0).squareRoot())
  }

  /// The median, and the median distance from it in the scale of a standard deviation.
  private var medians: (Double, Double) {
    let (first, last) = (rest.lowerBound, rest.upperBound - 1)
    let middle = (values[first + (rest.count - 1) / 2] + values[first + rest.count / 2]) / 2
    let distances = [(rest.count - 1) / 2, rest.count / 2].map { index -> Double in
      // The `index + 1` values that are closest to the median stand side by side.
      var (low, high) = (first, last - index)
      while low < high {
        let left = (low + high) / 2
        if middle - values[left] > values[left + index + 1] - middle { low = left + 1 } else { high = left }
      }
      return max(middle - values[low], values[low + index] - middle)
    }
    return (middle, 1.4826 * (distances[0] + distances[1]) / 2)
  }

  /// Compares with Student's distribution, corrected for the number of values.
  private static func isSignificant(_ deviation: Double, among count: Int, _ significance: Double) -> Bool {
    let size = Double(count)
    let square = deviation * deviation * size
    let left = (size - 1) * (size - 1) - square
    guard left > 0 else { return true }
    let statistic = (square * (size - 2) / left).squareRoot()
    return 2 * size * Distribution.student(freedom: size - 2).cumulative(-statistic) < significance
  }
}
