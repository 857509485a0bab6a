import Testing
import Weir

@Suite struct RecordTests {
  enum Side: String, Codable { case buy, sell }

  struct Trade: Codable, Equatable {
    var time = Timestamp(1_710_495_000_000, .millisecond)
    var sym = "A"
    var side = Side.buy
    var price: Double? = 10.5
    var qty = 100
  }

  struct One<Element: Codable>: Codable { var x: Element }

  static let trades = [Trade(), Trade(sym: "", side: .sell, price: nil, qty: -3)]
  static let shape = "table(1:0, `qty`price`side`sym`time`note, [INT, FLOAT, SYMBOL, SYMBOL, TIMESTAMP, STRING])"

  @Test func recordsMakeATableAndComeBack() throws {
    let rows = try Rows(encoding: Self.trades)
    #expect(rows.columnNames == ["time", "sym", "side", "price", "qty"])
    #expect(rows.columnTypes == [.timestamp, .string, .string, .double, .long])
    #expect(try Session().query("select * from \(rows)", as: Trade.self) == Self.trades)
    #expect(try rows.map { try $0["QTY", as: Int8.self] } == [100, -3])
    #expect(try rows[1].decode(Trade.self) == Self.trades[1])
    #expect(try rows.column("price", as: Double?.self) == [10.5, nil])
    #expect(try Rows(encoding: [Trade(price: nil)]).columnTypes[3] == .double)
  }

  @Test(arguments: [
    "t = \(shape)", "share \(shape) as t", "share streamTable(\(shape)) as t", "t = keyedTable(`qty, \(shape))",
    "t = database('', RANGE, -5 0 500).createPartitionedTable(\(shape), `p, `qty)",
    "t = database('dfs://d', VALUE, 1 2).createPartitionedTable(\(shape), `p, `qty)",
  ]) func recordsAreAppendedByName(script: String) throws {
    try withHome { home in
      let session = Session(in: try Workspace(home: home))
      defer { session.close() }
      try session.evaluate(script)
      try session.append(Self.trades, to: "t")
      try session.append([Trade](), to: "t")
      #expect(try session.query("select * from t order by qty desc", as: Trade.self) == Self.trades)
      #expect(try session.query("select note from t", as: String?.self) == [nil, nil])
    }
  }

  @Test(arguments: ["'', RANGE, 0 500", "'', VALUE, 1 100", "'dfs://d', RANGE, 0 500", "'dfs://d', LIST, [1 100, 2 3]"])
  func aRowWithoutAPartitionIsAnError(database: String) throws {
    try withHome { home in
      let session = Session(in: try Workspace(home: home))
      defer { session.close() }
      try session.evaluate("t = database(\(database)).createPartitionedTable(\(Self.shape), `p, `qty)")
      expectError(.value, "`qty`, row 1", "no partition") { try session.append(Self.trades, to: "t") }
      #expect(try session.query("select * from t").isEmpty)
    }
  }

  @Test func keysFindTheirColumnsInAnyOrder() throws {
    struct Record: Decodable, Equatable {
      var a: Int?
      var absent: Int?
      var b: Double?
      var c: Bool?
      var d: String?
    }
    let session = Session()
    session["nan"] = try Value([Double.nan, 2])
    try session.evaluate("t = table(1 NULL as a, nan as b, [false, NULL] as c, ['', 'x'] as d, 7 8 as other)")
    let expected = [Record(a: 1, c: false), Record(b: 2, d: "x")]
    for columns in ["a, b, c, d", "d, c, b, a", "b, other, a, d, c", "a as A, b, c as C, d"] {
      let rows = try session.prepare("select \(columns) from t").query()
      #expect(try rows.decode(Record.self) == expected)
      #expect(try rows.map { try $0.decode(Record.self) } == expected)
    }
  }

  @Test func anEmptyTextOfATimeSeriesTableIsNotNull() throws {
    let session = Session()
    try session.evaluate("create database p; create table p.c (ts timestamp, s varchar(8))")
    try session.evaluate("insert into p.c values ('2024-05-01 08:00:00', '') ('2024-05-01 08:00:01', null)")
    #expect(try session.query("select s from p.c", as: String?.self) == ["", nil])
  }

  @Test(arguments: ["t", "select * from t", "select x from t", "table(x)", "same(t)", "d.t", "t[0:2]"])
  func laterScriptsDoNotChangeRows(script: String) throws {
    let session = Session()
    try session.evaluate("def same(u) { return u }; x = 1 2; t = table(x); d = {'t': table(x)}")
    let value = try #require(try session.prepare(script).execute())
    let rows = try Rows(value)
    session["held"] = value
    try session.evaluate(
      "x[0] = 5; update t set x = 6; insert into t values (7); d.t.append!(t); update held set x = 8; held.append!(t)")
    #expect(try rows.decode(Int.self) == [1, 2])
    #expect(try Rows(value).decode(Int.self) == [1, 2])
  }

  @Test(arguments: ["t", "table(lists as a)"]) func laterScriptsDoNotChangeTuplesInATable(script: String) throws {
    let session = Session()
    try session.evaluate("lists = [[1, 2], [3]]; t = table(lists as a)")
    let value = try #require(try session.evaluate(script))
    try session.evaluate("lists[0][0] = 53")
    #expect(try Rows(value).decode([Int].self) == [[1, 2], [3]])
  }

  @Test func skippedValuePartitionsAreReported() throws {
    try withHome { home in
      let session = Session(in: try Workspace(home: home, configuration: "newValuePartitionPolicy=skip"))
      defer { session.close() }
      try session.evaluate("t = database('dfs://d', VALUE, 1 100).createPartitionedTable(\(Self.shape), `p, `qty)")
      expectError(.value, "1 row(s) have no partition") { try session.append(Self.trades, to: "t") }
    }
  }

  @Test func recordsGoToTimeSeriesTables() throws {
    struct Reading: Codable, Equatable {
      var tbname = "c1"
      var ts = Timestamp(1_710_495_000_000_001_000, .nanosecond)
      var maxLoad: UInt8 = 200
      var site = "it's"
    }
    let session = Session()
    try session.evaluate(
      "create database d precision 'us'; create stable d.s (ts timestamp, maxLoad tinyint unsigned) tags (site nchar(9))"
    )
    let readings = [Reading(), Reading(tbname: "c2", site: "b")]
    try session.append(readings, to: "d.s")
    #expect(try session.query("select tbname, * from d.s order by tbname", as: Reading.self) == readings)
    expectError(.name, "nothing") { try session.append([["ts": 1], ["nothing": 1]].suffix(1), to: "d.c1") }
    expectError(.name) { try session.append(readings, to: "d.missing") }
    expectError(.name, "`missing`") { try session.append(readings, to: "missing") }
  }

  @Test func aStreamTableFillsItsOwnTime() throws {
    let session = Session()
    try session.evaluate("share streamTable(1:0, `x`at, [INT, TIMESTAMP]) as t; setStreamTableTimestamp(t, `at)")
    try session.append([One(x: 1)], to: "t")
    #expect(try session.query("select at from t", as: Timestamp.self).count == 1)
  }

  @Test func anErrorNamesColumnRowAndTypes() throws {
    let session = Session()
    func read<Element: Codable>(_ column: String, as type: Element.Type) throws -> [One<Element>] {
      try session.query("table(\(raw: column) as x)", as: One<Element>.self)
    }
    expectError(.type, "`x`, row 1", "INT 300", "Int8") { try read("1 300", as: Int8.self) }
    expectError(.type, "`x`, row 1", "INT null", "Int") { try read("1 NULL", as: Int.self) }
    expectError(.type, "`x`, row 0", "DOUBLE", "Int") { try read("[1e300]", as: Int.self) }
    expectError(.type, "row 0", "UInt") { try read("[-1]", as: UInt.self) }
    expectError(.type, "row 0", "Float") { try read("[1e300]", as: Float.self) }
    expectError(.type, "row 0", "LONG", "Double") { try read("[9007199254740993l]", as: Double.self) }
    expectError(.type, "`x`, row 1", "STRING", "Side") { try read("`buy`hold", as: Side.self) }
    expectError(.type, "`x`, row 0", "Trade") { try read("[1]", as: Trade.self) }
    expectError(.name, "`x`") { try session.query("table(1 as y)", as: One<Int>.self) }
    struct Sparse: Decodable { var x: Int? }
    #expect(try session.query("table(1 as y)", as: Sparse.self).map(\.x) == [nil])
    expectError(.shape, "2 columns") { try session.query("table(1 as x, 2 as y)", as: Int.self) }
    expectError(.type, "no rows") { try session.query("x = 1") }
    expectError(.type, "dictionary") { try session.query("dict(1 2, 3 4)") }
  }

  @Test func aValueThatDoesNotFitAppendsNothing() throws {
    let session = Session()
    try session.evaluate("t = table(1:0, [`x], [INT]); const fixed = table(1 as x); n = 1")
    expectError(.type, "`x`, row 1", "Int 3000000000", "INT") {
      try session.append([One(x: 1), One(x: 3_000_000_000)], to: "t")
    }
    expectError(.type, "Int32", "INT") { try session.append([One(x: Int32.min)], to: "t") }
    expectError(.type, "Double", "INT") { try session.append([One(x: Double.nan)], to: "t") }
    expectError(.range, "`x`, row 0") { try session.append([One(x: UInt64.max)], to: "t") }
    expectError(.type, "`x`, row 0", "FieldConvertible") { try session.append([One(x: Trade())], to: "t") }
    expectError(.type, "keys") { try session.append([1], to: "t") }
    expectError(.type, "keys") { try session.append([[One(x: 1)]], to: "t") }
    expectError(.name, "`time`") { try session.append([Trade()], to: "t") }
    expectError(.name, "two keys") { try session.append([["x": 1, "X": 2]], to: "t") }
    expectError(.immutable) { try session.append([One(x: 1)], to: "fixed") }
    expectError(.type, "not a table") { try session.append([One(x: 1)], to: "n") }
    #expect(try session.query("t").isEmpty)
  }

  @Test func raggedRecordsGetNulls() throws {
    let rows = try Rows(encoding: [["a": 1], ["b": 2], [:], ["a": 4]])
    #expect(try rows.column("a", as: Int?.self) == [1, nil, nil, 4])
    #expect(try rows.column("b", as: Int?.self) == [nil, 2, nil, nil])
    expectError(.shape) { try Rows(encoding: [Trade]()) }
    expectError(.type, "`x`, row 1") { try Rows(encoding: [["x": Mixed.number], ["x": Mixed.text]]) }
  }

  enum Mixed: Encodable {
    case number, text

    func encode(to encoder: any Encoder) throws {
      if self == .number { try 1.encode(to: encoder) } else { try "a".encode(to: encoder) }
    }
  }

  @Test func listsAreRowsOfArrayVectors() throws {
    let session = Session()
    let lists: [[Double?]] = [[1, 2], [nil], [3, nil]]
    try session.evaluate("t = table(1:0, [`x], [DOUBLE[]])")
    try session.append(lists.map(One.init), to: "t")
    #expect(try session.query("t", as: One<[Double?]>.self).map(\.x) == lists)
    #expect(try Rows(encoding: lists.map(One.init)).value["x"]?.isArrayVector == true)
    #expect(try Rows(encoding: [One(x: ["a", ""])]).decode([String].self) == [["a", ""]])
  }

  @Test func rowsDoNotChangeWithTheirTable() throws {
    let session = Session()
    try session.evaluate("share table(1 2 as x) as t")
    let rows = try session.query("t")
    try session.evaluate("update t set x = 0; insert into t values (3)")
    #expect(try rows.decode(Int.self) == [1, 2])
  }

  @Test func keysFindColumnsInSnakeCaseOnRequest() throws {
    struct Plain: Decodable { var deviceId: Int? }
    struct Device: Codable, Equatable, SnakeCaseRecord {
      var deviceId: Int?
      var homeURLPath: String
      var line2: Int
    }
    let session = Session()
    let devices = [Device(deviceId: 1, homeURLPath: "a", line2: 2), Device(deviceId: nil, homeURLPath: "b", line2: 3)]
    try session.execute("t = table(1:0, `line_2`DEVICE_ID`homeUrlPath, [INT, INT, STRING])")
    try session.append(devices, to: "t")
    #expect(try session.query("t", as: Device.self) == devices)
    #expect(try session.query("t").first?.decode(Device.self) == devices[0])
    #expect(try session.query("t", as: Plain.self).map(\.deviceId) == [nil, nil])
    #expect(try Rows(encoding: devices).columnNames == ["device_id", "home_url_path", "line2"])
    #expect(try session.query("t", as: Device?.self) == devices)
  }

  @Test func keysInSnakeCaseFindTagsAsTheyFindColumns() throws {
    struct Sample: Codable, Equatable, SnakeCaseRecord {
      var tbName: String, groupId: Int, siteName: String, line2: Int, ts: Timestamp, phaseA: Double
    }
    let session = Session()
    try session.execute("set timezone 'UTC'; create database d")
    try session.execute(
      "create stable d.s (ts timestamp, phase_a double) tags (groupId int, site_name varchar(8), line_2 int)")
    let time = try session.query("2024.01.01T00:00:00.000", as: Timestamp.self)[0]
    let samples = [Sample(tbName: "a", groupId: 1, siteName: "x", line2: 2, ts: time, phaseA: 0.5)]
    try session.append(samples, to: "d.s")
    #expect(try session.query("select tbname, * from d.s", as: Sample.self) == samples)
  }

  @Test func aReplicatedTableTakesRowsThroughItsLeader() throws {
    struct Row: Encodable { var x: Int }
    let session = Session(in: try Workspace(messages: { _ in }))
    try session.execute(
      """
      cluster = createSimCluster(3, {streamingHAMode: "raft", streamingRaftGroups: "11:NODE1:NODE2:NODE3",
        mvccTableRaftGroups: "12:NODE1:NODE2:NODE3"})
      advanceSimTime(5s)
      def onLeader(group, script) {
        leader = exec first(node) from getRaftStatus(group) where role = "leader"
        return runScriptOnNode(leader, script)
      }
      onLeader(11, "haStreamTable(11, table(1:0, `s`x, [STRING, INT]), `ha, 100000)")
      onLeader(12, "haMvccTable(1:0, table(1:0, `s`x, [STRING, INT]), `versions, 12)")
      """)
    for (group, table, rows) in [(11, "ha", "ha"), (12, "versions", "loadHaMvccTable(`versions)")] {
      try session.append([Row(x: 1), Row(x: 2)], to: table)
      try session.execute("old = onLeader(\(group), 'getNodeAlias()'); crashDataNode(old); advanceSimTime(5s)")
      try session.append([Row(x: 3)], to: table)
      expectError(.unsupported) { try session.transaction { try session.append([Row(x: 4)], to: table) } }
      #expect(try session.query("onLeader(\(group), \("exec x from " + rows))", as: Int.self) == [1, 2, 3])
      try session.execute("startDataNode(old); advanceSimTime(5s)")
    }
    expectError(.name, "no table") { try session.append([Row(x: 1)], to: "missing") }
  }
}
