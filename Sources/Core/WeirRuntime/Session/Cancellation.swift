import Synchronization
import WeirHost
import WeirTables

/// A request to stop the running statement, from another thread or a signal handler.
package final class Cancellation: @unchecked Sendable {
  // Unchecked: the pointer never changes, and what it points to is atomic.
  /// At an address of its own, so that kernels look at it without touching a reference count.
  let flag: UnsafeMutablePointer<Atomic<Bool>>
  /// What calls and loops look at: raised with `flag`, and when memory runs short.
  let attention: UnsafeMutablePointer<Atomic<Bool>>
  /// The exit status that a script requested; -1 for none.
  private let status = Atomic<Int32>(-1)
  /// The address of the flags that are raised with these; 0 for none.
  private var follower: UnsafeMutablePointer<Atomic<UInt>> { Cancellation.follower(of: flag) }

  package init() {
    let block = UnsafeMutableRawPointer.allocate(
      byteCount: Cancellation.followerOffset + MemoryLayout<Atomic<UInt>>.size, alignment: 8)
    flag = block.bindMemory(to: Atomic<Bool>.self, capacity: 2)
    attention = flag + 1
    flag.initialize(to: Atomic(false))
    attention.initialize(to: Atomic(false))
    (block + Cancellation.followerOffset).initializeMemory(as: Atomic<UInt>.self, to: Atomic(0))
    MemoryWatch.add(attention)
  }

  deinit {
    MemoryWatch.remove(attention)
    Cancellation.retire(flag)
  }

  /// Where the follower stands behind the flags, in bytes.
  private static let followerOffset = 8

  private static func follower(of flags: UnsafeMutablePointer<Atomic<Bool>>) -> UnsafeMutablePointer<Atomic<UInt>> {
    (UnsafeMutableRawPointer(flags) + followerOffset).assumingMemoryBound(to: Atomic<UInt>.self)
  }

  /// Addresses of flags that are to be freed, oldest first.
  private static let retired = Mutex<[UInt]>([])
  private static let retiredMax = 64

  /// Frees flags later: a request on another thread may just have read the address of its follower, and is about to
  /// raise them. It cannot take a lock, because it may come from a signal.
  private static func retire(_ flags: UnsafeMutablePointer<Atomic<Bool>>) {
    let oldest = retired.withLock { retired -> UInt? in
      retired.append(UInt(bitPattern: flags))
      return retired.count > retiredMax ? retired.removeFirst() : nil
    }
    guard let oldest, let flags = UnsafeMutablePointer<Atomic<Bool>>(bitPattern: oldest) else { return }
    UnsafeMutableRawPointer(flags).deallocate()
  }

  package var isRequested: Bool { flag.pointee.load(ordering: .relaxed) }

  package func request() {
    flag.pointee.store(true, ordering: .relaxed)
    attention.pointee.store(true, ordering: .releasing)
    Cancellation.request(follower.pointee.load(ordering: .acquiring))
  }

  /// Raises the flags of a follower, and those that follow it in turn.
  /// - Parameter address: that of the flags; 0 for none.
  private static func request(_ address: UInt) {
    var address = address
    while let flags = UnsafeMutablePointer<Atomic<Bool>>(bitPattern: address) {
      let wasRaised = flags[0].exchange(true, ordering: .relaxed)
      flags[1].store(true, ordering: .releasing)
      // Sessions that call each other follow each other in a circle.
      if wasRaised { return }
      address = follower(of: flags).pointee.load(ordering: .acquiring)
    }
  }

  /// Lets the next call or turn of a loop look what there is.
  func callAttention() { attention.pointee.store(true, ordering: .releasing) }

  /// Runs `body`, in which a request stops what `other` stops, too.
  package func whileFollowed<Value: ~Copyable>(by other: Cancellation, _ body: () throws -> Value) rethrows -> Value {
    try withExtendedLifetime(other) {
      let outer = follower.pointee.exchange(UInt(bitPattern: other.flag), ordering: .acquiringAndReleasing)
      defer {
        follower.pointee.store(outer, ordering: .releasing)
        if isRequested { Cancellation.request(outer) }
      }
      if isRequested { other.request() }
      return try StopFlag.watching(other.flag, body)
    }
  }

  package func reset() {
    flag.pointee.store(false, ordering: .relaxed)
    attention.pointee.store(false, ordering: .relaxed)
    status.store(-1, ordering: .relaxed)
  }

  /// Stops all statements, so that the process ends with `status`.
  package func requestExit(_ status: Int32) {
    self.status.store(status, ordering: .relaxed)
    request()
  }

  /// The status given to `requestExit`; nil when no script asked to end the process.
  package var exitStatus: Int32? {
    let status = status.load(ordering: .relaxed)
    return status < 0 ? nil : status
  }
}
