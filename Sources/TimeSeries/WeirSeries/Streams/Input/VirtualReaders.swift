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

  /// A virtual table that gets other sources, and the rows from its former ones that a stream has evicted.
  struct Relinking {
    fileprivate let stream: SeriesStream
    fileprivate let table: SeriesTable
    fileprivate let lastTick: Int64
    fileprivate let sourceCount: Int
    fileprivate let rows: SeriesSource.Rows
  }

  private(set) var streams: [SeriesStream] = []
  /// Nil until an effect needs it.
  private var dependents: VirtualDependents?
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
    dependents = nil
  }

  /// Whether a stream needs the changes of a store.
  func reads(_ store: RowStore) -> Bool { !isEmpty && links().stores.contains(ObjectIdentifier(store)) }

  /// Takes note of an effect before it is applied.
  /// - Returns: the argument for `finish`.
  func note(_ effect: SeriesEffect, at site: any StreamSite, now: Int64) -> [Relinking] {
    guard !isEmpty else { return [] }
    if effect.changesSchema || effect.createsTables && known?.lacksSources != false { known = nil }
    // A source that comes back has other rows than the streams have counted.
    if effect.changesSchema { for stream in streams { stream.perform(StreamStep(.missingRows, now: now)) } }
    guard effect.changesSchema || effect.setsOptions else { return [] }
    if dependents == nil { dependents = VirtualDependents(site) }
    let columns = dependents?.columns(relinkedBy: effect, at: site) ?? []
    if case .setOptions(let path, let options) = effect { dependents?.add(options, of: path) }
    if case .alter = effect { dependents = nil }
    var relinkings: [Relinking] = []
    for stream in streams {
      var ordinals: Set<Int> = []
      for column in columns where stream.source.depends(on: column) && ordinals.insert(column.table.ordinal).inserted {
        let (source, table) = (stream.source, column.table)
        stream.catchUp()
        let lastTick = table.lastTick ?? .min
        do {
          let tables = lastTick > .min && stream.mayReadRowsBack ? try source.readable([table.ordinal]) : []
          let rows = try tables == [] ? source.read(RowNumbers()) : source.storedRows(.min ... .max, of: tables)
          let count: Int = table.originTables.count
          relinkings.append(Relinking(stream: stream, table: table, lastTick: lastTick, sourceCount: count, rows: rows))
        } catch {
          stream.handle(IncompleteState(cause: error), now: now)
          site.network.note(stream)
        }
      }
    }
    return relinkings
  }

  /// Tells the streams of the virtual tables that an effect has given other sources.
  func finish(_ relinkings: [Relinking], _ network: StreamNetwork, now: Int64) {
    for one in relinkings {
      var state = one.stream.source.state(of: one.table)
      state.lastTick = max(state.lastTick, one.lastTick)
      guard state.lastTick > .min else { continue }
      let hasNewSource: Bool = one.table.originTables.count >= one.sourceCount
      let step = one.stream.relink(state, rows: one.rows, hasNewSource: hasNewSource, now: now)
      one.stream.pause?.tableSteps.append(step)
      network.note(one.stream)
    }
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
    // The index has gathered dropped links, and costs no more to rebuild than these.
    dependents = nil
    var lacksSources = false
    let all = streams.compactMap { stream -> Links? in
      let site = stream.source.source.database?.site as? any StreamSite
      guard site?.feeds(stream.target.store, stream.source) != true else {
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
        if stream.suspension == nil, let input = try input(of: tables, for: stream, changed, now: now) {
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
    of tables: [Int], for stream: SeriesStream, _ changed: [StoredTable: TableChange], now: Int64
  ) throws -> StreamInput? {
    let snapshot = try SeriesSnapshot(stream.source.source, tables: tables)
    var inputs: [StreamInput] = []
    var counted: Set<RowLedger.Key>?
    for table in tables {
      do {
        inputs += try input(of: table, in: snapshot, for: stream, changed, &counted, now: now).map { [$0] } ?? []
      } catch {
        let kind = ScriptError(error, at: .none).kind
        if kind == .memory || kind == .interrupted || error.isShortage { throw error }
        stream.fail(error)
        // The journal is replayed when a damaged source is back.
        if kind == .io { continue }
        // The rows that come while a source is missing are not counted.
        let source = stream.source
        guard try source.readable([table]) == [], let own = source.table ?? source.family?.members[table] else {
          continue
        }
        stream.relink(source.state(of: own), rows: try source.read(RowNumbers()), hasNewSource: false, now: now)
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
  /// - Parameter counted: caches `SeriesStream.countedMarkedKeys` for one statement.
  private func input(
    of table: Int, in snapshot: SeriesSnapshot, for stream: SeriesStream, _ changed: [StoredTable: TableChange],
    _ counted: inout Set<RowLedger.Key>?, now: Int64
  ) throws -> StreamInput? {
    let used = stream.source.used.union([0])
    guard let inputs = try snapshot.virtual?.inputs(of: table, snapshot.columns, used: used) else { return nil }
    let changes = inputs.map { input in
      input.source.store.flatMap { changed[StoredTable(store: ObjectIdentifier($0), ordinal: input.table)] }
    }
    let unit = snapshot.precision.stored(1)
    let times = Set(changes.flatMap { $0?.times ?? [] }).sorted().map { $0 / unit }
    guard let first = times.first, let last = times.last else { return nil }
    let expiry = stream.expiry(now: now)
    let hasWindows = stream.core.windows != nil || (stream.core as? EventStreamCore)?.plan.layers.isEmpty == false
    let present = try zip(inputs, changes).map { input, change in
      var rows = try input.source.read(input.used, first...last, tables: [input.table])
      try rows.keep(AlignedRows.positions(of: times, in: rows.columns[0].words).filter { $0 >= 0 })
      guard first < expiry, !hasWindows else { return rows }
      // A flush retains hidden rows only for windows.
      let firstLive = input.source.database?.firstTick(now: now) ?? .min
      let shown = input.source.store?.shownExpiredRows[input.table]?.times
      return try rows.selecting { tick, _ in
        tick >= firstLive || shown?.contains(tick * unit) == true || change?.times.contains(tick * unit) == true
      }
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
    var new: SeriesSource.Rows = try aligned(present)
    let earlierTick: Int64 = stream.core.rereadSource?.ledger.earlierTick(of: Word(table)) ?? .min
    if hasWindows, first < expiry, first <= earlierTick {
      // No window retains an expired row from before the stream, so a delete in one source leaves nothing of it.
      var written: Set<Int64> = []
      for (rows, change) in zip(present, changes) {
        for tick in rows.ticks where change?.times.contains(tick * unit) == true { written.insert(tick) }
      }
      new = try new.selecting { tick, table in
        guard tick < expiry, tick <= earlierTick, !written.contains(tick) else { return true }
        if counted == nil { counted = stream.countedMarkedKeys(before: expiry) }
        return counted?.contains(RowLedger.Key(time: tick, table: table)) == true
      }
    }
    let written: Range<Int> = stream.takesWrittenValues ? 1..<stream.source.source.valueCount : 0..<0
    return try difference(from: try aligned(earlier), to: new, used: used, written: written, expiry: expiry)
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

  /// - Parameters:
  ///   - written: the columns that are null in a new row unless the statement has changed them.
  ///   - expiry: an earlier row counts even without a change, because a flush may have removed the old one.
  private func difference(
    from old: SeriesSource.Rows, to new: SeriesSource.Rows, used: Set<Int>, written: Range<Int>, expiry: Int64
  ) throws -> StreamInput? {
    let (oldTimes, newTimes) = (old.columns[0].words, new.columns[0].words)
    let predecessors = AlignedRows.positions(of: newTimes, in: oldTimes)
    let successors = AlignedRows.positions(of: oldTimes, in: newTimes)
    let inserted = newTimes.indices.filter { row in
      predecessors[row] < 0 || newTimes[row] < expiry
        || used.contains { Scalar(new.columns[$0], at: row) != Scalar(old.columns[$0], at: predecessors[row]) }
    }
    let deleted = oldTimes.indices.filter { successors[$0] < 0 }
    guard !inserted.isEmpty || !deleted.isEmpty else { return nil }
    func part(_ rows: SeriesSource.Rows, _ indices: [Int]) throws -> SeriesSource.Rows {
      var part = rows
      try part.keep(indices)
      return part
    }
    let replaced: [Int] = inserted.map { predecessors[$0] }.filter { $0 >= 0 }
    var rows: SeriesSource.Rows = try part(new, inserted)
    for column in written where used.contains(column) && !replaced.isEmpty {
      let changed: [Int] = inserted.map { row in
        guard predecessors[row] >= 0, newTimes[row] >= expiry else { return row }
        return Scalar(new.columns[column], at: row) == Scalar(old.columns[column], at: predecessors[row]) ? -1 : row
      }
      rows.columns[column] = try new.columns[column].gather(changed)
    }
    return StreamInput(
      deleted: deleted.isEmpty ? nil : try part(old, deleted),
      replaced: replaced.isEmpty ? nil : try part(old, replaced), inserted: rows, stored: rows)
  }
}

extension SeriesStream {
  /// Whether its core has evicted rows, or may have when a pause is undone or a backlog is taken in.
  fileprivate var mayReadRowsBack: Bool {
    core.hasEvictedRows || core.rereadSource != nil && (isPaused || !backlog.isEmpty)
  }

  /// A set with the marked keys before a tick whose rows the windows count, or will get from the backlog.
  fileprivate func countedMarkedKeys(before end: Int64) -> Set<RowLedger.Key> {
    var keys: Set<RowLedger.Key> = []
    for step in backlog { if case .input(let input) = step.work { keys.formUnion(input.inserted.ledgerKeys(nil)) } }
    guard let windows = core.windows else {
      core.rereadSource?.ledger.forEachMark { key in
        if key.second == RowLedger.Key.counted { keys.insert(RowLedger.Key(time: key.time, table: key.table)) }
      }
      return keys
    }
    func note(_ entry: UnsafePointer<Word>) { keys.insert(RowLedger.Key(time: entry[0], table: entry[1])) }
    for partition in windows.book.keys.indices {
      windows.book.forEachEntry(in: partition, before: end, note)
      windows.states[partition].keptEntries.forEachEntry(width: windows.book.entryWidth, note)
    }
    return keys
  }
}

extension StreamSource {
  /// Whether a column of a virtual table decides about the rows that the stream reads. See `VirtualSnapshot.inputs`.
  fileprivate func depends(on column: TableColumn) -> Bool {
    guard reads(column.table) else { return false }
    let values = 1..<source.valueCount
    let name = column.table.columns[column.index].name
    return values.contains { source.columns[$0].name == name && (used.contains($0) || used.isDisjoint(with: values)) }
  }

  /// Leaves out the virtual tables that lack a source, and therefore have no rows that could be read back.
  /// - Parameter tables: ascending ordinals of children; nil for all that the stream reads.
  /// - Throws: the error of a source that has rows but cannot give them, as in a damaged database.
  func readable(_ tables: [Int]?) throws -> [Int]? {
    guard store.isVirtual else { return tables }
    let snapshot = try SeriesSnapshot(source, tables: tables)
    return try snapshot.tables.filter { table in
      do {
        return try snapshot.virtual?.inputs(of: table, snapshot.columns, used: used) != nil
      } catch let error as KernelError where [.name, .type, .value].contains(error.kind) { return false }
    }
  }

  /// Whether rows of a store come to the stream, perhaps through virtual tables.
  func takesRows(of other: RowStore) -> Bool {
    store === other || store.isVirtual && tables.contains { $0.originTables.contains { $0.store === other } }
  }
}
