import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

// Replay reads a segment when a record replaces or deletes its rows. If that file is damaged or missing, only its table
// is refused, with all children of a super table. If a change of definitions needs the file, the database is refused.
// The journal keeps all records until the file is back, or the table or database is dropped.
extension SeriesSite {
  /// Replays the effects of one record, except those of tables and databases that are refused.
  func applyToReadable(_ effects: [SeriesEffect]) throws {
    let readable = hasRefusedDatabases ? effects.compactMap(readablePart) : effects
    var (applied, failed): (Int, SeriesEffect?) = (0, nil)
    do { try apply(readable) { (applied, failed) = ($0, $1) } } catch {
      let cause = ScriptError(error, at: .none)
      guard cause.kind == .io, !cause.isShortage, let failed, let database = databaseName(of: failed).flatMap(database)
      else { throw error }
      let store = if case .dropTable(let path) = failed { found(path)?.store } else { store(changedBy: failed) }
      if let store, store.failure == nil {
        store.failure = KernelError.corruption(cause.text)
      } else {
        database.failure = KernelError.corruption(cause.text)
      }
      hasRefusedDatabases = true
      for stream in streams { holdIfUnreadable(stream) }
      try applyToReadable(Array(readable[applied...]))
    }
  }

  private func readablePart(of effect: SeriesEffect) -> SeriesEffect? {
    guard databaseName(of: effect).flatMap(database)?.failure == nil else { return nil }
    guard store(changedBy: effect)?.failure != nil else { return effect }
    // Later records name the new children.
    guard case .insert(let rows) = effect else { return nil }
    return .createChildren(rows.path, rows.newChildren)
  }

  /// Has the journal replayed again when all segments of a refused database can be opened. That happens once for each
  /// database, because a segment that opens may still be damaged.
  func retryRefusedDatabases() {
    // Subscriptions and running statements refer to the present tables.
    guard depth <= 1, !isRepeating, !lock.hasClaims, network.feeds.isEmpty, journal?.isComplete != false else { return }
    let readable = listedDatabases.filter { database in
      database.firstFailure != nil && !retriedDatabases.contains(database.name)
        && database.stores.flatMap(\.segments).allSatisfy { (try? $0.segment.index()) != nil }
    }
    guard !readable.isEmpty else { return }
    retriedDatabases.formUnion(readable.map(\.name))
    forgetJournal()
  }

  /// The database whose rows or tables an effect reads or changes.
  private func databaseName(of effect: SeriesEffect) -> String? {
    guard case .addStream(let definition) = effect else { return effect.table?.database }
    return network.stream(numbered: definition.number)?.sourceDatabase
  }

  /// The error of a refused table or database that a stream may read or write.
  func damage(under stream: SeriesStream) -> (any Error)? {
    guard hasRefusedDatabases else { return nil }
    let source = database(stream.sourceDatabase)
    // Triggers and virtual tables read further tables.
    let readsOthers = stream.core is EventStreamCore || stream.source.store.isVirtual
    let failures = [
      readsOthers ? source?.firstFailure : source?.failure, stream.source.store.failure,
      database(stream.targetDatabase)?.failure, stream.target.store.failure,
    ]
    return failures.compactMap { $0 }.first
  }

  func holdIfUnreadable(_ stream: SeriesStream) {
    guard let failure = damage(under: stream) else { return }
    stream.awaitsResume = true
    stream.fail(failure)
  }

  /// - Throws: the error of a table or database that is refused. An image would lack its newest rows.
  func requireReadableDatabases() throws {
    for database in databases where hasRefusedDatabases { if let failure = database.firstFailure { throw failure } }
  }
}

extension SeriesDatabase {
  func requireReadable() throws { if let failure { throw failure } }

  /// The error for which the database or one of its tables is refused.
  var firstFailure: (any Error)? { failure ?? stores.first { $0.failure != nil }?.failure }
}
