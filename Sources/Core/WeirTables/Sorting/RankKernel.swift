import CKernels
import WeirHost

/// The rank of equal values.
package enum TiesMethod: String, Sendable {
  case min, max, average, first
}

/// Options of the functions `rank` and `denseRank`.
package struct RankOptions: Sendable {
  package var ascending = true
  /// Splits the sorted values into this many groups of equal size; the rank is then the group number.
  package var groupCount: Int?
  /// Nulls get no rank; otherwise they rank lowest.
  package var ignoreNull = true
  package var ties = TiesMethod.min
  /// Gives the rank as a share of the number of values.
  package var asPercent = false
  /// Decimal places in which two values must agree to be equal.
  package var precision: Int?

  package init() {}
}

/// Ranks of values, from 0.
package enum RankKernel {
  /// - Returns: an INT per element, or a DOUBLE for averages and percentages; null for an ignored null.
  /// - Throws: `.type` for types without an order, `.value` for a group count below 1.
  package static func rank(_ vector: Vector, _ options: RankOptions) throws -> Vector {
    if let groups = options.groupCount, groups < 1 {
      throw KernelError.value("groupNum must be positive, got \(groups)")
    }
    let runs = try Runs(
      vector, ascending: options.ascending, ignoreNull: options.ignoreNull, precision: options.precision)
    let count = runs.count
    if let groups = options.groupCount {
      return try runs.values(.int, doubled: runs.doubledRanks(.min)) { Int32(group(of: $0 / 2, count, groups)) }
    }
    let ranks = runs.doubledRanks(options.ties)
    if options.asPercent { return try runs.values(.double, doubled: ranks) { Double($0 &+ 2) / Double(count &* 2) } }
    if options.ties == .average { return try runs.values(.double, doubled: ranks) { Double($0) / 2 } }
    return try runs.values(.int, doubled: ranks) { Int32(truncatingIfNeeded: $0 >> 1) }
  }

  /// Ranks without gaps: the number of distinct smaller values.
  package static func denseRank(_ vector: Vector, ascending: Bool, ignoreNull: Bool, asPercent: Bool) throws -> Vector {
    let runs = try Runs(vector, ascending: ascending, ignoreNull: ignoreNull, precision: nil)
    var distinct = 0
    let ranks = runs.isStart.map { isStart in
      distinct &+= Int(isStart)
      return 2 &* (distinct &- 1)
    }
    let total = Double(distinct * 2)
    if asPercent { return try runs.values(.double, doubled: ranks) { Double($0 &+ 2) / total } }
    return try runs.values(.int, doubled: ranks) { Int32(truncatingIfNeeded: $0 >> 1) }
  }

  /// The group of a place when the first `count % groups` groups take one more.
  package static func group(of place: Int, _ count: Int, _ groups: Int) -> Int {
    let size = count / groups
    let larger = count % groups
    let boundary = larger * (size + 1)
    return place < boundary ? place / (size + 1) : larger + (place - boundary) / max(size, 1)
  }
}

/// The rows of a vector in sorted order, and which of them are equal.
private struct Runs {
  private let rowCount: Int
  /// The rows that are ranked, in order.
  private let order: [Int]
  /// For every place 1 where a run of equal values starts, else 0.
  let isStart: [Int8]

  var count: Int { order.count }

  init(_ vector: Vector, ascending: Bool, ignoreNull: Bool, precision: Int?) throws {
    rowCount = vector.count
    let parts = try SortKernel.packed([SortKey(vector, descending: !ascending)])
    var order = try SortKernel.order(parts, rows: vector.count, SerialThreads())
    if ignoreNull, vector.hasNull, let part = parts.last,
      let null = ascending ? order.first(where: vector.isNull) : order.last(where: vector.isNull)
    {
      part.codes.withUnsafeBufferPointer { codes in
        order.removeAll { codes[$0] == codes[null] && vector.isNull(at: $0) }
      }
    }
    self.order = order
    try Interruption.check()
    var runs = [Int8](repeating: 0, count: order.count)
    if let precision {
      let values = try Numbers.doubles(vector)
      let tolerance = pow(10, -Double(precision))
      try Runs.markStarts(&runs, order) {
        abs(values.pointer(Double.self)[$0] - values.pointer(Double.self)[$1]) <= tolerance
      }
    } else {
      for part in parts {
        try part.codes.withUnsafeBufferPointer { codes in try Runs.markStarts(&runs, order) { codes[$0] == codes[$1] } }
      }
    }
    if !runs.isEmpty { runs[0] = 1 }
    isStart = runs
  }

  /// Writes 1 at each place whose row differs from that of the place before.
  @inline(__always)
  private static func markStarts(_ marks: inout [Int8], _ order: [Int], isEqual: (Int, Int) -> Bool) throws {
    for place in order.indices.dropFirst() {
      try Interruption.check(atRow: place)
      marks[place] |= isEqual(order[place &- 1], order[place]) ? 0 : 1
    }
  }

  /// Twice the rank of each place, so that an average is an integer too. Ties cannot be predicted, so nothing branches.
  func doubledRanks(_ ties: TiesMethod) -> [Int] {
    guard count > 0 else { return [] }
    return .build(count) { ranks in
      var start = 0
      for place in 0..<count {
        start = max(start, ties == .first ? place : place &* Int(isStart[place]))
        ranks[place] = 2 &* start
      }
      guard ties == .max || ties == .average else { return }
      var last = count &- 1
      for place in (0..<count).reversed() {
        ranks[place] = ties == .max ? 2 &* last : ranks[place] >> 1 &+ last
        last &+= (place &- 1 &- last) &* Int(isStart[place])
      }
    }
  }

  /// For each row the value of its doubled rank; null for a row that is not ranked.
  @inline(__always)
  func values<Element: VectorElement>(
    _ type: ElementType, doubled ranks: [Int], _ value: (Int) -> Element
  ) throws -> Vector {
    let result = try FixedVector(type, count: rowCount)
    let target = result.pointer(Element.self)
    if count < rowCount { target.update(repeating: .null, count: rowCount) }
    try Interruption.inChunks(count) { start, end in
      for place in start..<end { target[order[place]] = value(ranks[place]) }
    }
    return result
  }
}
