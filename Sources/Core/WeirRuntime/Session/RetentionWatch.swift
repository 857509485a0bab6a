import Synchronization
import WeirHost
import WeirStorage
import WeirTables

/// Drops the expired partitions of a site's `dfs://` databases under `enableRetention`: when the site first uses its
/// databases, and then at the start of every hour.
package final class RetentionWatch: Sendable {
  private struct State {
    var isStarted = false
    var isStopped = false
    /// The local hour of the latest check.
    var hour: Int64 = 0
    var timer: (any SteppedTask)?
  }

  private let state = Mutex(State())
  /// Whether a check runs in the background.
  private let isChecking = Atomic(false)

  private static let hourNanoseconds: Int64 = 3_600_000_000_000
  /// The time between two looks at a clock that can be set.
  private static let stepMilliseconds = 60_000

  /// Runs the first check and starts the timer, unless that was done before or the setting is off.
  package func start(at site: Site) {
    guard site.settings.configuration.enablesRetention, !site.settings.isReadOnly else { return }
    // A transaction cannot change a database, so the first check waits for a use outside of it.
    do { try TableTransaction.refuse(changesOf: "a database") } catch { return }
    let clock = site.host.clock
    let isFirst = state.withLock { state in
      guard !state.isStarted, !state.isStopped else { return false }
      state.isStarted = true
      state.hour = clock.localNanoseconds().flooredDivision(by: Self.hourNanoseconds)
      return true
    }
    guard isFirst else { return }
    Self.check(site.settings.commonDatabases ?? site.databases, clock, site.settings.notify)
    do {
      let timer = try site.host.threads.startSteps(name: "weir retention", stackBytes: sessionStackBytes) {
        [weak site] in site.flatMap { $0.retention.step(at: $0) }
      }
      state.withLock { $0.timer = timer }
    } catch { site.settings.notify("weir: partitions do not expire in the background: \(error)") }
  }

  func stop() {
    state.withLock { state in
      state.isStopped = true
      return state.timer.take()
    }?.wake()
  }

  /// Starts a check in a new hour. It gets a task of its own, because a step must not wait for writers.
  private func step(at site: Site) -> Deadline? {
    let (clock, notify) = (site.host.clock, site.settings.notify)
    let now = clock.localNanoseconds()
    let hour = now.flooredDivision(by: Self.hourNanoseconds)
    guard let last = state.withLock({ $0.isStopped ? nil : exchange(&$0.hour, with: hour) }) else { return nil }
    if last != hour, !isChecking.exchange(true, ordering: .acquiring) {
      let databases = site.settings.commonDatabases ?? site.databases
      do {
        _ = try site.host.threads.start(name: "weir retention", stackBytes: sessionStackBytes) { [self] in
          Self.check(databases, clock, notify)
          isChecking.store(false, ordering: .releasing)
        }
      } catch {
        isChecking.store(false, ordering: .releasing)
        notify("weir: expired partitions stay until the next hour: \(error)")
      }
    }
    let milliseconds = Int(((hour + 1) * Self.hourNanoseconds - now + 999_999) / 1_000_000)
    return Deadline(milliseconds: clock.canBeSet ? min(milliseconds, Self.stepMilliseconds) : milliseconds)
  }

  /// A failure in one database does not keep the others from being checked.
  private static func check(_ databases: DatabaseCatalog, _ clock: any Clock, _ notify: (String) -> Void) {
    func report(_ error: any Error, _ place: String) {
      notify("weir: the expired partitions of \(place) stay until the next hour: \(ScriptError(error, at: .none).text)")
    }
    do {
      for directory in try databases.directories(withRetention: true) {
        do { try databases.dropExpiredPartitions(of: try databases.database(directory), by: clock) } catch {
          report(error, directory)
        }
      }
    } catch { report(error, "all databases") }
  }
}
