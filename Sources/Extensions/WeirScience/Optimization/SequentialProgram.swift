import WeirAnalytics
import WeirTables

/// Minimisation under non-linear constraints by sequential quadratic programming.
///
/// - Source: Nocedal and Wright, "Numerical Optimization", algorithm 18.3.
package struct SequentialProgram {
  /// Functions that have to be zero, or not negative.
  package struct Constraint {
    package var isEquality: Bool
    package var values: ([Double]) throws -> [Double]
    /// The Jacobian matrix, a row per function; nil to use finite differences.
    package var slopes: (([Double]) throws -> DenseMatrix)?

    package init(
      isEquality: Bool, slopes: (([Double]) throws -> DenseMatrix)?, values: @escaping ([Double]) throws -> [Double]
    ) {
      (self.isEquality, self.slopes, self.values) = (isEquality, slopes, values)
    }
  }

  private let objective: Objective
  private let constraints: [Constraint]
  private let bounds: [ClosedRange<Double>]
  private let step: Double
  /// How much a broken constraint costs.
  private var price = 1.0

  package static func minimum(
    _ objective: Objective, from start: [Double], _ constraints: [Constraint], bounds: [ClosedRange<Double>],
    tolerance: Double, step: Double, roundsMax: Int
  ) throws -> Minimum {
    var program = SequentialProgram(objective: objective, constraints: constraints, bounds: bounds, step: step)
    return try program.run(zip(start, bounds).map { min(max($0, $1.lowerBound), $1.upperBound) }, tolerance, roundsMax)
  }

  private mutating func run(_ start: [Double], _ tolerance: Double, _ roundsMax: Int) throws -> Minimum {
    var result = Minimum(point: start, value: try objective(start))
    result.slopes = try objective.slopes(start, value: result.value)
    try DenseMatrix.checkRoom(start.count, start.count, copies: 3)
    var hessian = DenseMatrix.identity(start.count)
    while true {
      guard result.rounds < roundsMax else {
        result.end = .tooManyRounds
        break
      }
      let lines = try lines(at: result.point)
      let direction = try QuadraticProgram.minimum(hessian, result.slopes, lines + boundLines(result.point)).point
      let multipliers = multipliers(
        lines, direction, zip(PointMath.product(hessian, direction), result.slopes).map { $0 + $1 })
      price = max(price, 2 * (multipliers.map { abs($0) }.max() ?? 0))
      let (point, value) = try stepped(result, direction)
      let slopes = try objective.slopes(point, value: value)
      let moves = zip(point, result.point).map { $0 - $1 }
      let changes = zip(
        try lagrangian(slopes, point, multipliers), try lagrangian(result.slopes, result.point, multipliers)
      ).map { $0 - $1 }
      SequentialProgram.update(&hessian, moves, changes)
      let isFlat = abs(value - result.value) < tolerance || PointMath.length(moves) < tolerance
      let isDone = try isFlat && broken(point) < tolerance
      (result.point, result.value, result.slopes) = (point, value, slopes)
      result.rounds += 1
      if isDone { break }
    }
    return result
  }

  // MARK: Constraints

  /// The constraints as straight lines at a point, for a step from there.
  private func lines(at point: [Double]) throws -> [QuadraticProgram.Constraint] {
    try constraints.flatMap { constraint in
      let values = try constraint.values(point)
      let slopes = try slopes(constraint, point, values)
      return values.indices.map { row in
        QuadraticProgram.Constraint(
          normal: (0..<point.count).map { slopes[row, $0] }, bound: -values[row], isEquality: constraint.isEquality)
      }
    }
  }

  private func slopes(_ constraint: Constraint, _ point: [Double], _ values: [Double]) throws -> DenseMatrix {
    if let slopes = constraint.slopes {
      let result = try slopes(point)
      guard result.rows == values.count, result.columns == point.count else {
        throw KernelError.shape("a constraint of \(values.count) values needs as many slopes for each variable")
      }
      return result
    }
    var result = DenseMatrix(zeros: values.count, point.count)
    for column in point.indices {
      var next = point
      next[column] += step
      let moved = try constraint.values(next)
      guard moved.count == values.count else { throw SequentialProgram.unsteady }
      for row in values.indices { result[row, column] = (moved[row] - values[row]) / step }
    }
    return result
  }

  private static var unsteady: KernelError { .shape("a constraint must always give as many values") }

  private func boundLines(_ point: [Double]) -> [QuadraticProgram.Constraint] {
    bounds.indices.flatMap { index -> [QuadraticProgram.Constraint] in
      let sides = [(1.0, bounds[index].lowerBound), (-1.0, bounds[index].upperBound)].filter { $0.1.isFinite }
      return sides.map { sign, bound in
        QuadraticProgram.Constraint(
          normal: point.indices.map { $0 == index ? sign : 0 }, bound: sign * (bound - point[index]), isEquality: false)
      }
    }
  }

  /// By how much the constraints are broken in all.
  private func broken(_ point: [Double]) throws -> Double {
    try constraints.reduce(0) { sum, constraint in
      try constraint.values(point).reduce(sum) { $0 + (constraint.isEquality ? abs($1) : max(-$1, 0)) }
    }
  }

  /// What each constraint that holds the step back pulls with: the least squares for the slopes that are left.
  private func multipliers(
    _ lines: [QuadraticProgram.Constraint], _ direction: [Double], _ slopes: [Double]
  )
    -> [Double]
  {
    let active = lines.indices.filter {
      lines[$0].isEquality || abs(PointMath.dot(lines[$0].normal, direction) - lines[$0].bound) < 1e-8
    }
    var result = [Double](repeating: 0, count: lines.count)
    guard !active.isEmpty else { return result }
    let normals = DenseMatrix(rows: slopes.count, columns: active.count, values: active.flatMap { lines[$0].normal })
    for (place, value) in PointMath.product(MatrixFunctions.pseudoInverse(normals), slopes).enumerated() {
      result[active[place]] = value
    }
    return result
  }

  /// The slopes of the function less those of the constraints, times what these pull with.
  private func lagrangian(_ slopes: [Double], _ point: [Double], _ multipliers: [Double]) throws -> [Double] {
    let lines = try lines(at: point)
    guard lines.count == multipliers.count else { throw SequentialProgram.unsteady }
    return zip(lines, multipliers).reduce(slopes) { $1.1 == 0 ? $0 : PointMath.moved($0, -$1.1, $1.0.normal) }
  }

  // MARK: Steps

  private static let halvingsMax = 40

  /// How much of the fall that the slopes promise a step must have (Armijo). With none a step to the other side of a
  /// valley, equally high, would look like the end of the search.
  private static let fallMin = 1e-4

  /// The step, halved until the value and the price of broken constraints fall far enough together.
  private func stepped(_ from: Minimum, _ direction: [Double]) throws -> ([Double], Double) {
    let penalty = price * (try broken(from.point))
    let start = from.value + penalty
    let promise = min(0, PointMath.dot(from.slopes, direction) - penalty)
    var length = 1.0
    for _ in 0..<SequentialProgram.halvingsMax {
      let point = PointMath.moved(from.point, length, direction)
      let value = try objective(point)
      if value + price * (try broken(point)) <= start + SequentialProgram.fallMin * length * promise {
        return (point, value)
      }
      length /= 2
    }
    return (from.point, from.value)
  }

  /// Damped after Powell, so that the estimate stays positive definite.
  private static func update(_ hessian: inout DenseMatrix, _ moves: [Double], _ changes: [Double]) {
    let bent = PointMath.product(hessian, moves)
    let curvature = PointMath.dot(moves, bent)
    guard curvature > 1e-300 else { return }
    let product = PointMath.dot(moves, changes)
    let share = product >= 0.2 * curvature ? 1 : 0.8 * curvature / (curvature - product)
    let mixed = zip(changes, bent).map { share * $0 + (1 - share) * $1 }
    let mixedProduct = PointMath.dot(moves, mixed)
    for column in moves.indices {
      for row in moves.indices {
        hessian[row, column] += mixed[row] * mixed[column] / mixedProduct - bent[row] * bent[column] / curvature
      }
    }
  }
}
