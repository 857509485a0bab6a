import Synchronization
import WeirHost

/// The clock of a node. Its wall clock may be wrong, and run too fast or too slow.
final class NodeClock: Clock {
  private let base: any Clock
  private let error = Mutex(Skew())

  /// How far the clock is ahead, in nanoseconds.
  private struct Skew {
    var offset: Int64 = 0
    var driftMillionths: Int64 = 0

    /// - Parameter passed: nanoseconds since the clock was made.
    func value(at passed: Int64) -> Int64 { offset.clampedSum(passed / 1_000_000 * driftMillionths) }
  }

  private let start: Int64

  init(_ base: any Clock) {
    self.base = base
    start = base.monotonicNanoseconds()
  }

  func wallNanoseconds() -> Int64 {
    let passed = base.monotonicNanoseconds() - start
    return base.wallNanoseconds().clampedSum(error.withLock { $0.value(at: passed) })
  }

  func monotonicNanoseconds() -> Int64 { base.monotonicNanoseconds() }
  var canBeSet: Bool { true }
  var localZone: TimeZone { base.localZone }

  /// - Parameter nanoseconds: as this clock shows them.
  func sleep(nanoseconds: Int64) {
    let drift = error.withLock { $0.driftMillionths }
    base.sleep(nanoseconds: nanoseconds.clampedDifference(nanoseconds / (1_000_000 + drift) * drift))
  }

  /// - Parameters: nil for what stays as it is.
  func set(wallOffset: Int64?, driftMillionths: Int64?) {
    let passed = base.monotonicNanoseconds() - start
    error.withLock { error in
      let value = wallOffset ?? error.value(at: passed)
      error.driftMillionths = driftMillionths ?? error.driftMillionths
      error.offset = value.clampedDifference(passed / 1_000_000 * error.driftMillionths)
    }
  }
}
