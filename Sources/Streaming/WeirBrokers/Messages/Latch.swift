import WeirHost

/// An event that happens once, and that tasks can wait for.
final class Latch: @unchecked Sendable {
  // Unchecked: the monitor guards the flag.
  private let monitor: Monitor = Monitor()
  private var flag: Bool = false

  /// The longest wait after which a task looks whether it has to stop.
  static let stepMilliseconds: Int = 100

  var isOpen: Bool { monitor.withLock { flag } }

  func open() {
    monitor.withLock {
      flag = true
      monitor.wakeAll()
    }
  }

  /// - Parameter isInterruptible: whether the stop flag of the task also ends the wait.
  /// - Returns: whether the event has happened.
  @discardableResult
  func wait(until deadline: Deadline, isInterruptible: Bool = false) -> Bool {
    monitor.withLock {
      while !flag, !deadline.isOver, !(isInterruptible && StopFlag.isRaised) {
        monitor.wait(until: min(deadline, Deadline(milliseconds: Self.stepMilliseconds)))
      }
      return flag
    }
  }
}
