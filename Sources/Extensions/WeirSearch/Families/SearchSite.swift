import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// The sockets that the clusters of scripts may use. Only the command has them; the library has none.
package struct SearchNetwork: Sendable {
  let openPort: SearchCluster.PortOpener
  /// The clusters of a home that other processes run.
  let peers: @Sendable (SearchPaths) throws -> [any SearchPeer]

  package init(
    openPort: @escaping SearchCluster.PortOpener, peers: @escaping @Sendable (SearchPaths) throws -> [any SearchPeer]
  ) {
    (self.openPort, self.peers) = (openPort, peers)
  }
}

/// Lets other processes reach the clusters of a site.
package protocol SearchDoor: Sendable {
  /// Called after each command, with the clusters that run.
  func announce(_ clusters: [SearchCluster]) throws
  func close() throws
}

/// The clusters that the scripts of a site have started, which end with the site, and the way to those of other
/// processes with the same home.
package final class SearchSite: SiteService, @unchecked Sendable {
  // Unchecked: `clusters` and `door` are used under the lock.
  private let lock = RecursiveLock()
  private let host: Host
  private let home: String
  private let isReadOnly: Bool
  /// The running clusters; the last one was started last.
  private var clusters: [SearchCluster] = []
  private var door: (any SearchDoor)?
  /// The last cluster, and the configuration that was last started or used in another process. Queries find them here,
  /// so that they do not wait for a command.
  private let current = Mutex<(backend: LocalSearchBackend?, folder: String?)>((nil, nil))

  private let writerLocks = Mutex<[String: TableLock]>([:])

  private static let network = Mutex<SearchNetwork?>(nil)

  package static func allow(_ network: SearchNetwork) { Self.network.withLock { $0 = network } }

  private init(_ site: Site) {
    (host, home, isReadOnly) = (site.host, site.settings.directory, site.settings.isReadOnly)
  }

  package static func of(_ site: Site) -> SearchSite { site.services.service { SearchSite(site) } }

  static func of(_ session: SessionContext) -> SearchSite { of(session.site) }

  package func paths() throws -> SearchPaths { try SearchPaths(disk: host.disk, home: home) }

  package func open(_ door: any SearchDoor) { lock.withLock { self.door = door } }

  private func peers(_ paths: SearchPaths) throws -> [any SearchPeer] {
    host.isSimulated ? [] : try Self.network.withLock { $0 }?.peers(paths) ?? []
  }

  /// The peer that a script means when it names no configuration; nil when none runs.
  private func usualPeer(_ paths: SearchPaths) throws -> (any SearchPeer)? {
    let peers = try peers(paths)
    if let folder = current.withLock({ $0.folder }) { return peers.first { $0.folder == folder } }
    guard peers.count > 1 else { return peers.first }
    let folders = peers.map { "'\($0.folder)'" }.joined(separator: ", ")
    throw SearchFailure("several clusters run; choose one of \(folders) with hape(\"gs havenask\", folder)")
  }

  /// The service of the cluster within this process.
  func queries() throws -> SearchQueryService {
    guard let own = current.withLock({ $0.backend }) else { throw SearchCluster.notRunning("havenask") }
    return own.cluster.queries
  }

  /// The cluster that queries and tables use.
  func backend() throws -> any SearchBackend {
    if let own = current.withLock({ $0.backend }), own.cluster.state.runs("havenask") { return own }
    guard let peer = try usualPeer(try paths()) else {
      throw SearchFailure("havenask does not run in this script; try hape(\"start havenask\")")
    }
    return RemoteSearchBackend(peer: peer, isReadOnly: isReadOnly)
  }

  /// The lock of the scripts that write to a table, so that a `delete` removes the rows that it has chosen.
  func writerLock(of table: String) -> TableLock {
    writerLocks.withLock { locks in
      let lock = locks[table] ?? TableLock()
      locks[table] = lock
      return lock
    }
  }

  /// Runs a command of a script, here or in the process that has its cluster.
  func perform(_ command: HapeCommand, _ report: inout HapeReport) throws {
    guard command.name != "install" else { throw SearchFailure("a script cannot install; use `weir hape install`") }
    let paths = try paths()
    let given = try command.options["config"].map { try paths.identity(of: try paths.resolved($0)) }
    guard
      let folder = try given ?? current.withLock({ $0.folder })
        ?? (command.takesDefault ? SearchInstallation.defaultConfiguration : usualPeer(paths)?.folder)
    else { throw SearchFailure("the script has started no cluster; try hape(\"start havenask\")") }
    guard command.name != "validate", let peer = try peer(for: folder, paths) else {
      return try perform(command, folder: folder, paths, &report)
    }
    let onlyReads = command.name.hasPrefix("gs ")
    if !onlyReads { try requireWritable() }
    try peer.perform(command.words, folder: folder, paths, &report)
    guard report.status == 0 else { throw SearchFailure(lines: report.errors, status: report.status) }
    current.withLock { if $0.backend == nil { $0.folder = peer.folder } }
    if onlyReads, let text = report.output.popLast() { report.state = try .parsed(text, path: "gs") }
  }

  private func peer(for folder: String, _ paths: SearchPaths) throws -> (any SearchPeer)? {
    let peers = try peers(paths)
    if peers.isEmpty || lock.withLock({ clusters.contains { $0.configurationFolder == folder } }) { return nil }
    if let known = peers.first(where: { $0.folder == folder }) { return known }
    let store = try SearchConfiguration(folder: folder, paths, isChecked: false).storeRoot
    return peers.first { $0.store == store }
  }

  private func requireWritable() throws {
    if isReadOnly { throw SearchFailure("a search cluster writes to the disk, which --read-only forbids") }
  }

  /// Runs a command in this process.
  /// - Parameter isServer: whether a cluster that the command starts always has ports, as that of `weir hape` has.
  package func perform(
    _ command: HapeCommand, folder: String, _ paths: SearchPaths, isServer: Bool = false, _ report: inout HapeReport
  ) throws {
    if command.name != "validate" { try requireWritable() }
    try lock.withLock {
      guard let cluster = try cluster(in: folder, starts: command.starts, paths, isServer: isServer) else {
        return try SearchCluster.performStopped(command, folder: folder, paths, on: host, &report)
      }
      defer { current.withLock { $0.backend = clusters.last.map { LocalSearchBackend($0, paths) } } }
      let outcome = Result { try cluster.perform(command, folder: folder, paths, &report) }
      if !cluster.isRunning {
        clusters.removeAll { $0 === cluster }
        try cluster.close()
      } else if command.starts {
        clusters = clusters.filter { $0 !== cluster } + [cluster]
        current.withLock { $0.folder = folder }
      }
      try door?.announce(clusters)
      try outcome.get()
    }
  }

  private func cluster(in folder: String, starts: Bool, _ paths: SearchPaths, isServer: Bool) throws -> SearchCluster? {
    if let known = clusters.first(where: { $0.configurationFolder == folder }) { return known }
    let configuration = try SearchConfiguration(folder: folder, paths, isChecked: starts)
    if let known = clusters.first(where: { $0.store.root == configuration.storeRoot }) { return known }
    guard starts else { return nil }
    let opener = Self.network.withLock { $0?.openPort }
    return try SearchCluster(
      configuration, on: host, owner: (isServer ? opener : nil).map { .server($0) } ?? .caller(opener))
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }

  package func close() -> [ScriptError] {
    var errors: [ScriptError] = []
    func attempt(_ step: () throws -> Void) { do { try step() } catch { errors.append(ScriptError(error, at: .none)) } }
    // The door waits for its requests, which may wait for the lock.
    attempt { try lock.withLock { door.take() }?.close() }
    lock.withLock {
      current.withLock { $0.backend = nil }
      for cluster in clusters { attempt(cluster.close) }
      clusters = []
    }
    return errors
  }
}
