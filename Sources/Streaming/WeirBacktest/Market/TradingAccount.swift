/// Cash, positions and fees.
///
/// Invariant: `equity` is the first cash, the cost of the opening positions, `realizedProfit` and `floatingProfit`,
/// less `fees`.
final class TradingAccount {
  private let rules: MarketRules
  /// Stocks: the money that is not in shares. Futures: the first cash and the realized profit, less fees.
  private var balance: Double
  /// The dividends between their ex-dates and their payment.
  private var receivable = 0.0
  /// The value of the opening positions at the close before the first day.
  private(set) var openingValue = 0.0
  private(set) var realizedProfit = 0.0
  private(set) var fees = 0.0
  /// The value of all fills.
  private(set) var tradedValue = 0.0
  /// The cash that open orders have reserved.
  var frozen = 0.0
  /// All instruments that ever had a position, in the order of their first one.
  private(set) var instruments: [Instrument] = []

  init(_ rules: MarketRules) {
    self.rules = rules
    balance = rules.cash
  }

  var floatingProfit: Double { instruments.reduce(0) { $0 + $1.floatingProfit } }
  var marketValue: Double { instruments.reduce(0) { $0 + $1.marketValue } }
  var margin: Double { instruments.reduce(0) { $0 + abs($1.marketValue) * ($1.contract?.marginRatio ?? 0) } }
  var equity: Double { balance + receivable + (rules.isFutures ? floatingProfit : marketValue) }
  var availableCash: Double { (rules.isFutures ? equity - margin : balance) - frozen }

  /// - Parameter earlier: the value of the fills that have paid towards the same minimum commission.
  func fee(
    _ instrument: Instrument, _ direction: Direction, closesToday: Bool = false, quantity: Int64, price: Double,
    after earlier: Double = 0
  ) -> Double {
    let value = abs(price) * Double(quantity) * instrument.multiplier
    guard rules.isFutures, let contract = instrument.contract else {
      let prepaid: Double = earlier > 0 ? max(rules.commissionMin - earlier * rules.commission, 0) : 0
      let commission: Double = max(value * rules.commission - prepaid, earlier > 0 ? 0 : rules.commissionMin)
      return commission + (direction.isBuy ? 0 : value * rules.tax)
    }
    var rate: Double = contract.commission
    if let intraday = contract.intradayClosingFee, !direction.opens, quantity > 0 {
      let today: Int64 = instrument[side: direction].todayPart(of: quantity, closesToday: closesToday)
      rate = (intraday * Double(today) + rate * Double(quantity - today)) / Double(quantity)
    }
    return rate * (contract.isCommissionPerLot ? Double(quantity) : value)
  }

  /// The cash that opening a position needs: its value or margin, and its fee. Closing needs none.
  func cost(
    _ instrument: Instrument, _ direction: Direction, quantity: Int64, price: Double, after earlier: Double = 0
  ) -> Double {
    guard direction.opens, rules.hasAccount else { return 0 }
    let value = abs(price) * Double(quantity) * instrument.multiplier
    return value * (instrument.contract?.marginRatio ?? 1)
      + fee(instrument, direction, quantity: quantity, price: price, after: earlier)
  }

  /// Whether the available cash and `reserved` pay for `cost`, but for rounding errors.
  func covers(_ cost: Double, reserved: Double = 0) -> Bool { cost <= 0 || cost <= availableCash + reserved + 1e-6 }

  /// Books a change of a position.
  /// - Precondition: a closing quantity is held.
  func book(
    _ instrument: Instrument, _ direction: Direction, closesToday: Bool = false, quantity: Int64, price: Double,
    fee: Double
  ) {
    var side = instrument[side: direction]
    precondition(direction.opens || quantity <= side.quantity, "more is closed than is held")
    let units = Double(quantity) * instrument.multiplier
    var profit = 0.0
    if direction.opens {
      let total = Double(side.quantity) + Double(quantity)
      side.averagePrice += (price - side.averagePrice) * (Double(quantity) / total)
      side.quantity += quantity
      side.todayQuantity += quantity
    } else {
      profit = (direction.isLong ? price - side.averagePrice : side.averagePrice - price) * units
      side.todayQuantity -= side.todayPart(of: quantity, closesToday: closesToday)
      side.quantity -= quantity
      if side.quantity == 0 { side.averagePrice = 0 }
    }
    instrument[side: direction] = side
    balance += (rules.isFutures ? profit : direction.isBuy ? -price * units : price * units) - fee
    realizedProfit += profit
    fees += fee
    instrument.closedProfit += profit - fee
    instrument.lastPrice = instrument.lastPrice.orPrice(price)
    if !instrument.wasTraded { instruments.append(instrument) }
    instrument.wasTraded = true
  }

  /// Adds an opening position, which the cash does not pay for.
  func endow(_ instrument: Instrument, quantity: Int64, cost: Double, close: Double) {
    let before: Double = balance
    book(instrument, .buyToOpen, quantity: quantity, price: cost, fee: 0)
    balance = before
    openingValue += close * Double(quantity)
    instrument.openingShares += Double(quantity)
    instrument.lastPrice = close
    instrument.long.lastDayQuantity = instrument.long.quantity
    instrument.lastDayProfit = instrument.profit
  }

  /// Books a dividend as profit. It becomes cash with `collect`.
  func accrue(_ dividend: Double, of instrument: Instrument) {
    receivable += dividend
    realizedProfit += dividend
    instrument.closedProfit += dividend
  }

  func collect(_ dividend: Double) {
    receivable -= dividend
    balance += dividend
  }

  /// Changes the number of shares, and keeps their total cost.
  func split(_ instrument: Instrument, into quantity: Int64) {
    let cost: Double = instrument.long.averagePrice * Double(instrument.long.quantity)
    instrument.long.quantity = quantity
    instrument.long.unlisted = min(instrument.long.unlisted, quantity)
    instrument.long.averagePrice = quantity > 0 ? cost / Double(quantity) : 0
    guard quantity == 0 else { return }
    realizedProfit -= cost
    instrument.closedProfit -= cost
  }

  /// Counts a fill in the statistics of its day.
  func count(_ fill: Turnover, _ instrument: Instrument, _ direction: Direction) {
    instrument.today[direction.index].quantity += fill.quantity
    instrument.today[direction.index].value += fill.value
    tradedValue += abs(fill.value)
  }
}
