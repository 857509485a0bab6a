import CKernels
import WeirAnalytics
import WeirTables

/// Least squares on the first column, on the first two, and so on, all from one orthogonalisation (Gram-Schmidt).
///
/// A column that depends on those before it gets the coefficient 0.
package struct NestedRegression: Sendable {
  /// Orthonormal vectors; zeros for a column that depends on others.
  private var directions: [[Double]] = []
  /// Column `i` is the sum of the directions times column `i` of this upper triangle.
  private var triangle: DenseMatrix

  /// A column of which less is left counts as dependent.
  private static let independence = 1e-11

  /// - Precondition: the columns have equal length.
  /// - Throws: `.interrupted`.
  package init(_ columns: [[Double]]) throws {
    try DenseMatrix.checkRoom(columns.count, columns.count)
    triangle = DenseMatrix(zeros: columns.count, columns.count)
    for (index, column) in columns.enumerated() {
      var rest = column
      // The second pass removes the rounding errors of the first.
      for _ in 0..<2 {
        for (place, direction) in directions.enumerated() {
          try Interruption.check()
          let share = PointMath.dot(direction, rest)
          triangle[place, index] += share
          NestedRegression.subtract(share, direction, from: &rest)
        }
      }
      let length = PointMath.length(rest)
      let isIndependent = length > NestedRegression.independence * PointMath.length(column)
      if isIndependent { triangle[index, index] = length }
      directions.append(rest.map { isIndependent ? $0 / length : 0 })
    }
  }

  private static func subtract(_ times: Double, _ direction: [Double], from rest: inout [Double]) {
    for row in rest.indices { rest[row] -= times * direction[row] }
  }

  package struct Fit: Sendable {
    /// What each direction has of the response.
    fileprivate let shares: [Double]
    /// The sum of squared residuals without any column, with the first one, and so on.
    ///
    /// Never quite 0: of regressions that fit but for rounding errors, none is better than another.
    package let squares: [Double]
    /// With all columns.
    package let residuals: [Double]
  }

  /// - Precondition: `response` is as long as the columns.
  package func fit(_ response: [Double]) throws -> Fit {
    var rest = response
    let total = PointMath.dot(response, response)
    var (shares, squares) = ([Double](), [total])
    for direction in directions {
      try Interruption.check()
      let share = PointMath.dot(direction, rest)
      shares.append(share)
      NestedRegression.subtract(share, direction, from: &rest)
      squares.append(max(PointMath.dot(rest, rest), total * 1e-28, .leastNormalMagnitude))
    }
    return Fit(shares: shares, squares: squares, residuals: rest)
  }

  /// The coefficients of all columns.
  package func coefficients(_ fit: Fit) -> [Double] {
    var result = fit.shares
    for row in stride(from: result.count - 1, through: 0, by: -1) {
      for column in (row + 1)..<max(result.count, row + 1) { result[row] -= triangle[row, column] * result[column] }
      result[row] = triangle[row, row] == 0 ? 0 : result[row] / triangle[row, row]
    }
    return result
  }

  /// The standard errors of the coefficients for residuals with a variance of 1.
  package var unscaledErrors: [Double] {
    let size = triangle.rows
    var squares = [Double](repeating: 0, count: size)
    for column in 0..<size where triangle[column, column] != 0 {
      // A column of the inverse triangle.
      var inverse = [Double](repeating: 0, count: size)
      inverse[column] = 1 / triangle[column, column]
      for row in stride(from: column - 1, through: 0, by: -1) where triangle[row, row] != 0 {
        let sum = ((row + 1)...column).reduce(0) { $0 + triangle[row, $1] * inverse[$1] }
        inverse[row] = -sum / triangle[row, row]
      }
      for row in 0...column { squares[row] += inverse[row] * inverse[row] }
    }
    return squares.map { $0.squareRoot() }
  }

  /// The t-statistic of the last of the first `columns` columns in the regression on these.
  package func lastStatistic(_ fit: Fit, columns: Int) -> Double {
    let variance = fit.squares[columns] / Double(fit.residuals.count - columns)
    return fit.shares[columns - 1] / variance.squareRoot()
  }
}

/// The terms of a regression that depend only on time.
package enum SeriesTrend: String, Sendable, CaseIterable {
  case none = "n"
  case constant = "c"
  case linear = "ct"
  case quadratic = "ctt"

  /// The number of terms.
  package var count: Int { self == .none ? 0 : rawValue.utf8.count }

  /// A column per term, for the times 1, 2, and so on.
  package func columns(rows: Int) -> [[Double]] {
    (0..<count).map { power in (1...max(rows, 1)).prefix(rows).map { pow(Double($0), Double(power)) } }
  }
}
