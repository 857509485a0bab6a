import WeirHost

/// The notices of a task that runs on its caller's thread. They wait for the session's thread, because Python would
/// handle a pending signal inside the callback, and drop its exception.
final class HeldNotices: @unchecked Sendable {
  // Unchecked: only the thread that runs the task uses it.
  static let ofThread: TaskLocal<HeldNotices> = TaskLocal<HeldNotices>()

  private var deliveries: [() -> Void] = []

  var isEmpty: Bool { deliveries.isEmpty }

  /// Wraps the callback of a workspace.
  static func holding(_ notify: @escaping @Sendable (String) -> Void) -> @Sendable (String) -> Void {
    { text in
      guard let held = ofThread.value else { return notify(text) }
      held.deliveries.append { notify(text) }
    }
  }

  func deliver() { for delivery in deliveries { delivery() } }
}
