import WeirAnalytics
import WeirRuntime
import WeirTables

// Functions over all rows so far.
extension StandardCatalog {
  static let cumulativeWindows: [Builtin] =
    cumulativeStatistics + cumulativePlaces + cumulativePairs + dynamicGroups + iteratedFunctions.map(\.calling)

  static let cumulativeStatistics: [Builtin] = [
    .cumulative("cumsum(X)", options: { WindowArguments.sum($0) }),
    .cumulative("cumsum2", WindowStatistics.sum2),
    .cumulative("cumsum3", WindowStatistics.sum3),
    .cumulative("cumsum4", WindowStatistics.sum4),
    .cumulative("cumprod", WindowStatistics.product),
    .cumulative("cumavg", WindowStatistics.average),
    .cumulative("cumcount", WindowStatistics.countFromFirstRow),
    .cumulative("cumvar", WindowStatistics.variance),
    .cumulative("cumvarp", WindowStatistics.populationVariance),
    .cumulative("cumstd", WindowStatistics.deviation),
    .cumulative("cumstdp", WindowStatistics.populationDeviation),
    .cumulative("cummed", WindowOrder.median),
    .cumulative("cumPositiveStreak(X)") { call in
      call.session.legacy.narrowsDecimalSums ? StreakCounting.positiveSumInDoubles : StreakCounting.positiveSum
    },
    Builtin("maxPositiveStreak(X)", axis: .aggregate) { call in
      let column = try call.vectorOrScalar(0)
      guard column.rowType.category == .integral || column.rowType.category == .logical else {
        throw call.expected(0, "integers")
      }
      return try Aggregate.maximum.whole(
        [try StreakCounting.positiveSum(column, .cumulative())], call.session.host.threads)
    }.merging(by: .positiveStreak),
    .cumulative("cumpercentile(X, percent, [interpolation='linear'])") { call in
      try WindowOrder.percentile(try call.double(1), try OrderArguments.interpolation(call, 2))
    },
    .cumulative("cumnunique(X, [ignoreNull=false])", isNumeric: false) { call in
      DistinctSoFar.count(ignoresNull: try call.bool(1, default: false))
    },
    .cumulative(
      "cumrank(X, [ascending=true], [ignoreNA=true], [tiesMethod='min'], [percent=false])", isNumeric: false
    ) { call in WindowOrder.rank(try OrderArguments.rank(call, ascending: 1, ignoreNull: 2, ties: 3, percent: 4)) },
    .cumulative(
      "cumdenseRank(X, [ascending=true], [ignoreNA=true], [percent=false], [norm='max'])", isNumeric: false
    ) { call in
      guard let norm = DistinctSoFar.RankShare(rawValue: try call.string(4, default: "max")) else {
        throw call.invalid(4, "must be 'max' or 'minmax'")
      }
      return DistinctSoFar.denseRank(
        isAscending: try call.bool(1, default: true), ignoresNull: try call.bool(2, default: true),
        share: try call.bool(3, default: false) ? norm : nil)
    },
  ]

  static let cumulativePlaces: [Builtin] = [
    .cumulative("cummax", WindowExtremes.maximum).using(by: .choosing),
    .cumulative("cummin", WindowExtremes.minimum).using(by: .choosing),
    .cumulative("cumimax", WindowExtremes.maximumIndex),
    .cumulative("cumimin", WindowExtremes.minimumIndex),
    .cumulative("cumfirstNot(X, [k])", isNumeric: false) { call in
      WindowPlaces.firstNotSoFar(try excludedValue(call, 1))
    },
    .cumulative("cumlastNot(X, [k])", isNumeric: false) { call in
      WindowPlaces.lastNotSoFar(try excludedValue(call, 1))
    },
  ]

  static let cumulativePairs: [Builtin] = [
    .cumulativePair("cumcorr(X, Y)", WindowPairs.correlation),
    .cumulativePair("cumcovar(X, Y)", WindowPairs.covariance),
    .cumulativePair("cumcovarp(X, Y)", WindowPairs.populationCovariance),
    .cumulativePair("cumbeta(Y, X)", WindowPairs.slope),
    .cumulativePair("cumwsum(X, Y)", WindowPairs.weightedSum),
    .cumulativePair("cumwavg(X, Y)", WindowPairs.weightedAverage),
  ]

  static let dynamicGroups: [Builtin] = [
    Builtin(
      alongRows: "dynamicGroupCumsum(cumValue, prevCumValue, membership, prevMembership, groupCount)",
      running: RunningForm(columns: 0..<4) { call in
        try DynamicGroups.totals(like: try (0..<4).map { try call.vectorOrScalar($0) }, count: try groupCount(call, 4))
      }),
    Builtin(
      alongRows: "dynamicGroupCumcount(membership, prevMembership, groupCount)",
      running: RunningForm(columns: 0..<2) { call in
        try DynamicGroups.sizes(like: try (0..<2).map { try call.vectorOrScalar($0) }, count: try groupCount(call, 2))
      }),
  ]

  private static func groupCount(_ call: borrowing Call, _ index: Int) throws -> Int {
    let count = try call.int(index)
    guard count >= 2, count <= 8 else { throw call.invalid(index, "must be from 2 to 8") }
    return count
  }
}
