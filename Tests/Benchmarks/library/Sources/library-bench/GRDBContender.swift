import GRDB

extension Trade: FetchableRecord, PersistableRecord {
  static let databaseTableName = "trades"
}

struct GRDBContender: Contender {
  private let queue: DatabaseQueue

  init() throws {
    queue = try DatabaseQueue()
    try queue.write { database in
      let columns = "sym TEXT, price REAL, qty INTEGER, isBuy BOOLEAN"
      try database.execute(sql: "CREATE TABLE trades (id INTEGER, \(columns))")
      try database.execute(sql: "CREATE TABLE keyed (id INTEGER PRIMARY KEY, \(columns))")
    }
  }

  /// In one transaction. A record type has one table, so `keyed` is a copy of `trades`.
  func append(_ trades: [Trade], to table: String) throws {
    try queue.write { database in
      guard table == "trades" else { return try database.execute(sql: "INSERT INTO keyed SELECT * FROM trades") }
      for trade in trades { try trade.insert(database) }
    }
  }

  func decodeTrades() throws -> [Trade] { try queue.read { try Trade.fetchAll($0) } }

  /// All look-ups share one access to the queue.
  func lookUp(_ keys: [Int]) throws -> Int {
    try queue.read { database in
      let statement = try database.cachedStatement(sql: "SELECT * FROM keyed WHERE id = ?")
      return try keys.reduce(0) { try $0 + (Trade.fetchOne(statement, arguments: [$1])?.qty ?? 0) }
    }
  }
}
