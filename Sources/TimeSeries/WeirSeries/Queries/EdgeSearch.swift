import WeirHost
import WeirTables

/// Reads tables from one end of their time line, and stops when a query has the rows that it needs.
///
///     let search = EdgeSearch(binding, tables: tables)
///     let rows = try search?.rows(binding.used, EdgeSearch.Goal(edge: .newest, rowCount: 10))
///
/// The search runs in rounds. Each reads a further range of time of every table, with several times the rows of the
/// round before, and the caller reports the rows that count. Once a group of tables has enough of them, the time of
/// the farthest one is its *floor*. A table is finished when its unread rows lie beyond the floor. No row is read
/// twice, and all rows at the time of the floor are read, so ties are resolved as in a full scan.
final class EdgeSearch {
  /// The rows that a query needs.
  struct Goal {
    let edge: TimeEdge
    /// The rows that each group needs of each kind.
    var rowCount = 1
    /// The number of kinds of rows that are counted apart, such as those with a value in one column or in another.
    var kindCount = 1
    /// The group of each table, by its ordinal; empty where all tables are one group.
    var groups: [Word] = []
    var groupCount = 1

    fileprivate func group(of table: Int) -> Int { groups.isEmpty ? 0 : Int(groups[table]) }
  }

  /// A query that needs more rows of a group is better served by a scan.
  static let rowCountMax = 1 << 16

  /// The memory of a heap with one rank. Further ranks belong to rows that `rows` has checked.
  private static let heapBytes = 56

  private let binding: QueryBinding
  private let snapshot: SeriesSnapshot
  private let tables: [Int]
  /// For each of `tables`, the stored times that no round has read; nil when there are none.
  private var unread: [ClosedRange<Int64>?]
  private var goal = Goal(edge: .newest)
  /// For each group and kind, a min-heap of the ranks of the nearest rows so far.
  private var heaps: [[Int64]] = []

  /// - Parameter tables: ascending ordinals.
  /// - Returns: nil for a source that is not a stored table, and for a query that needs all rows at once.
  init?(_ binding: QueryBinding, tables: [Int]) {
    guard let snapshot = binding.source.snapshot, snapshot.virtual == nil, binding.source.part == nil,
      binding.isRowWise, Shortcut.topRows.isOn
    else { return nil }
    self.binding = binding
    self.snapshot = snapshot
    self.tables = tables
    let wanted = snapshot.storedTimes(of: binding.bounds.range)
    unread = tables.map { table in
      guard let wanted else { return nil }
      let first = max(wanted.lowerBound, snapshot.store.shownExpiredRows[table] == nil ? snapshot.firstTime : .min)
      let last = min(wanted.upperBound, snapshot.store.lines[table].lastTime)
      return first <= last && last > .min ? first...last : nil
    }
  }

  /// Reads rows until a goal is reached. A second call reads only rows that the first has left.
  /// - Parameter take: reads the rows of one round, and calls `note` for those that count.
  func read(_ used: Set<Int>, _ goal: Goal, take: (SourceReader) throws -> Void) throws {
    self.goal = goal
    try BufferPool.checkRoom(rows: goal.groupCount, columns: goal.kindCount, bytesEach: Self.heapBytes)
    heaps = [[Int64]](repeating: [], count: goal.groupCount * goal.kindCount)
    let isCertain = binding.rowFilter == nil
    // One table of each group goes first. Its rows may set a floor that spares the tables whose rows end earlier.
    if goal.groupCount < tables.count {
      _ = try readRound(leaders(), RoundSize(rowCount: goal.rowCount, isCertain: isCertain), used, take)
    }
    let all = Array(tables.indices)
    var size = RoundSize(rowCount: max(1, goal.rowCount * goal.groupCount / max(1, tables.count)), isCertain: isCertain)
    while try readRound(all, size, used, take) { size = size.next }
  }

  /// Counts a row that the conditions have left.
  /// - Returns: false for a row beyond the nearest rows of its group and kind.
  @discardableResult
  func note(_ tick: Int64, of table: Int, kind: Int = 0) -> Bool {
    Self.offer(rank(tick), to: &heaps[goal.group(of: table) * goal.kindCount + kind], countMax: goal.rowCount)
  }

  /// Rows that include those of a goal with one kind, table by table in the order of their keys.
  func rows(_ used: Set<Int>, _ goal: Goal) throws -> SeriesSource.Rows {
    var found: [SeriesSource.Rows] = []
    try read(used, goal) { reader in
      try binding.threads(forRows: reader.parts.rowCount).mapInWaves(reader.parts.count, reader.batch) { wave in
        for var batch in wave where batch.count > 0 {
          try batch.keep(noteRows(of: batch))
          try BufferPool.checkRoom(elements: batch.count)
          if batch.count > 0 { found.append(batch.rows) }
        }
      }
    }
    guard !found.isEmpty else { return try binding.source.noRows() }
    var rows = SeriesSource.Rows(columns: try .stacked(found.map(\.columns)), tables: found.flatMap(\.tables))
    let keys = [try FixedVector(words: rows.tables)] + binding.source.orderingColumns.map { rows.columns[$0] }
    if let order = try PartitionOrder.sorting(by: keys, SerialThreads()) { try rows.keep(order) }
    return rows
  }

  /// - Returns: the rows of the batch that may be among the nearest, ascending.
  private func noteRows(of batch: SourceReader.Batch) -> [Int] {
    let ticks = batch.columns[0]
    var kept: [Int] = []
    for run in batch.runs {
      var count = 0
      for offset in 0..<run.rows.count {
        let row = goal.edge == .newest ? run.rows.upperBound - 1 - offset : run.rows.lowerBound + offset
        guard note(ticks.integer(at: row), of: run.table) else { break }
        count += 1
      }
      kept += goal.edge == .newest ? run.rows.suffix(count) : run.rows.prefix(count)
    }
    return kept
  }

  // MARK: Rounds

  /// The position of the table of each group whose unread times are nearest to the edge, ascending.
  private func leaders() -> [Int] {
    var best = [(position: Int, rank: Int64)](repeating: (-1, .min), count: goal.groupCount)
    for (position, table) in tables.enumerated() {
      guard let times = unread[position] else { continue }
      let own = rank(goal.edge == .newest ? times.upperBound : times.lowerBound)
      if own > best[goal.group(of: table)].rank { best[goal.group(of: table)] = (position, own) }
    }
    return best.map(\.position).filter { $0 >= 0 }.sorted()
  }

  /// Reads further rows of some tables.
  /// - Returns: false when all of these tables were finished already.
  private func readRound(
    _ positions: [Int], _ size: RoundSize, _ used: Set<Int>, _ take: (SourceReader) throws -> Void
  ) throws -> Bool {
    var open: [Int] = []
    var wanted: [TableTimes] = []
    for position in positions {
      guard let times = unread[position] else { continue }
      let useful = usefulTimes(of: goal.group(of: tables[position]))
      guard times.overlaps(useful) else { continue }
      open.append(position)
      wanted.append(TableTimes(table: tables[position], times: times.clamped(to: useful)))
    }
    guard !open.isEmpty else { return false }
    let ranges = try snapshot.store.ranges(wanted, cutTo: size, at: goal.edge)
    for (position, range) in zip(open, ranges) {
      guard let all = unread[position], all != range.times else {
        unread[position] = nil
        continue
      }
      unread[position] =
        goal.edge == .newest ? all.lowerBound...range.times.lowerBound - 1 : range.times.upperBound + 1...all.upperBound
    }
    let threads = binding.context.site.site.host.threads
    let scan = try TableScan(snapshot, ranges: ranges, areUnique: !binding.source.hasSecondKey, threads: threads)
    try take(try binding.reader(of: scan, used))
    return true
  }

  // MARK: Floors

  /// A number that is greater for a time that is nearer to the edge. The function is its own inverse.
  private func rank(_ time: Int64) -> Int64 { goal.edge == .newest ? time : ~time }

  /// The stored times from the edge to the floor of a group; all times while it has none.
  private func usefulTimes(of group: Int) -> ClosedRange<Int64> {
    var floor = Int64.max
    for index in group * goal.kindCount..<(group + 1) * goal.kindCount {
      guard heaps[index].count == goal.rowCount else { return .min ... .max }
      floor = min(floor, heaps[index][0])
    }
    let tick = rank(floor)
    return snapshot.storedTimes(of: goal.edge == .newest ? tick...Int64.max : Int64.min...tick) ?? .min ... .max
  }

  /// Keeps the `countMax` greatest values in a min-heap.
  /// - Returns: false for a value that is less than all of them.
  private static func offer(_ value: Int64, to heap: inout [Int64], countMax: Int) -> Bool {
    var index = heap.count
    if index < countMax {
      heap.append(value)
      while index > 0, heap[(index - 1) / 2] > value {
        heap.swapAt(index, (index - 1) / 2)
        index = (index - 1) / 2
      }
      return true
    }
    guard value > heap[0] else { return value == heap[0] }
    heap[0] = value
    index = 0
    while 2 * index + 1 < heap.count {
      var child = 2 * index + 1
      if child + 1 < heap.count, heap[child + 1] < heap[child] { child += 1 }
      guard heap[child] < value else { break }
      heap.swapAt(index, child)
      index = child
    }
    return true
  }
}
