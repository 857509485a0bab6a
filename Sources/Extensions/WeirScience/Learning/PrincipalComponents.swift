import CKernels
import WeirAnalytics
import WeirTables

/// Principal component analysis.
package struct PrincipalComponents: Sendable {
  /// The components, one unit vector per row.
  package let components: DenseMatrix
  /// The share of the total variance that each component explains.
  package let varianceRatios: [Double]
  /// The singular values of the centred points.
  package let singularValues: [Double]

  /// - Parameters:
  ///   - points: a row per point.
  ///   - isNormalized: whether the columns are divided by their standard deviations.
  package init(_ points: DenseMatrix, count: Int, isNormalized: Bool) {
    let centred = PrincipalComponents.centred(points, removesMean: true, isNormalized: isNormalized)
    let eigen = SymmetricEigen(centred.transposed.multiplied(by: centred))
    let order = eigen.values.indices.sorted { eigen.values[$0] > eigen.values[$1] }
    let total = eigen.values.reduce(0) { $0 + max($1, 0) }
    var rows = DenseMatrix(zeros: count, points.columns)
    for (place, index) in order.prefix(count).enumerated() {
      // Either sign is right: the largest number of a direction is negative, as in the documentation.
      let largest = eigen.vectors.column(index).max { abs($0) < abs($1) } ?? 0
      for column in 0..<points.columns { rows[place, column] = eigen.vectors[column, index] * (largest > 0 ? -1 : 1) }
    }
    components = rows
    varianceRatios = order.prefix(count).map { total > 0 ? max(eigen.values[$0], 0) / total : 0 }
    singularValues = order.prefix(count).map { max(eigen.values[$0], 0).squareRoot() }
  }

  /// Centres the columns, and divides them by their standard deviations when `isNormalized`.
  package static func centred(_ points: DenseMatrix, removesMean: Bool, isNormalized: Bool) -> DenseMatrix {
    var result = points
    for column in 0..<points.columns {
      let mean = points.column(column).reduce(0, +) / Double(points.rows)
      let squares = points.column(column).reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
      let deviation = isNormalized && squares > 0 ? (squares / Double(max(points.rows - 1, 1))).squareRoot() : 1
      for row in 0..<points.rows { result[row, column] = (points[row, column] - (removesMean ? mean : 0)) / deviation }
    }
    return result
  }
}
