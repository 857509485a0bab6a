import CKernels
import WeirAnalytics
import WeirTables

/// The Kalman filter of a stationary vector ARMA process: what each observation adds to those before it.
///
/// The state has `blocks` parts of `size` numbers; the first part has the observed values.
/// - Source: Harvey, "Forecasting, Structural Time Series Models and the Kalman Filter" (1989), section 3.3.
struct ARMAFilter {
  /// The number of series.
  private let size: Int
  private let blocks: Int
  /// The matrix of each lag behind each other, row by row; zeros up to `blocks` lags.
  private let lags: [Double]
  /// The covariance of the noise in the state, row by row.
  private let noise: [Double]
  /// Variances of the errors of measurement.
  private let measurement: [Double]
  private var covariance: [Double]

  private var width: Int { size * blocks }

  /// A series to filter. The filter is linear: a sum of series gives the sum of their results.
  struct Input {
    /// Row by row, as many numbers as there are series; nil for zeros.
    var observed: [Double]?
    /// What enters the process at each time; nil for nothing.
    var added: [Double]?
  }

  /// - Parameters:
  ///   - autoregression, movingAverage: the matrix of each lag, row by row.
  ///   - variance: the covariance of the noise.
  /// - Returns: nil when the process is not stationary.
  init?(
    size: Int, autoregression: [[Double]], movingAverage: [[Double]], variance: [Double], measurement: [Double]? = nil
  ) {
    self.size = size
    blocks = max(autoregression.count, movingAverage.count + 1)
    let (square, width) = (size * size, size * blocks)
    lags =
      autoregression.flatMap { $0 } + Array(repeating: 0, count: square * (blocks - autoregression.count))
    self.measurement = measurement ?? Array(repeating: 0, count: size)
    // The noise enters the first part as it is, and the later ones through the moving average.
    var loads = DenseMatrix(zeros: width, size)
    for index in 0..<size { loads[index, index] = 1 }
    for (lag, matrix) in movingAverage.enumerated() {
      for row in 0..<size {
        for column in 0..<size { loads[(lag + 1) * size + row, column] = matrix[row * size + column] }
      }
    }
    // A symmetric matrix has the same rows and columns.
    let noise = loads.multiplied(by: DenseMatrix(rows: size, columns: size, values: variance))
      .multiplied(by: loads.transposed)
    self.noise = noise.values
    guard let stationary = ARMAFilter.stationary(ARMAFilter.transition(lags, size, blocks), noise) else { return nil }
    covariance = stationary.values
  }

  private static func transition(_ lags: [Double], _ size: Int, _ blocks: Int) -> DenseMatrix {
    var result = DenseMatrix(zeros: size * blocks, size * blocks)
    for row in 0..<(size * blocks) {
      for column in 0..<size { result[row, column] = lags[row * size + column] }
      if row + size < size * blocks { result[row, row + size] = 1 }
    }
    return result
  }

  /// Whether the effect of all lags fades.
  static func isStable(_ lags: [[Double]], size: Int) -> Bool {
    guard !lags.isEmpty else { return true }
    let width = size * lags.count
    return stationary(transition(lags.flatMap { $0 }, size, lags.count), .identity(width)) != nil
  }

  /// The solution of `P = T P T' + Q`, a sum of which each step doubles the terms; nil when it grows without limit.
  private static func stationary(_ transition: DenseMatrix, _ noise: DenseMatrix) -> DenseMatrix? {
    var (sum, power) = (noise, transition)
    for _ in 0..<60 {
      let term = power.multiplied(by: sum).multiplied(by: power.transposed)
      let (size, most) = (largest(term), largest(sum))
      guard size.isFinite, size < 1e12 * largest(noise) else { return nil }
      for index in sum.values.indices { sum.values[index] += term.values[index] }
      if size <= 1e-16 * most { return sum }
      power = power.multiplied(by: power)
    }
    return nil
  }

  private static func largest(_ matrix: DenseMatrix) -> Double { matrix.values.reduce(0) { max($0, abs($1)) } }

  // MARK: Filtering

  /// The errors of predictions from earlier rows, divided by their deviation, for each of the inputs; and the sum of
  /// the logarithms of the variances of these errors. nil when a variance vanishes.
  mutating func errors(_ inputs: [Input], rows: Int) throws -> (errors: [[Double]], logarithms: Double)? {
    var states = try inputs.map { try initialState($0) }
    var errors = inputs.map { _ in [Double]() }
    var (logarithms, isSteady) = (0.0, false)
    var (root, gain) = (DenseMatrix(zeros: size, size), [Double]())
    for row in 0..<rows {
      try Interruption.check(atRow: row)
      if !isSteady {
        guard let next = CholeskyDecomposition.lower(observedCovariance) else { return nil }
        root = next
        gain = self.gain(root)
      }
      for index in 0..<size { logarithms += 2 * log(root[index, index]) }
      for place in inputs.indices {
        let input = inputs[place]
        let surprise = (0..<size).map { (input.observed?[row * size + $0] ?? 0) - states[place][$0] }
        errors[place] += ARMAFilter.solve(root, surprise)
        for index in 0..<width {
          for column in 0..<size { states[place][index] += gain[index * size + column] * surprise[column] }
        }
        states[place] = moved(states[place])
        if let added = input.added, row + 1 < rows {
          for index in 0..<size { states[place][index] += added[(row + 1) * size + index] }
        }
      }
      if !isSteady { isSteady = advance(gain) }
    }
    return (errors, logarithms)
  }

  /// Where the process rests when the input that leads to the second row stays, as in statsmodels.
  private func initialState(_ input: Input) throws -> [Double] {
    guard let added = input.added else { return Array(repeating: 0, count: width) }
    var system = ARMAFilter.transition(lags, size, blocks)
    for index in system.values.indices { system.values[index] = -system.values[index] }
    for index in 0..<width { system[index, index] += 1 }
    let right = Array(added.prefix(2 * size).suffix(size)) + Array(repeating: 0, count: width - size)
    return try MatrixFunctions.solve(system, DenseMatrix(rows: width, columns: 1, values: right)).values
  }

  private var observedCovariance: DenseMatrix {
    var result = DenseMatrix(zeros: size, size)
    for row in 0..<size {
      for column in 0..<size { result[row, column] = covariance[row * width + column] }
      result[row, row] += measurement[row]
    }
    return result
  }

  /// `root⁻¹ values`.
  private static func solve(_ root: DenseMatrix, _ values: [Double]) -> [Double] {
    var result = values
    for row in result.indices {
      for column in 0..<row { result[row] -= root[row, column] * result[column] }
      result[row] /= root[row, row]
    }
    return result
  }

  /// How much of an error each number of the state takes over, row by row.
  private func gain(_ root: DenseMatrix) -> [Double] {
    (0..<width).flatMap { index -> [Double] in
      var result = ARMAFilter.solve(root, Array(covariance[(index * width)..<(index * width + size)]))
      for row in stride(from: size - 1, through: 0, by: -1) {
        for column in (row + 1)..<max(size, row + 1) { result[row] -= root[column, row] * result[column] }
        result[row] /= root[row, row]
      }
      return result
    }
  }

  /// The state one step later.
  private func moved(_ state: [Double]) -> [Double] {
    (0..<width).map { row in
      var sum = row + size < width ? state[row + size] : 0
      for column in 0..<size { sum += lags[row * size + column] * state[column] }
      return sum
    }
  }

  /// Brings the covariance to the next row. Returns whether it stays the same from then on.
  private mutating func advance(_ gain: [Double]) -> Bool {
    let width = width
    var known = covariance
    for row in 0..<width {
      for column in 0..<width {
        for index in 0..<size {
          known[row * width + column] -= gain[row * size + index] * covariance[index * width + column]
        }
      }
    }
    // The transition from the left, then from the right: both times on rows, as the matrix is symmetric.
    for _ in 0..<2 {
      var next = [Double](repeating: 0, count: width * width)
      for row in 0..<width {
        for column in 0..<width {
          var sum = row + size < width ? known[(row + size) * width + column] : 0
          for index in 0..<size { sum += lags[row * size + index] * known[index * width + column] }
          next[column * width + row] = sum
        }
      }
      known = next
    }
    var (change, largest) = (0.0, 0.0)
    for index in known.indices {
      known[index] += noise[index]
      change = max(change, abs(known[index] - covariance[index]))
      largest = max(largest, abs(known[index]))
    }
    covariance = known
    return change <= 1e-14 * largest
  }
}
