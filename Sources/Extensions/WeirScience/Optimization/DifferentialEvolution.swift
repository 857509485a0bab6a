import WeirAnalytics
import WeirHost
import WeirTables

/// Global minimisation between bounds by differential evolution.
///
/// - Source: Storn and Price, "Differential Evolution" (1997): best/1/bin.
package enum DifferentialEvolution {
  package struct Settings: Sendable {
    package var roundsMax = 1000
    /// The population size per variable.
    package var populationFactor = 15
    /// The range of the mutation factor, drawn for each round.
    package var mutation = 0.5...1.0
    /// The crossover probability.
    package var recombination = 0.7
    package var relativeTolerance = 0.01
    package var absoluteTolerance = 0.0

    package init() {}
  }

  package static func minimum(
    _ objective: Objective, bounds: [ClosedRange<Double>], start: [Double]?, _ settings: Settings,
    _ random: inout SeededRandom
  ) throws -> Minimum {
    let freeCount = bounds.count { $0.lowerBound < $0.upperBound }
    // Each point is an array of its own, with a header and room to grow.
    try BufferPool.checkRoom(
      rows: settings.populationFactor, columns: freeCount, bytesEach: 16 * bounds.count + 64)
    let count = max(settings.populationFactor * freeCount, 5)
    var points = try population(count, bounds, &random)
    if let start { points[0] = start }
    var values = try points.map { try objective($0) }
    var result = Minimum(point: [], value: 0)
    result.end = .tooManyRounds
    while result.rounds < settings.roundsMax {
      result.rounds += 1
      let weight =
        settings.mutation.lowerBound + (settings.mutation.upperBound - settings.mutation.lowerBound) * random.nextUnit()
      for index in points.indices {
        let best = values.indices.min { values[$0] < values[$1] } ?? 0
        let trial = trial(points, index, best, weight, settings.recombination, bounds, &random)
        let value = try objective(trial)
        if value <= values[index] { (points[index], values[index]) = (trial, value) }
      }
      if hasConverged(values, settings) {
        result.end = .converged
        break
      }
    }
    let best = values.indices.min { values[$0] < values[$1] } ?? 0
    (result.point, result.value) = (points[best], values[best])
    return result
  }

  /// The same, refined by a gradient method at the end.
  package static func polished(
    _ objective: Objective, bounds: [ClosedRange<Double>], start: [Double]?, _ settings: Settings,
    _ random: inout SeededRandom, polishes: Bool
  ) throws -> Minimum {
    var found = try minimum(objective, bounds: bounds, start: start, settings, &random)
    guard polishes else { return found }
    let polished = try QuasiNewton.minimum(
      objective, from: found.point, bounds: bounds, valueTolerance: 1e7 * .ulpOfOne, callsMax: objective.calls + 15_000,
      QuasiNewton.Settings(roundsMax: 15_000))
    if polished.value < found.value { (found.point, found.value) = (polished.point, polished.value) }
    return found
  }

  /// Points whose variables each lie in another part of their range.
  private static func population(
    _ count: Int, _ bounds: [ClosedRange<Double>], _ random: inout SeededRandom
  )
    throws -> [[Double]]
  {
    var points = [[Double]](repeating: [], count: count)
    for bound in bounds {
      var parts = Array(0..<count)
      // These are the draws of `shuffle(using:)`, which cannot be stopped.
      for index in 0..<count - 1 {
        try Interruption.check(atRow: index)
        parts.swapAt(index, index + Int.random(in: 0..<count - index, using: &random))
      }
      for index in points.indices {
        try Interruption.check(atRow: index)
        points[index].append(
          bound.lowerBound + (bound.upperBound - bound.lowerBound) * (Double(parts[index]) + random.nextUnit())
            / Double(count))
      }
    }
    return points
  }

  private static func trial(
    _ points: [[Double]], _ index: Int, _ best: Int, _ weight: Double, _ recombination: Double,
    _ bounds: [ClosedRange<Double>], _ random: inout SeededRandom
  ) -> [Double] {
    var (first, second) = (index, index)
    while first == index { first = Int(random.next(below: UInt64(points.count))) }
    while second == index || second == first { second = Int(random.next(below: UInt64(points.count))) }
    let certain = Int(random.next(below: UInt64(bounds.count)))
    return bounds.indices.map { variable in
      guard random.nextUnit() < recombination || variable == certain else { return points[index][variable] }
      let value = points[best][variable] + weight * (points[first][variable] - points[second][variable])
      let bound = bounds[variable]
      return bound.contains(value)
        ? value : bound.lowerBound + (bound.upperBound - bound.lowerBound) * random.nextUnit()
    }
  }

  private static func hasConverged(_ values: [Double], _ settings: Settings) -> Bool {
    guard values.allSatisfy(\.isFinite) else { return false }
    let mean = values.reduce(0, +) / Double(values.count)
    let deviation = (values.reduce(0) { $0 + ($1 - mean) * ($1 - mean) } / Double(values.count)).squareRoot()
    return deviation <= settings.absoluteTolerance + settings.relativeTolerance * abs(mean)
  }
}
