import WeirHost

/// Which of several equal rows at the border of the first `top` rows are taken.
package enum TopNTies: String, Sendable {
  case oldest, latest, all
}

/// The number of rows taken from each sorted window.
package enum TopNSize: Sendable {
  case rows(Int)
  /// A share of the window's rows, at least one row.
  case share(Double)

  func count(ofWindow rows: Int) -> Int {
    switch self {
    case .rows(let count): count
    case .share(let share): max(1, Int(share * Double(rows)))
    }
  }
}

/// The rows of a window in the order of a sorting column, of which the first are taken. Rows without a sorting value
/// take no part.
package struct TopNWindow {
  private let codes: CodeColumn
  private let isNull: [Bool]
  private let size: TopNSize
  private let ties: TopNTies
  /// The window's rows, by code and then by age as `ties` wants it.
  private var sorted: [Int] = []
  private var start = 0
  /// Nothing ever leaves the window, so that what is not taken now never will be.
  private let isCumulative: Bool

  /// - Throws: `.type` when the sorting column has no order.
  package init(_ sorting: Vector, ascending: Bool, size: TopNSize, ties: TopNTies, isCumulative: Bool) throws {
    // Ranks take the place of values that need several codes.
    let column =
      sorting.storage == .wide
      ? try RankKernel.denseRank(sorting, ascending: true, ignoreNull: true, asPercent: false) : sorting
    let parts = try OrderedCodes.make(SortKey(column, descending: !ascending))
    guard parts.count == 1 else {
      throw KernelError.type("a column of \(sorting.type.name) cannot be the sorting column")
    }
    codes = parts[0].codes
    isNull = (0..<sorting.count).map { sorting.isNull(at: $0) }
    self.size = size
    self.ties = ties
    self.isCumulative = isCumulative
  }

  /// Adds `row`, drops the rows before `start`, and gives the taken rows.
  /// - Throws: `.interrupted`.
  package mutating func advance(to row: Int, from newStart: Int) throws -> ArraySlice<Int> {
    try Interruption.check(atRow: row, steps: sorted.count)
    while start < newStart {
      if !isNull[start] { sorted.remove(at: position(of: start)) }
      start += 1
    }
    if !isNull[row] { sorted.insert(row, at: position(of: row)) }
    let count = taken(ofWindow: row - newStart + 1)
    if isCumulative, case .rows = size { sorted.removeLast(sorted.count - count) }
    return sorted.prefix(count)
  }

  private func taken(ofWindow rows: Int) -> Int {
    var count = min(size.count(ofWindow: rows), sorted.count)
    guard ties == .all, count > 0 else { return count }
    while count < sorted.count, codes[sorted[count]] == codes[sorted[count - 1]] { count += 1 }
    return count
  }

  /// Where `row` is or belongs.
  private func position(of row: Int) -> Int {
    var low = 0
    var high = sorted.count
    while low < high {
      let middle = (low + high) / 2
      if precedes(sorted[middle], row) { low = middle + 1 } else { high = middle }
    }
    return low
  }

  private func precedes(_ left: Int, _ right: Int) -> Bool {
    if codes[left] != codes[right] { return codes[left] < codes[right] }
    return ties == .latest ? left > right : left < right
  }
}

/// The aggregate of the rows taken.
package struct TopNAggregate: Sendable {
  /// One value of the rows of one or two columns. All calls share one array for scratch.
  fileprivate let value:
    @Sendable (_ rows: ArraySlice<Int>, _ columns: [UnsafeMutablePointer<Double>], _ scratch: inout [Double]) -> Double

  private static func ofDoubles<State: AggregateState>(
    _ state: State.Type, _ finish: @escaping @Sendable (State) -> Double
  ) -> TopNAggregate
  where State.Value == Double {
    TopNAggregate { rows, columns, _ in
      var state = State()
      for row in rows where !columns[0][row].isNull { state.add(columns[0][row]) }
      return finish(state)
    }
  }

  private static func ofPairs<State: AggregateState>(
    _ state: State.Type, _ finish: @escaping @Sendable (State) -> Double
  ) -> TopNAggregate
  where State.Value == (x: Double, y: Double) {
    TopNAggregate { rows, columns, _ in
      var state = State()
      for row in rows where !columns[0][row].isNull && !columns[1][row].isNull {
        state.add((columns[0][row], columns[1][row]))
      }
      return finish(state)
    }
  }

  private static func ofPresent(_ value: @escaping @Sendable (inout [Double]) -> Double) -> TopNAggregate {
    TopNAggregate { rows, columns, present in
      present.removeAll(keepingCapacity: true)
      for row in rows where !columns[0][row].isNull { present.append(columns[0][row]) }
      return value(&present)
    }
  }

  package static let sum = ofDoubles(DoubleSum.self) { $0.count == 0 ? .null : $0.sum }
  package static let average = ofDoubles(DoubleSum.self) { $0.average }
  package static let variance = ofDoubles(SecondMoment.self) { $0.variance }
  package static let populationVariance = ofDoubles(SecondMoment.self) { $0.populationVariance }
  package static let standardDeviation = ofDoubles(SecondMoment.self) { $0.standardDeviation }
  package static let populationDeviation = ofDoubles(SecondMoment.self) { $0.populationDeviation }
  package static let covariance = ofPairs(PairMoments.self) { $0.covariance }
  package static let populationCovariance = ofPairs(PairMoments.self) { $0.populationCovariance }
  package static let correlation = ofPairs(PairMoments.self) { $0.correlation }
  package static let weightedSum = ofPairs(WeightedSum.self) { $0.count == 0 ? .null : $0.products }
  /// The slope of a regression of the first column on the second.
  package static let slope = ofPairs(PairMoments.self) { $0.slope }
  package static func skewness(isBiased: Bool) -> TopNAggregate {
    ofPresent { HigherMoments($0).skewness(isBiased: isBiased) }
  }
  /// Null below three values, where the result would always be 1.
  package static func kurtosis(isBiased: Bool) -> TopNAggregate {
    ofPresent { $0.count < 3 ? .null : HigherMoments($0).kurtosis(isBiased: isBiased) }
  }
  package static func quantile(_ fraction: Double, _ interpolation: Interpolation) -> TopNAggregate {
    ofPresent { Quantiles.quantile(&$0, fraction, interpolation) }
  }
}

/// An aggregate over the first rows of each sorted window: `msumTopN` and similar functions.
package struct TopNKernel: Sendable {
  private let isCumulative: Bool
  private let ascending: Bool
  private let size: TopNSize
  private let ties: TopNTies
  private let aggregate: TopNAggregate
  private let isSum: Bool

  /// - Parameter isSum: sums of integers and decimals are exact, and have the type of `sum`.
  package init(
    isCumulative: Bool, ascending: Bool, size: TopNSize, ties: TopNTies, _ aggregate: TopNAggregate, isSum: Bool
  ) {
    self.isCumulative = isCumulative
    self.ascending = ascending
    self.size = size
    self.ties = ties
    self.aggregate = aggregate
    self.isSum = isSum
  }

  /// - Parameters:
  ///   - columns: one or two, as the aggregate takes.
  ///   - sorting: what the rows of a window are sorted by; rows where it is null take no part.
  ///   - first: rows before this one have no result.
  ///   - starts: for each row the first row of its window, ascending.
  /// - Returns: a value per row.
  /// - Throws: `.shape` when the columns differ in length, `.type` for columns without numbers.
  package func run(
    _ columns: [Vector], sorting: Vector, from first: Int = 0, starts: (Int) -> Int
  ) throws -> Vector {
    guard columns.allSatisfy({ $0.count == sorting.count }) else {
      throw KernelError.shape(
        "the columns have \(columns.map { String($0.count) }.joined(separator: ", ")) rows, the sorting column \(sorting.count)"
      )
    }
    if isSum, columns[0].storage.isFixedWidth, columns[0].type.isIntegerLike {
      return try integerSums(columns[0], sorting: sorting, from: first, starts: starts)
    }
    if isSum, columns[0].storage.isFixedWidth, columns[0].type.isDecimal {
      return try decimalSums(columns[0], sorting: sorting, from: first, starts: starts)
    }
    let doubles = try columns.map { try Numbers.doubles($0) }
    let pointers = doubles.map { $0.pointer(Double.self) }
    var window = try window(sorting)
    let result = try FixedVector(.double, count: sorting.count)
    let target = result.pointer(Double.self)
    var scratch: [Double] = []
    for row in 0..<sorting.count {
      let taken = try window.advance(to: row, from: starts(row))
      target[row] = row >= first ? aggregate.value(taken, pointers, &scratch) : .null
    }
    return try withExtendedLifetime(doubles) {
      isSum && columns[0].type.isIntegerLike ? try result.cast(to: .long) : result
    }
  }

  /// The sums wrap around, as those of `sum` do.
  private func integerSums(_ values: Vector, sorting: Vector, from first: Int, starts: (Int) -> Int) throws -> Vector {
    let longs = try values.cast(to: .long)
    let sums = try FixedVector(.long, count: sorting.count)
    let (source, target) = (longs.pointer(Int64.self), sums.pointer(Int64.self))
    var window = try window(sorting)
    for row in 0..<sorting.count {
      let taken = try window.advance(to: row, from: starts(row))
      var sum: Int64?
      if row >= first { for index in taken where !source[index].isNull { sum = (sum ?? 0) &+ source[index] } }
      target[row] = sum ?? .null
    }
    return withExtendedLifetime(longs) { sums }
  }

  /// - Throws: `.overflow` for a sum that its type cannot hold.
  private func decimalSums(_ values: Vector, sorting: Vector, from first: Int, starts: (Int) -> Int) throws -> Vector {
    let sums = try FixedVector(.decimal128, count: sorting.count, scale: values.scale)
    let target = sums.pointer(Int128.self)
    var window = try window(sorting)
    for row in 0..<sorting.count {
      let taken = try window.advance(to: row, from: starts(row))
      var sum: Int128?
      for index in taken where row >= first {
        guard let value = DecimalElements.unscaled(values, index) else { continue }
        let (next, overflows) = (sum ?? 0).addingReportingOverflow(value)
        guard !overflows else { throw KernelError(.overflow, "Decimal math overflow") }
        sum = next
      }
      target[row] = sum ?? .null
    }
    return values.type == .decimal32 ? try sums.cast(to: .decimal64, scale: values.scale) : sums
  }

  private func window(_ sorting: Vector) throws -> TopNWindow {
    try TopNWindow(sorting, ascending: ascending, size: size, ties: ties, isCumulative: isCumulative)
  }

  /// For windows that only grow: the rows taken so far, which later values depend on.
  /// - Throws: `.unsupported` for a share of the rows, which takes more and more of them.
  package func takenRows(_ sorting: Vector) throws -> [Int] {
    guard case .rows = size else { throw KernelError.unsupported("a share of all rows so far does not run along rows") }
    var window = try window(sorting)
    var taken: [Int] = []
    for row in 0..<sorting.count { taken = Array(try window.advance(to: row, from: 0)) }
    return taken.sorted()
  }
}
