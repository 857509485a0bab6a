import Synchronization
import Testing
import Weir
import WeirHost
import WeirRuntime

/// How runs and sessions end, and what they leave behind.
@Suite struct SessionEndTests {
  @Test func aWorkspaceInMemoryLeavesNothing() throws {
    let script = """
      create database d; create table d.t (ts timestamp, v int); insert into d.t values (now, 7);
      rows = table(1 as id); database("dfs://d", VALUE, 1 2).createPartitionedTable(rows, `t, `id).tableInsert(rows)
      """
    var folders: Set<String> = []
    for _ in 0..<2 {
      let workspace = try Workspace(home: ":memory:")
      try Session(in: workspace).evaluate(script)
      folders.insert(workspace.site.settings.directory)
      #expect(try Host.system.disk.exists(workspace.site.settings.directory + "/dfs"))
      #expect(try !Host.system.disk.exists(workspace.site.settings.directory + "/series"))
    }
    #expect(try folders.count == 2 && !folders.contains { try Host.system.disk.exists($0) })
  }

  @Test(arguments: [
    "x = 1", "share table(1 2 as a) as t",
    """
    share streamTable(1 as a) as st
    subscribeTable(tableName=`st, handler=def(m){ print(m) }, msgAsTable=true)
    insert into st values(2)
    """,
    """
    share streamTable(`a as sym, 1.0 as price) as ticks
    out = table(1:0, `sym`factor, [SYMBOL, DOUBLE])
    createReactiveStateEngine(name="e", metrics=<[cumsum(price)]>, dummyTable=ticks, outputTable=out, keyColumn=`sym)
    """,
    "submitJob(`endless, `endless, def(){ do { 1 } while(true) })", "peach(x->x + 1, 1..4)",
    "scheduleJob(`later, `later, def(){ 1 }, 00:00m, 2020.01.01, 2090.01.01, 'D')",
    """
    share streamTable(1:0, [`x], [INT]) as ticks
    def twice(x) { return 2 * x }
    engine = createReactiveStateEngine("e", <cumsum(twice(x))>, ticks, table(1:0, [`n], [LONG]))
    engine.append!(table(1 2 as x))
    """,
    """
    create database d; use d; create table t (ts timestamp, v int)
    create stream s into o as select _wstart, sum(signum(v)) from t interval(1s)
    create view w as select signum(v) from t
    insert into t values (1000, 1) (3000, 2)
    select * from w
    select signum((select max(v) from t b where b.ts <= t.ts)) from t
    """,
  ]) func nothingIsLeftOfASession(script: String) throws {
    weak var site: Site?
    do {
      let session = Session(in: try Workspace(messages: { _ in }))
      try session.evaluate(script)
      site = session.context.site
      #expect(site != nil)
    }
    // Threads look every now and then whether they are still needed.
    for _ in 0..<1200 where site != nil { SystemClock().sleep(nanoseconds: 50_000_000) }
    #expect(site == nil)
  }

  @Test func aPersistedTableIsFreeWhenItsSessionIsClosed() throws {
    let home = "/tmp/weir-ends-\(Host.system.entropy.nextSeed(for: "test"))"
    defer {
      do { try Host.system.disk.removeTree(home) } catch { Issue.record("\(home) stays: \(error)") }
    }
    for rows in 1...3 {
      let workspace = try Workspace(home: home, messages: { _ in })
      let session = Session(in: workspace)
      try session.evaluate(
        """
        enableTableShareAndPersistence(streamTable(1:0, [`a], [INT]), `kept)
        insert into kept values(1)
        """)
      #expect(try session.evaluate("exec count(*) from kept")?.integer == Int64(rows))
    }
  }

  @Test func aHomeIsFreeWhenItsAsyncSessionIsReleased() async throws {
    let home = "/tmp/weir-ends-\(Host.system.entropy.nextSeed(for: "test"))"
    defer {
      do { try Host.system.disk.removeTree(home) } catch { Issue.record("\(home) stays: \(error)") }
    }
    for round in 1...10 {
      let session = AsyncSession(in: try Workspace(home: home, messages: { _ in }))
      try await session.execute("create database if not exists d; create table if not exists d.t (ts timestamp, v int)")
      try await session.execute("insert into d.t values (\(round), 1)")
      #expect(try await session.query("select * from d.t").count == round)
    }
    // This waits for the last release, which writes to the home on another thread.
    _ = try Workspace(home: home, messages: { _ in })
  }

  @Test func theHandleOfATableEndsWithItsWorkspace() throws {
    let home = "/tmp/weir-handles-\(Host.system.entropy.nextSeed(for: "test"))"
    defer {
      do { try Host.system.disk.removeTree(home) } catch { Issue.record("\(home) stays: \(error)") }
    }
    let first = Session(in: try Workspace(home: home))
    try first.evaluate("t = database('dfs://d', VALUE, 1 2).createPartitionedTable(table(1 2 as id), `t, `id)")
    let handle = try #require(first["t"])
    #expect(try first.call("tableInsert", handle, try Value(columns: [("id", try Value([1]))])).integer == 1)
    first.close()

    let second = Session(in: try Workspace(home: home))
    #expect(try second.evaluate("exec count(*) from loadTable('dfs://d', `t)")?.integer == 1)
    second["t"] = handle
    let errors = [
      #expect(throws: WeirError.self) { try second.call("size", Value(tuple: [handle])) },
      #expect(throws: WeirError.self) { try second.evaluate("select * from t") },
      #expect(throws: WeirError.self) { try second.evaluate("t.append!(table(1 as id))") },
    ]
    #expect(errors.allSatisfy { $0?.message.contains("a workspace that is closed") == true })
  }

  @Test func aFunctionOutlivesAWorkspaceWithoutFiles() throws {
    let function = try Session().evaluate("add{1}")
    let session = Session()
    session["f"] = function
    #expect(try session.evaluate("f(2)")?.integer == 3)
  }

  @Test func queuedRowsAreDeliveredAtTheEnd() throws {
    let messages = Mutex<[String]>([])
    do {
      let session = Session(in: try Workspace(messages: { line in messages.withLock { $0.append(line) } }))
      try session.evaluate(
        """
        share streamTable(1:0, [`a], [INT]) as feed
        subscribeTable(, `feed, , , def(m) { print(m.a) }, true, batchSize=1000, throttle=1000)
        insert into feed values(1 2 3)
        """)
    }
    #expect(messages.withLock { $0 } == ["localhost:8848:local8848/feed: [1,2,3]"])
  }

  @Test func aClosedSessionRefusesToRun() throws {
    let session = Session()
    try session.register("me()") { [session = Held(session)] _ in Value(session.value.variables.count) }
    try session.evaluate("x = 1")
    session.close()
    #expect(session.variables.isEmpty)
    #expect(#expect(throws: WeirError.self) { try session.evaluate("1") }?.kind == "runtime")
  }

  @Test func aTimeLimitStopsItsOwnScriptOnly() throws {
    let session = Session()
    for _ in 0..<3 {
      let error = #expect(throws: WeirError.self) {
        try session.evaluate("do { 1 } while(true)", timeLimit: .milliseconds(50))
      }
      #expect(error?.kind == "interrupted")
      #expect(try session.evaluate("1 + 1", timeLimit: .seconds(60))?.integer == 2)
    }
  }

  @Test func exitTellsItsStatus() throws {
    let error = #expect(throws: WeirError.self) { try Session().evaluate("exit(3)") }
    #expect(error?.kind == "exit")
    #expect(error?.exitStatus == 3)
  }

  @Test func eachSyntaxErrorHasAPlace() throws {
    let error = #expect(throws: WeirError.self) { try Session().evaluate("a = )\nb = 1\nc = ]") }
    let laterLines: [Int?]? = error?.others.map { $0.place?.line }
    #expect(error?.place?.line == 1)
    #expect(laterLines == [3])
  }

  @Test func sessionsOfOneWorkspaceRunOnSeveralThreads() throws {
    let workspace = try Workspace()
    let first = Session(in: workspace)
    try first.evaluate("share table(1:0, [`a], [INT]) as common")
    let threads = try (1...4).map { number in
      try Host.system.threads.start(name: "session \(number)", stackBytes: 16 << 20) {
        do { try Session(in: workspace).evaluate("insert into common values(\(number))") } catch {
          Issue.record("\(error)")
        }
      }
    }
    for thread in threads { thread.join() }
    #expect(try first.evaluate("exec sum(a) from common")?.integer == 10)
  }

  @Test func aWorkspaceHasTheSettingsOfTheCommand() throws {
    let error = #expect(throws: WeirError.self) { try Workspace(configuration: "newValuePartitionPolicy=perhaps") }
    #expect(error?.kind == "value")
    let session = Session(in: try Workspace(home: "/tmp/weir-none", isReadOnly: true))
    #expect(throws: WeirError.self) { try session.evaluate("database('dfs://x', VALUE, 1 2)") }
  }
}

/// A session that a function of its own holds.
private struct Held: @unchecked Sendable {
  let value: Session

  init(_ value: Session) { self.value = value }
}
