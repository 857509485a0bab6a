import WeirTables

// The tables of a trigger's partitions: those that are dropped, get other tags, or lose expired rows.
extension EventStreamCore {
  /// The partitions whose output goes with a child of the trigger's table.
  func keysToDrop(with table: SeriesTable) throws -> [[Scalar]] {
    guard plan.options.dropsOutput, plan.source.reads(table) else { return [] }
    let key = try plan.keys(of: [plan.source.state(of: table)])[0]
    return number(of: key).map { [key] + groups[$0].formerKeys } ?? []
  }

  /// A partition ends with its last table, so that a new table with the same name or tags starts afresh.
  func forget(_ tables: [TableState], now: Int64) throws {
    let (named, dropped) = (tables.filter { !$0.name.isEmpty }, Set(tables.map { Word($0.ordinal) }))
    let keys = try plan.keys(of: named)
    for (key, table) in zip(keys, named) { try removeGroupIfEmpty(key, after: table) }
    var changed = Set(keys).compactMap(number(of:))
    if named.count < tables.count {
      // An earlier release has kept the partitions of dropped tables, and those of former tags.
      for key in groups.map(\.key) where !key.isEmpty {
        if try plan.tables(of: key).isEmpty, let number = number(of: key) { removeGroup(number) }
      }
      changed = Array(groups.indices)
    }
    for number in changed { try forgetRows(of: dropped, in: number, now: now) }
    plan.source.ledger.forget(dropped)
  }

  private func removeGroupIfEmpty(_ key: [Scalar], after table: TableState) throws {
    guard !key.isEmpty, let number = number(of: key) else { return }
    let others = plan.isPartedByTable ? [] : try plan.tables(of: key)
    if !others.contains(where: { $0 < table.memberCount && $0 != table.ordinal }) { removeGroup(number) }
  }

  private func forgetRows(of tables: Set<Word>, in number: Int, now: Int64) throws {
    try withWindows(of: number) { try $0.forgetRows(of: tables.contains, now: now) }
    groups[number].nested?.forgetLayers()
  }

  /// The open windows of a table go on under its new tags. Closed ones stay as they were written.
  func retag(_ table: TableState, to tags: [Scalar], now: Int64) throws {
    let (source, ledger) = (plan.source, plan.source.ledger)
    let retagged = TableState(
      ordinal: table.ordinal, name: table.name, tags: tags, lastTick: table.lastTick, memberCount: table.memberCount)
    let keys = try plan.keys(of: [table, retagged])
    guard keys[0] == keys[1] || plan.isPartedByTable else { return try move(retagged, from: keys[0], now: now) }
    if keys[0] != keys[1], let stale = number(of: keys[1]) { removeGroup(stale) }
    guard let number = number(of: keys[0]) else { return }
    if keys[0] != keys[1] { renameGroup(number, to: keys[1]) }
    let changed = source.tagColumns.enumerated().filter { table.tags[$0.offset] != tags[$0.offset] }.map(\.element)
    guard !plan.windowColumns.isDisjoint(with: changed) else { return }
    groups[number].nested?.forgetLayers()
    ledger.add(RowLedger.FormerTags(lastTick: table.lastTick, values: table.tags), of: table.ordinal)
  }

  /// Takes a table out of a partition that may have others, and gives its new partition the rows of open windows.
  private func move(_ table: TableState, from key: [Scalar], now: Int64) throws {
    let (source, ledger) = (plan.source, plan.source.ledger)
    let earlierTick = ledger.earlierTick(of: Word(table.ordinal))
    var first = Int64.max
    // A flush retains no expired rows for the sake of a filter that they did not pass.
    let firstFiltered = plan.filter == nil || windows == nil ? .min : ledger.expiry
    // The times of the rows that count although they have expired, or are among those from before the stream.
    var counted: Set<Int64> = []
    if let number = number(of: key) {
      first = withWindows(of: number, \.firstOpenTick) ?? groups[number].nested?.firstOpenTick ?? .max
      let end = max(earlierTick + 1, firstFiltered)
      windows?.book.forEachEntry(in: number, before: end) { entry in
        if entry[1] == table.ordinal, entry[0] < end { counted.insert(entry[0]) }
      }
      try forgetRows(of: [Word(table.ordinal)], in: number, now: now)
      try removeGroupIfEmpty(key, after: table)
    }
    first = max(first, counted.min() ?? max(earlierTick + 1, firstFiltered))
    ledger.forget([Word(table.ordinal)])
    ledger.markEarlier(through: min(table.lastTick, first - 1), of: table.ordinal)
    let batches =
      first > table.lastTick ? [] : try source.rowsBeforePendingSteps(first...table.lastTick, of: [table.ordinal])
    let own = try batches.map { batch in
      try batch.selecting { time, ordinal in
        ordinal == table.ordinal && (time > earlierTick && time >= firstFiltered || counted.contains(time))
          && !ledger.isUntreated(RowLedger.Key(time: time, table: ordinal))
      }
    }
    guard var rows = try SeriesSource.Rows.joined(own), rows.count > 0 else { return }
    for (index, value) in zip(source.tagColumns, table.tags) where rows.columns[index].count == rows.count {
      rows.columns[index] = try Vector.repeating(value, source.source.columns[index].type.form, count: rows.count)
    }
    var input = StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows)
    input.expiry = ledger.expiry
    // The table has these rows, but the new partition has not taken them. As a pending input they may go in parts.
    let steps: ArraySlice<StreamStep> = source.pendingSteps
    source.pendingSteps = [StreamStep(.input(input), now: now)] + steps.dropFirst()
    defer { source.pendingSteps = steps }
    try take(input, now: now)
  }

  func relink(_ table: TableState, from rows: SeriesSource.Rows, now: Int64) throws {
    guard let number = number(of: try plan.keys(of: [table])[0]) else { return }
    groups[number].nested?.forgetLayers()
    try withWindows(of: number) { try $0.relink(table, from: try rows.since(plan.firstTick), now: now) }
  }

  func releaseFinalRows(around table: TableState, besides done: inout Set<Int>, now: Int64) throws {
    guard !plan.isPartedByTable, let number = number(of: try plan.keys(of: [table])[0]), done.insert(number).inserted
    else { return }
    try withWindows(of: number) { windows in
      if windows.remembersFinalEnds { try windows.rememberFinalEnds(in: [number], now: now) }
      if windows.readsFinalNeighbours { try windows.releaseFinalRows(in: [number], now: now) }
    }
  }

  func expireRows(before tick: Int64, retaining retained: inout RetainedTimes, now: Int64) throws {
    for (number, group) in groups.enumerated() {
      let needed =
        try withWindows(of: number) { try $0.raiseFloors(before: tick, now: now).map(\.ticks) }
        ?? group.nested?.neededTicks(before: tick) ?? []
      for ticks in needed { retained.add(ticks, of: try plan.tables(of: group.key), plan.clock.precision) }
    }
  }
}
