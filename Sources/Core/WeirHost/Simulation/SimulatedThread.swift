/// A thread that a simulation has started.
final class SimulatedThread: RunningThread, @unchecked Sendable {
  // `@unchecked`: `isOver` is read and written under the monitor, `thread` is set before anybody else has this object.
  private let simulation: Simulation
  private let monitor = Monitor()
  private var isOver = false
  var thread: PosixThread?

  init(in simulation: Simulation) { self.simulation = simulation }

  /// Called by the thread as the last thing in its task.
  func end() {
    monitor.withLock {
      isOver = true
      monitor.wakeAll()
    }
  }

  func join() {
    simulation.asTask {
      monitor.withLock {
        while !isOver { monitor.wait() }
      }
    }
    thread?.join()
  }
}
