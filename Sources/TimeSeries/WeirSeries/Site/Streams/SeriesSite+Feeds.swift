import WeirHost
import WeirTables

extension SeriesSite {
  func endFeedsOfDroppedTables() {
    network.endFeeds(at: site) { feed in
      feed.source.isAttached ? nil : "the table `\(feed.source.database).\(feed.source.name)` was dropped"
    }
  }

  /// The stream table that follows a table; made when it is first asked for.
  func feedTable(_ source: SeriesSource, hasRemoved: Bool, _ zone: TimeZone?) throws -> Table {
    let wanted = try StreamSource(source, used: [])
    if let known = network.feeds.first(where: {
      $0.topic == nil && $0.serves(hasRemoved: hasRemoved, zone) && $0.source.store === wanted.store
        && $0.source.table === wanted.table
    }) {
      return known.table
    }
    let feed = try SeriesFeed(source, hasRemoved: hasRemoved, zone, at: site)
    try network.add(feed, now: now)
    return feed.table
  }
}
