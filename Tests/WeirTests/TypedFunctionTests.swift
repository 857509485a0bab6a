import Foundation
import Testing
import Weir
import WeirFoundation

struct TypedFunctionTests {
  @Test func isAppliedElementByElement() throws {
    let session = Session()
    try session.register("fee(amount, [rate])") { (amount: Double, rate: Double?) in amount * (rate ?? 0.5) }
    #expect(try session.evaluate("fee(10)")?.number == 5)
    #expect(try session.evaluate("fee([2, NULL, 6], 2)")?.description == "[4,,12]")
    #expect(try session.evaluate("exec fee(a, b) from table(2 4 as a, [3.0, NULL] as b)")?.description == "[6,2]")
    #expect(try session.evaluate("fee(array(DOUBLE, 0))")?.type == "DOUBLE")
  }

  @Test func takesANameAlone() throws {
    let session = Session()
    try session.register("label") { (text: String, count: Int) -> String? in count > 0 ? "\(text)\(count)" : nil }
    #expect(try session.evaluate("label(`a`b, 1 0)")?.texts == ["a1", nil])
  }

  @Test(arguments: [("twice(`a)", "type"), ("twice(1.5)", "type"), ("both(1 2, 1 2 3)", "shape")])
  func refusesArguments(script: String, kind: String) throws {
    let session = Session()
    try session.register("twice(x)") { (x: Int) in x * 2 }
    try session.register("both(x, y)") { (x: Int, y: Int) in x == y }
    let error = #expect(throws: WeirError.self) { try session.evaluate(script) }
    #expect(error?.kind == kind)
  }

  @Test func refusesASignatureOfAnotherLength() {
    #expect(throws: WeirError.self) { try Session().register("f(x, y)") { (x: Int) in x } }
  }

  @Test func anElementOfATableIsItsRow() throws {
    let table = try #require(try Session().evaluate("table(`a`b as sym, 1 2 as qty)"))
    #expect(try table[1].member("sym")?.text == "b")
    #expect(try table.element(at: 0)?.member("qty")?.integer == 1)
    #expect(table.element(at: 2) == nil)
    #expect(table.element(at: -1) == nil)
    #expect(Value(1).element(at: 0) == nil)
  }

  @Test func takesAndGivesDates() throws {
    let session = Session()
    try session.register("tomorrow") { (day: Date) in day + 86_400 }
    try session.register("orEpoch") { (day: Date?) -> Date? in day == nil ? Date(timeIntervalSince1970: 0) : nil }
    #expect(try session.evaluate("tomorrow([2024.01.01, NULL])")?.description == "[2024.01.02T00:00:00.000,]")
    #expect(try session.evaluate("tomorrow(2024.01.01T10:00:00.123)")?.description == "2024.01.02T10:00:00.123")
    #expect(try session.evaluate("orEpoch([2024.01.01, NULL])")?.description == "[,1970.01.01T00:00:00.000]")
    for argument in ["1", "09:30m", "`a"] {
      expectError(.type, "must be TIMESTAMP") { try session.evaluate("tomorrow(\(argument))") }
    }
  }

  @Test func takesAndGivesDecimals() throws {
    let session = Session()
    try session.register("share3(amount, [parts])") { (amount: Decimal, parts: Decimal?) in amount / (parts ?? 3) }
    func results(_ script: Script) throws -> [String?] {
      try session.query(script, as: Decimal?.self).map { $0?.description }
    }
    #expect(try results("share3(decimal128(['12345678901234567.89', NULL], 2), 1)") == ["12345678901234567.89", nil])
    #expect(try results("share3(-2 2)") == ["-0.666666666666666667", "0.666666666666666667"])
    #expect(try results("share3(0.1, 4)") == ["0.025"])
    try session.execute("create database d; create table d.t (ts timestamp, v decimal(10, 2))")
    try session.execute("insert into d.t values (1, 10) (2, 10.01)")
    #expect(try results("select share3(v, 4) from d.t") == ["2.5", "2.5025"])
    expectError(.range, "DECIMAL128(18)") { try session.evaluate("share3(1e30, 1)") }
    expectError(.type, "must be DECIMAL128") { try session.evaluate("share3(`a)") }
  }

  @Test(arguments: [
    "typed(1)", "plain()", "select typed(x) from table(1 2 as x)", "select typed(v) from d.t", "peach(typed, 1..9)",
    "def outer(x) { return typed(x) }; outer(1)", "getJobReturn(submitJob('j', '', typed, 1), true)",
  ])
  func anErrorKeepsItsOriginal(script: String) throws {
    struct Refusal: Error, Equatable { var reason: Int }
    let session = Session(in: try Workspace(messages: { _ in }))
    try session.register("typed") { (_: Int) -> Int in throw Refusal(reason: 7) }
    try session.register("plain()") { _ in throw Refusal(reason: 7) }
    try session.execute("create database d; create table d.t (ts timestamp, v int); insert into d.t values (1, 1)")
    let error = #expect(throws: WeirError.self) { try session.evaluate(script) }
    #expect(error?.underlyingError as? Refusal == Refusal(reason: 7))
    #expect(error?.code == .user && error?.message.contains("Refusal(reason: 7)") == true)
    #expect(#expect(throws: WeirError.self) { try session.evaluate("throw 'own'") }?.underlyingError == nil)
  }
}
