import WeirTables

/// Functions of the set of distinct values so far. The incremental form keeps the first row of each value.
package enum DistinctSoFar {
  package static func count(ignoresNull: Bool) -> WindowFunction {
    function(ignoresNull: ignoresNull) { try count($0, ignoresNull: ignoresNull) }
  }

  package static func denseRank(isAscending: Bool, ignoresNull: Bool, share: RankShare?) -> WindowFunction {
    function(ignoresNull: ignoresNull) {
      try denseRank($0, isAscending: isAscending, ignoresNull: ignoresNull, share: share)
    }
  }

  private static func function(
    ignoresNull: Bool, _ whole: @escaping @Sendable (Vector) throws -> Vector
  ) -> WindowFunction {
    WindowFunction(whole: { values, _ in try whole(values) }) { _, _ in
      .replaying(kept: { try firstRows($0[0], ignoresNull: ignoresNull) }) { try whole($0[0]) }
    }
  }

  /// The rows whose value was not there before.
  private static func firstRows(_ values: Vector, ignoresNull: Bool) throws -> [Int] {
    let counts = try count(values, ignoresNull: ignoresNull)
    let seen = counts.pointer(Int32.self)
    return withExtendedLifetime(counts) { (0..<values.count).filter { seen[$0] > ($0 > 0 ? seen[$0 - 1] : 0) } }
  }

  /// How many different values there are up to each row.
  private static func count(_ values: Vector, ignoresNull: Bool) throws -> Vector {
    let result = try FixedVector(.int, count: values.count)
    let output = result.pointer(Int32.self)
    var index = KeyIndex()
    var seen: Int32 = 0
    for row in 0..<values.count {
      try Interruption.check(atRow: row)
      if !(ignoresNull && values.isNull(at: row)), index.insert(row, values) == nil { seen += 1 }
      output[row] = seen
    }
    return result
  }

  /// The rank of each value among the different values up to it, from 0.
  /// - Parameter share: nil for the rank itself; `.fromOne` divides ranks from 1 by their greatest, `.fromZero` those
  ///   from 0.
  private static func denseRank(
    _ values: Vector, isAscending: Bool, ignoresNull: Bool, share: RankShare?
  ) throws -> Vector {
    let numbers = try (values.type.isLiteral ? ValueRanks.of(values) : values).doubles()
    let input = numbers.pointer(Double.self)
    let result = try FixedVector(.double, count: numbers.count)
    let output = result.pointer(Double.self)
    var seen = OrderedWindow()
    for row in 0..<numbers.count {
      guard input[row].hasValue || !ignoresNull else {
        output[row] = .null
        continue
      }
      let value = input[row].comparable
      if seen.countBelow(value) == seen.countUpTo(value) { seen.insert(value) }
      let rank = Double(isAscending ? seen.countBelow(value) : seen.count - seen.countUpTo(value))
      output[row] =
        switch share {
        case nil: rank
        case .fromOne?: (rank + 1) / Double(seen.count)
        case .fromZero?: seen.count > 1 ? rank / Double(seen.count - 1) : 1
        }
    }
    return share == nil ? try result.cast(to: .int) : result
  }

  package enum RankShare: String, Sendable {
    case fromOne = "max"
    case fromZero = "minmax"
  }
}
