/// The databases of a site, as the store needs them. `SeriesSite` is the only implementation.
protocol StoreSite: AnyObject {
  /// Counts the bytes of all rows that wait for a flush.
  var headMeter: HeadMeter { get }
  var lifetimes: TableLifetimes { get }

  func database(_ name: String) -> SeriesDatabase?
  /// - Throws: `.name` if there is no such database.
  func databaseInUse(_ name: String?) throws -> SeriesDatabase
}
