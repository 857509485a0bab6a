import Synchronization
import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// A site's access to the wide tables of its home. It syncs the tables that the site has written.
package final class WideSite: SiteService {
  let store: WideStore
  let host: Host
  let notify: @Sendable (String) -> Void
  /// The site that has the subscriptions.
  private weak let site: Site?
  private let syncTimer: SyncTimer
  private let written = Mutex<[WideTable]>([])
  /// A little less than the 4 MiB that a `SharedLog` reserves at a time, so that a file needs one reservation.
  private let fileBytes = Atomic((4 << 20) - (64 << 10))

  private init(_ site: Site) {
    (store, host, notify) = (.shared(site.databases.home), site.host, site.settings.notify)
    self.site = site
    syncTimer = SyncTimer(on: site.host) { [notify] in notify("weir: \(KernelError(converting: $0).text)") }
  }

  package static func of(_ session: SessionContext) -> WideSite {
    session.site.services.service { WideSite(session.site) }
  }

  /// The size at which a log file ends, for tables that are opened later. Tests make it small.
  package var logFileBytes: Int {
    get { fileBytes.load(ordering: .relaxed) }
    set { fileBytes.store(newValue, ordering: .relaxed) }
  }

  func find(_ name: String, in instance: String) throws -> WideTable? {
    let table = try onDisk { try store.table(name, in: instance, fileBytes: logFileBytes) }
    table?.noteUse(by: self)
    return table
  }

  /// - Throws: `.name` when there is no such table.
  func table(_ name: String, in instance: String) throws -> WideTable {
    guard let table = try find(name, in: instance) else {
      throw KernelError(.name, try store.missingText(name, in: instance))
    }
    return table
  }

  /// The tables that the user may read.
  package func tableNames() throws -> [(instance: String, name: String)] {
    try onDisk { try store.names() }.filter {
      try AccessGate.permits(.read, to: SecuredObject(.wide, database: $0.instance, table: $0.name))
    }
  }

  /// Makes a table unless it exists.
  func make(_ schema: WideSchema, _ options: WideOptions, logHours: Int) throws -> (table: WideTable, isNew: Bool) {
    var schema = schema
    let now = host.clock.wallMicroseconds()
    schema.identity = host.entropy.nextSeed(for: "wide table") ^ UInt64(bitPattern: now)
    let start = logHours > 0 ? now : 0
    let manifest = WideManifest(
      schema: schema, options: options, changelog: .init(hours: logHours, startTime: start, keptFrom: start))
    let made = try onDisk { try store.make(manifest, fileBytes: logFileBytes) }
    made.table.noteUse(by: self)
    return made
  }

  /// The stream table with the changes of the table `instance.table`; nil when there is no such table.
  package func feed(named name: String) throws -> Table? { try table(named: name)?.feedTable() }

  /// - Parameter name: `instance.table`.
  func table(named name: String) throws -> WideTable? {
    for dot in name.indices where name[dot] == "." {
      if let table = try find(String(name[dot...].dropFirst()), in: String(name[..<dot])) { return table }
    }
    return nil
  }

  func endSubscriptions(to feed: Table, because reason: String) { site?.services.didEndFeed(feed, because: reason) }

  // MARK: Syncing

  /// Has a table synced before the next acknowledgement, and else in the background.
  func noteWrite(to table: WideTable, _ sync: LogFlush) {
    if let known = written.withLock({ $0.contains { $0 === table } ? nil : $0 }) {
      let dropped: [WideTable] = known.filter { !$0.exists }
      written.withLock { $0 = $0.filter { own in own !== table && !dropped.contains { $0 === own } } + [table] }
    }
    SessionWrites.current?.note(sync: sync)
    syncTimer.add(sync)
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }

  package func close() -> [ScriptError] {
    syncTimer.stop()
    return written.withLock { $0 }.compactMap { table in
      do { try table.close() } catch { return ScriptError(error, at: .none) }
      return nil
    }
  }
}
