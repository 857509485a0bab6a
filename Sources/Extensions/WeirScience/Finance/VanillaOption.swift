import CKernels
import WeirAnalytics
import WeirTables

/// The right to buy or to sell something at a fixed price.
package struct VanillaOption: Sendable {
  package var spot: Double
  package let strike: Double
  /// Yearly, with continuous compounding, as `dividend`.
  package var rate: Double
  package let dividend: Double
  /// The standard deviation of the logarithm of the price after a year.
  package var volatility: Double
  /// Years until the right ends.
  package var years: Double
  package let isCall: Bool
  /// Whether the right can be used before its last day.
  package let isAmerican: Bool

  package init(
    spot: Double, strike: Double, rate: Double, dividend: Double, volatility: Double, years: Double, isCall: Bool,
    isAmerican: Bool
  ) {
    (self.spot, self.strike, self.rate, self.dividend) = (spot, strike, rate, dividend)
    (self.volatility, self.years, self.isCall, self.isAmerican) = (volatility, years, isCall, isAmerican)
  }

  package struct Valuation: Sendable {
    package let value: Double
    /// Derivatives: with respect to the spot price, twice to it, to passing time, to the volatility and to the rate.
    package let delta: Double
    package let gamma: Double
    package let theta: Double
    package let vega: Double
    package let rho: Double

    package var numbers: [Double] { [value, delta, gamma, theta, vega, rho] }
    package static let names = ["npv", "delta", "gamma", "theta", "vega", "rho"]
  }

  package enum Method: Sendable {
    /// The formula of Black and Scholes, for European options.
    case blackScholes
    /// Their differential equation on a grid of prices and times.
    case grid(PriceGrid)
    /// The volatility moves by itself, for European options.
    case heston([HestonPeriod])
  }

  package func valuation(_ method: Method) throws -> Valuation {
    switch method {
    case .blackScholes: return blackScholes()
    case .grid(let grid):
      // On the same grid, what a small change of the option makes is not lost in the errors of different grids.
      let step = grid.priceStep(self)
      let (value, delta, gamma) = try grid.solve(self, priceStep: step)
      return try valuation(value, delta, gamma) { try grid.solve($0, priceStep: step).value }
    case .heston(let periods):
      let price = { (option: VanillaOption) in try option.hestonValue(periods) }
      let (value, step) = (try price(self), 1e-3 * spot)
      let (above, below) = (try price(changing { $0.spot += step }), try price(changing { $0.spot -= step }))
      return try valuation(value, (above - below) / (2 * step), (above - 2 * value + below) / (step * step), price)
    }
  }

  private func changing(_ change: (inout VanillaOption) -> Void) -> VanillaOption {
    var copy = self
    change(&copy)
    return copy
  }

  /// The other derivatives by differences.
  private func valuation(
    _ value: Double, _ delta: Double, _ gamma: Double, _ price: (VanillaOption) throws -> Double
  ) throws -> Valuation {
    func slope(_ step: Double, _ change: (inout VanillaOption, Double) -> Void) throws -> Double {
      (try price(changing { change(&$0, step) }) - (try price(changing { change(&$0, -step) }))) / (2 * step)
    }
    return Valuation(
      value: value, delta: delta, gamma: gamma, theta: -(try slope(min(1e-3, years / 2)) { $0.years += $1 }),
      vega: try slope(1e-3 * volatility) { $0.volatility += $1 }, rho: try slope(1e-4) { $0.rate += $1 })
  }

  // MARK: Black-Scholes

  private func blackScholes() -> Valuation {
    let spread = volatility * years.squareRoot()
    let first = (log(spot / strike) + (rate - dividend + volatility * volatility / 2) * years) / spread
    let normal = Distribution.normal(mean: 0, deviation: 1)
    let sign = isCall ? 1.0 : -1
    let held = spot * exp(-dividend * years)
    let owed = strike * exp(-rate * years)
    let (heldShare, owedShare) = (normal.cumulative(sign * first), normal.cumulative(sign * (first - spread)))
    let density = held * normal.density(first)
    return Valuation(
      value: sign * (held * heldShare - owed * owedShare), delta: sign * exp(-dividend * years) * heldShare,
      gamma: density / (spot * spot * spread),
      theta: -density * volatility / (2 * years.squareRoot())
        + sign * (dividend * held * heldShare - rate * owed * owedShare),
      vega: density * years.squareRoot(), rho: sign * years * owed * owedShare)
  }
}

// MARK: Finite differences

/// A grid for the equation of Black and Scholes: the logarithm of the price by time.
package struct PriceGrid: Sendable {
  private let priceSteps: Int
  private let timeSteps: Int
  /// First steps that are fully implicit: they smooth the corner of the payoff.
  private let dampingSteps: Int

  /// Standard deviations from the spot price to the borders.
  private static let reach = 5.0

  /// - Precondition: at least 2 steps of the price, 1 of time, and none of damping.
  package init(priceSteps: Int, timeSteps: Int, dampingSteps: Int) {
    (self.priceSteps, self.timeSteps, self.dampingSteps) = (priceSteps, timeSteps, dampingSteps)
  }

  /// Between the middle and a border.
  private var half: Int { (priceSteps + 1) / 2 }

  /// The distance of two logarithms of prices.
  func priceStep(_ option: VanillaOption) -> Double {
    let width = PriceGrid.reach * option.volatility * option.years.squareRoot() + abs(log(option.spot / option.strike))
    return width / Double(half)
  }

  /// - Throws: `.interrupted`.
  func solve(_ option: VanillaOption, priceStep step: Double) throws -> (value: Double, delta: Double, gamma: Double) {
    // The spot price lies on the middle point.
    let half = half
    let prices = (-half...half).map { option.spot * exp(Double($0) * step) }
    let payoff = prices.map { max(option.isCall ? $0 - option.strike : option.strike - $0, 0) }
    var values = payoff
    let variance = option.volatility * option.volatility
    let drift = option.rate - option.dividend - variance / 2
    let (spread, slant) = (variance / (2 * step * step), drift / (2 * step))
    let (up, down) = (spread + slant, spread - slant)
    let centre = -2 * spread - option.rate
    let steps = timeSteps + dampingSteps
    let duration = option.years / Double(steps)
    for index in 0..<steps {
      try Interruption.check()
      let implicit = index < dampingSteps ? 1.0 : 0.5
      let left = Double(index + 1) * duration
      var right = values
      for place in 1..<(values.count - 1) {
        right[place] +=
          (1 - implicit) * duration
          * (down * values[place - 1] + centre * values[place] + up * values[place + 1])
      }
      for place in [0, values.count - 1] {
        let held = prices[place] * exp(-option.dividend * left) - option.strike * exp(-option.rate * left)
        right[place] = max(option.isCall ? held : -held, option.isAmerican ? payoff[place] : 0)
      }
      values = PriceGrid.solve(
        -implicit * duration * down, 1 - implicit * duration * centre, -implicit * duration * up, right)
      if option.isAmerican { values = zip(values, payoff).map { max($0, $1) } }
    }
    let (below, value, above) = (values[half - 1], values[half], values[half + 1])
    let slope = (above - below) / (2 * step)
    let curve = (above - 2 * value + below) / (step * step)
    return (value, slope / option.spot, (curve - slope) / (option.spot * option.spot))
  }

  /// A system of equations with the same three coefficients in each row; the first and the last value are known.
  private static func solve(_ left: Double, _ centre: Double, _ right: Double, _ values: [Double]) -> [Double] {
    var result = values
    var factors = [Double](repeating: 0, count: values.count)
    for place in 1..<(values.count - 1) {
      let pivot = centre - left * factors[place - 1]
      factors[place] = right / pivot
      result[place] = (values[place] - left * result[place - 1]) / pivot
    }
    for place in stride(from: values.count - 2, to: 0, by: -1) { result[place] -= factors[place] * result[place + 1] }
    return result
  }
}

// MARK: Heston

/// How the variance moves during a part of the years.
package struct HestonPeriod: Sendable {
  /// In years from now.
  package let end: Double
  /// What the variance returns to, and how fast.
  package let mean: Double
  package let speed: Double
  /// Of the changes of the variance and the price.
  package let correlation: Double
  /// Of the variance.
  package let volatility: Double

  package init(end: Double, mean: Double, speed: Double, correlation: Double, volatility: Double) {
    (self.end, self.mean, self.speed) = (end, mean, speed)
    (self.correlation, self.volatility) = (correlation, volatility)
  }
}

extension VanillaOption {
  /// - Source: Heston (1993) in the form of Lewis, "Option Valuation under Stochastic Volatility" (2000).
  fileprivate func hestonValue(_ periods: [HestonPeriod]) throws -> Double {
    let forward = spot * exp((rate - dividend) * years)
    let distance = log(forward / strike)
    let integral = try Quadrature.integrate(0, .infinity) { frequency in
      let shifted = ComplexNumber(real: frequency, imaginary: -0.5)
      let turn = ComplexNumber(real: 0, imaginary: frequency * distance)
      return (turn + exponent(shifted, periods)).exponential.real / (frequency * frequency + 0.25)
    }
    let call = exp(-rate * years) * (forward - (forward * strike).squareRoot() / Double.pi * integral)
    return isCall ? call : call - exp(-rate * years) * (forward - strike)
  }

  /// The logarithm of the characteristic function of the logarithm of price to forward price. From period to period
  /// backwards, the factor of the variance solves an equation of Riccati.
  private func exponent(_ frequency: ComplexNumber, _ periods: [HestonPeriod]) -> ComplexNumber {
    let one = ComplexNumber(1)
    let turned = ComplexNumber(real: -frequency.imaginary, imaginary: frequency.real)
    let load = frequency * frequency + turned
    var (constant, factor) = (ComplexNumber(0), ComplexNumber(0))
    for (place, period) in periods.enumerated().reversed() {
      let start = place > 0 ? periods[place - 1].end : 0
      // The last period goes on for as long as the option.
      let length = min(place == periods.count - 1 ? .infinity : period.end, years) - start
      guard length > 0 else { continue }
      let variance = period.volatility * period.volatility
      let damping = ComplexNumber(period.speed) - (period.correlation * period.volatility) * turned
      let root = (damping * damping + variance * load).squareRoot
      let (low, high) = ((1 / variance) * (damping - root), (1 / variance) * (damping + root))
      let ratio = (factor - low) / (factor - high)
      let faded = ratio * ((-length) * root).exponential
      let growth = ((one - faded) / (one - ratio)).logarithm
      constant = constant + (period.speed * period.mean) * (length * low - (2 / variance) * growth)
      factor = (low - high * faded) / (one - faded)
    }
    return constant + (volatility * volatility) * factor
  }
}
