import Synchronization
import WeirHost
import WeirStorage
import WeirTables

/// Drops the expired partitions of a site's `dfs://` databases: once after the process has locked their home, and then
/// at the start of every hour. A process that only reads drops nothing. Without a policy there is no timer.
package final class RetentionWatch: Sendable {
  private struct State {
    var hasTimer = false
    var isStopped = false
    /// The local hour of the latest check.
    var hour: Int64 = 0
    var timer: (any SteppedTask)?
    /// The databases whose inactive policies have had their notice.
    var reported: Set<String> = []
  }

  private let state = Mutex(State())
  private let isStarted = Atomic(false)
  /// Whether the first check has begun.
  private let hasChecked = Atomic(false)
  /// Whether a check runs in the background.
  private let isChecking = Atomic(false)

  private static let hourNanoseconds: Int64 = 3_600_000_000_000
  /// The time between two looks at a clock that can be set.
  private static let stepMilliseconds = 60_000

  /// Looks for policies at the first use of the databases. A later write may take the lock in a handler or in an
  /// endless loop, and then only the timer runs a check.
  func start(at site: Site) {
    guard !site.settings.isReadOnly, !isStarted.exchange(true, ordering: .relaxed) else { return }
    // The statement that uses the databases, or the first check, reports why they cannot be listed.
    guard let policies = try? (site.settings.commonDatabases ?? site.databases).retentionPolicies(), !policies.isEmpty
    else { return }
    startTimer(at: site)
    let keepsOldOnes: Bool = (try? RetentionUpgrade(site.settings, on: site.host.disk).keepsPolicies()) ?? true
    for (directory, policy) in policies where policy.activity != .active {
      if policy.activity == .inactive || !keepsOldOnes { reportInactive(directory, site.settings) }
    }
  }

  /// Runs the first check, if the process has the lock by now.
  func checkOnce(at site: Site) {
    // A text that runs within a write or a transaction leaves the check to a later statement.
    guard !hasChecked.load(ordering: .relaxed), let databases = site.lockedDatabases, !TableTransaction.isRunning,
      !databases.isWrittenByThisTask, !hasChecked.exchange(true, ordering: .relaxed)
    else { return }
    if check(databases, site.host, site.settings) { startTimer(at: site) }
  }

  /// Ends the timer. The last statement may have taken the lock, so the first check may still be owed.
  func finish(at site: Site) {
    state.withLock { state in
      state.isStopped = true
      return state.timer.take()
    }?.wake()
    checkOnce(at: site)
  }

  /// Called when a database has a policy. A node also starts the timer of its controller, which outlives it.
  package func startTimer(at site: Site) {
    if let controller = site.settings.controller?() { controller.retention.startTimer(at: controller) }
    let hour = site.host.clock.localNanoseconds().flooredDivision(by: Self.hourNanoseconds)
    let isFirst = state.withLock { state in
      guard !state.hasTimer, !state.isStopped else { return false }
      state.hasTimer = true
      state.hour = hour
      return true
    }
    guard isFirst else { return }
    do {
      let timer = try site.host.threads.startSteps(name: "weir retention", stackBytes: sessionStackBytes) {
        [weak site] in site.flatMap { $0.retention.step(at: $0) }
      }
      state.withLock { $0.timer = timer }
    } catch { site.settings.notify("weir: partitions do not expire in the background: \(error)") }
  }

  /// Starts a check in a new hour. It gets a task of its own, because a step must not wait for writers.
  private func step(at site: Site) -> Deadline? {
    let (host, settings) = (site.host, site.settings)
    let now = host.clock.localNanoseconds()
    let hour = now.flooredDivision(by: Self.hourNanoseconds)
    guard let last = state.withLock({ $0.isStopped ? nil : exchange(&$0.hour, with: hour) }) else { return nil }
    if last != hour, let databases = site.lockedDatabases, !isChecking.exchange(true, ordering: .acquiring) {
      do {
        _ = try host.threads.start(name: "weir retention", stackBytes: sessionStackBytes) { [self] in
          check(databases, host, settings)
          isChecking.store(false, ordering: .releasing)
        }
      } catch {
        isChecking.store(false, ordering: .releasing)
        settings.notify("weir: expired partitions stay until the next hour: \(error)")
      }
    }
    let milliseconds = Int(((hour + 1) * Self.hourNanoseconds - now + 999_999) / 1_000_000)
    return Deadline(milliseconds: host.clock.canBeSet ? min(milliseconds, Self.stepMilliseconds) : milliseconds)
  }

  /// A failure in one database does not keep the others from being checked.
  /// - Returns: false if no database has a policy.
  @discardableResult
  private func check(_ databases: DatabaseCatalog, _ host: Host, _ settings: SiteSettings) -> Bool {
    func report(_ error: any Error, _ place: String) {
      let reason: String = ScriptError(error, at: .none).text
      settings.notify("weir: the expired partitions of \(place) stay until the next hour: \(reason)")
    }
    // The databases of a node lie in the home of its controller.
    let upgrade = RetentionUpgrade(settings.controller?()?.settings ?? settings, on: databases.home.disk)
    upgrade.record()
    do {
      let policies = try databases.retentionPolicies()
      for (directory, policy) in policies {
        do {
          let database: Database = try databases.database(directory)
          if policy.activity == .undecided { try database.decideRetention(isActive: try upgrade.keepsPolicies()) }
          if database.retention?.activity == .inactive { reportInactive(directory, settings) }
          try databases.dropExpiredPartitions(of: database, by: host.clock)
        } catch { report(error, directory) }
      }
      return !policies.isEmpty
    } catch {
      report(error, "all databases")
      return true
    }
  }

  private func reportInactive(_ directory: String, _ settings: SiteSettings) {
    guard state.withLock({ $0.reported.insert(directory).inserted }) else { return }
    settings.notify(
      "weir: the retention policy of \(directory) is inactive, because it was stored without `enableRetention=true`; "
        + "it deletes nothing until `setRetentionPolicy` sets it again")
  }
}
