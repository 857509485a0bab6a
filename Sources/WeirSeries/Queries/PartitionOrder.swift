import WeirHost
import WeirTables

/// Rows partition by partition, and within each by their time. Rows that tie keep their order.
struct PartitionOrder {
  /// Nil where the rows are in this order already.
  let rows: [Int]?
  /// The positions of each partition in that order. Partitions are in the order of their first rows.
  let partitions: [Range<Int>]
  /// The first row of each partition, before the rows are ordered.
  let firstRows: [Int]

  /// - Parameters:
  ///   - keys: without any, all rows are one partition.
  ///   - times: nil to keep the order within partitions.
  init(keys: [Vector], times: Vector?, count: Int, _ threads: any Threads = SerialThreads()) throws {
    guard !keys.isEmpty, count > 0 else {
      (partitions, firstRows) = count > 0 ? ([0..<count], [0]) : ([], [])
      rows = try times.flatMap { try PartitionOrder.sorting(by: [$0], threads) }
      return
    }
    let grouping = try RowGrouping.make(seriesKeys: keys, threads: threads)
    let (grouped, offsets) = try grouping.sortedRows()
    (partitions, firstRows) = (zip(offsets, offsets.dropFirst()).map { $0..<$1 }, grouping.firstRows)
    if let times, !PartitionOrder.ascend(try times.gather(grouped, threads), in: partitions) {
      rows = try SortKernel.order(keys: [SortKey(grouping.ids), SortKey(times)], threads: threads)
    } else {
      rows = grouped.indices.allSatisfy { grouped[$0] == $0 } ? nil : grouped
    }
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
