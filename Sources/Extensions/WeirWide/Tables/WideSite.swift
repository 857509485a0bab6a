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
  private let syncing: AlarmThread
  private let written = Mutex<[WideTable]>([])
  /// A little less than the 4 MiB that a `SharedLog` reserves at a time, so that a file needs one reservation.
  private let fileBytes = Atomic((4 << 20) - (64 << 10))

  /// A power failure loses at most the writes of this time.
  private static let syncDelayNanoseconds: Int64 = 1_000_000_000

  private init(_ site: Site) {
    (store, host, notify) = (.shared(site.databases.home), site.host, site.settings.notify)
    self.site = site
    syncing = AlarmThread(site.host, name: "weir journal")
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
  package func feed(named name: String) throws -> Table? {
    for dot in name.indices where name[dot] == "." {
      guard let table = try find(String(name[dot...].dropFirst()), in: String(name[..<dot])) else { continue }
      return try table.feedTable()
    }
    return nil
  }

  func endSubscriptions(to feed: Table, because reason: String) { site?.services.didEndFeed(feed, because: reason) }

  // MARK: Syncing

  /// Has a table synced in the background.
  func syncSoon(_ table: WideTable) throws {
    written.withLock { if !$0.contains(where: { $0 === table }) { $0.append(table) } }
    do {
      try syncing.ring(within: Self.syncDelayNanoseconds) { [weak self] in
        for error in self?.forEachWritten({ try $0.sync() }) ?? [] { self?.notify("weir: \(error.text)") }
      }
    } catch {
      // Without a thread, the writer waits for the disk itself.
      try table.sync()
    }
  }

  private func forEachWritten(_ body: (WideTable) throws -> Void) -> [ScriptError] {
    written.withLock { $0 }.compactMap { table in
      if !table.exists { written.withLock { $0.removeAll { $0 === table } } }
      do { try body(table) } catch { return ScriptError(error, at: .none) }
      return nil
    }
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }

  package func close() -> [ScriptError] {
    syncing.stop()
    return forEachWritten { try $0.close() }
  }
}
