import WeirAdmin
import WeirArrow
import WeirBacktest
import WeirBrokers
import WeirBuiltins
import WeirCluster
import WeirConnect
import WeirEvents
import WeirGraphs
import WeirPortability
import WeirQueries
import WeirRuntime
import WeirScience
import WeirSearch
import WeirSeries
import WeirStreams
import WeirWide
import WeirWire

/// The language: the core and its extensions.
package enum LanguageCatalog {
  /// The extensions of the library. To add one, add it here.
  private static let extensions: [LanguageExtension] = [
    ScienceCatalog.extension, AdminCatalog.extension, StreamCatalog.extension, SeriesCatalog.extension,
    PortabilityRule.extension, ClusterCatalog.extension, WideCatalog.extension, SearchCatalog.extension,
    WireCatalog.extension, ParquetCatalog.extension, EventCatalog.extension, BacktestCatalog.extension,
    MQTTCatalog.extension, KafkaCatalog.extension, ODBCCatalog.extension, StoreChecks.extension, GraphCatalog.extension,
    Extension(topics: [FunctionTopic("Streams", [streamTopology]).forEveryone]),
    Extension(topics: [FunctionTopic("Files", plugInFunctions).forEveryone]),
  ]

  package static let declarations = StandardCatalog.declarations + extensions.flatMap(\.topics).flatMap(\.functions)

  /// The declared functions under the headings of the reference.
  package static var topics: [FunctionTopic] { StandardCatalog.topics + extensions.flatMap(\.topics) }

  package static let functions = FunctionCatalog(
    declarations, queries: Lowerer.withSQL, unbuilt: StandardCatalog.unbuilt,
    foreignNames: { StandardCatalog.foreignNames },
    isUnlisted: { ownNames.contains($0) || undocumentedNames.contains($0) },
    isWeirOnly: { ownNames.contains($0) },
    hooks: extensions.flatMap(\.hooks),
    helpText: { $0.help?.plainText(aliases: $0.aliases) ?? $0.signature })
}
