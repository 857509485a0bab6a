import CKernels
import WeirAnalytics
import WeirTables

/// Quasi-Newton methods.
package enum QuasiNewton {
  package struct Settings: Sendable {
    /// Stops when the norm of the gradient is below it.
    package var slopeTolerance = 1e-5
    /// The order of that norm; infinite for the maximum norm.
    package var norm = Double.infinity
    package var roundsMax: Int
    /// Stops when a step is below it, relative to the length of the point.
    package var stepTolerance = 0.0
    package var fall = 1e-4
    package var flatness = 0.9

    package init(roundsMax: Int) { self.roundsMax = roundsMax }
  }

  /// The BFGS method.
  ///
  /// - Source: Nocedal and Wright, "Numerical Optimization", algorithm 6.1.
  package static func minimum(_ objective: Objective, from start: [Double], _ settings: Settings) throws -> Minimum {
    var result = Minimum(point: start, value: try objective(start))
    result.slopes = try objective.slopes(start, value: result.value)
    try DenseMatrix.checkRoom(start.count, start.count)
    var inverse = DenseMatrix.identity(start.count)
    var before = result.value + PointMath.length(result.slopes) / 2
    while size(result.slopes, settings.norm) > settings.slopeTolerance {
      guard result.rounds < settings.roundsMax else {
        result.end = .tooManyRounds
        break
      }
      let direction = PointMath.product(inverse, result.slopes).map { -$0 }
      let slope = PointMath.dot(direction, result.slopes)
      let search = LineSearch(
        objective: objective, start: result.point, value: result.value, direction: direction, slope: slope,
        fall: settings.fall, flatness: settings.flatness)
      let guess = 2.02 * (result.value - before) / slope
      guard let step = try search.step(from: guess > 0 ? min(1, guess) : 1) else {
        result.end = .noProgress
        break
      }
      let moves = zip(step.point, result.point).map { $0 - $1 }
      update(&inverse, moves, zip(step.slopes, result.slopes).map { $0 - $1 })
      before = result.value
      (result.point, result.value, result.slopes) = (step.point, step.value, step.slopes)
      result.rounds += 1
      if PointMath.length(moves) <= settings.stepTolerance * PointMath.length(result.point) { break }
    }
    result.inverseHessian = inverse
    if result.point.contains(where: \.isNaN) || !result.value.isFinite { result.end = .null }
    return result
  }

  private static func size(_ slopes: [Double], _ norm: Double) -> Double {
    norm.isInfinite
      ? slopes.reduce(0) { max($0, abs($1)) } : pow(slopes.reduce(0) { $0 + pow(abs($1), norm) }, 1 / norm)
  }

  /// Makes the estimate give `moves` for `changes` of the slopes.
  static func update(_ inverse: inout DenseMatrix, _ moves: [Double], _ changes: [Double]) {
    let product = PointMath.dot(moves, changes)
    guard product > 1e-300 else { return }
    let moved = PointMath.product(inverse, changes)
    let factor = (1 + PointMath.dot(changes, moved) / product) / product
    for column in moves.indices {
      for row in moves.indices {
        inverse[row, column] +=
          factor * moves[row] * moves[column] - (moved[row] * moves[column] + moves[row] * moved[column]) / product
      }
    }
  }

  // MARK: Bounds

  /// The same with bounds: a variable at its bound is left out of the step.
  ///
  /// - Source: Bertsekas, "Projected Newton methods for optimization problems with simple constraints" (1982).
  /// - Parameters:
  ///   - bounds: of each variable, infinite for none.
  ///   - valueTolerance: stops when the relative decrease of the value is below it.
  package static func minimum(
    _ objective: Objective, from start: [Double], bounds: [ClosedRange<Double>], valueTolerance: Double, callsMax: Int,
    _ settings: Settings
  ) throws -> Minimum {
    let inside = { (point: [Double]) in zip(point, bounds).map { min(max($0, $1.lowerBound), $1.upperBound) } }
    var result = Minimum(point: inside(start), value: 0)
    result.value = try objective(result.point)
    result.slopes = try objective.slopes(result.point, value: result.value)
    try DenseMatrix.checkRoom(start.count, start.count)
    var inverse = DenseMatrix.identity(start.count)
    while true {
      let held = start.indices.filter {
        result.point[$0] <= bounds[$0].lowerBound && result.slopes[$0] > 0
          || result.point[$0] >= bounds[$0].upperBound && result.slopes[$0] < 0
      }
      let free = result.slopes.enumerated().map { held.contains($0.offset) ? 0 : $0.element }
      if size(free, .infinity) <= settings.slopeTolerance { break }
      guard result.rounds < settings.roundsMax, objective.calls < callsMax else {
        result.end = .tooManyRounds
        break
      }
      var estimate = inverse
      for index in held {
        for other in start.indices where other != index { (estimate[index, other], estimate[other, index]) = (0, 0) }
      }
      let direction = PointMath.product(estimate, free).map { -$0 }
      guard let (point, value) = try projectedStep(objective, result, direction, free, settings.fall, inside) else {
        if inverse == .identity(start.count) { break }
        // The estimate misled the search: it begins anew.
        inverse = .identity(start.count)
        continue
      }
      let slopes = try objective.slopes(point, value: value)
      update(&inverse, zip(point, result.point).map { $0 - $1 }, zip(slopes, result.slopes).map { $0 - $1 })
      let isFlat = (result.value - value) <= valueTolerance * max(abs(result.value), abs(value), 1)
      (result.point, result.value, result.slopes) = (point, value, slopes)
      result.rounds += 1
      if isFlat { break }
    }
    return result
  }

  private static let halvingsMax = 50

  private static func projectedStep(
    _ objective: Objective, _ from: Minimum, _ direction: [Double], _ slopes: [Double], _ fall: Double,
    _ inside: ([Double]) -> [Double]
  ) throws -> (point: [Double], value: Double)? {
    var length = 1.0
    for _ in 0..<halvingsMax {
      let point = inside(PointMath.moved(from.point, length, direction))
      let value = try objective(point)
      let promised = PointMath.dot(slopes, zip(point, from.point).map { $0 - $1 })
      if value < from.value, value <= from.value + fall * promised { return (point, value) }
      length /= 2
    }
    return nil
  }
}
