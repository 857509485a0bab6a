struct Trade: Codable, Equatable {
  var id: Int
  var sym: String
  var price: Double
  var qty: Int
  var isBuy: Bool
}

/// A database in memory with an empty table `trades`, and an empty table `keyed` whose key is `id`.
protocol Contender {
  init() throws
  func append(_ trades: [Trade], to table: String) throws
  func decodeTrades() throws -> [Trade]
  /// Reads the row of each key from `keyed` with one prepared statement, and gives the sum of `qty`.
  func lookUp(_ keys: [Int]) throws -> Int
}
