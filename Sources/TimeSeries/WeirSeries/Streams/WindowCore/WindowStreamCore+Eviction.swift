import WeirTables

// At a flush, closed windows leave memory in one of two ways: see `StoredIntervals` and `WindowStreamCore+Horizons`.
extension WindowStreamCore {
  var stored: StoredIntervals? { StoredIntervals(self) }

  /// Whether a closed window is computed from the table when it changes.
  var recomputesWindows: Bool { hasIndependentResults && countsRowsAgain }

  /// Whether a row that is added before a horizon only marks its windows, which the next output then computes.
  var defersLateRows: Bool {
    states.hasHorizons && hasIndependentResults && !countsRowsAgain && !agenda.clockRule.isForced
      && !source.store.isVirtual && !isDetached
  }

  /// Whether a new row that is not too late is such a row.
  func defers(_ key: RowLedger.Key, in partition: Int, earlierEnd: Int64) -> Bool {
    key.time >= max(earlierEnd, max(ledger.expiry, states[partition][.floor] ?? .min).clampedSum(reach))
      && !ledger.isMarked(key)
  }

  func addToSummaries(_ rows: SeriesSource.Rows, _ intake: Intake) throws {
    guard let summaries = summaries, rows.earliestTick < summaries.end else { return }
    if intake.ignoresExpired {
      // Closed windows ignore these rows, but may share their slices with open ones.
      if !summaries.book.isTumbling { self.summaries = nil }
      return
    }
    let rows: SeriesSource.Rows = try filtered(rows, intake.now)
    try summaries.book.add(rows, in: try knownPartitions(of: rows, now: 0), at: summaries.covered, now: intake.now)
  }

  func evictClosedWindows() {
    detachedRowCount = 0
    if recomputesWindows, !allowsHorizons { stored?.evictClosedWindows() } else { raiseHorizons() }
    if query.program.pool.removeUnused(besides: forEachWord) { summaries = nil }
    checkInvariants()
  }

  func eraseUnusedValues() { query.program.pool.requireCollection() }

  /// Visits the words of the state that may be numbers of its `TextPool`.
  func forEachWord(_ body: (Word, ValueForm) -> Void) {
    let (inputs, second): ([ValueForm], ValueForm) = (query.program.inputs, query.program.pool.secondKeyForm)
    func visit(_ entry: UnsafePointer<Word>) {
      body(RowStamp(entry).second, second)
      for input in inputs.indices { body(entry[RowStamp.wordCount + input], inputs[input]) }
    }
    let keys: PartitionNumbers.Keys = book.keys
    for partition in keys.indices {
      for (index, key) in query.keys.enumerated() { body(keys[partition, index], key.expression.type.form) }
      guard book.firstTick(in: partition) != nil else { continue }
      book.forEachEntry(in: partition, before: .max, visit)
      guard case .state(let rule) = query.program.rule else { continue }
      book.forEachWindowWord(in: partition) { body($0, inputs[rule.input]) }
    }
    for state in states.all { state.keptEntries.forEachEntry(width: book.entryWidth, visit) }
    for fold in keys.indices.flatMap(book.folds) {
      body(fold.prefix.last.second, second)
      fold.pickedEntries.forEachEntry(width: RowStamp.wordCount + inputs.count, visit)
    }
    // The keys of nested windows have no second column.
    if selected == nil { ledger.forEachMark { body($0.second, second) } }
  }

  /// The rows that belong in the book. The windows of the others are marked as changed.
  func withoutEvicted(_ rows: SeriesSource.Rows, isRemoved: Bool, _ intake: Intake) throws -> SeriesSource.Rows {
    guard evictedBefore != nil || historyEnd != nil || ledger.hasUntreatedRows, recomputesWindows else { return rows }
    return try stored?.withoutEvicted(rows, isRemoved: isRemoved, intake) ?? rows
  }
}
