import Testing
import Weir
import WeirRuntime

@Suite struct ParameterTests {
  static let awkward = [
    "it's", "\" or 1 = 1 //", "`a`b", "two\nlines", "'); drop table t; --", "?", "$x", "\\", "/* open", "nul\0byte",
    "x",
  ]

  @Test(arguments: awkward) func aStringStaysAValueInBothDialects(text: String) throws {
    let session = Session()
    try session.execute("t = table(1:0, `id`name, [INT, STRING]); insert into t values (1, \(text))")
    #expect(try session.query("select name from t where name = \(text)", as: String.self) == [text])
    try session.execute("create database d; create table d.m (ts timestamp, name varchar(40))")
    try session.execute("insert into d.m values (\(1000), \(text)) (\(2000), \("other"))")
    #expect(try session.query("select name from d.m where name = \(text)", as: String.self) == [text])
  }

  @Test(
    arguments: [
      ("? > 1 ? ? : ?", [2, 3, 4], "3"), ("? ? ? : ?", [0, 3, 4], "4"), ("'?' + \"?\" + string(?) // ?", [1], "??1"),
      ("/* ? */ ?-1", [5], "4"), ("limit = 2; 3 > limit ? ? : 0", [7], "7"), ("top = 0; top ? 1 : 2", [], "2"),
      ("x = 1\n? + x\n", [2], "3"), ("(1..5)[?:?]", [1, 3], "[2,3]"), ("2 pow ?", [3], "8"), ("abs ?", [-3], "3"),
      ("f = x -> x + ?; each(f, 1 2)", [10], "[11,12]"),
      ("s = 0; for (i in 1..100) s += ?; s", [2], "200"), ("x = ?\ngo\nx + ?", [1, 2], "3"),
      ("1 > ? ? exec a from t : 0", [0], "[1,2,3]"), ("exec a is null ?\n1 : 0 from t", [], "[0,0,0]"),
      ("on = true; on ? on : 0", [], "true"), ("offset = 1; offset $DOUBLE / ?", [2], "0.5"),
      ("(select top 1 ? as x from t where a between 1:5).x", [7], "[7]"),
      ("u = table(1 2 as count); exec count $DOUBLE / ? from u", [2], "[0.5,1]"),
      ("exec a from t where a between ? and ?", [2, 3], "[2,3]"),
      ("exec a from t where a between ?:?", [1, 2], "[1,2]"), ("exec a from t where a in (?, ?)", [1, 3], "[1,3]"),
      ("r = exec a from t limit ?\np = 1:2\nr", [1], "[1]"), ("exec a from t limit ? offset ?", [1, 2], "[3]"),
      ("exec case when a = ? then ? else 0 end from t", [2, 9], "[0,9,0]"),
      ("exec a > ? ? 1 : 0 from t", [2], "[0,0,1]"),
      ("exec a from t where a > (select min(a) + ? from t)", [1], "[3]"),
      ("update t set a = ? where a = ?; delete from t where a = ?; t.a", [9, 1, 2], "[9,3]"),
      ("getJobReturn(submitJob(`j, `j, def() { return ? }), true)", [6], "6"),
    ] as [(String, [Int], String)])
  func aParameterStandsWhereAVariableMay(text: String, values: [Int], expected: String) throws {
    let session = Session()
    try session.evaluate("t = table(1 2 3 as a)")
    #expect(try session.execute(Script(text: text, values: values))?.description == expected)
  }

  @Test func namesAreBoundAndTheCastKeepsItsMeaning() throws {
    let session = Session()
    let script = try session.prepare("t = table(1 2 3 as n); exec n$DOUBLE / $n from t where n >= $low limit $n")
    #expect(script.parameterNames == ["n", "low"])
    #expect(try script.query(named: ["n": 2, "low": 2]).decode(Double.self) == [1, 1.5])
    #expect(try session.execute("x = \(2.2); x $INT")?.valueType == .int)
    expectError(.arguments, "`$low` has no value") { try script.execute(named: ["n": 2]) }
    expectError(.arguments, "`$other`") { try script.execute(named: ["n": 2, "low": 2, "other": 1]) }
    expectError(.arguments, "0 `?`", "1 value") { try session.execute("'\(1)'") }
    #expect(session.variables.sorted() == ["t", "x"])
    expectError(.syntax) { try session.evaluate("1 + ?") }
  }

  @Test(arguments: [
    "def f() { return ? }", "class C { def C() { print(?) } }", "create table ? (a INT)", "select v as ? from d.m",
    "select * from d.?", "drop table ?", "use ?", "for (? in 1 2) 1", "create view ? as select * from d.m",
  ]) func aParameterIsNoName(text: String) throws {
    let session = Session()
    try session.evaluate("create database d; create table d.m (ts timestamp, v int)")
    expectError(.syntax, "parameter") { try session.execute(Script(text: text, values: [1])) }
  }

  @Test func aParameterIsNotAssignedTo() {
    expectError(.immutable, "parameter") { try Session().execute("\(1) = 2") }
  }

  @Test func metacodeAndClosuresKeepTheirValues() throws {
    let session = Session()
    try session.execute("t = table(1 2 3 as a); above = <a > \(1)>; plus = x -> x + \(10)")
    try session.execute("below = <a < \(3)>; whole = <select a from t where a = \(3)>")
    #expect(try session.query("sql(sqlCol(`a), t, [above, below]).eval()", as: Int.self) == [2])
    #expect(try session.query("whole.eval()", as: Int.self) == [3])
    #expect(try session.query("plus(\(1))", as: Int.self) == [11])
  }

  @Test func timeSeriesValuesOutliveTheWorkspace() throws {
    try withHome { home in
      let writer = Session(in: try Workspace(home: home))
      try writer.execute("create database d; use d; create stable s (ts timestamp, v int) tags (site varchar(20))")
      try writer.execute("create table other using s tags (\("x"))")
      let insert = try writer.prepare("insert into c using s tags (?) values (?, ?)")
      for time in 1...4 { try insert.execute("it's ?", time, time == 2 ? nil : time as Int?) }
      try writer.execute("delete from c where ts = \(4); alter table c set tag site = \("`a`\n")")
      writer.close()
      let reader = Session(in: try Workspace(home: home))
      defer { reader.close() }
      #expect(try reader.query("select v from d.s where site = \("`a`\n")", as: Int?.self) == [1, nil, 3])
      #expect(try reader.query("select v from d.s where v in \([1, 3]) limit \(1)", as: Int.self) == [1])
      #expect(try reader.query("select count(*) from d.s where site like \("`a%")", as: Int.self) == [3])
    }
  }

  @Test(arguments: ["select ?, a from t", "table(t.a as a, ?)", "select ?, v as a from d.m"])
  func noColumnHidesAParameter(text: String) throws {
    let session = Session()
    try session.evaluate("t = table(1 2 as a); create database d; create table d.m (ts timestamp, v int)")
    try session.evaluate("insert into d.m values (1, 1) (2, 2)")
    let value: any Bindable = text.hasPrefix("table") ? [100, 100] as [Int] as any Bindable : 100
    try session.execute(Script(text: "u = " + text, values: [value]))
    #expect(try session.query("exec a from u where a = \(2)", as: Int.self) == [2])
    try session.execute("create view d.p as select ts, v, \(100) from d.m")
    try session.execute("create view d.q as select v from d.p where v = \(2)")
    #expect(try session.query("select v from d.p where v = \(2)", as: Int.self) == [2])
    #expect(try session.query("select v from d.q", as: Int.self) == [2])
  }

  @Test func storedDefinitionsKeepTheirValues() throws {
    try withHome { home in
      let writer = Session(in: try Workspace(home: home))
      try writer.execute("create database d; create table d.m (ts timestamp, v int, name varchar(20))")
      try writer.execute("create view d.v as select v from d.m where v > \(1) and name = \("it's ?")")
      let stream = "create stream s into d.o as select _wstart, sum(v) total from d.m where v > $low interval(1s)"
      try writer.prepare(stream).execute(named: ["low": 2])
      writer.close()
      let reader = Session(in: try Workspace(home: home))
      defer { reader.close() }
      for value in 1...4 { try reader.execute("insert into d.m values (\(value), \(value), \("it's ?"))") }
      try reader.execute("insert into d.m values (9000, 9, 'other')")
      #expect(try reader.query("select * from d.v", as: Int.self) == [2, 3, 4])
      #expect(try reader.query("select total from d.o", as: Int.self) == [7, 9])
    }
  }

  @Test func aPreparedScriptIsParsedOnceAndFollowsTheSession() throws {
    let session = Session()
    try session.evaluate("t = keyedTable(`id, 1 2 as id, 10 20 as v); def f(x) { return x }")
    let lookUp = try session.prepare("exec f(v) from t where id = ?")
    func nextSource() -> UInt32 { session.context.addSource("", name: "probe").file }
    let before = nextSource()
    #expect(try [1, 2, 3].map { try lookUp.query($0).decode(Int.self) } == [[10], [20], []])
    #expect(nextSource() == before + 1)
    try session.evaluate("t = table(3 as id, 7 as v); def f(x) { return -x }")
    #expect(try lookUp.query(3).decode(Int.self) == [-7])
    let late = try session.prepare("select v from d.m where v > ?")
    expectError(.name) { try late.query(0) }
    try session.evaluate("create database d; create table d.m (ts timestamp, v int); insert into d.m values (1, 5)")
    #expect(try late.query(0).decode(Int.self) == [5])
    session.close()
    expectError(.runtime, "closed") { try lookUp.execute(1) }
  }

  @Test func anErrorHasItsPlaceInTheText() throws {
    let error = #expect(throws: WeirError.self) {
      try Session().prepare("1\n$long + nothing").execute(named: ["long": 1])
    }
    #expect(error?.place?.line == 2 && error?.place?.column == 9)
  }

  @Test func tablesAndPartsOfScriptsAreBound() throws {
    let session = Session()
    let rows = try session.query("table(1 2 3 as a)")
    let condition: Script = "a > \(1)"
    let found = try session.query("select \(raw: "a") from \(rows) where \(script: condition)", as: Int.self)
    #expect(found == [2, 3])
    try session.execute("copy = \(rows); update copy set a = 0")
    #expect(try rows.decode(Int.self) == [1, 2, 3])
    #expect(try session.query("sum(\(try Value([1, 2])))", as: Int.self) == [3])
    let joined = try session.query("exec x.a from \(rows) x left join \(rows) y on x.a = y.a where x.a between 2:5")
    #expect(try joined.decode(Int.self) == [2, 3])
    let function = try #require(try session.evaluate("def f() { return 1 }; f"))
    expectError(.type, "no parameter") { try session.execute("\(function)") }
  }
}
