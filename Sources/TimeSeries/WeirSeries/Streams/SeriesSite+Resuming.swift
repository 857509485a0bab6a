import WeirTables

// `resume stream` gives a suspended stream the rows of its table in batches, in the order of their time. The output for
// the rows before `unwrittenFrom` is in the target, and is discarded. The rest is written.
extension SeriesSite {
  /// Journals the suspension of a stream.
  func recordSuspension(of stream: SeriesStream) {
    guard let reason = stream.suspension else { return }
    tell("the stream `\(stream.name)` is held: \(reason)")
    recordApplied(
      [.stream(stream.number, .suspend(reason, unwrittenFrom: stream.unwrittenFrom))] + stream.openTicksEffects)
  }

  /// Journals and reports that a stream has not written something whole.
  func reportLoss(of stream: SeriesStream) {
    guard let loss = stream.target.loss else { return }
    tell("the stream `\(stream.name)` has lost data: \(loss)")
    recordApplied([.stream(stream.number, .target(isOwned: stream.target.isOwned, loss: loss))])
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
        try commit(stream.outdatedOutput())
        try feedTable(to: stream, from: readsExpired ? 0 : first)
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

  private func feedTable(to stream: SeriesStream, from first: Int64) throws {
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
    do {
      try forEachBatch(first, min(boundary - 1, last)) { _, rows in
        try lock.released { try watch.run(for: stream.target) { try stream.takeWritten(rows, now: now) } }
      }
      if boundary != .max { stream.rewriteWindows(reaching: boundary) }
      try forEachBatch(boundary, last) { first, rows in
        stream.unwrittenFrom = first
        try lock.released { try watch.run(for: stream.target) { try stream.takeUnwritten(rows, now: now) } }
        try network.publish(stream, now: now, watch, firstBytes: firstBytes)
      }
      try network.publish(stream, now: now, watch, firstBytes: firstBytes)
    } catch { stream.handle(IncompleteState(cause: error), now: now) }
  }
}

extension SeriesStream {
  /// Whether flushes retain the expired rows for the rebuild, because they tell where the later windows begin. That
  /// ends when a missed row expires, so a suspended stream cannot make its table grow without a bound.
  func rebuildsFromExpiredRows(before expiry: Int64) -> Bool {
    core.windows?.book.findsBoundsInRows == true && unwrittenFrom >= expiry
  }

  /// Sets `StreamTarget.openTicks` from a core that is about to be dropped, perhaps in the middle of a step.
  func noteOpenTicks() {
    target.openTicks = [:]
    guard let windows = core.windows else { return }
    let events: EventStreamCore? = core as? EventStreamCore
    let count: Int = events.map { min($0.groups.count, windows.timelines.count) } ?? .max
    var ticks: [Int64?] = windows.book.firstOpenTicks { $0 < count ? windows.threshold(in: $0) : nil }
    if !ticks.isEmpty, backlog.isEmpty, unwrittenFrom != .max {
      for window in windows.unwrittenWindows() where window.partition < ticks.count {
        ticks[window.partition] = ticks[window.partition].map { min($0, window.start) }
      }
    }
    for case (let number, let tick?) in ticks.enumerated() {
      target.openTicks[StreamTarget.groupNumber(events?.groups[number].key ?? windows.key(number))] = tick
    }
  }

  /// The effect that stores these ticks, if a rebuild needs them.
  var openTicksEffects: [SeriesEffect] {
    suspension == nil || target.openTicks.isEmpty ? [] : [.stream(number, .openTicks(target.openTicks))]
  }

  /// The effect that deletes the windows from `unwrittenFrom` on, some of which may have lost their rows.
  fileprivate func outdatedOutput() -> [SeriesEffect] {
    // The table cannot give the windows of dropped tables again.
    guard core.followsTable, unwrittenFrom != .max, !deviations.contains(.droppedTables), source.isAttached,
      target.destination.isAttached
    else { return [] }
    let (path, tables): (SeriesPath, [SeriesTable]) =
      switch target.destination {
      case .family(let family): (SeriesPath(family), family.children.filter(target.mayHaveNamed))
      case .table(let table): (table.family.map(SeriesPath.init) ?? SeriesPath(table), [table])
      }
    let first = RowKey(time: target.database.precision.stored(target.tick(unwrittenFrom)))
    let ranges = tables.filter { target.store.lines[$0.ordinal].lastTime >= first.time }.map {
      KeyRange(table: $0.ordinal, first: first, last: RowKey(time: .max))
    }
    return ranges.isEmpty ? [] : [.delete(path, ranges)]
  }
}
