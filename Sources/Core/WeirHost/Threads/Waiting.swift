/// The reason why a wait failed.
package enum WaitFailure: Error, Equatable {
  /// The task was asked to stop.
  case stopped
  /// A deadlock in a simulation: every task waits, and no timeout is left. The text says which task waits for what.
  case deadlock(String)
}

/// A time on the monotonic clock of the calling task: the virtual clock in a simulation, else the machine's.
package struct Deadline: Sendable, Comparable {
  let nanoseconds: Int64

  package static let never = Deadline(nanoseconds: .max)

  private init(nanoseconds: Int64) { self.nanoseconds = nanoseconds }

  package init(milliseconds: Int) {
    nanoseconds = Deadline.now.clampedSum(Int64(clamping: milliseconds).clampedProduct(1_000_000))
  }

  /// - Parameter nanoseconds: from now on.
  package init(after nanoseconds: Int64) { self.nanoseconds = Deadline.now.clampedSum(nanoseconds) }

  package static func < (left: Deadline, right: Deadline) -> Bool { left.nanoseconds < right.nanoseconds }

  package var isOver: Bool { nanoseconds <= Deadline.now }

  /// Rounded up, so that a wait of so long reaches the moment.
  var millisecondsLeft: Int { Int((max(0, nanoseconds - Deadline.now).clampedSum(999_999)) / 1_000_000) }

  private static var now: Int64 {
    TaskContext.current.pointee.simulated?.simulation.monotonicNanoseconds() ?? SystemClock.monotonicNanoseconds()
  }
}
