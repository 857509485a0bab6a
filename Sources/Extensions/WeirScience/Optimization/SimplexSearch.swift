import WeirAnalytics
import WeirTables

/// Minimisation without derivatives by the Nelder–Mead method.
///
/// - Source: Nelder and Mead, "A simplex method for function minimization" (1965).
package enum SimplexSearch {
  private typealias Corner = (point: [Double], value: Double)

  /// - Parameters:
  ///   - pointTolerance, valueTolerance: stops when all corners, and their values, are this close to the best one.
  ///   - callsMax: the maximum number of calls of the function; more end the search with `.tooManyRounds`.
  package static func minimum(
    _ objective: Objective, from start: [Double], pointTolerance: Double, valueTolerance: Double, roundsMax: Int,
    callsMax: Int
  ) throws -> Minimum {
    var corners: [Corner] = [(start, try objective(start))]
    for index in start.indices {
      var point = start
      point[index] = point[index] != 0 ? point[index] * 1.05 : 0.00025
      corners.append((point, try objective(point)))
    }
    sort(&corners)
    var rounds = 1
    while objective.calls < callsMax, rounds < roundsMax, !isSmall(corners, pointTolerance, valueTolerance) {
      try move(&corners, objective)
      sort(&corners)
      rounds += 1
    }
    var result = Minimum(point: corners[0].point, value: corners[0].value, rounds: rounds)
    if objective.calls >= callsMax || rounds >= roundsMax { result.end = .tooManyRounds }
    return result
  }

  /// Equal values keep their order.
  private static func sort(_ corners: inout [Corner]) {
    corners = corners.enumerated().sorted { ($0.element.value, $0.offset) < ($1.element.value, $1.offset) }.map(
      \.element)
  }

  private static func isSmall(_ corners: [Corner], _ pointTolerance: Double, _ valueTolerance: Double) -> Bool {
    let best = corners[0]
    return corners.dropFirst().allSatisfy { corner in
      abs(corner.value - best.value) <= valueTolerance
        && zip(corner.point, best.point).allSatisfy { abs($0 - $1) <= pointTolerance }
    }
  }

  /// Replaces the worst corner by one on the other side of the others, farther out or closer to them; else draws all
  /// towards the best.
  private static func move(_ corners: inout [Corner], _ objective: Objective) throws {
    let last = corners.count - 1
    let worst = corners[last]
    let centre = worst.point.indices.map { index in corners.dropLast().reduce(0) { $0 + $1.point[index] } / Double(last)
    }
    let corner = { (times: Double) throws -> Corner in
      let point = zip(centre, worst.point).map { (1 + times) * $0 - times * $1 }
      return (point, try objective(point))
    }
    let reflected = try corner(1)
    if reflected.value < corners[0].value {
      let expanded = try corner(2)
      corners[last] = expanded.value < reflected.value ? expanded : reflected
      return
    }
    if reflected.value < corners[last - 1].value {
      corners[last] = reflected
      return
    }
    let isOutside = reflected.value < worst.value
    let contracted = try corner(isOutside ? 0.5 : -0.5)
    if isOutside ? contracted.value <= reflected.value : contracted.value < worst.value {
      corners[last] = contracted
      return
    }
    for index in 1...last {
      let point = zip(corners[0].point, corners[index].point).map { $0 + 0.5 * ($1 - $0) }
      corners[index] = (point, try objective(point))
    }
  }
}
