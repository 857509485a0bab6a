/// Runs parallel loops sequentially on the calling thread, for deterministic runs. Threads started with `start` are
/// real.
package final class SerialThreads: Threads {
  package init() {}

  package var parallelism: Int { 1 }

  package func start(
    name: String, stackBytes: Int, _ body: @escaping @Sendable () -> Void
  ) throws(HostError) -> any RunningThread {
    try PosixThread(name: name, stackBytes: stackBytes, body)
  }

  package func perform(count: Int, _ body: (Int) -> Void) {
    var index = 0
    while index < count {
      body(index)
      index += 1
    }
  }
}
