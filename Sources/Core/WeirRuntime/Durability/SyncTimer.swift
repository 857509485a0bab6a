import WeirHost

/// Syncs logs in the background, within a tenth of a second after a write.
package final class SyncTimer: Sendable {
  private let alarm: AlarmThread
  private let pending: FlushSet = FlushSet()
  private let report: @Sendable (any Error) -> Void

  /// The other half of the tenth is left for the disk.
  private static let delayNanoseconds: Int64 = 50_000_000

  /// - Parameter report: gets the errors. A log whose sync has failed also refuses the next write.
  package init(on host: Host, report: @escaping @Sendable (any Error) -> Void = { _ in }) {
    alarm = AlarmThread(host, name: "weir sync")
    self.report = report
  }

  /// - Precondition: the caller does not hold a lock that `sync` takes, unless that is recursive.
  package func add(_ sync: LogFlush) {
    guard pending.insert(sync) else { return }
    do { try alarm.ring(within: Self.delayNanoseconds) { [weak self] in self?.syncAll() } } catch {
      // Without a thread, the writer waits for the disk itself.
      syncAll()
    }
  }

  private func syncAll() { pending.run().forEach(report) }

  /// The owner syncs its logs when it closes them.
  package func stop() {
    alarm.stop()
    _ = pending.removeAll()
  }
}
