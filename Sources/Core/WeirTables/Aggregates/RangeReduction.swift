import CKernels

/// Reductions of consecutive rows whose partial results can be reduced again without loss.
///
/// Each function takes a column and ranges of its rows, which may overlap, and gives one value for each range. Null
/// does not count; the empty string does.
package enum RangeReduction {
  /// Sums in two parts, and the number of values in each.
  package struct Sums {
    package let high: FixedVector
    package let low: FixedVector
    package let counts: FixedVector

    init(_ type: ElementType, count: Int) throws {
      (high, low) = (try FixedVector(type, count: count), try FixedVector(type, count: count))
      counts = try FixedVector(.long, count: count)
    }
  }

  /// The number of values that are not null.
  package static func counts(_ values: Vector, _ ranges: [Range<Int>]) throws -> FixedVector {
    let result = try FixedVector(.long, count: ranges.count)
    let target = result.pointer(Int64.self)
    withMissing(values) { isMissing in
      for (index, range) in ranges.enumerated() {
        var count: Int64 = 0
        for row in range { count &+= isMissing(row) ? 0 : 1 }
        target[index] = count
      }
    }
    return result
  }

  @inline(__always)
  private static func withMissing(_ values: Vector, _ body: ((Int) -> Bool) -> Void) {
    withExtendedLifetime(values) {
      switch values.storage {
      case .int64:
        let numbers = values.pointer(Int64.self)
        body { numbers[$0].isNull }
      case .double:
        let numbers = values.pointer(Double.self)
        body { numbers[$0].isNull }
      default: body { values.isNull(at: $0) }
      }
    }
  }

  // MARK: Sums

  /// Plain sums of a LONG column without nulls, such as counts.
  package static func totals(_ values: Vector, _ ranges: [Range<Int>]) throws -> FixedVector {
    let result = try FixedVector(.long, count: ranges.count)
    let (source, target) = (values.pointer(Int64.self), result.pointer(Int64.self))
    for (index, range) in ranges.enumerated() { target[index] = range.reduce(0) { $0 &+ source[$1] } }
    return withExtendedLifetime(values) { result }
  }

  /// Sums of a LONG column that cannot overflow: each is `high * 2^32 + low`, and `low` is below 2^32.
  /// - Precondition: a range has fewer than 2^31 rows.
  package static func integerSums(_ values: Vector, _ ranges: [Range<Int>]) throws -> Sums {
    let sums = try Sums(.long, count: ranges.count)
    let source = values.pointer(Int64.self)
    let (highs, lows, counts) = (
      sums.high.pointer(Int64.self), sums.low.pointer(Int64.self), sums.counts.pointer(Int64.self)
    )
    for (index, range) in ranges.enumerated() {
      var (high, low, count): (Int64, Int64, Int64) = (0, 0, 0)
      for row in range {
        let value = source[row].isNull ? 0 : source[row]
        (high, low, count) = (high &+ value &>> 32, low &+ value & 0xFFFF_FFFF, count &+ (source[row].isNull ? 0 : 1))
      }
      (highs[index], lows[index], counts[index]) = (high &+ low >> 32, low & 0xFFFF_FFFF, count)
    }
    return withExtendedLifetime(values) { sums }
  }

  /// Sums of a DOUBLE column with twice the digits of a double: each is `high + low`.
  ///
  /// The order of the rows does not show in the rounded sum, unless the values differ by many orders of magnitude.
  /// - Parameter rests: the low parts, where `values` are the high parts of such sums.
  package static func exactSums(_ values: Vector, rests: Vector? = nil, _ ranges: [Range<Int>]) throws -> Sums {
    let sums = try Sums(.double, count: ranges.count)
    let (source, restValues) = (values.pointer(Double.self), rests.map { $0.pointer(Double.self) })
    let (highs, lows, counts) = (
      sums.high.pointer(Double.self), sums.low.pointer(Double.self), sums.counts.pointer(Int64.self)
    )
    for (index, range) in ranges.enumerated() {
      var (sum, count, row) = (TwoSum(), 0, range.lowerBound)
      if restValues == nil, range.count >= longRangeRows { (sum, count, row) = addInLanes(source, range) }
      for row in row..<range.upperBound where restValues != nil || !source[row].isNull {
        sum.add(source[row])
        sum.low += restValues?[row] ?? 0
        count += 1
      }
      var total = TwoSum(high: sum.high)
      total.add(sum.low)
      (highs[index], lows[index], counts[index]) = (total.high, total.low, Int64(count))
    }
    return withExtendedLifetime((values, rests)) { sums }
  }

  /// A range of so many rows is worth the call of a vector kernel.
  private static let longRangeRows = 32

  /// Knuth's TwoSum: `low` collects the rounding errors of `high`.
  private struct TwoSum {
    var high = 0.0
    var low = 0.0

    mutating func add(_ value: Double) {
      let sum = high + value
      let part = sum - high
      low += (high - (sum - part)) + (value - part)
      high = sum
    }
  }

  /// Adds eight rows at a time, so that no addition waits for the one before.
  /// - Returns: the sum, the number of values, and the first row that is left.
  private static func addInLanes(_ values: UnsafeMutablePointer<Double>, _ range: Range<Int>) -> (TwoSum, Int, Int) {
    withUnsafeTemporaryAllocation(of: Double.self, capacity: 16) { lanes in
      let (chunks, start) = (range.count / 8, lanes.baseAddress)
      let missing = weir_add_up_exactly(values + range.lowerBound, chunks, start, start.map { $0 + 8 })
      var sum = TwoSum()
      for lane in 0..<8 {
        sum.add(lanes[lane])
        sum.low += lanes[8 + lane]
      }
      return (sum, chunks * 8 - missing, range.lowerBound + chunks * 8)
    }
  }

  // MARK: Rows

  /// The first row with the least or greatest LONG, DOUBLE, DECIMAL or STRING; -1 where all are null.
  package static func extremeRows(_ values: Vector, isLeast: Bool, _ ranges: [Range<Int>]) -> [Int] {
    @inline(__always) func rows<Element: Comparable>(
      _ numbers: UnsafeMutablePointer<Element>, isMissing: (Element) -> Bool, isBetter: (Element, Element) -> Bool,
      extreme: (UnsafePointer<Element>, Int) -> Element
    ) -> [Int] {
      ranges.map { range in
        guard var chosen = range.first(where: { !isMissing(numbers[$0]) }) else { return -1 }
        guard range.count < longRangeRows else {
          let best = extreme(numbers + chosen, range.upperBound - chosen)
          while numbers[chosen] != best { chosen += 1 }
          return chosen
        }
        var best = numbers[chosen]
        for row in chosen..<range.upperBound where isBetter(numbers[row], best) && !isMissing(numbers[row]) {
          (chosen, best) = (row, numbers[row])
        }
        return chosen
      }
    }
    if values.storage != .double, values.storage != .int64 {
      return ranges.map { range in
        let rows = range.lazy.filter { !values.isNull(at: $0) }
        return rows.min { isLeast ? precedes(values, $0, $1) : precedes(values, $1, $0) } ?? -1
      }
    }
    return withExtendedLifetime(values) {
      let (reals, integers) = (values.pointer(Double.self), values.pointer(Int64.self))
      return switch (values.storage == .double, isLeast) {
      case (true, true): rows(reals, isMissing: { $0.isNull }, isBetter: <) { weir_range_of_doubles($0, $1).least }
      case (true, false):
        rows(reals, isMissing: { $0.isNull }, isBetter: >) { weir_range_of_doubles($0, $1).greatest }
      case (false, true): rows(integers, isMissing: { $0.isNull }, isBetter: <) { weir_range_of_integers($0, $1).least }
      case (false, false):
        rows(integers, isMissing: { $0.isNull }, isBetter: >) { weir_range_of_integers($0, $1).greatest }
      }
    }
  }

  /// The order of two strings or decimals that are not null.
  private static func precedes(_ values: Vector, _ left: Int, _ right: Int) -> Bool {
    if let texts = values as? StringVector { return ByteOrder.precedes(texts.bytes(at: left), texts.bytes(at: right)) }
    return DecimalElements.unscaled(values, left) ?? 0 < DecimalElements.unscaled(values, right) ?? 0
  }

  /// The first or last row that has a value; -1 where all are null.
  package static func valueRows(_ values: Vector, isLast: Bool, _ ranges: [Range<Int>]) -> [Int] {
    var rows: [Int] = []
    withMissing(values) { isMissing in
      rows = ranges.map { (isLast ? $0.last { !isMissing($0) } : $0.first { !isMissing($0) }) ?? -1 }
    }
    return rows
  }
}
