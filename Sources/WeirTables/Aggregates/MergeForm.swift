import CKernels

/// How partial aggregates, one per partition, are merged into the value over all rows.
package struct MergeForm: Sendable {
  /// The row that has the value of an aggregate.
  package enum Pick: Sendable { case least, greatest, first, last }

  /// The partial aggregates that each partition computes. A single one is the aggregate itself.
  package let parts: [Aggregate]
  /// The number of columns that the aggregate takes. A call with another number of arguments cannot be merged.
  package let columnCount: Int
  /// Whether the grouped kernel reads the cached sums of one column; see `RowGrouping.prepareSums`.
  package let readsSums: Bool
  /// Merges the partial aggregates: one column for each of `parts`, with the partitions in the order of their rows.
  /// Gives one value per group; nil when these types cannot be merged.
  package let merged: @Sendable (_ values: [Vector], _ grouping: RowGrouping) throws -> Vector?
  /// States that rows are added to batch by batch.
  package let slots: SlotsMaker
  /// Nil for an aggregate that needs the values of all rows.
  package let pick: Pick?

  init(
    _ parts: [Aggregate], columnCount: Int = 1, readsSums: Bool = false, pick: Pick? = nil, slots: @escaping SlotsMaker,
    merged: @escaping @Sendable (_ values: [Vector], _ grouping: RowGrouping) throws -> Vector?
  ) {
    self.parts = parts
    self.columnCount = columnCount
    self.readsSums = readsSums
    self.slots = slots
    self.pick = pick
    self.merged = merged
  }

  /// An aggregate of values that are its own for parts: a sum of sums.
  private static func again(_ aggregate: Aggregate, _ slots: @escaping SlotsMaker, pick: Pick? = nil) -> MergeForm {
    MergeForm([aggregate], pick: pick, slots: slots) { try aggregate.byGroup($0, $1) }
  }

  package static let sum = MergeForm([.sum], readsSums: true, slots: AggregateSlots.sum) {
    try Aggregate.sum.byGroup($0, $1)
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
    MergeForm([part], columnCount: columnCount, slots: slots) { try Aggregate.sum.byGroup($0, $1) }
  }

  private static func counts(_ part: Aggregate, _ slots: @escaping SlotsMaker) -> MergeForm {
    MergeForm([part], slots: slots) { values, grouping in
      guard let sums = try Aggregate.sum.byGroup(values, grouping) else { return nil }
      let isLarge = sums.type == .long && (0..<sums.count).contains { sums.pointer(Int64.self)[$0] > Int32.max }
      return try isLarge ? sums : sums.cast(to: .int)
    }
  }

  // MARK: Moments

  package static let average = MergeForm([.average, .count], readsSums: true, slots: AggregateSlots.average) {
    values, grouping in
    try Aggregate.weightedAverage.byGroup(values, grouping)
  }

  package static let weightedAverage = MergeForm(
    [.weightedSum, .weights], columnCount: 2,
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
    [.sumOfSquares, .count],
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
        dividend.isMissing || divisor.isMissing || divisor == 0 ? .null : divide(dividend, divisor)
    }
    return result
  }

  package static let variance = spread({ $0.variance }) { $0.variance }
  package static let populationVariance = spread({ $0.populationVariance }) { $0.populationVariance }
  package static let standardDeviation = spread({ $0.standardDeviation }) { $0.variance.rooted }
  package static let populationDeviation = spread({ $0.populationDeviation }) { $0.populationVariance.rooted }
  package static let standardError = spread({ $0.standardError }) {
    ($0.variance.isMissing ? .null : $0.variance / $0.count).rooted
  }

  /// - Parameter value: the same of a state over rows.
  private static func spread(
    _ value: @escaping @Sendable (SecondMoment) -> Double, _ finish: @escaping @Sendable (MergedSpread) -> Double
  ) -> MergeForm {
    MergeForm(
      [.average, .count, .populationVariance], slots: AggregateSlots.ofDoubles(SecondMoment.self, value)
    ) { values, grouping in
      var states = [MergedSpread](repeating: MergedSpread(), count: grouping.groupCount)
      let ids = grouping.ids.pointer(Int32.self)
      for row in 0..<grouping.rowCount {
        let count = Double(values[1].cell(at: row).rawInteger)
        guard count > 0 else { continue }
        states[Int(ids[row])].add(
          mean: values[0].cell(at: row).rawDouble, count: count, variance: values[2].cell(at: row).rawDouble)
      }
      return try Aggregate.finished(states, finish)
    }
  }
}

/// Count, mean and squared distances from it, of parts that each have their own: Chan, Golub and LeVeque, "Updating
/// formulae and a pairwise algorithm for computing sample variances" (1979).
private struct MergedSpread {
  private(set) var count = 0.0
  private var mean = 0.0
  private var scatter = 0.0

  mutating func add(mean other: Double, count added: Double, variance: Double) {
    let distance = other - mean
    let total = count + added
    scatter += variance * added + distance * distance * count * added / total
    mean += distance * added / total
    count = total
  }

  var variance: Double { count < 2 ? .null : scatter / (count - 1) }
  var populationVariance: Double { count < 1 ? .null : scatter / count }
}

extension Double {
  /// The square root; null of null.
  fileprivate var rooted: Double { isMissing ? .null : squareRoot() }
}
