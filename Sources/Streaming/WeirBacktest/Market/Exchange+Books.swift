import WeirHost
import WeirTables

// The rules by which orders meet snapshots of the order book, for backtests and for the simulator.
// Source: DolphinDB documentation, the tutorial of the plug-in MatchingEngineSimulator.
extension Exchange {
  /// Lets the orders of an instrument meet its new snapshot: first cancellations, then the resting orders, and then
  /// the orders whose latency has passed.
  func meetSnapshot(of instrument: Instrument) {
    let book: Book = instrument.book
    for order in book.inTransit where order.hasArrived { cancelIfDue(order) }
    if !instrument.openOrders.isEmpty, let columns = book.columns, isTradable(instrument) {
      matchResting(book.purchases, columns)
      matchResting(book.sales, columns)
    }
    guard rules.hasCommonClock else { return advanceTransit(of: book) }
    for other in busyBooks { advanceTransit(of: other) }
    busyBooks.removeAll { $0.inTransit.isEmpty }
  }

  /// Starts the transit of a new order or of a cancellation. Without latency it ends at once.
  func dispatch(_ order: Order) {
    let book: Book = order.instrument.book
    advance(order)
    guard order.isInTransit else { return }
    if rules.hasCommonClock, book.inTransit.isEmpty { busyBooks.append(book) }
    book.inTransit.append(order)
  }

  // MARK: Latency

  private func advanceTransit(of book: Book) {
    guard !book.inTransit.isEmpty else { return }
    for order in book.inTransit { advance(order) }
    book.inTransit.removeAll { !$0.isInTransit }
  }

  private func advance(_ order: Order) {
    let instrument: Instrument = order.instrument
    if order.isOpen, !order.hasArrived, isDue(order.time, in: instrument.book), let columns = instrument.book.columns,
      instrument.book.time != order.skippedTime, isTradable(instrument),
      instrument.venue.takesOrders(at: order.time) || instrument.venue.takesOrders(at: instrument.book.time)
    {
      arrive(order, columns)
      if !order.isOpen, order.openQuantity > 0 { instrument.book.failedTime = instrument.book.time }
    }
    cancelIfDue(order)
  }

  private func isDue(_ sent: Int64, in book: Book) -> Bool {
    let now: Int64 = rules.hasCommonClock ? time : book.time
    let latency: Int64 = rules.latencyMilliseconds
    return latency < 0 || (latency == 0 ? now >= sent : now > sent.clampedSum(latency))
  }

  private func isTradable(_ instrument: Instrument) -> Bool {
    guard instrument.venue.isInAuction(at: instrument.book.time) else { return true }
    note(.auction)
    return false
  }

  private func cancelIfDue(_ order: Order) {
    guard let sent = order.cancelTime, isDue(sent, in: order.instrument.book) else { return }
    order.cancelTime = nil
    cancelNow(order)
  }

  // MARK: New orders

  /// Confirms an order, fills it at the prices of the book, and puts its rest into the queue.
  private func arrive(_ order: Order, _ columns: BookColumns) {
    let (instrument, kind) = (order.instrument, order.request.kind)
    let (book, limits) = (instrument.book, instrument.fixedLimits ?? instrument.limits)
    order.hasArrived = true
    if !rules.hasAccount, rules.latencyMilliseconds >= 0, order.time < book.firstTime {
      return end(order, as: .refused, reason: "there is no snapshot before the order")
    }
    order.limit = limits.limit(of: order.request)
    if let limit = order.limit, !limits.contains(limit) { return end(order, as: .refused, reason: PriceLimits.refusal) }
    if !rules.confirmsAtOnce { record(order, .accepted) }
    if kind == .ownBest || kind == .oppositeBest {
      guard limit(order, to: book.bestPrice(buying: order.direction.isBuy == (kind == .ownBest))) else { return }
    }
    let depth: Int = kind == .bestFive || kind == .bestFiveThenLimit ? min(5, rules.depth) : rules.depth
    let isWhole: Bool = kind == .wholeSweep || order.request.validity == .allOrNothing
    if isWhole, !canFill(order, columns) { return end(order, as: .cancelled) }
    let lastFill: Double = takeLevels(order, columns, depth: depth, isPassive: false)
    guard order.isOpen else { return }
    if isWhole || kind == .bestFive || kind == .sweep || order.request.validity != .day {
      return end(order, as: .cancelled)
    }
    if kind == .bestFiveThenLimit {
      guard limit(order, to: lastFill.orPrice(book.bestPrice(buying: order.direction.isBuy))) else { return }
    }
    order.queueAhead = shownQuantity(at: order, columns) ?? 0
    book.add(order)
  }

  /// Turns a market order into a limit order, within its protective limit.
  /// - Returns: false if there is no price; the order is then cancelled.
  private func limit(_ order: Order, to price: Double) -> Bool {
    if price == 0 { end(order, as: .cancelled) } else if order.accepts(price) { order.limit = price }
    return order.isOpen
  }

  /// The quantity of the market's own side at the order's price; nil for a price beyond the last level.
  private func shownQuantity(at order: Order, _ columns: BookColumns) -> Double? {
    guard let limit = order.limit else { return 0 }
    let ladder: Ladder = columns.side(buying: order.direction.isBuy)
    for level in ladder.levels(of: order.instrument.book.row, atMost: .max) {
      let price: Double = ladder.price(level)
      if price != 0, order.accepts(price) { return abs(price - limit) <= Order.tolerance ? ladder.quantity(level) : 0 }
    }
    return nil
  }

  private func canFill(_ order: Order, _ columns: BookColumns) -> Bool {
    let ladder: Ladder = columns.side(buying: !order.direction.isBuy)
    let levels: Range<Int> = ladder.levels(of: order.instrument.book.row, atMost: rules.depth)
    var open: Int64 = order.openQuantity
    var (value, cost): (Double, Double) = (0, 0)
    for level in levels where open > 0 && ladder.price(level) != 0 && order.accepts(ladder.price(level)) {
      let slot: Int = Book.slot(level - levels.lowerBound, isTrade: false, for: order)
      let part: Int64 = quantity(upTo: open, of: ladder.quantity(level) * rules.bookRatio, slot, order.instrument)
      guard part > 0 else { continue }
      cost += account.cost(order.instrument, order.direction, quantity: part, price: ladder.price(level), after: value)
      value += ladder.price(level) * Double(part) * order.instrument.multiplier
      open -= part
    }
    return open == 0 && (cost <= order.frozen + 1e-6 || account.covers(cost, reserved: order.frozen))
  }

  // MARK: Resting orders

  /// - Parameter orders: those of one side, by price and then by time.
  private func matchResting(_ orders: [Order], _ columns: BookColumns) {
    guard let first = orders.first else { return }
    let (book, lastPrice) = (first.instrument.book, first.instrument.bar.close)
    let opposite: Double = book.bestPrice(buying: !first.direction.isBuy)
    for order in orders {
      if let trades = columns.trades {
        takeTrades(order, trades)
      } else if lastPrice != 0, order.accepts(lastPrice) {
        takeVolume(order, columns)
      } else if opposite == 0 || !order.accepts(opposite) {
        return
      }
      takeLevels(order, columns, depth: rules.depth, isPassive: true)
      if columns.trades != nil, let shown = shownQuantity(at: order, columns) {
        order.queueAhead = min(order.queueAhead, shown)
      }
    }
  }

  /// Mode 1: the whole volume since the previous snapshot counts as traded at the last price.
  private func takeVolume(_ order: Order, _ columns: BookColumns) {
    let (row, lastPrice) = (order.instrument.book.row, order.instrument.bar.close)
    let (bought, sold) = (columns.boughtVolume[row], columns.soldVolume[row])
    let price: Double = order.restingPrice ?? lastPrice
    // A trade beyond the order's price shows that the queue before it is gone. Without volume, the last price is old.
    if bought + sold > 0, abs((order.limit ?? lastPrice) - lastPrice) > Order.tolerance { order.queueAhead = 0 }
    let share: Double = passQueue(of: order, with: order.direction.isBuy ? sold : bought) * rules.volumeRatio
    let hasFilled: Bool = take(order, share, Book.slot(0, isTrade: true, for: order), at: price, isPassive: true)
    if hasFilled, bought != sold { note(.intervalSide) }
  }

  /// Mode 2: each trade at the order's price or beyond it counts in full.
  private func takeTrades(_ order: Order, _ trades: Ladder) {
    let all: Range<Int> = trades.levels(of: order.instrument.book.row, atMost: .max)
    for trade in all where order.isOpen && trades.price(trade) != 0 && order.accepts(trades.price(trade)) {
      let slot: Int = Book.slot(trade - all.lowerBound, isTrade: true, for: order)
      let rest: Double = passQueue(of: order, with: trades.quantity(trade))
      _ = take(order, rest, slot, at: order.restingPrice ?? trades.price(trade), isPassive: true)
    }
  }

  /// Shortens the queue before an order, and returns the volume that is left.
  private func passQueue(of order: Order, with volume: Double) -> Double {
    let passed: Double = min(order.queueAhead, max(volume, 0))
    order.queueAhead -= passed
    return volume - passed
  }

  // MARK: Fills

  /// Fills an order from the opposite side: a new one at the prices of the levels, and a resting one at its own.
  /// - Returns: the price of the last fill; 0 without one.
  @discardableResult
  private func takeLevels(_ order: Order, _ columns: BookColumns, depth: Int, isPassive: Bool) -> Double {
    let ladder: Ladder = columns.side(buying: !order.direction.isBuy)
    let levels: Range<Int> = ladder.levels(of: order.instrument.book.row, atMost: depth)
    var lastFill: Double = 0
    for level in levels where order.isOpen && ladder.price(level) != 0 {
      guard order.accepts(ladder.price(level)) else { break }
      let price: Double = isPassive ? order.restingPrice ?? ladder.price(level) : ladder.price(level)
      let slot: Int = Book.slot(level - levels.lowerBound, isTrade: false, for: order)
      let share: Double = ladder.quantity(level) * rules.bookRatio
      if take(order, share, slot, at: price, isPassive: isPassive) {
        lastFill = price
      } else if quantity(upTo: order.openQuantity, of: share, slot, order.instrument) > 0 {
        // The cash does not pay for this level, and no order passes a better price.
        break
      }
    }
    return lastFill
  }

  /// Fills an order from what other orders have left of a share.
  /// - Returns: whether there was a fill.
  @inline(never)
  private func take(_ order: Order, _ share: Double, _ slot: Int, at price: Double, isPassive: Bool) -> Bool {
    let quantity: Int64 = quantity(upTo: order.openQuantity, of: share, slot, order.instrument)
    guard quantity > 0, fillIfPaid(order, quantity, at: price, time: time, isPassive: isPassive) else { return false }
    order.instrument.book[taken: slot] += quantity
    return true
  }

  private func quantity(upTo wanted: Int64, of share: Double, _ slot: Int, _ instrument: Instrument) -> Int64 {
    let taken: Int64 = instrument.book[taken: slot]
    let room: Int64 = max(0, share.wholeQuantity - taken)
    guard room < wanted else { return wanted }
    if taken > 0 { note(.sharedBook) }
    if room % instrument.lotSize != 0 { note(.wholeLots) }
    return room - room % instrument.lotSize
  }
}
