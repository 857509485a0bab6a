import WeirHost
import WeirRuntime
import WeirStorage

// The parts of time-series databases that an operator asks for: opening and checksums.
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

  /// Reads the journal, and every block of the segments that it names.
  /// - Precondition: the site only reads its home.
  package func verifyFiles(_ check: HomeCheck) throws {
    guard let home, try home.disk.exists(directory(home)) else { return }
    try TopicLogs.verify(in: home, check)
    try OutboxFile.verify(in: home, check)
    var named: [Segment] = []
    try check.attempt {
      let hasSegments = try home.disk.list(directory(home)).contains { $0.hasSuffix(".segment") }
      guard try !hasSegments || SeriesJournal.exists(in: directory(home), on: home.disk) else {
        throw KernelError(.io, "the journal of the segments in '\(directory(home))' is missing")
      }
      try open()
      named = lock.withLock { databases.flatMap(\.stores).flatMap(\.segments).map(\.segment) }
      try lock.withLock { try requireReadableDatabases() }
    }
    for segment in named {
      try check.attempt {
        do { try segment.index().file.verify() } catch {
          // A server may have merged the segment into another one since.
          try open()
          if lock.withLock({ segmentNumbers }).contains(segment.summary.number) { throw error }
        }
      }
    }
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
