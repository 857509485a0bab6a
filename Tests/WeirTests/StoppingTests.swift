import Testing
import Weir
import WeirHost

/// Stopping a statement, or closing its session, costs no row without an error.
@Suite struct StoppingTests {
  private static let pipeline: Script = """
    share streamTable(1:0, `k`v, [INT, DOUBLE]) as ticks
    share streamTable(1:0, `k`v, [INT, DOUBLE]) as results
    e = createReactiveStateEngine(name="e", metrics=<round(v, 1)>, dummyTable=ticks, outputTable=results, keyColumn=`k)
    subscribeTable(tableName=`ticks, handler=e, msgAsTable=true)
    """

  @Test(arguments: ["task", "canceller", "limit"]) func aStoppedStatementLeavesTheEnginesRunning(
    way: String
  ) async throws {
    let workspace = try Workspace(messages: { Issue.record("\($0)") })
    let owner = AsyncSession(in: workspace)
    try await owner.execute(Self.pipeline)
    switch way {
    case "task":
      let (started, signal) = AsyncStream<Void>.makeStream()
      try await owner.withSession { session in
        try session.register("begin()") { _ in
          signal.finish()
          return .null
        }
      }
      let task = Task { try await owner.execute("begin(); sleep(600000)") }
      for await _ in started {}
      task.cancel()
      await #expect(throws: CancellationError.self) { try await task.value }
    case "canceller": try await owner.withSession { $0.canceller }.cancel()
    default:
      await #expect(throws: WeirError.self) { try await owner.execute("sleep(600000)", timeLimit: .milliseconds(1)) }
    }
    let script: Script = "for (i in 0:20) insert into ticks values (1, 1.25); flushStreaming(); size(results)"
    #expect(try await AsyncSession(in: workspace).query(script, as: Int.self) == [20])
    await owner.close()
  }

  /// A request raises the flag of the task first, and its thread may then pause before it reaches the session.
  @Test(arguments: ["seen.append!(cutShort(1.0))", "seen.append!(exec cutShort(v) from row)", "e.append!(row)"])
  func aResultThatWasCutShortIsNotUsed(statement: String) throws {
    let session = Session()
    try session.register("cutShort(x)") { arguments in
      if arguments[0].description.contains("1") { StopFlag.ofThisTask?.pointee.store(true, ordering: .relaxed) }
      return arguments[0]
    }
    try session.evaluate(
      """
      seen = array(DOUBLE, 0); row = table([7] as k, [1.0] as v); results = table(1:0, `k`v, [INT, DOUBLE])
      e = createReactiveStateEngine(`e, <cutShort(v)>, results, results, `k)
      """)
    #expect(#expect(throws: WeirError.self) { try session.evaluate(statement) }?.kind == "interrupted")
    #expect(try session.evaluate("size(seen)")?.integer == 0)
    // The batch of an engine ends first, so nothing in it is cut short.
    #expect(try session.evaluate("size(results)")?.integer == (statement == "e.append!(row)" ? 1 : 0))
  }

  /// A request reaches the newest engines first, so the others delay it for `e`.
  @Test(arguments: ["invGamma(2.5, 1.5, v)", "invGamma(2.5, 1.5, [v])[0]"])
  func aStoppedEngineWritesNoInexactResult(formula: String) throws {
    let session = Session()
    try session.evaluate(
      """
      def slow(v) { for (i in 0:1) y = \(formula); return y }
      row = table([7] as k, [0.3] as v); results = table(1:0, `k`v, [INT, DOUBLE])
      for (i in 0:200) createReactiveStateEngine("e" + string(i), <slow(v)>, row, results, `k)
      e = getStreamEngine(`e0); e.append!(row)
      """)
    for _ in 0..<30 {
      let error = #expect(throws: WeirError.self) {
        try session.evaluate("do { e.append!(row) } while (true)", timeLimit: .milliseconds(3))
      }
      #expect(error?.kind == "interrupted")
    }
    #expect(try session.evaluate("sum(results.v != slow(0.3))")?.integer == 0)
  }

  @Test func closeAfterAWriteLosesNoRow() async throws {
    for _ in 0..<100 {
      let session = AsyncSession(in: try Workspace(messages: { Issue.record("\($0)") }))
      try await session.execute(Self.pipeline)
      let batches = try await session.subscribe(to: "results")
      try await session.execute("insert into ticks values (take(1, 500), take(1.25, 500))")
      await session.close()
      #expect(try await batches.reduce(0) { $0 + $1.count } == 500)
    }
  }

  @Test func aSequenceThrowsAfterItsRowsWhenAHandlerHasDroppedSome() async throws {
    let session = AsyncSession(in: try Workspace(messages: { _ in }))
    try await session.execute(
      """
      share streamTable(1:0, [`k], [INT]) as ticks
      share streamTable(1:0, [`k], [INT]) as results
      def pass(m) { if (m.k[0] == 2) throw "no 2"; results.append!(m) }
      subscribeTable(tableName=`ticks, handler=pass, msgAsTable=true)
      """)
    let source = try await session.subscribe(to: "ticks")
    let results = try await session.subscribe(to: "results")
    try await session.execute("for (k in 1..3) insert into ticks values (k)")
    await session.close()
    #expect(try await source.reduce(0) { $0 + $1.count } == 3)
    var count: Int = 0
    let error = await #expect(throws: WeirError.self) { for try await batch in results { count += batch.count } }
    #expect(count == 2)
    #expect(error?.message.contains("no 2") == true)
  }
}
