import CKernels

/// The figures of `getReturnSummary`. A figure that the days do not define is not finite.
///
/// DolphinDB's manual gives no formulas. These are: 250 days a year, compounded; sample moments; no risk-free rate.
struct ReturnSummary {
  private static let daysPerYear = 250.0

  private let days: [Portfolio]
  private let returns: [Double]
  private let tradedValue: Double

  init(_ days: [Portfolio], tradedValue: Double) {
    self.days = days
    returns = days.map(\.dailyReturn)
    self.tradedValue = tradedValue
  }

  private var count: Double { Double(days.count) }
  private func annualized(_ total: Double) -> Double { pow(1 + total, ReturnSummary.daysPerYear / count) - 1 }

  /// The mean of a power of the deviations of the daily returns.
  private func moment(_ power: Double) -> Double {
    let mean = returns.reduce(0, +) / count
    return returns.reduce(0) { $0 + pow($1 - mean, power) } / count
  }

  var totalReturn: Double { (days.last?.netValue ?? .nan) - 1 }
  var annualReturn: Double { annualized(totalReturn) }
  var annualVolatility: Double { (moment(2) * count / (count - 1) * ReturnSummary.daysPerYear).squareRoot() }
  var skewness: Double { moment(3) / pow(moment(2), 1.5) }
  var kurtosis: Double { moment(4) / pow(moment(2), 2) }
  var sharpeRatio: Double { annualReturn / annualVolatility }
  var benchmarkReturn: Double { (days.last?.benchmarkNetValue ?? .nan) - 1 }
  var annualExcessReturn: Double { annualReturn - annualized(benchmarkReturn) }
  var alpha: Double { annualReturn - beta * annualized(benchmarkReturn) }
  var winningRate: Double { Double(returns.count { $0 > 0 }) / count }
  var marginRatioMax: Double { days.map { $0.margin / $0.equity }.max() ?? .nan }

  /// The value of all fills as a multiple of the mean equity.
  var turnoverRate: Double { tradedValue / (days.reduce(0) { $0 + $1.equity } / count) }

  /// The greatest fall of the net value from an earlier peak, which starts at 1; positive.
  var drawdownMax: Double {
    var peak = 1.0
    let drawdowns = days.map { day in
      peak = max(peak, day.netValue)
      return 1 - day.netValue / peak
    }
    return drawdowns.max() ?? .nan
  }

  var beta: Double {
    let netValues = [1] + days.map { $0.benchmarkNetValue.isNaN ? 1 : $0.benchmarkNetValue }
    let market = days.indices.map { netValues[$0 + 1] / netValues[$0] - 1 }
    let mean = market.reduce(0, +) / count
    let covariance = zip(market, returns).reduce(0) { $0 + ($1.0 - mean) * $1.1 }
    return covariance / market.reduce(0) { $0 + ($1 - mean) * ($1 - mean) }
  }
}
