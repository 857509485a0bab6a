import WeirRuntime
import WeirTables

// Aggregates: a vector to one value.
extension StandardCatalog {
  static let statistics: [Builtin] = [
    statisticsSums, statisticsSpread, statisticsExtremes, statisticsPlaces, statisticsQuantiles, statisticsPairs,
    statisticsDistances, statisticsHistograms,
    statisticsSeries, statisticsExponential,
  ].flatMap { $0 }

  static let statisticsSums: [Builtin] = [
    Builtin(
      "sum(X)", axis: .aggregate, grouped: Aggregate.sum.byGroup, windowed: Aggregate.sum.byRange, merge: .sum,
      chain: .aggregate(.sum)
    ) { call in try call.aggregate(.sum) }.skippingNulls.ignoringOrder,
    Builtin(
      "avg(X)", aliases: ["mean"], axis: .aggregate, grouped: Aggregate.average.byGroup,
      windowed: Aggregate.average.byRange, merge: .average, chain: .aggregate(.average)
    ) { call in try call.aggregate(.average) }.skippingNulls.ignoringOrder,
    Builtin(
      "count(X)", isAggregate: true, grouped: Aggregate.count.byGroup, windowed: Aggregate.count.byRange, merge: .count
    ) { call in try count(call) }.onRows(.counting).skippingNulls.ignoringOrder,
    Builtin(
      "sum2(X)", axis: .aggregate, grouped: Aggregate.sumOfSquares.byGroup, windowed: Aggregate.sumOfSquares.byRange,
      merge: .sumOfSquares
    ) { call in try call.aggregate(.sumOfSquares) }.skippingNulls.ignoringOrder,
    Builtin(
      "sum3(X)", axis: .aggregate, grouped: Aggregate.sumOfCubes.byGroup, windowed: Aggregate.sumOfCubes.byRange,
      merge: .sumOfCubes
    ) { call in try call.aggregate(.sumOfCubes) },
    Builtin(
      "sum4(X)", axis: .aggregate, grouped: Aggregate.sumOfFourths.byGroup, windowed: Aggregate.sumOfFourths.byRange,
      merge: .sumOfFourths
    ) { call in try call.aggregate(.sumOfFourths) },
    Builtin(
      "prod(X)", axis: .aggregate, grouped: Aggregate.product.byGroup, windowed: Aggregate.product.byRange,
      merge: .product
    ) { call in try call.aggregate(.product) }.skippingNulls,
    Builtin(
      "rms(X)", axis: .aggregate, grouped: Aggregate.rootMeanSquare.byGroup, windowed: Aggregate.rootMeanSquare.byRange,
      merge: .rootMeanSquare
    ) { call in try call.aggregate(.rootMeanSquare) },
    Builtin(
      "nunique(X, [ignoreNull=false])", isAggregate: true,
      grouped: { columns, grouping in
        columns.count == 1 ? try Aggregate.distinctCount(ignoreNull: false).byGroup(columns, grouping) : nil
      }
    ) { call in try distinctCount(call) }.ignoringOrder.using(by: .measuring),
  ]

  static let statisticsSpread: [Builtin] = [
    Builtin(
      "var(X)", axis: .aggregate, grouped: Aggregate.variance.byGroup, windowed: Aggregate.variance.byRange,
      merge: .variance
    ) { call in try call.aggregate(.variance) }.skippingNulls.ignoringOrder,
    Builtin(
      "varp(X)", axis: .aggregate, grouped: Aggregate.populationVariance.byGroup,
      windowed: Aggregate.populationVariance.byRange, merge: .populationVariance
    ) { call in try call.aggregate(.populationVariance) }.skippingNulls.ignoringOrder,
    Builtin(
      "std(X)", axis: .aggregate, grouped: Aggregate.standardDeviation.byGroup,
      windowed: Aggregate.standardDeviation.byRange, merge: .standardDeviation
    ) { call in try call.aggregate(.standardDeviation) }.skippingNulls.ignoringOrder,
    Builtin(
      "stdp(X)", axis: .aggregate, grouped: Aggregate.populationDeviation.byGroup,
      windowed: Aggregate.populationDeviation.byRange, merge: .populationDeviation
    ) { call in try call.aggregate(.populationDeviation) }.skippingNulls.ignoringOrder,
    Builtin(
      "sem(X)", axis: .aggregate, grouped: Aggregate.standardError.byGroup, windowed: Aggregate.standardError.byRange,
      merge: .standardError
    ) { call in try call.aggregate(.standardError) },
    Builtin(
      "skew(X, [biased=true])", axis: .aggregate,
      grouped: { columns, grouping in
        columns.count == 1 ? try Aggregate.skewness(isBiased: true).byGroup(columns, grouping) : nil
      }
    ) { call in try call.aggregate(.skewness(isBiased: try call.bool(1, default: true))) }.merging(by: .skewness),
    Builtin(
      "kurtosis(X, [biased=true])", axis: .aggregate,
      grouped: { columns, grouping in
        columns.count == 1 ? try Aggregate.kurtosis(isBiased: true).byGroup(columns, grouping) : nil
      }
    ) { call in try call.aggregate(.kurtosis(isBiased: try call.bool(1, default: true))) }.merging(by: .kurtosis),
    Builtin(
      "mad(X, [useMedian=false])", axis: .aggregate,
      grouped: { columns, grouping in
        columns.count == 1 ? try Aggregate.meanAbsoluteDeviation(useMedian: false).byGroup(columns, grouping) : nil
      }
    ) { call in try call.aggregate(.meanAbsoluteDeviation(useMedian: try call.bool(1, default: false))) },
  ]

  private static func count(_ call: borrowing Call) throws -> Cell {
    switch call[0].heapKind {
    case .table: .int(call[0].table?.rowCount ?? 0)
    case .matrix:
      try Aggregate.count.whole([call[0].unsafeObject(as: MatrixObject.self).values], call.session.threads)
    case .set: .int(call[0].set?.count ?? 0)
    case .dictionary: try Aggregate.count.whole([try call.dictionary(0).values], call.session.threads)
    case .vector, .pair: try Aggregate.count.whole([try PairAxis.column(call, 0)], call.session.threads)
    case .resource:
      .int(try call[0].segmentedTable?.partitions().counted().rowCount ?? call[0].readableRows()?.rowCount ?? 1)
    default: .int(call[0].isNull ? 0 : 1)
    }
  }

  private static func distinctCount(_ call: borrowing Call) throws -> Cell {
    let ignoreNull = try call.bool(1, default: false)
    let aggregate = Aggregate.distinctCount(ignoreNull: ignoreNull)
    if let tuple = call[0].tuple, tuple.count > 0,
      (0..<tuple.count).allSatisfy({ index in tuple.withCell(index) { $0.form == .vector } })
    {
      return try aggregate.whole((0..<tuple.count).compactMap { tuple.cell(at: $0).vector }, call.session.threads)
    }
    return try aggregate.whole([try call.aggregateColumn(0)], call.session.threads)
  }
}
