import WeirHost

/// A snapshot of rows that a query reads part by part, and column by column.
///
/// A part is a partition of a table, a piece of a time-series segment, a search shard, or a slice of a table in memory.
/// `PartitionView` adds the schema, and the conditions that the source takes over.
package protocol RowSource: Sendable {
  /// The number of parts. Results come in their order.
  var count: Int { get }
  func rowCount(of part: Int) -> Int
  /// The rows of a part. Several threads may open parts at once.
  func open(_ part: Int) throws -> any PartitionRows
}

/// Consecutive rows of a part that belong to one table, in the order of their keys.
package struct RowRun: Sendable {
  /// The number of the table within the source, such as the child of a super table.
  package let table: Int
  package let rows: Range<Int>

  package init(table: Int, rows: Range<Int>) { (self.table, self.rows) = (table, rows) }
}

extension RowSource {
  package var rowCount: Int { (0..<count).reduce(0) { $0 + rowCount(of: $1) } }
}

extension Threads {
  /// Computes a value for each part, and hands the values on in the order of the parts.
  /// - Parameter waveSize: the number of values that exist at once, which bounds the memory of a reduction.
  package func mapInWaves<Value>(
    _ count: Int, waveSize: Int = 64, _ compute: (Int) throws -> Value, take: ([Value]) throws -> Void
  ) throws {
    for first in stride(from: 0, to: count, by: waveSize) {
      try Interruption.check()
      var values = [Value?](repeating: nil, count: min(waveSize, count - first))
      try values.withUnsafeMutableBufferPointer { values in
        let results = values.baseAddress
        let threads: any Threads = values.count > 2 ? self : SerialThreads()
        try threads.forEachParallel(values.count) { index in
          try Interruption.check()
          results?[index] = try compute(first + index)
        }
      }
      try take(values.compactMap { $0 })
    }
  }
}

/// Columns in memory as a source.
package struct ColumnSlices: RowSource {
  /// A few columns of so many rows stay in the processor's cache.
  package static let partRows = 1 << 14

  private let columns: [Vector]
  package let rowCount: Int

  /// - Parameter columns: of `rowCount` elements, except those that nobody reads.
  package init(_ columns: [Vector], rowCount: Int) { (self.columns, self.rowCount) = (columns, rowCount) }

  package var count: Int { (rowCount + Self.partRows - 1) / Self.partRows }
  package func rowCount(of part: Int) -> Int { min(Self.partRows, rowCount - part * Self.partRows) }

  package func open(_ part: Int) -> any PartitionRows {
    let (first, count) = (part * Self.partRows, rowCount(of: part))
    return ComputedRows(rowCount: count) { columns[$0].slice(first, count) }
  }
}

/// A part whose columns a function gives.
package struct ComputedRows: PartitionRows {
  package let rowCount: Int
  package let runs: [RowRun]?
  private let read: @Sendable (Int) throws -> Vector

  package init(rowCount: Int, runs: [RowRun]? = nil, column: @escaping @Sendable (Int) throws -> Vector) {
    (self.rowCount, self.runs, read) = (rowCount, runs, column)
  }

  package var keyed: KeyedRows? { nil }
  package func column(_ index: Int) throws -> Vector { try read(index) }
}
