/// The stop loss and the take profit of an order that opens a position. A price of 0 is none.
final class ExitPlan {
  fileprivate(set) var stopLoss: Double
  fileprivate(set) var takeProfit: Double
  /// The distance of the closing limit order from the last price; nil for a market order.
  let slippage: Double?
  /// The time after which the opening order is cancelled.
  let expiry: Int64?
  /// The latest closing order, and the quantity that the earlier ones have closed.
  fileprivate var exit: Order?
  fileprivate var closedQuantity: Int64 = 0

  init(stopLoss: Double, takeProfit: Double, slippage: Double?, expiry: Int64?) {
    self.stopLoss = stopLoss
    self.takeProfit = takeProfit
    self.slippage = slippage
    self.expiry = expiry
  }

  fileprivate func isTriggered(by price: Double, isLong: Bool) -> Bool {
    let (floor, ceiling) = isLong ? (stopLoss, takeProfit) : (takeProfit, stopLoss)
    return floor != 0 && price <= floor + Order.tolerance || ceiling != 0 && price >= ceiling - Order.tolerance
  }
}

extension Exchange {
  func expireBrackets(of instrument: Instrument) {
    for entry in instrument.brackets where entry.isOpen && time > entry.request.exits?.expiry ?? .max {
      end(entry, as: .cancelled)
    }
  }

  /// Submits the closing orders that the last price triggers, and forgets the orders that have nothing left to close.
  func triggerExits(of instrument: Instrument) {
    var kept: [Order] = []
    for entry in instrument.brackets where watch(entry) { kept.append(entry) }
    instrument.brackets = kept
  }

  /// Keeps the exits of a position that has been closed from closing a later one.
  func spendExits(of instrument: Instrument, isLong: Bool) {
    for entry in instrument.brackets where entry.direction.isLong == isLong {
      guard let plan = entry.request.exits else { continue }
      plan.closedQuantity = entry.filled.quantity - (plan.exit?.filled.quantity ?? 0)
    }
  }

  /// Converts the prices and the unclosed quantities of the exits when each share becomes `factor` shares.
  func splitExits(of instrument: Instrument, by factor: Double) {
    for entry in instrument.brackets {
      guard let plan = entry.request.exits else { continue }
      plan.stopLoss /= factor
      plan.takeProfit /= factor
      let unclosed: Int64 = max(0, entry.filled.quantity - plan.closedQuantity - (plan.exit?.filled.quantity ?? 0))
      plan.closedQuantity += unclosed - (Double(unclosed) * factor).wholeQuantity
    }
  }

  /// - Returns: whether the order may need another closing order.
  private func watch(_ entry: Order) -> Bool {
    guard let plan = entry.request.exits, plan.exit?.isOpen != true else { return true }
    plan.closedQuantity += plan.exit?.filled.quantity ?? 0
    plan.exit = nil
    let (instrument, isLong) = (entry.instrument, entry.direction.isLong)
    // The strategy may have closed the position by itself.
    let held: Int64 = min(entry.filled.quantity - plan.closedQuantity, instrument[side: entry.direction].quantity)
    guard held > 0 else { return entry.isOpen }
    let quantity: Int64 = min(held, closableQuantity(of: instrument, entry.direction))
    let price: Double = instrument.bar.close
    guard quantity > 0, price != 0, plan.isTriggered(by: price, isLong: isLong),
      !rules.hasSnapshots || instrument.venue.takesOrders(at: time)
    else { return true }
    note(.exits)
    if entry.isOpen { end(entry, as: .cancelled) }
    var request = OrderRequest(
      symbol: instrument.symbol, exchange: entry.request.exchange, price: price, quantity: quantity,
      direction: isLong ? .sellToClose : .buyToClose, label: entry.request.label)
    request.isExit = true
    if let slippage = plan.slippage {
      let limit: Double = isLong ? price - slippage : price + slippage
      let bound: Double = isLong ? instrument.limits.lower : instrument.limits.upper
      request.price = instrument.limits.contains(limit) ? limit : bound
    } else {
      request.kind = .bounded
      request.hasLimit = false
    }
    let exit: Order = submit(request)
    plan.exit = exit
    // A refused order would be refused again at each quote.
    return exit.isOpen || exit.filled.quantity > 0
  }
}
