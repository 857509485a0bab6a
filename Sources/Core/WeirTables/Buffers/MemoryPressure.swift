import Synchronization
import WeirHost

/// An owner of memory that is costly to lose, and is freed only when other work would fail.
package protocol ReclaimableMemory: AnyObject, Sendable {
  /// Frees the part that is needed least. It is called on any thread, which may hold any lock.
  /// - Returns: false when there is nothing more to free.
  func giveWay() -> Bool

  /// Called about once a second.
  func releaseExpired()
}

/// Frees `ReclaimableMemory` piece by piece, until an allocation fits.
///
///     MemoryPressure.register(sessions)
///     guard MemoryPressure.relieve(until: { SystemMemory.holds(bytes) }) else { throw outOfMemory }
package enum MemoryPressure {
  private struct Owner { weak var memory: (any ReclaimableMemory)? }

  private static let owners = Mutex<[Owner]>([])

  /// Owners give way in the order of their registration, which does not keep them alive.
  package static func register(_ memory: any ReclaimableMemory) {
    // Reading a weak reference may release its object, which must not happen under the lock.
    var living: [any ReclaimableMemory] = []
    owners.withLock { owners in
      living = owners.compactMap { $0.memory } + [memory]
      owners = living.map { Owner(memory: $0) }
    }
    withExtendedLifetime(living) {}
  }

  /// Empties the caches of `BufferPool`, and then asks the owners.
  /// - Returns: the last result of `fits`.
  @discardableResult @inline(never)
  package static func relieve(until fits: () -> Bool) -> Bool {
    while true {
      BufferPool.giveBackIdle()
      if fits() { return true }
      guard owners.withLock({ $0 }).contains(where: { $0.memory?.giveWay() == true }) else { return false }
    }
  }

  static func releaseExpired() {
    for owner in owners.withLock({ $0 }) { owner.memory?.releaseExpired() }
  }

  /// The memory that the machine, the container, `ulimit` and `maxMemSize` leave.
  package static var freeBytes: Int {
    min(MemoryLimit.bytes - SystemMemory.usedBytes, SystemMemory.freeBytes, AddressSpace.freeBytes)
  }

  /// The bytes that are left until the process holds three quarters of what it can have; negative beyond that.
  package static var headroomBytes: Int { freeBytes / 4 * 3 - SystemMemory.usedBytes / 4 + BufferPool.memory.idle }
}
