import WeirTables

/// The statements whose rows wait in a store that has a stream with `SeriesStream.joinsStatements`.
///
///     if waiting.admit(change) { … }
///     let ends = waiting.takeEnds(from: firstRow)
///
/// Such a stream gets the rows together with the ends of their statements, and decides which of these ends matter.
final class WaitingStatements {
  /// For each statement, the number of rows that have waited up to its end.
  private var ends: [Int] = []
  /// By table, the stored time of its latest waiting row, or `Int64.min`. Only streams that ignore late rows need it.
  private var lastTimes: [Int64] = []
  /// The tables that have such a time.
  private var tables: [Int] = []

  /// Each statement may become a step, and a step that reads rows back visits all later steps.
  private static let statementsMax: Int = 1024

  /// Notes a statement that has only added rows, if these may wait.
  /// - Parameter ignoring: returns the streams with `ignore expired 1` that read a table; nil if the store has none.
  ///   A row that one of them may ignore does not wait, so that its statement gets the notice.
  func admit(_ change: SeriesChange, ignoring: ((_ table: Int32) -> [SeriesStream])?) -> Bool {
    let store: RowStore = change.store
    guard ends.count < Self.statementsMax else { return false }
    if let ignoring {
      let column: Vector = store.columns[0]
      defer { withExtendedLifetime(column) {} }
      lastTimes += repeatElement(.min, count: max(0, max(1, store.lines.count) - lastTimes.count))
      let times = column.pointer(Int64.self)
      for row in change.inserted {
        let (time, table): (Int64, Int32) = (times[row], store.isFamily ? store.owners[row] : 0)
        let last: Int64 = lastTimes[Int(table)]
        // A row after one that has waited is later than all that the streams have had from its table.
        guard last > .min ? last <= time : !ignoring(table).contains(where: { $0.mayIgnoreRow(at: time, of: table) })
        else { return false }
        if last == .min { tables.append(Int(table)) }
        lastTimes[Int(table)] = time
      }
    }
    ends.append(store.count - store.announcedCount)
    return true
  }

  /// Ends the wait.
  /// - Parameter first: the number of the first row that has waited.
  /// - Returns: for each statement the number of the row after its last one.
  func takeEnds(from first: Int) -> [Int] {
    for table in tables { lastTimes[table] = .min }
    tables.removeAll(keepingCapacity: true)
    guard !ends.isEmpty else { return [] }
    defer { ends.removeAll(keepingCapacity: true) }
    return ends.map { first + $0 }
  }
}

extension SeriesStream {
  /// Whether it finds by itself which statements of a batch have to be steps of their own. It never changes.
  var joinsStatements: Bool { (core as? WindowStreamCore)?.joinsStatements == true }

  /// - Parameter time: a stored time.
  fileprivate func mayIgnoreRow(at time: Int64, of table: Int32) -> Bool {
    guard options.ignoresExpired, let core = core.windows else { return false }
    // The core does not know the rows of the backlog.
    return !backlog.isEmpty || core.mayExpire(time / source.source.precision.unitsPerTick, of: Word(table))
  }

  /// Takes in the rows of statements that have waited, with the same effect as one statement after the other.
  /// - Parameters:
  ///   - ends: for each of these statements the number of the row after its last one.
  ///   - last: the change of a statement that has followed them.
  func receive(_ waited: RowNumbers, ends: [Int], then last: StreamChange, now: Int64) {
    var inputs: [StreamInput] = []
    if !waited.isEmpty, let all = input(of: StreamChange(inserted: waited), sharing: nil, now: now) {
      // The statements for other children have no rows here.
      var own: [Int] = []
      var index: Int = 0
      for end in ends {
        while index < waited.count, waited[index] < end { index += 1 }
        if index > own.last ?? 0 { own.append(index) }
      }
      do { inputs = try steps(of: all, ends: own, now: now) } catch {
        unwrittenFrom = min(unwrittenFrom, all.earliestTick)
        handle(IncompleteState(cause: error), now: now)
      }
    }
    if !last.isNothing, let own = input(of: last, sharing: nil, now: now) { inputs.append(own) }
    if !inputs.isEmpty { take(inputs, now: now) }
  }

  private func steps(of input: StreamInput, ends: [Int], now: Int64) throws -> [StreamInput] {
    guard ends.count > 1 else { return [input] }
    var needed: [Int] = ends
    // If an expression fails for a row, the step of its statement reports that.
    if backlog.isEmpty, !isHeld, let found = try? core.windows?.stepEnds(in: input.inserted, among: ends, now: now) {
      needed = found
    }
    guard needed.count > 1 else { return [input] }
    var inputs: [StreamInput] = []
    var start: Int = 0
    for end in needed {
      var rows: SeriesSource.Rows = input.inserted
      try rows.keep(Array(start..<end))
      inputs.append(StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows))
      start = end
    }
    return inputs
  }
}
