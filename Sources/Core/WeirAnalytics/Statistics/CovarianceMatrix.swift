import WeirHost
import WeirTables

/// The covariances or correlations of all pairs of columns, from one matrix product. As in `PairMoments`, each column
/// counts from its first value, so a large offset costs no digits.
package enum CovarianceMatrix {
  /// Returns a DOUBLE for each pair of columns. Nulls count as 0.
  package static func values(of matrix: MatrixObject, isCorrelation: Bool, _ threads: any Threads) throws -> Vector {
    let size: Int = matrix.columns
    try DenseMatrix.checkRoom(size, size, copies: 3)
    let (products, sums) = try moments(matrix, threads)
    let result = try FixedVector(.double, count: size * size)
    let target = result.pointer(Double.self)
    for column in 0..<size {
      try Interruption.check()
      for row in column..<size {
        let pair = PairMoments(
          count: matrix.rows, sums: (sums[row], sums[column]), squares: (products[row, row], products[column, column]),
          products: products[row, column])
        target[column * size + row] = isCorrelation ? pair.correlation : pair.covariance
        target[row * size + column] = target[column * size + row]
      }
    }
    return result
  }

  /// Returns the lower triangle of the products of the shifted columns, and their sums. It takes a block of rows at a
  /// time, so a tall matrix is never copied as a whole.
  private static func moments(_ matrix: MatrixObject, _ threads: any Threads) throws -> (DenseMatrix, [Double]) {
    let numbers: FixedVector = try Numbers.doubles(matrix.values)
    defer { withExtendedLifetime(numbers) {} }
    let size: Int = matrix.columns
    let blockRows: Int = 512
    var products = DenseMatrix(zeros: size, size)
    var sums = [Double](repeating: 0, count: size)
    for start in stride(from: 0, to: matrix.rows, by: blockRows) {
      try Interruption.check()
      let rows: Int = min(blockRows, matrix.rows - start)
      let shifted: [Double] = .build(rows * size) { target in
        for column in 0..<size {
          let source = numbers.pointer(Double.self) + column * matrix.rows
          let origin: Double = source[0].isNull ? 0 : source[0]
          var sum: Double = 0
          for row in 0..<rows {
            let value: Double = (source[start &+ row].isNull ? 0 : source[start &+ row]) - origin
            target[column &* rows &+ row] = value
            sum += value
          }
          sums[column] += sum
        }
      }
      let block = DenseMatrix(rows: rows, columns: size, values: shifted)
      let part: DenseMatrix =
        OpenBLAS.library(forSide: size, elements: size * size)?.product(block, nil, threads)
        ?? block.transposed.multiplied(by: block, threads: threads)
      for column in 0..<size { for row in column..<size { products[row, column] += part[row, column] } }
    }
    return (products, sums)
  }
}
