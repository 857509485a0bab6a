import WeirRuntime
import WeirTables

// Replay reads a segment when a record replaces or deletes its rows. If that file is damaged or missing, only its
// database is refused. The journal keeps the records of that database until the file is back or the database dropped.
extension SeriesSite {
  /// Replays the effects of one record, except those of databases that are refused.
  func applyToReadable(_ effects: [SeriesEffect]) throws {
    let readable = effects.filter { effect in
      if case .dropDatabase = effect { return true }
      return databaseName(of: effect).flatMap(database)?.failure == nil
    }
    var (applied, failed): (Int, SeriesEffect?) = (0, nil)
    do { try apply(readable) { (applied, failed) = ($0, $1) } } catch {
      guard ScriptError(error, at: .none).kind == .io,
        let database = failed.flatMap(databaseName(of:)).flatMap(database)
      else { throw error }
      database.failure = error
      hasRefusedDatabases = true
      for stream in streams { holdIfUnreadable(stream) }
      try applyToReadable(Array(readable[applied...]))
    }
  }

  /// Has the journal replayed again when all segments of a refused database can be opened. That happens once for each
  /// database, because a segment that opens may still be damaged.
  func retryRefusedDatabases() {
    // Subscriptions and running statements refer to the present tables.
    guard depth <= 1, !isRepeating, !lock.hasClaims, network.feeds.isEmpty, journal?.isComplete != false else { return }
    let readable = listedDatabases.filter { database in
      database.failure != nil && !retriedDatabases.contains(database.name)
        && database.stores.flatMap(\.segments).allSatisfy { (try? $0.segment.index()) != nil }
    }
    guard !readable.isEmpty else { return }
    retriedDatabases.formUnion(readable.map(\.name))
    forgetJournal()
  }

  /// The database whose rows or tables an effect reads or changes.
  private func databaseName(of effect: SeriesEffect) -> String? {
    switch effect {
    case .insert(let rows): rows.path.database
    case .createChildren(let path, _), .dropTable(let path), .setTags(let path, _), .delete(let path, _),
      .alter(let path, _), .createTable(let path, _, _, _), .addSegments(let path, _, _):
      path.database
    case .setOptions(let path, _): path.database
    case .addStream(let definition): network.stream(numbered: definition.number)?.sourceDatabase
    default: nil
    }
  }

  /// Holds a stream that reads or writes a database that is refused.
  func holdIfUnreadable(_ stream: SeriesStream) {
    for name in [stream.sourceDatabase, stream.targetDatabase] {
      guard let failure = database(name)?.failure else { continue }
      stream.awaitsResume = true
      stream.fail(failure)
    }
  }

  /// - Throws: the error of a database that is refused. An image would lack its newest rows.
  func requireReadableDatabases() throws { for database in databases { try database.requireReadable() } }
}

extension SeriesDatabase {
  func requireReadable() throws { if let failure { throw failure } }
}
