import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// An engine of `MatchingEngineSimulator`: an `Exchange` without an account, which writes each change of an order into
/// a table.
final class MatchEngine: NamedEngine, MessageTarget, TextRepresentable, @unchecked Sendable {
  // Unchecked: `lock` guards what changes.
  /// The boundary between trading days, at which open orders end.
  private enum Schedule {
    case midnight, nightSession, never
  }

  let name: String
  let user: String
  let board: EngineBoard
  let details: DetailsOutput
  private(set) var exchange: Exchange
  /// The symbols whose quotes are ignored, and whose orders are refused.
  var stoppedSymbols: [String] = []
  private let schedule: Schedule
  private let quotes: MessageSchema
  private let orders: MessageSchema
  private let lock = EngineLock()
  private var isDropped = false

  /// - Parameter call: of `createMatchEngine`.
  init(_ call: borrowing Call) throws {
    guard let name = try call.optionalText(0) else { throw call.invalid(0, "must not be empty") }
    self.name = name
    user = call.session.user
    board = MatchEngine.board(of: call.session)
    let (market, config) = (try call.string(1), try ConfigReader(try call.dictionary(2)))
    let rules: MarketRules = try MatchEngine.rules(config, market: market)
    exchange = Exchange(rules)
    schedule = market == "universal" ? .never : market == "commodity" ? .nightSession : .midnight
    quotes = try MessageSchema(try call.shape("dummyQuoteTable"), map: try call.dictionary(4))
    orders = try MessageSchema(try call.shape("dummyUserOrderTable"), map: try call.dictionary(6))
    details = try DetailsOutput(config, clock: call.session.host.clock)
    _ = try QuoteTable(quotes.renamed(quotes.shape.columns), rules)
    _ = try orderColumns(orders.shape.columns)
    if call.isGiven("orderDetailsOutput") { try details.setTarget(7, of: call) }
  }

  /// The site's board, also inside a monitor of event processing: the names of simulators are global.
  static func board(of session: SessionContext) -> EngineBoard {
    session.site.services.existing() ?? EngineBoard.of(session)
  }

  private static func rules(_ config: ConfigReader, market: String) throws -> MarketRules {
    var rules = MarketRules()
    rules.hasAccount = false
    switch market {
    case "XSHG": rules.venue = .shanghai
    case "XSHE": rules.venue = .shenzhen
    case "commodity", "equity", "universal": rules.venue = .other
    default:
      throw KernelError.unsupported(
        "the exchange '\(market)' is not built: use XSHG, XSHE, commodity, equity or universal")
    }
    let dataType = Int(try config.number("dataType", in: 0...100) ?? 1)
    guard dataType == 1 || dataType == 6 else {
      throw KernelError.unsupported(
        "`dataType` \(dataType)\(dataType == 0 ? " (ticks)" : "") is not built: use 1 for snapshots of stocks, "
          + "or 6 for those of futures")
    }
    rules.isFutures = dataType == 6
    rules.data = try config.number("matchingMode", in: 1...2) == 2 ? .snapshotsWithTrades : .snapshots
    try config.readBookRules(into: &rules)
    return rules
  }

  /// Runs `body` as the only task, and then writes the changes of orders.
  /// - Throws: `.value` for a dropped engine, and for one whose output leads back to it.
  func perform(_ body: () throws -> Void) throws {
    guard !lock.isHeldByThisTask else { throw KernelError.value("the output of the engine '\(name)' leads back to it") }
    try lock.hold {
      guard !isDropped else { throw KernelError.value("the engine '\(name)' has been stopped or dropped") }
      details.begin()
      try body()
      try details.write(from: exchange)
    }
  }

  /// Forgets all quotes and orders. The ids of orders go on.
  func reset(cancellingOrders: Bool) throws {
    if cancellingOrders { for order in exchange.openOrders { exchange.cancelNow(order) } }
    try details.write(from: exchange)
    exchange = Exchange(exchange.rules, firstID: exchange.nextID)
    stoppedSymbols = []
  }

  // MARK: Messages

  func takeMessage(_ call: borrowing Call) throws -> Cell {
    let kind: Int = try call.int(2)
    guard kind == 1 || kind == 2 else { throw call.invalid(2, "must be 1 for quotes or 2 for orders") }
    guard kind == 2 else {
      try append(try quotes.columns(of: call))
      return .missing
    }
    let columns: [Vector] = try orderColumns(try orders.columns(of: call))
    let ids: Vector = try Vector.empty(.long)
    try perform {
      let messages: [OrderMessage] = try (0..<columns[0].count).map { try read(AnyVector.row($0, of: columns)) }
      for message in messages { try ids.append(.long(send(message))) }
    }
    return .vector(ids)
  }

  /// Takes all snapshots, or none.
  @discardableResult
  func append(_ columns: [Vector]) throws -> Int {
    guard columns.count == quotes.shape.columns.count, columns.allSatisfy({ $0.count == columns[0].count }) else {
      throw KernelError.shape("the quotes must have the columns of `dummyQuoteTable`")
    }
    try perform {
      let table = try QuoteTable(quotes.renamed(columns), exchange.rules)
      for row in 0..<table.count {
        let previous: Int64 = row == 0 ? exchange.time : table.time(at: row - 1)
        guard !table.time(at: row).isNull, !table.symbol(at: row).isEmpty else { throw table.incomplete(row) }
        guard table.time(at: row) >= previous else { throw table.unsorted(row, after: previous) }
      }
      for row in 0..<table.count {
        try Interruption.check(atRow: row)
        begin(at: table.time(at: row))
        let symbol: String = table.symbol(at: row)
        if !stoppedSymbols.contains(symbol) { exchange.take(row: row, of: table, for: exchange.instrument(symbol)) }
      }
    }
    return columns[0].count
  }

  private func begin(at time: Int64) {
    let day: Int64 = day(of: time)
    if day != exchange.day, !exchange.day.isNull {
      for order in exchange.openOrders where self.day(of: order.time) < day { exchange.cancelNow(order) }
      exchange.clearBooks()
    }
    exchange.begin(step: time, day: day)
  }

  private func day(of time: Int64) -> Int64 {
    guard schedule == .nightSession else { return schedule == .never ? 0 : time.date }
    // A session from 18:00 on belongs to the next weekday. Day 0 was a Thursday.
    let day: Int64 = time.clampedSum(6 * 3_600_000).date
    let weekday: Int64 = day + 3 - (day + 3).flooredDivision(by: 7) * 7
    return weekday < 5 ? day : day + 7 - weekday
  }

  // MARK: Orders

  /// An order, or the cancellation of the order with the id `request.userID`.
  private typealias OrderMessage = (request: OrderRequest, isCancellation: Bool)

  /// The columns that `OrderReader.simulated` reads, and then the id.
  private func orderColumns(_ given: [Vector]) throws -> [Vector] {
    let rows: TableSnapshot = orders.renamed(given)
    let names: [String] = [
      "symbol", "timestamp", "orderType", "price", "orderQty", "direction", "timeInForce", "orderId",
    ]
    return try names.map { name in
      guard name == "timeInForce", rows.columnIndex(name) == nil else {
        return rows.columns[try rows.requiredColumn(name)]
      }
      return try Vector.nulls(.int, count: rows.rowCount)
    }
  }

  private func read(_ values: AnyVector) throws -> OrderMessage {
    let isCancellation: Bool = try OrderReader.integer(values, 2, "type") == 6
    if isCancellation {
      // Only the time and the id of a cancellation count.
      try values.set(2, .int(5))
      if Direction(rawValue: Int(try OrderReader.integer(values, 5, "direction") ?? 0)) == nil {
        try values.set(5, .int(1))
      }
    }
    var request: OrderRequest = try OrderReader.simulated.request(values, exchange.rules)
    request.userID = try OrderReader.integer(values, 7, "id") ?? .null
    request.receipt = (details.startTime, exchange.time)
    return (request, isCancellation)
  }

  /// - Returns: the id of the order.
  private func send(_ message: OrderMessage) -> Int64 {
    let request: OrderRequest = message.request
    guard message.isCancellation else {
      let isStopped: Bool = stoppedSymbols.contains(request.symbol)
      let order: Order = exchange.submit(request, refusal: isStopped ? "the symbol has been stopped" : nil)
      exchange.matchNewOrders()
      return Int64(order.id)
    }
    if let order = exchange.order(id: request.userID) {
      exchange.cancel(order, at: request.time)
    } else {
      let instrument: Instrument = exchange.instrument(request.symbol)
      let unknown = Order(id: Int(request.userID), request, instrument, time: request.time ?? exchange.time)
      exchange.record(unknown, .cancellationRefused, reason: "there is no such order")
    }
    return request.userID
  }

  // MARK: Engine

  var kind: TableKind { .regular }
  func columnShape() -> TableSnapshot { quotes.shape }
  var kindName: String { "MatchingEngineSimulator" }
  var displayText: String { "<\(kindName) \(name)>" }
  var usesClock: Bool { false }
  var wakeTime: Int64? { nil }
  func wake() {}
  func didDrop() throws { try lock.hold { isDropped = true } }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }
}
