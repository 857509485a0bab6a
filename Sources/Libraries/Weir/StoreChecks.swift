import WeirCluster
import WeirHost
import WeirRuntime
import WeirSearch
import WeirSeries
import WeirStorage
import WeirStreams
import WeirWide

/// The checks of all kinds of store, which `weir verify` and backups share.
package enum StoreChecks {
  static let `extension` = LanguageExtension(hooks: [.copyCheck { try checkOfCopy(of: $0) }])

  /// Checks a home, and those of its cluster's nodes.
  /// - Parameter series: checks the time-series databases of one home.
  package static func run(_ check: HomeCheck, series: (HomeCheck) throws -> Void) throws {
    try check.checkFiles { try StreamHub.verifyOffset(in: $0, on: check.disk) }
    try WideCheck.verifyFiles(check)
    try SearchCheck.verifyFiles(check)
    try series(check)
    for node in try ClusterHome(in: check.directory, on: check.disk).verifyFiles(check) {
      try check.checkPart(node) { try run($0, series: series) }
    }
  }

  private static func checkOfCopy(of site: Site) throws -> HomeBackup.Verifier {
    let session = SessionFactory(catalog: LanguageCatalog.functions).makeSession(at: site)
    let checkSegments = try SeriesSite.of(session).checkOfSegments()
    return { check in
      try run(check, series: SeriesSite.verifyLogs)
      try checkSegments(check)
    }
  }
}
