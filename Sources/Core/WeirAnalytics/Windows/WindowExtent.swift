import WeirHost
import WeirTables

/// The extent of the windows of a window function, and the minimum number of values in a window.
package struct WindowExtent {
  enum Kind {
    /// The last `length` rows, the current one included.
    case rows(length: Int)
    /// All rows from a given start, ascending from row to row.
    case from(starts: [Int])
  }

  let kind: Kind
  /// Rows before this one have no result.
  let firstRow: Int
  /// Windows with fewer values have no result; at least 1.
  let least: Int
  /// Threads for the kernels.
  let threads: any Threads

  /// Windows of `length` rows. Without `minPeriods` the first `length - 1` results are null; with it every window
  /// with at least `minPeriods` values has a result.
  package static func rows(
    _ length: Int, minPeriods: Int? = nil, threads: any Threads = SerialThreads()
  ) -> WindowExtent {
    WindowExtent(
      kind: .rows(length: length), firstRow: minPeriods == nil ? length - 1 : 0, least: max(minPeriods ?? 1, 1),
      threads: threads)
  }

  /// All rows up to each.
  package static func cumulative(_ threads: any Threads = SerialThreads()) -> WindowExtent {
    WindowExtent(kind: .rows(length: .max), firstRow: 0, least: 1, threads: threads)
  }

  /// Windows from `starts[row]` to `row`.
  /// - Precondition: `starts` ascends, and `starts[row] <= row`.
  package static func from(_ starts: [Int], minPeriods: Int? = nil) -> WindowExtent {
    WindowExtent(kind: .from(starts: starts), firstRow: 0, least: max(minPeriods ?? 1, 1), threads: SerialThreads())
  }

  /// The first row of the window that ends with `row`.
  @inline(__always)
  package func start(_ row: Int) -> Int {
    switch kind {
    case .rows(let length): row >= length ? row &- length &+ 1 : 0
    case .from(let starts): starts[row]
    }
  }

  /// Whether no row ever leaves the window.
  var isCumulative: Bool {
    if case .rows(.max) = kind { return true }
    return false
  }
}

extension WindowExtent {
  /// The same windows with a result for every row, also when all values are null.
  package var fromFirstRow: WindowExtent { WindowExtent(kind: kind, firstRow: 0, least: 0, threads: threads) }

  /// An extent with these windows, in which a window without values has a result too.
  package var includingEmpty: WindowExtent { WindowExtent(kind: kind, firstRow: firstRow, least: 0, threads: threads) }
}
