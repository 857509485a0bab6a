import WeirHost

/// A stock exchange, with its trading hours and its types of market orders.
///
/// - Source: DolphinDB documentation, the plug-in MatchingEngineSimulator and its tutorial.
enum Venue {
  case shanghai, shenzhen
  /// A market that is always open.
  case other

  init(ofStock symbol: String) {
    let isShanghai: Bool = symbol.hasSuffix(".XSHG") || symbol.hasSuffix(".SH")
    self = isShanghai ? .shanghai : symbol.hasSuffix(".XSHE") || symbol.hasSuffix(".SZ") ? .shenzhen : .other
  }

  /// The kind of a stock order on snapshots, and whether its price limits its fills; nil for an unknown code.
  func orderKind(_ code: Int64) -> (kind: OrderRequest.Kind, hasLimit: Bool)? {
    let hasLimit: Bool = self == .shanghai && (7...10).contains(code)
    switch hasLimit ? code - 7 : code {
    case 0: return (.bestFive, hasLimit)
    case 1: return (self == .shanghai ? .bestFiveThenLimit : .sweep, hasLimit)
    case 2: return (.ownBest, hasLimit)
    case 3: return (.oppositeBest, hasLimit)
    case 4 where self != .shanghai: return (.wholeSweep, false)
    case 5: return (.limit, true)
    default: return nil
    }
  }

  func takesOrders(at time: Int64) -> Bool {
    self == .other || time.isNull || time.isBetween(9_15, 11_30) || time.isBetween(13_00, 15_00)
  }

  func hasClosed(at time: Int64) -> Bool { self != .other && !time.isBetween(0, 15_00) }

  func takesCancellations(at time: Int64) -> Bool {
    self == .other || !(time.isBetween(9_20, 9_25) || Self.isClosingAuction(time))
  }

  /// Whether a snapshot shows the indicative book of a call auction, whose quotes cannot be traded.
  func isInAuction(at time: Int64) -> Bool {
    self != .other && (time.timeOfDay < 570 * 60_000 || Self.isClosingAuction(time))
  }

  private static func isClosingAuction(_ time: Int64) -> Bool {
    time.isBetween(14_57, 15_00) && time.timeOfDay != 900 * 60_000
  }
}

extension Int64 {
  static let millisecondsPerDay: Int64 = 86_400_000

  /// The DATE of a TIMESTAMP.
  var date: Int64 { flooredDivision(by: .millisecondsPerDay) }
  /// The milliseconds since midnight of a TIMESTAMP.
  var timeOfDay: Int64 { self &- date &* .millisecondsPerDay }

  /// Whether a TIMESTAMP lies between two times of day, inclusive, which are written as `9_15` for 09:15.
  fileprivate func isBetween(_ first: Int64, _ last: Int64) -> Bool {
    timeOfDay >= (first / 100 * 60 + first % 100) * 60_000 && timeOfDay <= (last / 100 * 60 + last % 100) * 60_000
  }
}
