import CKernels
import WeirHost
import WeirTables

/// Eigenvalues and eigenvectors of a symmetric matrix, by Jacobi rotations.
///
/// - Source: Golub and Van Loan, "Matrix Computations", section 8.5.
///
/// After an interruption the result is incomplete; the evaluator then throws before a script can see it.
package struct SymmetricEigen: Sendable {
  /// The eigenvalues. Only those of a large matrix are sorted, in ascending order.
  package private(set) var values: [Double]
  /// One eigenvector per column.
  package private(set) var vectors: DenseMatrix

  /// Sweeps after which any matrix has converged; twelve are already many.
  private static let sweepsMax = 60

  /// Uses only the lower triangle of `matrix`.
  /// - Precondition: the matrix is square.
  package init(_ matrix: DenseMatrix) {
    let size = matrix.rows
    var work = matrix
    for column in 0..<size where !StopFlag.isRaised {
      for row in 0..<column { work[row, column] = matrix[column, row] }
    }
    let scale = work.safeScale
    work = work.scaled(by: scale)
    vectors = .identity(size)
    values = Array(repeating: 0, count: size)
    if work.takesPlainRotations {
      diagonalize(&work)
    } else if let result = OpenBLAS.library(for: work)?.eigen(work) {
      (values, vectors) = result
    } else if !StopFlag.isRaised {
      var room = [Double](repeating: 0, count: weir_jacobi_room(size, size))
      weir_jacobi_eigen(work.values, size, &values, &vectors.values, &room) { StopFlag.isRaised }
    }
    values = values.map { $0 / scale }
    if size >= OpenBLAS.sideMin, !StopFlag.isRaised { normalize() }
  }

  /// Gives the results an order and signs that do not depend on the algorithm.
  private mutating func normalize() {
    let unsorted: SymmetricEigen = self
    let order: [Int] = values.indices.sorted { unsorted.values[$0] < unsorted.values[$1] }
    for (column, source) in order.enumerated() {
      values[column] = unsorted.values[source]
      let sign: Double = unsorted.vectors.sign(ofColumn: source)
      for row in 0..<vectors.rows { vectors[row, column] = sign * unsorted.vectors[row, source] + 0 }
    }
  }

  private mutating func diagonalize(_ work: inout DenseMatrix) {
    let size = work.rows
    let scale = work.values.reduce(0) { $0 + $1 * $1 }
    for _ in 0..<SymmetricEigen.sweepsMax {
      var offDiagonal = 0.0
      for column in 0..<size { for row in 0..<column { offDiagonal += work[row, column] * work[row, column] } }
      if offDiagonal <= scale * 1e-32 { break }
      for row in 0..<size { for column in (row + 1)..<size { rotate(&work, row, column) } }
    }
    values = (0..<size).map { work[$0, $0] }
  }

  /// Clears the element at (`p`, `q`).
  private mutating func rotate(_ work: inout DenseMatrix, _ p: Int, _ q: Int) {
    let element = work[p, q]
    guard element != 0 else { return }
    let ratio = (work[q, q] - work[p, p]) / (2 * element)
    let tangent = (ratio >= 0 ? 1.0 : -1.0) / (abs(ratio) + sqrt(ratio * ratio + 1))
    let cosine = 1 / sqrt(tangent * tangent + 1)
    let sine = tangent * cosine
    for k in 0..<work.rows {
      let (left, right) = (work[k, p], work[k, q])
      work[k, p] = cosine * left - sine * right
      work[k, q] = sine * left + cosine * right
    }
    for k in 0..<work.rows {
      let (left, right) = (work[p, k], work[q, k])
      work[p, k] = cosine * left - sine * right
      work[q, k] = sine * left + cosine * right
    }
    for k in 0..<work.rows {
      let (left, right) = (vectors[k, p], vectors[k, q])
      vectors[k, p] = cosine * left - sine * right
      vectors[k, q] = sine * left + cosine * right
    }
  }
}
