import WeirHost
import WeirRuntime
import WeirTables

/// Reads the values of an order by their positions. The symbol comes first, and the type and the price follow the time.
final class OrderReader: Sendable {
  static let stock = OrderReader("time, type, price, quantity, direction", count: 6, time: 1, quantity: 4)
  static let futures = OrderReader(
    "exchange, time, type, price, stop price, quantity, direction, validity", count: 9, time: 2, quantity: 6)
  static let full = OrderReader(
    "exchange, time, type, price, stop loss, take profit, quantity, direction, slippage, validity, expiry", count: 12,
    time: 2, quantity: 7)
  static let simulated = OrderReader("time, type, price, quantity, direction, validity", count: 7, time: 1, quantity: 4)

  /// The names of the values after the symbol, for messages.
  let parts: String
  let count: Int
  private let time: Int
  private let quantity: Int

  private init(_ parts: String, count: Int, time: Int, quantity: Int) {
    self.parts = parts
    self.count = count
    self.time = time
    self.quantity = quantity
  }

  /// - Throws: `.type` and `.value` for values that are no order; `.unsupported` for other types of orders.
  func request(_ values: AnyVector, _ rules: MarketRules) throws -> OrderRequest {
    let symbol: String = values.text(at: 0)
    let type: Int64 = try Self.integer(values, time + 1, "type") ?? 5
    var kind: (kind: OrderRequest.Kind, hasLimit: Bool)? = type == 5 ? (.limit, true) : nil
    if kind == nil, rules.hasSnapshots, !rules.isFutures {
      kind = (rules.venue ?? Venue(ofStock: symbol)).orderKind(type)
    } else if type == 0 {
      kind = (.bounded, false)
    }
    guard let kind else {
      throw KernelError.unsupported("orders of the type \(type) are not built: use 5 for a limit, or 0 for the market")
    }
    let code: Int64 = try Self.integer(values, quantity + 1, "direction") ?? 0
    let closesToday: Bool = rules.isFutures && rules.hasAccount && (code == 6 || code == 7)
    guard let direction = Direction(rawValue: Int(code) - (closesToday ? OrderRequest.closingTodayShift : 0)) else {
      throw KernelError.value("the direction of an order must be 1 to 4, or 6 or 7 for futures; got \(code)")
    }
    let validityCode: Int64? = count > 6 ? try Self.integer(values, min(count - 1, 10), "validity") : nil
    guard let validity = OrderRequest.Validity(rawValue: Int(validityCode ?? 0)) else {
      throw KernelError.value("the validity of an order must be 0, 1 or 2")
    }
    return OrderRequest(
      symbol: symbol, exchange: time == 2 ? values.text(at: 1) : "", time: try Self.timestamp(values, time),
      kind: kind.kind, hasLimit: kind.hasLimit, price: try Self.number(values, time + 2, "price") ?? 0,
      quantity: try Self.integer(values, quantity, "quantity") ?? 0, direction: direction, closesToday: closesToday,
      validity: validity)
  }

  /// - Precondition: the values are those of `full`.
  func exits(_ values: AnyVector, of request: OrderRequest, closesAtMarket: Bool) throws -> ExitPlan {
    let slippage: Double = try Self.number(values, 9, "slippage") ?? 0
    guard request.direction.opens, slippage >= 0 else {
      throw KernelError.value("an order with a stop loss or take profit opens a position, and has no negative slippage")
    }
    return ExitPlan(
      stopLoss: try Self.number(values, 5, "stop loss") ?? 0,
      takeProfit: try Self.number(values, 6, "take profit") ?? 0,
      slippage: closesAtMarket ? nil : slippage, expiry: try Self.timestamp(values, 11))
  }

  /// Nil for null.
  @inline(never)
  private static func number(_ values: AnyVector, _ index: Int, _ name: String) throws -> Double? {
    let value: Cell = values.cell(at: index)
    guard !value.isNull, !value.isMissing else { return nil }
    guard value.isScalar, value.elementType.isNumeric || value.elementType.isDecimal else {
      throw KernelError.type("the \(name) of an order must be a number, got \(ValueDescription.short(value))")
    }
    return value.elementType == .float ? try value.asDouble().withDigitsOfFloat : try value.asDouble()
  }

  /// A fraction is cut off.
  @inline(never)
  static func integer(_ values: AnyVector, _ index: Int, _ name: String) throws -> Int64? {
    if values.cell(at: index).isNull { return nil }
    // A LONG may have more digits than a DOUBLE.
    if let whole = values.cell(at: index).moment(.long) { return whole }
    return try number(values, index, name).map { $0.isNaN ? 0 : Int64(max(-1e18, min($0, 1e18)) + ($0 > 0 ? 1e-6 : 0)) }
  }

  static func timestamp(_ values: AnyVector, _ index: Int) throws -> Int64? {
    let value: Cell = values.cell(at: index)
    guard !value.isNull, !value.isMissing else { return nil }
    if let time = value.moment(.timestamp) { return time }
    guard value.isScalar, value.elementType.hasDate else {
      throw KernelError.type("the time of an order must be a TIMESTAMP, got \(ValueDescription.short(value))")
    }
    return try value.cast(to: .timestamp).rawInteger
  }
}
