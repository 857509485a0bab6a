import Synchronization
import WeirHost
import WeirStorage
import WeirTables

/// The end of a table's time line at which a search begins.
enum TimeEdge { case oldest, newest }

/// A range of stored times of one table.
struct TableTimes {
  let table: Int
  var times: ClosedRange<Int64>
}

/// About how many rows of each table one round of a search reads.
struct RoundSize {
  private(set) var headRows: Int
  private(set) var segmentRows: Int

  /// - Parameter isCertain: whether every row counts. Otherwise the round takes all rows that cost little more than
  ///   one. In a segment that is a block, because a block is decoded whole.
  init(rowCount: Int, isCertain: Bool) {
    headRows = isCertain ? rowCount : max(rowCount, 64)
    segmentRows = isCertain ? rowCount : max(rowCount, SegmentFile.blockRows)
  }

  var next: RoundSize {
    var next = RoundSize(rowCount: min(segmentRows * 4, 1 << 40), isCertain: false)
    next.headRows = min(max(headRows * 8, 64), 1 << 40)
    return next
  }
}

extension StoreSnapshot {
  /// Splitting the rows of a table in a segment decodes several blocks. So up to so many times the wanted rows are read
  /// in one round.
  private static let unsplitFactor = 4

  /// Shortens each range to about the rows of one round that are nearest to an edge.
  ///
  /// A segment with rows of the table counts as at least a block.
  /// The result is an estimate that only decides how much a scan reads at once. It always includes that edge.
  func ranges(_ wanted: [TableTimes], cutTo size: RoundSize, at edge: TimeEdge) throws -> [TableTimes] {
    var found = wanted
    func cut(_ position: Int, at time: Int64) {
      let times = found[position].times
      guard times.contains(time) else { return }
      found[position].times = edge == .newest ? time...times.upperBound : times.lowerBound...time
    }
    for position in found.indices {
      if let row = headRow(size.headRows, from: edge, in: found[position]) { cut(position, at: time(of: row)) }
    }
    // Segments are counted apart from the head, whose rows may be late ones.
    var missingCounts = [Int](repeating: size.segmentRows, count: found.count)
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
        if run.rows.count <= SegmentFile.blockRows, missingCounts[position] > SegmentFile.blockRows {
          missingCounts[position] -= SegmentFile.blockRows
          continue
        }
        let side = edge == .newest ? Int64.min...times.upperBound : times.lowerBound...Int64.max
        let live = view.liveRows(in: try cursor.rows(of: run, in: side))
        // After a cut, only an overlapping segment with enough rows of its own moves it.
        let number = missingCounts[position] > 0 ? missingCounts[position] : size.segmentRows
        let count = live.reduce(0) { $0 + $1.count }
        guard count > 0 else { continue }
        let weight = missingCounts[position] > 0 ? max(count, SegmentFile.blockRows) : count
        missingCounts[position] = max(0, missingCounts[position] - weight)
        let taken = count <= number * Self.unsplitFactor ? count : number
        guard weight >= number, let row = Self.row(taken, from: edge, among: live) else { continue }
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
