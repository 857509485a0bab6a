import WeirHost

/// Waits for queues that have no room for the results of an engine. The task that feeds the engine waits for them when
/// it has let go of the engine's lock, which a handler may need to make room.
final class PostponedWaits {
  typealias Collected = (subscriptions: [Subscription], others: [() -> Void])

  private static var current: PostponedWaits? {
    TaskID.heldEngine.pointee.map { Unmanaged.fromOpaque($0).takeUnretainedValue() }
  }
  private var subscriptions: [Subscription] = []
  private var known: Set<ObjectIdentifier> = []
  private var others: [() -> Void] = []

  /// - Returns: false when the task holds no engine, and can wait at once.
  static func postpone(_ subscription: Subscription) -> Bool {
    guard let waits = current else { return false }
    if waits.known.insert(ObjectIdentifier(subscription)).inserted { waits.subscriptions.append(subscription) }
    return true
  }

  /// Waits as soon as the task holds no engine.
  static func postpone(_ wait: @escaping () -> Void) {
    if let waits = current { waits.others.append(wait) } else { wait() }
  }

  /// - Returns: the waits after `body`; nil for none, and inside of another engine, which returns them.
  @inline(__always)
  func collecting(_ body: () throws -> Void) rethrows -> Collected? {
    let held = TaskID.heldEngine
    guard held.pointee == nil else {
      try body()
      return nil
    }
    if !subscriptions.isEmpty { (subscriptions, known) = ([], []) }
    if !others.isEmpty { others = [] }
    held.pointee = UnsafeRawPointer(Unmanaged.passUnretained(self).toOpaque())
    defer { held.pointee = nil }
    try body()
    return subscriptions.isEmpty && others.isEmpty ? nil : (subscriptions, others)
  }
}
