import Synchronization
import WeirHost
import WeirRaft
import WeirRuntime
import WeirStreams
import WeirTables

/// A node of a cluster: a site with a clock and a disk of its own. What its sessions share goes when it stops.
final class ClusterNode: @unchecked Sendable {
  // Unchecked: `state` has its mutex. The name and the settings change before the first start, the rest under the
  // monitor of the event loop.

  /// What a node has from its start to its end.
  struct Life {
    let site: Site
    /// Nil for a node without a port.
    let gate: NodeGate?
    fileprivate let consoles = Consoles()

    /// Ends all that runs at the site.
    /// - Parameters:
    ///   - isWanted: whether subscriptions get the rows first that wait for them.
    ///   - didLoseRows: called if acknowledged rows of the node's own tables could not be written.
    /// - Returns: the failures of handlers that no script has read.
    @discardableResult
    func end(isWanted: Bool, didLoseRows: () -> Void = {}) -> [ScriptError] {
      site.incomingCalls.end()
      site.jobs.cancelAll()
      // The other errors are those of files, which a crash or an injected fault is meant to cause.
      _ = site.services.finish(isWanted: isWanted)
      if StreamHub.hasUnwrittenRows(at: site) { didLoseRows() }
      let failures = StreamHub.existing(at: site)?.failuresAtFinish ?? []
      site.network = nil
      site.close()
      return failures
    }
  }

  private struct State {
    var life: Life?
    /// The databases, which all nodes share. They stay open, because a table of a former life may hold their lock.
    var databases: (any Sendable)?
    var isPaused = false
    /// The unread failures of handlers in the lives that have ended.
    var failures: [ScriptError] = []
  }

  /// The sessions in which other sessions run scripts here: one for each of them, so that its variables stay. Sessions
  /// that share a `Cancellation`, such as those of `peach`, work for one session and have one here.
  fileprivate final class Consoles: Sendable {
    private struct Console: @unchecked Sendable {
      // Unchecked: only compared.
      weak var user: Cancellation?
      let connection: Connection
    }

    private let consoles = Mutex<[Console]>([])

    func connection(of user: Cancellation, _ make: () -> Connection) -> Connection {
      consoles.withLock { consoles in
        consoles.removeAll { $0.user == nil }
        if let known = consoles.first(where: { $0.user === user }) { return known.connection }
        let console = Console(user: user, connection: make())
        consoles.append(console)
        return console.connection
      }
    }
  }

  let id: NodeID
  /// Empty for a spare node.
  private(set) var alias = ""
  let host: Host
  let disk = MemoryDisk()
  /// Of the disk, also after the node has crashed.
  var diskFaults = DiskFaults()
  let clock: NodeClock
  private var settings: SiteSettings
  private let state = Mutex(State())
  var life: Life? { state.withLock { $0.life } }
  /// The address on which the node listens; nil for a node without a port.
  private var endpoint: (host: String, port: Int)?
  /// Whether the site of a served node is still closing, so that the node cannot start yet.
  var isEnding = false
  /// Whether it is ending after an orderly stop, so that its subscriptions get their last rows.
  var isDraining: Bool = false
  /// The error by which a real disk has stopped the node; nil unless it waits to start again, or to catch up.
  var diskError: KernelError?
  /// The scheduler of the site that this error has ended. That site closes when its queued rows are written.
  var endingRetries: RetryScheduler?
  /// Gets what scripts print here.
  private let print: (String) -> Void
  /// Whether the node answers nobody for a while, and its scripts stand still.
  var isPaused: Bool {
    get { state.withLock { $0.isPaused } }
    set {
      state.withLock { $0.isPaused = newValue }
      life?.site.incomingCalls.processes.isSuspended = newValue
      life?.gate?.setPaused(newValue)
    }
  }

  /// - Parameters:
  ///   - base: whose threads and time the node uses.
  ///   - settings: without the configuration, which comes with the name.
  ///   - ownDisk: nil for a disk in memory.
  ///   - print: gets what scripts print here.
  init(
    _ id: NodeID, on base: Host, seed: UInt64, _ settings: SiteSettings, ownDisk: (any Disk)? = nil,
    print: @escaping (String) -> Void
  ) {
    self.print = print
    (self.id, self.settings) = (id, settings)
    clock = NodeClock(base.clock)
    // Salts and nonces of logins must not follow from a seed.
    let entropy = settings.commonLogins == nil ? SeededEntropy(seed: seed) : base.entropy
    host = Host(clock: clock, disk: ownDisk ?? disk, entropy: entropy, threads: base.threads)
  }

  /// Gives the node its alias and its part of the configuration, before its first start.
  /// - Throws: `.value` for a setting of this node that is invalid.
  func name(_ alias: String, in configuration: ClusterConfiguration, served: ClusterService? = nil) throws {
    var lines = [configuration.text(for: alias), "localSite=localhost:\(Self.port(of: id)):\(alias)"]
    if let served {
      let port = served.ports.port(of: alias)
      endpoint = (served.host, port)
      // `localSite` has no room for the colons of an IPv6 address.
      lines.append("localSite=\(served.host.contains(":") ? "localhost" : served.host):\(port):\(alias)")
      settings.remote.addresses = ["localhost:\(port)", "127.0.0.1:\(port)"]
      if let home = served.home {
        settings.home = home.folder(of: alias)
        // A directory of the configuration would be the same for all nodes, and outside of backups.
        lines += ["persistenceDir=persistence", "persistenceOffsetDir=streamlog"]
      }
    }
    settings.configuration = try Configuration(lines.joined(separator: "\n"), path: alias)
    self.alias = alias
  }

  /// Whether a text can be the alias of a node: letters, digits and `_`.
  static func isAlias(_ name: String) -> Bool {
    !name.isEmpty && name.allSatisfy { $0.isASCII && ($0 == "_" || $0.isLetter || $0.isNumber) }
  }

  /// Removes a folder of persisted tables for good.
  /// - Precondition: the node is down.
  func removePersisted(_ folder: String) throws {
    guard let parent = settings.persistenceDirectory, try onDisk({ try host.disk.exists(parent) }) else { return }
    try onDisk {
      try host.disk.removeTree(FilePath.join(parent, folder))
      try host.disk.syncDirectory(parent)
    }
  }

  static func port(of id: NodeID) -> Int { 8901 + id }

  var port: Int { endpoint?.port ?? Self.port(of: id) }

  /// `host:port:alias`. During the request of a client it has the host that the client has reached.
  var address: String { "\(endpoint.map { ClusterRequest.current?.host ?? $0.host } ?? "localhost"):\(port):\(alias)" }

  /// Whether a name is its alias, `host:port` or `host:port:alias`.
  func isNamed(_ name: String) -> Bool {
    let addresses = [address, "localhost:\(port):\(alias)"]
    return name == alias || addresses.contains(name) || addresses.contains("\(name):\(alias)")
  }

  func start(in network: any SiteNetwork) {
    guard life == nil else { return }
    let site = Site(on: host, alias: alias, addresses: ["localhost:\(port)"], settings: settings)
    site.network = network
    let life = Life(site: site, gate: endpoint == nil ? nil : NodeGate(site, node: id))
    state.withLock { $0.life = life }
  }

  /// The connection by which a session runs scripts here.
  /// - Throws: `.io` when the node is down, or stands still.
  func console(of user: SessionContext) throws -> Connection {
    let life = try requireLife()
    return life.consoles.connection(of: user.cancellation) {
      let output = ConnectionOutput(print: print)
      return Connection(to: alias, SessionFactory(forClient: user).makeSession(at: life.site, output: output), output)
    }
  }

  /// Runs `body` in a session of its own, for which no script waits.
  /// - Throws: `.io` when the node stops meanwhile; what `body` throws.
  func run(_ life: Life, as author: SessionFactory, _ body: (SessionContext) throws -> Void) throws {
    let session = author.makeSession(at: life.site)
    try life.site.serve(session, for: Cancellation()) { try body(session) }
  }

  /// Ends all that runs here.
  /// - Parameter isWanted: whether subscriptions get the rows first that wait for them.
  func stop(isWanted: Bool = false) {
    let failures = takeLife()?.end(isWanted: isWanted) ?? []
    state.withLock { $0.failures += failures.prefix(ClusterBoard.failuresMax - $0.failures.count) }
  }

  /// The unread failures of handlers up to the last `stop`.
  func takeFailures() -> [ScriptError] { state.withLock { exchange(&$0.failures, with: []) } }

  /// Marks the node as down. The caller ends its life.
  func takeLife() -> Life? {
    life?.gate?.close()
    isPaused = false
    let databases = life.flatMap { $0.site.settings.databaseDisk == nil ? nil : $0.site.databases }
    return state.withLock { own in
      if let databases { own.databases = databases }
      return own.life.take()
    }
  }

  var isReachable: Bool { life != nil && !isPaused }

  /// - Throws: `.io` when it is down, or stands still.
  func requireLife() throws -> Life {
    guard let life, !isPaused else {
      throw KernelError(
        .io, "The node \(alias) \(isPaused ? "stands still" : "is not running").",
        hint:
          "call `\(isPaused ? "resumeDataNode" : "startDataNode")(\"\(alias)\")` elsewhere; at the prompt, `.node` leaves a node")
    }
    return life
  }
}
