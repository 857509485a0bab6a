import WeirHost
import WeirTables

/// Accepts orders, matches them with bars, and books their fills. It runs no script, so each of its steps leaves the
/// account consistent.
///
///     exchange.begin(step: bar.time, day: bar.day)
///     exchange.take(bar, of: exchange.instrument("A"))
///     let id = exchange.submit(request)
///     exchange.matchNewOrders()
final class Exchange {
  let rules: MarketRules
  var account: TradingAccount
  /// The time of the present step, and its trading day; null before the first step.
  private(set) var time = Int64.null
  private(set) var day = Int64.null
  /// In the order of their first mention.
  private(set) var instruments: [Instrument] = []
  private var instrumentsBySymbol: [ByteKey: Instrument] = [:]
  /// All orders; the id is the index plus one.
  private(set) var orders: [Order] = []
  private(set) var changes: [OrderChange] = []
  /// The choices that fills have depended on, in the order of their first use.
  private(set) var choices: [OpenChoice] = []
  /// The open orders, oldest first, among some that have ended.
  private var recentOrders: [Order] = []
  private var openCount = 0
  /// The orders that were made since `matchNewOrders`.
  private var newOrders: [Order] = []
  /// Whether orders may still meet the bars of `day`.
  private(set) var isDayOpen = false

  init(_ rules: MarketRules) {
    self.rules = rules
    account = TradingAccount(rules)
  }

  func knownInstrument(_ symbol: String) -> Instrument? { instrumentsBySymbol[ByteKey(symbol)] }

  func instrument(_ symbol: String) -> Instrument {
    if let known = knownInstrument(symbol) { return known }
    let made = Instrument(symbol, contract: rules.isFutures ? nil : Contract())
    instruments.append(made)
    instrumentsBySymbol[ByteKey(symbol)] = made
    return made
  }

  func note(_ choice: OpenChoice) { if !choices.contains(choice) { choices.append(choice) } }

  /// Oldest first.
  var openOrders: [Order] {
    recentOrders.removeAll { !$0.isOpen }
    return recentOrders
  }

  // MARK: Time

  func begin(step time: Int64, day: Int64) {
    precondition(time >= self.time && day >= self.day, "a step is earlier than the last one")
    self.time = time
    self.day = day
    isDayOpen = true
  }

  /// Takes only the price limits of a bar, which are known before its day begins.
  func takeLimits(of bar: Bar, for instrument: Instrument) {
    instrument.limits = PriceLimits(day: bar.day, upper: bar.upperLimit, lower: bar.lowerLimit)
  }

  /// Makes `bar` the present one of an instrument, and lets the waiting orders meet it.
  func take(_ bar: Bar, of instrument: Instrument) {
    if bar.time != instrument.bar.time { instrument.takenVolume = 0 }
    instrument.bar = bar
    takeLimits(of: bar, for: instrument)
    instrument.lastPrice = bar.close.orPrice(instrument.lastPrice)
    for order in instrument.openOrders { meetBar(order) }
  }

  /// Lets the orders that a callback has made meet the present bars, as far as the matching mode allows it.
  func matchNewOrders() {
    guard !newOrders.isEmpty else { return }
    let orders = newOrders
    newOrders = []
    for order in orders where order.isOpen && isDayOpen && order.instrument.bar.day == day {
      let before = order.filled.quantity
      meetBar(order)
      if rules.isDaily, rules.mode == .later, order.filled.quantity > before { note(.sameDay) }
    }
  }

  /// Lets the open orders lapse, values futures at their settlement prices, and closes those that expire.
  func endDay() {
    isDayOpen = false
    for order in openOrders { end(order, as: .lapsed) }
    guard rules.isFutures else { return }
    for instrument in account.instruments where instrument.isHeld {
      if instrument.bar.day == day { instrument.lastPrice = instrument.bar.settlement.orPrice(instrument.lastPrice) }
      guard let contract = instrument.contract, let last = contract.lastTradingDay, day >= last else { continue }
      deliver(instrument, at: contract.deliveryPrice.orPrice(instrument.lastPrice))
    }
  }

  /// Makes the present positions those of the last day.
  func rollPositions() {
    for instrument in account.instruments {
      instrument.long.lastDayQuantity = instrument.long.quantity
      instrument.short.lastDayQuantity = instrument.short.quantity
      instrument.lastDayProfit = instrument.profit
      for index in instrument.today.indices { instrument.today[index] = Turnover() }
    }
  }

  /// The label of the orders by which contracts expire.
  static let deliveryLabel = "delivery"
  /// The indices in `changes` of those orders, which no callback gets.
  private(set) var deliveries: Set<Int> = []

  private func deliver(_ instrument: Instrument, at price: Double) {
    note(.delivery)
    for direction in [Direction.sellToClose, .buyToClose] where instrument[side: direction].quantity > 0 {
      let quantity = instrument[side: direction].quantity
      let order = makeOrder(
        OrderRequest(
          symbol: instrument.symbol, price: price, quantity: quantity, direction: direction,
          label: Exchange.deliveryLabel))
      order.limit = price
      open(order, cost: 0)
      deliveries.insert(changes.count)
      fill(order, quantity, at: price, time: time, fee: 0)
    }
  }

  // MARK: Orders

  /// - Returns: the id of the order, also of a refused one.
  func submit(_ request: OrderRequest) -> Int {
    let order = makeOrder(request)
    let instrument = order.instrument
    // After the close, only mode 3 still fills on this day.
    let isForToday = instrument.limits.day == day && (isDayOpen || rules.mode == .immediate)
    let limits = isForToday ? instrument.limits : PriceLimits()
    let bound = request.direction.isBuy ? limits.upper : limits.lower
    order.limit = !request.isMarket ? request.price : bound != 0 ? bound : nil
    let price = order.limit ?? instrument.lastPrice.orPrice(request.price)
    let cost = account.cost(instrument, request.direction, quantity: request.quantity, price: price)
    let refusal = refusal(of: order, price: price, within: limits)
    if let reason = refusal ?? (account.covers(cost) ? nil : "too little cash") {
      record(order, .refused, reason: reason)
      return order.id
    }
    open(order, cost: cost)
    record(order, .accepted)
    if rules.latencyMilliseconds > 0, rules.isDaily || rules.mode == .immediate { note(.ignoredLatency) }
    guard rules.mode == .immediate else {
      newOrders.append(order)
      return order.id
    }
    if request.isMarket { note(.marketPrice) }
    let fee = account.fee(instrument, request.direction, quantity: request.quantity, price: price)
    fill(order, request.quantity, at: price, time: order.time, fee: fee)
    return order.id
  }

  /// An order that has ended gets the status -2.
  func cancel(_ order: Order) {
    if order.isOpen { end(order, as: .cancelled) } else { record(order, .cancellationRefused, reason: "not open") }
  }

  private func makeOrder(_ request: OrderRequest) -> Order {
    let order = Order(id: orders.count + 1, request, instrument(request.symbol), time: max(request.time ?? time, time))
    orders.append(order)
    return order
  }

  private func refusal(of order: Order, price: Double, within limits: PriceLimits) -> String? {
    let (request, instrument) = (order.request, order.instrument)
    guard let contract = instrument.contract else { return "the symbol is not in `securityReference`" }
    if let last = contract.lastTradingDay, day > last { return "the contract has expired" }
    guard request.quantity > 0, request.quantity <= OrderRequest.quantityMax else { return "no valid quantity" }
    guard price.isFinite, rules.isFutures ? price != 0 : price > 0 else { return "no valid price" }
    let isTooHigh = limits.upper != 0 && price > limits.upper + Order.tolerance
    let isTooLow = limits.lower != 0 && price < limits.lower - Order.tolerance
    if isTooHigh || isTooLow { return "the price is beyond the day's limits" }
    if !rules.isFutures, let reason = stockRefusal(of: request) { return reason }
    let side = instrument[side: request.direction]
    guard !request.direction.opens else {
      return side.quantity > OrderRequest.quantityMax ? "the position is too large" : nil
    }
    let locked = rules.restrictsSameDaySales && !rules.isFutures ? instrument.turnover(buying: true).quantity : 0
    return request.quantity > side.quantity - side.offered - locked ? "more than the position that can be closed" : nil
  }

  private func stockRefusal(of request: OrderRequest) -> String? {
    guard request.direction.isLong else {
      note(.shortStocks)
      return "stocks cannot be sold short"
    }
    guard request.direction.opens else { return nil }
    if request.symbol.utf8.starts(with: "68".utf8) { return request.quantity < 200 ? "fewer than 200 shares" : nil }
    return request.quantity % 100 != 0 ? "no multiple of 100 shares" : nil
  }

  private func open(_ order: Order, cost: Double) {
    order.isOpen = true
    order.frozen = cost
    account.frozen += cost
    if !order.direction.opens { order.instrument[side: order.direction].offered += order.request.quantity }
    order.instrument.openOrders.append(order)
    if recentOrders.count > 2 * openCount + 64 { recentOrders.removeAll { !$0.isOpen } }
    recentOrders.append(order)
    openCount += 1
  }

  /// Releases what a quantity of an order has reserved.
  private func release(_ quantity: Int64, of order: Order) {
    let cash = order.frozen * (Double(quantity) / Double(order.openQuantity))
    order.frozen -= cash
    account.frozen -= cash
    if !order.direction.opens { order.instrument[side: order.direction].offered -= quantity }
  }

  private func close(_ order: Order) {
    order.isOpen = false
    if let index = order.instrument.openOrders.firstIndex(where: { $0 === order }) {
      order.instrument.openOrders.remove(at: index)
    }
    openCount -= 1
    // Rounding errors of the sum end with the last order.
    if openCount == 0 { account.frozen = 0 }
  }

  private func end(_ order: Order, as status: OrderStatus) {
    release(order.openQuantity, of: order)
    close(order)
    record(order, status)
  }

  private func record(_ order: Order, _ status: OrderStatus, reason: String = "") {
    changes.append(
      OrderChange(order: order, status: status, time: max(time, order.time), filledSoFar: order.filled, reason: reason))
  }

  private func fill(_ order: Order, _ quantity: Int64, at price: Double, time: Int64, fee: Double) {
    let instrument = order.instrument
    let fill = Turnover(quantity: quantity, value: price * Double(quantity) * instrument.multiplier)
    release(quantity, of: order)
    account.book(instrument, order.direction, quantity: quantity, price: price, fee: fee)
    account.count(fill, instrument, order.direction)
    order.filled.quantity += quantity
    order.filled.value += fill.value
    if order.openQuantity == 0 { close(order) }
    changes.append(
      OrderChange(
        order: order, status: order.isOpen ? .partlyFilled : .filled, time: time, filledSoFar: order.filled, fill: fill,
        price: price, fee: fee))
  }

  // MARK: Matching

  private static let millisecondsPerDay: Int64 = 86_400_000

  /// Fills what the present bar of the order's instrument allows.
  private func meetBar(_ order: Order) {
    let bar = order.instrument.bar
    if rules.isDaily {
      let dayOfBar = bar.time.flooredDivision(by: Exchange.millisecondsPerDay)
      guard order.time.flooredDivision(by: Exchange.millisecondsPerDay) <= dayOfBar else { return }
      trade(order, atFixedPrice: rules.mode == .later ? bar.close : bar.open)
    } else {
      guard bar.time >= order.time.clampedSum(rules.latencyMilliseconds) else { return }
      if bar.time > order.time {
        trade(order, withLater: bar)
      } else if rules.mode == .present {
        trade(order, atFixedPrice: bar.close)
      } else {
        return
      }
    }
    if order.isOpen, order.request.validity != .day { end(order, as: .cancelled) }
  }

  private func trade(_ order: Order, atFixedPrice price: Double) {
    guard price != 0 else { return }
    if order.accepts(price) { trade(order, at: price) } else { note(.priceWithinLimit) }
  }

  private func trade(_ order: Order, withLater bar: Bar) {
    let best = order.direction.isBuy ? bar.low : bar.high
    guard best != 0, bar.open != 0, order.accepts(best) else { return }
    let before = order.filled.quantity
    trade(order, at: order.accepts(bar.open) ? bar.open : order.limit ?? bar.open)
    if order.filled.quantity > before { note(.laterBarPrice) }
  }

  private func trade(_ order: Order, at price: Double) {
    // Adjusted prices of stocks can be negative; a purchase would then bring cash.
    guard rules.isFutures || price > 0 else { return }
    let instrument = order.instrument
    let share = (rules.volumeRatio * instrument.bar.volume + Order.tolerance).rounded(.down)
    let room = Int64(max(0, min(share, 1e18))) - instrument.takenVolume
    let quantity = min(order.openQuantity, room)
    if quantity < order.openQuantity { note(.sharedVolume) }
    guard quantity > 0, quantity == order.openQuantity || order.request.validity != .allOrNothing else { return }
    let cost = account.cost(instrument, order.direction, quantity: quantity, price: price)
    let reserved = order.frozen * (Double(quantity) / Double(order.openQuantity))
    guard cost <= reserved + 1e-6 || account.covers(cost, reserved: reserved) else { return note(.cashAtFill) }
    instrument.takenVolume += quantity
    let fee = account.fee(instrument, order.direction, quantity: quantity, price: price)
    fill(order, quantity, at: price, time: max(instrument.bar.time, order.time), fee: fee)
  }
}
