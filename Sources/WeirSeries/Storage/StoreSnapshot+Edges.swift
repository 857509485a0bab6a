import Synchronization
import WeirHost
import WeirTables

/// The end of a table's time line at which a search begins.
enum TimeEdge { case oldest, newest }

/// A range of stored times of one table.
struct TableTimes {
  let table: Int
  var times: ClosedRange<Int64>
}

extension StoreSnapshot {
  /// Finding the rows of a table in a segment costs about as much as reading so many rows.
  static let visitRows = 64

  /// Shortens each range so that it has about the `rowCount` rows of its table that are nearest to an edge.
  ///
  /// A segment with rows of the table counts as at least `visitRows`.
  /// The result is an estimate that only decides how much a scan reads at once. It always includes that edge.
  func ranges(_ wanted: [TableTimes], cutTo rowCount: Int, at edge: TimeEdge) throws -> [TableTimes] {
    var found = wanted
    func cut(_ position: Int, at time: Int64) {
      let times = found[position].times
      guard times.contains(time) else { return }
      found[position].times = edge == .newest ? time...times.upperBound : times.lowerBound...time
    }
    for position in found.indices {
      if let row = headRow(rowCount, from: edge, in: found[position]) { cut(position, at: time(of: row)) }
    }
    // Segments are counted apart from the head, whose rows may be late ones.
    var missingCounts = [Int](repeating: rowCount, count: found.count)
    var open = found.indices.filter { lines[found[$0].table].sealedTime >= found[$0].times.lowerBound }
    guard !open.isEmpty else { return found }
    for view in edge == .newest ? segments.sorted(by: { $0.times.upperBound > $1.times.upperBound }) : segments {
      try Interruption.check()
      let span = view.times
      open.removeAll {
        edge == .newest ? found[$0].times.lowerBound > span.upperBound : found[$0].times.upperBound < span.lowerBound
      }
      if open.isEmpty { break }
      let candidates = open.filter { mayHaveRows(found[$0], in: view) }
      if candidates.isEmpty { continue }
      let index = try view.segment.index()
      view.segment.lastTable.store(index.runs.last?.table ?? -1, ordering: .relaxed)
      var cursor = SegmentIndex.Cursor(index)
      for position in candidates {
        let times = found[position].times
        guard let run = index.run(of: found[position].table), run.times.overlaps(times) else { continue }
        let side = edge == .newest ? Int64.min...times.upperBound : times.lowerBound...Int64.max
        let live = view.liveRows(in: try cursor.rows(of: run, in: side))
        // After a cut, only an overlapping segment with enough rows of its own moves it.
        let number = missingCounts[position] > 0 ? missingCounts[position] : rowCount
        let count = live.reduce(0) { $0 + $1.count }
        guard count > 0 else { continue }
        let weight = missingCounts[position] > 0 ? max(count, Self.visitRows) : count
        missingCounts[position] = max(0, missingCounts[position] - weight)
        guard weight >= number, let row = Self.row(min(number, count), from: edge, among: live) else { continue }
        let known = row == run.rows.first ? run.times.lowerBound : row == run.rows.last ? run.times.upperBound : nil
        cut(position, at: try known ?? cursor.time(of: row))
      }
    }
    return found
  }

  /// False where the index of a segment need not be read to know that it has none of some rows.
  func mayHaveRows(_ wanted: TableTimes, in view: SegmentView) -> Bool {
    let span = view.times
    return span.overlaps(wanted.times) && wanted.table <= view.segment.lastTable.load(ordering: .relaxed)
      && max(span.lowerBound, wanted.times.lowerBound) <= lines[wanted.table].sealedTime
  }

  /// The row of the head with a number, counted from 1 at one end of a range. It may lie beyond the other end.
  private func headRow(_ number: Int, from edge: TimeEdge, in wanted: TableTimes) -> Int? {
    let (order, times, column) = (lines[wanted.table].order, wanted.times, head[0])
    let stored = column.pointer(Int64.self)
    let row =
      edge == .newest
      ? order.row(at: -number, from: order.position { stored[Int($0)] <= times.upperBound })
      : order.row(at: number - 1, from: order.position { stored[Int($0)] < times.lowerBound })
    return withExtendedLifetime(column) { row.map { Int($0) } }
  }

  /// The row with a number, counted from 1 at one end of some ascending ranges; nil if they have fewer rows.
  private static func row(_ number: Int, from edge: TimeEdge, among ranges: [Range<Int>]) -> Int? {
    var rest = number
    for index in ranges.indices {
      let rows = ranges[edge == .newest ? ranges.count - 1 - index : index]
      if rest <= rows.count { return edge == .newest ? rows.upperBound - rest : rows.lowerBound + rest - 1 }
      rest -= rows.count
    }
    return nil
  }
}

extension SegmentIndex.Cursor {
  /// The rows of a run that a scan wants. A single row at an end of the run is found without decoding a block.
  mutating func rows(of run: SegmentIndex.Run, wanted: StoreScan.Times) throws -> Range<Int> {
    guard let times = wanted.narrowed(to: run.table).live, times.overlaps(run.times) else { return 0..<0 }
    if wanted.areUnique, times.lowerBound == run.times.upperBound { return run.rows.suffix(1) }
    if wanted.areUnique, times.upperBound == run.times.lowerBound { return run.rows.prefix(1) }
    return try rows(of: run, in: times)
  }
}
