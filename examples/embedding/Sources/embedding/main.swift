import Weir

// Columns that a program has, as a table that scripts query.
let session = Session()
let prices = [10.5, 20.1, 10.7, 20.4, 10.6]
session["trades"] = try Value(columns: [
  "sym": Value(symbols: ["A", "B", "A", "B", "A"]),
  "price": Value(prices),
  "qty": Value([100, 200, 300, 100, 200] as [Int32]),
])

// A function of the program, called from a script. A query applies it to each row.
try session.register("fee(amount, [rate])") { (amount: Double, rate: Double?) in amount * (rate ?? 0.001) }
let fees = try session.evaluate("exec fee(price * qty, 0.002) from trades")
print("fees: \(fees?.description ?? "")")

// Columns of a result, read where they lie.
if let bars = try session.evaluate("select wavg(price, qty) as vwap, sum(qty) as qty from trades group by sym"),
  let symbols = bars["sym"]?.texts, let vwaps = bars["vwap"]?.column(of: Double.self)
{
  for (symbol, vwap) in zip(symbols, vwaps) { print("\(symbol ?? ""): \(vwap.map { "\($0)" } ?? "no trades")") }
}

// A mistake of the script, with its place.
do {
  try session.evaluate("select avg(prise) from trades", name: "report.dos")
} catch let error as WeirError where error.code == .name {
  print("\(error.place?.line ?? 0):\(error.place?.column ?? 0) \(error.message)")
}

// Sessions of one workspace share tables.
let workspace = try Workspace(moduleDirectories: ["modules"])
let (writer, reader) = (Session(in: workspace), Session(in: workspace))
try writer.evaluate("share table(1 2 3 as id) as orders")
let count = try reader.evaluate("exec count(*) from orders", timeLimit: .seconds(10))
print("orders: \(count?.integer ?? 0)")

// Values as parameters, and rows as Swift values.
struct Trade: Codable {
  var sym: String
  var price: Double
  var qty: Int
}
let name = "O'Hara"
try session.append([Trade(sym: name, price: 9.5, qty: 50)], to: "trades")
let found = try session.query("select * from trades where sym = \(name)", as: Trade.self)
let volume = try session.prepare("exec sum(qty) from trades where sym = ? and price > $low")
let shares = try volume.query("A", named: ["low": 10.55]).decode(Int.self)
print("\(found[0].sym): \(found[0].price), A: \(shares)")

// Two changes that take effect together.
try session.transaction {
  try session.execute("delete from trades where sym = \(name)")
  try session.append([Trade(sym: name, price: 9.6, qty: 50)], to: "trades")
}
print("corrected: \(try session.query("exec price from trades where sym = \(name)", as: Double.self))")

try await printBars()
