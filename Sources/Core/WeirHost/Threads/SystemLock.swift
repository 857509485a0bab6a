import CLibrary

/// A mutex of the system and a condition to wait for, at addresses that never change.
///
/// Plain: the thread that waits is blocked, whatever world its task lives in. Everything else builds on it.
struct SystemLock: @unchecked Sendable {
  // `@unchecked`: both guard themselves.
  private let mutex = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
  private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)

  init() {
    pthread_mutex_init(mutex, nil)
    initializeCondition(condition)
  }

  /// - Precondition: the lock is free, and no thread waits for it.
  func deallocate() {
    pthread_cond_destroy(condition)
    pthread_mutex_destroy(mutex)
    condition.deallocate()
    mutex.deallocate()
  }

  func lock() { pthread_mutex_lock(mutex) }
  func lockSoon() { Self.lockSoon(mutex) }

  static let hasSeveralProcessors = SystemThreads.defaultParallelism() > 1

  /// Tries for two microseconds before the thread sleeps: most holders leave sooner, and waking costs ten.
  @inline(never)
  static func lockSoon(_ mutex: UnsafeMutablePointer<pthread_mutex_t>) {
    let end = hasSeveralProcessors ? SystemClock.monotonicNanoseconds() + 2_000 : 0
    repeat { if pthread_mutex_trylock(mutex) == 0 { return } } while SystemClock.monotonicNanoseconds() < end
    pthread_mutex_lock(mutex)
  }

  func tryLock() -> Bool { pthread_mutex_trylock(mutex) == 0 }
  func unlock() { pthread_mutex_unlock(mutex) }

  /// Waits for `wakeAll` or `wakeOne`; may return without one.
  /// - Precondition: the lock is held.
  func wait() { pthread_cond_wait(condition, mutex) }

  /// The same, no longer than `milliseconds`.
  func wait(milliseconds: Int) { waitForCondition(condition, mutex, milliseconds: milliseconds) }

  /// - Precondition: the time is less than a millisecond.
  func wait(nanoseconds: Int) { waitForCondition(condition, mutex, milliseconds: 0, nanoseconds: nanoseconds) }

  func wakeAll() { pthread_cond_broadcast(condition) }
  func wakeOne() { pthread_cond_signal(condition) }

  /// Runs `body` with the lock held.
  func withLock<Value>(_ body: () -> Value) -> Value {
    lock()
    defer { unlock() }
    return body()
  }

  /// One more condition for the same lock.
  struct Condition: @unchecked Sendable {
    private let condition = UnsafeMutablePointer<pthread_cond_t>.allocate(capacity: 1)

    init() { initializeCondition(condition) }

    func deallocate() {
      pthread_cond_destroy(condition)
      condition.deallocate()
    }

    func wait(_ lock: SystemLock) { pthread_cond_wait(condition, lock.mutex) }
    func wait(_ lock: SystemLock, milliseconds: Int) {
      waitForCondition(condition, lock.mutex, milliseconds: milliseconds)
    }
    func wake() { pthread_cond_signal(condition) }
  }
}
