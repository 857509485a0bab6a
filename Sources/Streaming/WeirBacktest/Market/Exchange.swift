import WeirHost
import WeirTables

/// Accepts orders, matches them with bars or snapshots, and books their fills. It runs no script, so each of its steps
/// leaves the account consistent.
///
///     exchange.begin(step: quotes.time(at: 0), day: quotes.day(at: 0))
///     exchange.take(row: 0, of: quotes, for: exchange.instrument("A"))
///     let order = exchange.submit(request)
///     exchange.matchNewOrders()
final class Exchange {
  let rules: MarketRules
  let account: TradingAccount
  /// The time of the present step, and its trading day; null before the first step.
  private(set) var time = Int64.null
  private(set) var day = Int64.null
  /// In the order of their first mention.
  private(set) var instruments: [Instrument] = []
  private var instrumentsBySymbol: [ByteKey: Instrument] = [:]
  /// All orders, with ids from `firstID` on.
  private(set) var orders: [Order] = []
  private let firstID: Int
  /// The simulator removes those that it has written.
  var changes: [OrderChange] = []
  /// With a common clock: the books that have orders in transit.
  var busyBooks: [Book] = []
  /// The choices that fills have depended on, in the order of their first use.
  private(set) var choices: [OpenChoice] = []
  /// The open orders, oldest first, among some that have ended.
  private var recentOrders: [Order] = []
  private var openCount = 0
  /// The orders that were made since `matchNewOrders`.
  private var newOrders: [Order] = []
  /// Whether orders may still meet the bars of `day`.
  private(set) var isDayOpen = false

  init(_ rules: MarketRules, firstID: Int = 1) {
    self.rules = rules
    self.firstID = firstID
    account = TradingAccount(rules)
  }

  func knownInstrument(_ symbol: String) -> Instrument? { instrumentsBySymbol[ByteKey(symbol)] }

  func instrument(_ symbol: String) -> Instrument {
    if let known = knownInstrument(symbol) { return known }
    let made = Instrument(symbol, rules)
    instruments.append(made)
    instrumentsBySymbol[ByteKey(symbol)] = made
    return made
  }

  func note(_ choice: OpenChoice) { if !choices.contains(choice) { choices.append(choice) } }

  var nextID: Int { firstID + orders.count }
  func order(id: Int64) -> Order? { id >= firstID && id < nextID ? orders[Int(id) - firstID] : nil }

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

  /// Makes a row of quotes the present bar or snapshot of an instrument, and lets the waiting orders meet it.
  func take(row: Int, of quotes: QuoteTable, for instrument: Instrument) {
    let bar: Bar = quotes.bar(at: row)
    if bar.time != instrument.bar.time { instrument.takenVolume = 0 }
    instrument.bar = bar
    takeLimits(of: bar, for: instrument)
    instrument.lastPrice = bar.close.orPrice(instrument.lastPrice)
    if !instrument.brackets.isEmpty { expireBrackets(of: instrument) }
    if let columns = quotes.books {
      instrument.book.show(row: row, of: columns, at: bar.time)
      meetSnapshot(of: instrument)
    } else {
      for order in instrument.openOrders { meetBar(order) }
    }
    if !instrument.brackets.isEmpty { triggerExits(of: instrument) }
  }

  /// Lets the orders that a callback has made meet the present quotes, as far as the rules allow it.
  /// - Parameter areReplies: whether `onOrder` or `onTrade` has made them.
  func matchNewOrders(areReplies: Bool = false) {
    guard !newOrders.isEmpty else { return }
    let orders = newOrders
    newOrders = []
    for order in orders where order.isOpen {
      if rules.hasSnapshots {
        // A cancelled rest that is sent again would be cancelled by the same snapshot without end.
        if areReplies { order.skippedTime = order.instrument.book.failedTime }
        dispatch(order)
      } else if isDayOpen, order.instrument.bar.day == day {
        let before = order.filled.quantity
        meetBar(order)
        if rules.isDaily, rules.mode == .later, order.filled.quantity > before { note(.sameDay) }
      }
    }
  }

  /// Lets the open orders lapse, values futures at their settlement prices, and closes those that expire.
  func endDay() {
    isDayOpen = false
    for order in openOrders { end(order, as: .lapsed) }
    if rules.hasSnapshots { clearBooks() }
    guard rules.isFutures else { return }
    for instrument in account.instruments where instrument.isHeld {
      if instrument.bar.day == day { instrument.lastPrice = instrument.bar.settlement.orPrice(instrument.lastPrice) }
      guard let contract = instrument.contract, let last = contract.lastTradingDay, day >= last else { continue }
      deliver(instrument, at: contract.deliveryPrice.orPrice(instrument.lastPrice))
    }
  }

  /// Forgets the snapshots of a day, and the cancellations of orders that have ended.
  func clearBooks() {
    for instrument in instruments {
      instrument.book.clear()
      instrument.book.inTransit.removeAll { !$0.isOpen }
    }
  }

  /// Makes the present positions those of the last day.
  func rollPositions() {
    for instrument in account.instruments {
      instrument.long.lastDayQuantity = instrument.long.listed
      instrument.short.lastDayQuantity = instrument.short.quantity
      instrument.long.todayQuantity = 0
      instrument.short.todayQuantity = 0
      instrument.lastDayProfit = instrument.profit
      for index in instrument.today.indices { instrument.today[index] = Turnover() }
    }
  }

  /// The label of the orders by which contracts expire.
  static let deliveryLabel = "__auto_close_position_on_last_trading_day"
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
      fill(order, quantity, at: price, time: time, fee: 0, isPassive: false)
    }
  }

  // MARK: Orders

  /// - Parameter reason: why the caller refuses the order; nil where only the exchange decides.
  /// - Returns: the order, also a refused one.
  func submit(_ request: OrderRequest, refusal reason: String? = nil) -> Order {
    let order = makeOrder(request)
    let instrument = order.instrument
    // After the close, only mode 3 still fills on this day.
    let isForToday = instrument.limits.day == day && (isDayOpen || rules.mode == .immediate)
    let limits = isForToday ? instrument.limits : PriceLimits()
    order.limit = limits.limit(of: request)
    var price = order.limit ?? instrument.lastPrice.orPrice(request.price)
    let isQuoted: Bool = rules.hasSnapshots && rules.mode == .immediate && request.kind != .limit
    if isQuoted {
      let quote: Double = instrument.book.bestPrice(buying: !request.direction.isBuy).orPrice(instrument.lastPrice)
      if quote != 0, order.accepts(quote) { price = quote }
    }
    let cost = account.cost(instrument, request.direction, quantity: request.quantity, price: price)
    // An order for a book is checked against the limits when it arrives.
    let refusal = reason ?? refusal(of: order, price: price, within: rules.matchesBooks ? PriceLimits() : limits)
    if let reason = refusal ?? (account.covers(cost) ? nil : "too little cash") {
      record(order, .refused, reason: reason)
      return order
    }
    open(order, cost: cost)
    if request.exits != nil { instrument.brackets.append(order) }
    if !rules.matchesBooks || rules.confirmsAtOnce { record(order, .accepted) }
    if rules.latencyMilliseconds > 0, rules.isDaily || rules.mode == .immediate { note(.ignoredLatency) }
    guard rules.mode == .immediate else {
      newOrders.append(order)
      return order
    }
    if request.kind != .limit { note(isQuoted ? .quotedPrice : .marketPrice) }
    let fee = account.fee(
      instrument, request.direction, closesToday: request.closesToday, quantity: request.quantity, price: price)
    fill(order, request.quantity, at: price, time: order.time, fee: fee, isPassive: false)
    return order
  }

  /// Cancels an order, on snapshots after the latency.
  /// - Parameter requested: the time of the request; nil for the present time.
  func cancel(_ order: Order, at requested: Int64? = nil) {
    guard order.isOpen, rules.matchesBooks else { return cancelNow(order) }
    let sent: Int64 = max(requested ?? time, time)
    if let requested, requested <= order.sendTime {
      return record(order, .cancellationRefused, reason: "the cancellation is not later than the order")
    }
    guard order.instrument.venue.takesCancellations(at: sent) else {
      return record(order, .cancellationRefused, reason: "a call auction takes no cancellations")
    }
    if rules.cancelsAtOnce || rules.latencyMilliseconds == 0 && sent == time { return cancelNow(order) }
    order.cancelTime = min(order.cancelTime ?? sent, sent)
    dispatch(order)
  }

  /// An order that has ended gets the status -2.
  func cancelNow(_ order: Order) {
    if order.isOpen { end(order, as: .cancelled) } else { record(order, .cancellationRefused, reason: "not open") }
  }

  private func makeOrder(_ request: OrderRequest) -> Order {
    let order = Order(id: nextID, request, instrument(request.symbol), time: max(request.time ?? time, time))
    orders.append(order)
    return order
  }

  private func refusal(of order: Order, price: Double, within limits: PriceLimits) -> String? {
    let (request, instrument) = (order.request, order.instrument)
    guard !request.symbol.isEmpty else { return "no symbol" }
    guard let contract = instrument.contract else { return "the symbol is not in `securityReference`" }
    if let last = contract.lastTradingDay, day > last { return "the contract has expired" }
    guard request.quantity > 0, request.quantity <= OrderRequest.quantityMax else { return "no valid quantity" }
    // An account needs a price even for a market order, to reserve the cash.
    if request.hasLimit || rules.hasAccount {
      guard price.isFinite, rules.isFutures ? price != 0 : price > 0 else { return "no valid price" }
    }
    guard limits.contains(price) else { return PriceLimits.refusal }
    if !rules.isFutures, let reason = stockRefusal(of: order) { return reason }
    guard rules.hasAccount else { return nil }
    guard !request.direction.opens else {
      return instrument[side: request.direction].quantity > OrderRequest.quantityMax ? "the position is too large" : nil
    }
    if request.closesToday {
      guard contract.intradayClosingFee != nil else { return "the symbol has no `intradayClosingFee`" }
      let rivals: [Order] = instrument.openOrders.filter { $0.request.directionCode == request.directionCode }
      let wanted: Int64 = rivals.reduce(request.quantity) { $0 + $1.openQuantity }
      guard wanted <= instrument[side: request.direction].todayQuantity else { return "more than today's position" }
    }
    let closable: Int64 = closableQuantity(of: instrument, request.direction)
    return request.quantity > closable ? "more than the position that can be closed" : nil
  }

  /// The part of the side of a direction that is listed, and that no open order is closing.
  func closableQuantity(of instrument: Instrument, _ direction: Direction) -> Int64 {
    let side = instrument[side: direction]
    let locked = rules.restrictsSameDaySales && !rules.isFutures ? instrument.turnover(buying: true).quantity : 0
    return side.listed - side.offered - locked
  }

  private func stockRefusal(of order: Order) -> String? {
    let (request, instrument) = (order.request, order.instrument)
    guard request.direction.isLong || !rules.hasAccount else {
      note(.shortStocks)
      return "stocks cannot be sold short"
    }
    // An order of `afterTrading` is for the next day.
    if rules.matchesBooks, isDayOpen || !rules.hasAccount, !instrument.venue.takesOrders(at: order.time) {
      // The time of `beforeTrading`, a timer or a bar can lie before a session.
      let isEarly: Bool = order.time > instrument.book.time && !instrument.venue.hasClosed(at: order.time)
      guard rules.hasAccount, isEarly else { return "the exchange is closed" }
      note(.earlyOrder)
    }
    guard request.direction.isBuy else { return nil }
    guard instrument.lotSize == 1 else {
      return request.quantity % instrument.lotSize != 0 ? "no multiple of \(instrument.lotSize) shares" : nil
    }
    let most: Int64 = request.kind == .limit ? 100_000 : 50_000
    if rules.matchesBooks, request.quantity > most { return "more than \(most) shares" }
    return request.quantity < 200 ? "fewer than 200 shares" : nil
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
    order.instrument.openOrders.remove(order)
    if order.hasArrived { order.instrument.book.remove(order) }
    openCount -= 1
    // Rounding errors of the sum end with the last order.
    if openCount == 0 { account.frozen = 0 }
  }

  func end(_ order: Order, as status: OrderStatus, reason: String = "") {
    release(order.openQuantity, of: order)
    close(order)
    record(order, status, reason: reason)
  }

  @inline(never)
  func record(_ order: Order, _ status: OrderStatus, reason: String = "") {
    changes.append(
      OrderChange(order: order, status: status, time: max(time, order.time), filledSoFar: order.filled, reason: reason))
  }

  /// Fills a quantity that the market allows, unless the cash does not pay for it.
  func fillIfPaid(_ order: Order, _ quantity: Int64, at price: Double, time: Int64, isPassive: Bool = false) -> Bool {
    // Adjusted prices of stocks can be negative; a purchase would then bring cash.
    guard rules.isFutures || price > 0 else { return false }
    let (instrument, direction) = (order.instrument, order.direction)
    // Each level of a book is a fill, so there the minimum commission is for the whole order.
    let earlier: Double = rules.hasSnapshots ? order.filled.value : 0
    let cost: Double = account.cost(instrument, direction, quantity: quantity, price: price, after: earlier)
    let fee: Double = account.fee(
      instrument, direction, closesToday: order.request.closesToday, quantity: quantity, price: price, after: earlier)
    let part: Double = Double(quantity) / Double(order.openQuantity)
    // The reserve of the remaining quantity falls by the commission that this fill pays in advance.
    let wholeFee: Double = account.fee(
      instrument, direction, quantity: order.openQuantity, price: price, after: earlier)
    let prepaid: Double = rules.hasSnapshots ? max(0, min(fee - wholeFee * part, order.frozen * (1 - part))) : 0
    let reserved: Double = order.frozen * part + prepaid
    guard cost <= reserved + 1e-6 || account.covers(cost, reserved: reserved) else {
      note(.cashAtFill)
      return false
    }
    fill(order, quantity, at: price, time: max(time, order.time), fee: fee, isPassive: isPassive)
    order.frozen -= prepaid
    account.frozen -= prepaid
    return true
  }

  private func fill(_ order: Order, _ quantity: Int64, at price: Double, time: Int64, fee: Double, isPassive: Bool) {
    let instrument = order.instrument
    let fill = Turnover(quantity: quantity, value: price * Double(quantity) * instrument.multiplier)
    release(quantity, of: order)
    if rules.hasAccount {
      account.book(
        instrument, order.direction, closesToday: order.request.closesToday, quantity: quantity, price: price, fee: fee)
      account.count(fill, instrument, order.direction)
    }
    order.filled.quantity += quantity
    order.filled.value += fill.value
    if order.openQuantity == 0 { close(order) }
    if instrument[side: order.direction].quantity == 0 { spendExits(of: instrument, isLong: order.direction.isLong) }
    changes.append(
      OrderChange(
        order: order, status: order.isOpen ? .partlyFilled : .filled, time: time, filledSoFar: order.filled, fill: fill,
        price: price, fee: fee, isPassive: isPassive))
  }
}
