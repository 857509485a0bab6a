import WeirStorage

/// The services that a stream needs from its site when it is opened, or when a schema changes. `SeriesSite` implements
/// and documents them. Rows and output reach the site through the closures of `StreamNetwork`.
protocol StreamSite: QuerySite {
  var home: DatabaseHome? { get }
  var network: StreamNetwork { get }
  var listedDatabases: [SeriesDatabase] { get }

  func found(_ path: SeriesPath) -> SeriesMember?
  func feeds(_ store: RowStore, _ source: StreamSource) -> Bool
  func tell(_ text: String)
}
