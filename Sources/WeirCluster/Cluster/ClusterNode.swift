import Synchronization
import WeirHost
import WeirRaft
import WeirRuntime
import WeirTables

/// A node of a cluster: a site with a clock and a disk of its own. What its sessions share goes when it stops.
final class ClusterNode: @unchecked Sendable {
  // Unchecked: what changes does so while nobody else uses the node: when it is named, at its start and its end.

  /// What a node has from its start to its end.
  struct Life {
    let site: Site
    fileprivate let consoles = Consoles()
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
  private let catalog: FunctionCatalog
  private(set) var life: Life?
  /// Gets what scripts print here.
  private var print: (String) -> Void = { _ in }
  /// Whether the node answers nobody for a while, and its scripts stand still.
  var isPaused = false {
    didSet { life?.site.incomingCalls.processes.isSuspended = isPaused }
  }

  /// - Parameters:
  ///   - base: whose threads and time the node uses.
  ///   - settings: without the configuration, which comes with the name.
  init(_ id: NodeID, on base: Host, seed: UInt64, _ settings: SiteSettings, _ catalog: FunctionCatalog) {
    (self.id, self.settings, self.catalog) = (id, settings, catalog)
    clock = NodeClock(base.clock)
    host = Host(clock: clock, disk: disk, entropy: SeededEntropy(seed: seed), threads: base.threads)
  }

  /// Gives the node its alias and its part of the configuration, before its first start.
  /// - Throws: `.value` for a setting of this node that is invalid.
  func name(_ alias: String, in configuration: ClusterConfiguration) throws {
    let site = "localSite=localhost:\(Self.port(of: id)):\(alias)"
    settings.configuration = try Configuration(configuration.text(for: alias) + "\n" + site, path: alias)
    self.alias = alias
  }

  /// Whether a text can be the alias of a node: letters, digits and `_`.
  static func isAlias(_ name: String) -> Bool {
    !name.isEmpty && name.allSatisfy { $0.isASCII && ($0 == "_" || $0.isLetter || $0.isNumber) }
  }

  static func port(of id: NodeID) -> Int { 8901 + id }

  /// `host:port:alias`
  var address: String { "localhost:\(Self.port(of: id)):\(alias)" }

  /// - Parameter print: gets what scripts print here.
  func start(in network: any SiteNetwork, print: @escaping (String) -> Void) {
    guard life == nil else { return }
    let site = Site(on: host, alias: alias, addresses: ["localhost:\(Self.port(of: id))"], settings: settings)
    site.network = network
    self.print = print
    life = Life(site: site)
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
  func run(_ life: Life, _ body: (SessionContext) throws -> Void) throws {
    let session = SessionFactory(catalog: catalog).makeSession(at: life.site)
    try life.site.serve(session, for: Cancellation()) { try body(session) }
  }

  /// Ends all that runs here.
  /// - Parameter isWanted: whether subscriptions get the rows first that wait for them.
  func stop(isWanted: Bool = false) {
    guard let life else { return }
    isPaused = false
    self.life = nil
    life.site.incomingCalls.end()
    life.site.jobs.cancelAll()
    _ = life.site.services.finish(isWanted: isWanted)
    life.site.network = nil
    life.site.close()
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
