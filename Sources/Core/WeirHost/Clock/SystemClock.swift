import CLibrary

/// The clock of the machine.
package final class SystemClock: Clock {
  /// Read at the first use, which is the start of a site.
  private static let systemZone = TimeZone.local(on: LocalDisk())

  package init() {}

  package func wallNanoseconds() -> Int64 { Self.read(CLOCK_REALTIME) }
  package func monotonicNanoseconds() -> Int64 { Self.monotonicNanoseconds() }
  static func monotonicNanoseconds() -> Int64 { read(CLOCK_MONOTONIC) }
  package var canBeSet: Bool { true }
  package var localZone: TimeZone { Self.systemZone }

  package func sleep(nanoseconds: Int64) {
    let end = monotonicNanoseconds().clampedSum(nanoseconds)
    while !StopFlag.isRaised {
      let left = min(end - monotonicNanoseconds(), Int64(Monitor.stepMilliseconds) * 1_000_000)
      guard left > 0 else { return }
      Self.pause(nanoseconds: Int(left))
    }
  }

  /// Blocks the thread, whatever its task; a signal ends it early.
  /// - Precondition: less than a second.
  static func pause(nanoseconds: Int) {
    var wanted = timespec(tv_sec: 0, tv_nsec: nanoseconds)
    nanosleep(&wanted, nil)
  }

  private static func read(_ clock: clockid_t) -> Int64 {
    var time = timespec()
    clock_gettime(clock, &time)
    return Int64(time.tv_sec) * 1_000_000_000 + Int64(time.tv_nsec)
  }
}
