import WeirRuntime
import WeirTables

/// The streams that read virtual tables.
///
/// A virtual table has no rows whose changes could be announced. When a stored table changes, the rows of the virtual
/// tables at the changed times are aligned as they were and as they are, and streams get the difference.
final class VirtualReaders {
  /// A table in a store.
  private struct StoredTable: Hashable {
    let store: ObjectIdentifier
    let ordinal: Int
  }

  /// The change of one stored table.
  private struct TableChange {
    /// The stored times of the rows that came or went.
    var times: Set<Int64> = []
    /// The row numbers of those that were there before.
    var oldRows: [Int] = []
  }

  /// The stored tables that a stream depends on.
  private struct Links {
    let stream: SeriesStream
    /// The ordinals of the virtual tables that read each.
    var readers: [StoredTable: Set<Int>] = [:]
  }

  private var streams: [SeriesStream] = []
  /// Nil after a change of tables, until it is needed.
  private var known: (links: [Links], stores: Set<ObjectIdentifier>, lacksSources: Bool)?

  var isEmpty: Bool { streams.isEmpty }

  func add(_ stream: SeriesStream) {
    guard stream.source.store.isVirtual else { return }
    streams.append(stream)
    known = nil
  }

  func remove(_ stream: SeriesStream) {
    streams.removeAll { $0 === stream }
    known = nil
  }

  /// Whether a stream needs the changes of a store.
  func reads(_ store: RowStore) -> Bool { !isEmpty && links().stores.contains(ObjectIdentifier(store)) }

  /// Takes note of an effect before it is applied.
  func note(_ effect: SeriesEffect, now: Int64) {
    guard !isEmpty else { return }
    if effect.changesSchema || effect.createsTables && known?.lacksSources != false { known = nil }
    // A source that comes back has other rows than the streams have counted.
    if effect.changesSchema { for stream in streams { stream.perform(StreamStep(.missingRows, now: now)) } }
  }

  /// Takes note of a virtual table that is new or has other sources. Their present rows are not counted.
  func noteOtherSources(of table: SeriesTable, now: Int64) {
    known = nil
    for stream in streams {
      stream.perform(StreamStep(.missingRows, now: now))
      if stream.source.reads(table), table.lastTick != nil { stream.deviations.insert(.earlierRows) }
    }
  }

  private func links() -> (links: [Links], stores: Set<ObjectIdentifier>, lacksSources: Bool) {
    if let known { return known }
    var lacksSources = false
    let all = streams.compactMap { stream -> Links? in
      guard stream.source.source.database?.site?.feeds(stream.target.store, stream.source) != true else {
        stream.fail(KernelError.value("the stream reads what it writes, through a virtual table"))
        return nil
      }
      var links = Links(stream: stream)
      var databases: [String: SeriesDatabase] = [:]
      defer { stream.source.originDatabases = Array(databases.values) }
      for table in stream.source.tables {
        let origins = table.originTables
        if origins.count < table.options.columnSources.count { lacksSources = true }
        for origin in origins {
          let stored = StoredTable(store: ObjectIdentifier(origin.store), ordinal: origin.ordinal)
          links.readers[stored, default: []].insert(table.ordinal)
          databases[origin.database.name] = origin.database
        }
      }
      return links
    }
    let found = (links: all, stores: Set(all.flatMap { $0.readers.keys.map(\.store) }), lacksSources: lacksSources)
    known = found
    return found
  }

  // MARK: Changes

  /// Hands the changes of one statement to the streams.
  /// - Returns: the streams that have got rows, or are suspended.
  func announce(_ changes: [SeriesChange], now: Int64) throws -> [SeriesStream] {
    guard !isEmpty else { return [] }
    let changed = Self.byTable(SeriesChange.joined(changes.filter { reads($0.store) }))
    guard !changed.isEmpty else { return [] }
    var told: [SeriesStream] = []
    for links in links().links where links.stream.source.isAttached {
      let (stream, tables) = (links.stream, Set(changed.keys.flatMap { links.readers[$0] ?? [] }).sorted())
      guard !tables.isEmpty else { continue }
      do {
        if stream.suspension == nil, let input = try input(of: tables, for: stream, changed) {
          stream.take(aligned: input, now: now)
          told.append(stream)
          continue
        }
      } catch {
        if stream.isReplaying, ScriptError(error, at: .none).kind == .memory { throw error }
        stream.handle(IncompleteState(cause: error), now: now)
      }
      guard stream.suspension != nil else { continue }
      // A suspended stream notes only where `resume stream` has to begin.
      if let earliest = changed.filter({ links.readers[$0.key] != nil }).compactMap({ $0.value.times.min() }).min() {
        stream.unwrittenFrom = min(stream.unwrittenFrom, earliest / stream.source.source.precision.stored(Int64(1)))
      }
      told.append(stream)
    }
    return told
  }

  /// The change of some virtual tables; nil where they show the same rows as before.
  /// - Throws: errors for which the stream is suspended. A table that cannot be read only sets its message.
  private func input(
    of tables: [Int], for stream: SeriesStream, _ changed: [StoredTable: TableChange]
  ) throws -> StreamInput? {
    let snapshot = try SeriesSnapshot(stream.source.source, tables: tables)
    var inputs: [StreamInput] = []
    for table in tables {
      do { inputs += try input(of: table, in: snapshot, for: stream, changed).map { [$0] } ?? [] } catch {
        let kind = ScriptError(error, at: .none).kind
        if kind == .memory || kind == .interrupted { throw error }
        stream.fail(error)
      }
    }
    guard let rows = try SeriesSource.Rows.joined(inputs.map(\.inserted)) else { return nil }
    return StreamInput(
      deleted: try SeriesSource.Rows.joined(inputs.compactMap(\.deleted)),
      replaced: try SeriesSource.Rows.joined(inputs.compactMap(\.replaced)), inserted: rows, stored: rows)
  }

  private static func byTable(_ changes: [SeriesChange]) -> [StoredTable: TableChange] {
    var changed: [StoredTable: TableChange] = [:]
    for change in changes {
      let store = change.store
      for row in Array(change.inserted) + change.replaced + change.deleted {
        let table = StoredTable(store: ObjectIdentifier(store), ordinal: store.isFamily ? Int(store.owners[row]) : 0)
        changed[table, default: TableChange()].times.insert(store.key(of: row).time)
        if row < change.inserted.lowerBound { changed[table, default: TableChange()].oldRows.append(row) }
      }
    }
    return changed
  }

  /// The change of one virtual table; nil where it shows the same rows as before.
  private func input(
    of table: Int, in snapshot: SeriesSnapshot, for stream: SeriesStream, _ changed: [StoredTable: TableChange]
  ) throws -> StreamInput? {
    let used = stream.source.used.union([0])
    guard let inputs = try snapshot.virtual?.inputs(of: table, snapshot.columns, used: used) else { return nil }
    let changes = inputs.map { input in
      input.source.store.flatMap { changed[StoredTable(store: ObjectIdentifier($0), ordinal: input.table)] }
    }
    let unit = snapshot.precision.stored(1)
    let times = Set(changes.flatMap { $0?.times ?? [] }).sorted().map { $0 / unit }
    guard let first = times.first, let last = times.last else { return nil }
    let present = try inputs.map { input in
      var rows = try input.source.read(input.used, first...last, tables: [input.table])
      try rows.keep(AlignedRows.positions(of: times, in: rows.columns[0].words).filter { $0 >= 0 })
      return rows
    }
    let earlier = try inputs.indices.map { index in
      try changes[index].map { try rows(before: $0, of: inputs[index], present[index], unit: unit) } ?? present[index]
    }
    func aligned(_ rows: [SeriesSource.Rows]) throws -> SeriesSource.Rows {
      let aligned = try AlignedRows(of: table, in: snapshot, inputs, rows)
      let columns = try snapshot.columns.indices.map {
        try used.contains($0) ? aligned.column($0) : Vector.empty(.long)
      }
      return SeriesSource.Rows(columns: columns, tables: [Word](repeating: Word(table), count: aligned.count))
    }
    return try difference(from: try aligned(earlier), to: try aligned(present), used: used)
  }

  /// The rows that a stored table had before a change, at the times of its `present` rows and of the change.
  private func rows(
    before change: TableChange, of input: VirtualSnapshot.Input, _ present: SeriesSource.Rows, unit: Int64
  ) throws -> SeriesSource.Rows {
    var unchanged = present
    let times = present.columns[0].words
    try unchanged.keep(times.indices.filter { !change.times.contains(times[$0] * unit) })
    guard !change.oldRows.isEmpty else { return unchanged }
    let old = try StreamSource(input.source, used: input.used).read(RowNumbers(change.oldRows))
    var all = try SeriesSource.Rows.joined([old, unchanged]) ?? old
    try all.keep(try SortKernel.order(keys: [SortKey(all.columns[0])]))
    return all
  }

  private func difference(from old: SeriesSource.Rows, to new: SeriesSource.Rows, used: Set<Int>) throws -> StreamInput?
  {
    let (oldTimes, newTimes) = (old.columns[0].words, new.columns[0].words)
    let predecessors = AlignedRows.positions(of: newTimes, in: oldTimes)
    let successors = AlignedRows.positions(of: oldTimes, in: newTimes)
    let inserted = newTimes.indices.filter { row in
      predecessors[row] < 0
        || used.contains { Scalar(new.columns[$0], at: row) != Scalar(old.columns[$0], at: predecessors[row]) }
    }
    let deleted = oldTimes.indices.filter { successors[$0] < 0 }
    guard !inserted.isEmpty || !deleted.isEmpty else { return nil }
    func part(_ rows: SeriesSource.Rows, _ indices: [Int]) throws -> SeriesSource.Rows {
      var part = rows
      try part.keep(indices)
      return part
    }
    let (replaced, rows) = (inserted.map { predecessors[$0] }.filter { $0 >= 0 }, try part(new, inserted))
    return StreamInput(
      deleted: deleted.isEmpty ? nil : try part(old, deleted),
      replaced: replaced.isEmpty ? nil : try part(old, replaced), inserted: rows, stored: rows)
  }
}

extension StreamSource {
  /// Whether rows of a store come to the stream, perhaps through virtual tables.
  func takesRows(of other: RowStore) -> Bool {
    store === other || store.isVirtual && tables.contains { $0.originTables.contains { $0.store === other } }
  }
}
