import WeirTables

// The *row rules* say which rows and values a windowed stream of the 3.3 syntax counts under `ignore expired 1` and
// `ignore update 1`. A stream of an earlier format replays its journal under its former rules. A record of the journal
// then gives it the present ones, for the statements that follow.
extension SeriesStream {
  /// Whether the stream has one of the two options, and waits for `StreamCommand.renewRowRules`.
  var hasFormerRowRules: Bool {
    guard !hasPresentRowRules, core is WindowStreamCore, options.trigger != .forceWindowClose else { return false }
    return options.ignoresExpired || options.ignoresUpdates
  }

  /// Whether an input has the values that its statement has written, instead of the stored rows.
  var takesWrittenValues: Bool { hasPresentRowRules && options.ignoresUpdates }

  /// Gives the present rules to a stream that has had no input.
  func beginWithPresentRowRules() {
    guard hasFormerRowRules else { return }
    hasPresentRowRules = true
    core.windows?.keepTableTicks(from: [])
  }

  /// The time of the last stored row of each table, as `TableTicks.pairs`.
  var storedTableTicks: [Word] {
    source.tables.flatMap { table -> [Word] in table.lastTick.map { [Word(table.ordinal), $0] } ?? [] }
  }

  /// Applies `StreamCommand.renewRowRules`.
  func renewRowRules(from pairs: [Word], now: Int64) {
    hasPresentRowRules = true
    let step = StreamStep(.tableTicks(pairs), now: now)
    pause?.tableSteps.append(step)
    // The steps of a backlog may call script code, which must not run while the home is opened.
    if backlog.isEmpty { perform(step) } else { backlog.append(step) }
  }

  /// The number of rows that a windowed stream of the 3.3 syntax has left out because they came too late.
  var ignoredRowCount: Int {
    guard let windows = core.windows, windows === core else { return 0 }
    return windows.agenda.lateRows.count
  }

  /// The text of the notice about these rows.
  var ignoredRowsText: String { "has ignored late rows, which `lateRows(\"\(name)\")` lists" }
}

extension StreamSource {
  /// The rows of a change as its statement has written them: the last one of each key, with null in the columns that
  /// the statement has not named for that key.
  /// - Parameter rows: the numbers of these last rows, and `stored` their values.
  func written(_ rows: RowNumbers, by change: StreamChange, _ stored: SeriesSource.Rows) throws -> SeriesSource.Rows {
    guard !change.omissions.isEmpty else { return stored }
    let missingByRow: [Set<Int>] = change.omittedColumns(of: rows.map { $0 }, in: store)
    var written: SeriesSource.Rows = stored
    for (index, column) in source.findColumns().enumerated() where used.contains(index) {
      guard case .stored(let place, _) = column, missingByRow.contains(where: { $0.contains(place) }) else { continue }
      let kept: [Int] = missingByRow.indices.map { missingByRow[$0].contains(place) ? -1 : $0 }
      written.columns[index] = try stored.columns[index].gather(kept)
    }
    return written
  }
}

extension StreamChange {
  /// The columns that the statement has not named, for each of some rows that are the last ones of their keys.
  func omittedColumns(of rows: [Int], in store: RowStore) -> [Set<Int>] {
    func omitted(_ row: Int) -> Set<Int> {
      let next: Int = omissions.partitionPoint(where: { $0.rows.lowerBound <= row })
      return next > 0 && omissions[next - 1].rows.contains(row) ? omissions[next - 1].columns : []
    }
    // A column is missing only if all rows of the statement with that key lack it.
    var missing: [Int: Set<Int>] = [:]
    for row in replaced where row >= inserted[0] {
      guard let last = store.successor(of: row) else { continue }
      missing[last] = (missing[last] ?? omitted(last)).intersection(omitted(row))
    }
    return rows.map { missing[$0] ?? omitted($0) }
  }
}
