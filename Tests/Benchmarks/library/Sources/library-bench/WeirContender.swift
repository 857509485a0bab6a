import Weir

struct WeirContender: Contender {
  private let session = Session()

  init() throws {
    try session.execute(
      """
      trades = table(1:0, `id`sym`price`qty`isBuy, [LONG, STRING, DOUBLE, LONG, BOOL])
      keyed = keyedTable(`id, trades)
      """)
  }

  func append(_ trades: [Trade], to table: String) throws { try session.append(trades, to: table) }

  func decodeTrades() throws -> [Trade] { try session.query("select * from trades", as: Trade.self) }

  func lookUp(_ keys: [Int]) throws -> Int {
    let statement = try session.prepare("select * from keyed where id = ?")
    return try keys.reduce(0) { try $0 + (statement.query($1).first?.decode(Trade.self).qty ?? 0) }
  }
}
