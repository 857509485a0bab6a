import Synchronization
import WeirHost
import WeirRuntime
import WeirSearch

/// Lets `weir hape` and scripts reach the clusters within `weir serve`. Its port opens with the first cluster.
package final class ServedClusters: SearchDoor {
  private let search: SearchSite
  private let host: Host
  private let door = Mutex<HapeDoor?>(nil)

  /// The sockets for the clusters of scripts.
  package static let network = SearchNetwork(openPort: QrsPort.open) { try HapeRegistration.running($0) }

  /// - Parameter folder: a configuration to start now, with its ports; nil for none.
  /// - Returns: the lines that the start has printed.
  package static func open(at site: Site, starting folder: String?) throws -> [String] {
    let search = SearchSite.of(site)
    search.open(ServedClusters(search, site.host))
    guard let folder else { return [] }
    var report = HapeReport()
    let paths = try search.paths()
    try search.perform(
      try HapeCommand(program: "hape", ["start", "havenask"]),
      folder: try paths.identity(of: try paths.resolved(folder)),
      paths, isServer: true, &report)
    return report.errors + report.output
  }

  private init(_ search: SearchSite, _ host: Host) { (self.search, self.host) = (search, host) }

  package func announce(_ clusters: [SearchCluster]) throws {
    if !clusters.isEmpty, door.withLock({ $0 }) == nil {
      let new = try HapeDoor(try search.paths(), on: host)
      door.withLock { $0 = new }
      try new.serve { [search] command, folder, paths, report in
        do { try search.perform(command, folder: folder, paths, &report) } catch { report.fail(error) }
        return false
      }
    }
    try door.withLock { $0 }?.announce(clusters)
  }

  package func close() throws {
    guard let door = door.withLock({ $0.take() }) else { return }
    defer { door.close() }
    try door.announce([])
  }
}
