import WeirHost
import WeirTables

/// The LU decomposition with row exchanges: `P A = L U`.
///
/// After an interruption the result is incomplete; the evaluator then throws before a script can see it.
package struct LUDecomposition: Sendable {
  /// `L` below the diagonal (its own diagonal is 1), `U` on and above it; `m x n`.
  package private(set) var packed: DenseMatrix
  /// Row `i` of `P A` is row `permutation[i]` of `A`.
  package private(set) var permutation: [Int]
  /// The sign of the permutation: 1 or -1.
  package private(set) var sign = 1.0

  package init(_ matrix: DenseMatrix) {
    packed = matrix
    permutation = Array(0..<matrix.rows)
    if let (factors, pivots) = OpenBLAS.library(for: matrix)?.lu(matrix) {
      packed = factors
      for (step, row) in pivots.enumerated() where row != step {
        permutation.swapAt(step, row)
        sign = -sign
      }
      // The library multiplies by reciprocals, so equal rows may leave a rounding error in place of a zero pivot.
      if !hasPivot(below: 1e-10) { return }
      packed = matrix
      permutation = Array(0..<matrix.rows)
      sign = 1
    }
    for step in 0..<min(matrix.rows, matrix.columns) where !StopFlag.isRaised {
      exchange(step, pivotRow(step))
      eliminate(step)
    }
  }

  private func pivotRow(_ step: Int) -> Int {
    var best = step
    for row in step..<packed.rows where abs(packed[row, step]) > abs(packed[best, step]) { best = row }
    return best
  }

  private mutating func exchange(_ row: Int, _ other: Int) {
    guard row != other else { return }
    for column in 0..<packed.columns {
      let kept = packed[row, column]
      packed[row, column] = packed[other, column]
      packed[other, column] = kept
    }
    permutation.swapAt(row, other)
    sign = -sign
  }

  private mutating func eliminate(_ step: Int) {
    let pivot = packed[step, step]
    guard pivot != 0, step + 1 < packed.rows else { return }
    for row in (step + 1)..<packed.rows { packed[row, step] /= pivot }
    for column in (step + 1)..<max(packed.columns, step + 1) where !StopFlag.isRaised {
      let factor = packed[step, column]
      if factor == 0 { continue }
      for row in (step + 1)..<packed.rows { packed[row, column] -= packed[row, step] * factor }
    }
  }

  package var lower: DenseMatrix {
    let size = min(packed.rows, packed.columns)
    var result = DenseMatrix(zeros: packed.rows, size)
    for column in 0..<size {
      result[column, column] = 1
      for row in (column + 1)..<max(packed.rows, column + 1) { result[row, column] = packed[row, column] }
    }
    return result
  }

  package var upper: DenseMatrix {
    let size = min(packed.rows, packed.columns)
    var result = DenseMatrix(zeros: size, packed.columns)
    for column in 0..<packed.columns {
      for row in 0..<min(column + 1, size) { result[row, column] = packed[row, column] }
    }
    return result
  }

  /// The permutation matrix `P` in `P A = L U`.
  /// - Throws: `.memory` for more rows than there is room for.
  package func permutationMatrix() throws -> MatrixObject {
    let rows = packed.rows
    let values = try FixedVector(.double, count: rows * rows)
    let target = values.pointer(Double.self)
    try Interruption.inChunks(values.count) { (target + $0).update(repeating: 0, count: $1 - $0) }
    for (row, source) in permutation.enumerated() { target[source * rows + row] = 1 }
    return try MatrixObject(values: values, rows: rows, columns: rows)
  }

  /// `L` with its rows in the order of those of `A`.
  package var permutedLower: DenseMatrix {
    let lower = lower
    var result = lower
    for column in 0..<lower.columns {
      for (row, source) in permutation.enumerated() { result[source, column] = lower[row, column] }
    }
    return result
  }

  /// - Precondition: the matrix is square.
  package var determinant: Double { (0..<packed.rows).reduce(sign) { $0 * packed[$1, $1] } }

  /// Whether the matrix is singular, up to rounding errors.
  package var isSingular: Bool { hasPivot(below: Double(packed.rows) * .ulpOfOne) }

  /// Whether a pivot is at most this share of the largest one.
  private func hasPivot(below share: Double) -> Bool {
    let diagonal = (0..<min(packed.rows, packed.columns)).map { abs(packed[$0, $0]) }
    guard let largest = diagonal.max(), let smallest = diagonal.min() else { return true }
    return smallest <= largest * share
  }

  /// Solves `A X = right`.
  /// - Precondition: the matrix is square and not singular, and `right` has as many rows.
  package func solve(_ right: DenseMatrix) -> DenseMatrix {
    var result = DenseMatrix(zeros: right.rows, right.columns)
    for column in 0..<right.columns where !StopFlag.isRaised {
      for row in 0..<right.rows { result[row, column] = right[permutation[row], column] }
    }
    if let solution = OpenBLAS.library(for: right)?.solve(packed, result) { return solution }
    for column in 0..<right.columns where !StopFlag.isRaised {
      for step in 0..<right.rows {
        let known = result[step, column]
        for row in (step + 1)..<max(right.rows, step + 1) { result[row, column] -= packed[row, step] * known }
      }
      for step in stride(from: right.rows - 1, through: 0, by: -1) {
        result[step, column] /= packed[step, step]
        let known = result[step, column]
        for row in 0..<step { result[row, column] -= packed[row, step] * known }
      }
    }
    return result
  }
}
