import WeirBuiltins
import WeirCluster
import WeirRuntime
import WeirSeries
import WeirStreams
import WeirWide

/// All built-in functions of the language, from all modules.
package enum LanguageCatalog {
  package static let declarations =
    StandardCatalog.declarations + StreamCatalog.declarations
    + SeriesCatalog.declarations + ClusterCatalog.declarations + WideCatalog.declarations

  package static let functions = FunctionCatalog(
    declarations, unbuilt: StandardCatalog.unbuilt, foreignNames: { StandardCatalog.foreignNames },
    timeSeries: { SeriesSite.of($0) }, wideFeed: { try WideSite.of($1).feed(named: $0) })
}
