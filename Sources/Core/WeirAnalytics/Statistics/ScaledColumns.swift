import CKernels
import WeirHost
import WeirTables

/// Weighted columns less their means and divided by their lengths.
package struct ScaledColumns: Sendable {
  package private(set) var values: DenseMatrix
  package private(set) var means: [Double]
  package private(set) var scales: [Double]
  /// The largest ratio of the length of a column before and after it was centred: by this, rounding errors grow.
  package private(set) var cancellation = 1.0

  package init(_ factors: DenseMatrix, roots: [Double]?, totalWeight: Double, isCentred: Bool) {
    values = factors
    means = Array(repeating: 0, count: factors.columns)
    scales = Array(repeating: 1, count: factors.columns)
    for column in 0..<factors.columns where !StopFlag.isRaised {
      if isCentred { means[column] = ScaledColumns.mean(factors.column(column), roots, totalWeight) }
      scale(column, roots, totalWeight)
    }
  }

  /// In a second pass, the mean of the differences removes the rounding errors of the first.
  package static func mean(_ numbers: ArraySlice<Double>, _ roots: [Double]?, _ totalWeight: Double) -> Double {
    guard totalWeight > 0 else { return 0 }
    let first = sum(numbers, roots, less: 0) / totalWeight
    return first + sum(numbers, roots, less: first) / totalWeight
  }

  private static func sum(_ numbers: ArraySlice<Double>, _ roots: [Double]?, less offset: Double) -> Double {
    guard let roots else { return numbers.reduce(0) { $0 + ($1 - offset) } }
    return zip(numbers, roots).reduce(0) { $0 + ($1.0 - offset) * $1.1 * $1.1 }
  }

  private mutating func scale(_ column: Int, _ roots: [Double]?, _ totalWeight: Double) {
    let (start, mean) = (column * values.rows, means[column])
    let length = values.values.withUnsafeMutableBufferPointer { target in
      var square = 0.0
      for row in 0..<values.rows {
        let value = (target[start &+ row] - mean) * (roots?[row] ?? 1)
        target[start &+ row] = value
        square += value * value
      }
      return square.squareRoot()
    }
    let original = (length * length + totalWeight * mean * mean).squareRoot()
    // A constant column leaves nothing but rounding errors.
    let isConstant = length <= 1e-15 * original
    if !isConstant { (scales[column], cancellation) = (length, max(cancellation, original / length)) }
    let factor = isConstant ? 0 : 1 / length
    for row in 0..<values.rows { values.values[start &+ row] *= factor }
  }
}
