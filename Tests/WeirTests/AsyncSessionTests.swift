import Testing
import Weir

@Suite(.timeLimit(.minutes(2))) struct AsyncSessionTests {
  /// Starts a script without an end, and returns when it runs.
  private func startEndless(in session: AsyncSession) async throws -> Task<SendableValue?, any Error> {
    let (started, signal) = AsyncStream<Void>.makeStream()
    try await session.withSession { session in
      try session.register("started()") { (_: [Value]) in
        signal.finish()
        return .null
      }
    }
    let task = Task { try await session.execute("started(); do { sleep(10) } while (true)") }
    for await _ in started {}
    return task
  }

  @Test func callsOfManyTasksTakeTurns() async throws {
    let session = AsyncSession()
    try await session.execute("t = table(1:0, [`x], [INT])")
    let insert = try await session.prepare("insert into t values (?)")
    try await withThrowingTaskGroup(of: Void.self) { group in
      for number in 1...20 {
        group.addTask { try await insert.execute(number) }
        group.addTask { try await session.append([["x": number]], to: "t") }
      }
      try await group.waitForAll()
    }
    #expect(try await session.query("sum(t.x)", as: Int.self) == [420])
  }

  @Test func scriptsLeaveTheCooperativeThreadsFree() async throws {
    // More than the machines of tests have cooperative threads.
    var tasks: [Task<SendableValue?, any Error>] = []
    for _ in 0..<20 { tasks.append(try await startEndless(in: AsyncSession())) }
    for task in tasks { task.cancel() }
    for task in tasks { await #expect(throws: CancellationError.self) { try await task.value } }
  }

  @Test func cancellingStopsOnlyTheCallOfItsTask() async throws {
    let session = AsyncSession()
    let running = try await startEndless(in: session)
    let waiting = Task { try await session.execute("ran = true") }
    let next = Task { try await session.query("1 + 1", as: Int.self) }
    waiting.cancel()
    await #expect(throws: CancellationError.self) { try await waiting.value }
    running.cancel()
    await #expect(throws: CancellationError.self) { try await running.value }
    #expect(try await next.value == [2])
    let early = Task {
      withUnsafeCurrentTask { $0?.cancel() }
      return try await session.execute("ran = true")
    }
    await #expect(throws: CancellationError.self) { try await early.value }
    #expect(try await session.withSession { $0.variables }.isEmpty)
  }

  @Test func errorsArriveAsTheyAre() async throws {
    struct Own: Error {}
    let session = AsyncSession()
    await #expect(throws: Own.self) { try await session.withSession { _ in throw Own() } }
    let late = await #expect(throws: WeirError.self) {
      try await session.execute("sleep(100000)", timeLimit: .milliseconds(1))
    }
    #expect(late?.code == .interrupted)
    #expect(try await session.query("1", as: Int.self) == [1])
  }

  @Test func closingStopsTheScriptAndRefusesCalls() async throws {
    let session = AsyncSession()
    let running = try await startEndless(in: session)
    await session.close()
    #expect(await #expect(throws: WeirError.self) { try await running.value }?.code == .interrupted)
    #expect(await #expect(throws: WeirError.self) { try await session.execute("1") }?.code == .runtime)
    await session.close()
  }

  @Test func closingDoesNotWaitForTheHandlersOfOthers() async throws {
    let workspace = try Workspace(messages: { _ in })
    let (other, session) = (AsyncSession(in: workspace), AsyncSession(in: workspace))
    try await other.execute(
      """
      share streamTable(1:0, [`x], [INT]) as t
      subscribeTable(, `t, `stuck, , def(m) { do { sleep(10) } while (true) })
      """)
    try await session.append([["x": 1]], to: "t")
    await session.close()
    try await other.execute("unsubscribeTable(, `t, `stuck)")
  }

  @Test func resultsShareNothingWithTheirSession() async throws {
    let (session, other) = (AsyncSession(), AsyncSession())
    let members = try #require(try await session.execute("d = {a: 1 2}; d"))
    try await session.execute("d[`a] = 0")
    #expect(try await other.query("\(members)[`a]", as: Int.self) == [1, 2])
    #expect(try await session.execute("def f(x) { return x }; f")?.value.valueType == .string)
  }
}
