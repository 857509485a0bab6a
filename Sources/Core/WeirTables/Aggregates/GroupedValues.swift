import WeirHost

/// The present values of a column, those of a group side by side.
struct GroupedValues {
  private let values: FixedVector
  /// Where each group begins, and the end of the last.
  private let offsets: [Int]
  private let grouping: RowGrouping

  init(_ vector: Vector, _ grouping: RowGrouping) throws {
    self.grouping = grouping
    let doubles = try Numbers.doubles(vector)
    let present = try GroupedValues.presentRows(doubles, grouping)
    offsets = present.counts().dropLast(present.groupCount - grouping.groupCount).reduce(into: [0]) {
      $0.append($0[$0.count - 1] + $1)
    }
    guard let values = try present.arranged(doubles, from: Array(offsets.prefix(present.groupCount))) as? FixedVector
    else {
      preconditionFailure("doubles are of a fixed width")
    }
    self.values = values
  }

  /// The grouping with an additional last group for rows without a value; unchanged when every row has one.
  private static func presentRows(_ doubles: FixedVector, _ grouping: RowGrouping) throws -> RowGrouping {
    let source = doubles.pointer(Double.self)
    let rows = grouping.rowCount
    return try withExtendedLifetime(doubles) {
      guard (0..<rows).contains(where: { source[$0].isNull }) else { return grouping }
      let ids = try FixedVector(.int, count: rows)
      let (known, target) = (grouping.ids.pointer(Int32.self), ids.pointer(Int32.self))
      var firstRows = [Int](repeating: -1, count: grouping.groupCount + 1)
      for row in 0..<rows {
        let group = source[row].isNull ? Int32(truncatingIfNeeded: grouping.groupCount) : known[row]
        target[row] = group
        if firstRows[Int(group)] < 0 { firstRows[Int(group)] = row }
      }
      return RowGrouping(
        ids: ids, groupCount: grouping.groupCount + 1, firstRows: firstRows, threads: grouping.threads)
    }
  }

  /// A DOUBLE per group.
  func map(_ value: ([Double]) -> Double) throws -> Vector {
    let result = try FixedVector(.double, count: grouping.groupCount)
    let target = result.pointer(Double.self)
    let source = values.pointer(Double.self)
    let groups = grouping.groupCount
    let pieces = max(1, min(64, groups))
    Reduction.perform(pieces, grouping.rowCount, grouping.threads) { piece in
      var own: [Double] = []
      for group in (piece * groups / pieces)..<((piece + 1) * groups / pieces) {
        own.removeAll(keepingCapacity: true)
        own += UnsafeBufferPointer(start: source + offsets[group], count: offsets[group + 1] - offsets[group])
        target[group] = StopFlag.isRaised ? .null : value(own)
      }
    }
    return withExtendedLifetime(values) { result }
  }
}
