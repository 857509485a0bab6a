/// A thread that runs calls into a library in their order. Some libraries keep a lock from one call to the next, and
/// would wait for ever on another thread.
///
///     let thread = try LibraryThread()
///     AbandonableCall.start(on: thread) { link.close() }.wait()
///
/// The thread ends when this object is released and the last call has returned.
package final class LibraryThread: Sendable {
  private final class Calls: @unchecked Sendable {
    // Unchecked: the lock guards the variables.
    let lock: SystemLock = SystemLock()
    var waiting: [@Sendable () -> Void] = []
    var isEnded: Bool = false

    deinit { lock.deallocate() }

    /// Waits for a call and runs it. The call is released before the next wait.
    /// - Returns: false at the end.
    func runNext() -> Bool {
      let next: (@Sendable () -> Void)? = lock.withLock {
        while waiting.isEmpty, !isEnded { lock.wait() }
        return waiting.isEmpty ? nil : waiting.removeFirst()
      }
      next?()
      return next != nil
    }
  }

  private let calls: Calls

  /// - Throws: when the system has no room for another thread.
  package init() throws {
    let calls: Calls = Calls()
    _ = try PosixThread(name: "weir-library", stackBytes: 8 << 20) { while calls.runNext() {} }
    self.calls = calls
  }

  deinit {
    calls.lock.withLock {
      calls.isEnded = true
      calls.lock.wakeOne()
    }
  }

  func add(_ call: @escaping @Sendable () -> Void) {
    calls.lock.withLock {
      calls.waiting.append(call)
      calls.lock.wakeOne()
    }
  }
}
