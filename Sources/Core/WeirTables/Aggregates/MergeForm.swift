import CKernels

/// How partial aggregates, one per partition, are merged into the value over all rows.
package struct MergeForm: Sendable {
  /// The row that has the value of an aggregate.
  package enum Pick: Sendable { case least, greatest, first, last }

  package let state: PartialState
  /// The number of columns that the aggregate takes. A call with another number of arguments cannot be merged.
  package let columnCount: Int
  /// Whether the grouped kernel reads the cached sums of one column; see `RowGrouping.prepareSums`.
  package let readsSums: Bool
  /// Merges the partial aggregates: the columns of `state`, with the partitions in the order of their rows.
  /// Gives one value per group; nil when these types cannot be merged.
  package let merged: @Sendable (_ values: [Vector], _ grouping: RowGrouping) throws -> Vector?
  /// States that rows are added to batch by batch.
  package let slots: SlotsMaker
  /// Nil for an aggregate that needs the values of all rows.
  package let pick: Pick?

  init(
    _ state: PartialState, columnCount: Int = 1, readsSums: Bool = false, pick: Pick? = nil,
    slots: @escaping SlotsMaker,
    merged: @escaping @Sendable (_ values: [Vector], _ grouping: RowGrouping) throws -> Vector?
  ) {
    self.state = state
    self.columnCount = columnCount
    self.readsSums = readsSums
    self.slots = slots
    self.pick = pick
    self.merged = { values, grouping in
      let result: Vector? = try merged(values, grouping)
      if pick == nil, let result { try MergeForm.propagateNaN(of: values[0], grouping, to: result) }
      return result
    }
  }

  /// A partial value that is NaN, such as the sum of both infinities, makes its group NaN. Merging has skipped it.
  private static func propagateNaN(of partials: Vector, _ grouping: RowGrouping, to result: Vector) throws {
    guard partials.storage == .double else { return }
    let (values, ids) = (partials.pointer(Double.self), grouping.ids.pointer(Int32.self))
    for row in 0..<partials.count where values[row].isNaN { try result.set(Int(ids[row]), .double(.nan)) }
  }

  /// An aggregate of values that are its own for parts: a sum of sums.
  private static func again(_ aggregate: Aggregate, _ slots: @escaping SlotsMaker, pick: Pick? = nil) -> MergeForm {
    MergeForm(.aggregates([aggregate]), pick: pick, slots: slots) { try aggregate.byGroup($0, $1) }
  }

  package static let sum = MergeForm(.aggregates([.sum]), readsSums: true, slots: AggregateSlots.sum) {
    // The partial sums of DECIMAL32 would be widened a second time.
    $0[0].type == .decimal64 ? nil : try Aggregate.sum.byGroup($0, $1)
  }
  package static let maximum = again(.maximum, AggregateSlots.maximum, pick: .greatest)
  package static let minimum = again(.minimum, AggregateSlots.minimum, pick: .least)
  package static let first = again(.first, AggregateSlots.first, pick: .first)
  package static let last = again(.last, AggregateSlots.last, pick: .last)
  package static let firstPresent = again(.firstPresent, AggregateSlots.firstPresent)
  package static let lastPresent = again(.lastPresent, AggregateSlots.lastPresent)
  package static let product = again(
    .product, AggregateSlots.ofDoubles(Product.self) { $0.isEmpty ? .null : $0.product })
  package static let sumOfSquares = sums(.sumOfSquares, AggregateSlots.ofDoubles(PowerSum<Square>.self) { $0.total })
  package static let sumOfCubes = sums(.sumOfCubes, AggregateSlots.ofDoubles(PowerSum<Cube>.self) { $0.total })
  package static let sumOfFourths = sums(.sumOfFourths, AggregateSlots.ofDoubles(PowerSum<Fourth>.self) { $0.total })
  package static let weightedSum = sums(
    .weightedSum, AggregateSlots.ofPairs(WeightedSum.self) { $0.count == 0 ? .null : $0.products }, columnCount: 2)
  package static let size = counts(.size, AggregateSlots.size)
  package static let count = counts(.count, AggregateSlots.count)

  private static func sums(
    _ part: Aggregate, _ slots: @escaping SlotsMaker, columnCount: Int = 1
  ) -> MergeForm {
    MergeForm(.aggregates([part]), columnCount: columnCount, slots: slots) { try Aggregate.sum.byGroup($0, $1) }
  }

  private static func counts(_ part: Aggregate, _ slots: @escaping SlotsMaker) -> MergeForm {
    MergeForm(.aggregates([part]), slots: slots) { values, grouping in
      guard let sums = try Aggregate.sum.byGroup(values, grouping) else { return nil }
      let isLarge = sums.type == .long && (0..<sums.count).contains { sums.pointer(Int64.self)[$0] > Int32.max }
      return try isLarge ? sums : sums.cast(to: .int)
    }
  }

  // MARK: Moments

  package static let average = MergeForm(
    .aggregates([.average, .count]), readsSums: true, slots: AggregateSlots.average
  ) {
    values, grouping in
    try Aggregate.weightedAverage.byGroup(values, grouping)
  }

  package static let weightedAverage = MergeForm(
    .aggregates([.weightedSum, .weights]), columnCount: 2,
    slots: AggregateSlots.ofPairs(WeightedSum.self) {
      $0.count == 0 || $0.weights == 0 ? .null : $0.products / $0.weights
    }
  ) { values, grouping in
    guard let sums = try Aggregate.sum.byGroup([values[0]], grouping),
      let weights = try Aggregate.sum.byGroup([values[1]], grouping)
    else { return nil }
    return try ratio(sums, weights) { $0 / $1 }
  }

  package static let rootMeanSquare = MergeForm(
    .aggregates([.sumOfSquares, .count]),
    slots: AggregateSlots.ofDoubles(PowerSum<Square>.self) {
      $0.count == 0 ? .null : ($0.sum / Double($0.count)).squareRoot()
    }
  ) { values, grouping in
    guard let squares = try Aggregate.sum.byGroup([values[0]], grouping),
      let counts = try Aggregate.sum.byGroup([values[1]], grouping)
    else { return nil }
    return try ratio(squares, try counts.cast(to: .double)) { ($0 / $1).squareRoot() }
  }

  /// Null where there is nothing to divide, or to divide by.
  private static func ratio(
    _ dividends: Vector, _ divisors: Vector, _ divide: (Double, Double) -> Double
  ) throws -> Vector {
    let result = try FixedVector(.double, count: dividends.count)
    for row in 0..<dividends.count {
      let (dividend, divisor) = (dividends.cell(at: row).rawDouble, divisors.cell(at: row).rawDouble)
      result.pointer(Double.self)[row] =
        dividend.isNull || divisor.isNull || divisor == 0 ? .null : divide(dividend, divisor)
    }
    return result
  }

  package static let variance = spread { $0.variance }
  package static let populationVariance = spread { $0.populationVariance }
  package static let standardDeviation = spread { $0.standardDeviation }
  package static let populationDeviation = spread { $0.populationDeviation }
  package static let standardError = spread { $0.standardError }

  private static func spread(_ statistic: @escaping @Sendable (SecondMoment) -> Double) -> MergeForm {
    MergeForm(.moments, slots: AggregateSlots.ofDoubles(SecondMoment.self, statistic)) { values, grouping in
      try RangeMoments(columns: values).merged(by: grouping, statistic)
    }
  }
}
