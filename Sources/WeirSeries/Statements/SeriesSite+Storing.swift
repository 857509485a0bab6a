import WeirTables

extension SeriesSite {
  /// Stores rows that were checked, as one statement for streams.
  func store(_ parts: [InsertPart]) throws {
    try requireNoCall()
    for part in parts { try part.requireKeys() }
    // Pending output of streams for these tables comes before other rows.
    if network.isOwing, parts.contains(where: { $0.family.map(network.isTarget) ?? false }) {
      try SeriesSite.whole { try network.publish(now: now) }
    }
    try commit(parts.map { .insert(JournalRows($0)) })
    try finishRecord(parts.map(\.database))
    try flushIfDue(parts.map(\.store))
  }
}

extension SeriesSite {
  /// Stores one row that comes behind all others of its table.
  /// - Parameter record: that of the store; nil where its rows take the usual way into the journal.
  /// - Returns: false, with nothing done, for any other row.
  func store(
    row values: UnsafePointer<Cell>, in store: RowStore, of table: Int, _ database: SeriesDatabase,
    _ record: inout SingleRowRecord?
  ) throws -> Bool {
    try requireNoCall()
    guard !network.isTarget(store), !hasHome || (journal?.isWritable == true && record != nil) else { return false }
    guard database.retention.keepMilliseconds == nil || values[0].rawInteger >= database.firstTime(now: now) else {
      return false
    }
    let isAdded = try store.appendRow(values, to: table) { row in
      guard let journal else { return }
      record?.take(store.columns, row: row, table: table, now: now)
      try record?.bytes.withUnsafeBytes { try journal.append($0) }
    }
    guard isAdded else { return false }
    try network.announceRow(of: store, now: now)
    if database.syncDelay != nil { try finishRecord([database]) }
    if journal?.isLong ?? (store.count % 4096 == 0) || now >= nextExpiry { try flushIfDue([store]) }
    return true
  }
}
