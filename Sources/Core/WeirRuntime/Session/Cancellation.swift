import Synchronization
import WeirHost
import WeirTables

/// A request to stop the running statement, from another thread or a signal handler.
///
/// An engine outlives the statement that creates it, and runs on the task that brings its rows. Its sessions have a
/// *borrowed* cancellation, which stands for that of the calling task.
package final class Cancellation: @unchecked Sendable {
  // Unchecked: the pointer never changes, and what it points to is atomic.
  typealias Flags = UnsafeMutablePointer<Atomic<Bool>>

  /// At an address of its own, so that kernels look at it without touching a reference count.
  let flag: UnsafeMutablePointer<Atomic<Bool>>
  /// What calls and loops look at: raised with `flag`, and when memory runs short.
  let attention: UnsafeMutablePointer<Atomic<Bool>>
  let limit: Atomic<LimitState> = Atomic(.none)
  /// Whether `request` has raised the flags, and not only the end of a time limit.
  let wasRequested: Atomic<Bool> = Atomic(false)
  /// The exit status that a script requested; -1 for none.
  private let status = Atomic<Int32>(-1)
  /// The address of the flags that are raised with these; 0 for none.
  private var follower: UnsafeMutablePointer<Atomic<UInt>> { Cancellation.follower(of: flag) }

  /// For a borrowed cancellation, that of the engine's creator, which gets only the calls of `exit`; else nil.
  private let creator: Cancellation?
  /// Whether it stops a whole stream graph and no single statement, so that the engines of the graph share it.
  private let isLasting: Bool

  /// The cancellation of a task that has no session, or whose session has borrowed it.
  private static let lent: TaskLocal<Cancellation> = TaskLocal(isInherited: true)

  package convenience init(isLasting: Bool = false) {
    self.init(RetiredFlags.take() ?? Cancellation.allocateFlags(), creator: nil, isLasting: isLasting)
  }

  private init(_ flags: Flags, creator: Cancellation?, isLasting: Bool) {
    flag = flags
    attention = flags + 1
    self.creator = creator
    self.isLasting = isLasting
    MemoryWatch.add(attention)
  }

  deinit {
    MemoryWatch.remove(attention)
    if isBorrowed { BorrowedFlags.giveBack(flag) } else { RetiredFlags.add(flag) }
  }

  static func allocateFlags() -> Flags {
    let block = UnsafeMutableRawPointer.allocate(
      byteCount: followerOffset + MemoryLayout<Atomic<UInt>>.size, alignment: 8)
    let flags: Flags = block.bindMemory(to: Atomic<Bool>.self, capacity: 2)
    flags.initialize(to: Atomic(false))
    (flags + 1).initialize(to: Atomic(false))
    (block + followerOffset).initializeMemory(as: Atomic<UInt>.self, to: Atomic(0))
    return flags
  }

  var isBorrowed: Bool { creator != nil }

  /// The cancellation for a session of an engine that is created under this one.
  func forEngine() -> Cancellation {
    isLasting ? self : Cancellation(BorrowedFlags.take(), creator: creator ?? self, isLasting: false)
  }

  /// The cancellation that stops the calling task. It is never a borrowed one.
  package static var ofTask: Cancellation? {
    let lent: Cancellation? = lent.value
    if let lent, lent.flag == StopFlag.ofThisTask { return lent }
    guard let own = SessionContext.ofTask.value?.cancellation, !own.isBorrowed else { return lent }
    return own
  }

  /// Runs `body`, which a request stops, together with the engines that it feeds.
  /// - Precondition: this cancellation is not borrowed.
  package func watching<Value: ~Copyable>(_ body: () throws -> Value) rethrows -> Value {
    assert(!isBorrowed, "a task watches a borrowed cancellation")
    return try Cancellation.lent.withValue(self) { try StopFlag.watching(flag, body) }
  }

  /// Runs the work of a session.
  /// - Parameter lender: for a borrowed cancellation, the value of `ofTask` before the session was entered.
  func governing<Value: ~Copyable>(lentBy lender: Cancellation?, _ body: () throws -> Value) rethrows -> Value {
    guard isBorrowed else { return try StopFlag.watching(flag, body) }
    guard let lender else { return try body() }
    return try Cancellation.lent.withValue(lender, body)
  }

  /// Whether the session has to stop, after its attention was called. If so, the attention stays raised.
  func confirmRequest() -> Bool {
    // Lowered first: a request that comes now raises them again.
    _ = attention.pointee.exchange(false, ordering: .sequentiallyConsistent)
    if isBorrowed { _ = flag.pointee.exchange(false, ordering: .sequentiallyConsistent) }
    if isBorrowed, StopFlag.isDeferred { callAttention() }
    guard isBorrowed ? StopFlag.isRaised : flag.pointee.load(ordering: .sequentiallyConsistent) else { return false }
    if isBorrowed { Cancellation.raise(flag) } else { callAttention() }
    return true
  }

  /// Where the follower stands behind the flags, in bytes.
  private static let followerOffset = 8

  static func follower(of flags: Flags) -> UnsafeMutablePointer<Atomic<UInt>> {
    (UnsafeMutableRawPointer(flags) + followerOffset).assumingMemoryBound(to: Atomic<UInt>.self)
  }

  package var isRequested: Bool { isBorrowed ? StopFlag.isRaised : flag.pointee.load(ordering: .relaxed) }

  package func request() {
    if let creator { return creator.request() }
    wasRequested.store(true, ordering: .sequentiallyConsistent)
    raise()
  }

  func raise() {
    Cancellation.raise(flag)
    RetiredFlags.whileRaising { Cancellation.request(follower.pointee.load(ordering: .sequentiallyConsistent)) }
  }

  static func raise(_ flags: Flags) {
    flags[0].store(true, ordering: .releasing)
    flags[1].store(true, ordering: .releasing)
  }

  /// Raises the flags of a follower, and those that follow it in turn, and then the borrowed ones.
  /// - Parameter address: that of the flags; 0 for none.
  private static func request(_ address: UInt) {
    defer { BorrowedFlags.raiseAll() }
    var address = address
    while let flags = UnsafeMutablePointer<Atomic<Bool>>(bitPattern: address) {
      let wasRaised = flags[0].exchange(true, ordering: .relaxed)
      flags[1].store(true, ordering: .releasing)
      // Sessions that call each other follow each other in a circle.
      if wasRaised { return }
      address = follower(of: flags).pointee.load(ordering: .sequentiallyConsistent)
    }
  }

  /// Lets the next call or turn of a loop look what there is.
  func callAttention() { attention.pointee.store(true, ordering: .releasing) }

  /// Runs `body`, in which a request stops what `other` stops, too.
  package func whileFollowed<Value: ~Copyable>(by other: Cancellation, _ body: () throws -> Value) rethrows -> Value {
    if isBorrowed {
      guard let lender = Cancellation.ofTask, lender !== other else {
        return try other.governing(lentBy: nil, body)
      }
      return try lender.whileFollowed(by: other, body)
    }
    if other.isBorrowed { return try watching(body) }
    return try withExtendedLifetime(other) {
      let outer = follower.pointee.exchange(UInt(bitPattern: other.flag), ordering: .acquiringAndReleasing)
      defer {
        follower.pointee.store(outer, ordering: .sequentiallyConsistent)
        if isRequested { RetiredFlags.whileRaising { Cancellation.request(outer) } }
      }
      if isRequested { other.request() }
      return try other.watching(body)
    }
  }

  /// Withdraws a request. An expired time limit stays until its end.
  package func reset() {
    defer { if hasExpired { raise() } }
    wasRequested.store(false, ordering: .relaxed)
    flag.pointee.store(false, ordering: .relaxed)
    attention.pointee.store(false, ordering: .sequentiallyConsistent)
    status.store(-1, ordering: .relaxed)
  }

  /// Stops all statements, so that the process ends with `status`.
  package func requestExit(_ status: Int32) {
    if let creator { return creator.requestExit(status) }
    self.status.store(status, ordering: .relaxed)
    request()
  }

  /// The status given to `requestExit`; nil when no script asked to end the process.
  package var exitStatus: Int32? {
    let status = status.load(ordering: .relaxed)
    return status < 0 ? nil : status
  }
}
