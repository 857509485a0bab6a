/// The account at one time: a row of `getDailyTotalPortfolios`.
struct Portfolio {
  let day: Int64
  let cash: Double
  let frozen: Double
  let marketValue: Double
  let margin: Double
  let equity: Double
  let fees: Double
  let floatingProfit: Double
  let realizedProfit: Double
  let firstEquity: Double
  /// The equity at the last close of a day.
  let previousEquity: Double
  /// NaN without a benchmark, and before its first bar.
  let benchmarkPrice: Double
  let benchmarkNetValue: Double
  /// The net value that the opening positions would have without any trade.
  let openingNetValue: Double

  /// - Parameter benchmark: its first and its last price.
  init(_ exchange: Exchange, day: Int64, previousEquity: Double?, benchmark: (first: Double, last: Double)?) {
    let account = exchange.account
    self.day = day
    cash = account.availableCash
    frozen = account.frozen
    marketValue = account.marketValue
    margin = account.margin
    equity = account.equity
    fees = account.fees
    floatingProfit = account.floatingProfit
    realizedProfit = account.realizedProfit
    firstEquity = exchange.rules.cash + account.openingValue
    self.previousEquity = previousEquity ?? firstEquity
    openingNetValue = account.instruments.reduce(0) { $0 + $1.openingShares * $1.lastPrice } / account.openingValue
    benchmarkPrice = benchmark?.last ?? .nan
    benchmarkNetValue = benchmark.map { $0.last / $0.first } ?? .nan
  }

  var netValue: Double { equity / firstEquity }
  var dailyReturn: Double { equity / previousEquity - 1 }
}
