import CKernels
import WeirAnalytics
import WeirHost
import WeirTables

/// Solves many small least-squares problems in one workspace, by the normal equations.
///
/// It rounds as `RegressionFactors` does, so both give the same bits. A problem that is large, or whose factors are
/// nearly dependent, goes to `LeastSquares`.
struct SmallRegression: ~Copyable {
  static let factorsMax = Int(WEIR_PANEL_ROWS)
  static let rowsMax: Int = 4096

  private typealias Doubles = UnsafeMutablePointer<Double>

  /// The response, followed by the factors.
  private let sources: [Doubles]
  private let factorCount: Int
  private let hasIntercept: Bool
  /// The centred response, followed by the centred and scaled factors. The whole workspace begins here.
  private let centred: Doubles
  private let transposed: Doubles
  private let panel: Doubles
  /// The products of the factors, and then their Cholesky factor.
  private let lower: Doubles
  private let means: Doubles
  private let scales: Doubles

  /// Returns a row of coefficients for each range of rows. Nulls count as 0.
  /// - Parameter columns: the response, followed by the factors.
  static func coefficients(
    _ columns: [Vector], offsets: [Int], hasIntercept: Bool, _ threads: any Threads
  ) throws -> ArrayVector {
    precondition((1...factorsMax).contains(columns.count - 1), "the factors fit one panel")
    let numbers: [FixedVector] = try columns.map { try $0.doubles() }
    defer { withExtendedLifetime(numbers) {} }
    let groupCount: Int = offsets.count - 1
    let width: Int = columns.count - (hasIntercept ? 0 : 1)
    let result = try FixedVector(.double, count: groupCount * width)
    let target: Doubles = result.pointer(Double.self)
    let pieces: Int = min(groupCount, RowPieces.count(rows: offsets[groupCount], threads))
    func solve(piece: Int) throws {
      let groups: Range<Int> = RowPieces.range(piece, of: pieces, rows: groupCount)
      let longest: Int = groups.reduce(0) { max($0, offsets[$1 + 1] - offsets[$1]) }
      let solver = SmallRegression(numbers, rows: min(longest, rowsMax), hasIntercept: hasIntercept)
      for group in groups {
        try Interruption.check()
        let rows: Range<Int> = offsets[group]..<offsets[group + 1]
        let own: Doubles = target + group * width
        if rows.count > rowsMax || !solver.solve(rows, into: own) { try solver.solveGenerally(rows, into: own) }
        for index in 0..<width { own[index] = own[index].orNull }
      }
    }
    try pieces == 1 ? solve(piece: 0) : threads.forEachParallel(pieces, solve)
    return ArrayVector(offsets: (0...groupCount).map { $0 * width }, values: result)
  }

  private init(_ columns: [FixedVector], rows: Int, hasIntercept: Bool) {
    let count: Int = columns.count
    sources = columns.map { $0.pointer(Double.self) }
    factorCount = count - 1
    self.hasIntercept = hasIntercept
    centred = .allocate(capacity: rows * (2 * count + Self.factorsMax) + count * (count + 2))
    transposed = centred + rows * count
    panel = transposed + rows * count
    lower = panel + rows * Self.factorsMax
    means = lower + count * count
    scales = means + count
  }

  deinit { centred.deallocate() }

  /// Returns false if the normal equations would lose digits.
  private func solve(_ rows: Range<Int>, into result: Doubles) -> Bool {
    let count: Int = rows.count
    for column in 0...factorCount { means[column] = centre(column, rows) }
    for factor in 0..<factorCount where !scale(factor, count) { return false }
    weir_multiply_panel(transposed, factorCount, count, centred + count, factorCount, lower, 0, panel)
    guard decompose() else { return false }
    let slopes: Doubles = result + (hasIntercept ? 1 : 0)
    let response = UnsafeBufferPointer(start: centred, count: count)
    let factors = UnsafeBufferPointer(start: centred + count, count: count * factorCount)
    for row in 0..<factorCount {
      slopes[row] = DenseMatrix.dot(factors, from: row * count, response)
      for before in 0..<row { slopes[row] -= factor(row, before) * slopes[before] }
      slopes[row] /= factor(row, row)
    }
    for row in (0..<factorCount).reversed() {
      slopes[row] /= factor(row, row)
      for before in 0..<row { slopes[before] -= factor(row, before) * slopes[row] }
    }
    var explained: Double = 0
    for index in 0..<factorCount {
      slopes[index] /= scales[index]
      explained += slopes[index] * means[index + 1]
    }
    if hasIntercept { result[0] = means[0] - explained }
    return true
  }

  /// Copies a column less its mean, and returns the mean.
  private func centre(_ column: Int, _ rows: Range<Int>) -> Double {
    let source: Doubles = sources[column] + rows.lowerBound
    let target: Doubles = centred + column * rows.count
    var sum: Double = 0
    for row in 0..<rows.count {
      target[row] = source[row].isNull ? 0 : source[row]
      sum += target[row]
    }
    guard hasIntercept else { return 0 }
    let estimate: Double = sum / Double(rows.count)
    let mean: Double = estimate + (0..<rows.count).reduce(0.0) { $0 + (target[$1] - estimate) } / Double(rows.count)
    for row in 0..<rows.count { target[row] -= mean }
    return mean
  }

  /// Gives a factor the length 1. Returns false for a constant one.
  private func scale(_ factor: Int, _ count: Int) -> Bool {
    let values: Doubles = centred + (factor + 1) * count
    let mean: Double = means[factor + 1]
    let length: Double = (0..<count).reduce(0.0) { $0 + values[$1] * values[$1] }.squareRoot()
    let original: Double = (length * length + Double(count) * mean * mean).squareRoot()
    guard length > 1e-15 * original else { return false }
    scales[factor] = length
    for row in 0..<count {
      values[row] *= 1 / length
      transposed[row &* factorCount &+ factor] = values[row]
    }
    return true
  }

  private func factor(_ row: Int, _ column: Int) -> Double { lower[column &* factorCount &+ row] }

  /// Replaces the products by their Cholesky factor. Returns false if the solution would need a refinement.
  private func decompose() -> Bool {
    for column in 0..<factorCount {
      for row in column..<factorCount {
        let value: Double = (0..<column).reduce(factor(row, column)) { $0 - factor(row, $1) * factor(column, $1) }
        lower[column * factorCount + row] = row == column ? value.squareRoot() : value / factor(column, column)
      }
      guard factor(column, column) > 0.1 else { return false }
    }
    return true
  }

  @inline(never)
  private func solveGenerally(_ rows: Range<Int>, into result: Doubles) throws {
    let columns: [[Double]] = sources.map { source in rows.map { source[$0].isNull ? 0 : source[$0] } }
    let factors = DenseMatrix(rows: rows.count, columns: factorCount, values: columns.dropFirst().flatMap { $0 })
    let coefficients: [Double] = try LeastSquares(columns[0], factors, hasIntercept: hasIntercept).coefficients
    result.update(from: coefficients, count: coefficients.count)
  }
}
