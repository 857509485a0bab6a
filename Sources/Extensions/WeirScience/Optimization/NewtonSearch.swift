import WeirAnalytics
import WeirTables

/// Minimisation by the truncated Newton method: each step is solved by conjugate gradients.
///
/// - Source: Nocedal and Wright, "Numerical Optimization", algorithm 7.1.
package enum NewtonSearch {
  /// - Parameter stepTolerance: stops when the mean change of a variable is below it.
  package static func minimum(
    _ objective: Objective, from start: [Double], stepTolerance: Double, roundsMax: Int, fall: Double, flatness: Double,
    hessian: ([Double]) throws -> DenseMatrix
  ) throws -> Minimum {
    var result = Minimum(point: start, value: try objective(start))
    result.slopes = try objective.slopes(start, value: result.value)
    while true {
      guard result.rounds < roundsMax else {
        result.end = .tooManyRounds
        break
      }
      let direction = direction(try hessian(result.point), result.slopes)
      let slope = PointMath.dot(direction, result.slopes)
      let search = LineSearch(
        objective: objective, start: result.point, value: result.value, direction: direction, slope: slope, fall: fall,
        flatness: flatness)
      guard slope < 0, let step = try search.step(from: 1) else {
        // At a flat point there is no way down.
        if result.slopes.reduce(0, { $0 + abs($1) }) > 1e-6 { result.end = .noProgress }
        break
      }
      let change = zip(step.point, result.point).reduce(0) { $0 + abs($1.0 - $1.1) }
      (result.point, result.value, result.slopes) = (step.point, step.value, step.slopes)
      result.rounds += 1
      if change <= stepTolerance * Double(start.count) { break }
    }
    if result.point.contains(where: \.isNaN) || !result.value.isFinite { result.end = .null }
    return result
  }

  private static func direction(_ hessian: DenseMatrix, _ slopes: [Double]) -> [Double] {
    let size = slopes.reduce(0) { $0 + abs($1) }
    let enough = min(0.5, size.squareRoot()) * size
    var step = [Double](repeating: 0, count: slopes.count)
    var residuals = slopes
    var search = slopes.map { -$0 }
    var square = PointMath.dot(residuals, residuals)
    for round in 0..<(20 * slopes.count) where residuals.reduce(0, { $0 + abs($1) }) > enough {
      let bent = PointMath.product(hessian, search)
      let curvature = PointMath.dot(search, bent)
      // Where the function does not bend upwards, the way so far counts, or plain descent.
      guard curvature > 0 else { return round > 0 ? step : search }
      let length = square / curvature
      step = PointMath.moved(step, length, search)
      residuals = PointMath.moved(residuals, length, bent)
      let next = PointMath.dot(residuals, residuals)
      search = zip(residuals, search).map { next / square * $1 - $0 }
      square = next
    }
    return step
  }
}
