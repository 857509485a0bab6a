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

  /// Checks the files of topics and notifications, and that segments have their journal.
  package static func verifyLogs(_ check: HomeCheck) throws {
    let home = DatabaseHome(check.directory, on: check.disk, isReadOnly: true)
    let folder = directory(in: home.directory)
    guard try home.disk.exists(folder) else { return }
    try TopicLogs.verify(in: home, check)
    try OutboxFile.verify(in: home, check)
    try check.attempt {
      let hasSegments = try home.disk.list(folder).contains { $0.hasSuffix(".segment") }
      guard try !hasSegments || SeriesJournal.exists(in: folder, on: home.disk) else {
        throw KernelError(.io, "the journal of the segments in '\(folder)' is missing")
      }
    }
  }

  /// Returns the check that a later copy of the home has the journal, and the segments that are in use now. It needs no
  /// replay, and so no memory for a second set of tables.
  package func checkOfSegments() throws -> HomeBackup.Verifier {
    try catchUp()
    let (hasJournal, named) = lock.withLock {
      let all = databases.flatMap(\.stores).flatMap(\.segments).map(\.segment.summary)
      return (journal != nil, all.filter { segments.inImage.contains($0.number) })
    }
    return { [self] check in
      let folder = Self.directory(in: check.directory)
      try check.attempt {
        guard hasJournal, try !SeriesJournal.exists(in: folder, on: check.disk) else { return }
        throw KernelError(.io, "the journal in '\(folder)' is missing")
      }
      try check.attempt {
        var start = SeriesJournal.Reading()
        try SeriesJournal.look(in: folder, on: check.disk, &start) { _, _, _ in try Interruption.check() }
      }
      let copy = SegmentDirectory((folder, check.disk), segments.threads)
      for summary in named where !check.checkedFiles.contains(copy.path(summary.number)) {
        try check.attempt {
          do { try copy.file(summary.number, share: summary.share).verify() } catch {
            // A merge or a drop may have removed the segment before the files were copied.
            try catchUp()
            let isNeeded = lock.withLock { segmentNumbers }.contains(summary.number)
            if try isNeeded || check.disk.exists(copy.path(summary.number)) { throw error }
          }
        }
      }
    }
  }

  /// Reads the journal unless this site writes it, so that a backup does not wait for long statements.
  private func catchUp() throws { if lock.withLock({ journal == nil }) { try open() } }

  /// Reads the journal, and every block of the segments that it names.
  /// - Precondition: the site only reads its home.
  package func verifyFiles(_ check: HomeCheck) throws {
    guard let home, try home.disk.exists(directory(home)) else { return }
    try Self.verifyLogs(check)
    var named: [Segment] = []
    try check.attempt {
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
