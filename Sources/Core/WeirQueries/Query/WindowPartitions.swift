import WeirHost
import WeirRuntime
import WeirTables

/// The rows of a query in partitions, sorted within them. A place is an index in this order.
///
/// Rows that are in order within their partitions are dealt out as for `context by`, without a sort.
final class WindowPartitions {
  private enum Order {
    /// The rows are the places.
    case unchanged
    /// The first place of each group.
    case dealt(RowGrouping, starts: [Int])
    /// The row of each place.
    case sorted([Int])
  }

  /// The first place of each partition, and the number of rows.
  let offsets: [Int]
  private let order: Order
  private let keys: [SortKey]
  private let threads: any Threads
  private var runs: (starts: FixedVector, ends: FixedVector)?

  init(partition: [Vector], order keys: [SortKey], count: Int, threads: any Threads) throws {
    self.keys = keys
    self.threads = threads
    let grouping =
      try partition.isEmpty ? RowGrouping.single(rowCount: count) : RowGrouping.make(keys: partition, threads: threads)
    offsets = grouping.counts().reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }
    if try grouping.isOrdered(by: keys) {
      order = grouping.groupCount <= 1 ? .unchanged : .dealt(grouping, starts: offsets.dropLast())
    } else {
      order = .sorted(try SortKernel.order(keys: [SortKey(grouping.ids)] + keys, threads: threads))
    }
  }

  /// The sort key, when there is one only.
  var sortKey: SortKey? { keys.count == 1 ? keys[0] : nil }

  var partitions: [Range<Int>] { zip(offsets, offsets.dropFirst()).map { $0..<$1 } }

  /// Consecutive partitions with about as many rows as the caches hold; at least one such batch. They do not depend on
  /// the number of threads.
  var batches: [Range<Int>] {
    var (batches, first) = ([Range<Int>](), 0)
    for end in offsets.indices where end == offsets.count - 1 || offsets[end] - offsets[first] >= 1 << 13 {
      batches.append(first..<end)
      first = end
    }
    return batches
  }

  /// A column in the order of the places.
  func arranged(_ column: Vector) throws -> Vector {
    switch order {
    case .unchanged: column
    case .dealt(let grouping, let starts): try grouping.arranged(column, from: starts)
    case .sorted(let rows): try column.gather(rows, threads)
    }
  }

  /// The inverse of `arranged`.
  func inRowOrder(_ values: Vector) throws -> Vector {
    switch order {
    case .unchanged: return values
    case .dealt(let grouping, let starts): return try grouping.restored(values, from: starts)
    case .sorted(let rows):
      let places = [Int].build(rows.count) { places in
        for (place, row) in rows.enumerated() { places[row] = place }
      }
      return try values.gather(places, threads)
    }
  }

  /// The places that are equal in order; valid while these partitions live.
  func peers() throws -> Peers {
    let runs =
      try runs
      ?? SortKernel.runs(keys: keys.map { SortKey(try arranged($0.vector)) }, offsets: offsets, threads: threads)
    self.runs = runs
    return Peers(starts: runs.starts.pointer(Int32.self), ends: runs.ends.pointer(Int32.self))
  }
}

/// For each place the first place that is equal to it in order, and the place after the last one. Without addresses it
/// must not be read.
struct Peers {
  var starts: UnsafePointer<Int32>?
  var ends: UnsafePointer<Int32>?

  func start(_ place: Int) -> Int { Int(starts.unsafelyUnwrapped[place]) }
  func end(_ place: Int) -> Int { Int(ends.unsafelyUnwrapped[place]) }
}
