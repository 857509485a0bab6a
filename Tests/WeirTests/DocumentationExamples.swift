import Testing
import Weir

/// The examples in the documentation of `Weir`, line by line. `WeirTidyTests` checks that none is missing.
@Suite(.timeLimit(.minutes(2))) final class DocumentationExamples {
  struct Trade: Codable {
    var sym: String
    var price: Double
  }

  private var printed: [String] = []

  private func print(_ items: Any...) { printed.append(items.map { "\($0)" }.joined(separator: " ")) }

  @Test func firstPageAndScripts() throws {
    let session = Session()
    try session.execute("trades = table(1:0, `sym`price, [SYMBOL, DOUBLE])")
    try session.append([Trade(sym: "A", price: 10.5), Trade(sym: "B", price: 20.1)], to: "trades")
    let dear = try session.query("select * from trades where price > \(20)", as: Trade.self)
    let rows = try session.query("select sym, price from trades")
    for row in rows { print(try row["sym", as: String.self], try row["price", as: Double?.self] ?? 0) }
    try session.append([Trade(sym: "A", price: 10.5)], to: "trades")
    let values: [any Bindable] = ["A", 10.5]
    try session.execute(Script(text: "insert into trades values (?, ?)", values: values))
    let name = "O'Hara"
    let found = try session.query("select * from trades where sym = \(name) and price in \([10.5, 20.1])")
    let prices = try session.prepare("exec price from trades where sym = ?")
    for name in ["A", "B"] { print(try prices.query(name).decode(Double.self)) }
    #expect(dear.map(\.sym) == ["B"] && found.isEmpty)
    #expect(printed == ["A 10.5", "B 20.1", "[10.5, 10.5, 10.5]", "[20.1]"])
  }

  @Test func sessions() throws {
    let session = Session()
    let total = try session.evaluate("sum(1..10)")
    print(total?.description ?? "")  // 55
    do {
      try session.evaluate("1 +")
    } catch let error as WeirError where error.code == .syntax {
      print(error.place?.line ?? 0)
    }
    let canceller = session.canceller
    Task.detached { canceller.cancel() }
    #expect(printed == ["55", "1"])
    try withHome { directory in
      let workspace = try Workspace(home: directory)
      let (writer, reader) = (AsyncSession(in: workspace), Session(in: workspace))
      withExtendedLifetime((writer, reader)) {}
    }
  }

  @Test func recordsAndTransactions() throws {
    let session = Session()
    struct Reading: Codable, SnakeCaseRecord { var deviceId: Int? }
    let readings = try session.query("table(1 2 as device_id)", as: Reading.self)
    #expect(readings.map(\.deviceId) == [1, 2])
    try session.execute("accounts = table(1 2 as id, 100 100 as balance)")
    try session.transaction {
      try session.execute("update accounts set balance = balance - \(10) where id = \(1)")
      try session.execute("update accounts set balance = balance + \(10) where id = \(2)")
    }
    #expect(try session.query("exec balance from accounts", as: Int.self) == [90, 110])
  }

  @Test func fields() throws {
    let session = Session()
    if case .integer(let count) = try session.evaluate("size(1 2 3)")?.decode(Field.self) { print(count) }
    if try session.evaluate("now()")?.valueType == .timestamp { print("milliseconds") }
    let sizes = try session.evaluate("1 2 NULL")?.decode([Int?].self)
    enum Side: String, FieldConvertible { case buy, sell }
    try session.execute("side = \(Side.buy)")
    let bell = TimeOfDay(9 * 60 + 30, .minute)
    let seconds = bell.converted(to: .second)?.count
    let open = Timestamp(1_710_495_000_000, .millisecond)
    let day = open.converted(to: .day)
    let price = FixedDecimal("10.50")
    let cents = price?.rescaled(to: 2)?.unscaled
    #expect(sizes == [1, 2, nil] && session["side"]?.text == "buy")
    #expect(seconds == 34_200 && day?.count == 19_797 && cents == 1050)
    #expect(printed == ["3", "milliseconds"])
  }

  @Test func valuesAndColumns() throws {
    let session = Session()
    session["sizes"] = try Value([100, 200])
    let sum = try session.evaluate("sum(sizes)")?.integer
    let trades = try Value(columns: ["sym": Value(symbols: ["A", "B"]), "price": Value([10.5, 20.1])])
    let sizes = try Value([100, Int32.columnNull] as [Int32])
    let day = try Value(19_723, type: "DATE")  // 2024.01.01
    let noPrice = try Value(nil, type: "DOUBLE")
    #expect([sizes, day].map(\.description) == ["[100,]", "2024.01.01"] && noPrice.isNull)
    let column = try session.evaluate("1.5 NULL 2.5")?.column(of: Double.self)
    let first = column?[0]
    try session.evaluate("lastPrices = keyedTable(`sym, [`IBM] as sym, [7.5] as price)")
    let last = try session["lastPrices"]?.keyedColumn("price", of: Double.self)
    let price = last?["IBM"]
    #expect(sum == 300 && trades.count == 2)
    #expect(first == 1.5 && price == 7.5)
  }

  @Test func policies() throws {
    let restricted = try Session(policy: Policy(folders: ["exports"], timeLimit: .seconds(60)))
    try restricted.evaluate("sum(1..10)")
    expectError(.value, "policy") { try restricted.evaluate("setMaxMemSize(8)") }
  }

  @Test func functions() throws {
    let session = Session()
    try session.register("half") { (number: Double) in number / 2 }
    try session.register("fee(amount, [rate])") { (amount: Double, rate: Double?) in amount * (rate ?? 0.001) }
    try session.register("spread(bid, ask, [scale=1])") { arguments in
      let scale = arguments[2].isNull ? 1 : arguments[2].number ?? 1
      return Value(scale * ((arguments[1].number ?? 0) - (arguments[0].number ?? 0)))
    }
    #expect(try session.query("[half(3), fee(1000), spread(1, 3)]", as: Double.self) == [1.5, 1, 2])
  }

  @Test func concurrency() async throws {
    let shared = AsyncSession()
    let total = try await shared.query("sum(1..\(10))", as: Int.self)
    let result = try await shared.execute("1 2 3")
    let numbers = try result?.value.decode([Int].self)
    let double = try await shared.prepare("2 * $x")
    let answer = try await double.query(named: ["x": 21]).decode(Int.self)
    #expect(total == [55] && numbers == [1, 2, 3] && answer == [42])
    try await shared.execute("share streamTable([`A] as sym, [10.5] as price) as ticks")
    for try await batch in try await shared.subscribe(to: "ticks", from: .first) {
      print(batch.count)
      break
    }
    for try await trade in try await shared.subscribe(to: "ticks", from: .first).decoding(Trade.self) {
      print(trade.price)
      break
    }
    #expect(printed == ["1", "10.5"])
  }
}
