import CKernels
import WeirHost

/// The sum of integers, which wraps as the language's arithmetic does, and how many there were.
struct IntegerSum: AggregateState {
  var sum: Int64 = 0
  var count = 0

  @inline(__always)
  mutating func add(_ value: Int64) {
    sum &+= value
    count &+= 1
  }

  @inline(__always)
  mutating func merge(_ later: IntegerSum) {
    sum &+= later.sum
    count &+= later.count
  }
}

struct DoubleSum: AggregateState {
  var sum = 0.0
  var count = 0

  @inline(__always)
  mutating func add(_ value: Double) {
    sum += value
    count &+= 1
  }

  @inline(__always)
  mutating func merge(_ later: DoubleSum) {
    sum += later.sum
    count &+= later.count
  }

  var average: Double { count == 0 ? .null : sum / Double(count) }
}

extension Aggregate {
  /// Integers and BOOLs sum to a LONG, floats to a DOUBLE, decimals to the next wider decimal; null when there is no
  /// value.
  package static let sum = Aggregate { columns, threads in
    if let wide = try DecimalSum.whole(columns[0]) { return wide }
    if let integers = wholeIntegers(columns[0], threads) {
      return integers.count == 0 ? .null(.long) : .long(integers.sum)
    }
    let total = try wholeDoubles(columns[0], threads)
    return .double(total.count == 0 ? .null : total.sum)
  } byGroup: { columns, grouping in
    let (column, grouping) = try grouping.flattening(columns[0])
    return try sums(column, grouping)
  } byRange: { columns, ranges in
    try sums(columns[0], ranges)
  }

  @inline(__always)
  private static func sums(_ column: Vector, _ rows: some StateRows) throws -> Vector? {
    if column.rowType.isDecimal { return try DecimalSum.sums(column, rows) }
    if let integers = integers(column) { return try longs(try rows.integerSums(integers)) }
    return try finished(try rows.doubleSums(try Numbers.doubles(column))) { $0.count == 0 ? .null : $0.sum }
  }

  /// A DOUBLE.
  package static let average = Aggregate { columns, threads in
    if let longs = integers(columns[0]), longs.storage == .int64 {
      let rows = IntegerRows(values: longs.pointer(Int64.self))
      return .double(
        withExtendedLifetime(longs) {
          Reduction.whole(rows, count: longs.count, threads: threads, LongAverage.self).average
        })
    }
    if let integers = wholeIntegers(columns[0], threads) {
      return .double(integers.count == 0 ? .null : Double(integers.sum) / Double(integers.count))
    }
    return .double(try wholeDoubles(columns[0], threads).average)
  } byGroup: { columns, grouping in
    let (column, grouping) = try grouping.flattening(columns[0])
    return try averages(column, grouping)
  } byRange: { columns, ranges in
    try averages(columns[0], ranges, isExact: ranges.areSeparate && columns[0].storage == .int64)
  }

  @inline(__always)
  private static func averages(_ column: Vector, _ rows: some StateRows, isExact: Bool = false) throws -> Vector? {
    if let integers = integers(column) {
      guard !isExact, sumsFit(integers) else {
        let longs = IntegerRows(values: integers.pointer(Int64.self))
        return try withExtendedLifetime(integers) { try finished(rows.states(longs, LongAverage.self)) { $0.average } }
      }
      return try finished(try rows.integerSums(integers)) { $0.count == 0 ? .null : Double($0.sum) / Double($0.count) }
    }
    return try finished(try rows.doubleSums(try Numbers.doubles(column))) { $0.average }
  }

  /// Whether the values are so small that no sum of them leaves a LONG.
  private static func sumsFit(_ column: FixedVector) -> Bool {
    guard column.storage == .int64 else { return true }
    let values = column.pointer(Int64.self)
    var bits: UInt64 = 0
    for row in 0..<column.count { bits |= values[row].isNull ? 0 : UInt64(bitPattern: values[row] ^ values[row] >> 63) }
    return bits.leadingZeroBitCount > Int.bitWidth - column.count.leadingZeroBitCount
  }

  private static func integers(_ column: Vector) -> FixedVector? {
    column.type.isIntegerLike ? column as? FixedVector : nil
  }

  /// The sum of a column of integers; nil for any other column.
  private static func wholeIntegers(_ vector: Vector, _ threads: any Threads) -> IntegerSum? {
    guard vector.type.isIntegerLike, vector is FixedVector else { return nil }
    let width = vector.storage.width
    guard vector.count >= RowPieces.parallelRowsMin else {
      let total = withExtendedLifetime(vector) { weir_total_of_integers(vector.raw, width, vector.count) }
      return IntegerSum(sum: total.sum, count: total.count)
    }
    var sums = [IntegerSum](repeating: IntegerSum(), count: RowPieces.count(rows: vector.count, threads))
    sums.withUnsafeMutableBufferPointer { sums in
      // The pointer, because a buffer that is captured `inout` cannot be written from several threads.
      let target = sums.baseAddress
      RowPieces.forEach(rows: vector.count, threads) { piece, rows in
        for start in stride(from: rows.lowerBound, to: rows.upperBound, by: Reduction.morselRows) {
          guard !StopFlag.isRaised else { return }
          let count = min(Reduction.morselRows, rows.upperBound - start)
          let total = weir_total_of_integers(vector.raw + start * width, width, count)
          target?[piece].merge(IntegerSum(sum: total.sum, count: total.count))
        }
      }
    }
    return sums.reduce(into: IntegerSum()) { $0.merge($1) }
  }

  static func longs(_ states: [IntegerSum]) throws -> Vector {
    let result = try FixedVector(.long, count: states.count)
    let target = result.pointer(Int64.self)
    for group in states.indices { target[group] = states[group].count == 0 ? .null : states[group].sum }
    return result
  }

  /// Morsel by morsel as `Reduction.whole`, eight sums at a time.
  private static func wholeDoubles(_ vector: Vector, _ threads: any Threads) throws -> DoubleSum {
    let values = try Numbers.doubles(vector)
    let base = values.pointer(Double.self)
    let morsels = (values.count + Reduction.morselRows - 1) / Reduction.morselRows
    guard morsels > 1 else { return withExtendedLifetime(values) { eightAtATime(base, values.count) } }
    var sums = [DoubleSum](repeating: DoubleSum(), count: morsels)
    sums.withUnsafeMutableBufferPointer { sums in
      // The pointer, because a buffer that is captured `inout` cannot be written from several threads.
      let target = sums.baseAddress
      Reduction.perform(morsels, values.count, threads) { morsel in
        let start = morsel * Reduction.morselRows
        target?[morsel] = eightAtATime(base + start, min(Reduction.morselRows, values.count - start))
      }
    }
    return sums.reduce(into: DoubleSum()) { $0.merge($1) }
  }

  static func eightAtATime(_ values: UnsafeMutablePointer<Double>, _ count: Int) -> DoubleSum {
    var sums = EightSums()
    sums.add(values, count)
    return sums.total
  }
}
