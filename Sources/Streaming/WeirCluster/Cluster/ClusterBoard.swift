import Synchronization
import WeirRuntime
import WeirTables

/// The clusters that the scripts of a site have made. They end with the site.
final class ClusterBoard: SiteService {
  private let clusters = Mutex<[SimulatedCluster]>([])
  /// In all clusters. A session takes some 50 MB of addresses, and a process may have few of them.
  static let nodesMax = 20
  /// The unread failures of handlers on the nodes of closed clusters.
  private let failures = Mutex<[ScriptError]>([])
  /// A server that runs for months keeps no more of them.
  static let failuresMax = 4096

  static func of(_ session: SessionContext) -> ClusterBoard { session.site.services.service { ClusterBoard() } }

  deinit { closeAll() }

  /// - Throws: `.value` where so many more nodes would be too many.
  func makeRoom(for count: Int) throws {
    let present = clusters.withLock { $0.reduce(0) { $0 + $1.nodes.count } }
    guard present + count <= ClusterBoard.nodesMax else {
      let hint = present > 0 ? ", and \(present) are there: `dropSimCluster` ends those of a cluster" : ""
      throw KernelError.value("there can be \(ClusterBoard.nodesMax) simulated nodes at once\(hint)")
    }
  }

  func add(_ cluster: SimulatedCluster) { clusters.withLock { $0.append(cluster) } }

  func drop(_ cluster: SimulatedCluster) {
    clusters.withLock { $0.removeAll { $0 === cluster } }
    close(cluster)
  }

  private func close(_ cluster: SimulatedCluster) {
    cluster.close()
    let unread = cluster.nodes.flatMap { $0.takeFailures() }
    failures.withLock { $0 += unread.prefix(ClusterBoard.failuresMax - $0.count) }
  }

  private func closeAll() {
    let open = clusters.withLock { clusters in
      defer { clusters = [] }
      return clusters
    }
    for cluster in open { close(cluster) }
  }

  func checkRemoval(of name: String) {}
  func settle() {}

  /// The nodes of a served cluster have their files in the home, and so in its backup.
  func writeQueuedRows() throws {
    for cluster in clusters.withLock({ $0 }) where cluster.service?.home != nil {
      for node in cluster.nodes { try node.life?.site.services.writeQueuedRows() }
    }
  }

  private var sitesOfNodes: [Site] { clusters.withLock { $0 }.flatMap(\.nodes).compactMap { $0.life?.site } }

  func willStop() { for site in sitesOfNodes { site.services.willStop() } }

  func limitToOwedRows() -> [ObjectIdentifier: Int] {
    sitesOfNodes.reduce([:]) { $0.merging($1.services.limitToOwedRows(), uniquingKeysWith: max) }
  }

  func finish(isWanted: Bool) -> [ScriptError] {
    if isWanted { for cluster in clusters.withLock({ $0 }) { cluster.deliverQueuedRows() } }
    closeAll()
    return failures.withLock { exchange(&$0, with: []) }
  }
}
