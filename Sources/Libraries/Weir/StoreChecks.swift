import WeirAdmin
import WeirCluster
import WeirHost
import WeirGraphs
import WeirRuntime
import WeirSearch
import WeirSeries
import WeirStorage
import WeirStreams
import WeirWide

/// The checks of all kinds of store, which `weir verify`, backups and `weir recover` share.
package enum StoreChecks {
  static let `extension` = LanguageExtension(hooks: [.copyCheck { try run($0) }])

  /// Checks a home, and those of its cluster's nodes.
  /// - Parameter series: opens time-series databases, to replay or rescue them.
  package static func run(_ check: HomeCheck, series: SeriesCheck.Opener? = nil) throws {
    try check.checkFiles {
      try StreamHub.verifyOffset(in: $0, on: check.disk)
    } stores: {
      try DefinitionCheck.run(check)
      try JobFolder(in: check.directory, on: check.disk).check(check)
      try GraphFolder(in: check.directory, on: check.disk).check(check)
      try WideCheck.run(check)
      try StreamCheck.run(check)
      try SearchCheck.run(check)
      for node in try ClusterHome(in: check.directory, on: check.disk).verifyFiles(check) {
        try check.checkPart(node) { try run($0, series: series) }
      }
      try SeriesCheck.run(check, open: series)
    }
  }

  /// Adds the objects that the inventory of a home lacks, such as those of earlier releases.
  /// - Precondition: this process has the lock of the home, and runs no statement on it.
  package static func completeInventory(of home: DatabaseHome) throws {
    try home.addUnlistedDatabases()
    try DefinitionCheck.addUnlisted(in: home)
    try JobFolder(in: home.directory, on: home.disk).addUnlisted()
    try WideCheck.addUnlisted(in: home)
    try StreamCheck.addUnlisted(in: home)
    try SeriesCheck.addUnlisted(in: home)
    for node in try ClusterHome(in: home.directory, on: home.disk).addUnlisted() {
      try completeInventory(of: DatabaseHome(node, on: home.disk, isReadOnly: true))
    }
  }
}
