import WeirBuiltins
import WeirHost
import WeirRuntime
import WeirTables

extension ServedSite {
  /// The kind of node, as `getNodeType` and `getClusterPerf` number it.
  var mode: Int { isController ? 2 : 0 }
}

// The nodes of `weir serve --cluster`, among which clients choose.
extension ServerReport {
  /// The table of `getClusterPerf`. The nodes share one process, so all rows have its memory.
  /// - Precondition: there is a site.
  func table(of sites: [ServedSite]) throws -> Table {
    let columns = try Self.nodeColumns.map { name in
      let column = try Vector.empty(measure(name, of: sites[0]).elementType, capacity: sites.count)
      for site in sites { try column.append(measure(name, of: site)) }
      return column
    }
    return try Table(names: Self.nodeColumns, columns: columns)
  }

  /// The Java client casts several of these columns to their exact types, and takes no null.
  private func measure(_ name: String, of site: ServedSite) -> Cell {
    switch name {
    case "name": .string(site.alias)
    case "host", "publicName": .string(site.host)
    case "port": .int(site.port)
    case "site": .string(site.address)
    case "mode": .int(site.mode)
    case "state": .int(site.isRunning ? 1 : 0)
    case "maxConnections": .int(min(site.connectionsMax, Int(Int32.max)))
    case "connectionNum": .int(site.connectionCount)
    case "maxMemSize": .double(Double(min(MemoryLimit.bytes, Self.machineBytes)) / 1_073_741_824)
    case "avgLoad": .double(0)
    case "isLeader": .bool(site.isController)
    case "runningJobs", "queuedJobs": .null(.int)
    default: measure(name)
    }
  }

  private static let machineBytes = SystemMemory.freeBytes

  /// `host:port` of each running node; of this process outside of a served cluster.
  func liveAddresses(_ includesController: Bool) -> [String] {
    let sites = session.servedSites
    guard !sites.isEmpty else { return ["\(measure("host").text):\(measure("port").text)"] }
    return sites.filter { $0.isRunning && (includesController || !$0.isController) }.map { "\($0.host):\($0.port)" }
  }
}
