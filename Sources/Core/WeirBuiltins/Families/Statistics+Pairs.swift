import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirTables

// Two columns to one value.
extension StandardCatalog {
  static let statisticsPairs: [Builtin] = [
    Builtin(
      "wavg(X, Y)", isAggregate: true, grouped: Aggregate.weightedAverage.byGroup,
      windowed: Aggregate.weightedAverage.byRange, merge: .weightedAverage
    ) { call in try call.pairAggregate(.weightedAverage) }.skippingNulls.ignoringOrder,
    Builtin(
      "wsum(X, Y)", isAggregate: true, grouped: Aggregate.weightedSum.byGroup, windowed: Aggregate.weightedSum.byRange,
      merge: .weightedSum
    ) { call in try call.pairAggregate(.weightedSum) }.skippingNulls.ignoringOrder,
    Builtin(
      "covar(X, Y)", aliases: ["cov"], isAggregate: true, grouped: Aggregate.covariance.byGroup,
      windowed: Aggregate.covariance.byRange
    ) { call in try call.pairAggregate(.covariance) }.merging(by: .covariance),
    Builtin(
      "covarp(X, Y)", isAggregate: true, grouped: Aggregate.populationCovariance.byGroup,
      windowed: Aggregate.populationCovariance.byRange
    ) { call in try call.pairAggregate(.populationCovariance) }.merging(by: .populationCovariance),
    Builtin(
      "corr(X, Y)", isAggregate: true, grouped: Aggregate.correlation.byGroup, windowed: Aggregate.correlation.byRange
    ) { call in try call.pairAggregate(.correlation) }.merging(by: .correlation),
    Builtin(
      "beta(Y, X)", isAggregate: true, grouped: Aggregate.slope.byGroup, windowed: Aggregate.slope.byRange
    ) { call in try call.pairAggregate(.slope) }.merging(by: .slope),
    Builtin("wcovar(X, Y, W)", isAggregate: true) { call in
      .double(try Association.weightedCovariance(try call.vector(0), try call.vector(1), weights: try call.vector(2)))
    }.merging(by: .weightedCovariance),
    Builtin("contextSum(X, Y)", isAggregate: true) { call in try ofBothPresent(call, .sum) }
      .merging(by: .again("contextSum(X, Y)", "sum(part)", columns: 2)),
    Builtin("contextSum2(X, Y)", isAggregate: true) { call in try ofBothPresent(call, .sumOfSquares) }
      .merging(by: .again("contextSum2(X, Y)", "sum(part)", columns: 2)),
    Builtin("contextCount(X, Y)", isAggregate: true) { call in try ofBothPresent(call, .count) }
      .merging(by: .again("contextCount(X, Y)", "int(sum(part))", columns: 2)),
    Builtin("crossStat(X, Y)") { call in
      .vector(try crossStat(try call.vector(0), try call.vector(1), call.session))
    }.folding(columns: 2) { call in
      let session = call.session
      return .sums { try crossStat($0[0], $0[1], session) }
    },
    Builtin("corrMatrix(X)") { call in try columnsByColumns(call, isCorrelation: true) },
    Builtin("covarMatrix(X)") { call in try columnsByColumns(call, isCorrelation: false) },
  ]

  static let statisticsDistances: [Builtin] = [
    distance("euclidean") {
      $0.euclideanDistance
    }.merging(by: .again("euclidean(X, Y)", "sqrt(sum2(part))", columns: 2)),
    distance("tanimoto") {
      $0.tanimotoDistance
    }.merging(by: .tanimoto),
    distance("cosine") {
      $0.cosineSimilarity
    }.merging(by: .cosine),
    distance("spearmanr") {
      try $0.spearman()
    },
    distance("kendall") {
      $0.kendall()
    },
    Builtin("mutualInfo(X, Y)", aliases: ["infoGain"], isAggregate: true) { call in
      if let (x, y) = PairAxis.lists(call) {
        return .vector(try Numbers.vector(try Association.mutualInformation(x.values, y.values, offsets: x.offsets)))
      }
      return try PairAxis.apply(call) { x, y in
        guard !x.hasLists, !y.hasLists else {
          throw KernelError.type("\(call.name): if one argument has a vector in each row, the other needs that too")
        }
        return .double(try Association.mutualInformation(x, y, offsets: [0, x.count])[0])
      }
    },
    Builtin("autocorr(X, lag)", axis: .aggregate) { call in
      let lag = try call.int(1)
      guard lag >= 0 else { throw call.invalid(1, "must not be negative") }
      return .double(Association.autocorrelation(try Numbers.present(try call.vectorOrScalar(0)), lag: lag))
    }.folding { call in .autocorrelation(lag: try call.int(1)) },
    Builtin("acf(X, maxLag)") { call in
      let values = try Numbers.present(try call.vector(0))
      let lags = try call.int(1)
      guard lags >= 0, lags <= max(values.count, 1) else {
        throw call.invalid(1, "must lie between 0 and the length of the series")
      }
      return .vector(
        try Numbers.vector(
          (0...lags).map { lag in
            try Interruption.check()
            return Association.autocorrelation(values, lag: lag)
          }))
    },
  ]

  @inline(never)
  private static func distance(
    _ name: String, _ value: @escaping @Sendable (inout ValuePairs) throws -> Double
  ) -> Builtin {
    Builtin("\(name)(X, Y)", isAggregate: true) { call in
      if let (x, y) = PairAxis.numberLists(call) { return .vector(try ValuePairs.measure(x, y, value)) }
      return try PairAxis.apply(call) { x, y in
        var pairs = try ValuePairs(x, y)
        return .double(try value(&pairs))
      }
    }
  }

  /// An aggregate of `X` over the rows where both arguments have a value.
  private static func ofBothPresent(_ call: borrowing Call, _ aggregate: Aggregate) throws -> Cell {
    if let (x, y) = PairAxis.numberLists(call), case let offsets = x.offsets,
      (0..<x.count).allSatisfy({ offsets[$0 + 1] - offsets[$0] <= RowRanges.separateRowsMax })
    {
      let rows: [Int] = try bothPresent(x.values, y.values)
      var kept: Int = 0
      let keptOffsets: [Int] = offsets.map { offset in
        while kept < rows.count, rows[kept] < offset { kept += 1 }
        return kept
      }
      if let result = try aggregate.byRange([try x.values.gather(rows)], RowRanges(separateAt: keptOffsets)) {
        return .vector(result)
      }
    }
    let threads = call.session.host.threads
    return try PairAxis.apply(call) { try aggregate.whole([try $0.gather(try bothPresent($0, $1))], threads) }
  }

  private static func bothPresent(_ x: Vector, _ y: Vector) throws -> [Int] {
    try (0..<x.count).filterRows { !x.isNull(at: $0) && !y.isNull(at: $0) }
  }

  private static func crossStat(_ x: Vector, _ y: Vector, _ session: SessionContext) throws -> AnyVector {
    guard x.count == y.count else {
      throw KernelError.shape("crossStat: the vectors differ in length: \(x.count) and \(y.count)")
    }
    let rows = try bothPresent(x, y)
    let (left, right) = (try x.gather(rows), try y.gather(rows))
    let threads = session.host.threads
    let result = AnyVector(capacity: 6)
    result.push(.int(rows.count))
    result.push(try Aggregate.sum.whole([left], threads))
    result.push(try Aggregate.sum.whole([right], threads))
    result.push(try Aggregate.sumOfSquares.whole([left], threads))
    result.push(try Aggregate.sumOfSquares.whole([right], threads))
    result.push(try Aggregate.weightedSum.whole([left, right], threads))
    return result
  }

  private static func columnsByColumns(_ call: borrowing Call, isCorrelation: Bool) throws -> Cell {
    guard let matrix = call[0].matrix else { throw call.expected(0, "a matrix") }
    let values = try CovarianceMatrix.values(of: matrix, isCorrelation: isCorrelation, call.session.host.threads)
    return .matrix(
      try MatrixObject(
        values: values, rows: matrix.columns, columns: matrix.columns, rowLabels: matrix.columnLabels,
        columnLabels: matrix.columnLabels))
  }
}
