import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions that make and find orders.
extension BacktestCatalog {
  static let orders: [Builtin] = [
    function(
      "submitOrder(engine, msg, [label=''], [orderType=0], [accountType], [algoOrderParam], [assetType])", account: 4
    ) { backtest, call in
      try call.requireAccount(6, of: backtest)
      let requests = try requests(call, of: backtest)
      var ids: [Int] = []
      try backtest.changeOrders(in: call.session) { ids = requests.map { backtest.exchange.submit($0).id } }
      guard call[1].table != nil else { return .long(ids[0]) }
      let vector = try Vector.empty(.long, capacity: ids.count)
      for id in ids { try vector.append(.long(id)) }
      return .vector(vector)
    },
    function("cancelOrder(engine, [symbol], [orders], [label], [assetType])", account: 4) { backtest, call in
      let orders = try selectedOrders(call, of: backtest.exchange)
      try backtest.changeOrders(in: call.session) { for order in orders { backtest.exchange.cancel(order) } }
      return .missing
    },
    function("getOpenOrders(engine, [symbol], [orders], [label], [outputQueuePosition=false], [assetType])", account: 5)
    {
      backtest, call in
      guard try !call.bool(4, default: false) else {
        throw KernelError.unsupported("\(call.name): `outputQueuePosition` is not built")
      }
      let orders = try selectedOrders(call, of: backtest.exchange).filter(\.isOpen)
      return backtest.isOldForm
        ? try backtest.layouts.openOrder.table(orders) : backtest.layouts.openOrder.tuple(orders)
    },
    function("setPosition(engine, symbol, qty, orderPrice, [lastPrice], [assetType])", account: 5) { backtest, call in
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
    instrument.long.todayQuantity = 0
    instrument.short.todayQuantity = 0
  }

  /// Orders that are named by their ids may have ended.
  private static func selectedOrders(_ call: borrowing Call, of exchange: Exchange) throws -> [Order] {
    if let symbol = try call.optionalText(1) { return exchange.knownInstrument(symbol)?.openOrders ?? [] }
    if call.has(2), !call[2].isNull {
      let ids = try call.vectorOrScalar(2)
      return try (0..<ids.count).map { row in
        guard let order = exchange.order(id: try ids.cell(at: row).asInt64()) else {
          throw call.invalid(2, "has \(ids.text(at: row)), which is no order")
        }
        return order
      }
    }
    guard let label = try call.optionalText(3) else { return exchange.openOrders }
    return exchange.openOrders.filter { $0.request.label.hasSameBytes(as: label) }
  }

  private static func requests(_ call: borrowing Call, of backtest: Backtester) throws -> [OrderRequest] {
    let (rules, algorithm) = (backtest.settings.rules, try call.int(3, default: 0))
    guard [0, 5, 6].contains(algorithm) else {
      throw KernelError.unsupported("\(call.name): the `orderType` \(algorithm) is not built: use 0, 5 or 6")
    }
    let label: String = try call.optionalText(2) ?? ""
    func request(_ values: AnyVector) throws -> OrderRequest {
      let layout: OrderReader = algorithm != 0 || values.count == 12 ? .full : rules.isFutures ? .futures : .stock
      guard values.count == layout.count, values.cell(at: 0).stringValue?.isEmpty == false else {
        throw KernelError.shape("an order is (symbol, \(layout.parts))")
      }
      var request: OrderRequest = try layout.request(values, rules)
      request.label = label
      if algorithm != 0 { request.exits = try layout.exits(values, of: request, closesAtMarket: algorithm == 6) }
      return request
    }
    if let tuple = call[1].tuple { return [try request(tuple)] }
    guard let rows = call[1].table?.snapshot else { throw call.expected(1, "a tuple or a table") }
    return try (0..<rows.rowCount).map { try request(AnyVector.row($0, of: rows.columns)) }
  }
}
