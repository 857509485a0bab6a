/// The part of a configuration that decides fills and fees.
struct MarketRules {
  /// The raw values are those of `dataType` in a backtest.
  enum MarketData: Int {
    case snapshots = 1, snapshotsWithTrades, minutes, days
  }

  enum MatchingMode: Int {
    /// Minutes: with later bars. Days: at the close.
    case later = 1
    /// Minutes: at the close of the order's bar, then with later bars. Days: at the open.
    case present = 2
    /// At once and wholly, at the order's price.
    case immediate = 3
  }

  var isFutures = false
  var data = MarketData.minutes
  /// False for the simulator, which checks neither cash nor positions.
  var hasAccount = true
  /// The exchange of all stocks; nil where the ending of a symbol names it.
  var venue: Venue?
  var cash = 0.0
  /// Stocks: shares of the traded value.
  var commission = 0.0
  var tax = 0.0
  var commissionMin = 0.0
  var mode = MatchingMode.later
  /// The share of the volume of a bar, or of the interval before a snapshot, that all orders of a symbol may take.
  var volumeRatio = 0.2
  /// The share of each level of a book that they may take.
  var bookRatio = 1.0
  /// The number of levels that orders can reach.
  var depth = 10
  /// Negative for orders that meet the book at once, whatever their time.
  var latencyMilliseconds: Int64 = 0
  /// Whether the snapshots of every symbol let the latency of an order pass, and not only those of its own.
  var hasCommonClock = false
  var confirmsAtOnce = false
  var cancelsAtOnce = false
  /// Whether shares that were bought today cannot be sold today.
  var restrictsSameDaySales = false

  var isDaily: Bool { data == .days }
  var hasSnapshots: Bool { data == .snapshots || data == .snapshotsWithTrades }
  var matchesBooks: Bool { hasSnapshots && mode != .immediate }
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
  case sharedBook = "a later order gets only what earlier orders have left of a snapshot"
  case wholeLots = "a partial fill of a stock is rounded down to whole lots"
  case intervalSide = "a resting sale fills from `totalBidQty`, and a resting purchase from `totalOfferQty`"
  case auction = "orders wait during the call auctions, before 09:30 and from 14:57 to 15:00"
  case earlyOrder = "an order that is made between quotes, before a session, waits for that session"
  case quotedPrice = "a market order in mode 3 fills at the best opposite quote, or without one at the last price"
  case exits = "the last price triggers a stop loss or take profit, which then submits a closing order"
  case rightsIssue = "a rights issue is subscribed on its ex-date, as far as the cash pays for it"
}
