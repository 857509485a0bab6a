import WeirHost
import WeirRuntime

// The parts of time-series databases that an operator asks for: opening and backups.
extension SeriesSite {
  /// Reads the journal now, and not at the first statement.
  /// - Throws: the error that every statement would get.
  package func open() throws {
    try lock.withLock(on: .all) {
      try openJournal()
      // The `ttl` of earlier tables counts from this start, also if no statement follows.
      guard journal != nil, !lifetimes.isAdopted else { return }
      now = site.host.clock.wallNanoseconds()
      reportingLifetimeFailure(adoptLifetimeRule)
      setLifetimeAlarm()
    }
  }

  /// The database that a URL or a login means: the one with this very name, or else the name in small letters.
  package func databaseName(_ written: String) -> String {
    let small = written.lowercased()
    return small == written || isKnown(written) ? written : small
  }

  /// Records the length of the journal, so that a backup notices a file that was cut. It waits for no long statement.
  package func writeQueuedRows() throws {
    try lock.withLock { if let journal, journal.isComplete, !lock.hasClaims, depth == 0 { try journal.markEnd() } }
  }
}

extension SeriesStream {
  var lagRows: Int {
    var rows = source.store.isNoted ? max(0, source.store.count - source.store.announcedCount) : 0
    if worksWhilePaused { rows += pause?.rows.count ?? 0 }
    for step in backlog { if case .input(let input) = step.work { rows += input.inserted.count } }
    return rows
  }
}
