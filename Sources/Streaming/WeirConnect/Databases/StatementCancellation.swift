import WeirHost

/// Cancels the statement of a call that its task has abandoned. The request may block on the network, so it has a
/// thread of its own, and the task waits only for a short time.
///
///     let cancellation = StatementCancellation(link)
///     // The link's thread calls `noteEndOfCall` when its call has returned.
///     if let notice = cancellation.waitForEndOfCall() { session.notify(notice) }
final class StatementCancellation: @unchecked Sendable {
  // Unchecked: the monitor guards the variables.
  private let monitor: Monitor = Monitor()
  /// Without this wait, the process could end before the request is sent.
  private let deadline: Deadline = Deadline(milliseconds: 2000)
  private var hasCallEnded: Bool = false
  private var isRequesting: Bool = true
  private var failure: String?

  private static let repeatMilliseconds: Int = 200

  init(_ link: any DatabaseLink) {
    _ = AbandonableCall.start { [self] in
      var failure: String?
      do {
        while try link.cancel(), !wait(until: Deadline(milliseconds: Self.repeatMilliseconds)), !deadline.isOver {}
      } catch {
        failure = (error as? KernelError)?.text ?? "\(error)"
      }
      monitor.withLock {
        self.failure = failure
        isRequesting = false
        monitor.wakeAll()
      }
    }
  }

  /// - Returns: whether the call has ended.
  private func wait(until end: Deadline) -> Bool {
    monitor.withLock {
      while !hasCallEnded, failure == nil, !end.isOver { monitor.wait(until: end) }
      return hasCallEnded
    }
  }

  /// Returns when the last request is done, so that the link can close.
  func noteEndOfCall() {
    monitor.withLock {
      hasCallEnded = true
      monitor.wakeAll()
      while isRequesting { monitor.wait() }
    }
  }

  /// - Returns: a notice if the statement is still running.
  func waitForEndOfCall() -> String? {
    guard !wait(until: deadline) else { return nil }
    let cause: String = monitor.withLock { failure } ?? "it has not answered the request in time"
    return "weir: the database may still finish the interrupted statement: \(cause)"
  }
}
