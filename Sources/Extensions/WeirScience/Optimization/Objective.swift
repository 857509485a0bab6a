import WeirAnalytics
import WeirTables

/// An objective function with its gradient. Counts its calls.
package final class Objective {
  private let function: ([Double]) throws -> Double
  private let gradient: (([Double]) throws -> [Double])?
  /// Between two points whose values give a slope.
  private let step: Double
  package private(set) var calls = 0
  package private(set) var gradientCalls = 0

  /// - Parameter gradient: nil to use finite differences.
  package init(
    step: Double = 1.4901161193847656e-8, gradient: (([Double]) throws -> [Double])? = nil,
    _ function: @escaping ([Double]) throws -> Double
  ) {
    (self.step, self.gradient, self.function) = (step, gradient, function)
  }

  package func callAsFunction(_ point: [Double]) throws -> Double {
    try Interruption.check()
    calls += 1
    let value = try function(point)
    return value.isNull ? .infinity : value
  }

  /// The gradient at `point`.
  /// - Parameter value: the function's value at `point`.
  /// - Throws: `.shape` for a gradient of another length.
  package func slopes(_ point: [Double], value: Double) throws -> [Double] {
    gradientCalls += 1
    if let gradient {
      let slopes = try gradient(point)
      guard slopes.count == point.count else {
        throw KernelError.shape(
          "the slopes of a function of \(point.count) variables must be as many, got \(slopes.count)")
      }
      return slopes
    }
    return try point.indices.map { index in
      var next = point
      next[index] += step
      return (try self(next) - value) / (next[index] - point[index])
    }
  }
}

/// The result of a minimisation.
package struct Minimum: Sendable {
  package var point: [Double]
  package var value: Double
  package var rounds = 0
  package var slopes: [Double] = []
  /// An estimate of the inverse Hessian matrix.
  package var inverseHessian: DenseMatrix?

  package enum End: Int, Sendable {
    case converged, tooManyRounds, noProgress, null
  }
  package var end = End.converged

  package init(point: [Double], value: Double, rounds: Int = 0) {
    (self.point, self.value, self.rounds) = (point, value, rounds)
  }
}

/// Plain arithmetic of points.
enum PointMath {
  static func dot(_ x: [Double], _ y: [Double]) -> Double { zip(x, y).reduce(0) { $0 + $1.0 * $1.1 } }
  static func length(_ x: [Double]) -> Double { dot(x, x).squareRoot() }
  /// `x + times * y`.
  static func moved(_ x: [Double], _ times: Double, _ y: [Double]) -> [Double] { zip(x, y).map { $0 + times * $1 } }
  static func product(_ matrix: DenseMatrix, _ x: [Double]) -> [Double] {
    matrix.multiplied(by: DenseMatrix(rows: x.count, columns: 1, values: x)).values
  }
}
