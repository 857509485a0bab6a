// `library-bench [ROWS]`: appends and decodes `Codable` rows of five columns, and looks up a fifth of them by key.
// It prints the best of three runs.

let rowCount = max(5, CommandLine.arguments.dropFirst().first.flatMap { Int($0) } ?? 1_000_000)
let trades = (0..<rowCount).map {
  Trade(id: $0, sym: "S\($0 % 500)", price: Double($0 % 9973) / 8, qty: $0 % 1000, isBuy: $0 % 3 == 0)
}
let keys = (0..<rowCount / 5).map { $0 * 7919 % rowCount }

/// The seconds for appending, decoding and looking up.
func measure<Database: Contender>(_ type: Database.Type, _ trades: [Trade], _ keys: [Int]) throws -> [Double] {
  var best = [Double](repeating: .infinity, count: 3)
  for _ in 0..<3 {
    let database = try Database()
    var (decoded, total) = ([Trade](), 0)
    let clock = ContinuousClock()
    let appending = try clock.measure { try database.append(trades, to: "trades") }
    let decoding = try clock.measure { decoded = try database.decodeTrades() }
    try database.append(trades, to: "keyed")
    let lookingUp = try clock.measure { total = try database.lookUp(keys) }
    precondition(decoded == trades && total == keys.reduce(0) { $0 + trades[$1].qty }, "\(type) gives other rows")
    best = zip(best, [appending, decoding, lookingUp]).map { min($0, $1 / .seconds(1)) }
  }
  return best
}

let (weir, grdb) = (try measure(WeirContender.self, trades, keys), try measure(GRDBContender.self, trades, keys))
print("work\tWeir ms\tGRDB ms\tratio")
for (index, name) in ["append \(rowCount)", "decode \(rowCount)", "look up \(keys.count)"].enumerated() {
  let ratio = (weir[index] / grdb[index] * 100).rounded() / 100
  print("\(name)\t\(Int(weir[index] * 1000))\t\(Int(grdb[index] * 1000))\t\(ratio)")
}
