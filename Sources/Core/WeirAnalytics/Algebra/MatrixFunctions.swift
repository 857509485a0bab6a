import CKernels
import WeirTables

/// Functions of matrices, computed from their decompositions.
package enum MatrixFunctions {
  /// - Throws: `.shape` for a matrix that is not square.
  package static func determinant(_ matrix: DenseMatrix) throws -> Double {
    try matrix.requireSquare("det")
    return LUDecomposition(matrix).determinant
  }

  /// - Throws: `.shape` for a matrix that is not square, `.value` for a singular one.
  package static func inverse(_ matrix: DenseMatrix) throws -> DenseMatrix {
    try matrix.requireSquare("inverse")
    let decomposition = LUDecomposition(matrix)
    guard !decomposition.isSingular else { throw KernelError.value("inverse: the matrix is singular") }
    return decomposition.solve(.identity(matrix.rows))
  }

  /// Solves `matrix * b = right`; with more rows than columns, by least squares.
  /// - Throws: `.shape` when the sizes do not match, `.value` for a singular matrix.
  package static func solve(_ matrix: DenseMatrix, _ right: DenseMatrix) throws -> DenseMatrix {
    guard matrix.rows == right.rows else {
      throw KernelError.shape(
        "solve: `Y` must have \(matrix.rows) elements, one per row of the matrix, got \(right.rows)")
    }
    try DenseMatrix.checkRoom(matrix.columns, right.columns)
    guard matrix.isSquare else { return pseudoInverse(matrix).multiplied(by: right) }
    let decomposition = LUDecomposition(matrix)
    guard !decomposition.isSingular else { throw KernelError.value("solve: the matrix is singular") }
    return decomposition.solve(right)
  }

  /// The Moore–Penrose inverse. Singular values within rounding errors count as 0.
  package static func pseudoInverse(_ matrix: DenseMatrix) -> DenseMatrix {
    let decomposition = SingularValues(matrix, reduced: true)
    let limit = decomposition.noise
    if matrix.isSquare, let smallest = decomposition.values.last, smallest > limit {
      // Rows and columns of very different sizes cost this way fewer digits.
      return LUDecomposition(matrix).solve(.identity(matrix.rows))
    }
    var scaled = decomposition.right.transposed
    for (column, value) in decomposition.values.enumerated() {
      for row in 0..<scaled.rows { scaled[row, column] = value > limit ? scaled[row, column] / value : 0 }
    }
    return scaled.multiplied(by: decomposition.left.transposed)
  }

  /// The number of singular values greater than `tolerance`, which is relative to the largest one.
  package static func rank(_ matrix: DenseMatrix, tolerance: Double?) -> Int {
    let values = SingularValues.values(of: matrix)
    let limit = tolerance ?? SingularValues.noise(values, max(matrix.rows, matrix.columns))
    return values.count { $0 > limit }
  }

  /// Orthogonalises the columns (Gram–Schmidt).
  /// - Throws: `.value` when they are linearly dependent.
  package static func orthogonalized(_ matrix: DenseMatrix, normalized: Bool) throws -> DenseMatrix {
    var result = matrix
    for column in 0..<matrix.columns {
      let original = sqrt(matrix.column(column).reduce(0) { $0 + $1 * $1 })
      for before in 0..<column {
        try Interruption.check()
        removeProjection(&result, column, before)
      }
      let norm = sqrt(result.column(column).reduce(0) { $0 + $1 * $1 })
      guard norm > original * 1e-12 else { throw KernelError.value("vector set must be linearly independent") }
    }
    guard normalized else { return result }
    for column in 0..<result.columns {
      let norm = sqrt(result.column(column).reduce(0) { $0 + $1 * $1 })
      for row in 0..<result.rows { result[row, column] /= norm }
    }
    return result
  }

  private static func removeProjection(_ matrix: inout DenseMatrix, _ column: Int, _ before: Int) {
    var (product, square) = (0.0, 0.0)
    for row in 0..<matrix.rows {
      product += matrix[row, column] * matrix[row, before]
      square += matrix[row, before] * matrix[row, before]
    }
    for row in 0..<matrix.rows { matrix[row, column] -= product / square * matrix[row, before] }
  }

  /// The lower or upper triangle from diagonal `k`, other elements 0; keeps the element type.
  package static func triangle(_ matrix: MatrixObject, k: Int, isLower: Bool) throws -> MatrixObject {
    let values = try matrix.values.gather(Array(0..<matrix.values.count))
    let zero = try Cell.int(0).castScalar(to: values.type, scale: values.scale)
    for column in 0..<matrix.columns {
      for row in 0..<matrix.rows where isLower ? column - row > k : column - row < k {
        try values.set(column * matrix.rows + row, zero)
      }
    }
    return try matrix.withValues(values)
  }

  /// Repeats the matrix `rowCount` times vertically and `columnCount` times horizontally.
  package static func repeated(
    _ matrix: MatrixObject, rows rowCount: Int, columns columnCount: Int
  ) throws -> MatrixObject {
    let (rows, columns) = (
      matrix.rows.multipliedReportingOverflow(by: rowCount), matrix.columns.multipliedReportingOverflow(by: columnCount)
    )
    let total = rows.partialValue.multipliedReportingOverflow(by: columns.partialValue)
    guard !rows.overflow, !columns.overflow, !total.overflow else {
      throw KernelError.memory("out of memory: a matrix repeated \(rowCount) x \(columnCount) times")
    }
    let values = try matrix.values.emptyLike(capacity: total.partialValue)
    // A matrix without rows takes no memory for its columns, and yet all of them are gone through.
    try BufferPool.checkRoom(elements: columns.partialValue)
    for _ in 0..<(total.partialValue == 0 ? 0 : columnCount) {
      for column in 0..<matrix.columns {
        let source = matrix.column(column)
        for copy in 0..<rowCount {
          if copy & 63 == 0 { try Interruption.check() }
          try values.append(contentsOf: source)
        }
      }
    }
    return try MatrixObject(values: values, rows: rows.partialValue, columns: columns.partialValue)
  }
}
