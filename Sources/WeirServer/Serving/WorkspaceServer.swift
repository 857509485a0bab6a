import Synchronization
import Weir
import WeirRuntime

/// Serves one site on the ports of `weir serve`.
package final class WorkspaceServer: Sendable {
  package let site: Site
  package let resources: ServerResources
  private let moduleDirectories: [String]
  /// The sessions that run a request.
  private let running = Mutex<[ObjectIdentifier: RemoteSession]>([:])

  package init(_ site: Site, _ resources: ServerResources, moduleDirectories: [String]) {
    (self.site, self.resources, self.moduleDirectories) = (site, resources, moduleDirectories)
  }

  /// Begins to accept connections.
  package func serve(native: ListeningPort?, rest: ListeningPort?) throws {
    let nativePort = NativePort(self)
    try native?.serve { try nativePort.accept($0) }
    let restPort = RestPort(self)
    try rest?.serveHTTP { RestResponder(restPort, $0, $1) }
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
    return !resources.isStopping
  }

  func noteEnd(of session: RemoteSession) { running.withLock { $0[ObjectIdentifier(session)] = nil } }

  /// Closes the ports, cancels the running requests and closes the connections. The site stays open.
  package func stop() {
    resources.shutDown(within: 1500, grace: 300) {
      for session in running.withLock({ Array($0.values) }) { session.close() }
    }
  }
}
