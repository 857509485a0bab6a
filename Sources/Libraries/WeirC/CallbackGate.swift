import WeirHost

/// Admits the calls of a workspace into the host program until the workspace ends. A job may outlive its workspace, and
/// must not call a Python that has ended.
final class CallbackGate: @unchecked Sendable {
  // Unchecked: the monitor guards the variables.
  private let monitor = Monitor()
  private var callCount = 0
  private var isOpen = true

  /// The gate of the callback that the calling thread is in.
  static let current = TaskLocal<CallbackGate>()

  /// - Returns: false, without a call, when the gate is closed.
  @discardableResult
  func pass(_ callback: () -> Void) -> Bool {
    let isAdmitted = monitor.withLock {
      if isOpen { callCount += 1 }
      return isOpen
    }
    guard isAdmitted else { return false }
    CallbackGate.current.withValue(self, callback)
    monitor.withLock {
      callCount -= 1
      if !isOpen { monitor.wakeAll() }
    }
    return true
  }

  /// Waits for the callbacks of other threads.
  func close() {
    monitor.withLock {
      isOpen = false
      while callCount > 0, CallbackGate.current.value !== self { monitor.wait() }
    }
  }
}
