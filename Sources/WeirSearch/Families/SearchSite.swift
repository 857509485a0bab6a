import Synchronization
import WeirHost
import WeirRuntime

/// The clusters that the scripts of a site have started. They end with the site.
package final class SearchSite: SiteService, @unchecked Sendable {
  // Unchecked: `clusters` and `lastFolder` are used under the lock.
  private let lock = RecursiveLock()
  /// The running clusters; the last one was started last.
  private var clusters: [SearchCluster] = []
  private var lastFolder: String?
  /// The service of the last cluster. Queries find it here, so that they do not wait for a command.
  private let current = Mutex<SearchQueryService?>(nil)

  private static let portOpener = Mutex<SearchCluster.PortOpener?>(nil)

  /// Lets the clusters of scripts open ports. Only the command does, because the library has no sockets.
  package static func allowPorts(_ opener: @escaping SearchCluster.PortOpener) { portOpener.withLock { $0 = opener } }

  static func of(_ session: SessionContext) -> SearchSite { session.site.services.service { SearchSite() } }

  func queries() throws -> SearchQueryService {
    guard let service = current.withLock({ $0 }), service.state.withLock({ $0.runs("havenask") }) else {
      throw SearchFailure("havenask does not run in this script; try hape(\"start havenask\")")
    }
    return service
  }

  func perform(_ command: HapeCommand, on site: Site, _ report: inout HapeReport) throws {
    guard command.name != "install" else { throw SearchFailure("a script cannot install; use `weir hape install`") }
    guard !site.settings.isReadOnly || command.name == "validate" else {
      throw SearchFailure("a search cluster writes to the disk, which --read-only forbids")
    }
    let paths = try SearchPaths(disk: site.host.disk, home: site.settings.directory)
    try lock.withLock {
      defer { current.withLock { $0 = clusters.last?.queries } }
      let given = try command.options["config"].map { try paths.identity(of: try paths.resolved($0)) }
      guard let folder = given ?? lastFolder ?? (command.takesDefault ? SearchInstallation.defaultConfiguration : nil)
      else { throw SearchFailure("the script has started no cluster; try hape(\"start havenask\")") }
      guard let cluster = try cluster(in: folder, starts: command.starts, paths, on: site.host) else {
        return try SearchCluster.performStopped(command, folder: folder, paths, on: site.host, &report)
      }
      let outcome = Result { try cluster.perform(command, folder: folder, paths, &report) }
      if !cluster.isRunning {
        clusters.removeAll { $0 === cluster }
        try cluster.close()
      } else if command.starts {
        (clusters, lastFolder) = (clusters.filter { $0 !== cluster } + [cluster], folder)
      }
      try outcome.get()
    }
  }

  private func cluster(in folder: String, starts: Bool, _ paths: SearchPaths, on host: Host) throws -> SearchCluster? {
    if let known = clusters.first(where: { $0.configurationFolder == folder }) { return known }
    let configuration = try SearchConfiguration(folder: folder, paths, isChecked: starts)
    if let known = clusters.first(where: { $0.store.root == configuration.storeRoot }) { return known }
    return starts ? try SearchCluster(configuration, on: host, owner: .caller(Self.portOpener.withLock { $0 })) : nil
  }

  package func checkRemoval(of name: String) {}
  package func settle() {}
  package func finish(isWanted: Bool) -> [ScriptError] { [] }

  package func close() -> [ScriptError] {
    lock.withLock {
      defer { clusters = [] }
      current.withLock { $0 = nil }
      return clusters.compactMap { cluster in
        do { try cluster.close() } catch { return ScriptError(error, at: .none) }
        return nil
      }
    }
  }
}
