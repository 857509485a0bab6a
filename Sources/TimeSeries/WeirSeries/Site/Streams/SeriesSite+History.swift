import WeirHost
import WeirRuntime
import WeirTables

// A new stream takes in a long history as a query reads its tables: from a `DatabaseVersion`, without the lock. Other
// statements and flushes go on, and a `HistoryLoad` collects the changes of the source. The stream takes these in
// further rounds, each on a newer version, until few are left. Only then does it join the network and the journal, so
// a crash or an error before that leaves nothing behind.
extension SeriesSite {
  /// Writers that are as fast as the stream must not keep it from its end.
  private static let historyRoundsMax = 8

  /// Whether the history of a new stream is long, and needs nothing but a version of one database.
  func admitsWriters(duringHistoryOf stream: SeriesStream) -> Bool {
    guard stream.options.fillsHistory, lock.mayUnlock, !isRepeating, !stream.bindings.callsScripts,
      !stream.source.store.isVirtual, let database = stream.source.source.database,
      database.isWorthVersion(rowCount: stream.source.store.rowCount)
    else { return false }
    guard let query = (stream.core as? EventStreamCore)?.plan.query else { return true }
    return query.readsOnly(database.name) && !database.mayReadOthers
  }

  /// Gives a new stream its history. Other statements run meanwhile.
  /// - Returns: the last changes of the source, which the stream has to take next; nil if they are outdated.
  /// - Throws: any error of the core, after which the stream must not be used.
  func loadHistory(of stream: SeriesStream) throws -> HistoryLoad? {
    let (load, original, start) = (try HistoryLoad(for: stream), stream.source.source, now)
    guard let database = original.database else { preconditionFailure("a stream reads a table") }
    defer {
      network.remove(load)
      stream.redirect(to: original)
    }
    for round in 0..<Self.historyRoundsMax {
      guard round == 0 || database.isWorthVersion(rowCount: load.rowCount) else { break }
      let directory = segments
      let (version, steps) = try claiming(database) {
        try SeriesSite.whole {
          if round == 0 { try network.add(load, now: now) }
          try network.announceRows(of: load.source.store, now: now)
        }
        let steps = load.takeSteps()
        return (lock.released { DatabaseVersion(of: database, without: nil, directory) }, steps)
      }
      guard !load.isOutdated, let copy = original.copy(in: version.database) else { return nil }
      stream.redirect(to: copy)
      try lock.unlocked(reading: version) {
        guard round == 0 else { return try stream.take(missed: steps) }
        stream.begin(now: start)
        try stream.takeHistory(now: start)
      }
      try openJournal()
      now = site.host.clock.wallNanoseconds()
      try settleBeforeExpiry()
      // The source may be the target of another stream.
      try SeriesSite.whole { try network.publish(now: now) }
      guard !load.isOutdated, load.source.isAttached else { return nil }
    }
    return load
  }

  /// Journals the state of a stream that has written its output.
  func recordCheckpoint(of stream: SeriesStream) {
    guard stream.suspension == nil, journal != nil else { return }
    let state = lock.released(stream.checkpoint)
    recordApplied([.stream(stream.number, .checkpoint(state, format: SeriesJournal.format))])
  }
}

extension SeriesStream {
  /// Lets the stream read another copy of its table.
  fileprivate func redirect(to table: SeriesSource) {
    for own in [source, core.rereadSource, (core as? RowStreamCore)?.source] { own?.redirect(to: table) }
    (core.windows?.book as? IntervalBook)?.finder.redirect(to: table)
  }

  /// Takes the input that has come during the history.
  /// - Throws: any error of the core, after which the stream must not be used.
  func take(missed steps: [StreamStep]) throws {
    for index in steps.indices {
      try Interruption.check()
      if case .input(let input) = steps[index].work { receivedRowCount += input.inserted.count }
      do { try run(steps[index...], isReplayed: false) } catch { throw (error as? IncompleteState)?.cause ?? error }
    }
  }
}
