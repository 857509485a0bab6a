import NIOCore
import Synchronization
import Weir
import WeirAdmin
import WeirCluster
import WeirGraphs
import WeirRuntime

/// Serves one site on the ports of `weir serve`.
package final class WorkspaceServer: Sendable {
  package let site: Site
  package let resources: ServerResources
  package let moduleDirectories: [String]
  /// The sessions that run a request.
  private let running = Mutex<[ObjectIdentifier: RemoteSession]>([:])
  var requests: RequestRecorder { resources.requests }
  let homeSize = HomeSize()
  private let page = Mutex<ConsolePage?>(nil)
  /// The console of the HTTP port; nil for none.
  package var console: ConsolePage? {
    get { page.withLock { $0 } }
    set { page.withLock { $0 = newValue } }
  }
  private let tlsFailures = Mutex<(count: Int, nextReport: Int64)>((0, .min))

  /// The gate of the node whose site is served; nil for a single server, and for a controller.
  let gate: NodeGate?
  /// The ports of the nodes, on a controller; else nil.
  package let nodePorts: NodePorts?

  package init(
    _ site: Site, _ resources: ServerResources, moduleDirectories: [String], nodePorts: NodePorts? = nil,
    gate: NodeGate? = nil
  ) {
    (self.site, self.resources, self.moduleDirectories) = (site, resources, moduleDirectories)
    self.nodePorts = nodePorts
    self.gate = gate
  }

  /// A server for a node of the cluster that this one controls.
  func server(behind gate: NodeGate) -> WorkspaceServer {
    WorkspaceServer(gate.site, resources, moduleDirectories: moduleDirectories, gate: gate)
  }

  private var storedSessions: SessionFactory {
    let peer = RemotePeer(address: "", port: 0, localAddress: site.address.host, localPort: site.address.port)
    return SessionFactory(catalog: LanguageCatalog.functions, moduleDirectories: moduleDirectories, serving: peer)
  }

  /// Restores the stream graphs and the scheduled jobs of clients, and stores new ones from now on.
  package func resumeScheduledJobs() {
    GraphCatalog.resumeGraphs(at: site, sessions: storedSessions)
    StoredJobs.start(at: site, sessions: storedSessions)
  }

  /// Does the same for a node, without waiting. Its graphs on replicated tables start when it has caught up.
  func resumeStoredWork(behind gate: NodeGate) throws {
    try gate.restore { [self] awaitReplicas in
      let isComplete: Bool = GraphCatalog.resumeGraphs(
        at: site, sessions: storedSessions, cancellation: gate.restoration, awaitReplicas: awaitReplicas)
      if !gate.isClosed { StoredJobs.start(at: site, sessions: storedSessions) }
      return isComplete
    } later: { [self] awaitReplicas in
      GraphCatalog.resumeGraphs(
        at: site, sessions: storedSessions, cancellation: gate.restoration, awaitReplicas: awaitReplicas)
    }
  }

  /// Begins to accept connections.
  package func serve(native: ListeningPort?, rest: ListeningPort?) throws {
    site.users.observe { [weak self] in self?.stopRequestsOfEndedUsers() }
    let nativePort = NativePort(self)
    try native?.serve { [self] channel in
      try encrypt(channel)
      try nativePort.accept(channel)
    }
    try nodePorts?.serve(beside: nativePort)
    let restPort = RestPort(self)
    try rest?.serveHTTP(after: { [self] in try encrypt($0) }, { RestResponder(restPort, $0, $1) })
  }

  func encrypt(_ channel: any Channel) throws {
    guard let tls = resources.tls else { return }
    let client = channel.remoteAddress?.ipAddress ?? "a client"
    try channel.pipeline.syncOperations.addHandler(TLSHandler(server: tls) { [self] in noteTLSFailure($0, of: client) })
  }

  var tlsFailureCount: Int { tlsFailures.withLock { $0.count } }

  /// Reports one failure a second at most, because anybody can cause them.
  private func noteTLSFailure(_ reason: String, of client: String) {
    let now = site.host.clock.monotonicNanoseconds()
    let isDue = tlsFailures.withLock { failures in
      failures.count += 1
      guard now >= failures.nextReport else { return false }
      failures.nextReport = now + 1_000_000_000
      return true
    }
    if isDue { site.settings.notify("weir: TLS with \(client) has failed: \(reason)") }
  }

  /// A session of the user `guest`.
  package func makeSession(for client: ServerClient, output: any OutputSink) -> RemoteSession {
    let factory = SessionFactory(
      catalog: LanguageCatalog.functions, moduleDirectories: moduleDirectories, serving: client.peer)
    return RemoteSession(factory.makeSession(at: site, output: output), client, self)
  }

  /// - Returns: false when the server stops, so that the request must not run.
  func noteBeginning(of session: RemoteSession) -> Bool {
    running.withLock { $0[ObjectIdentifier(session)] = session }
    return !resources.isStopping && gate?.isClosed != true
  }

  func noteEnd(of session: RemoteSession) { running.withLock { $0[ObjectIdentifier(session)] = nil } }

  func stopRequestsOfEndedUsers() {
    for session in running.withLock({ Array($0.values) }) where session.endedUser != nil { session.cancel() }
  }

  /// Closes the ports, cancels the running requests and closes the connections. The site stays open.
  package func stop() {
    nodePorts?.shutDown()
    resources.shutDown(within: 1500, grace: 300, cancel: closeRunningSessions)
  }

  func closeRunningSessions() { for session in running.withLock({ Array($0.values) }) { session.close() } }
}
