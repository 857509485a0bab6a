/// A task of short steps, each at its time, that never waits in between.
///
/// On real threads it has a thread of its own. In a simulation each step runs on the thread of the task that has just
/// begun to wait: handing the turn over to another thread and back would take 11 to 28 µs.
package protocol SteppedTask: AnyObject, Sendable {
  /// Makes the next step due now. A step itself returns the time of the next one instead.
  func wake()
}

/// Does what is due.
///
/// It must not wait for other tasks, and takes no lock that a task keeps while it waits. It may be called early.
/// - Returns: when the next step is due at the latest; nil ends the task.
package typealias Step = @Sendable () -> Deadline?

extension Threads {
  package func startSteps(name: String, stackBytes: Int, _ step: @escaping Step) throws(HostError) -> any SteppedTask {
    let steps = ThreadedSteps()
    _ = try start(name: name, stackBytes: stackBytes) { steps.run(step) }
    return steps
  }
}

/// Steps on a thread of their own.
private final class ThreadedSteps: SteppedTask, @unchecked Sendable {
  // `@unchecked`: `isWoken` is read and written under the monitor.
  private let monitor = Monitor()
  private var isWoken = false

  func run(_ step: Step) {
    while let next = step() {
      monitor.withLock {
        if !isWoken { monitor.wait(until: next) }
        isWoken = false
      }
    }
  }

  func wake() {
    monitor.withLock {
      isWoken = true
      monitor.wakeAll()
    }
  }
}
