import Synchronization

/// The flags of all borrowed cancellations. Each request to stop raises them all, and their sessions then check the
/// stop flag of their own task. So an engine pays nothing for a row to learn which task brings it.
///
/// A request may come from a signal handler, so the blocks form a list that only grows. Unused blocks are reused.
enum BorrowedFlags {
  /// The address of the newest block; 0 for none.
  private static let head: Atomic<UInt> = Atomic(0)
  private static let unused: Mutex<[UInt]> = Mutex([])

  static func take() -> Cancellation.Flags {
    unused.withLock { unused in
      if let flags = unused.popLast().flatMap(Cancellation.Flags.init(bitPattern:)) { return flags }
      let flags: Cancellation.Flags = Cancellation.allocateFlags()
      // Nothing follows a borrowed cancellation, so that word links the list.
      Cancellation.follower(of: flags).pointee.store(head.load(ordering: .relaxed), ordering: .relaxed)
      head.store(UInt(bitPattern: flags), ordering: .releasing)
      return flags
    }
  }

  static func giveBack(_ flags: Cancellation.Flags) {
    let address: UInt = UInt(bitPattern: flags)
    unused.withLock { $0.append(address) }
  }

  static func raiseAll() {
    var address: UInt = head.load(ordering: .acquiring)
    while let flags = Cancellation.Flags(bitPattern: address) {
      Cancellation.raise(flags)
      address = Cancellation.follower(of: flags).pointee.load(ordering: .relaxed)
    }
  }
}
