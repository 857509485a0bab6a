import CKernels
import WeirAnalytics
import WeirTables

/// A polynomial fitted by least squares.
package enum PolynomialFit {
  /// The coefficients, lowest power first; not finite when powers of the places are too large.
  ///
  /// The fit uses places between -1 and 1, so a common offset, such as that of dates, costs no digits.
  /// - Precondition: there are more places than `degree`, and as many values.
  package static func coefficients(_ places: [Double], _ values: [Double], degree: Int) throws -> [Double] {
    let (least, greatest) = (places.min() ?? 0, places.max() ?? 0)
    let middle = least / 2 + greatest / 2
    let reach = greatest > least ? greatest / 2 - least / 2 : 1
    let near = places.map { ($0 - middle) / reach }
    try DenseMatrix.checkRoom(places.count, degree)
    var powers = DenseMatrix(zeros: places.count, degree)
    for (row, place) in near.enumerated() {
      var power = 1.0
      for column in 0..<degree {
        power *= place
        powers[row, column] = power
      }
    }
    let scaled = try LeastSquares(values, powers, hasIntercept: true).coefficients
    return shifted(scaled.enumerated().map { $1 / pow(reach, Double($0)) }, by: middle)
  }

  /// The polynomial of `x - offset` as one of `x`, by repeated synthetic division.
  private static func shifted(_ coefficients: [Double], by offset: Double) -> [Double] {
    guard offset != 0 else { return coefficients }
    var result = coefficients
    for first in 0..<(result.count - 1) {
      for index in stride(from: result.count - 2, through: first, by: -1) {
        result[index] -= offset * result[index + 1]
      }
    }
    return result
  }
}
