import WeirHost
import WeirTables

/// The rows of two values side by side: both have equally many rows, or one is a vector that is repeated.
package struct PairedRows {
  package let rowCount: Int
  private let left: RowValues?
  private let right: RowValues?
  /// The vector that is repeated for every row; nil when both sides have rows.
  private let beside: Vector?

  /// - Throws: `.shape` when the numbers of rows differ.
  package init(_ left: RowValues, _ right: RowValues) throws {
    guard left.rowCount == right.rowCount else {
      throw KernelError.shape("\(left.rowCount) rows do not meet \(right.rowCount)")
    }
    rowCount = left.rowCount
    self.left = left
    self.right = right
    beside = nil
  }

  /// Repeats a vector on the left of every row.
  package init(_ left: Vector, besideRowsOf right: RowValues) {
    rowCount = right.rowCount
    self.left = nil
    self.right = right
    beside = left
  }

  /// Repeats a vector on the right of every row.
  package init(rowsOf left: RowValues, beside right: Vector) {
    rowCount = left.rowCount
    self.left = left
    self.right = nil
    beside = right
  }

  /// The first row whose sides differ in length.
  package var firstUnequalRow: Int? {
    (0..<rowCount).first { left?.width($0) ?? beside?.count != right?.width($0) ?? beside?.count }
  }

  /// Both sides as DOUBLE, row after row, and the end offset of each row. A row whose sides differ in length is empty.
  package func doubles() throws -> (x: Vector, y: Vector, ends: [Int]) {
    let ends = try ends()
    return (try side(left, ends), try side(right, ends), ends)
  }

  /// An aggregate of two columns for each row; null where the sides differ in length.
  /// - Precondition: the aggregate has a kernel for ranges of doubles.
  package func aggregate(_ aggregate: Aggregate, _ threads: any Threads) throws -> Vector {
    let (x, y, ends) = try doubles()
    let starts = [Int](unsafeUninitializedCapacity: rowCount) { starts, count in
      for row in 0..<rowCount { starts.initializeElement(at: row, to: row == 0 ? 0 : ends[row &- 1]) }
      count = rowCount
    }
    let ranges = RowRanges(starts: starts, ends: ends, threads: threads)
    guard let result = try aggregate.byRange([x, y], ranges) else {
      preconditionFailure("the aggregate has no kernel for ranges")
    }
    return result
  }

  /// The end of each row among the values of all rows. A row whose sides differ in length is empty.
  private func ends() throws -> [Int] {
    let besideCount = beside?.count ?? 0
    if let width = left.map(\.commonWidth) ?? besideCount, width == right.map(\.commonWidth) ?? besideCount {
      return try (0..<rowCount).mapRows { ($0 &+ 1) &* width }
    }
    var end = 0
    return try (0..<rowCount).mapRows { row in
      let width = left?.width(row) ?? besideCount
      if width == right?.width(row) ?? besideCount { end += width }
      return end
    }
  }

  /// The values of one side as DOUBLE, row after row.
  private func side(_ rows: RowValues?, _ ends: [Int]) throws -> Vector {
    let count = ends.last ?? 0
    guard count > 0, let values = rows?.values ?? beside else { return try FixedVector(.double, count: 0) }
    let numbers = try Numbers.doubles(values)
    if rows?.isStoredByRows == true, count == numbers.count { return numbers }
    let result = try FixedVector(.double, count: count)
    let (source, target) = (numbers.pointer(Double.self), result.pointer(Double.self))
    if let width = rows?.commonWidth, count == numbers.count {
      try Interruption.inChunks(rowCount) { first, end in
        for row in first..<end {
          for column in 0..<width { target[row &* width &+ column] = source[column &* rowCount &+ row] }
        }
      }
      return withExtendedLifetime(numbers) { result }
    }
    let whole = stride(from: 0, to: values.count, by: 1)
    var next = 0
    try Interruption.inChunks(rowCount) { first, end in
      for row in first..<end where ends[row] > next {
        for position in rows?.positions(row) ?? whole {
          target[next] = source[position]
          next &+= 1
        }
      }
    }
    return withExtendedLifetime(numbers) { result }
  }
}
