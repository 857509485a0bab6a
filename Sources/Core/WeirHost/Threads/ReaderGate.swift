import CLibrary
import Synchronization

/// A reader–writer lock for short critical sections. A task that holds it must not wait for anything else.
///
/// After `allowWidening`, the first reader that has to wait makes it a big-reader lock: each reader then locks only the
/// mutex of its thread, and a writer locks all of them.
@usableFromInline
package struct ReaderGate: ~Copyable, @unchecked Sendable {
  // Unchecked: the locks guard themselves and never move; the lanes are set once and live as long as the gate.
  @usableFromInline typealias Lane = UnsafeMutablePointer<pthread_mutex_t>

  /// Taken by every writer, and by readers while there are no lanes.
  @usableFromInline let lock: Lane
  @usableFromInline let lanes = Atomic<UnsafeMutableRawPointer?>(nil)
  private let mayWiden = Atomic(false)

  /// A power of two, some times the threads that read at once.
  @usableFromInline static let laneCountLog = 4
  @inlinable static var laneCount: Int { 1 << laneCountLog }
  /// Each lane alone in its line of the cache.
  @usableFromInline static let laneStride = 64

  package init() {
    lock = .allocate(capacity: 1)
    pthread_mutex_init(lock, nil)
  }

  deinit {
    if let lanes = lanes.load(ordering: .acquiring) {
      for lane in 0..<ReaderGate.laneCount { pthread_mutex_destroy(ReaderGate.lane(lanes, lane)) }
      lanes.deallocate()
    }
    pthread_mutex_destroy(lock)
    lock.deallocate()
  }

  @inlinable @inline(__always)
  static func lane(_ lanes: UnsafeMutableRawPointer, _ index: Int) -> Lane {
    (lanes + index &* laneStride).assumingMemoryBound(to: pthread_mutex_t.self)
  }

  /// Gives each thread a mutex of its own once threads meet, up to `laneCount`. For data that several threads may read.
  package func allowWidening() { mayWiden.store(true, ordering: .relaxed) }

  /// - Returns: the mutex that the reader holds.
  @usableFromInline
  func lockForReading() -> Lane {
    if let lanes = lanes.load(ordering: .acquiring) {
      let mine = ReaderGate.lane(lanes, ReaderGate.laneOfThisThread)
      pthread_mutex_lock(mine)
      return mine
    }
    if pthread_mutex_trylock(lock) == 0 { return lock }
    SystemLock.lockSoon(lock)
    if mayWiden.load(ordering: .relaxed), lanes.load(ordering: .relaxed) == nil { widen() }
    return lock
  }

  /// - Precondition: `lock` is held.
  private func widen() {
    let fresh = UnsafeMutableRawPointer.allocate(
      byteCount: ReaderGate.laneCount * ReaderGate.laneStride, alignment: ReaderGate.laneStride)
    for lane in 0..<ReaderGate.laneCount { pthread_mutex_init(ReaderGate.lane(fresh, lane), nil) }
    lanes.store(fresh, ordering: .releasing)
  }

  /// Runs `body` with the lock held for reading. `body` must be short, and must not use this lock.
  @inlinable @inline(__always)
  package func read<Result: ~Copyable>(_ body: () throws -> Result) rethrows -> Result {
    let mine = lockForReading()
    defer { pthread_mutex_unlock(mine) }
    return try body()
  }

  /// Runs `body` with the lock held for writing.
  @inlinable @inline(__always)
  package func write<Result>(_ body: () throws -> Result) rethrows -> Result {
    lockForWriting()
    defer { unlockAfterWriting() }
    return try body()
  }

  /// The gate as one task holds it outside of `read` and `write`.
  package struct Hold {
    /// Nil for a writer.
    fileprivate let lane: Lane?
  }

  /// Takes the gate until `release`, for a task that needs several gates at once.
  package func hold(forWriting: Bool) -> Hold {
    if forWriting { lockForWriting() }
    return Hold(lane: forWriting ? nil : lockForReading())
  }

  package func release(_ hold: Hold) {
    if let lane = hold.lane { pthread_mutex_unlock(lane) } else { unlockAfterWriting() }
  }

  @usableFromInline
  func lockForWriting() {
    if pthread_mutex_trylock(lock) != 0 { SystemLock.lockSoon(lock) }
    guard let lanes = lanes.load(ordering: .relaxed) else { return }
    for lane in 0..<ReaderGate.laneCount { pthread_mutex_lock(ReaderGate.lane(lanes, lane)) }
  }

  @usableFromInline
  func unlockAfterWriting() {
    if let lanes = lanes.load(ordering: .relaxed) {
      for lane in 0..<ReaderGate.laneCount { pthread_mutex_unlock(ReaderGate.lane(lanes, lane)) }
    }
    pthread_mutex_unlock(lock)
  }

  /// Threads lie megabytes apart: the upper bits of a product spread them over the lanes.
  @inlinable @inline(__always)
  static var laneOfThisThread: Int {
    // `pthread_t` is a number in Glibc and a pointer elsewhere.
    let thread = withUnsafeBytes(of: pthread_self()) { $0.load(as: UInt64.self) }
    return Int(truncatingIfNeeded: (thread >> 12 &* 0x9E37_79B9_7F4A_7C15) >> UInt64(64 - laneCountLog))
  }
}
