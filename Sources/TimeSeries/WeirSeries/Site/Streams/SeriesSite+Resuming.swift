import WeirTables

// `resume stream` gives a suspended stream the rows of its table in batches, in the order of their time. The output for
// the rows before `unwrittenFrom` is in the target, and is discarded. The rest is written.
extension SeriesSite {
  /// Journals the suspension of a stream.
  func recordSuspension(of stream: SeriesStream) {
    guard let reason = stream.suspension else { return }
    tell("the stream `\(stream.name)` is held: \(reason)")
    setShortageAlarm(for: [stream])
    recordApplied(
      [.stream(stream.number, .suspend(reason, unwrittenFrom: stream.unwrittenFrom))] + stream.openTicksEffects)
  }

  /// Journals and reports that a stream has not written something whole.
  func reportLoss(of stream: SeriesStream) {
    guard let loss = stream.target.loss else { return }
    tell("the stream `\(stream.name)` has lost data: \(loss)")
    recordApplied([.stream(stream.number, .target(isOwned: stream.target.isOwned, loss: loss))])
  }

  func reportIgnoredRows(of stream: SeriesStream) {
    if !isRepeating { tell("the stream `\(stream.name)` \(stream.ignoredRowsText)") }
  }

  /// Gives the present row rules to the streams of earlier formats, and journals that.
  func renewRowRules() {
    for stream in network.streams where !isRepeating && stream.hasFormerRowRules {
      let pairs: [Word] = stream.storedTableTicks
      stream.renewRowRules(from: pairs, now: now)
      recordApplied([.stream(stream.number, .renewRowRules(pairs))])
      // The earlier release gave no notice, so the next ignored row does.
      stream.quietIgnoredCount = stream.ignoredRowCount
    }
  }

  /// - Parameter ignoresUntreated: writes nothing for the rows that came while the stream was suspended.
  /// - Throws: `.value` when the stream is suspended again. The next call goes on after the batches that were written.
  func rebuild(_ stream: SeriesStream, ignoresUntreated: Bool) throws {
    guard let database = database(stream.sourceDatabase) else { return }
    try claiming(database, isLong: true) {
      try SeriesSite.whole {
        try network.publish(now: now)
        try admitReaders(to: database) { stream.source.store.rowCount }
        let first = max(0, stream.expiry(now: now))
        let hasExpired = !ignoresUntreated && first > 0 && stream.unwrittenFrom < first
        let readsExpired = stream.rebuildsFromExpiredRows(before: first)
        stream.unwrittenFrom = ignoresUntreated ? .max : max(first, stream.unwrittenFrom)
        if readsExpired, first > 0 { try stream.noteOutdatedTicks() }
        try commit(stream.openTicksEffects + stream.outdatedOutput())
        try feedTable(to: stream, from: readsExpired ? 0 : first, rewrites: !ignoresUntreated)
        if hasExpired {
          stream.target.report("rows expired while the stream was held: windows older than `keep` were not written")
          network.note(stream)
        }
        recordCheckpoint(of: stream)
      }
    }
    guard let reason = stream.suspension else { return }
    try flushIfDue()
    throw KernelError.value("the stream `\(stream.name)` is held again: \(reason)")
  }

  /// - Parameter rewrites: whether the open windows are written again. Their results may be due without a missed row.
  private func feedTable(to stream: SeriesStream, from first: Int64, rewrites: Bool) throws {
    let (now, boundary, last) = (now, stream.unwrittenFrom, stream.source.lastTime ?? -1)
    let (watch, firstBytes) = (StreamWatch(obeysStatement: true), stream.target.store.headBytes)
    stream.beginRebuilding(from: first, now: now)
    defer {
      stream.endRebuilding()
      network.note(stream)
    }
    func forEachBatch(_ first: Int64, _ last: Int64, _ body: (Int64, SeriesSource.Rows) throws -> Void) throws {
      var batches = TimeBatches(stream.source, from: first, through: last)
      while stream.suspension == nil, let batch = try lock.released({ try watch.run { try batches.next() } }) {
        try body(batch.first, batch.rows)
        lock.released { stream.evictClosedWindows() }
      }
    }
    func publish() throws {
      try stream.unprotectJoinedWindows()
      try network.publish(stream, now: now, watch, firstBytes: firstBytes)
    }
    do {
      try forEachBatch(first, min(boundary - 1, last)) { _, rows in
        try lock.released { try watch.run(for: stream.target) { try stream.takeWritten(rows, now: now) } }
      }
      if rewrites { stream.rewriteWindows(reaching: boundary) }
      try forEachBatch(boundary, last) { first, rows in
        stream.unwrittenFrom = first
        try lock.released { try watch.run(for: stream.target) { try stream.takeUnwritten(rows, now: now) } }
        try publish()
      }
      try publish()
    } catch { stream.handle(IncompleteState(cause: error), now: now) }
  }
}

extension SeriesStream {
  /// Lets a rebuild replace the final windows that have grown over later rows, which would otherwise be in no result.
  fileprivate func unprotectJoinedWindows() throws {
    guard let expiry = target.finalBefore, let windows = core.windows, windows.book.findsBoundsInRows,
      !windows.query.program.rule.isCount
    else { return }
    for partition in windows.book.keys.indices {
      guard case let next = windows.book.place(of: expiry, in: partition), next > 0,
        case let window = windows.book.window(next - 1, of: partition), window.end >= expiry
      else { continue }
      let key: [Scalar] = (core as? EventStreamCore)?.groups[partition].key ?? windows.key(partition)
      let open: Int64 = target.openTicks[StreamTarget.groupNumber(key)] ?? .max
      let child: SeriesTable? = core.followsTable ? try target.knownChild(key) : nil
      let deleted: Int64? = child.flatMap { target.openTicks[Int64($0.ordinal)] }
      // The next window may begin at the last timestamp of this one.
      let last: Int64 = window.end - (windows.place(of: window.end, in: partition) == nil ? 0 : 1)
      guard last >= open || target.tick(last) >= deleted ?? .max else { continue }
      target.openTicks[StreamTarget.groupNumber(key)] = min(open, window.start)
    }
  }

  /// The effect that stores `StreamTarget.openTicks`, if a rebuild needs them.
  var openTicksEffects: [SeriesEffect] {
    suspension == nil || target.openTicks.isEmpty ? [] : [.stream(number, .openTicks(target.openTicks))]
  }

  /// The tables of the target with windows from `unwrittenFrom` on, some of which may have lost their rows.
  private var outdatedTables: [SeriesTable] {
    // The table cannot give the windows of dropped tables again.
    guard core.followsTable, unwrittenFrom != .max, !deviations.contains(.droppedTables), source.isAttached,
      target.destination.isAttached
    else { return [] }
    let tables: [SeriesTable] =
      switch target.destination {
      case .family(let family): family.children.filter(target.mayHaveNamed)
      case .table(let table): [table]
      }
    return tables.filter { $0.lastTick ?? .min >= target.tick(unwrittenFrom) }
  }

  /// Adds the first outdated window of each table to `StreamTarget.openTicks`, which outlasts a failed rebuild.
  fileprivate func noteOutdatedTicks() throws {
    for table in outdatedTables {
      guard let last = table.lastTick else { continue }
      let ticks: ClosedRange<Int64> = target.tick(unwrittenFrom)...last
      let first: Int64 = try SeriesSource(table, name: nil).read([0], ticks, tables: nil).earliestTick
      target.openTicks[Int64(table.ordinal)] = min(first, target.openTicks[Int64(table.ordinal)] ?? .max)
    }
  }

  /// The effect that deletes the outdated windows.
  fileprivate func outdatedOutput() -> [SeriesEffect] {
    guard case let tables = outdatedTables, let table = tables.first else { return [] }
    let first = RowKey(time: target.database.precision.stored(target.tick(unwrittenFrom)))
    let ranges: [KeyRange] = tables.map { KeyRange(table: $0.ordinal, first: first, last: RowKey(time: .max)) }
    return [.delete(table.family.map(SeriesPath.init) ?? SeriesPath(table), ranges)]
  }
}
