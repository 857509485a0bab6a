import Testing
import Weir
import WeirRuntime

@Suite struct PolicyTests {
  private func refusal(_ body: () throws -> Any?) -> String? {
    do { _ = try body() } catch { return (error as? WeirError)?.refusal }
    return nil
  }

  /// The check comes before a function looks at its arguments, so any will do.
  @Test(arguments: [false, true]) func everyDeclaredFunctionIsRefused(jobs: Bool) throws {
    let session = try Session(policy: Policy(jobs: jobs))
    let open: [Callers.Group?] = jobs ? [.everyone, .jobOwners] : [.everyone]
    var admitted: [String] = []
    for builtin in LanguageCatalog.declarations where !open.contains(builtin.callers?.group) {
      let function = try #require(LanguageCatalog.functions.function(builtin.name))
      let arguments = Array(repeating: Value(1), count: function.parameters.list.count)
      if refusal({ try session.call(builtin.name, arguments: arguments) }) != "no-privilege" {
        admitted.append(builtin.name)
      }
    }
    #expect(admitted == [])
  }

  /// A new function in one of these topics needs a decision whether a policy admits it.
  @Test func theTopicsWithEffectsAdmitOnlyKnownFunctions() {
    let titles: Set<String> = [
      "Jobs", "Streams", "Events", "Backtests", "Clusters", "Stream graphs", "Users and rights", "Servers and clients",
    ]
    let names: [String] = LanguageCatalog.topics.filter { titles.contains($0.title) }.flatMap(\.functions)
      .filter { $0.callers?.group == .everyone }.map(\.name)
      .filter { name in !["get", "is", "exists", "clear"].contains(where: name.hasPrefix) }
    let known: String = """
      disableTablePersistence dropStreamTable enableTableCachePurge enableTablePersistence enableTableShareAndCachePurge
      enableTableShareAndPersistence flushPKEYCache flushStreaming generateTextFromTable invalidateLevelIndexCache
      license mem pnodeRun readObject remoteRun remoteRunWithCompression replay rpc triggerPKEYCompaction
      triggerTSDBCompaction updatePKEYDeleteBitmap writeLog writeLogLevel writeObject xdb
      """
    #expect(names.sorted() == known.split(whereSeparator: \.isWhitespace).map(String.init))
  }

  @Test func filesAreUsedOnlyBelowTheFolders() throws {
    try withHome { folder in
      let session = try Session(in: try Workspace(home: folder + "/home"), policy: Policy(folders: [folder]))
      try session.execute("saveText(table(1 as x), \(folder + "/a.csv"))")
      let child = Session(beside: session)
      #expect(try child.query("loadText(\(folder + "/a.csv")).x", as: Int.self) == [1])
      #expect(refusal { try child.execute("mkdir(\(folder + "/home/a"))") } == "forbidden-path")
      #expect(refusal { try Session(beside: child, policy: Policy(jobs: true)) } == "no-privilege")
      try session.evaluate("share streamTable(1 as x) as ticks")
      #expect(refusal { try session.subscribe(to: "ticks") } == "no-privilege")
    }
  }

  @Test func theTimeLimitCapsEveryKindOfCall() async throws {
    struct Row: Encodable { let x: Int }
    let host = Session()
    try host.evaluate("share table(1:0, [`x], [LONG]) as t")
    let session = try Session(beside: host, policy: Policy(timeLimit: .milliseconds(50)))
    expectError(.interrupted, "time limit") { try session.evaluate("sleep(600000)", timeLimit: .seconds(600)) }
    expectError(.interrupted, "time limit") { try session.prepare("sleep(?)").execute(600_000) }
    expectError(.interrupted, "time limit") { try session.call("sleep", Value(600_000)) }
    expectError(.interrupted, "time limit") { try session.append((0...).lazy.map(Row.init), to: "t") }
    let shared = try AsyncSession(policy: Policy(timeLimit: .milliseconds(50)))
    await #expect(throws: WeirError.self) { try await shared.execute("sleep(600000)") }
  }

  @Test func repeatedScriptsAndTransactionsObeyThePolicy() throws {
    let host = Session()
    try host.evaluate("share table(1:0, [`x], [LONG]) as t")
    let closed = try Session(beside: host, policy: Policy())
    let limited = try Session(beside: host, policy: Policy(timeLimit: .milliseconds(50)))
    for _ in 0..<2 {
      #expect(refusal { try closed.transaction { try closed.execute("setMaxMemSize(\(8))") } } == "no-privilege")
      expectError(.interrupted, "time limit") {
        try limited.transaction { try limited.execute("insert into t values (1); sleep(\(600_000))") }
      }
    }
    #expect(try host.query("size(t)", as: Int.self) == [0])
  }

  @Test func anInvalidPolicyIsRejected() {
    expectError(.value, "host:port") { try Session(policy: Policy(hosts: ["http://a"])) }
    expectError(.value, "time limit") { try Session(policy: Policy(timeLimit: .zero)) }
    expectError(.io) { try Session(policy: Policy(folders: [""])) }
  }
}
