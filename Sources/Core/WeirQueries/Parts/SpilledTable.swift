import WeirRuntime
import WeirTables

/// The rows of a `SpilledResult` without its session. Any thread may read ranges of them.
///
///     let first = try result.detached().columns(0..<10)
package final class SpilledTable {
  private let shape: [Vector]
  private let blocks: any RowSource
  /// The first row of each block, and the number of rows.
  private let starts: [Int]

  /// - Parameter shape: empty columns of the final types.
  init(shape: [Vector], blocks: any RowSource) {
    self.shape = shape
    self.blocks = blocks
    starts = (0..<blocks.count).reduce(into: [0]) { $0.append($0[$1] + blocks.rowCount(of: $1)) }
  }

  package var rowCount: Int { starts[blocks.count] }

  package func columns(_ rows: Range<Int>) throws -> [Vector] {
    precondition(rows.lowerBound >= 0 && rows.upperBound <= rowCount, "the rows are outside of the table")
    let touched: [Int] = (0..<blocks.count).filter { rows.overlaps(starts[$0]..<starts[$0 + 1]) }
    return try shape.indices.map { index in
      let empty: Vector = try shape[index].emptyLike(capacity: 0)
      guard !rows.isEmpty else { return empty }
      var column = try ColumnBuilder(like: empty, capacity: rows.count)
      for block in touched {
        let own: Range<Int> = rows.clamped(to: starts[block]..<starts[block + 1])
        let values: Vector = try blocks.open(block).column(index)
        try column.add(.vector(values.slice(own.lowerBound - starts[block], own.count)), count: own.count)
      }
      return try column.finish()
    }
  }
}
