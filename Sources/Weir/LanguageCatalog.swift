import WeirArrow
import WeirBacktest
import WeirBuiltins
import WeirCluster
import WeirEvents
import WeirRuntime
import WeirSearch
import WeirSeries
import WeirStreams
import WeirWide
import WeirWire

/// All built-in functions of the language, from all modules.
package enum LanguageCatalog {
  package static let declarations =
    StandardCatalog.declarations + StreamCatalog.declarations + [streamTopology]
    + SeriesCatalog.declarations + ClusterCatalog.declarations + WideCatalog.declarations
    + SearchCatalog.declarations + WireCatalog.declarations + ParquetCatalog.declarations
    + EventCatalog.declarations + BacktestCatalog.declarations

  package static let functions = FunctionCatalog(
    declarations, unbuilt: StandardCatalog.unbuilt, foreignNames: { StandardCatalog.foreignNames },
    files: { try FileSources.open($0, in: $1) },
    timeSeries: { SeriesSite.of($0) }, wideFeed: { try WideSite.of($1).feed(named: $0) })
}
