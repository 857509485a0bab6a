import WeirHost
import WeirRuntime

/// The sockets of a served cluster. The cluster calls it under the monitor of its event loop.
package protocol ClusterPorts: AnyObject, Sendable {
  /// The numeric address on which all ports listen.
  var address: String { get }
  /// The port of a node; for nil that of the controller, which is 0 while it is off.
  func port(of node: String?) -> Int
  func connectionCount(of node: String?) -> Int
  var connectionsMax: Int { get }

  /// Takes the port of a node that is about to start.
  /// - Throws: `.io` when another process has it.
  func bind(_ node: String) throws
  /// Serves a node that has started.
  func open(_ gate: NodeGate)
  /// Closes the port and the connections of a node, and stops their requests.
  func close(_ node: String)
}

/// The parts that `weir serve --cluster` adds to a cluster: a controller, ports and a home.
final class ClusterService: @unchecked Sendable {
  // Unchecked: the reference to the controller is written once, and `isEnding` under the monitor of the event loop.
  /// Weak, because the controller owns the cluster.
  private(set) weak var controller: Site?
  let ports: any ClusterPorts
  /// Nil where the disks of the nodes are in memory.
  let home: ClusterHome?
  /// Whether the cluster closes, so that no node starts any more.
  var isEnding = false

  init(_ controller: Site, _ ports: any ClusterPorts, _ home: ClusterHome?) {
    self.controller = controller
    self.ports = ports
    self.home = home
  }

  /// The host in addresses where no client has named one.
  var host: String { ["0.0.0.0", "::"].contains(ports.address) ? "127.0.0.1" : ports.address }

  /// The settings that all nodes have: the accounts and file rules of the controller, and common `dfs://` databases.
  func nodeSettings() -> SiteSettings {
    var settings = SiteSettings(home: "/weir")
    guard let controller else { return settings }
    settings.notify = controller.notices.report
    settings.showsLog = controller.settings.showsLog
    settings.connector = controller.settings.connector
    settings.remote = controller.settings.remote
    settings.controller = { [weak controller] in controller }
    settings.commonLogins = controller.logins
    settings.commonDatabases = home == nil ? settings.databases(on: MemoryDisk()) : controller.databases
    return settings
  }
}
