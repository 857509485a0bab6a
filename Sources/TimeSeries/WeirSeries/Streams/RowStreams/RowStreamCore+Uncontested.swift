import WeirTables

// A stream without an `OutputContest` finds the output of a row from its values. With a composite key, several rows may
// still have one key in the target. When one of them goes, the table gives the last of the others.
extension RowStreamCore {
  /// Which rows of one timestamp may have the same key in the target.
  struct SharedKeys {
    /// The item that gives the second column of the target's key, if it has one.
    let secondItem: Int?
    /// Whether these rows may belong to different tables.
    let spansTables: Bool
    /// Nil unless the partitions follow from tags.
    let partitionTables: PartitionTables?
  }

  private struct TargetKey: Hashable {
    let place: OutputContest.Place
    let second: Scalar
  }

  /// Sets `sharedKeys` for a stream whose first item is the timestamp of the row.
  func findSharedKeys(of target: StreamTarget, keysAreTags: Bool) {
    guard contest == nil else { return }
    let secondItem: Int? = target.store.hasSecondKey ? target.sources[1] : nil
    let columns: [Int] = (keys + (secondItem.map { [items[$0]] } ?? [])).compactMap(\.column)
    let spansTables: Bool = source.family != nil && !columns.contains(source.source.columns.count - 1)
    guard spansTables || source.source.hasSecondKey && !columns.contains(1) else { return }
    sharedKeys = SharedKeys(
      secondItem: secondItem, spansTables: spansTables, partitionTables: keysAreTags ? PartitionTables() : nil)
  }

  /// - Parameter now: in ticks.
  func takeUncontested(_ input: StreamInput, _ now: Int64) throws {
    var removed: [Int: [StreamTarget.RemovedRow]] = [:]
    var vacant: [TargetKey: Word] = [:]
    for case let gone? in [input.deleted, input.replaced] {
      // The output of an expired row is final.
      let live: SeriesSource.Rows = try gone.since(input.expiry)
      defer { formerPartitions.remove(live, of: source) }
      let rows: SeriesSource.Rows = try written(live, by: removalFilter, orMarked: true, now)
      guard rows.count > 0 else { continue }
      let old: OutputRows = try formerOutput(of: rows, now)
      for row in old.indices {
        removed[old.partitions[row], default: []].append(
          StreamTarget.RemovedRow(time: old.place(row).time, values: old.columns.map { Scalar($0, at: row) }))
        if sharedKeys != nil { vacant[targetKey(row, of: old)] = rows.tables[row] }
      }
    }
    // The old rows go even if the new ones cannot be computed.
    let new = Result<OutputRows?, any Error> {
      guard input.stored.count > 0 else { return nil }
      let rows: SeriesSource.Rows = try filtered(input.stored, now)
      let new: OutputRows = try outputRows(of: rows, now)
      if removalFilter != nil, !source.ledger.formerTags.isEmpty {
        // A row that also fails with the former tags needs no note.
        formerPartitions.receive(try written(input.stored, by: removalFilter, orMarked: false, now), of: source)
      }
      formerPartitions.add(rows, of: source) { partitionKeys[new.partitions[$0]] + source.tags(at: $0, of: rows) }
      for row in vacant.isEmpty ? [] : new.indices { vacant[targetKey(row, of: new)] = nil }
      return new
    }
    var found: OutputRows?
    let search = Result<Void, any Error> { found = try successors(at: vacant, now) }
    try write(removed: removed, successors: found)
    if let rows = try new.get() { try write(rows) }
    try search.get()
  }

  private func targetKey(_ row: Int, of rows: OutputRows) -> TargetKey {
    TargetKey(place: rows.place(row), second: sharedKeys?.secondItem.map { Scalar(rows.columns[$0], at: row) } ?? .null)
  }

  /// The rows that have met a condition with the tags that they had when they came.
  /// - Parameter orMarked: adds the rows that may have had other values then.
  private func written(
    _ rows: SeriesSource.Rows, by condition: VectorExpression?, orMarked: Bool, _ now: Int64
  ) throws -> SeriesSource.Rows {
    guard let condition, rows.count > 0 else { return rows }
    let mask: Vector = try condition.values(try source.withFormerTags(rows).batch(now: now))
    defer { withExtendedLifetime(mask) {} }
    let holds = mask.pointer(Int64.self)
    let noted: [Int: Bool] = formerPartitions.verdicts(among: rows, of: source)
    let keys: [RowLedger.Key] = rows.ledgerKeys(nil)
    var kept: SeriesSource.Rows = rows
    try kept.keep(keys.indices.filter { noted[$0] ?? (holds[$0] == 1 || orMarked && source.ledger.isMarked(keys[$0])) })
    return kept
  }

  /// The output of some rows, with the tags that they had when they came.
  private func formerOutput(of rows: SeriesSource.Rows, _ now: Int64) throws -> OutputRows {
    let late: [Int: [Scalar]] = formerPartitions.noted(among: rows, of: source)
    let tags: [Int: [Scalar]] = late.mapValues { Array($0.dropFirst(keys.count)) }
    var output: OutputRows = try outputRows(of: try source.withFormerTags(rows, late: tags), now)
    for (row, key) in late.sorted(by: { $0.key < $1.key }) {
      output.partitions[row] = number(of: Array(key.prefix(keys.count)))
    }
    return output
  }

  /// The output of the last stored row for each of some keys.
  /// - Parameter vacant: the keys, with the tables of the rows that have left them.
  private func successors(at vacant: [TargetKey: Word], _ now: Int64) throws -> OutputRows? {
    let times: Set<Int64> = Set(vacant.keys.map(\.place.time))
    guard let sharedKeys, !vacant.isEmpty else { return nil }
    let tables: [Int] = try candidateTables(for: vacant, sharedKeys)
    var found: [SeriesSource.Rows] = []
    try forEachBatch(at: times, of: tables) { stored in
      var rows: SeriesSource.Rows = try written(stored, by: filter, orMarked: false, now)
      guard rows.count > 0 else { return }
      let output: OutputRows = try formerOutput(of: rows, now)
      var lastRows: [TargetKey: Int] = [:]
      for row in output.indices {
        if case let key = targetKey(row, of: output), vacant[key] != nil { lastRows[key] = row }
      }
      try rows.keep(lastRows.values.sorted())
      if rows.count > 0 { found.append(rows) }
    }
    return try SeriesSource.Rows.joined(found).map { try formerOutput(of: $0, now) }
  }

  /// The ascending ordinals of the tables that may have rows with some keys.
  private func candidateTables(for vacant: [TargetKey: Word], _ shared: SharedKeys) throws -> [Int] {
    var tables: [Int]
    if !shared.spansTables {
      tables = Set(vacant.values).map { Int($0) }.sorted()
    } else if let index = shared.partitionTables, !keys.isEmpty {
      let present: [Int] = try Set(vacant.keys.map(\.place.partition)).flatMap {
        try index.tables(of: partitionKeys[$0], by: keys, in: source.source)
      }
      tables = Set(present + source.ledger.formerTags.keys.map { Int($0) }).sorted()
    } else {
      tables = source.source.ordinals
    }
    // The rows of a table with a queued change of tags would go to a partition that no later step knows.
    var retagged: Set<Int> = []
    for step in source.pendingSteps { if case .retag(let table, _) = step.work { retagged.insert(table.ordinal) } }
    let family: SuperTable? = source.superTable
    tables.removeAll { retagged.contains($0) || family != nil && family?.members[$0] == nil }
    return try source.readable(tables) ?? tables
  }

  /// Up to so many timestamps are read one by one.
  private static let singleTimesMax: Int = 16

  /// Visits the stored rows with some timestamps. Those of one timestamp come together, ordered by table and key.
  private func forEachBatch(at times: Set<Int64>, of tables: [Int], _ body: (SeriesSource.Rows) throws -> Void) throws {
    guard !tables.isEmpty, let first = times.min(), let last = times.max() else { return }
    guard times.count > Self.singleTimesMax else {
      return try times.sorted().forEach { try body(try source.storedRows($0...$0, of: tables)) }
    }
    var batches = TimeBatches(source, from: first, through: last, of: tables)
    while let batch = try batches.next() { try body(try batch.rows.selecting { time, _ in times.contains(time) }) }
  }
}
