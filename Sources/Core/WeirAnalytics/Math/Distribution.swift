import CKernels
import WeirHost
import WeirTables

/// Probability distributions.
package enum Distribution: Sendable {
  case normal(mean: Double, deviation: Double)
  case uniform(lower: Double, upper: Double)
  case exponential(mean: Double)
  case weibull(shape: Double, scale: Double)
  case logistic(mean: Double, scale: Double)
  case gamma(shape: Double, scale: Double)
  case chiSquare(freedom: Double)
  case student(freedom: Double)
  case f(numerator: Double, denominator: Double)
  case beta(alpha: Double, beta: Double)
  case binomial(trials: Double, probability: Double)
  case poisson(mean: Double)
  case zipf(count: Double, exponent: Double)
}

extension Distribution {
  /// The cumulative distribution function: the probability of a value of at most `x`.
  package func cumulative(_ x: Double) -> Double {
    switch self {
    case .normal(let mean, let deviation): return 0.5 * erfc(-(x - mean) / deviation / 2.0.squareRoot())
    case .uniform(let lower, let upper): return min(max((x - lower) / (upper - lower), 0), 1)
    case .exponential(let mean): return x <= 0 ? 0 : -expm1(-x / mean)
    case .weibull(let shape, let scale): return x <= 0 ? 0 : -expm1(-pow(x / scale, shape))
    case .logistic(let mean, let scale): return 1 / (1 + exp(-(x - mean) / scale))
    case .gamma(let shape, let scale): return SpecialFunctions.gammaP(shape, x / scale)
    case .chiSquare(let freedom): return SpecialFunctions.gammaP(freedom / 2, x / 2)
    case .student(let freedom):
      let (inner, outer) = Distribution.shares(freedom, x * x)
      let tail = SpecialFunctions.beta(inner, outer, freedom / 2, 0.5) / 2
      return x > 0 ? 1 - tail : tail
    case .f(let numerator, let denominator):
      let (first, second) = Distribution.shares(numerator * x, denominator)
      return x <= 0 ? 0 : SpecialFunctions.beta(first, second, numerator / 2, denominator / 2)
    case .beta(let alpha, let beta): return SpecialFunctions.beta(x, 1 - x, alpha, beta)
    case .binomial(let trials, let probability):
      let successes = x.rounded(.down)
      if successes < 0 { return 0 }
      if successes >= trials { return 1 }
      return SpecialFunctions.beta(1 - probability, probability, trials - successes, successes + 1)
    case .poisson(let mean): return x < 0 ? 0 : SpecialFunctions.gammaQ(x.rounded(.down) + 1, mean)
    case .zipf(let count, let exponent):
      return Distribution.harmonic(min(x.rounded(.down), count), exponent) / Distribution.harmonic(count, exponent)
    }
  }

  /// The fractions of their sum that two positive numbers are.
  private static func shares(_ first: Double, _ second: Double) -> (Double, Double) {
    (1 / (1 + second / first), 1 / (1 + first / second))
  }

  /// The sum of `k^-exponent` for `k` from 1 to `count`. Behind the first terms it is that of Euler and Maclaurin,
  /// which is exact to the last digits there.
  private static func harmonic(_ count: Double, _ exponent: Double) -> Double {
    let first = 32.0
    guard count >= 1 else { return 0 }
    let head = (1...Int(min(count, first))).reduce(0) { $0 + pow(Double($1), -exponent) }
    guard count > first else { return head }
    let logarithm = log(count / first)
    let power = 1 - exponent
    let integral = pow(first, power) * (power == 0 ? logarithm : expm1(power * logarithm) / power)
    return head + integral + correction(count, exponent) - correction(first, exponent)
  }

  /// Half of the term at `x`, and the parts of its first, third and fifth derivative.
  private static func correction(_ x: Double, _ exponent: Double) -> Double {
    let s = exponent
    let third = s * (s + 1) * (s + 2)
    let series = 0.5 - s / (12 * x) + third / (720 * pow(x, 3)) - third * (s + 3) * (s + 4) / (30240 * pow(x, 5))
    return pow(x, -s) * series
  }

  /// The quantile function: the inverse of `cumulative`; NaN outside of 0 to 1.
  package func inverse(_ p: Double) -> Double { inverse(p, cumulative) }

  /// - Parameter cumulative: gives the values of the method of that name.
  @inline(__always)
  func inverse(_ p: Double, _ cumulative: (Double) -> Double) -> Double {
    guard p >= 0, p <= 1 else { return .nan }
    switch self {
    case .normal(let mean, let deviation): return mean + deviation * SpecialFunctions.inverseNormal(p)
    case .uniform(let lower, let upper): return lower + p * (upper - lower)
    case .exponential(let mean): return -mean * log1p(-p)
    case .weibull(let shape, let scale): return scale * pow(-log1p(-p), 1 / shape)
    case .logistic(let mean, let scale): return mean + scale * log(p / (1 - p))
    case .student:
      if p == 0.5 { return 0 }
      let side = SpecialFunctions.solve(max(p, 1 - p), from: 0, to: .infinity, cumulative)
      return p < 0.5 ? -side : side
    case .beta: return SpecialFunctions.solve(p, from: 0, to: 1, cumulative)
    case .gamma, .chiSquare, .f:
      return p == 1 ? .infinity : SpecialFunctions.solve(p, from: 0, to: .infinity, cumulative)
    case .binomial(let trials, _): return leastInteger(p, upTo: trials, cumulative)
    case .zipf(let count, _): return leastInteger(p, upTo: count, cumulative)
    case .poisson: return p == 1 ? .infinity : leastInteger(p, upTo: .greatestFiniteMagnitude, cumulative)
    }
  }

  /// Allows for rounding errors: a `p` that is the cumulative probability of an integer has to give this integer.
  static func reachable(_ p: Double) -> Double { p - 1e-14 }

  /// The least integer whose cumulative probability reaches `p`, by doubling and halving.
  @inline(__always)
  private func leastInteger(_ p: Double, upTo most: Double, _ cumulative: (Double) -> Double) -> Double {
    let target = Distribution.reachable(p)
    if cumulative(0) >= target { return 0 }
    var (low, high) = (0.0, 1.0)
    while high < most, cumulative(high) < target, high < 1024 || !StopFlag.isRaised { (low, high) = (high, high * 2) }
    high = min(high, most)
    while high - low > 1 {
      let middle = ((low + high) / 2).rounded(.down)
      // Beyond 2^53 there are numbers without one between them.
      guard middle > low, middle < high, high < 1024 || !StopFlag.isRaised else { break }
      if cumulative(middle) < target { low = middle } else { high = middle }
    }
    return high
  }

  /// The probability density at `x`; for a discrete distribution the probability of `x`.
  package func density(_ x: Double) -> Double {
    switch self {
    case .normal(let mean, let deviation):
      let z = (x - mean) / deviation
      return exp(-z * z / 2) / (deviation * (2 * Double.pi).squareRoot())
    case .uniform(let lower, let upper): return x >= lower && x <= upper ? 1 / (upper - lower) : 0
    case .exponential(let mean): return x < 0 ? 0 : exp(-x / mean) / mean
    case .weibull(let shape, let scale):
      return x < 0 ? 0 : shape / scale * pow(x / scale, shape - 1) * exp(-pow(x / scale, shape))
    case .logistic(let mean, let scale):
      let e = exp(-abs(x - mean) / scale)
      return e / (scale * (1 + e) * (1 + e))
    case .gamma(let shape, let scale):
      if x == 0 { return shape < 1 ? .infinity : shape == 1 ? 1 / scale : 0 }
      return x < 0 ? 0 : SpecialFunctions.gammaFactor(shape, x / scale) / x
    case .chiSquare(let freedom): return Distribution.gamma(shape: freedom / 2, scale: 2).density(x)
    case .student(let freedom):
      // The density is flat around 0, where this formula would divide by zero.
      let distance = max(abs(x), 1e-12)
      let (inner, outer) = Distribution.shares(freedom, distance * distance)
      return SpecialFunctions.betaFactor(inner, outer, freedom / 2, 0.5) / distance
    case .f(let n, let d):
      let (first, second) = Distribution.shares(n * x, d)
      return x > 0 ? SpecialFunctions.betaFactor(first, second, n / 2, d / 2) / x : 0
    case .beta(let a, let b): return x > 0 && x < 1 ? SpecialFunctions.betaFactor(x, 1 - x, a, b) / (x * (1 - x)) : 0
    case .binomial, .poisson, .zipf: return x == x.rounded() ? cumulative(x) - cumulative(x - 1) : 0
    }
  }

  /// The probability that Kolmogorov's statistic exceeds `x`.
  package static func kolmogorovTail(_ x: Double) -> Double {
    if x <= 0 { return 1 }
    if x < 1.18 {
      var sum = 0.0
      // Later terms are below the last digit, here and in the other series.
      for odd in stride(from: 1.0, through: 5, by: 2) { sum += exp(-odd * odd * Double.pi * Double.pi / (8 * x * x)) }
      return 1 - (2 * Double.pi).squareRoot() / x * sum
    }
    // The terms are the powers 1, 4, 9 and 16 of the first.
    let first = exp(-2 * x * x)
    let fourth = (first * first) * (first * first)
    let eighth = fourth * fourth
    return 2 * (first - fourth + eighth * first - eighth * eighth)
  }
}
