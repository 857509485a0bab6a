/// The part of a backtest's configuration that decides fills and fees.
struct MarketRules {
  enum MatchingMode: Int {
    /// Minutes: with later bars. Days: at the close.
    case later = 1
    /// Minutes: at the close of the order's bar, then with later bars. Days: at the open.
    case present = 2
    /// At once and wholly, at the order's price.
    case immediate = 3
  }

  var isFutures = false
  var isDaily = false
  var cash = 0.0
  /// Stocks: shares of the traded value.
  var commission = 0.0
  var tax = 0.0
  var commissionMin = 0.0
  var mode = MatchingMode.later
  /// The share of a bar's volume that all orders of a symbol may take.
  var volumeRatio = 0.2
  var latencyMilliseconds: Int64 = 0
  /// Whether shares that were bought today cannot be sold today.
  var restrictsSameDaySales = false
}

/// A rule that DolphinDB's manual leaves open, and that decides fills. `docs/backtests.md` lists them.
enum OpenChoice: String {
  case laterBarPrice =
    "an order fills with a later bar that reaches its limit, at the bar's open if that is better than the limit"
  case sameDay = "an order made in `onBar` fills with the daily bar that the strategy has already seen"
  case priceWithinLimit = "an order does not fill at an open or close that is beyond its limit"
  case sharedVolume = "the orders of a symbol share `matchingRatio` of a bar's volume, oldest first"
  case marketPrice = "a market order in mode 3 fills at the day's limit price, or without one at the last price"
  case cashAtFill = "a fill that needs more cash than there is does not happen"
  case shortStocks = "short sales of stocks are refused"
  case ignoredLatency = "`latency` has no effect on daily bars and in mode 3"
  case splitStep = "bars of one time in separate calls are separate steps"
  case delivery = "a position is closed without a fee on its last trading day"
}
