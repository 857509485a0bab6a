import CKernels
import WeirHost
import WeirTables

/// Householder's QR decomposition `A = Q R`, in the storage of LAPACK's `geqrf` (with column exchanges `geqp3`).
///
/// After an interruption the result is incomplete; the evaluator then throws before a script can see it.
package struct QRDecomposition: Sendable {
  /// `R` on and above the diagonal, the reflectors below it without their first element, which is 1; `m x n`.
  package private(set) var packed: DenseMatrix
  /// The factor of each reflector, `min(m, n)` of them.
  package private(set) var factors: [Double] = []
  /// Column `i` of the decomposed matrix is column `permutation[i]` of `A`.
  package private(set) var permutation: [Int]

  package init(_ matrix: DenseMatrix, pivoting: Bool = false) {
    let scale = matrix.safeScale
    packed = matrix.scaled(by: scale)
    permutation = Array(0..<matrix.columns)
    if !pivoting, let result = OpenBLAS.library(for: packed)?.qr(packed) { (packed, factors) = result }
    for step in factors.count..<min(matrix.rows, matrix.columns) where !StopFlag.isRaised {
      if pivoting { exchange(step, longestColumn(step)) }
      let factor = reflect(step)
      factors.append(factor)
      QRDecomposition.apply(tail(step), factor, to: &packed, from: step + 1)
    }
    for column in 0..<matrix.columns where scale != 1 {
      for row in 0..<min(column + 1, matrix.rows) { packed[row, column] /= scale }
    }
  }

  /// The sum of the squares of a column from `row` on.
  private func squares(_ column: Int, from row: Int) -> Double {
    packed.column(column).dropFirst(row).withUnsafeBufferPointer {
      weir_dot($0.baseAddress, $0.baseAddress, $0.count, 0)
    }
  }

  private func longestColumn(_ step: Int) -> Int {
    var (best, bestNorm) = (step, -1.0)
    for column in step..<packed.columns where !StopFlag.isRaised {
      let norm = squares(column, from: step)
      // Columns that are equally long but for rounding stay in their order.
      if norm > bestNorm * (1 + 1e-14) { (best, bestNorm) = (column, norm) }
    }
    return best
  }

  private mutating func exchange(_ column: Int, _ other: Int) {
    guard column != other else { return }
    for row in 0..<packed.rows {
      let kept = packed[row, column]
      packed[row, column] = packed[row, other]
      packed[row, other] = kept
    }
    permutation.swapAt(column, other)
  }

  /// Makes the reflector that clears column `step` below the diagonal.
  private mutating func reflect(_ step: Int) -> Double {
    let head = packed[step, step]
    let tail = squares(step, from: step + 1)
    guard tail > 0 else { return 0 }
    let norm = -copysign(sqrt(head * head + tail), head)
    for row in (step + 1)..<packed.rows { packed[row, step] /= head - norm }
    packed[step, step] = norm
    return (norm - head) / norm
  }

  /// The reflector of `step` without its first element.
  private func tail(_ step: Int) -> [Double] {
    packed.column(step).dropFirst(step + 1).withUnsafeBufferPointer { Array($0) }
  }

  /// Applies a reflector to the last rows of the columns from `first` on.
  private static func apply(_ tail: [Double], _ factor: Double, to target: inout DenseMatrix, from first: Int) {
    guard factor != 0, first < target.columns else { return }
    let (rows, columns) = (target.rows, first..<target.columns)
    target.values.withUnsafeMutableBufferPointer { values in
      guard let head = values.baseAddress?.advanced(by: rows - tail.count - 1) else { return }
      for column in columns where !StopFlag.isRaised { weir_reflect(tail, tail.count, factor, head + column * rows) }
    }
  }

  /// The first `count` columns of `Q`.
  package func orthogonal(columns count: Int) -> DenseMatrix {
    let library = OpenBLAS.library(forSide: min(factors.count, count), elements: packed.rows * count)
    if let result = library?.orthogonal(packed, factors: factors, columns: count) { return result }
    var result = DenseMatrix(zeros: packed.rows, count)
    for index in 0..<min(count, packed.rows) { result[index, index] = 1 }
    // The columns before `step` are still those of the identity, which its reflector does not change.
    for step in factors.indices.reversed() where !StopFlag.isRaised {
      QRDecomposition.apply(tail(step), factors[step], to: &result, from: step)
    }
    return result
  }

  /// The first `count` rows of `R`.
  package func triangular(rows count: Int) -> DenseMatrix {
    var result = DenseMatrix(zeros: count, packed.columns)
    for column in 0..<packed.columns {
      for row in 0..<min(column + 1, count, packed.rows) { result[row, column] = packed[row, column] }
    }
    return result
  }
}
