import Synchronization
import WeirHost

// The time limit of a policy. Sessions that share a cancellation share one limit.
extension Cancellation {
  enum LimitState: UInt8, AtomicRepresentable {
    case none, running, lifted, expired
  }

  /// The timer of a limit; nil where it could not be started.
  struct LimitTimer {
    fileprivate let timer: PendingTimer?
  }

  package var hasExpired: Bool { limit.load(ordering: .sequentiallyConsistent) == .expired }

  /// Starts a limit. Without a thread to watch it, the limit expires at once.
  /// - Returns: nil inside another limit, and for a borrowed cancellation, whose engine has the limit.
  func beginLimit(seconds: Double, on host: Host) -> LimitTimer? {
    guard !isBorrowed, changeLimit(from: .none, to: .running) else { return nil }
    do {
      return LimitTimer(timer: try host.startTimer(after: Int64(min(seconds, 1e9) * 1e9)) { self.expire() })
    } catch {
      expire()
      return LimitTimer(timer: nil)
    }
  }

  /// Ends a limit, so that it does not stop later work. Any other request stays.
  func endLimit(_ limitTimer: LimitTimer) {
    limitTimer.timer?.cancel()
    guard limit.exchange(.none, ordering: .sequentiallyConsistent) == .expired else { return }
    flag.pointee.store(false, ordering: .sequentiallyConsistent)
    if wasRequested.load(ordering: .sequentiallyConsistent) { raise() }
  }

  /// Lets the running limit pass, for work of the host program that has a limit of its own.
  package func liftLimit() { _ = changeLimit(from: .running, to: .lifted) }

  private func expire() { if changeLimit(from: .running, to: .expired) { raise() } }

  private func changeLimit(from old: LimitState, to new: LimitState) -> Bool {
    limit.compareExchange(expected: old, desired: new, ordering: .sequentiallyConsistent).exchanged
  }
}
