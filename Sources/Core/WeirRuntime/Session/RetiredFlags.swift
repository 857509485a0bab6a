import Synchronization

/// The flags of cancellations that have ended. They are reused, and never freed.
///
/// A request on another thread may just have read the address of its follower, and be about to raise these flags. It
/// cannot take a lock, because it may come from a signal handler. So requests count themselves, and no block is reused
/// while one is under way; it would stop the block's next owner.
enum RetiredFlags {
  private static let addresses: Mutex<[UInt]> = Mutex([])
  private static let requestCount: Atomic<Int> = Atomic(0)

  static func add(_ flags: Cancellation.Flags) {
    let address: UInt = UInt(bitPattern: flags)
    addresses.withLock { $0.append(address) }
  }

  /// Returns lowered flags without a follower, or nil if none can be reused now.
  static func take() -> Cancellation.Flags? {
    let address: UInt? = addresses.withLock {
      requestCount.load(ordering: .sequentiallyConsistent) == 0 ? $0.popLast() : nil
    }
    guard let flags = address.flatMap(Cancellation.Flags.init(bitPattern:)) else { return nil }
    flags[0].store(false, ordering: .relaxed)
    flags[1].store(false, ordering: .relaxed)
    Cancellation.follower(of: flags).pointee.store(0, ordering: .relaxed)
    return flags
  }

  /// Runs `body`, which reads the addresses of followers and raises their flags.
  static func whileRaising(_ body: () -> Void) {
    requestCount.add(1, ordering: .sequentiallyConsistent)
    body()
    requestCount.subtract(1, ordering: .sequentiallyConsistent)
  }
}
