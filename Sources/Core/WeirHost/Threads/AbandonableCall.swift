import CLibrary
import Synchronization

/// Runs a long call into a library that cannot be interrupted. The call gets its own thread, so that the caller can
/// stop waiting for it. An abandoned call runs to its end, and so must own all memory that it uses.
///
///     guard let values = AbandonableCall.run({ decomposed(matrix) }) else { return }  // interrupted
package enum AbandonableCall {
  private static let runningCount = Atomic(0)

  /// Whether the calling task belongs to a simulation, whose results must not depend on installed libraries.
  package static var isSimulated: Bool { SimulatedTask.current != nil }

  static var isRunning: Bool { runningCount.load(ordering: .acquiring) > 0 }

  /// A library frees its memory when the process exits, so that has to wait for the calls.
  private static let exitHandler: Int32 = atexit { while AbandonableCall.isRunning { usleep(1000) } }

  /// Returns the value of `body`; nil if the stop flag was raised first.
  package static func run<Value: Sendable>(_ body: @escaping @Sendable () -> Value) -> Value? { start(body).wait() }

  /// Starts the call, so that the caller can do other work before it waits.
  /// - Parameter thread: runs the call after its earlier ones; nil for a new thread.
  package static func start<Value: Sendable>(
    on thread: LibraryThread? = nil, _ body: @escaping @Sendable () -> Value
  ) -> Outcome<Value> {
    _ = exitHandler
    let outcome = Outcome<Value>()
    runningCount.add(1, ordering: .relaxed)
    let work: @Sendable () -> Void = {
      let value: Value = body()
      runningCount.subtract(1, ordering: .releasing)
      outcome.lock.withLock {
        outcome.value = value
        outcome.lock.wakeAll()
      }
    }
    do { try (thread ?? LibraryThread()).add(work) } catch {
      // Without a thread, the call only cannot be interrupted.
      StopFlag.watching(nil, work)
    }
    return outcome
  }

  package final class Outcome<Value: Sendable>: @unchecked Sendable {
    // Unchecked: `value` is read and written under the lock.
    fileprivate let lock = SystemLock()
    fileprivate var value: Value?

    deinit { lock.deallocate() }

    /// Returns the value of the call; nil if the stop flag was raised first.
    package func wait() -> Value? {
      lock.withLock {
        while value == nil, !StopFlag.isRaised { lock.wait(milliseconds: Monitor.stepMilliseconds) }
        return value
      }
    }
  }
}
