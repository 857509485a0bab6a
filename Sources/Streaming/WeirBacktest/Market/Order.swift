import WeirHost
import WeirTables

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

  enum Kind {
    case limit
    /// A limit order at the day's bound: the market order on bars, and that of futures.
    case bounded
    /// Takes five levels, and the rest is cancelled.
    case bestFive
    /// Takes five levels, and the rest becomes a limit order at the price of the last fill.
    case bestFiveThenLimit
    /// A limit order at the best price of its own side, or at that of the opposite side.
    case ownBest, oppositeBest
    /// Takes all levels, and the rest is cancelled.
    case sweep
    /// Takes all levels if that fills it, and is cancelled otherwise.
    case wholeSweep
  }

  /// Keeps sums of quantities far from an overflow.
  static let quantityMax: Int64 = 1_000_000_000_000

  var symbol: String
  var exchange = ""
  /// A TIMESTAMP; nil for the present time.
  var time: Int64?
  var kind = Kind.limit
  /// Whether `price` limits the fills. A market order with a protective limit has one too.
  var hasLimit = true
  var price: Double
  var quantity: Int64
  var direction: Direction
  /// Whether it closes only lots that were opened today. Scripts write that as the directions 6 and 7.
  var closesToday = false
  var validity = Validity.day
  var label = ""
  /// The id that the user of a simulator has given.
  var userID = Int64.null
  /// The local time at which a simulator has received it, and the time of the latest snapshot then.
  var receipt: (local: Int64, market: Int64) = (.null, .null)
  var exits: ExitPlan?
  /// Whether a stop loss or take profit has made it.
  var isExit = false

  /// The direction as scripts write it.
  var directionCode: Int { direction.rawValue + (closesToday ? Self.closingTodayShift : 0) }
  static let closingTodayShift = 3
}

final class Order {
  /// From 1 on.
  let id: Int
  let request: OrderRequest
  /// The exchange owns it. A strong reference would be a cycle while the order is open.
  unowned let instrument: Instrument
  /// The later of the order's own time and the time at which it was made.
  let time: Int64
  /// The worst price of a fill; nil for a market order on a day without price limits.
  var limit: Double?
  var filled = Turnover()
  /// The cash that its open quantity has reserved.
  var frozen = 0.0
  var isOpen = false
  /// Whether its latency has passed, and it has met a book.
  var hasArrived = false
  /// The quantity of the market's orders at its price that fill before it.
  var queueAhead = 0.0
  /// The time of a cancellation whose latency has not passed.
  var cancelTime: Int64?
  /// The time of a snapshot that it does not meet.
  var skippedTime: Int64?

  init(id: Int, _ request: OrderRequest, _ instrument: Instrument, time: Int64) {
    self.id = id
    self.request = request
    self.instrument = instrument
    self.time = time
  }

  var direction: Direction { request.direction }
  var openQuantity: Int64 { request.quantity - filled.quantity }
  var sendTime: Int64 { request.time ?? time }

  /// The price of its fills while it rests; nil for a market order, which gets the prices of the market.
  var restingPrice: Double? { request.kind == .bounded ? nil : limit }

  /// Whether it is on its way to the book, or its cancellation is.
  var isInTransit: Bool { cancelTime != nil || isOpen && !hasArrived }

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
  /// Whether the order rested in the book before this fill.
  var isPassive = false
}
