import Testing
import Weir
import WeirHost

/// A session keeps the plans of its last scripts, and a repeated script still means what a new one would.
struct RepeatedScriptTests {
  private static let changes: [String] = [
    "t = table(1 2 3 as v)", "t = table(4.5 5.5 as w, 7 8 as v)", "undef(`t)", "share table([9] as v) as t",
    "undef(`t, SHARED)", "def f(x) { return x + 1 }", "def f(x) { return x * 10 }", "undef(`f, DEF)", "f = 5",
    "undef(`f)", "v = 100", "undef(`v)", "d = {t: table([6] as v)}", "undef(`d)", "drop database d", "use d",
    "create database d; create table d.t (ts timestamp, v int); insert into d.t values (1, 11)",
    "create database e; create table e.t (ts timestamp, v double); insert into e.t values (1, 12); use e",
    "drop database e", "drop table d.t",
  ]
  private static let scripts: [String] = [
    "select v / 2 from t where v > ?", "select v / 2 from d.t where v > ?", "f -?", "f(?)", "v + ?", "y = ?; y",
    "insert into t values (?)", "select 7 / 2, ?", "select f(v) from t where v < ? + 100",
  ]

  private func outcome(_ body: () throws -> Value?) -> String {
    do { return try body()?.json ?? "" } catch { return "\(error)" }
  }

  @Test(arguments: 1...4 as ClosedRange<UInt64>) func equalsAScriptThatIsPreparedEachTime(seed: UInt64) throws {
    var random = SeededRandom(seed: seed)
    let cached = Session(in: try Workspace(messages: { _ in }))
    let fresh = Session(in: try Workspace(messages: { _ in }))
    for step in 0..<40 {
      let change = Self.changes[Int(random.next(below: UInt64(Self.changes.count)))]
      #expect(outcome { try cached.evaluate(change) } == outcome { try fresh.evaluate(change) })
      for text in Self.scripts {
        let value: any Bindable = step % 3 == 0 ? 2.0 : step
        let found = outcome { try cached.execute(Script(text: text, values: [value])) }
        #expect(found == outcome { try fresh.prepare(text).execute(value) }, "seed \(seed): \(text) after \(change)")
      }
    }
  }

  @Test func equalStringsWithOtherBytesAreOtherScripts() throws {
    let session = Session()
    #expect(try session.query("strlen('\u{E9}!')", as: Int.self) == [3])
    #expect(try session.query("strlen('e\u{301}!')", as: Int.self) == [4])
  }

  @Test func aFunctionMayRunTheScriptThatCallsIt() throws {
    nonisolated(unsafe) let session = Session()
    defer { session.close() }
    try session.register("below") { (n: Int) in
      n == 0 ? 0 : try session.query("below(\(n - 1)) + \(n)", as: Int.self)[0]
    }
    #expect(try session.query("below(\(4)) + \(5)", as: Int.self) == [15])
  }

  @Test func manyScriptsKeepTheirOwnPlans() throws {
    let session = Session()
    for round in 0..<2 {
      for number in 0..<300 {
        #expect(try session.query("\(raw: String(number)) + \(round)", as: Int.self) == [number + round])
      }
    }
  }

  @Test func anIncludedFileIsReadEachTime() throws {
    try withHome { directory in
      let session = Session()
      for number in 1...2 {
        try session.execute("saveTextFile(\("found = \(number)"), \(directory + "/part.dos"))")
        #expect(try session.query("#include \"\(raw: directory)/part.dos\"\nfound", as: Int.self) == [number])
      }
    }
  }
}
