import Foundation
import Testing
import Weir
import WeirFoundation

/// Swift values that the language holds in another way keep their results, or are refused.
struct EdgeValueTests {
  struct Order: Encodable {
    var total: Decimal
    var qty: Int
  }

  private let notices = Notices()
  private let session: Session

  init() throws {
    session = Session(in: try notices.workspace(configuration: "warningsAsErrors=true"))
    try session.execute("t = table([4] as qty, decimal64([0.5], 2) as price)")
  }

  @Test func aQuotientKeepsSixPlaces() throws {
    let ten = try #require(Decimal(string: "10.00"))
    #expect(try session.query("exec \(ten) / qty from t", as: Double.self) == [2.5])
    #expect(try session.query("\(Decimal(4)) / 3", as: Double.self) == [1.333333])
    #expect(try session.query("exec (\(ten) + 1) / (qty + 1) from t", as: Double.self) == [2.2])
    try session.execute("x = \(ten)")
    #expect(try session.query("x / 4", as: Double.self) == [2.5])
    let large = try #require(Decimal(string: "1e35"))
    #expect(try session.query("\(large)", as: Decimal.self) == [large])
    #expect(notices.take().isEmpty)
  }

  @Test func decimalsWithAScaleOfTheirOwnKeepIt() throws {
    #expect(try session.query("exec price / \(Decimal(3)) from t", as: Double.self) == [0.16])
    #expect(try session.query("\(FixedDecimal("10.0")) / 3", as: Double.self) == [3.3])
    #expect(try session.query("decimal128(10, 0) / 4", as: Int.self) == [2])
  }

  @Test func aColumnOfWholeAmountsKeepsItsQuotients() throws {
    let orders = try Rows(encoding: [Order(total: 8, qty: 4), Order(total: 10, qty: 4)])
    #expect(try session.query("exec total / qty from \(orders)", as: Double.self) == [2, 2.5])
  }

  @Test func aDecimalOfManyDigitsIsCompared() throws {
    try session.execute("prices = table(decimal64([-20, 0.33, 0.34, 20], 2) as price)")
    let third = Decimal(1) / 3
    #expect(try session.query("exec price from prices where price > \(third)", as: Double.self) == [0.34, 20])
    #expect(try session.query("exec price from prices where \(third) > price", as: Double.self) == [-20, 0.33])
    #expect(try session.query("exec price from prices where price = \(third)").isEmpty)
    try session.execute("create database d; create table d.p (ts timestamp, price decimal(10, 2))")
    try session.execute("insert into d.p values (1, -20) (2, 0.33) (3, 0.34) (4, 20)")
    #expect(try session.query("select price from d.p where price > \(third)", as: Double.self) == [0.34, 20])
  }

  @Test func theSmallestIntegerIsRefused() throws {
    try session.register("typed") { (_: Int) in Int.min }
    try session.register("plain()") { _ in Value(Int.min) }
    #expect(throws: WeirError.self) { try session.execute("\(Value(Int.min))") }
    #expect(throws: WeirError.self) { try session.call("size", try Value(columns: ["a": Value([Int.min])])) }
    #expect(throws: WeirError.self) { try session.evaluate("typed(1)") }
    #expect(throws: WeirError.self) { try session.evaluate("plain()") }
    session["x"] = Value(1)
    session["x"] = Value(Int.min)
    #expect(session["x"] == nil)
    #expect(notices.take().count == 1)
  }

  @Test func aHugeNumberIsRefusedForAFloatColumn() throws {
    try session.execute("f = table(1:0, [`x], [FLOAT])")
    #expect(throws: WeirError.self) { try session.execute("insert into f values (\(1e300))") }
    #expect(try session.query("exec x from f", as: Float.self).isEmpty)
  }

  @Test func theMemoryHomeIsTemporary() throws {
    for _ in 0..<2 {
      let own = Session(in: try Workspace(home: ":memory:"))
      #expect(try own.query("existsDatabase('dfs://d')", as: Bool.self) == [false])
      try own.execute("db = database('dfs://d', VALUE, 1 2)")
    }
    #expect(!FileManager.default.fileExists(atPath: ":memory:"))
  }
}
