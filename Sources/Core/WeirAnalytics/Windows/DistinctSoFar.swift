import WeirTables

/// Functions of the set of distinct values so far. The incremental form keeps the first row of each value.
package enum DistinctSoFar {
  package static func count(ignoresNull: Bool) -> WindowFunction {
    function(DistinctValues.Measure(ignoresNull: ignoresNull)) { try count($0, ignoresNull: ignoresNull) }
  }

  package static func denseRank(isAscending: Bool, ignoresNull: Bool, share: RankShare?) -> WindowFunction {
    function(DistinctValues.Measure(ignoresNull: ignoresNull, isAscending: isAscending, share: share)) {
      try denseRank($0, isAscending: isAscending, ignoresNull: ignoresNull, share: share)
    }
  }

  private static func function(
    _ measure: DistinctValues.Measure, _ whole: @escaping @Sendable (Vector) throws -> Vector
  ) -> WindowFunction {
    WindowFunction(whole: { values, _ in try whole(values) }) { columns, _ in
      // A DOUBLE does not tell all LONG values apart, which only a count does.
      let type = columns[0].rowType
      guard type.isNumeric, !type.isDecimal, type != .long || measure.isAscending != nil else {
        return .replaying(kept: { try firstRows($0[0], ignoresNull: measure.ignoresNull) }) { try whole($0[0]) }
      }
      return try RunningFunction.states(
        of: DistinctValues(), common: measure, like: columns, type: .double, convert: WindowDoubles.converted,
        rows: { WindowDoubles($0) }, finish: { measure.share == nil ? try $0.cast(to: .int) : $0 }
      ).replacingReplay(like: columns)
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
    var seen = DistinctValues()
    let measure = DistinctValues.Measure(ignoresNull: ignoresNull, isAscending: isAscending, share: share)
    for row in 0..<numbers.count {
      try Interruption.check(atRow: row)
      output[row] = seen.step(input[row], measure)
    }
    return share == nil ? try result.cast(to: .int) : result
  }

  package enum RankShare: String, Sendable {
    case fromOne = "max"
    case fromZero = "minmax"
  }
}

/// The distinct numbers so far, in order.
private struct DistinctValues: RunningState {
  struct Measure {
    let ignoresNull: Bool
    /// The direction of a rank; nil for the count.
    var isAscending: Bool?
    var share: DistinctSoFar.RankShare?
  }

  private var seen = OrderedWindow()

  mutating func step(_ row: Double, _ measure: Measure) -> Double {
    guard row.hasValue || !measure.ignoresNull else { return measure.isAscending == nil ? Double(seen.count) : .null }
    let value = row.comparable
    let below = seen.countBelow(value)
    if below == seen.countUpTo(value) { seen.insert(value) }
    guard let isAscending = measure.isAscending else { return Double(seen.count) }
    let rank = Double(isAscending ? below : seen.count - below - 1)
    return switch measure.share {
    case nil: rank
    case .fromOne?: (rank + 1) / Double(seen.count)
    case .fromZero?: seen.count > 1 ? rank / Double(seen.count - 1) : 1
    }
  }

  func encode(into encoder: inout StateEncoder) { encoder.add(contentsOf: seen.values) }

  mutating func decode(from decoder: inout StateDecoder) throws {
    for value in try decoder.elements(Double.self) { seen.insert(value) }
  }
}
