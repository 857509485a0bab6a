import WeirArrow
import WeirBacktest
import WeirBuiltins
import WeirCluster
import WeirConnect
import WeirEvents
import WeirRuntime
import WeirSearch
import WeirSeries
import WeirStreams
import WeirWide
import WeirWire

/// All built-in functions of the language, from all modules.
package enum LanguageCatalog {
  package static let declarations = StandardCatalog.declarations + topicsOfOtherModules.flatMap(\.functions)

  /// The declared functions under the headings of the reference.
  package static var topics: [FunctionTopic] { StandardCatalog.topics + topicsOfOtherModules }

  private static var topicsOfOtherModules: [FunctionTopic] {
    [
      FunctionTopic("Streams", StreamCatalog.declarations, [streamTopology]),
      FunctionTopic("Time-series databases", SeriesCatalog.declarations),
      FunctionTopic("Clusters", ClusterCatalog.declarations),
      FunctionTopic("Wide tables", WideCatalog.declarations),
      FunctionTopic("Search", SearchCatalog.declarations),
      FunctionTopic("Servers and clients", WireCatalog.declarations),
      FunctionTopic("Files", ParquetCatalog.declarations + FeatherCatalog.declarations),
      FunctionTopic("Events", EventCatalog.declarations),
      FunctionTopic("Backtests", BacktestCatalog.declarations),
      FunctionTopic("MQTT and HTTP", MQTTCatalog.declarations + HTTPCatalog.declarations),
    ]
  }

  package static let functions = FunctionCatalog(
    declarations, unbuilt: StandardCatalog.unbuilt, foreignNames: { StandardCatalog.foreignNames },
    isUnlisted: { ownNames.contains($0) || undocumentedNames.contains($0) },
    isWeirOnly: { ownNames.contains($0) && !clientNames.contains($0) },
    files: { try FileSources.open($0, in: $1) },
    timeSeries: { SeriesSite.of($0) }, wideFeed: { try WideSite.of($1).feed(named: $0) },
    helpText: { $0.help?.plainText(aliases: $0.aliases) ?? $0.signature })
}
