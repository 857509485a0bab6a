import WeirHost
import WeirTables

/// Functions that compare each element with others of its vector.
package enum ElementPositions {
  package enum Keep: Sendable { case first, last, none }

  /// Whether each row has a duplicate. `keep` names the row of each set of duplicates that does not count as one.
  /// - Precondition: there is a column, and all columns have equal length.
  package static func isDuplicated(_ columns: [Vector], _ keep: Keep, _ threads: any Threads) throws -> Vector {
    let firsts: [Int] = try firstEqualRows(columns, threads)
    // The last row of each set of equal rows, at the index of its first row.
    var lasts = firsts
    if keep != .first { for row in firsts.indices { lasts[firsts[row]] = row } }
    let result = try FixedVector(.bool, count: firsts.count)
    let target = result.pointer(Int8.self)
    for (row, first) in firsts.enumerated() {
      target[row] = keep != .last && row != first || keep != .first && row != lasts[first] ? 1 : 0
    }
    return result
  }

  /// Returns the index of the first row that is equal in all columns, for each row.
  private static func firstEqualRows(_ columns: [Vector], _ threads: any Threads) throws -> [Int] {
    guard Shortcut.largeKernels.pays(columns[0].count, from: 256),
      columns.allSatisfy({ !$0.storage.isNested && $0.type != .void })
    else {
      var firsts: [Int] = try firstEqualRows(columns[0])
      for column in columns.dropFirst() { firsts = try firstEqualRows(firsts, try firstEqualRows(column)) }
      return firsts
    }
    let groups: RowGrouping = try RowGrouping.make(keys: columns, threads: threads)
    let (ids, firstRows) = (groups.ids.pointer(Int32.self), groups.firstRows)
    defer { withExtendedLifetime(groups) {} }
    return .build(groups.rowCount) { firsts in
      for row in 0..<groups.rowCount { firsts[row] = firstRows[Int(ids[row])] }
    }
  }

  /// Returns the index of the first equal element for each element.
  static func firstEqualRows(_ keys: Vector) throws -> [Int] {
    var index = KeyIndex()
    var firsts = [Int](repeating: 0, count: keys.count)
    for row in 0..<keys.count {
      try Interruption.check(atRow: row)
      firsts[row] = index.insert(row, keys) ?? row
    }
    return firsts
  }

  /// Returns the index of the first row that is equal in two columns, from the result for each column.
  static func firstEqualRows(_ left: [Int], _ right: [Int]) throws -> [Int] {
    let pairs = try FixedVector(.long, count: left.count)
    let target = pairs.pointer(Int64.self)
    for row in left.indices { target[row] = Int64(left[row] &* left.count &+ right[row]) }
    return try firstEqualRows(pairs)
  }

  package enum Neighbour: String, Sendable { case prev, next, either, both }

  /// Whether each element differs from its neighbour; false where there is none.
  package static func valueChanged(_ vector: Vector, _ neighbour: Neighbour) throws -> Vector {
    let count = vector.count
    let result = try FixedVector(.bool, count: count)
    guard count > 1 else {
      for row in 0..<count { result.pointer(Int8.self)[row] = 0 }
      return result
    }
    // One comparison per neighbouring pair serves both of its elements.
    let comparison = try differencesOfNeighbours(vector)
    defer { withExtendedLifetime(comparison) {} }
    let differences = comparison.pointer(Int8.self)
    for row in 0..<count {
      try Interruption.check(atRow: row)
      let previous = row > 0 && differences[row - 1] == 1
      let next = row < count - 1 && differences[row] == 1
      let changed =
        switch neighbour {
        case .prev: previous
        case .next: next
        case .either: previous || next
        case .both: previous && next
        }
      result.pointer(Int8.self)[row] = changed ? 1 : 0
    }
    return result
  }

  /// A BOOL for each element but the last: whether the next one differs. Rows of an array vector compare as a whole.
  private static func differencesOfNeighbours(_ vector: Vector) throws -> Vector {
    let count: Int = vector.count - 1
    guard let lists = vector as? ArrayVector else {
      return try FlatOperators.apply(
        .notEqual, FlatOperand(vector.slice(1, count), isScalar: false),
        FlatOperand(vector.slice(0, count), isScalar: false))
    }
    let offsets: [Int] = lists.offsets
    return try FixedVector.ofIntegers(.bool, count: count) { row in
      let length: Int = offsets[row + 1] - offsets[row]
      guard offsets[row + 2] - offsets[row + 1] == length else { return 1 }
      let isEqual: Bool = try (offsets[row]..<offsets[row + 1]).allSatisfy {
        try ObjectEquality.equals(lists.values.cell(at: $0), lists.values.cell(at: $0 + length), tolerance: 0)
      }
      return isEqual ? 0 : 1
    }
  }

  /// For each of `keys` the index of the first element of `sorted` that is not smaller.
  /// - Throws: `.type` when they cannot be compared.
  package static func lowerBound(_ sorted: Vector, _ keys: Vector) throws -> Vector {
    if sorted.count <= keys.count, sorted.storage.isFixedWidth, keys.storage.isFixedWidth {
      let types = [sorted.type, keys.type]
      if types.allSatisfy({ $0.category == .integral }) || types[0] == types[1] && types[0].isTemporal {
        return try lowerBound(try sorted.longs(), try keys.longs(), Int64.self)
      }
      if types[0] == types[1], sorted.scale == keys.scale, types[0].isNumber, sorted.storage != .wide {
        return try lowerBound(OrderKey.column(of: sorted), OrderKey.column(of: keys), Int64.self)
      }
      if let (first, second) = try DecimalScale.alignedForSearch(sorted, keys) {
        let scale: Int = first.scale
        return try lowerBound(
          first.cast(to: .decimal128, scale: scale), second.cast(to: .decimal128, scale: scale), Int128.self)
      }
      if types.contains(.double), types.allSatisfy({ $0.isNumeric || $0.isDecimal }) {
        return try lowerBound(OrderKey.column(of: sorted.doubles()), OrderKey.column(of: keys.doubles()), Int64.self)
      }
    }
    let result = try FixedVector(.int, count: keys.count)
    for row in 0..<keys.count {
      try Interruption.check(atRow: row)
      var (low, high) = (0, sorted.count)
      let key = keys.cell(at: row)
      while low < high {
        let middle = (low + high) / 2
        if try OperatorKernel.apply(.less, sorted.cell(at: middle), key).isTrue {
          low = middle + 1
        } else {
          high = middle
        }
      }
      result.pointer(Int32.self)[row] = Int32(truncatingIfNeeded: low)
    }
    return result
  }

  private static func lowerBound<Element: Comparable & VectorElement>(
    _ sorted: Vector, _ keys: Vector, _ element: Element.Type
  ) throws -> Vector {
    let result = try FixedVector(.int, count: keys.count)
    let (values, wanted, target) = (sorted.pointer(element), keys.pointer(element), result.pointer(Int32.self))
    let count = sorted.count
    for row in 0..<keys.count {
      try Interruption.check(atRow: row)
      var (low, high) = (0, count)
      while low < high {
        let middle = (low &+ high) &>> 1
        if values[middle] < wanted[row] { low = middle &+ 1 } else { high = middle }
      }
      target[row] = Int32(truncatingIfNeeded: low)
    }
    return withExtendedLifetime((sorted, keys)) { result }
  }
}
