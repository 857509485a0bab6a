import WeirHost
import WeirTables

/// Rows partition by partition, and within each by their time. Rows that tie keep their order.
struct PartitionOrder {
  /// Nil where the rows are in this order already.
  private(set) var rows: [Int]?
  /// The positions of each partition in that order. Partitions are in the order of their first rows.
  let partitions: [Range<Int>]
  /// The first row of each partition, before the rows are ordered.
  let firstRows: [Int]

  /// - Parameters:
  ///   - keys: without any, all rows are one partition.
  ///   - times: nil to keep the order within partitions.
  init(keys: [Vector], times: Vector?, count: Int, _ threads: any Threads = SerialThreads()) throws {
    var (order, offsets): ([Int]?, [Int]) = (nil, count > 0 ? [0, count] : [0])
    if keys.isEmpty || count == 0 {
      firstRows = offsets.dropLast()
    } else if let starts = Self.runStarts(keys, count: count) {
      let grouping = try RowGrouping.make(seriesKeys: keys.map { try $0.gather(starts.dropLast()) }, threads: threads)
      let (runs, borders) = try grouping.sortedRows()
      let ends = runs.reduce(into: [0]) { $0.append($0[$0.count - 1] + starts[$1 + 1] - starts[$1]) }
      (offsets, firstRows) = (borders.map { ends[$0] }, grouping.firstRows.map { starts[$0] })
      if !runs.elementsEqual(runs.indices) {
        order = runs.reduce(into: []) { $0 += starts[$1]..<starts[$1 + 1] } as [Int]
      }
    } else {
      let grouping = try RowGrouping.make(seriesKeys: keys, threads: threads)
      let grouped = try grouping.sortedRows()
      (offsets, firstRows) = (grouped.offsets, grouping.firstRows)
      if !grouped.rows.elementsEqual(0..<count) { order = grouped.rows }
    }
    (rows, partitions) = (order, zip(offsets, offsets.dropFirst()).map { $0..<$1 })
    guard let times = try times.map(arranged), !Self.ascend(times, in: partitions) else { return }
    let ids = try FixedVector(words: partitions.indices.map { Word($0) }).repeatedRuns(offsets)
    let sorted = try SortKernel.order(
      keys: (offsets.count > 2 ? [SortKey(ids)] : []) + [SortKey(times)], threads: threads)
    rows = order.map { order in sorted.map { order[$0] } } ?? sorted
  }

  /// The first row of each run in which the keys have the same bits, and then `count`; nil where runs are short.
  private static func runStarts(_ keys: [Vector], count: Int) -> [Int]? {
    guard keys.allSatisfy({ $0.storage.width == 8 }) else { return nil }
    var starts = [0]
    let columns = keys.map { $0.pointer(Word.self) }
    while starts[starts.count - 1] < count {
      let first = starts[starts.count - 1]
      guard starts.count <= 64 + first / 4 else { return nil }
      // A bound on the run keeps a key that seldom changes from being read again and again.
      var end = min(count, first + (keys.count > 1 ? 256 : count))
      for words in columns {
        var row = first + 1
        while row < end, words[row] == words[first] { row &+= 1 }
        end = row
      }
      starts.append(end)
    }
    return withExtendedLifetime(keys) { starts }
  }

  /// A column in this order.
  func arranged(_ column: Vector) throws -> Vector { try rows.map { try column.gather($0) } ?? column }

  private static func ascend(_ column: Vector, in ranges: [Range<Int>]) -> Bool {
    let times = column.pointer(Int64.self)
    return withExtendedLifetime(column) {
      ranges.allSatisfy { $0.dropFirst().allSatisfy { times[$0 - 1] <= times[$0] } }
    }
  }

  /// The stable order by some keys; nil where the rows have it. The first two keys are LONG.
  static func sorting(by keys: [Vector], _ threads: any Threads) throws -> [Int]? {
    let (major, minor) = (keys[0], keys[min(1, keys.count - 1)])
    let (first, second) = (major.pointer(Int64.self), minor.pointer(Int64.self))
    let allowsTies = keys.count < 3
    let isSorted = (0..<major.count).dropFirst().allSatisfy { row in
      let (before, own) = ((first[row - 1], second[row - 1]), (first[row], second[row]))
      return before < own || (allowsTies && before == own)
    }
    return isSorted ? nil : try SortKernel.order(keys: keys.map { SortKey($0) }, threads: threads)
  }
}

extension [Int] {
  /// The indices of those of these ascending rows that lie in a range.
  func positions(of rows: Range<Int>) -> Range<Int> {
    partitionPoint(where: { $0 < rows.lowerBound })..<partitionPoint(where: { $0 < rows.upperBound })
  }
}

/// Chooses one row of each timestamp for functions over time, where a second column belongs to the key.
struct TimestampChoice {
  let times: Vector
  let seconds: Vector
  /// The table of a row, for statements of format 4, which choose within each table; nil for others.
  let table: ((_ row: Int) -> Word)?

  /// The rows with the smallest second key of their timestamp.
  /// - Parameter rows: a partition in the order of time.
  func chosen(among rows: Range<Int>) -> [Int] {
    var chosen: [Int] = []
    for row in rows {
      guard let rival = chosen.last, times.integer(at: rival) == times.integer(at: row), table?(rival) == table?(row)
      else {
        chosen.append(row)
        continue
      }
      if ScalarOrder.precedes(Scalar(seconds, at: row), Scalar(seconds, at: rival)) { chosen[chosen.count - 1] = row }
    }
    return chosen
  }
}
