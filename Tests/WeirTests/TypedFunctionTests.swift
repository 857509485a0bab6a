import Testing
import Weir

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
}
