import Testing
import WeirAdmin
import WeirBuiltins
import WeirHost
import WeirQueries
import WeirRuntime
import WeirTables

/// A container's limit may leave a process without another thread.
@Suite struct RefusedThreadsTests {
  private final class NoThreads: Threads {
    let parallelism = 4

    func start(
      name: String, stackBytes: Int, _ body: @escaping @Sendable () -> Void
    ) throws(HostError) -> any RunningThread {
      throw HostError("start thread \(name)", path: "", code: 11)
    }

    func perform(count: Int, _ body: (Int) -> Void) { for index in 0..<count { body(index) } }
  }

  private final class Printed: OutputSink {
    var texts: [String] = []
    func show(_ value: borrowing Cell, in session: SessionContext) {}
    func print(_ text: String, value: borrowing Cell, in session: SessionContext) { texts.append(text) }
  }

  @Test func aJobIsAnErrorAndTheScriptGoesOn() throws {
    let system = Host.system
    let host = Host(clock: system.clock, disk: system.disk, entropy: system.entropy, threads: NoThreads())
    let printed = Printed()
    let catalog = FunctionCatalog(
      StandardCatalog.declarations + AdminCatalog.extension.topics.flatMap(\.functions), queries: Lowerer.withSQL)
    let session = SessionContext(host: host, catalog: catalog, output: printed)
    try session.run(
      """
      try { submitJob("a", "", sum, 1..3) } catch (ex) { print(ex[1] like "a job cannot be started%") }
      try { scheduleJob("b", "", sum{1..3}, 08:00m, 2030.01.01, 2030.12.31, 'D') } catch (ex) { print(ex[1] like "a schedule cannot be started%") }
      print(getScheduledJobs().size())
      print(getRecentJobs().size())
      print(sum(peach(x -> x + 1, 1..10)))
      """, name: "test")
    #expect(printed.texts == ["true", "true", "0", "0", "65"])
  }
}
