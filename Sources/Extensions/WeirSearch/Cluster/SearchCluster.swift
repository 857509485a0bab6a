import Synchronization
import WeirHost

/// The open HTTP port of a qrs.
package protocol SearchPort: Sendable {
  var port: Int { get }
  func close()
}

/// The services of one store. It carries out the commands of `hape`, one at a time.
package final class SearchCluster: @unchecked Sendable {
  // Unchecked: all variables are used under the lock.
  package typealias PortOpener =
    @Sendable (SearchQueryService, _ address: String, _ port: Int, _ admitsOtherAccounts: Bool) throws -> any SearchPort

  package enum Owner: Sendable {
    /// A server process: it always has ports, and builds full tables in the background.
    case server(PortOpener)
    /// A script, or a command that only deletes. It has ports only when it can and its configuration names one.
    case caller(PortOpener?)
  }

  package let queries: SearchQueryService
  let host: Host
  let store: SearchStore
  let owner: Owner
  let lock = RecursiveLock()
  private(set) var configuration: SearchConfiguration
  /// The address at which the server takes commands; empty in a script.
  package var leaderAddress = ""
  /// The `serviceZk` of each service that has been started.
  private(set) var zookeeperPaths: [String: String] = [:]
  /// The ports of the running qrs, by replica.
  private var ports: [Int: any SearchPort] = [:]

  /// Locks the store. No service runs yet.
  package init(_ configuration: SearchConfiguration, on host: Host, owner: Owner) throws {
    (self.configuration, self.host, self.owner) = (configuration, host, owner)
    store = try SearchStore(configuration, on: host.disk)
    queries = SearchQueryService(on: host)
  }

  /// Commands change the state, and queries only read it.
  var state: SearchClusterState {
    get { queries.state.withLock { $0 } }
    set { queries.state.withLock { $0 = newValue } }
  }

  package var isRunning: Bool { !state.layout.nodes.isEmpty }
  package var storeRoot: String { store.root }
  package var configurationFolder: String { lock.withLock { configuration.folder } }
  package var swiftZookeeperPath: String { lock.withLock { zookeeperPaths["swift"] ?? "" } }

  /// Carries out a command that needs no running cluster: `validate`, and `delete`. Refuses the others.
  package static func performStopped(
    _ command: HapeCommand, folder: String, _ paths: SearchPaths, on host: Host, _ report: inout HapeReport
  ) throws {
    let configuration = try SearchConfiguration(folder: folder, paths, isChecked: command.name == "validate")
    if command.name == "validate" {
      report.errors += configuration.warnings
      return report.output.append("the configuration in '\(folder)' is valid")
    }
    guard command.name.hasPrefix("delete ") else {
      throw notRunning(command.name.hasSuffix(" swift") ? "swift" : "havenask")
    }
    guard try host.disk.exists(configuration.storeRoot) || host.disk.exists(configuration.topicRoot) else {
      if let table = command.options["table"] { throw SearchFailure("unknown table \(table.cited)") }
      return report.output.append("there is nothing to delete")
    }
    try SearchCluster(configuration, on: host, owner: .caller(nil)).perform(command, folder: folder, paths, &report)
  }

  static func notRunning(_ service: String) -> SearchFailure {
    SearchFailure("\(service) does not run; try `hape start \(service)`")
  }

  func requireRunning(_ service: String) throws { if !state.runs(service) { throw Self.notRunning(service) } }

  /// - Parameter folder: the configuration that the command means.
  package func perform(_ command: HapeCommand, folder: String, _ paths: SearchPaths, _ report: inout HapeReport) throws
  {
    try lock.withLock {
      let subject = String(command.name.split(separator: " ").last ?? "")
      switch command.name {
      case "start havenask", "start swift", "restart havenask", "restart swift":
        try start(subject, isAgain: command.name.hasPrefix("re"), folder: folder, paths, &report)
      case "stop havenask", "stop swift":
        try requireRunning(subject)
        try stop(subject)
        report.output.append("\(subject) is stopped")
      case "delete havenask", "delete swift", "delete all": try delete(subject, &report)
      case "stop container", "restart container": try changeContainer(command, &report)
      case "update candidate": try updateCandidates(folder: folder, paths, &report)
      case "create table": try createTable(command, paths, &report)
      case "delete table": try deleteTable(command, &report)
      case "swift_writer": try sendMessages(command, paths, &report)
      case "gs havenask", "gs swift", "gs bs", "gs table": report.state = try status(of: subject, command)
      default: try Self.performStopped(command, folder: folder, paths, on: host, &report)
      }
    }
  }

  /// Stops all services. The data stay.
  package func close() throws {
    try lock.withLock {
      defer { queries.close() }
      try stop("havenask")
      try stop("swift")
    }
  }

  // MARK: Services

  private func reread(_ folder: String, _ paths: SearchPaths, _ report: inout HapeReport) throws {
    let changed = try SearchConfiguration(folder: folder, paths)
    guard changed.storeRoot == configuration.storeRoot, changed.topicRoot == configuration.topicRoot else {
      throw SearchFailure("dataStoreRoot and data_root_path cannot change while a service runs; stop it first")
    }
    report.errors += changed.warnings
    configuration = changed
  }

  private func start(
    _ service: String, isAgain: Bool, folder: String, _ paths: SearchPaths, _ report: inout HapeReport
  ) throws {
    guard isAgain || !state.runs(service) else {
      throw SearchFailure("\(service) is already running; `hape restart \(service)` starts it again")
    }
    try reread(folder, paths, &report)
    if state.runs(service) { try stop(service) }
    var next = state
    next.layout.assignAddresses(configuration, forgettingOld: !next.runs("havenask"))
    var started = next.runs("swift") ? [] : [SearchNode.Kind.swiftAdmin, .broker]
    if service == "havenask" { started += [.havenaskAdmin, .buildAdmin] }
    for kind in started {
      next.layout.add(kind, configuration)
      let address = next.layout.address(of: configuration.machines(kind.service + ".adminIpList")[0])
      zookeeperPaths[kind.service] =
        "zfs://\(address):2181/havenask/\(configuration.serviceName(kind.service))/appmaster"
    }
    if service == "havenask" {
      do { try startHavenask(&next, paths) } catch {
        try stop(service, of: &next)
        throw error
      }
    }
    state = next
    report.errors += next.damagedTables.values.sorted().map { "warning: " + $0 }
    report.output.append("\(service) is running")
    let addresses = service == "havenask" ? next.layout.nodes.compactMap(httpAddress) : []
    report.output += addresses.map { "a qrs answers at \($0)" }
  }

  private func startHavenask(_ next: inout SearchClusterState, _ paths: SearchPaths) throws {
    for name in try store.tableNames() {
      do { next.tables[name] = try loadTable(name, paths) } catch {
        let reason = "cannot load the table \(name.cited): \(error); `hape delete table` with -c removes it"
        guard ErrorCause.of(error) == .corruption else { throw SearchFailure(reason) }
        next.damagedTables[name] = reason
      }
    }
    next.layout.setRoles(next.tables.values.map(\.shards.count).max() ?? 0, configuration)
    for replica in 0..<configuration.replicaCount("qrs") {
      next.layout.add(.qrs, replica: replica, configuration)
      let index = next.layout.nodes.count - 1
      next.layout.nodes[index] = try withOpenPort(next.layout.nodes[index], next.layout)
    }
  }

  private func stop(_ service: String) throws {
    var next = state
    defer { state = next }
    try stop(service, of: &next)
  }

  private func stop(_ service: String, of next: inout SearchClusterState) throws {
    next.layout.removeNodes { ($0.kind.service == "swift") == (service == "swift") }
    guard service == "havenask" else { return }
    for replica in ports.keys { ports.removeValue(forKey: replica)?.close() }
    for table in next.tables.values { table.close() }
    next.tables = [:]
    next.damagedTables = [:]
    next.layout.setRoles(0, configuration)
    try store.closeTopics()
  }

  private func delete(_ subject: String, _ report: inout HapeReport) throws {
    if subject == "swift", let table = try store.tableNames().first {
      throw SearchFailure("the rows of tables such as \(table.cited) are in swift; try `hape delete havenask` first")
    }
    if subject != "swift" {
      // The topics are about to go, so it does not matter whether their last sync has worked.
      try? stop("havenask")
      try store.removeTables()
    }
    if subject != "havenask" {
      try stop("swift")
      try store.removeTopics()
      report.errors += try store.foreignTopicNames().map {
        "warning: the topic \($0.cited) stays below data_root_path, because it does not belong to this store"
      }
    }
    report.output.append(subject == "all" ? "all services are deleted" : "\(subject) is deleted")
  }

  // MARK: Containers

  func containerName(_ node: SearchNode) -> String {
    "havenask_container_\(configuration.serviceName(node.kind.service))_\(node.role)_\(node.replica)"
  }

  /// Linux has all of 127.0.0.0/8. Other systems have one loopback address, where each qrs takes the next port.
  private func endpoint(of node: SearchNode, _ layout: SearchLayout) -> (address: String, port: Int) {
    let port = configuration.qrsPort ?? 45800
    #if os(Linux)
      return (layout.address(of: node.machine), node.port ?? port)
    #else
      return ("127.0.0.1", node.port ?? (port == 0 ? 0 : port + node.replica))
    #endif
  }

  func httpAddress(of node: SearchNode) -> String? {
    node.port.map { "http://\(endpoint(of: node, state.layout).address):\($0)" }
  }

  private func withOpenPort(_ node: SearchNode, _ layout: SearchLayout) throws -> SearchNode {
    let open: PortOpener? =
      switch owner {
      case .server(let open): open
      case .caller(let open): configuration.qrsPort == nil || host.isSimulated ? nil : open
      }
    guard node.kind == .qrs, ports[node.replica] == nil, let open else { return node }
    let (address, port) = endpoint(of: node, layout)
    var opened = node
    ports[node.replica] = try open(queries, address, port, configuration.admitsOtherAccounts)
    opened.port = ports[node.replica]?.port
    return opened
  }

  private func changeContainer(_ command: HapeCommand, _ report: inout HapeReport) throws {
    let (address, name, layout) = (command.options["ip"] ?? "", command.options["name"] ?? "", state.layout)
    let found = layout.nodes.firstIndex {
      containerName($0) == name && (layout.address(of: $0.machine) == address || $0.machine == address)
    }
    guard let index = found else {
      throw SearchFailure("no container \(name.cited) at \(address.cited) can be stopped or restarted; see `hape gs`")
    }
    guard command.name == "stop container" else {
      try run(layout.nodes[index], at: index)
      return report.output.append("\(name) is running")
    }
    state.layout.stop(index, now: host.clock.monotonicNanoseconds())
    if layout.nodes[index].kind == .qrs { ports.removeValue(forKey: layout.nodes[index].replica)?.close() }
    report.output.append("\(name) is stopped")
    try replaceStoppedNodes(&report)
  }

  private func run(_ node: SearchNode, at index: Int) throws {
    let opened = try withOpenPort(node, state.layout)
    state.layout.put(opened, at: index, now: host.clock.monotonicNanoseconds())
  }

  private func replaceStoppedNodes(_ report: inout HapeReport) throws {
    for (index, node) in state.layout.nodes.enumerated() where !node.isRunning {
      guard let spare = state.layout.replacement(of: node, configuration) else { continue }
      try run(spare, at: index)
      report.output.append("\(spare.role) has moved from \(node.machine) to \(spare.machine)")
    }
  }

  private func updateCandidates(folder: String, _ paths: SearchPaths, _ report: inout HapeReport) throws {
    try reread(folder, paths, &report)
    state.layout.assignAddresses(configuration)
    try replaceStoppedNodes(&report)
    updateRoles()
    report.output.append("the lists of machines are read")
  }

  /// Makes as many searcher roles as the largest table has shards.
  func updateRoles(adding table: SearchTable? = nil) {
    var next = state
    if let table { next.tables[table.name] = table }
    next.layout.setRoles(next.tables.values.map(\.shards.count).max() ?? 0, configuration)
    state = next
  }
}
