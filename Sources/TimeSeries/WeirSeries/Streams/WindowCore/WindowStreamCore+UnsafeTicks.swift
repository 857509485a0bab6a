import WeirTables

/// The evicted times that an input changes.
struct UnsafeTicks {
  /// By partition: the earliest time that needs an earlier anchor.
  var earliest: [Int: Int64] = [:]
  /// By partition: the earliest time of a row that only marks its windows. See `WindowStreamCore.defersLateRows`.
  var deferred: [Int: Int64] = [:]
  /// The partitions whose anchor may lose its rows without a new one.
  var doubted: Set<Int> = []

  fileprivate mutating func note(_ time: Int64, in partition: Int) {
    earliest[partition] = min(earliest[partition] ?? .max, time)
  }
}

extension WindowStreamCore {
  /// Finds the partitions whose evicted windows the present part of an input changes.
  /// - Parameter deletesSilently: whether deleted rows cause no output. Evicted ones then need no window.
  func unsafeTicks(of input: StreamInput, deletesSilently: Bool, now: Int64) throws -> UnsafeTicks {
    var found: UnsafeTicks = UnsafeTicks()
    guard let limit = threshold else { return found }
    let tick = clock.precision.ticks(ofNanoseconds: now)
    let isDeferring: Bool = defersLateRows && input.onlyAddsRows && Shortcut.pruning.isOn
    let earlierEnd: Int64 = options.ignoresExpired ? .min : stored?.endOfEarlierWindows ?? .min
    let recalling = historyEnd == nil ? nil : stored
    let isSilent = deletesSilently && book.removesUnread(expiry: ledger.expiry)
    var spreadKeys: [RowLedger.Key] = []
    for (kind, batch) in [input.deleted, input.replaced, input.inserted].enumerated() {
      let (isDeleted, isRemoved) = (kind == 0, kind < 2)
      func firstChanged(_ time: Int64) -> Int64 {
        isRemoved ? time : recalling?.firstRecalledTick(byRowAt: time) ?? time
      }
      guard let batch, firstChanged(batch.earliestTick) < safeTick else { continue }
      let isRegular = !isRemoved || batch.earliestTick > max(ledger.lastMarkedTick, ledger.lastRetaggedTick)
      let rows = isRegular ? try filtered(batch, tick) : batch
      let spread: Set<Word> = isRemoved ? searchedTables(of: batch, isDeleted: isDeleted) : []
      let present: [Int] = try knownPartitions(of: rows, now: now)
      let counted: [Int] = spread.isEmpty ? present : try countedPartitions(of: rows, now: now)
      for (row, key) in rows.ledgerKeys(query.encoder).enumerated() {
        let (time, partition) = (firstChanged(key.time), counted[row])
        let isIgnored = options.ignoresExpired && !isDeleted && time < limit && mayExpire(key.time, of: key.table)
        if isIgnored, book.ignoresRow(at: time, in: present[row], states[present[row]].horizon, limit) { continue }
        if spread.contains(key.table) {
          spreadKeys.append(key)
          // `StoredIntervals` counts the rows from before the stream under their present tags.
          if recomputesWindows, isUnsafe(time, in: present[row]) { found.note(time, in: present[row]) }
        }
        guard let horizon = states[partition].horizon, time < horizon.safeTick,
          progress?.isDue(key.time, in: partition) != false
        else { continue }
        if isDeferring, !isIgnored, defers(key, in: partition, earlierEnd: earlierEnd) {
          found.deferred[partition] = min(found.deferred[partition] ?? .max, time)
        } else if isDeleted, isSilent, time < horizon.firstTick, !ledger.isMarked(key) {
          found.doubted.insert(partition)
        } else {
          found.note(time, in: partition)
        }
      }
    }
    if !spreadKeys.isEmpty { try noteVersions(of: spreadKeys, in: &found) }
    return found
  }

  /// The tables of the removed rows that the book looks for in other partitions than those of their values.
  func searchedTables(of removed: SeriesSource.Rows, isDeleted: Bool) -> Set<Word> {
    selected != nil || !isDeleted && options.ignoresUpdates ? [] : spreadTables(of: removed)
  }

  private func isUnsafe(_ time: Int64, in partition: Int) -> Bool {
    time < states[partition].horizon?.safeTick ?? .min && progress?.isDue(time, in: partition) != false
  }

  /// Notes the partitions that may have counted other versions of some rows. Such a version is a kept entry, or is in
  /// the book, where it matters if it lies in the anchor.
  private func noteVersions(of keys: [RowLedger.Key], in found: inout UnsafeTicks) throws {
    let marked: Set<RowLedger.Key> = Set(keys.filter(ledger.isMarked))
    var times: [Int64] = keys.map(\.time)
    try times.sortDistinct()
    for (partition, horizon) in horizons {
      let first: Int64 = max(horizon.firstTick, progress?.takenEnds[partition] ?? .min)
      if let time = times[times.partitionPoint(where: { $0 < first })...].first, isUnsafe(time, in: partition) {
        found.note(time, in: partition)
      }
      guard !marked.isEmpty else { continue }
      states[partition].keptEntries.forEachEntry(width: book.entryWidth) { entry in
        let key: RowLedger.Key = RowLedger.Key(time: entry[0], table: entry[1], second: entry[2])
        guard key.time >= times[0], key.time <= times[times.count - 1], marked.contains(key) else { return }
        if isUnsafe(key.time, in: partition) { found.note(key.time, in: partition) }
      }
    }
  }
}
