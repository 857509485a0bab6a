import WeirHost

struct SmallestInteger: AggregateState {
  private var smallest = Int64.max
  private var isEmpty = true

  @inline(__always)
  mutating func add(_ value: Int64) {
    smallest = min(smallest, value)
    isEmpty = false
  }

  @inline(__always)
  mutating func merge(_ later: SmallestInteger) {
    smallest = min(smallest, later.smallest)
    isEmpty = isEmpty && later.isEmpty
  }

  /// Nil when there was no value.
  var value: Int64? { isEmpty ? nil : smallest }
}

/// The smallest of all is null, which no row is: it stands for no value.
struct LargestInteger: AggregateState {
  private var largest = Int64.min

  @inline(__always) mutating func add(_ value: Int64) { largest = max(largest, value) }
  @inline(__always) mutating func merge(_ later: LargestInteger) { largest = max(largest, later.largest) }

  var value: Int64? { largest == .min ? nil : largest }
}

struct SmallestDouble: AggregateState {
  private var smallest = Double.infinity
  private var isEmpty = true

  @inline(__always)
  mutating func add(_ value: Double) {
    smallest = value < smallest ? value : smallest
    isEmpty = false
  }

  @inline(__always)
  mutating func merge(_ later: SmallestDouble) {
    smallest = later.smallest < smallest ? later.smallest : smallest
    isEmpty = isEmpty && later.isEmpty
  }

  var value: Double { isEmpty ? .null : smallest }
}

struct LargestDouble: AggregateState {
  private var largest = -Double.infinity
  private var isEmpty = true

  @inline(__always)
  mutating func add(_ value: Double) {
    largest = value > largest ? value : largest
    isEmpty = false
  }

  @inline(__always)
  mutating func merge(_ later: LargestDouble) {
    largest = later.largest > largest ? later.largest : largest
    isEmpty = isEmpty && later.isEmpty
  }

  var value: Double { isEmpty ? .null : largest }
}

private struct DecimalBounds: AggregateState {
  var smallest = Int128.max
  var largest = Int128.null

  @inline(__always) mutating func add(_ value: Int128) { merge(DecimalBounds(smallest: value, largest: value)) }

  @inline(__always)
  mutating func merge(_ later: DecimalBounds) {
    smallest = min(smallest, later.smallest)
    largest = max(largest, later.largest)
  }
}

extension Aggregate {
  /// The smallest value, of the column's own type.
  package static let minimum = Aggregate { columns, threads in
    try whole(
      columns[0], threads, SmallestInteger.self, { $0.value }, SmallestDouble.self, { $0.value }, isLargest: false)
  } byGroup: { columns, grouping in
    try (columns[0] as? StringVector).map { try StringRows(strings: $0, isLargest: false).extremes(grouping) }
      ?? grouped(columns[0], grouping, SmallestInteger.self, { $0.value }, SmallestDouble.self, { $0.value })
  } byRange: { columns, ranges in
    try grouped(columns[0], ranges, SmallestInteger.self, { $0.value }, SmallestDouble.self, { $0.value })
  }

  /// The largest value, of the column's own type.
  package static let maximum = Aggregate { columns, threads in
    try whole(columns[0], threads, LargestInteger.self, { $0.value }, LargestDouble.self, { $0.value }, isLargest: true)
  } byGroup: { columns, grouping in
    try (columns[0] as? StringVector).map { try StringRows(strings: $0, isLargest: true).extremes(grouping) }
      ?? grouped(columns[0], grouping, LargestInteger.self, { $0.value }, LargestDouble.self, { $0.value })
  } byRange: { columns, ranges in
    try grouped(columns[0], ranges, LargestInteger.self, { $0.value }, LargestDouble.self, { $0.value })
  }

  @inline(__always)
  private static func whole<Integers: AggregateState, Doubles: AggregateState>(
    _ vector: Vector, _ threads: any Threads, _ integers: Integers.Type, _ integer: (Integers) -> Int64?,
    _ doubles: Doubles.Type,
    _ double: (Doubles) -> Double, isLargest: Bool
  ) throws -> Cell where Integers.Value == Int64, Doubles.Value == Double {
    if let strings = vector as? StringVector {
      let rows = StringRows(strings: strings, isLargest: isLargest)
      let row = Reduction.whole(rows, count: strings.count, threads: threads, ExtremeString.self).row
      return row < 0 ? .null(vector.type, scale: vector.scale) : vector.cell(at: row)
    }
    let vector = narrowedToExtreme(vector, threads, isLargest: isLargest)
    let result: Int64?
    switch vector.storage {
    case .int8:
      result = integer(
        Reduction.whole(
          IntegerRows(values: vector.pointer(Int8.self)), count: vector.count, threads: threads, Integers.self))
    case .int16:
      result = integer(
        Reduction.whole(
          IntegerRows(values: vector.pointer(Int16.self)), count: vector.count, threads: threads, Integers.self))
    case .int32:
      result = integer(
        Reduction.whole(
          IntegerRows(values: vector.pointer(Int32.self)), count: vector.count, threads: threads, Integers.self))
    case .int64:
      result = integer(
        Reduction.whole(
          IntegerRows(values: vector.pointer(Int64.self)), count: vector.count, threads: threads, Integers.self))
    case .double:
      return .double(
        double(
          Reduction.whole(
            DoubleRows(values: vector.pointer(Double.self)), count: vector.count, threads: threads, Doubles.self)))
    default:
      return try ExtremePlace.find(vector, isLargest: isLargest).map { vector.cell(at: $0) }
        ?? .null(vector.storage == .array ? .void : vector.type, scale: vector.scale)
    }
    guard let result, vector.type != .void else { return .null(vector.type, scale: vector.scale) }
    return vector.type.isDecimal ? .decimal(result, vector.type, scale: vector.scale) : .integer(result, vector.type)
  }

  /// The first block of a long column that has its least or greatest value; else the column itself.
  private static func narrowedToExtreme(_ vector: Vector, _ threads: any Threads, isLargest: Bool) -> Vector {
    let (blockRows, step) = (1024, Reduction.morselRows / 1024)
    guard vector.count >= 4 * blockRows, CodeRange.takes(vector) else { return vector }
    let count = (vector.count + blockRows - 1) / blockRows
    func rows(_ block: Int) -> Range<Int> { block * blockRows..<min(vector.count, (block + 1) * blockRows) }
    // The highest rank is the best; 0 stands for a block of nulls.
    let ranks = [UInt64].build(count) { ranks in
      Reduction.perform((count + step - 1) / step, vector.count, threads) { morsel in
        for block in morsel * step..<min(count, (morsel + 1) * step) {
          let range = CodeRange(vector, rows(block))
          ranks[block] = isLargest || range.greatest == 0 ? range.greatest : range.least.map { ~$0 &+ 1 } ?? .max
        }
      }
    }
    let best = ranks.max() ?? 0
    guard isLargest || best != .max, let block = ranks.firstIndex(of: best) else { return vector }
    return vector.slice(rows(block).lowerBound, rows(block).count)
  }

  @inline(__always)
  private static func grouped<Integers: AggregateState, Doubles: AggregateState>(
    _ vector: Vector, _ rows: some StateRows, _ integers: Integers.Type, _ integer: (Integers) -> Int64?,
    _ doubles: Doubles.Type,
    _ double: (Doubles) -> Double
  ) throws -> Vector? where Integers.Value == Int64, Doubles.Value == Double {
    switch vector.storage {
    case .int8 where vector.type != .void:
      try narrowed(
        rows.states(IntegerRows(values: vector.pointer(Int8.self)), Integers.self), vector, Int8.self, integer)
    case .int16:
      try narrowed(
        rows.states(IntegerRows(values: vector.pointer(Int16.self)), Integers.self), vector, Int16.self, integer)
    case .int32:
      try narrowed(
        rows.states(IntegerRows(values: vector.pointer(Int32.self)), Integers.self), vector, Int32.self, integer)
    case .int64:
      try narrowed(
        rows.states(IntegerRows(values: vector.pointer(Int64.self)), Integers.self), vector, Int64.self, integer)
    case .double, .float:
      try withExtendedLifetime(try Numbers.doubles(vector)) { values in
        try finished(rows.states(DoubleRows(values: values.pointer(Double.self)), Doubles.self), double)
      }.cast(to: vector.type)
    case .wide where vector.type.isDecimal:
      try decimalExtremes(vector, rows, isLargest: Integers.self == LargestInteger.self)
    default: nil
    }
  }

  @inline(never)
  private static func decimalExtremes(_ vector: Vector, _ rows: some StateRows, isLargest: Bool) throws -> Vector {
    let states: [DecimalBounds] = rows.states(DecimalRows(vector), DecimalBounds.self)
    let result = try FixedVector(vector.type, count: states.count, scale: vector.scale)
    for (row, state) in states.enumerated() {
      result.pointer(Wide.self)[row] = Wide(isLargest || state.largest.isNull ? state.largest : state.smallest)
    }
    return result
  }

  @inline(__always)
  static func narrowed<State, Element: FixedWidthInteger & VectorElement>(
    _ states: [State], _ vector: Vector, _ element: Element.Type, _ value: (State) -> Int64?
  ) throws -> Vector {
    let result = try FixedVector(vector.type, count: states.count, scale: vector.scale)
    let target = result.pointer(Element.self)
    for group in states.indices {
      target[group] = value(states[group]).map { Element(truncatingIfNeeded: $0) } ?? .null
    }
    return result
  }
}

/// Row numbers of the minimum and maximum, for every column type that can be sorted.
package enum ExtremePlace {
  /// The row number of the largest or smallest value; nil when all elements are null.
  /// - Parameter isLast: takes the last row of equal ones, not the first.
  package static func find(_ vector: Vector, isLargest: Bool, isLast: Bool = false) throws -> Int? {
    defer { withExtendedLifetime(vector) {} }
    switch vector.storage {
    case .any, .float, .int16,
      .int8 where vector.type.isNumeric:
      return try find(Numbers.doubles(vector), isLargest: isLargest, isLast: isLast)
    case .wide where vector.type.isDecimal: return find(DecimalRows(vector), vector.count, isLargest, isLast)
    case .int32: return find(IntegerRows(values: vector.pointer(Int32.self)), vector.count, isLargest, isLast)
    case .int64: return find(IntegerRows(values: vector.pointer(Int64.self)), vector.count, isLargest, isLast)
    case .double: return find(DoubleRows(values: vector.pointer(Double.self)), vector.count, isLargest, isLast)
    default: break
    }
    let parts = try OrderedCodes.make(SortKey(vector))
    var best: Int?
    for row in 0..<vector.count where !vector.isNull(at: row) {
      guard let present = best else {
        best = row
        continue
      }
      let order = compare(parts, row, present)
      if order == 0 ? isLast : (order > 0) == isLargest { best = row }
    }
    return best
  }

  private static func find<Rows: AggregateInput>(_ rows: Rows, _ count: Int, _ isLargest: Bool, _ isLast: Bool) -> Int?
  where Rows.Value: Comparable {
    guard var best = (0..<count).first(where: { !rows.isMissing($0) }) else { return nil }
    var extreme = rows.value(best)
    for row in best + 1..<count {
      let value = rows.value(row)
      guard isLargest ? value >= extreme : value <= extreme, isLast || value != extreme, !rows.isMissing(row) else {
        continue
      }
      (best, extreme) = (row, value)
    }
    return best
  }

  private static func compare(_ parts: [OrderedCodes], _ left: Int, _ right: Int) -> Int {
    for part in parts where part.codes[left] != part.codes[right] {
      return part.codes[left] < part.codes[right] ? -1 : 1
    }
    return 0
  }
}
