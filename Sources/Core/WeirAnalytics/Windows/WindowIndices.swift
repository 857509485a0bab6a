import WeirTables

/// Lists of the rows in each window.
package enum WindowIndices {
  /// The last `length` row numbers; with `isFixed` padded with nulls to this length.
  package static func rows(count: Int, length: Int, isFixed: Bool) throws -> ArrayVector {
    try lists(count: count, capacity: length, isFixed: isFixed) { row in max(0, row - length + 1)...row }
  }

  /// The rows of the `top` smallest (or largest) values of each window, sorted by value; nulls are left out. Of equal
  /// values the oldest (or latest) comes first.
  package static func top(
    _ values: Vector, length: Int, top: Int, isAscending: Bool, isFixed: Bool, prefersLatest: Bool
  ) throws -> ArrayVector {
    let numbers = try values.doubles()
    let input = numbers.pointer(Double.self)
    var window = try TopNWindow(
      numbers, ascending: isAscending, size: .rows(top), ties: prefersLatest ? .latest : .oldest, isCumulative: false)
    return try lists(count: numbers.count, capacity: top, isFixed: isFixed) { row in
      let best = try window.advance(to: row, from: max(0, row - length + 1))
      guard prefersLatest else { return Array(best) }
      // The choice among equals may prefer the latest; they stand in the order of the rows all the same.
      return best.sortedInline { left, right in
        if input[left] != input[right] { return isAscending ? input[left] < input[right] : input[left] > input[right] }
        return left < right
      }
    }
  }

  private static func lists(
    count: Int, capacity: Int, isFixed: Bool, _ rows: (Int) throws -> some Collection<Int>
  ) throws -> ArrayVector {
    let values = try FixedVector(.int, count: 0, capacity: isFixed ? count * min(capacity, max(count, 1)) : 0)
    var offsets = [0]
    for row in 0..<count {
      try Interruption.check(atRow: row, steps: capacity)
      let list = try rows(row)
      if isFixed { for _ in list.count..<max(capacity, list.count) { try values.append(.null(.int)) } }
      for index in list { try values.append(.int(index)) }
      offsets.append(values.count)
    }
    return ArrayVector(offsets: offsets, values: values)
  }

  /// The values of each window as a list.
  package static func values(_ values: Vector, _ extent: WindowExtent) throws -> ArrayVector {
    let flat = try values.emptyLike(capacity: values.count)
    var offsets = [0]
    for row in 0..<values.count {
      let start = extent.start(row)
      try Interruption.check(atRow: row, steps: row - start)
      try flat.append(contentsOf: values.slice(start, row - start + 1))
      offsets.append(flat.count)
    }
    return ArrayVector(offsets: offsets, values: flat)
  }
}
