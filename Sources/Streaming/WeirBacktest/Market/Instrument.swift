import WeirTables

/// The values of one bar that matching reads. A missing price is 0. The last price of a snapshot is its `close`.
struct Bar {
  /// A TIMESTAMP.
  var time = Int64.min
  /// The trading day, as a DATE.
  var day = Int64.min
  var open = 0.0
  var low = 0.0
  var high = 0.0
  var close = 0.0
  var volume = 0.0
  var upperLimit = 0.0
  var lowerLimit = 0.0
  var settlement = 0.0
}

/// The highest and the lowest price of orders on one trading day; 0 for none.
struct PriceLimits {
  var day = Int64.min
  var upper = 0.0
  var lower = 0.0

  static let refusal = "the price is beyond the day's limits"

  func contains(_ price: Double) -> Bool {
    (upper == 0 || price <= upper + Order.tolerance) && (lower == 0 || price >= lower - Order.tolerance)
  }

  /// The worst price of a fill: that of the order, or for a market order the day's bound, if there is one.
  func limit(of request: OrderRequest) -> Double? {
    let bound: Double = request.direction.isBuy ? upper : lower
    return request.hasLimit ? request.price : bound != 0 ? bound : nil
  }
}

/// The terms of a futures contract: a row of `securityReference`. The defaults are those of a stock.
struct Contract {
  var multiplier = 1.0
  var marginRatio = 1.0
  var commission = 0.0
  /// Whether `commission` is for each lot, and not a share of the value.
  var isCommissionPerLot = false
  /// Replaces `commission` for the lots that are closed on the trading day of their opening; nil if it does not.
  var intradayClosingFee: Double?
  var lastTradingDay: Int64?
  /// 0 for none.
  var deliveryPrice = 0.0
}

/// The long or the short side of a position.
struct Holding {
  var quantity: Int64 = 0
  var lastDayQuantity: Int64 = 0
  /// The part of `quantity` that was opened on this trading day.
  var todayQuantity: Int64 = 0
  /// The part of `quantity` that open orders are closing.
  var offered: Int64 = 0
  /// Without fees; 0 without a position.
  var averagePrice = 0.0
  /// The part of `quantity` that a corporate action has granted, and that cannot be traded yet.
  var unlisted: Int64 = 0

  var listed: Int64 { quantity - unlisted }

  /// The number of today's lots among those that a fill closes. The lots of earlier days go first, unless the order
  /// asks for today's.
  func todayPart(of closed: Int64, closesToday: Bool) -> Int64 {
    closesToday ? min(closed, todayQuantity) : max(0, closed - (quantity - todayQuantity))
  }
}

/// The quantity and value of the fills of one direction on one day.
struct Turnover {
  var quantity: Int64 = 0
  var value = 0.0
}

/// All that a backtest knows of one symbol.
final class Instrument {
  let symbol: String
  /// Nil for a future that `securityReference` does not have.
  var contract: Contract?
  let venue: Venue
  /// The quantity of which a purchase is a multiple.
  let lotSize: Int64
  var bar = Bar()
  let book = Book()
  var limits = PriceLimits()
  /// The limits of `setLimitPrice`, which replace those of the snapshots.
  var fixedLimits: PriceLimits?
  /// The part of the volume of `bar` that fills have taken.
  var takenVolume: Int64 = 0
  /// The price at which the position is valued; 0 before the first bar or fill.
  var lastPrice = 0.0
  var long = Holding() { didSet { positionValues = nil } }
  var short = Holding() { didSet { positionValues = nil } }
  /// Today's fills by `Direction.index`.
  var today = [Turnover](repeating: Turnover(), count: 4) { didSet { positionValues = nil } }
  /// The cached values of `getPosition`, which strategies call for each snapshot.
  var positionValues: Vector?
  /// The shares that the opening position has become without trades, with its dividends reinvested.
  var openingShares = 0.0
  /// Realized profit less fees.
  var closedProfit = 0.0
  /// `profit` at the last close of a day.
  var lastDayProfit = 0.0
  /// Oldest first.
  var openOrders: [Order] = []
  /// The orders with exits that may still have to close a position.
  var brackets: [Order] = []
  var wasTraded = false
  var isInUniverse = false
  /// Its index among the bars that a `BarBuilder` is forming.
  var formingBar: Int?

  init(_ symbol: String, _ rules: MarketRules) {
    self.symbol = symbol
    contract = rules.isFutures && rules.hasAccount ? nil : Contract()
    venue = rules.isFutures ? .other : rules.venue ?? Venue(ofStock: symbol)
    // Shanghai's STAR market has the codes 68, and convertible bonds have 11 and 12.
    let isBond: Bool = venue == .shanghai && symbol.hasPrefix("11") || venue == .shenzhen && symbol.hasPrefix("12")
    lotSize = rules.isFutures || symbol.hasPrefix("68") ? 1 : isBond ? 10 : 100
  }

  var multiplier: Double { contract?.multiplier ?? 1 }
  var isHeld: Bool { long.quantity > 0 || short.quantity > 0 }

  /// The value of both sides at the last price.
  var marketValue: Double { (Double(long.quantity) + Double(short.quantity)) * lastPrice * multiplier }

  var floatingProfit: Double {
    let gain = (lastPrice - long.averagePrice) * Double(long.quantity)
    return (gain + (short.averagePrice - lastPrice) * Double(short.quantity)) * multiplier
  }

  var profit: Double { closedProfit + floatingProfit }

  /// The side that a direction opens or closes.
  subscript(side direction: Direction) -> Holding {
    get { direction.isLong ? long : short }
    set { if direction.isLong { long = newValue } else { short = newValue } }
  }

  /// Today's purchases or sales, of both sides.
  func turnover(buying: Bool) -> Turnover {
    let opened = today[(buying ? Direction.buyToOpen : .sellToOpen).index]
    let closed = today[(buying ? Direction.buyToClose : .sellToClose).index]
    return Turnover(quantity: opened.quantity + closed.quantity, value: opened.value + closed.value)
  }
}

extension Double {
  /// The price, or `fallback` for a missing one.
  func orPrice(_ fallback: Double) -> Double { self != 0 ? self : fallback }

  /// The quantity rounded down, but for rounding errors, and within a range whose sums cannot overflow.
  var wholeQuantity: Int64 { self > 0 ? Int64(min(self + 1e-6, 1e15)) : 0 }
}
