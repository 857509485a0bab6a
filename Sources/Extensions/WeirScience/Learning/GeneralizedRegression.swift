import CKernels
import WeirAnalytics
import WeirTables

/// A generalised linear model.
///
/// - Source: McCullagh and Nelder, "Generalized Linear Models" (1989): iteratively reweighted least squares.
package struct GeneralizedRegression: Sendable {
  package enum Family: String, Sendable, CaseIterable {
    case gaussian, poisson, gamma, inverseGaussian, binomial

    /// The supported link functions; the first is the default.
    package var links: [Link] {
      switch self {
      case .gaussian: [.identity, .inverse, .log]
      case .poisson: [.log, .sqrt, .identity]
      case .gamma: [.inverse, .identity, .log]
      case .inverseGaussian: [.inverseOfSquare, .inverse, .identity, .log]
      case .binomial: [.logit, .probit]
      }
    }

    package func accepts(_ value: Double) -> Bool {
      switch self {
      case .gaussian: true
      case .poisson: value >= 0 && value == value.rounded()
      case .gamma, .inverseGaussian: value > 0
      case .binomial: value == 0 || value == 1
      }
    }

    func variance(_ mean: Double) -> Double {
      switch self {
      case .gaussian: 1
      case .poisson: mean
      case .gamma: mean * mean
      case .inverseGaussian: mean * mean * mean
      case .binomial: mean * (1 - mean)
      }
    }

    func deviance(_ value: Double, _ mean: Double) -> Double {
      switch self {
      case .gaussian: (value - mean) * (value - mean)
      case .poisson: 2 * ((value > 0 ? value * CKernels.log(value / mean) : 0) - (value - mean))
      case .gamma: 2 * (-CKernels.log(value / mean) + (value - mean) / mean)
      case .inverseGaussian: (value - mean) * (value - mean) / (value * mean * mean)
      case .binomial: -2 * CKernels.log(value > 0 ? mean : 1 - mean)
      }
    }

    /// The initial mean, within the range of the family.
    func start(_ value: Double, average: Double) -> Double {
      switch self {
      case .gaussian: value
      case .binomial: (value + 0.5) / 2
      case .poisson, .gamma, .inverseGaussian: (value + average) / 2
      }
    }

    /// Whether the variance follows from the mean.
    var hasFixedDispersion: Bool { self == .poisson || self == .binomial }
  }

  package enum Link: String, Sendable {
    case identity, inverse, log, sqrt, inverseOfSquare, logit, probit

    package func callAsFunction(_ mean: Double) -> Double {
      switch self {
      case .identity: mean
      case .inverse: 1 / mean
      case .log: CKernels.log(mean)
      case .sqrt: mean.squareRoot()
      case .inverseOfSquare: 1 / (mean * mean)
      case .logit: CKernels.log(mean / (1 - mean))
      case .probit: Distribution.normal(mean: 0, deviation: 1).inverse(mean)
      }
    }

    package func mean(_ value: Double) -> Double {
      switch self {
      case .identity: value
      case .inverse: 1 / value
      case .log: exp(value)
      case .sqrt: value * value
      case .inverseOfSquare: 1 / value.squareRoot()
      case .logit: 1 / (1 + exp(-value))
      case .probit: Distribution.normal(mean: 0, deviation: 1).cumulative(value)
      }
    }

    /// Of the link by the mean.
    func slope(_ mean: Double) -> Double {
      switch self {
      case .identity: 1
      case .inverse: -1 / (mean * mean)
      case .log: 1 / mean
      case .sqrt: 0.5 / mean.squareRoot()
      case .inverseOfSquare: -2 / (mean * mean * mean)
      case .logit: 1 / (mean * (1 - mean))
      case .probit:
        (2 * Double.pi).squareRoot() * exp(pow(self(mean), 2) / 2)
      }
    }
  }

  /// One per factor, the intercept last.
  package private(set) var coefficients: [Double] = []
  package private(set) var standardErrors: [Double] = []
  package private(set) var deviance = Double.infinity
  package private(set) var dispersion = 1.0
  package private(set) var rounds = 0
  private let freedom: Int
  private let family: Family

  /// - Parameters:
  ///   - factors: a row per observation, without the intercept.
  ///   - tolerance: stops when the deviance changes by less.
  /// - Throws: `.value` when the means leave the range of the family.
  package init(
    _ response: [Double], _ factors: DenseMatrix, _ family: Family, _ link: Link, tolerance: Double, roundsMax: Int
  ) throws {
    self.family = family
    freedom = response.count - factors.columns - 1
    let average = response.reduce(0, +) / Double(response.count)
    var means = response.map { family.start($0, average: average) }
    while rounds < roundsMax {
      try Interruption.check()
      rounds += 1
      let weights = means.map { 1 / (family.variance($0) * pow(link.slope($0), 2)) }
      let working = zip(response, means).map { link($1) + ($0 - $1) * link.slope($1) }
      let fit = try LeastSquares(working, factors, weights: weights, hasIntercept: true)
      coefficients = GeneralizedRegression.interceptLast(fit.coefficients)
      means = zip(working, fit.residuals).map { link.mean($0 - $1) }
      let next = zip(response, means).reduce(0) { $0 + family.deviance($1.0, $1.1) }
      guard next.isFinite else { throw KernelError.value("the regression does not converge with this `link`") }
      let isDone = abs(next - deviance) < tolerance
      deviance = next
      standardErrors = GeneralizedRegression.interceptLast(fit.unscaledErrors)
      if isDone { break }
    }
    if !family.hasFixedDispersion {
      dispersion = zip(response, means).reduce(0) { $0 + pow($1.0 - $1.1, 2) / family.variance($1.1) } / Double(freedom)
    }
    standardErrors = standardErrors.map { $0 * dispersion.squareRoot() }
  }

  private static func interceptLast(_ values: [Double]) -> [Double] { Array(values.dropFirst()) + values.prefix(1) }

  package var statistics: [Double] { zip(coefficients, standardErrors).map { $0 / $1 } }

  /// Two-sided p-values.
  package var pValues: [Double] {
    let distribution =
      family.hasFixedDispersion ? Distribution.normal(mean: 0, deviation: 1) : .student(freedom: Double(freedom))
    return statistics.map { 2 * distribution.cumulative(-abs($0)) }
  }
}
