import CKernels
import WeirHost

/// Filter and aggregates in one pass over the rows. Each piece of rows is filtered and aggregated while it is in the
/// cache; neither a list of all selected rows nor gathered columns are made.
package struct FilteredScan {
  /// A result of the scan.
  package enum Value: Sendable {
    /// The number of selected rows, an INT.
    case rowCount
    /// The state of an aggregate over some of the columns, given by their indices.
    case state(PartialState, columns: [Int])

    fileprivate var columnCount: Int { if case .state(let state, _) = self { state.columnCount } else { 1 } }
  }

  private let conditions: [ElementChain]
  private let columns: [ElementChain]
  private let values: [Value]
  private let rowCount: Int

  /// Rows of a piece: what is read of them stays in the second-level cache. Fixed, so that no result depends on the
  /// number of threads.
  private static let pieceRows = 1 << 15
  /// The part of a block below which picking the rows that are left is cheaper than computing the next condition for
  /// all.
  private static let fewShare = 8

  /// - Parameters:
  ///   - conditions: at least one, of type BOOL; null counts as false.
  ///   - columns: the arguments of the aggregates, with as many rows.
  package init(_ conditions: [ElementChain], columns: [ElementChain], values: [Value]) {
    self.conditions = conditions
    self.columns = columns
    self.values = values
    rowCount = conditions[0].count ?? 0
  }

  /// Runs the scan.
  /// - Returns: partial aggregates, for each column of `values` one per piece that has selected rows, in the order of
  ///   the pieces; and the number of selected rows.
  package func run(_ threads: any Threads) throws -> (values: [[Vector]], rowCount: Int) {
    let pieces = (rowCount + FilteredScan.pieceRows - 1) / FilteredScan.pieceRows
    var found = [Piece](repeating: Piece(), count: pieces)
    try found.withUnsafeMutableBufferPointer { found in
      // The pointer, because a buffer that is captured `inout` cannot be written from several threads.
      let target = found.baseAddress
      try threads.forEachParallel(pieces) { piece in
        try Interruption.check()
        target?[piece] = try self.piece(
          piece * FilteredScan.pieceRows..<min(rowCount, (piece + 1) * FilteredScan.pieceRows))
      }
    }
    let present = found.filter { $0.rowCount > 0 }
    let indices: Range<Int> = 0..<values.reduce(0) { $0 + $1.columnCount }
    return (indices.map { value in present.map { $0.values[value] } }, present.reduce(0) { $0 + $1.rowCount })
  }

  private struct Piece {
    var rowCount = 0
    /// One element each; none where no rows are left.
    var values: [Vector] = []
  }

  private func piece(_ rows: Range<Int>) throws -> Piece {
    try BufferPool.withScratch(Int32.self, rows.count) { room in
      let left = UnsafeBufferPointer(start: room, count: try filter(rows, into: room))
      guard !left.isEmpty else { return Piece() }
      let columns = try columns.map { try $0.values(rows.lowerBound, left) }
      return try Piece(rowCount: left.count, values: values.flatMap { try value($0, columns, left.count) })
    }
  }

  private func value(_ value: Value, _ columns: [Vector], _ rowCount: Int) throws -> [Vector] {
    switch value {
    case .rowCount: [try Vector.repeating(.int(rowCount), count: 1)]
    case .state(let state, let places): try state.whole(places.map { columns[$0] }, SerialThreads())
    }
  }

  /// Writes the numbers, from `rows.lowerBound` on, of the rows that all conditions leave.
  /// - Returns: how many there are.
  private func filter(_ rows: Range<Int>, into room: UnsafeMutablePointer<Int32>) throws -> Int {
    var found = 0
    var start = rows.lowerBound
    while start < rows.upperBound {
      let count = min(ElementChain.blockRows, rows.upperBound - start)
      found += try filterBlock(start, count, start - rows.lowerBound, room + found)
      start += count
    }
    return found
  }

  /// - Parameter first: the row number of the first row in the block.
  private func filterBlock(_ start: Int, _ count: Int, _ first: Int, _ room: UnsafeMutablePointer<Int32>) throws -> Int
  {
    var flags = try conditions[0].values(.range(start: start, count: count))
    var rest = conditions.dropFirst()
    while let condition = rest.first, FilteredScan.trueCount(flags) * FilteredScan.fewShare >= count {
      let others = try condition.values(.range(start: start, count: count))
      flags = try NumericOperators.apply(
        .and, FlatOperand(flags, isScalar: false), FlatOperand(others, isScalar: false))
      rest.removeFirst()
    }
    var found = FilteredScan.number(flags, first, room)
    for condition in rest where found > 0 {
      let flags = try condition.values(.some(start: start - first, UnsafeBufferPointer(start: room, count: found)))
      found = withExtendedLifetime(flags) { weir_keep_rows(flags.pointer(), found, room) }
    }
    return found
  }

  private static func trueCount(_ flags: Vector) -> Int {
    withExtendedLifetime(flags) { weir_count_true(flags.pointer(), flags.count) }
  }

  /// Writes the numbers of the rows whose flag is true.
  private static func number(_ flags: Vector, _ first: Int, _ room: UnsafeMutablePointer<Int32>) -> Int {
    withExtendedLifetime(flags) { weir_true_rows(flags.pointer(), flags.count, Int32(truncatingIfNeeded: first), room) }
  }
}

extension ElementChain {
  /// The values of some rows of those from `start` on.
  /// - Parameter rows: ascending, at least one.
  fileprivate func values(_ start: Int, _ rows: UnsafeBufferPointer<Int32>) throws -> Vector {
    if case .values = step {
      let span: Int = Int(rows[rows.count - 1] - rows[0]) + 1
      // Copying the runs between a few missing rows is quicker than picking each row.
      guard (span - rows.count) * 256 <= rows.count else { return try values(.some(start: start, rows)) }
      let all: Vector = try values(.range(start: start + Int(rows[0]), count: span))
      guard span > rows.count else { return all }
      let missing: [Int] = (0..<span - rows.count).map { gap in
        gap + rows.indices.partitionPoint(where: { Int(rows[$0] - rows[0]) - $0 <= gap })
      }
      return try all.without(DeletedRows(missing)) ?? values(.some(start: start, rows))
    }
    guard rows.count > ElementChain.blockRows else { return try values(.some(start: start, rows)) }
    let result = try FixedVector(type, count: rows.count)
    let width = result.storage.width
    var done = 0
    while done < rows.count {
      let part = UnsafeBufferPointer(rebasing: rows[done..<min(rows.count, done + ElementChain.blockRows)])
      let block = try values(.some(start: start, part))
      withExtendedLifetime(block) {
        (result.raw + done * width).copyMemory(from: block.raw, byteCount: block.count * width)
      }
      done += part.count
    }
    return result
  }
}
