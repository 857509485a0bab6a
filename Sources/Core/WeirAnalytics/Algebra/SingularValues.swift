import CKernels
import WeirHost
import WeirTables

/// The singular value decomposition `A = U S V'`, by one-sided Jacobi rotations.
///
/// - Source: Golub and Van Loan, "Matrix Computations", section 8.6.
///
/// After an interruption the result is incomplete; the evaluator then throws before a script can see it.
package struct SingularValues: Sendable {
  /// `m x m`, or `m x min(m, n)` when it is reduced.
  package private(set) var left: DenseMatrix
  /// `min(m, n)` of them, descending.
  package private(set) var values: [Double]
  /// `n x n`, or `min(m, n) x n` when it is reduced: right singular vectors as rows.
  package private(set) var right: DenseMatrix

  private static let sweepsMax = 60

  /// Up to here, a singular value may be a rounding error of 0.
  package var noise: Double { SingularValues.noise(values, max(left.rows, right.columns)) }

  /// - Parameter length: the number of rows or of columns, whichever is greater.
  static func noise(_ values: [Double], _ length: Int) -> Double { (values.first ?? 0) * Double(length) * .ulpOfOne }

  /// The singular values alone, descending.
  package static func values(of matrix: DenseMatrix) -> [Double] {
    let scale = matrix.safeScale
    var work = (matrix.rows >= matrix.columns ? matrix : matrix.transposed).scaled(by: scale)
    if let (_, values, _) = OpenBLAS.library(for: work)?.singularValues(work, withVectors: false) {
      return values.map { $0 / scale }
    }
    var noVectors = DenseMatrix(zeros: 0, work.columns)
    orthogonalize(&work, &noVectors)
    return norms(work).map { $0 / scale }.sorted(by: >)
  }

  package init(_ matrix: DenseMatrix, reduced: Bool) {
    if matrix.rows >= matrix.columns {
      let (u, s, v) = SingularValues.tall(matrix)
      (left, values, right) = (u, s, v.transposed)
    } else {
      let (u, s, v) = SingularValues.tall(matrix.transposed)
      (left, values, right) = (v, s, u.transposed)
    }
    fixSigns()
    guard !reduced else { return }
    left = SingularValues.completed(left, columns: left.rows)
    right = SingularValues.completed(right.transposed, columns: right.columns).transposed
  }

  /// - Precondition: there are at least as many rows as columns.
  private static func tall(_ matrix: DenseMatrix) -> (DenseMatrix, [Double], DenseMatrix) {
    let scale = matrix.safeScale
    var work = matrix.scaled(by: scale)
    if let (left, values, right) = OpenBLAS.library(for: work)?.singularValues(work, withVectors: true) {
      return (left, values.map { $0 / scale }, right)
    }
    var vectors = DenseMatrix.identity(matrix.columns)
    orthogonalize(&work, &vectors)
    let (left, values, right) = sorted(work, vectors)
    return (left, values.map { $0 / scale }, right)
  }

  /// Rotates the columns of `work` until they are orthogonal.
  /// - Parameter vectors: the identity, which gets the same rotations; or a matrix without rows.
  private static func orthogonalize(_ work: inout DenseMatrix, _ vectors: inout DenseMatrix) {
    let (rows, columns) = (work.rows, work.columns)
    guard work.takesPlainRotations else {
      var room = [Double](repeating: 0, count: weir_jacobi_room(rows, columns))
      return vectors.values.withUnsafeMutableBufferPointer { vectors in
        let target = vectors.isEmpty ? nil : vectors.baseAddress
        weir_jacobi_orthogonalize(&work.values, rows, columns, target, &room) { StopFlag.isRaised }
      }
    }
    for _ in 0..<sweepsMax {
      var isDiagonal = true
      for p in 0..<columns where !StopFlag.isRaised {
        for q in (p + 1)..<columns where rotate(&work, &vectors, p, q) { isDiagonal = false }
      }
      if isDiagonal { break }
    }
  }

  private static func norms(_ work: DenseMatrix) -> [Double] {
    (0..<work.columns).map { column in sqrt(work.column(column).reduce(0) { $0 + $1 * $1 }) }
  }

  /// Makes columns `p` and `q` orthogonal; answers whether they were not.
  private static func rotate(_ work: inout DenseMatrix, _ vectors: inout DenseMatrix, _ p: Int, _ q: Int) -> Bool {
    var (alpha, beta, gamma) = (0.0, 0.0, 0.0)
    for row in 0..<work.rows {
      alpha += work[row, p] * work[row, p]
      beta += work[row, q] * work[row, q]
      gamma += work[row, p] * work[row, q]
    }
    guard abs(gamma) > 1e-15 * sqrt(alpha * beta), gamma != 0 else { return false }
    let ratio = (beta - alpha) / (2 * gamma)
    let tangent = (ratio >= 0 ? 1.0 : -1.0) / (abs(ratio) + sqrt(1 + ratio * ratio))
    let cosine = 1 / sqrt(1 + tangent * tangent)
    turn(&work, p, q, cosine, cosine * tangent)
    turn(&vectors, p, q, cosine, cosine * tangent)
    return true
  }

  private static func turn(_ matrix: inout DenseMatrix, _ p: Int, _ q: Int, _ cosine: Double, _ sine: Double) {
    for row in 0..<matrix.rows {
      let (left, right) = (matrix[row, p], matrix[row, q])
      matrix[row, p] = cosine * left - sine * right
      matrix[row, q] = sine * left + cosine * right
    }
  }

  private static func sorted(_ work: DenseMatrix, _ vectors: DenseMatrix) -> (DenseMatrix, [Double], DenseMatrix) {
    let norms = norms(work)
    let order = norms.indices.sorted { norms[$0] > norms[$1] || norms[$0] == norms[$1] && $0 < $1 }
    var left = DenseMatrix(zeros: work.rows, work.columns)
    var right = DenseMatrix(zeros: vectors.rows, vectors.columns)
    let negligible = (norms.max() ?? 0) * .ulpOfOne
    for (place, source) in order.enumerated() where !StopFlag.isRaised {
      for row in 0..<work.rows where norms[source] > negligible { left[row, place] = work[row, source] / norms[source] }
      for row in 0..<vectors.rows { right[row, place] = vectors[row, source] }
    }
    return (fillZeroColumns(left), order.map { norms[$0] }, right)
  }

  /// Columns that belong to vanishing singular values become any that complete the basis.
  private static func fillZeroColumns(_ matrix: DenseMatrix) -> DenseMatrix {
    let filled = (0..<matrix.columns).prefix { column in matrix.column(column).contains { $0 != 0 } }.count
    guard filled < matrix.columns else { return matrix }
    return completed(matrix.firstColumns(filled), columns: matrix.columns)
  }

  /// The orthonormal columns of `matrix` and after them others, `count` in all.
  private static func completed(_ matrix: DenseMatrix, columns count: Int) -> DenseMatrix {
    guard matrix.columns < count else { return matrix }
    var full = QRDecomposition(matrix).orthogonal(columns: count)
    for column in 0..<matrix.columns { for row in 0..<matrix.rows { full[row, column] = matrix[row, column] } }
    return full
  }

  /// Signs are free; Householder's method, which others use, leaves the first row of `U` mostly negative, and so is it
  /// here. In a large matrix each vector gets a sign that does not depend on the algorithm.
  private mutating func fixSigns() {
    let isLarge: Bool = values.count >= OpenBLAS.sideMin
    for index in 0..<values.count where !StopFlag.isRaised {
      let sum: Double = index == 0 ? left.column(index).reduce(0, +) : 0
      // The sum of a centred vector is only a rounding error.
      guard isLarge && abs(sum) < 1e-6 ? left.sign(ofColumn: index) < 0 : sum > 0 else { continue }
      for row in 0..<left.rows { left[row, index] = -left[row, index] }
      for column in 0..<right.columns { right[index, column] = -right[index, column] }
    }
  }
}
