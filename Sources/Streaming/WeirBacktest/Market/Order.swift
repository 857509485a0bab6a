/// The raw values are those of scripts.
enum Direction: Int, CaseIterable {
  case buyToOpen = 1, sellToOpen, sellToClose, buyToClose

  var index: Int { rawValue - 1 }
  var isBuy: Bool { self == .buyToOpen || self == .buyToClose }
  var opens: Bool { self == .buyToOpen || self == .sellToOpen }
  /// Whether it changes the long side of a position.
  var isLong: Bool { self == .buyToOpen || self == .sellToClose }
}

/// The raw values are those of scripts.
enum OrderStatus: Int {
  case accepted = 4, partlyFilled = 0, filled = 1, cancelled = 2, refused = -1, cancellationRefused = -2, lapsed = -3
}

/// An order as a strategy has submitted it.
struct OrderRequest {
  enum Validity: Int {
    case day, allOrNothing, immediateOrCancel
  }

  /// Keeps sums of quantities far from an overflow.
  static let quantityMax: Int64 = 1_000_000_000_000

  var symbol: String
  var exchange = ""
  /// A TIMESTAMP; nil for the present time.
  var time: Int64?
  var isMarket = false
  var price: Double
  var quantity: Int64
  var direction: Direction
  var validity = Validity.day
  var label = ""
}

final class Order {
  /// From 1 on.
  let id: Int
  let request: OrderRequest
  let instrument: Instrument
  /// The later of the order's own time and the time at which it was made.
  let time: Int64
  /// The worst price of a fill; nil for a market order on a day without price limits.
  var limit: Double?
  var filled = Turnover()
  /// The cash that its open quantity has reserved.
  var frozen = 0.0
  var isOpen = false

  init(id: Int, _ request: OrderRequest, _ instrument: Instrument, time: Int64) {
    self.id = id
    self.request = request
    self.instrument = instrument
    self.time = time
  }

  var direction: Direction { request.direction }
  var openQuantity: Int64 { request.quantity - filled.quantity }
  var sendTime: Int64 { request.time ?? time }

  /// Whether a fill at this price respects the limit.
  func accepts(_ price: Double) -> Bool {
    guard let limit else { return true }
    return direction.isBuy ? price <= limit + Order.tolerance : price >= limit - Order.tolerance
  }

  /// Absorbs the rounding errors of prices such as `close + 0.01`.
  static let tolerance = 1e-9
}

/// One change of an order's status: a row of `getTradeDetails`.
struct OrderChange {
  let order: Order
  let status: OrderStatus
  let time: Int64
  /// All fills of the order up to this change.
  let filledSoFar: Turnover
  /// The fill of this change; zeros for other changes.
  var fill = Turnover()
  var price = 0.0
  var fee = 0.0
  /// The reason of a refusal.
  var reason = ""
}
