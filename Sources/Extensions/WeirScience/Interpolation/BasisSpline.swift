import WeirAnalytics
import WeirTables

/// A cubic spline as a sum of B-splines.
package struct BasisSpline: Sendable {
  package static let degree = 3
  /// The inner knots, and each end four times.
  package let knots: [Double]
  /// The coefficient of each B-spline; four fewer than knots.
  package let coefficients: [Double]

  package init(knots: [Double], coefficients: [Double]) {
    self.knots = knots
    self.coefficients = coefficients
  }

  /// Fits a spline with given inner knots to points, by least squares.
  /// - Throws: `.value` when the position of the knots allows no unique solution.
  package init(_ places: [Double], _ values: [Double], innerKnots: [Double]) throws {
    let order = BasisSpline.degree + 1
    guard let first = places.first, let last = places.last, places.count >= innerKnots.count + order else {
      throw KernelError.value("there must be at least \(innerKnots.count + order) points for \(innerKnots.count) knots")
    }
    let knots = Array(repeating: first, count: order) + innerKnots + Array(repeating: last, count: order)
    guard zip(knots, knots.dropFirst()).allSatisfy({ $0 <= $1 }), innerKnots.allSatisfy({ $0 > first && $0 < last })
    else {
      throw KernelError.value("the knots must ascend and lie between the ends")
    }
    try DenseMatrix.checkRoom(places.count, knots.count - order, copies: 3)
    var basis = DenseMatrix(zeros: places.count, knots.count - order)
    for (row, place) in places.enumerated() {
      let (start, weights) = BasisSpline.weights(knots, place)
      for offset in weights.indices { basis[row, start + offset] = weights[offset] }
    }
    guard MatrixFunctions.rank(basis, tolerance: nil) == basis.columns else {
      throw KernelError.value("too few points lie between the knots")
    }
    self.knots = knots
    coefficients = try MatrixFunctions.solve(basis, DenseMatrix(rows: places.count, columns: 1, values: values)).values
  }

  /// The value at `place`; outside of the knots the outermost piece is extrapolated.
  package func value(at place: Double) -> Double {
    let (start, weights) = BasisSpline.weights(knots, place)
    return weights.indices.reduce(0) { $0 + weights[$1] * coefficients[start + $1] }
  }

  /// The B-splines that are not 0 at `place`: the first one's number, and the values of four.
  private static func weights(_ knots: [Double], _ place: Double) -> (start: Int, weights: SIMD4<Double>) {
    var span = degree
    while span < knots.count - degree - 2, place >= knots[span + 1] { span += 1 }
    var weights = SIMD4<Double>(1, 0, 0, 0)
    for order in 1...degree {
      var next = SIMD4<Double>.zero
      for index in 0..<order {
        let (left, right) = (knots[span + index + 1 - order], knots[span + index + 1])
        let share = right > left ? weights[index] / (right - left) : 0
        next[index] += share * (right - place)
        next[index + 1] += share * (place - left)
      }
      weights = next
    }
    return (span - degree, weights)
  }
}
