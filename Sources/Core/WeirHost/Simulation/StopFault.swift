import Synchronization

/// Asks a task to stop at one of its checks of the `StopFlag`, as `DiskFaults` makes one call of a disk fail.
///
///     let fault = StopFault(atCheck: 3) { session.cancellation.request() }
///     try fault.whileActive { try session.run(script, name: "script") }
package final class StopFault: Sendable {
  private let number: Int
  private let request: @Sendable () -> Void
  private let count: Atomic<Int> = Atomic(0)

  private static let current: TaskLocal<StopFault> = TaskLocal(isInherited: true)
  /// Spares a process without faults the look at `current`.
  private static let isUsed: Atomic<Bool> = Atomic(false)

  /// - Parameter number: checks are counted from 1.
  package init(atCheck number: Int, request: @escaping @Sendable () -> Void) {
    self.number = number
    self.request = request
  }

  package var hasStruck: Bool { count.load(ordering: .relaxed) >= number }

  package func whileActive<Value>(_ body: () throws -> Value) rethrows -> Value {
    Self.isUsed.store(true, ordering: .relaxed)
    return try Self.current.withValue(self, body)
  }

  @inline(__always)
  static func noteCheck() {
    guard isUsed.load(ordering: .relaxed), let fault = current.value else { return }
    if fault.count.add(1, ordering: .relaxed).newValue == fault.number { fault.request() }
  }
}
