import WeirHost

// The rules by which orders meet bars.
extension Exchange {
  /// Fills what the present bar of the order's instrument allows.
  func meetBar(_ order: Order) {
    let bar = order.instrument.bar
    if rules.isDaily {
      guard order.time.date <= bar.time.date else { return }
      // The close has triggered an exit, so the open is in its past.
      trade(order, atFixedPrice: rules.mode == .later || order.request.isExit ? bar.close : bar.open)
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
    let instrument = order.instrument
    let room = (rules.volumeRatio * instrument.bar.volume).wholeQuantity - instrument.takenVolume
    let quantity = min(order.openQuantity, room)
    if quantity < order.openQuantity { note(.sharedVolume) }
    guard quantity > 0, quantity == order.openQuantity || order.request.validity != .allOrNothing else { return }
    if fillIfPaid(order, quantity, at: price, time: instrument.bar.time) { instrument.takenVolume += quantity }
  }
}
