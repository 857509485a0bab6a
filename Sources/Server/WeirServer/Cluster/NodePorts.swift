import NIOCore
import Synchronization
import WeirCluster
import WeirHost

/// The ports of the nodes of `weir serve --cluster`. A node has its port and its connections only while it runs.
///
/// All ports are bound at first. They accept connections after `serve`, when the start script has run.
package final class NodePorts: ClusterPorts {
  private struct Node {
    /// Nil while the node is down.
    var listener: ListeningPort?
    var gate: NodeGate?
    /// Nil until the port accepts connections.
    var server: WorkspaceServer?
    var connections: [ObjectIdentifier: any Channel] = [:]
  }

  private struct State {
    var nodes: [String: Node] = [:]
    /// The main port, from `serve` to `shutDown`.
    var controller: NativePort?
    var isShutDown = false
  }

  package let address: String
  /// In the order of the nodes.
  package let endpoints: [(node: String, endpoint: String)]
  private let numbers: [String: Int]
  private let mainPort: Int
  private let resources: ServerResources
  /// Event loops take this lock, so nothing waits for them under it.
  private let state = Mutex(State())
  /// Held while a port opens or closes.
  private let changing = Monitor()

  /// - Parameter main: the port of the controller; nil while it is off.
  /// - Throws: `.io` for a port in use.
  package init(_ plan: ClusterPlan, _ options: ServerOptions, main: ListeningPort?, _ resources: ServerResources) throws
  {
    let listeners = try plan.nodes.map { alias, port in
      do {
        return (alias, try ListeningPort(address: options.address, port: options.port == 0 ? 0 : port, resources))
      } catch {
        throw KernelError(
          .io, "the node \(alias): \(error)",
          hint:
            "add a line \(alias).localSite=localhost:PORT:\(alias) to '\(plan.path)', or take free ports with --port 0")
      }
    }
    address = options.address
    endpoints = listeners.map { ($0, $1.endpoint) }
    numbers = Dictionary(uniqueKeysWithValues: listeners.map { ($0, $1.port) })
    mainPort = main?.port ?? 0
    self.resources = resources
    state.withLock { for (alias, listener) in listeners { $0.nodes[alias] = Node(listener: listener) } }
  }

  /// Begins to accept connections for the nodes that run.
  func serve(beside controller: NativePort) throws {
    controller.server.site.users.observe { [weak self] in
      for server in self?.state.withLock({ $0.nodes.values.compactMap(\.server) }) ?? [] {
        server.stopRequestsOfEndedUsers()
      }
    }
    try changing.withLock {
      state.withLock { $0.controller = controller }
      for node in numbers.keys { try accept(for: node) }
    }
    for gate in state.withLock({ $0.nodes.values.compactMap(\.gate) }) { gate.awaitRestoration() }
  }

  /// Closes all ports for good, before the event loops end. Faults may still start and stop nodes afterwards.
  func shutDown() {
    changing.withLock {
      state.withLock { state in
        state.isShutDown = true
        state.controller = nil
      }
      for node in numbers.keys { disconnect(node) }
    }
  }

  // MARK: Called by the cluster

  package func port(of node: String?) -> Int { node.flatMap { numbers[$0] } ?? mainPort }
  package var connectionsMax: Int { resources.limits.connections }

  package func connectionCount(of node: String?) -> Int {
    let counts = state.withLock { $0.nodes.mapValues(\.connections.count) }
    return node.flatMap { counts[$0] } ?? max(0, resources.connectionCount - counts.values.reduce(0, +))
  }

  package func bind(_ node: String) throws {
    try changing.withLock {
      guard state.withLock({ !$0.isShutDown && $0.nodes[node]?.listener == nil }) else { return }
      do {
        let listener = try ListeningPort(address: address, port: port(of: node), resources)
        state.withLock { $0.nodes[node]?.listener = listener }
      } catch {
        throw KernelError(
          .io, "The node \(node) cannot start: \(error)", hint: "end the process that has taken its port")
      }
    }
  }

  package func open(_ gate: NodeGate) {
    changing.withLock {
      state.withLock { $0.nodes[gate.site.alias]?.gate = gate }
      do { try accept(for: gate.site.alias) } catch {
        gate.site.settings.notify("weir: the node \(gate.site.alias) accepts no connections: \(error)")
      }
    }
  }

  package func close(_ node: String) { changing.withLock { disconnect(node) } }

  // MARK: Connections

  private func accept(for alias: String) throws {
    let (node, controller) = state.withLock { ($0.nodes[alias], $0.controller) }
    guard let controller, let gate = node?.gate, let listener = node?.listener else { return }
    let server = controller.server.server(behind: gate)
    try server.resumeStoredWork(behind: gate)
    let port = NativePort(server, beside: controller)
    state.withLock { $0.nodes[alias]?.server = server }
    try listener.serve { [self] channel in
      guard add(channel, to: alias, server) else { return channel.close(promise: nil) }
      try server.encrypt(channel)
      try port.accept(channel)
    }
  }

  /// - Returns: false when the node has stopped since the connection was accepted.
  private func add(_ channel: any Channel, to alias: String, _ server: WorkspaceServer) -> Bool {
    let id = ObjectIdentifier(channel)
    channel.closeFuture.whenComplete { [self] _ in state.withLock { $0.nodes[alias]?.connections[id] = nil } }
    return state.withLock { state in
      guard state.nodes[alias]?.server === server else { return false }
      state.nodes[alias]?.connections[id] = channel
      return true
    }
  }

  private func disconnect(_ alias: String) {
    guard let node = state.withLock({ $0.nodes.updateValue(Node(), forKey: alias) }) else { return }
    node.listener?.close()
    // The connections close first, so that no client gets the error of a stopped request instead of trying elsewhere.
    for channel in node.connections.values { channel.close(promise: nil) }
    node.server?.closeRunningSessions()
  }
}
