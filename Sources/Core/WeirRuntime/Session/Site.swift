import Synchronization
import WeirHost
import WeirStorage
import WeirTables

/// A node: a host, and the state that its sessions share: shared objects, databases, tables on disk and jobs.
///
/// A process can have several sites, which share no state of scripts. They may share a host, and with it a disk or a
/// simulation.
package final class Site: Sendable {
  package let host: Host
  /// The policy of remote sessions.
  let clientPolicy: SessionPolicy
  package let calendars: TradingCalendars
  package let shared = SharedObjects()
  package let sources = SourceLibrary()
  package let jobs = JobBoard()
  package let schedules = ScheduledJobs()
  package let retention = RetentionWatch()
  package let services = SiteServices()
  /// The open tables on disk.
  package let storedTables = StoredTables()
  /// The addresses (`host:port`) and aliases of this site.
  package let names: Set<String>
  /// The alias in tables of nodes and jobs.
  package let alias: String
  package let settings: SiteSettings
  package let log: ProcessLog
  /// The address from the configuration `localSite`, by default `localhost:8848`.
  package let address: (host: String, port: Int)
  package let functionViews: FunctionViews
  package let users: UserDirectory
  package let logins: RemoteLogins
  /// What runs here for other sites.
  package let incomingCalls = IncomingCalls()
  package let serverValues = ServerValues()
  package let notices: SiteNotices
  private let watches: [WriteWatch]
  private let sessionCount = Atomic(0)
  private let catalog = Mutex<DatabaseCatalog?>(nil)
  private let reachable = Mutex<(any SiteNetwork)?>(nil)
  private let closed = Atomic(false)
  /// Whether the function views and the calendars have been reloaded since the home was locked.
  private let hasReloaded = Atomic(false)
  /// The last stored property, because it has to be released after the others.
  private let leakCheck = LeakCheck()

  package init(
    on host: Host, alias: String = "local8848", addresses: Set<String> = ["localhost:8848", "127.0.0.1:8848"],
    settings: SiteSettings = SiteSettings()
  ) {
    watches = settings.watchDirectories(on: host.disk)
    Site.prepareHome(settings, on: host.disk)
    SpareNotice.receiver.withLock { $0 = Callback { SessionContext.ofTask.value?.site.notifyOnce([$0]) } }
    self.host = host
    clientPolicy = SessionPolicy(forClientsOf: settings, on: host.disk)
    // Later, the process may have no descriptor for the file of the zone, and would keep UTC for good.
    _ = host.clock.localZone
    users = settings.commonLogins?.users ?? UserDirectory(settings, on: host)
    logins = settings.commonLogins ?? RemoteLogins(password: settings.remote.password, users)
    let own = settings.configuration.localSite
    self.alias = own?.alias ?? alias
    let notices = SiteNotices(report: settings.notify)
    self.notices = notices
    var settings = settings
    settings.notify = { notices.notify($0) }
    self.settings = settings
    let notifyOnce: @Sendable (String) -> Void = { notices.notifyOnce($0) }
    calendars = TradingCalendars(
      HolidayFiles(
        on: host.disk, home: settings.directory, setting: settings.configuration.values["marketHolidayDir"],
        isReadOnly: settings.isReadOnly,
        observer: CalendarInventory(disk: host.disk, home: settings.directory, notify: notifyOnce)),
      notifyOfEnd: settings.configuration.hasStrictCalendars ? nil : notifyOnce)
    functionViews = FunctionViews(settings)
    log = ProcessLog(settings.configuration, otherwise: settings.showsLog ? notices.report : nil)
    address = (own?.host ?? "localhost", own?.port ?? 8848)
    names = addresses.union([self.alias]).union(own.map { ["\($0.host):\($0.port)"] } ?? [])
      .union(settings.remote.addresses)
    users.observe { [shared] in shared.expireLeases() }
    users.observeDeletions { [shared] user in shared.disown(user) }
  }

  /// The cluster that the site is a node or a client of; nil for a site of its own.
  package var network: (any SiteNetwork)? {
    get { reachable.withLock { $0 } }
    set { reachable.withLock { $0 = newValue } }
  }

  /// From 1 on.
  func makeSessionNumber() -> Int { sessionCount.add(1, ordering: .relaxed).newValue }

  /// Ends the services, and then the logs of the `dfs://` tables to which they may have written.
  package func finish(isWanted: Bool) -> [ScriptError] {
    let failures: [ScriptError] = services.finish(isWanted: isWanted)
    retention.finish(at: self)
    catalog.withLock { $0 }?.closeLogs()
    return failures
  }

  /// Stops what runs beside the sessions, writes what waits for the disk, and lets go of files and shared objects.
  /// Called when the last session has ended. The memory and the lock of the home are released here, because a closed
  /// session, or a job that has not stopped yet, may keep the site itself.
  package func close() {
    schedules.removeAll()
    jobs.cancelAll()
    let failures = host.threads.asTask { finish(isWanted: false) }
    for failure in failures { settings.notify("weir: \(failure.text)") }
    closed.store(true, ordering: .releasing)
    shared.removeAll()
    host.threads.asTask { services.removeAll(leakCheck) }
    jobs.removeFinished()
    withExtendedLifetime(catalog.withLock { $0.take() }) {}
  }

  package var isClosed: Bool { closed.load(ordering: .acquiring) }

  /// The databases on disk. Opened when a script first uses a database.
  package var databases: DatabaseCatalog {
    catalog.withLock { catalog in
      let opened = catalog ?? settings.databases(on: host.disk, for: host)
      catalog = opened
      return opened
    }
  }

  /// The catalog of the `dfs://` databases that the sessions use, if this process has locked their home.
  var lockedDatabases: DatabaseCatalog? {
    (settings.commonDatabases ?? catalog.withLock { $0 }).flatMap { $0.home.isLocked ? $0 : nil }
  }

  /// Whether no other process can write the home. That of a node is a part of the home of its controller.
  package var hasHomeLock: Bool { settings.controller != nil || catalog.withLock { $0?.home.isLocked == true } }

  /// Takes the lock of the home for a write. With `--read-only` it does nothing.
  /// - Throws: `.io` when another process has the lock.
  package func lockHome() throws {
    if settings.controller == nil { _ = try databases.home.open() }
    reloadOnceLocked()
  }

  /// Does the work that has waited for the lock of the home. Called before each statement at the top level of a script,
  /// because the write that takes the lock holds other locks.
  package func followHomeLock() {
    reloadOnceLocked()
    retention.checkOnce(at: self)
  }

  private func reloadOnceLocked() {
    guard !hasReloaded.load(ordering: .acquiring), hasHomeLock else { return }
    functionViews.reload()
    calendars.reload()
    hasReloaded.store(true, ordering: .releasing)
  }
}

extension SessionContext {
  package var databases: DatabaseCatalog {
    site.retention.start(at: site)
    let catalog = site.settings.commonDatabases ?? site.databases
    return policy.map { DatabaseCatalog(catalog, guardedBy: $0.disk) } ?? catalog
  }
}
