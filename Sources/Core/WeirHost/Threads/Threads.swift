/// Starts threads and runs parallel loops.
package protocol Threads: AnyObject, Sendable {
  /// How many threads a parallel loop uses, the calling one included; at least 1.
  var parallelism: Int { get }

  /// Starts a thread. It begins with signals from outside blocked.
  ///
  /// - Parameters:
  ///   - name: shown by `top` and debuggers; cut after 15 bytes.
  ///   - stackBytes: room for the script's recursion; sessions take `sessionStackBytes`.
  func start(
    name: String, stackBytes: Int, _ body: @escaping @Sendable () -> Void
  ) throws(HostError) -> any RunningThread

  /// Starts a task of steps. The first one is due now.
  /// - Parameters: as for `start`.
  func startSteps(name: String, stackBytes: Int, _ step: @escaping Step) throws(HostError) -> any SteppedTask

  /// Calls `body` once for each of `0..<count`, in any order and on several threads, and returns when all calls have.
  ///
  /// Inside a `body` it runs its indices in order on that thread: a loop in a loop gets no second set of threads.
  func perform(count: Int, _ body: (Int) -> Void)

  /// Makes the calling thread, which comes from outside, a task of a simulation, until it leaves. It returns when that
  /// task has its turn.
  /// - Returns: false when there is nothing to leave: the thread is such a task already, or these are no simulated
  ///   threads.
  func enter() -> Bool

  func leave()
}

extension Threads {
  package func enter() -> Bool { false }
  package func leave() {}

  /// Runs `body`, which may wait for other tasks, as a task on the calling thread.
  package func asTask<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    let hasEntered = enter()
    defer { if hasEntered { leave() } }
    return try body()
  }
}

/// The stack size of a session's thread: room for some hundred thousand nested calls of a script. Only used pages take
/// memory.
package let sessionStackBytes = isWatched ? 4 << 20 : 64 << 20

#if canImport(CVisibleMutex)
  /// Whether the thread sanitizer runs. It has room for 65,536 nested calls, and writes over its own memory behind
  /// them.
  private let isWatched = true
#else
  private let isWatched = false
#endif

package protocol RunningThread: AnyObject, Sendable {
  /// Waits for the thread's end. May be called once.
  func join()
}
