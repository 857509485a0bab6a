import Testing
import Weir

@Suite(.timeLimit(.minutes(5))) struct TransactionTests {
  struct Row: Codable { var x: Int }
  struct Stop: Error {}

  private let workspace: Workspace
  private let session: Session

  init() throws {
    workspace = try Workspace(messages: { _ in })
    session = Session(in: workspace)
    try session.execute("share table([1] as x) as t; share streamTable(1:0, [`x], [INT]) as s")
  }

  private func rows(_ table: String = "t") throws -> [Int] {
    try session.query("exec x from \(raw: table)", as: Int.self)
  }

  @Test func commitsWhenTheClosureReturns() throws {
    try session.execute("share table(1:0, [`x], [INT]) as copy; subscribeTable(, `s, `copy, , copy)")
    try session.append([Row(x: 0)], to: "s")
    let seen = try session.transaction {
      try session.append([Row(x: 2)], to: "t")
      try session.append([Row(x: 2)], to: "s")
      try session.execute("insert into copy values (1); update t set x = x * 10")
      return try rows() + rows("copy")
    }
    #expect(seen == [10, 20, 0, 1])
    #expect(try rows() + rows("copy") == [10, 20, 0, 1, 2])
  }

  @Test func otherSessionsSeeNothingBeforeTheCommit() throws {
    try session.execute("def look() { return exec x from objByName(`t, true) }")
    try session.transaction {
      try session.append([Row(x: 2)], to: "t")
      #expect(try session.query("getJobReturn(submitJob('look', '', look), true)", as: Int.self) == [1])
    }
    #expect(try rows() == [1, 2])
  }

  @Test func anErrorRollsBackAndKeepsItsType() throws {
    #expect(throws: Stop.self) {
      try session.transaction {
        try session.execute("delete from t; insert into s values (1)")
        throw Stop()
      }
    }
    #expect(try rows() + rows("s") == [1])
    try session.transaction {
      try session.append([Row(x: 2)], to: "t")
      expectError(.name) { try session.transaction { try session.execute("insert into t values (3)\ngo\nnothing") } }
    }
    #expect(try rows() == [1, 2])
  }

  @Test func aRequestToStopRollsBack() throws {
    expectError(.interrupted) {
      try session.transaction {
        try session.append([Row(x: 2)], to: "t")
        session.cancel()
        return 1
      }
    }
    #expect(try rows() == [1])
  }

  @Test func aWriteThatCouldNotBeRolledBackThrows() throws {
    try withHome { home in
      let session = Session(in: try Workspace(home: home, messages: { _ in }))
      try session.execute(
        """
        t = table([1] as x)
        create database d; create table d.m (ts timestamp, x int); insert into d.m values (1, 1)
        writer = seriesTable("d.m")
        stored = database("dfs://db", VALUE, 1 2).createPartitionedTable(t, `p, `x)
        out = table(1:0, `x`y, [INT, LONG])
        engine = createReactiveStateEngine(name=`e, metrics=<cumsum(x)>, dummyTable=t, outputTable=out, keyColumn=`x)
        wide = createWideTable("i", "w", [`k], [STRING])
        """)
      let writes: [String] = [
        "insert into d.m values (2, 2)", "insert into d.m select ts + 5, x from d.m", "delete from d.m",
        "drop table d.m", "create database other", "writer.tableInsert(timestamp(9), 9)", "stored.append!(t)",
        "engine.append!(t)", "engine.tableInsert(1)", "wideRows(wide, `v).append!(table([`a] as k, [1] as v))",
      ]
      for write in writes {
        expectError(.unsupported) { try session.transaction { try session.evaluate("t.tableInsert(2); \(write)") } }
      }
      for table in ["stored", "engine"] {
        expectError(.unsupported) { try session.transaction { try session.append([Row(x: 1)], to: table) } }
      }
      let counts: Script = "[size(t), size(select * from d.m), size(select * from stored), size(out)]"
      #expect(try session.transaction { try session.query(counts, as: Int.self) } == [1, 1, 0, 0])
      try session.execute("transaction { insert into d.m values (2, 2); engine.append!(t) }")
      #expect(try session.query(counts, as: Int.self) == [1, 2, 0, 1])
    }
  }

  @Test func nothingIsDroppedOrClearedForGood() throws {
    try withHome { home in
      let session = Session(in: try Workspace(home: home, messages: { _ in }))
      try session.execute(
        """
        own = table([1] as x); share table([1] as x) as common; createCatalog('c1')
        enableTableShareAndPersistence(streamTable(1:0, [`x], [INT]), `kept)
        go
        kept.append!(own)
        """)
      let writes: [String] = [
        "drop table own", "drop table common", "undef(`common, SHARED)", "share table([2] as x) as common",
        "dropStreamTable(`kept)", "clearTablePersistence(kept)", "disableTablePersistence(kept)", "dropCatalog('c1')",
        "createCatalog('c2')",
      ]
      for write in writes { expectError(.unsupported) { try session.transaction { try session.evaluate(write) } } }
      let sums: Script = "[sum(own.x), sum(common.x), getPersistenceMeta(kept).totalSize, size(getAllCatalogs())]"
      #expect(try session.query(sums, as: Int.self) == [1, 1, 1, 1])
    }
  }

  @Test func searchTablesAndEventEnginesAreRefused() throws {
    try withHome { home in
      let session = Session(in: try Workspace(home: home, messages: { _ in }))
      try session.execute(
        """
        hape("start havenask")
        found = createSearchTable("found", table(1:0, `id`text, [INT, STRING]), `id, `text)
        class Order { id :: INT; def Order(n) { id = n } }
        class Watch : CEPMonitor { def onload() {} }
        engine = createCEPEngine("orders", <Watch()>, table(1:0, `type`bytes, [STRING, BLOB]), [Order])
        """)
      for write in ["insert into found values (1, `a)", "appendEvent(engine, Order(1))"] {
        expectError(.unsupported) { try session.transaction { try session.evaluate(write) } }
      }
      #expect(try session.query("select id from found").isEmpty)
    }
  }

  @Test func anAsyncSessionHasTransactionsToo() async throws {
    let shared = AsyncSession(in: workspace)
    try await shared.transaction { try $0.append([Row(x: 2)], to: "t") }
    await #expect(throws: Stop.self) {
      try await shared.transaction { session in
        try session.append([Row(x: 3)], to: "t")
        throw Stop()
      }
    }
    #expect(try await shared.query("exec x from t", as: Int.self) == [1, 2])
  }
}
