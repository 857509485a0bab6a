import WeirHost

/// Waits for queues that have no room for the results of an engine. The task that feeds the engine waits for them when
/// it has let go of the engine's lock, which a handler may need to make room.
final class PostponedWaits {
  typealias Collected = (subscriptions: [Subscription], others: [() -> Void])

  private static let current = TaskLocal<PostponedWaits>()
  @exclusivity(unchecked) private var subscriptions: [Subscription] = []
  @exclusivity(unchecked) private var known: Set<ObjectIdentifier> = []
  @exclusivity(unchecked) private var others: [() -> Void] = []

  /// - Returns: false when the task holds no engine, and can wait at once.
  static func postpone(_ subscription: Subscription) -> Bool {
    guard let waits = current.value else { return false }
    if waits.known.insert(ObjectIdentifier(subscription)).inserted { waits.subscriptions.append(subscription) }
    return true
  }

  /// Waits as soon as the task holds no engine.
  static func postpone(_ wait: @escaping () -> Void) {
    if let waits = current.value { waits.others.append(wait) } else { wait() }
  }

  /// - Returns: the waits after `body`; nil for none, and inside of another engine, which returns them.
  @inline(__always)
  func collecting(_ body: () throws -> Void) rethrows -> Collected? {
    guard PostponedWaits.current.value == nil else {
      try body()
      return nil
    }
    if !subscriptions.isEmpty { (subscriptions, known) = ([], []) }
    if !others.isEmpty { others = [] }
    PostponedWaits.current.value = self
    defer { PostponedWaits.current.value = nil }
    try body()
    return subscriptions.isEmpty && others.isEmpty ? nil : (subscriptions, others)
  }
}
