import Synchronization
import WeirHost

/// Makes one allocation of a task fail, as `DiskFaults` does for a disk.
///
///     let fault = AllocationFault(failing: 3)
///     try fault.whileActive { try session.run(script, name: "script") }
package final class AllocationFault: Sendable {
  private let failingNumber: Int
  private let count = Atomic(0)

  private static let current = TaskLocal<AllocationFault>(isInherited: true)
  /// Spares a process without faults the look at `current`.
  private static let isUsed = Atomic(false)

  /// - Parameter number: allocations and checks of room are counted from 1.
  package init(failing number: Int) { failingNumber = number }

  package var hasFailed: Bool { count.load(ordering: .relaxed) >= failingNumber }

  package func whileActive<Value>(_ body: () throws -> Value) rethrows -> Value {
    Self.isUsed.store(true, ordering: .relaxed)
    return try Self.current.withValue(self, body)
  }

  /// Counts an allocation, and says whether it has to fail.
  @inline(__always) static func refusesNext() -> Bool {
    guard isUsed.load(ordering: .relaxed), let fault = current.value, !Unfailing.isRunning else { return false }
    return fault.count.add(1, ordering: .relaxed).newValue == fault.failingNumber
  }
}
