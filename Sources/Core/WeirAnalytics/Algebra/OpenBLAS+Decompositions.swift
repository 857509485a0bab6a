import WeirHost

// LAPACK's decompositions. Each returns nil if the matrix is not finite, if LAPACK fails, and after an interruption.
// The caller then takes its own algorithm, which decides the result.
extension OpenBLAS {
  /// The memory of an array argument. The closure of an abandoned call keeps it alive.
  private final class Workspace: @unchecked Sendable {
    // Unchecked: the caller reads it only after the call has ended.
    let values: UnsafeMutableBufferPointer<Double>

    init(count: Int) { values = .allocate(capacity: count) }

    convenience init(_ matrix: DenseMatrix) {
      self.init(count: matrix.values.count)
      _ = values.initialize(fromContentsOf: matrix.values)
    }

    deinit { values.deallocate() }

    var address: Argument { .address(values.baseAddress) }

    func integer(_ index: Int) -> Int {
      Int(UnsafeRawBufferPointer(values).load(fromByteOffset: 4 * index, as: Int32.self))
    }

    @inline(never)
    func matrix(rows: Int) -> DenseMatrix {
      withExtendedLifetime(self) { DenseMatrix(rows: rows, columns: values.count / rows, values: Array(values)) }
    }
  }

  /// Calls a routine with `arguments` and its status, and returns that status.
  @inline(never)
  private func run(
    _ routine: Routine, on matrix: DenseMatrix, _ arguments: @escaping @Sendable () -> [Argument]
  ) -> Int? {
    guard !StopFlag.isRaised, matrix.values.allSatisfy({ $0.isFinite }) else { return nil }
    return AbandonableCall.run { [self] in
      let status = Workspace(count: 1)
      status.values[0] = 0
      call(routine, routine == .dtrsm ? arguments() : arguments() + [status.address])
      return withExtendedLifetime((arguments, status)) { status.integer(0) }
    }
  }

  /// Returns the packed factors, and for each step the row that it has exchanged with its own.
  func lu(_ matrix: DenseMatrix) -> (packed: DenseMatrix, pivots: [Int])? {
    let work = Workspace(matrix)
    let pivots = Workspace(count: min(matrix.rows, matrix.columns))
    let status: Int? = run(.dgetrf, on: matrix) {
      [.integer(matrix.rows), .integer(matrix.columns), work.address, .integer(matrix.rows), pivots.address]
    }
    guard status == 0 else { return nil }
    defer { withExtendedLifetime(pivots) {} }
    return (work.matrix(rows: matrix.rows), pivots.values.indices.map { pivots.integer($0) - 1 })
  }

  /// Solves `L U X = right` for the packed factors of a square matrix.
  func solve(_ packed: DenseMatrix, _ right: DenseMatrix) -> DenseMatrix? {
    let factors = Workspace(packed)
    let work = Workspace(right)
    for isLower in [true, false] {
      let status: Int? = run(.dtrsm, on: isLower ? right : packed) {
        [
          .letter("L"), .letter(isLower ? "L" : "U"), .letter("N"), .letter(isLower ? "U" : "N"), .integer(right.rows),
          .integer(right.columns), .number(1), factors.address, .integer(right.rows), work.address,
          .integer(right.rows),
        ]
      }
      guard status == 0 else { return nil }
    }
    return work.matrix(rows: right.rows)
  }

  func cholesky(_ matrix: DenseMatrix) -> DenseMatrix? {
    let work = Workspace(matrix)
    let size: Int = matrix.rows
    guard run(.dpotrf, on: matrix, { [.letter("L"), .integer(size), work.address, .integer(size)] }) == 0 else {
      return nil
    }
    for column in 0..<size { for row in 0..<column { work.values[column * size + row] = 0 } }
    return work.matrix(rows: size)
  }

  func qr(_ matrix: DenseMatrix) -> (packed: DenseMatrix, factors: [Double])? {
    let work = Workspace(matrix)
    let factors = Workspace(count: min(matrix.rows, matrix.columns))
    let scratch = Workspace(count: 64 * matrix.columns)
    let status: Int? = run(.dgeqrf, on: matrix) {
      [
        .integer(matrix.rows), .integer(matrix.columns), work.address, .integer(matrix.rows), factors.address,
        scratch.address, .integer(scratch.values.count),
      ]
    }
    return status == 0 ? (work.matrix(rows: matrix.rows), factors.matrix(rows: 1).values) : nil
  }

  /// Returns the first columns of `Q` of a packed QR decomposition.
  func orthogonal(_ packed: DenseMatrix, factors: [Double], columns: Int) -> DenseMatrix? {
    guard columns <= packed.rows else { return nil }
    let used: Int = min(factors.count, columns)
    let work = Workspace(count: packed.rows * columns)
    _ = work.values.initialize(fromContentsOf: packed.values[..<(packed.rows * used)])
    let scales = Workspace(DenseMatrix(rows: 1, columns: factors.count, values: factors))
    let scratch = Workspace(count: 64 * columns)
    let status: Int? = run(.dorgqr, on: packed) {
      [
        .integer(packed.rows), .integer(columns), .integer(used), work.address, .integer(packed.rows), scales.address,
        scratch.address, .integer(scratch.values.count),
      ]
    }
    return status == 0 ? work.matrix(rows: packed.rows) : nil
  }

  func eigen(_ matrix: DenseMatrix) -> (values: [Double], vectors: DenseMatrix)? {
    let size: Int = matrix.rows
    let work = Workspace(matrix)
    let values = Workspace(count: size)
    let scratch = Workspace(count: size * (2 * size + 128))
    let integers = Workspace(count: 5 * size + 3)
    let status: Int? = run(.dsyevd, on: matrix) {
      [
        .letter("V"), .letter("L"), .integer(size), work.address, .integer(size), values.address, scratch.address,
        .integer(scratch.values.count), integers.address, .integer(integers.values.count),
      ]
    }
    return status == 0 ? (values.matrix(rows: 1).values, work.matrix(rows: size)) : nil
  }

  /// Returns the reduced `U`, the singular values and `V`. Without `withVectors`, the matrices have no elements.
  func singularValues(_ matrix: DenseMatrix, withVectors: Bool) -> (DenseMatrix, [Double], DenseMatrix)? {
    precondition(matrix.rows >= matrix.columns, "the matrix is tall")
    let rows: Int = matrix.rows
    let columns: Int = matrix.columns
    let work = Workspace(matrix)
    let values = Workspace(count: columns)
    let left = Workspace(count: withVectors ? rows * columns : 0)
    let right = Workspace(count: withVectors ? columns * columns : 0)
    let scratch = Workspace(count: 4 * right.values.count + 256 * columns + rows)
    let integers = Workspace(count: 8 * columns)
    let status: Int? = run(.dgesdd, on: matrix) {
      [
        .letter(withVectors ? "S" : "N"), .integer(rows), .integer(columns), work.address, .integer(rows),
        values.address, left.address, .integer(rows), right.address, .integer(columns), scratch.address,
        .integer(scratch.values.count), integers.address,
      ]
    }
    guard status == 0 else { return nil }
    return (left.matrix(rows: rows), values.matrix(rows: 1).values, right.matrix(rows: columns).transposed)
  }
}
