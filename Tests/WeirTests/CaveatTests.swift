import Foundation
import Testing
import Weir
import WeirFoundation

/// Swift values that the language holds in another way keep their results, with a warning.
struct CaveatTests {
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

  private func warnings(_ kind: String) -> Int { notices.take().count { $0.hasSuffix("[\(kind)]") } }

  @Test func aDivisionThatLosesDigitsWarns() throws {
    let ten = try #require(Decimal(string: "10.00"))
    #expect(try session.query("exec \(ten * 2) / qty from t", as: Decimal.self) == [5])
    #expect(notices.take().isEmpty)
    #expect(try session.query("exec \(ten) / qty from t", as: Decimal.self) == [2])
    #expect(warnings("decimal-division") == 1)
    #expect(try session.query("exec qty / \(Decimal(3)) from t", as: Decimal.self) == [1])
    #expect(warnings("decimal-division") == 1)
    #expect(try session.query("exec (\(ten) + 1) / (qty + 1) from t", as: Decimal.self) == [2])
    #expect(warnings("decimal-division") == 1)
    try session.execute("x = \(ten)")
    #expect(try session.query("x / 4", as: Decimal.self) == [2])
    #expect(warnings("decimal-division") == 1)
  }

  @Test func decimalsWithAScaleOfTheirOwnDoNotWarn() throws {
    #expect(try session.query("exec decimal128(\(Decimal(10)), 6) / qty from t", as: Double.self) == [2.5])
    #expect(try session.query("exec price / \(Decimal(3)) from t", as: Double.self) == [0.16])
    #expect(try session.query("\(FixedDecimal("10.0")) / 3", as: Double.self) == [3.3])
    #expect(try session.query("decimal128(10, 0) / 4", as: Int.self) == [2])
    #expect(notices.take().isEmpty)
  }

  @Test(arguments: [2, 100_000]) func aColumnOfWholeAmountsWarns(count: Int) throws {
    let orders = try Rows(encoding: (1...count).map { Order(total: $0 < count ? 8 : 10, qty: 4) })
    #expect(try session.query("exec total / qty from \(orders)", as: Int.self).last == 2)
    #expect(warnings("decimal-division") == 1)
    session["orders"] = orders.value
    #expect(try session.query("exec sum(total) / sum(qty) from orders group by total").count == 2)
    #expect(warnings("decimal-division") == 1)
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

  @Test(arguments: 0..<6) func theSmallestIntegerIsNullWithAWarning(way: Int) throws {
    try session.register("typed") { (_: Int) in Int.min }
    try session.register("plain()") { _ in Value(Int.min) }
    session["x"] = way == 0 ? Value(Int.min) : way == 1 ? try Value(columns: ["a": Value([Int.min])]) : nil
    let value: Value? =
      switch way {
      case 0: session["x"]
      case 1: try session.evaluate("x.a[0]")
      case 2: try session.execute("\(Value(Int.min))")
      case 3: try session.call("abs", Value(Int.min))
      case 4: try session.evaluate("typed(1)")
      default: try session.evaluate("plain()")
      }
    #expect(value?.isNull == true)
    #expect(warnings("null-integer") == 1)
  }

  @Test func aHugeNumberIsInfiniteInAFloatColumn() throws {
    let session = Session(in: try notices.workspace())
    try session.execute("f = table(1:0, [`x], [FLOAT])")
    try session.execute("insert into f values (\(1e300))")
    #expect(try session.query("exec x from f", as: Float.self) == [.infinity])
    #expect(warnings("lost-value") == 1)
  }
}
