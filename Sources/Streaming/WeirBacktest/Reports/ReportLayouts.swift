import WeirTables

/// The columns of all results of a backtest.
///
/// - Source: DolphinDB documentation, the plug-in Backtest, interface description.
final class ReportLayouts {
  /// An instrument on a trading day.
  typealias DayRow = (instrument: Instrument, day: Int64)
  /// A change of an order, and its number in the run.
  typealias DetailRow = (offset: Int, element: OrderChange)

  let position: RecordLayout<Instrument>
  let dailyPosition: RecordLayout<DayRow>
  let statistics: RecordLayout<DayRow>
  let profit: RecordLayout<Instrument>
  let openOrder: RecordLayout<Order>
  let details: RecordLayout<DetailRow>
  /// The arguments of `onOrder` and `onTrade`.
  let orderReport: RecordLayout<OrderChange>
  let tradeReport: RecordLayout<OrderChange>
  let portfolio: RecordLayout<Portfolio>
  let summary: RecordLayout<ReturnSummary>

  init(_ settings: BacktestSettings) throws {
    position = try Self.position()
    dailyPosition = try Self.dailyPosition()
    statistics = try Self.statistics()
    profit = try RecordLayout([
      .text("symbol") { $0.symbol }, .double("pnl") { $0.profit }, .double("todayPnl") { $0.profit - $0.lastDayProfit },
    ])
    openOrder = try RecordLayout(Self.openOrderFields(settings.rules) + [.text("label") { $0.request.label }])
    details = try Self.details(settings)
    orderReport = try Self.orderReport(settings)
    tradeReport = try Self.tradeReport(settings)
    portfolio = try Self.portfolio(settings)
    summary = try Self.summary(settings)
  }

  private static func position() throws -> RecordLayout<Instrument> {
    try RecordLayout([
      .text("symbol") { $0.symbol },
      .long("lastDayLongPosition") { $0.long.lastDayQuantity },
      .long("lastDayShortPosition") { $0.short.lastDayQuantity },
      .long("longPosition") { $0.long.listed },
      .long("shortPosition") { $0.short.quantity },
      .double("longPositionAvgPrice") { $0.long.averagePrice },
      .double("shortPositionAvgPrice") { $0.short.averagePrice },
      .long("todayBuyVolume") { $0.turnover(buying: true).quantity },
      .long("todaySellVolume") { $0.turnover(buying: false).quantity },
      .double("todayBuyValue") { $0.turnover(buying: true).value },
      .double("todaySellValue") { $0.turnover(buying: false).value },
    ])
  }

  private static func dailyPosition() throws -> RecordLayout<DayRow> {
    try RecordLayout([
      .text("symbol") { $0.instrument.symbol },
      .long("tradeDate", .date) { $0.day },
      .long("lastDayLongPosition") { $0.instrument.long.lastDayQuantity },
      .long("lastDayShortPosition") { $0.instrument.short.lastDayQuantity },
      .long("longPosition") { $0.instrument.long.listed },
      .double("longPositionAvgPrice") { $0.instrument.long.averagePrice },
      .long("shortPosition") { $0.instrument.short.quantity },
      .double("shortPositionAvgPrice") { $0.instrument.short.averagePrice },
      .long("todayBuyVolume") { $0.instrument.turnover(buying: true).quantity },
      .double("todayBuyValue") { $0.instrument.turnover(buying: true).value },
      .long("todaySellVolume") { $0.instrument.turnover(buying: false).quantity },
      .double("todaySellValue") { $0.instrument.turnover(buying: false).value },
    ])
  }

  private static func statistics() throws -> RecordLayout<DayRow> {
    var fields: [RecordLayout<DayRow>.Field] = [
      .text("symbol") { $0.instrument.symbol }, .long("tradeDate", .date) { $0.day },
    ]
    for (index, name) in ["BuyOpen", "SellOpen", "SellClose", "BuyClose"].enumerated() {
      fields.append(.long("today\(name)TradeVolume") { $0.instrument.today[index].quantity })
      fields.append(.double("today\(name)TradeValue") { $0.instrument.today[index].value })
      fields.append(
        .double("today\(name)AvgPrice") { row in
          let fills = row.instrument.today[index]
          return fills.quantity == 0 ? 0 : fills.value / Double(fills.quantity) / row.instrument.multiplier
        })
    }
    return try RecordLayout(fields)
  }

  /// The columns that backtests and the simulator have in common.
  static func openOrderFields(_ rules: MarketRules) -> [RecordLayout<Order>.Field] {
    let matchesBooks: Bool = rules.matchesBooks
    return [
      .long("orderId") { Int64($0.id) },
      .long("timestamp", .timestamp) { $0.sendTime },
      .text("symbol") { $0.request.symbol },
      .double("price") { $0.request.price },
      .long("totalQty") { $0.request.quantity },
      .long("openQty") { $0.openQuantity },
      .int("direction") { $0.request.directionCode },
      // The plug-ins spell the name of this column so.
      .int("isMacthing") { $0.hasArrived || !matchesBooks ? 1 : 0 },
    ]
  }

  static var detailFields: [RecordLayout<DetailRow>.Field] {
    [
      .long("orderId") { Int64($0.element.order.id) },
      .text("symbol") { $0.element.order.request.symbol },
      .int("direction") { $0.element.order.request.directionCode },
      .long("sendTime", .timestamp) { $0.element.order.sendTime },
      .double("orderPrice") { $0.element.order.request.price },
      .long("orderQty") { $0.element.order.request.quantity },
      .long("tradeTime", .timestamp) { $0.element.time },
      .double("tradePrice") { $0.element.price },
      .long("tradeQty") { $0.element.fill.quantity },
      .int("orderStatus") { $0.element.status.rawValue },
    ]
  }

  private static func details(_ settings: BacktestSettings) throws -> RecordLayout<DetailRow> {
    var fields: [RecordLayout<DetailRow>.Field] = detailFields + [.text("label") { $0.element.order.request.label }]
    if settings.showsReasons { fields.append(.text("outputOrderInfo") { $0.element.reason }) }
    if settings.showsSequence { fields.append(.long("seqNum") { Int64($0.offset) }) }
    // DolphinDB's tutorials call the column of reasons so.
    if settings.showsReasons { fields.append(.text("orderInfo") { $0.element.reason }) }
    return try RecordLayout(fields)
  }

  /// For a cancellation, `tradeQty` is the cancelled quantity and `tradeValue` is 0.
  private static func orderReport(_ settings: BacktestSettings) throws -> RecordLayout<OrderChange> {
    var fields: [RecordLayout<OrderChange>.Field] = [
      .long("orderId") { Int64($0.order.id) },
      .text("symbol") { $0.order.request.symbol },
      .long("timestamp", .timestamp) { $0.order.sendTime },
      .long("qty") { $0.order.request.quantity },
      .double("price") { $0.order.request.price },
      .int("status") { $0.status.rawValue },
      .int("direction") { $0.order.request.directionCode },
      .long("tradeQty") { $0.status == .cancelled ? $0.order.openQuantity : $0.filledSoFar.quantity },
      .double("tradeValue") { $0.status == .cancelled ? 0 : $0.filledSoFar.value },
      .text("label") { $0.order.request.label },
      .long("updateTime", .timestamp) { $0.time },
    ]
    if settings.rules.isFutures { fields.insert(.text("symbolSource") { $0.order.request.exchange }, at: 2) }
    return try RecordLayout(fields)
  }

  private static func tradeReport(_ settings: BacktestSettings) throws -> RecordLayout<OrderChange> {
    try RecordLayout([
      .long("orderId") { Int64($0.order.id) },
      .text("symbol") { $0.order.request.symbol },
      .double("tradePrice") { $0.price },
      .long("tradeQty") { $0.fill.quantity },
      .double("tradeValue") { $0.fill.value },
      .double("totalFee") { $0.fee },
      .long("totalVolume") { $0.filledSoFar.quantity },
      .double("totalValue") { $0.filledSoFar.value },
      .int("direction") { $0.order.request.directionCode },
      .long("tradeTime", .timestamp) { $0.time },
      .double("orderPrice") { $0.order.request.price },
      .text("label") { $0.order.request.label },
    ])
  }

  private static func portfolio(_ settings: BacktestSettings) throws -> RecordLayout<Portfolio> {
    let values: [String: (Portfolio) -> Double] = [
      "cash": \.cash, "totalMarketValue": \.marketValue, "totalEquity": \.equity, "netValue": \.netValue,
      "totalReturn": { $0.netValue - 1 }, "ratio": \.dailyReturn, "pnl": { $0.equity - $0.previousEquity },
      "frozenFunds": \.frozen, "totalFee": \.fees, "floatingPnl": \.floatingProfit, "realizedPnl": \.realizedProfit,
      "totalPnl": { $0.equity - $0.firstEquity }, "margin": \.margin, "marginRatio": { $0.margin / $0.equity },
      "benchmarkClosePrice": \.benchmarkPrice, "benchmarkNetValue": \.benchmarkNetValue,
      "bottomNetValue": { $0.openingNetValue },
    ]
    var names =
      settings.rules.isFutures
      ? "margin floatingPnl realizedPnl totalPnl cash totalEquity marginRatio pnl netValue totalReturn ratio totalFee"
      : "cash totalMarketValue totalEquity netValue totalReturn ratio pnl frozenFunds totalFee floatingPnl realizedPnl "
        + "totalPnl"
    if settings.benchmark != nil { names += " benchmarkClosePrice benchmarkNetValue" }
    if settings.openingPositions != nil { names += " bottomNetValue" }
    let numbers = names.split(separator: " ").map { name -> RecordLayout<Portfolio>.Field in
      guard let value = values[String(name)] else { preconditionFailure("a portfolio has no \(name)") }
      return .double(String(name), value)
    }
    return try RecordLayout([.long("tradeDate", .date) { $0.day }] + numbers)
  }

  private static func summary(_ settings: BacktestSettings) throws -> RecordLayout<ReturnSummary> {
    var fields: [RecordLayout<ReturnSummary>.Field] = [
      .double("totalReturn", \.totalReturn),
      .double("annualReturn", \.annualReturn),
      .double("annualVolatility", \.annualVolatility),
      .double("annualSkew", \.skewness),
      .double("annualKur", \.kurtosis),
      .double("sharpeRatio", \.sharpeRatio),
      .double("maxDrawdown", \.drawdownMax),
      .double("drawdownRatio") { $0.annualReturn / $0.drawdownMax },
      .double("beta", \.beta),
      .double("alpha", \.alpha),
      .double("benchmarkReturn", \.benchmarkReturn),
      .double("annualExcessReturn", \.annualExcessReturn),
      .double("turnoverRate", \.turnoverRate),
      .double("dailyWinningRate", \.winningRate),
    ]
    if settings.rules.isFutures { fields.append(.double("maxMarginRatio", \.marginRatioMax)) }
    return try RecordLayout(fields)
  }
}
