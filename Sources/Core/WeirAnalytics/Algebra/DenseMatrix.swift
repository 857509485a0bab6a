import WeirTables

/// A matrix of doubles, the type of all algorithms of linear algebra here.
@usableFromInline
package struct DenseMatrix: Sendable, Equatable {
  @usableFromInline package let rows: Int
  package let columns: Int
  /// `rows * columns` numbers, column by column.
  @usableFromInline package var values: [Double]

  package init(rows: Int, columns: Int, values: [Double]) {
    precondition(values.count == rows * columns, "\(values.count) values for \(rows) x \(columns)")
    self.rows = rows
    self.columns = columns
    self.values = values
  }

  /// Checks the memory for matrices that may be far larger than the arguments of a function. The initialisers do not.
  /// - Parameter copies: how many matrices of this shape the algorithm holds at once.
  /// - Throws: `.memory`
  package static func checkRoom(_ rows: Int, _ columns: Int, copies: Int = 1) throws {
    try BufferPool.checkRoom(rows: rows, columns: columns, bytesEach: copies * MemoryLayout<Double>.stride)
  }

  package init(zeros rows: Int, _ columns: Int) {
    self.init(rows: rows, columns: columns, values: Array(repeating: 0, count: rows * columns))
  }

  package static func identity(_ size: Int) -> DenseMatrix {
    var result = DenseMatrix(zeros: size, size)
    for index in 0..<size { result[index, index] = 1 }
    return result
  }

  @inlinable
  package subscript(row: Int, column: Int) -> Double {
    @inline(__always) get { values[column &* rows &+ row] }
    @inline(__always) set { values[column &* rows &+ row] = newValue }
  }

  @inlinable
  package func column(_ index: Int) -> ArraySlice<Double> { values[(index * rows)..<((index + 1) * rows)] }

  package var transposed: DenseMatrix {
    var result = DenseMatrix(zeros: columns, rows)
    for column in 0..<columns { for row in 0..<rows { result[column, row] = self[row, column] } }
    return result
  }

  /// The first `count` columns.
  package func firstColumns(_ count: Int) -> DenseMatrix {
    DenseMatrix(rows: rows, columns: count, values: Array(values[..<(rows * count)]))
  }

  /// The first `count` rows.
  package func firstRows(_ count: Int) -> DenseMatrix {
    var result = DenseMatrix(zeros: count, columns)
    for column in 0..<columns { for row in 0..<count { result[row, column] = self[row, column] } }
    return result
  }

  package var isSquare: Bool { rows == columns }

  /// A power of two that brings the largest element near 1, so that no square overflows or vanishes; 1 for a matrix
  /// that needs none.
  var safeScale: Double {
    let largest = values.reduce(0) { abs($1) > $0 ? abs($1) : $0 }
    guard largest > 0, largest.isFinite, !(0x1p-100...0x1p100).contains(largest) else { return 1 }
    return Double(sign: .plus, exponent: min(-largest.exponent, 1000), significand: 1)
  }

  /// The sign of the first large element of a column. The largest one would not do: in a symmetric vector, rounding
  /// errors would choose between two.
  func sign(ofColumn index: Int) -> Double {
    let limit: Double = 0.618 * column(index).reduce(0) { max($0, abs($1)) }
    return column(index).first { abs($0) > limit } ?? 0 < 0 ? -1 : 1
  }

  func scaled(by factor: Double) -> DenseMatrix {
    factor == 1 ? self : DenseMatrix(rows: rows, columns: columns, values: values.map { $0 * factor })
  }

  /// Whether Jacobi's methods round each rotation as the textbook does, and do not use the faster kernels. Small
  /// matrices of whole numbers often have exact ties, where the rounding decides the order and signs of the results.
  var takesPlainRotations: Bool { values.count <= 1024 }
}

extension DenseMatrix {
  /// Converts a matrix, or a vector as one column; nulls become 0.
  /// - Throws: `.type`, with the name `function`, for other values and elements that are not numbers.
  package init(_ cell: borrowing Cell, _ function: String) throws {
    if let matrix = cell.matrix {
      self.init(rows: matrix.rows, columns: matrix.columns, values: try DenseMatrix.numbers(matrix.values, function))
    } else if let vector = cell.vector {
      self.init(rows: vector.count, columns: 1, values: try DenseMatrix.numbers(vector, function))
    } else {
      throw KernelError.type("\(function): a matrix is expected, got a \(cell.form)")
    }
  }

  /// As `init`, but a null is an error.
  package static func withoutNulls(_ cell: borrowing Cell, _ function: String) throws -> DenseMatrix {
    let hasNull = cell.matrix?.values.hasNull ?? cell.vector?.hasNull ?? false
    guard !hasNull else { throw KernelError.value("\(function): the matrix must not contain a null") }
    return try DenseMatrix(cell, function)
  }

  private static func numbers(_ vector: Vector, _ function: String) throws -> [Double] {
    let source = try ElementMath.doubles(vector, function)
    let values = source.pointer(Double.self)
    return (0..<source.count).map { values[$0].isNull ? 0 : values[$0] }
  }

  /// - Throws: `.shape` naming `function` unless there are as many rows as columns.
  package func requireSquare(_ function: String) throws {
    guard isSquare else { throw KernelError.shape("The argument of '\(function)' must be a square matrix.") }
  }

  package func matrixObject() throws -> MatrixObject {
    try MatrixObject(values: try FixedVector.ofDoubles(values), rows: rows, columns: columns)
  }

  package func cell() throws -> Cell { .matrix(try matrixObject()) }
}
