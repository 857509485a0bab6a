import WeirHost

/// The homes of the workspaces that another thread is about to release, which may end them.
///
/// The `deinit` of an ``AsyncSession`` must not block, so it returns before the files are closed. A new workspace in
/// the same home waits for that.
final class PendingReleases: @unchecked Sendable {
  // Unchecked: the monitor guards `homes`.
  static let shared = PendingReleases()

  private let monitor = Monitor()
  private var homes: [String] = []

  /// A callback of the ending workspace may open the home itself, and would wait for ever without a limit.
  private static let patienceMilliseconds = 30_000

  /// - Parameter home: nil for a workspace that names none, which is not recorded.
  func begin(_ home: String?) { if let home { monitor.withLock { homes.append(home) } } }

  func end(_ home: String?) {
    guard let home else { return }
    monitor.withLock {
      if let index = homes.firstIndex(of: home) { homes.remove(at: index) }
      monitor.wakeAll()
    }
  }

  func wait(for home: String) {
    // A directory that does not exist has no other spelling to compare.
    func canonical(_ path: String) -> String { (try? Host.system.disk.canonical(path)) ?? path }
    let deadline = Deadline(milliseconds: Self.patienceMilliseconds)
    monitor.withLock {
      while !deadline.isOver, homes.contains(where: { canonical($0) == canonical(home) }) {
        monitor.wait(until: deadline)
      }
    }
  }
}
