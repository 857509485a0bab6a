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
} catch let error as WeirError {
  print("\(error.place?.line ?? 0):\(error.place?.column ?? 0) \(error.message)")
}

// Sessions of one workspace share tables.
let workspace = try Workspace(moduleDirectories: ["modules"])
let (writer, reader) = (Session(in: workspace), Session(in: workspace))
try writer.evaluate("share table(1 2 3 as id) as orders")
let count = try reader.evaluate("exec count(*) from orders", timeLimit: .seconds(10))
print("orders: \(count?.integer ?? 0)")

// Dates and times are integers in the unit of their type.
session["day"] = try Value(19_797, type: "DATE")
session["times"] = try Value([1_710_495_000_000] as [Int64], type: "TIMESTAMP")
let milliseconds = try session.evaluate("times - timestamp(day)")?.column(of: Int64.self)
print("since midnight: \(milliseconds?[0] ?? 0)")

// A function of the program as the handler of a stream.
try session.register("onRows(rows)") { (arguments: [Value]) in
  print("new rows: \(arguments[0].count)")
  return .null
}
try session.evaluate("share streamTable(1:0, [`qty], [INT]) as ticks")
try session.evaluate("subscribeTable(tableName=`ticks, handler=onRows, msgAsTable=true)")
try session.evaluate("insert into ticks values (1 2); flushStreaming()")
