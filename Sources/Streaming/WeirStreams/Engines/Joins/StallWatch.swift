import WeirTables

/// Finds a key whose left rows the right input has left far behind, in a join with a queue for each key.
///
///     watch.note(batch.times, input: input)
///     let warning = watch.warning(in: sides, tables, newestRight: newestRight, isFinal: false, hint: hint)
struct StallWatch {
  /// The lag that is far for a key without any right row, and for a key whose right rows have stopped.
  private static let farMinutes: (unseen: Int, seen: Int) = (5, 30)

  /// A minute in units of the times, and at least one unit.
  private let minute: Int64
  /// The last right times that are at least a minute apart. A night or a weekend thus counts as one minute, because
  /// every key waits for its first row of the next day.
  private var marks: [Int64] = []
  private var nextMark: Int64 = .min
  /// The rows that have come since all keys were visited.
  private var unvisitedRowCount: Int = 0
  /// The number of keys at that visit.
  private var keyCount: Int = 0
  /// Whether the right input has passed a mark since then, or a left row has come that is far behind it.
  private var hasNews: Bool = false
  /// The first warning that `look` has found.
  private var found: EngineWarning?

  /// Whether a visit of all keys is worth its time. Small batches share one.
  var isDue: Bool { hasNews && unvisitedRowCount * 16 >= keyCount }

  init(of type: ElementType) {
    minute = type.nanosecondsPerUnit > 0 ? max(60_000_000_000 / type.nanosecondsPerUnit, 1) : 1
  }

  /// Records a batch.
  mutating func note(_ times: [Int64], input: Int) {
    unvisitedRowCount += times.count
    guard input == 1 else {
      let bound: Int64 = nextMark.clampedDifference(minute * Int64(Self.farMinutes.unseen))
      for time in times where time < bound { hasNews = true }
      return
    }
    for time in times where time >= nextMark {
      if marks.count > Self.farMinutes.seen { marks.removeFirst() }
      marks.append(time)
      nextMark = time.clampedSum(minute)
      hasNews = true
    }
  }

  /// Visits the keys between two turns of a call, as `warning` would after the first.
  @inline(never)
  mutating func look(in sides: [JoinSide], _ tables: JoinTables, newestRight: Int64, hint: String) {
    if found == nil { found = find(in: sides, tables, newestRight: newestRight, isFinal: false, hint: hint) }
    hasNews = false
  }

  /// The warning for the stalled key with the most rows, if a visit is due.
  /// - Parameter isFinal: whether no more rows will come.
  mutating func warning(
    in sides: [JoinSide], _ tables: JoinTables, newestRight: Int64, isFinal: Bool, hint: String
  )
    -> EngineWarning?
  {
    found ?? (isFinal || isDue ? find(in: sides, tables, newestRight: newestRight, isFinal: isFinal, hint: hint) : nil)
  }

  @inline(never)
  private mutating func find(
    in sides: [JoinSide], _ tables: JoinTables, newestRight: Int64, isFinal: Bool, hint: String
  )
    -> EngineWarning?
  {
    (unvisitedRowCount, keyCount, hasNews) = (0, sides[0].queues.count, false)
    let unseenBound: Int64 = newestRight.clampedDifference(minute * Int64(Self.farMinutes.unseen))
    var seenBound: Int64 = marks.count > Self.farMinutes.seen ? marks[0] : .min
    if isFinal { seenBound = newestRight.clampedDifference(minute * Int64(Self.farMinutes.seen)) }
    var found: (entry: JoinSide.Entry, count: Int)?
    for (group, queue) in sides[0].queues.enumerated() where queue.indices.count > found?.count ?? 0 {
      let bound: Int64 = sides[1].queues[group].lastTime == nil ? unseenBound : seenBound
      if queue.entries[queue.first].time < bound { found = (queue.entries[queue.first], queue.indices.count) }
    }
    guard let (entry, count) = found else { return nil }
    let left: JoinTables.Side = tables.sides[0]
    let values: [String] = left.keys.map { column in
      let keys: Vector = sides[0].columns[column]
      return "\(left.shape.names[column]) = \(keys.isNull(at: entry.row) ? "NULL" : keys.text(at: entry.row))"
    }
    let lag: Int64 = newestRight.clampedDifference(entry.time) / minute * minute
    let start: String = "holds back \(count) left \(count == 1 ? "row" : "rows") of "
    let end: String =
      " for lack of a later right row, although the right rows of other keys are "
      + "\(EngineWarning.lengthText(lag, of: tables.timeColumn().type)) ahead"
    return EngineWarning(
      kind: .waitingRows, predicate: start + "one key" + end, hint: hint,
      quotingPredicate: start + "the key `\(values.joined(separator: ", "))`" + end)
  }
}
