import CKernels
import WeirHost
import WeirTables

/// The incomplete gamma and beta functions and their inverses.
///
/// - Source: Abramowitz and Stegun, "Handbook of Mathematical Functions", chapters 6 and 26; Lentz's method for the
///   continued fractions; Catherine Loader, "Fast and Accurate Computation of Binomial Probabilities", for large
///   parameters.
package enum SpecialFunctions {
  private static let epsilon = 1e-16
  private static let tiny = 1e-300
  /// A series or fraction that has not converged after so many steps gives NaN.
  private static let stepsMax = 100_000
  /// From this shape on, `saddlePoint` replaces series and fractions, whose steps grow with its square root.
  private static let largeShape = 1e6

  /// The logarithm of the gamma function of a positive number.
  package static func logGamma(_ x: Double) -> Double {
    var sign: Int32 = 0
    return lgamma_r(x, &sign)
  }

  /// P(a, x), the lower incomplete gamma function divided by the complete one.
  package static func gammaP(_ a: Double, _ x: Double) -> Double {
    if x <= 0 { return 0 }
    if x.isInfinite { return 1 }
    if a >= largeShape { return saddlePoint(x - a, deviance(a, x, x - a), variance: a, skew: 1) }
    return x < a + 1 ? gammaSeries(a, x) : 1 - gammaFraction(a, x)
  }

  /// `1 - P(a, x)`, exact also where `P` is nearly 1.
  package static func gammaQ(_ a: Double, _ x: Double) -> Double {
    if x <= 0 { return 1 }
    if x.isInfinite { return 0 }
    if a >= largeShape { return saddlePoint(a - x, deviance(a, x, x - a), variance: a, skew: -1) }
    return x < a + 1 ? 1 - gammaSeries(a, x) : gammaFraction(a, x)
  }

  /// `x^a e^-x / Γ(a)`.
  static func gammaFactor(_ a: Double, _ x: Double) -> Double { exp(logGammaFactor(a, x, x - a)) }

  /// - Parameter excess: `x - a`, which the caller may know more exactly than `x`.
  private static func logGammaFactor(_ a: Double, _ x: Double, _ excess: Double) -> Double {
    guard a >= 30 else { return a * log(x) - x - logGammaOfSmall(a) }
    let stirlingError = polynomial(1 / (a * a), [-1.0 / 1680, 1.0 / 1260, -1.0 / 360, 1.0 / 12]) / a
    return log(a / (2 * Double.pi)) / 2 - stirlingError - deviance(a, x, excess)
  }

  /// `logGamma` below 30. Degrees of freedom lead to multiples of a half, which are computed once.
  private static func logGammaOfSmall(_ a: Double) -> Double {
    guard a > 0, let halves = Int(exactly: 2 * a) else { return logGamma(a) }
    return logGammaOfHalves[halves - 1]
  }

  private static let logGammaOfHalves = (1..<60).map { logGamma(Double($0) / 2) }

  /// `x - a - a log(x / a)`, without cancellation where `x` is near `a`.
  private static func deviance(_ a: Double, _ x: Double, _ excess: Double) -> Double {
    let ratio = excess / a / (2 + excess / a)
    guard abs(ratio) < 0.1 else { return excess - a * log(x / a) }
    var sum = 0.0
    for odd in stride(from: 19.0, through: 3, by: -2) { sum = (sum + 1 / odd) * ratio * ratio }
    return ratio * (excess - a * (2 * sum))
  }

  /// The cumulative probability at `excess` above the mean of a nearly normal distribution; the error is below 1e-11.
  /// - Source: Lugannani and Rice, "Saddle point approximation for the distribution of the sum of independent random
  ///   variables".
  private static func saddlePoint(_ excess: Double, _ deviance: Double, variance: Double, skew: Double) -> Double {
    let root = Double(signOf: excess, magnitudeOf: (2 * deviance).squareRoot())
    let deviation = variance.squareRoot()
    let correction = abs(root) < 1e-4 ? skew / (3 * deviation) : 1 / root - deviation / excess
    return max(erfc(-root / 2.0.squareRoot()) / 2 + exp(-deviance) / (2 * Double.pi).squareRoot() * correction, 0)
  }

  private static func gammaSeries(_ a: Double, _ x: Double) -> Double {
    var term = 1 / a
    var sum = term
    var n = a
    for _ in 0..<stepsMax {
      n += 1
      term *= x / n
      sum += term
      if abs(term) < abs(sum) * epsilon { return sum * gammaFactor(a, x) }
    }
    return .nan
  }

  private static func gammaFraction(_ a: Double, _ x: Double) -> Double {
    guard gammaFactor(a, x) > 0 else { return 0 }
    var b = x + 1 - a
    var c = 1 / tiny
    var d = 1 / b
    var h = d
    for i in 1...stepsMax {
      let factor = -Double(i) * (Double(i) - a)
      b += 2
      d = nonzero(factor * d + b)
      c = nonzero(b + factor / c)
      d = 1 / d
      let delta = d * c
      h *= delta
      if abs(delta - 1) <= Double.ulpOfOne { return gammaFactor(a, x) * h }
    }
    return .nan
  }

  private static func nonzero(_ value: Double) -> Double { abs(value) < tiny ? tiny : value }

  /// I_x(a, b), the regularised incomplete beta function.
  /// - Parameter y: `1 - x`, which keeps the digits that an `x` near 1 has lost.
  static func beta(_ x: Double, _ y: Double, _ a: Double, _ b: Double) -> Double {
    if x <= 0 { return 0 }
    if y <= 0 { return 1 }
    if min(a, b) >= largeShape {
      let (sum, excess) = (a + b, b * x - a * y)
      let total = deviance(a, sum * x, excess) + deviance(b, sum * y, -excess)
      return saddlePoint(excess, total, variance: a / sum * b, skew: (b - a) / sum)
    }
    return (b + 1) * x < (a + 1) * y ? betaFraction(x, y, a, b) : 1 - betaFraction(y, x, b, a)
  }

  /// `x^a y^b / B(a, b)` for `y = 1 - x`.
  static func betaFactor(_ x: Double, _ y: Double, _ a: Double, _ b: Double) -> Double {
    let (sum, excess) = (a + b, b * x - a * y)
    return exp(logGammaFactor(a, sum * x, excess) + logGammaFactor(b, sum * y, -excess) - logGammaFactor(sum, sum, 0))
  }

  /// - Source: DiDonato and Morris, "Significant digit computation of the incomplete beta function ratios", BFRAC.
  private static func betaFraction(_ x: Double, _ y: Double, _ a: Double, _ b: Double) -> Double {
    let factor = betaFactor(x, y, a, b)
    guard factor != 0 else { return 0 }
    let shift = a * y - b * x + 1
    var h = nonzero(a / (a + 1) * shift)
    var (c, d) = (h, 0.0)
    for i in 1...stepsMax {
      let m = Double(i)
      let width = a + (2 * m - 1)
      let part = m * ((b - m) * x)
      let numerator = (a + (m - 1)) / width * ((a + b + (m - 1)) * x / width) * part
      let denominator = m + part / width + (a + m) / (width + 2) * (shift + m * (1 + y))
      d = 1 / nonzero(denominator + numerator * d)
      c = nonzero(denominator + numerator / c)
      h *= d * c
      if abs(d * c - 1) <= Double.ulpOfOne { return factor / h }
    }
    return .nan
  }

  /// Solves `function(x) = target` for an ascending function by bisection in `low...high`; `high` may be infinite.
  /// After an interruption the result is inexact.
  package static func solve(
    _ target: Double, from low: Double, to high: Double, _ function: (Double) -> Double
  ) -> Double {
    var (low, high) = (low, high)
    if high.isInfinite {
      high = max(1, low * 2)
      while function(high) < target, high < 1e300 { high *= 2 }
    }
    for _ in 0..<2000 {
      let middle = low + (high - low) / 2
      if middle <= low || middle >= high || StopFlag.isRaised { break }
      if function(middle) < target { low = middle } else { high = middle }
    }
    return low + (high - low) / 2
  }

  /// The quantile function of the standard normal distribution.
  ///
  /// - Source: Peter Acklam's rational approximation, refined by one step of Halley's method.
  package static func inverseNormal(_ p: Double) -> Double {
    guard p > 0, p < 1 else { return p == 0 ? -.infinity : p == 1 ? .infinity : .nan }
    let x = normalEstimate(p)
    let error = 0.5 * erfc(-x / 2.0.squareRoot()) - p
    let step = error * (2 * Double.pi).squareRoot() * exp(x * x / 2)
    return x - step / (1 + x * step / 2)
  }

  private static func normalEstimate(_ p: Double) -> Double {
    if p < 0.02425 { return tailEstimate((-2 * log(p)).squareRoot()) }
    if p > 1 - 0.02425 { return -tailEstimate((-2 * log1p(-p)).squareRoot()) }
    let q = p - 0.5
    let r = q * q
    let upper = polynomial(
      r,
      [
        -3.969683028665376e+01, 2.209460984245205e+02, -2.759285104469687e+02, 1.383577518672690e+02,
        -3.066479806614716e+01, 2.506628277459239e+00,
      ])
    let lower = polynomial(
      r,
      [
        -5.447609879822406e+01, 1.615858368580409e+02, -1.556989798598866e+02, 6.680131188771972e+01,
        -1.328068155288572e+01, 1,
      ])
    return upper * q / lower
  }

  private static func tailEstimate(_ q: Double) -> Double {
    polynomial(
      q,
      [
        -7.784894002430293e-03, -3.223964580411365e-01, -2.400758277161838e+00, -2.549732539343734e+00,
        4.374664141464968e+00, 2.938163982698783e+00,
      ])
      / polynomial(q, [7.784695709041462e-03, 3.224671290700398e-01, 2.445134137142996e+00, 3.754408661907416e+00, 1])
  }

  /// Coefficients from the highest power down.
  private static func polynomial(_ x: Double, _ coefficients: [Double]) -> Double {
    coefficients.reduce(0) { $0 * x + $1 }
  }
}
