import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions that make and find orders.
extension BacktestCatalog {
  static let orders: [Builtin] = [
    function("submitOrder(engine, msg, [label=''], [orderType=0])") { backtest, call in
      guard try call.int(3, default: 0) == 0 else {
        throw KernelError.unsupported("\(call.name): an `orderType` other than 0 is not built")
      }
      let requests = try requests(call, of: backtest)
      var ids: [Int] = []
      try backtest.changeOrders(in: call.session) { ids = requests.map(backtest.exchange.submit) }
      guard call[1].table != nil else { return .long(ids[0]) }
      let vector = try Vector.empty(.long, capacity: ids.count)
      for id in ids { try vector.append(.long(id)) }
      return .vector(vector)
    },
    function("cancelOrder(engine, [symbol], [orders], [label])") { backtest, call in
      let orders = try selectedOrders(call, of: backtest.exchange)
      try backtest.changeOrders(in: call.session) { orders.forEach(backtest.exchange.cancel) }
      return .missing
    },
    function("getOpenOrders(engine, [symbol], [orders], [label], [outputQueuePosition=false])") { backtest, call in
      guard try !call.bool(4, default: false) else {
        throw KernelError.unsupported("\(call.name): `outputQueuePosition` is not built: bars have no order book")
      }
      let orders = try selectedOrders(call, of: backtest.exchange).filter(\.isOpen)
      return backtest.isOldForm
        ? try backtest.layouts.openOrder.table(orders) : backtest.layouts.openOrder.tuple(orders)
    },
    function("setPosition(engine, symbol, qty, orderPrice, [lastPrice])") { backtest, call in
      try setPosition(call, of: backtest)
      return .missing
    },
  ]

  private static func setPosition(_ call: borrowing Call, of backtest: Backtester) throws {
    guard !backtest.hasStarted else { throw KernelError.value("\(call.name) must be called before the first bar") }
    let exchange = backtest.exchange
    let (instrument, quantity, price) = (exchange.instrument(try call.string(1)), try call.int(2), try call.double(3))
    guard instrument.contract != nil else { throw call.invalid(1, "is not in `securityReference`") }
    guard quantity != 0, abs(quantity) <= OrderRequest.quantityMax, quantity > 0 || exchange.rules.isFutures,
      max(instrument.long.quantity, instrument.short.quantity) <= OrderRequest.quantityMax
    else { throw call.invalid(2, "must be a positive quantity, or for futures a negative one") }
    guard price > 0, price.isFinite else { throw call.invalid(3, "must be a positive price") }
    let last = try call.double(4, default: 0)
    let cost = price * Double(abs(quantity)) * instrument.multiplier * (instrument.contract?.marginRatio ?? 1)
    guard exchange.account.covers(cost) else {
      throw KernelError.value("\(call.name): the cash does not pay for the position")
    }
    exchange.account.book(
      instrument, quantity > 0 ? .buyToOpen : .sellToOpen, quantity: Int64(abs(quantity)), price: price, fee: 0)
    instrument.lastPrice = last > 0 && last.isFinite ? last : price
    instrument.long.lastDayQuantity = instrument.long.quantity
    instrument.short.lastDayQuantity = instrument.short.quantity
  }

  /// Orders that are named by their ids may have ended.
  private static func selectedOrders(_ call: borrowing Call, of exchange: Exchange) throws -> [Order] {
    if let symbol = try call.optionalText(1) { return exchange.knownInstrument(symbol)?.openOrders ?? [] }
    if call.has(2), !call[2].isNull {
      let ids = try call.vectorOrScalar(2)
      return try (0..<ids.count).map { row in
        let id = try ids.cell(at: row).asInt64()
        guard id >= 1, id <= exchange.orders.count else {
          throw call.invalid(2, "has \(ids.text(at: row)), which is no order")
        }
        return exchange.orders[Int(id) - 1]
      }
    }
    guard let label = try call.optionalText(3) else { return exchange.openOrders }
    return exchange.openOrders.filter { $0.request.label.hasSameBytes(as: label) }
  }

  private static func requests(_ call: borrowing Call, of backtest: Backtester) throws -> [OrderRequest] {
    let reader = OrderReader(backtest: backtest, label: try call.optionalText(2) ?? "")
    if let tuple = call[1].tuple { return [try reader.request(count: tuple.count) { tuple.cell(at: $0) }] }
    guard let rows = call[1].table?.snapshot else { throw call.expected(1, "a tuple or a table") }
    return try (0..<rows.rowCount).map { row in
      try reader.request(count: rows.columns.count) { rows.columns[$0].cell(at: row) }
    }
  }
}

/// Reads the values of an order by their positions.
private struct OrderReader {
  let backtest: Backtester
  let label: String

  /// - Throws: `.shape`, `.type` and `.value` for values that are no order; `.unsupported` for other types of orders.
  func request(count: Int, _ value: (Int) -> Cell) throws -> OrderRequest {
    let isFutures = backtest.settings.rules.isFutures
    guard count == (isFutures ? 9 : 6), let symbol = value(0).stringValue, !symbol.isEmpty else {
      let parts =
        isFutures
        ? "exchange, time, type, price, stop price, quantity, direction, validity"
        : "time, type, price, quantity, direction"
      throw KernelError.shape("an order is (symbol, \(parts))")
    }
    let (time, quantity) = isFutures ? (2, 6) : (1, 4)
    let type = try integer(value(time + 1), "type") ?? 5
    guard type == 5 || type == 0 else {
      throw KernelError.unsupported("orders of the type \(type) are not built: use 5 for a limit, or 0 for the market")
    }
    let code = try integer(value(quantity + 1), "direction") ?? 0
    guard let direction = Direction(rawValue: Int(code)) else {
      throw KernelError.value("the direction of an order must be 1, 2, 3 or 4; \(code) is not built")
    }
    guard let validity = OrderRequest.Validity(rawValue: isFutures ? Int(try integer(value(8), "validity") ?? 0) : 0)
    else {
      throw KernelError.value("the validity of an order must be 0, 1 or 2")
    }
    return OrderRequest(
      symbol: symbol, exchange: isFutures ? value(1).text : "", time: try timestamp(value(time)), isMarket: type == 0,
      price: try number(value(time + 2), "price") ?? 0, quantity: try integer(value(quantity), "quantity") ?? 0,
      direction: direction, validity: validity, label: label)
  }

  /// Nil for null.
  private func number(_ value: borrowing Cell, _ name: String) throws -> Double? {
    guard !value.isNull, !value.isMissing else { return nil }
    guard value.isScalar, value.elementType.isNumeric || value.elementType.isDecimal else {
      throw KernelError.type("the \(name) of an order must be a number, got \(ValueDescription.short(value))")
    }
    return try value.asDouble()
  }

  /// A fraction is cut off.
  private func integer(_ value: borrowing Cell, _ name: String) throws -> Int64? {
    try number(value, name).map { Int64(max(-1e18, min($0, 1e18)) + ($0 > 0 ? 1e-6 : 0)) }
  }

  private func timestamp(_ value: borrowing Cell) throws -> Int64? {
    guard !value.isNull, !value.isMissing else { return nil }
    if let time = value.moment(.timestamp) { return time }
    guard value.isScalar, value.elementType.hasDate else {
      throw KernelError.type("the time of an order must be a TIMESTAMP, got \(ValueDescription.short(value))")
    }
    return try value.cast(to: .timestamp).rawInteger
  }
}
