import WeirAnalytics
import WeirTables

/// A step along a line that makes a function fall enough, and its slope flat enough.
///
/// - Source: Nocedal and Wright, "Numerical Optimization", algorithms 3.5 and 3.6.
struct LineSearch {
  struct Step {
    let length: Double
    let point: [Double]
    let value: Double
    let slopes: [Double]
  }

  private struct Trial {
    var length: Double
    var value: Double
    /// Along the line.
    var slope: Double
  }

  let objective: Objective
  let start: [Double]
  let value: Double
  let direction: [Double]
  /// Along the line, at its start.
  let slope: Double
  /// The minimum decrease of the value, as a share of the decrease that the slope predicts (Armijo).
  let fall: Double
  /// Which share of the slope at the start may be left.
  let flatness: Double

  private static let trialsMax = 30

  /// - Returns: nil when there is no such step, as where rounding hides the slope.
  func step(from first: Double) throws -> Step? {
    guard slope < 0 else { return nil }
    var before = Trial(length: 0, value: value, slope: slope)
    var length = first
    for trial in 0..<LineSearch.trialsMax {
      let point = PointMath.moved(start, length, direction)
      let next = try objective(point)
      if next > value + fall * length * slope || trial > 0 && next >= before.value {
        return try zoom(before, Trial(length: length, value: next, slope: .nan))
      }
      let slopes = try objective.slopes(point, value: next)
      let own = PointMath.dot(slopes, direction)
      if abs(own) <= -flatness * slope { return Step(length: length, point: point, value: next, slopes: slopes) }
      let here = Trial(length: length, value: next, slope: own)
      if own >= 0 { return try zoom(here, before) }
      before = here
      length *= 2
    }
    return nil
  }

  /// A step between two, of which `low` has the smaller value.
  private func zoom(_ low: Trial, _ high: Trial) throws -> Step? {
    var (low, high) = (low, high)
    for _ in 0..<LineSearch.trialsMax {
      let length = LineSearch.between(low, high)
      guard length != low.length, length != high.length else { return nil }
      let point = PointMath.moved(start, length, direction)
      let next = try objective(point)
      if next > value + fall * length * slope || next >= low.value {
        high = Trial(length: length, value: next, slope: .nan)
        continue
      }
      let slopes = try objective.slopes(point, value: next)
      let own = PointMath.dot(slopes, direction)
      if abs(own) <= -flatness * slope { return Step(length: length, point: point, value: next, slopes: slopes) }
      if own * (high.length - low.length) >= 0 { high = low }
      low = Trial(length: length, value: next, slope: own)
    }
    return nil
  }

  /// The lowest point of the parabola through both, where it is not too close to an end; else the middle.
  private static func between(_ low: Trial, _ high: Trial) -> Double {
    let width = high.length - low.length
    let bend = (high.value - low.value - low.slope * width) / (width * width)
    let guess = low.length - low.slope / (2 * bend)
    let (first, last) = (min(low.length, high.length), max(low.length, high.length))
    let margin = 0.1 * (last - first)
    return bend > 0 && guess > first + margin && guess < last - margin ? guess : (low.length + high.length) / 2
  }
}
