import Synchronization
import WeirHost

/// Syncs logs in the background, within a tenth of a second after a write. It repeats a failed sync until the disk
/// takes it, which repairs the log without a further write.
package final class SyncTimer: Sendable {
  private let alarm: AlarmThread
  private let pending: FlushSet = FlushSet()
  /// Repetitions have their own thread, so that a failing disk delays no other log.
  private let retryAlarm: AlarmThread
  private let failed: FlushSet = FlushSet()
  private let isStopped: Atomic<Bool> = Atomic(false)
  private let report: @Sendable (any Error) -> Void

  /// The other half of the tenth is left for the disk.
  private static let delayNanoseconds: Int64 = 50_000_000
  private static let retryNanoseconds: Int64 = 1_000_000_000

  /// - Parameter report: gets the errors, but not those of repetitions. A log refuses writes until a sync succeeds.
  package init(on host: Host, report: @escaping @Sendable (any Error) -> Void = { _ in }) {
    alarm = AlarmThread(host, name: "weir sync")
    retryAlarm = AlarmThread(host, name: "weir resync")
    self.report = report
  }

  /// - Precondition: the caller does not hold a lock that `sync` takes, unless that is recursive.
  package func add(_ sync: LogFlush) {
    guard pending.insert(sync) else { return }
    isStopped.store(false, ordering: .relaxed)
    do { try alarm.ring(within: Self.delayNanoseconds) { [weak self] in self?.syncAll(isRetry: false) } } catch {
      // Without a thread, the writer waits for the disk itself.
      syncAll(isRetry: false)
    }
  }

  private func syncAll(isRetry: Bool) {
    for sync in (isRetry ? failed : pending).removeAll() {
      do { try sync.run() } catch {
        failed.insert(sync)
        if !isRetry { report(error) }
      }
    }
    guard !failed.isEmpty, !isStopped.load(ordering: .relaxed) else { return }
    do { try retryAlarm.ring(within: Self.retryNanoseconds) { [weak self] in self?.syncAll(isRetry: true) } } catch {
      report(error)
    }
  }

  /// The owner syncs its logs when it closes them.
  package func stop() {
    isStopped.store(true, ordering: .relaxed)
    alarm.stop()
    retryAlarm.stop()
    _ = pending.removeAll() + failed.removeAll()
  }
}
