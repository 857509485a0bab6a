import Testing
import Weir

@Suite(.timeLimit(.minutes(2))) struct SubscriptionTests {
  struct Tick: Codable, Equatable { var x: Int }

  let workspace: Workspace
  let session: AsyncSession

  init() async throws {
    workspace = try Workspace(messages: { _ in })
    session = AsyncSession(in: workspace)
    try await session.execute("share streamTable(1:0, [`x], [INT]) as t")
  }

  private func subscriptionCount() async throws -> Int {
    try await session.query("getStreamingStat().subWorkers").count
  }

  private func first(_ count: Int, of batches: RowBatches) async throws -> [Int] {
    try await batches.decoding(Tick.self).prefix(count).reduce(into: []) { $0.append($1.x) }
  }

  /// Starts a session that writes 1 to `count` one by one, and returns when `t` has `held` rows.
  private func startWriter(count: Int, heldAt held: Int) async throws -> Task<SendableValue?, any Error> {
    let watcher = try await session.subscribe(to: "t")
    let writer = AsyncSession(in: workspace)
    let task = Task { try await writer.execute("for (i in 1..\(count)) insert into t values (i)") }
    _ = try await first(held, of: watcher)
    return task
  }

  @Test func rowsComeInOrderAndLeavingUnsubscribes() async throws {
    try await session.execute("insert into t values (1 2 3)")
    let all = try await session.subscribe(to: "t", from: .first)
    let some = try await session.subscribe(to: "t", from: .offset(2))
    let new = try await session.subscribe(to: "t")
    _ = try await session.subscribe(to: "t")
    try await session.append([Tick(x: 4)], to: "t")
    #expect(try await subscriptionCount() == 3)
    #expect(try await first(4, of: all) == [1, 2, 3, 4])
    #expect(try await first(2, of: some) == [3, 4])
    for try await batch in new {
      #expect(try batch.decode(Int.self) == [4])
      break
    }
    #expect(try await subscriptionCount() == 0)
    withExtendedLifetime((all, some, new)) {}
  }

  @Test(arguments: ["async", "sync"]) func aSlowReaderHoldsBackTheWriterAndLosesNothing(mode: String) async throws {
    try await session.execute("setStreamingMode(\(mode))")
    let slow = try await session.subscribe(to: "t", capacity: 3)
    let writer = try await startWriter(count: 50, heldAt: 3)
    var seen: [Int] = []
    for try await batch in slow {
      #expect(batch.count <= 3)
      seen += try batch.decode(Int.self)
      #expect(try await session.query("t").count <= seen.count + 3)
      if seen.count == 50 { break }
    }
    #expect(seen == Array(1...50))
    _ = try await writer.value
  }

  @Test func aReaderThatLeavesFreesTheWriter() async throws {
    let slow = try await session.subscribe(to: "t", capacity: 2)
    let writer = try await startWriter(count: 20, heldAt: 2)
    for try await _ in slow { break }
    _ = try await writer.value
    #expect(try await session.query("t").count == 20)
  }

  @Test func aHeldWriterCanBeCancelled() async throws {
    let slow = try await session.subscribe(to: "t", capacity: 2)
    let writer = try await startWriter(count: 20, heldAt: 2)
    writer.cancel()
    await #expect(throws: CancellationError.self) { try await writer.value }
    #expect(try await first(2, of: slow) == [1, 2])
  }

  @Test func cancellingTheReaderUnsubscribes() async throws {
    let batches = try await session.subscribe(to: "t")
    let reader = Task { try await first(1, of: batches) }
    reader.cancel()
    await #expect(throws: CancellationError.self) { try await reader.value }
    let waiting = try await session.subscribe(to: "t")
    let second = Task { for try await _ in waiting {} }
    try await session.execute("insert into t values (1)")
    second.cancel()
    await #expect(throws: CancellationError.self) { try await second.value }
    #expect(try await subscriptionCount() == 0)
  }

  @Test func closingEndsTheLoopAfterTheUnreadRows() async throws {
    let slow = try await session.subscribe(to: "t", capacity: 2)
    let writer = try await startWriter(count: 20, heldAt: 2)
    await session.close()
    _ = try await writer.value
    let rows = try await first(100, of: slow)
    #expect(rows.count >= 2 && rows == Array(1...20).prefix(rows.count).map { $0 })
  }

  @Test func closingWaitsForTheRowsOnTheirWay() async throws {
    try await session.execute(
      """
      share streamTable(1:0, [`x], [INT]) as copy
      def pass(rows) { sleep(10); objByName("copy", true).append!(rows) }
      subscribeTable(, `t, `copy, , pass, true)
      """)
    let copies = try await session.subscribe(to: "copy", capacity: 1)
    for x in 1...4 { try await session.append([Tick(x: x)], to: "t") }
    await session.close()
    #expect(try await first(100, of: copies) == [1, 2, 3, 4])
  }

  @Test func closingDeliversAWaitingBatch() async throws {
    try await session.execute(
      """
      share streamTable(1:0, [`x], [INT]) as copy
      subscribeTable(tableName=`t, handler=copy, msgAsTable=true, batchSize=100, throttle=1000)
      """)
    let copies = try await session.subscribe(to: "copy")
    try await session.execute("insert into t values (1 2 3)")
    await session.close()
    #expect(try await first(100, of: copies) == [1, 2, 3])
  }

  @Test func closingBehindAStuckHandlerEndsWithAnError() async throws {
    let session = AsyncSession(in: try Workspace(configuration: "closeWaitSeconds=0.1", messages: { _ in }))
    try await session.execute(
      """
      share streamTable(1:0, [`x], [INT]) as t
      subscribeTable(tableName=`t, handler=def(m) { sleep(600000) }, batchSize=100, throttle=1000)
      """)
    var batches = try await session.subscribe(to: "t").makeAsyncIterator()
    try await session.execute("insert into t values (1 2)")
    await session.close()
    #expect(try await batches.next()?.count == 2)
    let error = await #expect(throws: WeirError.self) { try await batches.next() }
    #expect(error?.message.contains("may lack its last rows") == true)
  }

  @Test func aDroppedTableEndsTheLoopAfterItsRows() async throws {
    try await session.execute("create database d; create table d.m (ts timestamp, x int)")
    var batches = try await session.subscribe(to: "d.m").makeAsyncIterator()
    try await session.execute("insert into d.m values (1, 1) (2, 2); drop table d.m")
    #expect(try await batches.next()?.count == 2)
    let error = await #expect(throws: WeirError.self) { try await batches.next() }
    #expect(error?.message == "the subscription to `d.m` has ended: the table `d.m` was dropped")
  }

  @Test func aChildTaskOfTheLoopMayUseTheSessionThatWrites() async throws {
    let own = try await session.subscribe(to: "t", capacity: 2)
    try await session.execute("insert into t values (0)")
    var seen: [Int] = []
    for try await tick in own.decoding(Tick.self).prefix(11) {
      seen.append(tick.x)
      guard tick.x == 0 else { continue }
      async let written = session.execute("for (i in 1..10) insert into t values (i)")
      _ = try await written
    }
    #expect(seen == Array(0...10))
  }

  @Test func theReadingTaskMayAwaitTheSessionThatWrites() async throws {
    let own = try await session.subscribe(to: "t", capacity: 2)
    try await session.execute("for (i in 1..5) insert into t values (i)")
    async let written = session.execute("for (i in 6..20) insert into t values (i)")
    var seen: [Int] = []
    for try await tick in own.decoding(Tick.self).prefix(20) {
      seen += try await session.query("[\(tick.x)]", as: Int.self)
    }
    #expect(seen == Array(1...20))
    _ = try await written
  }

  @Test func anUnreadSubscriptionDelaysNoHandler() async throws {
    let unread = try await session.subscribe(to: "t")
    try await session.execute("share streamTable(1:0, [`x], [INT]) as copy; subscribeTable(, `t, `copy, , copy)")
    let copies = try await session.subscribe(to: "copy", capacity: 1)
    try await session.append([Tick(x: 1)], to: "t")
    try await session.append([Tick(x: 2)], to: "t")
    #expect(try await first(2, of: copies) == [1, 2])
    try await session.execute("flushStreaming()")
    #expect(try await first(2, of: unread) == [1, 2])
  }

  @Test func aTimeSeriesTableHoldsBackItsWriter() async throws {
    try await session.execute("create database d; create table d.m (ts timestamp, x int)")
    let batches = try await session.subscribe(to: "d.m", capacity: 2)
    async let written = session.execute("for (i in 1..10) insert into d.m values (i, i)")
    var seen: [Int] = []
    for try await batch in batches {
      #expect(batch.count <= 2)
      seen += try batch.column("x", as: Int.self)
      if seen.count == 10 { break }
    }
    #expect(seen == Array(1...10))
    _ = try await written
    await #expect(throws: WeirError.self) { try await session.subscribe(to: "d.m", from: .first) }
  }

  @Test func aReplicatedTableIsFollowedThroughACrash() async throws {
    try await session.execute(
      """
      cluster = createSimCluster(3, {streamingHAMode: "raft", streamingRaftGroups: "11:NODE1:NODE2:NODE3"})
      advanceSimTime(5s)
      runScriptOnNode(getStreamingLeader(11), "haStreamTable(11, table(1:0, [`x], [INT]), `ha, 100000).tableInsert(1 2)")
      """)
    let batches = try await session.subscribe(to: "ha", from: .first, node: "NODE1")
    try await session.execute(
      """
      crashDataNode(getStreamingLeader(11))
      advanceSimTime(5s)
      runScriptOnNode(getStreamingLeader(11), "ha.tableInsert(3 4)")
      advanceSimTime(5s)
      """)
    #expect(try await first(4, of: batches) == [1, 2, 3, 4])
  }

  @Test func theRowsOfAReplicatedTableWaitOnItsNodes() async throws {
    try await session.execute(
      """
      cluster = createSimCluster(3, {streamingHAMode: "raft", streamingRaftGroups: "11:NODE1:NODE2:NODE3"})
      advanceSimTime(5s)
      def onLeader(script) { runScriptOnNode(getStreamingLeader(11), script); advanceSimTime(1s) }
      onLeader("haStreamTable(11, table(1:0, [`x], [INT]), `ha, 100000)")
      """)
    var batches = try await session.subscribe(to: "ha", capacity: 1, node: "NODE1").makeAsyncIterator()
    try await session.execute("for (x in 1..3) onLeader('ha.tableInsert(' + x + ')')")
    #expect(try await batches.next()?.decode(Int.self) == [1])
    try await session.execute("advanceSimTime(1s)")
    #expect(try await batches.next()?.decode(Int.self) == [2, 3])
    try await session.execute("onLeader('dropStreamTable(`ha)'); advanceSimTime(5s)")
    await #expect(throws: WeirError.self) { try await batches.next() }
  }

  @Test func closingBeforeANodeHasSentItsRowsEndsWithAnError() async throws {
    try await session.execute(
      """
      cluster = createSimCluster(1)
      runScriptOnNode("NODE1", "share streamTable(1 2 as x) as far")
      """)
    let batches = try await session.subscribe(to: "far", from: .first, node: "NODE1")
    await session.close()
    await #expect(throws: WeirError.self) { try await first(100, of: batches) }
  }

  @Test func failuresAreThrown() async throws {
    try await session.withSession { session in
      expectError(.value) { try session.subscribe(to: "missing") }
      expectError(.value) { try session.subscribe(to: "t", from: .offset(.max)) }
      expectError(.value, "node") { try session.subscribe(to: "t", node: "NODE9") }
      expectError(.range) { try session.subscribe(to: "t", from: .offset(-2)) }
      expectError(.range) { try session.subscribe(to: "t", capacity: 0) }
    }
    let nulls = try await session.subscribe(to: "t", capacity: .max)
    try await session.execute("insert into t values (NULL); insert into t values (1)")
    #expect(await #expect(throws: WeirError.self) { try await first(1, of: nulls) }?.code == .type)
    let replaced = try await session.subscribe(to: "t")
    try await session.execute("share streamTable(1:0, [`y], [INT]) as t")
    #expect(await #expect(throws: WeirError.self) { try await first(1, of: replaced) }?.code == .runtime)
  }

  @Test func aBlockingSessionDoesNotWaitForItsOwnSubscriptionForEver() async throws {
    let notices = Notices()
    let session = Session(in: try notices.workspace())
    try session.execute("share streamTable(1:0, [`x], [INT]) as t")
    let own = try session.subscribe(to: "t", capacity: 2)
    for x in 1...20 { try session.append([Tick(x: x)], to: "t") }
    #expect(notices.take().map { $0.contains("exceeds its capacity") } == [true])
    #expect(try await first(20, of: own) == Array(1...20))
  }
}
