import WeirTables

/// The rows of a `RowStore` at one moment. Later statements do not change it, so reading it needs no lock.
struct StoreSnapshot {
  var segments: [SegmentView]
  /// The columns of the head.
  let head: [Vector]
  /// By the ordinal of the table. Only those of the tables that the snapshot was taken for have all their rows.
  let lines: [RowStore.Line]
  /// See `RowStore.shownExpiredRows`.
  let shownExpiredRows: [Int: ShownKeys]
  /// By table: stored times whose rows in the head are left out.
  var hiddenTimes: [Int: [ClosedRange<Int64>]] = [:]

  /// Whether a segment is large enough for summaries. Its file is not read.
  var mayHaveSummaries: Bool {
    segments.contains { $0.segment.summary.rowCount >= SegmentDraft.summarizedSegmentRowsMin }
  }

  /// Leaves out the rows of some tables in ranges of stored times.
  mutating func hide(_ times: [Int: [ClosedRange<Int64>]]) throws {
    guard let last = times.values.joined().map(\.upperBound).max() else { return }
    hiddenTimes = times
    for place in segments.indices where segments[place].times.lowerBound <= last {
      try segments[place].markDead { times[$0] ?? [] }
    }
  }

  func time(of row: Int) -> Int64 {
    let column = head[0]
    return column.pointer(Int64.self)[row]
  }

  /// Adds the visible rows of the head that a table has to a selection, in the order of their keys.
  func select(_ table: Int, _ times: StoreScan.Times, into selection: inout RowNumbers) {
    let times = times.narrowed(to: table)
    if let expired = times.expired, let shown = shownExpiredRows[table] {
      var rows = RowNumbers()
      lines[table].order.select(expired, of: head[0], into: &rows)
      for index in 0..<rows.count {
        let key = RowStore.key(of: rows[index], in: head, hasSecondKey: !shown.compositeKeys.isEmpty)
        if shown.contains(key) { selection.add(rows[index]) }
      }
    }
    guard let live = times.live else { return }
    guard !hiddenTimes.isEmpty, let hidden = hiddenTimes[table] else {
      return lines[table].order.select(live, of: head[0], into: &selection)
    }
    var rows = RowNumbers()
    lines[table].order.select(live, of: head[0], into: &rows)
    for index in 0..<rows.count where !hidden.contains(where: { $0.contains(time(of: rows[index])) }) {
      selection.add(rows[index])
    }
  }

  /// The first and the last of these rows, and their number.
  func ends(of table: Int, _ times: StoreScan.Times) -> (first: Int, last: Int, count: Int)? {
    let order = lines[table].order
    guard let first = order[order.start].map(Int.init), let last = order.last.map(Int.init) else { return nil }
    let live = times.narrowed(to: table).live
    if hiddenTimes.isEmpty, let live, live.contains(time(of: first)), live.contains(time(of: last)) {
      return (first, last, order.count)
    }
    var rows = RowNumbers()
    select(table, times, into: &rows)
    return rows.isEmpty ? nil : (rows[0], rows[rows.count - 1], rows.count)
  }
}

extension KeyOrder {
  /// Adds the rows in a range of stored times to a selection.
  func select(_ times: ClosedRange<Int64>, of column: Vector, into selection: inout RowNumbers) {
    let stored = column.pointer(Int64.self)
    let first = times.lowerBound == .min ? start : position { stored[Int($0)] < times.lowerBound }
    let last = times.upperBound == .max ? end : position { stored[Int($0)] <= times.upperBound }
    withExtendedLifetime(column) { select(from: first, to: last, into: &selection) }
  }
}
