import WeirAnalytics
import WeirRuntime
import WeirTables

// Functions over windows of time.
extension StandardCatalog {
  static let timeWindows: [Builtin] = timedStatistics + timedPlaces + timedPairs + timedOrder + chartAverages

  static let timedStatistics: [Builtin] = [
    .timed("tmsum(T, X, window)", options: { WindowArguments.sum($0) }),
    .timed("tmsum2", WindowStatistics.sum2),
    .timed("tmavg", WindowStatistics.average),
    .timed("tmprod", WindowStatistics.product),
    .timed("tmcount", WindowStatistics.countFromFirstRow),
    .timed("tmvar", WindowStatistics.variance),
    .timed("tmvarp", WindowStatistics.populationVariance),
    .timed("tmstd", WindowStatistics.deviation),
    .timed("tmstdp", WindowStatistics.populationDeviation),
    .timed("tmskew(T, X, window, [biased=true])") { call in
      WindowStatistics.skewness(isBiased: try call.bool(3, default: true))
    },
    .timed("tmkurtosis(T, X, window, [biased=true])") { call in
      WindowStatistics.kurtosis(isBiased: try call.bool(3, default: true))
    },
  ]

  static let timedPlaces: [Builtin] = [
    .timed("tmmax", WindowExtremes.maximum),
    .timed("tmmin", WindowExtremes.minimum),
    .timed("tmfirst", WindowPlaces.first),
    .timed("tmlast", WindowPlaces.last),
    .timed("tmTopRange", WindowScan.reach(ofLess: true).function { try StreakCounting.range($0, $1, ofLess: true) }),
    .timed("tmLowRange", WindowScan.reach(ofLess: false).function { try StreakCounting.range($0, $1, ofLess: false) }),
    Builtin(
      "tmove(T, X, window)",
      running: RunningForm(columns: 0..<2) { call in
        try .movedInTime(by: try WindowArguments.length(call, 2), like: [try call.vector(0), try call.vector(1)])
      }
    ) { call in
      let times = try call.vectorOrScalar(0)
      let data = try Builtin.checked(call, try call.vectorOrScalar(1))
      return .vector(try TimeSpan.valuesBefore(data, times, try WindowArguments.length(call, 2)))
    },
    Builtin(
      "tmovingWindowData(T, X, window, [leftClosed=false])",
      running: RunningForm(columns: 0..<2) { call in
        try call.checkSpan(2, of: call[0])
        let (span, isLeftClosed) = (EmbeddedValue(call[2].copy()), try call.bool(3, default: false))
        return .replaying(
          check: { columns, groups, kept in try RunningFunction.checkTimes(columns[0], groups, kept) },
          kept: { columns in
            let starts = try TimeSpan.windowStarts(columns[0], span: span.cell, leftClosed: isLeftClosed)
            return starts.last.map { Array($0..<starts.count) } ?? []
          }
        ) { try listedTimeWindows($0[0], $0[1], span.cell, isLeftClosed: isLeftClosed) }
      }
    ) { call in
      let data = try Builtin.checked(call, try call.vectorOrScalar(1))
      try call.checkSpan(2, of: call[0])
      return .vector(
        try listedTimeWindows(
          try call.vectorOrScalar(0), data, call[2], isLeftClosed: try call.bool(3, default: false)))
    },
  ]

  private static func listedTimeWindows(
    _ times: Vector, _ data: Vector, _ span: borrowing Cell, isLeftClosed: Bool
  ) throws -> Vector {
    try WindowIndices.values(data, .from(try TimeSpan.windowStarts(times, span: span, leftClosed: isLeftClosed)))
  }

  static let timedPairs: [Builtin] = [
    .timedPair("tmcorr(T, X, Y, window)", WindowPairs.correlation),
    .timedPair("tmcovar(T, X, Y, window)", WindowPairs.covariance),
    .timedPair("tmcovarp(T, X, Y, window)", WindowPairs.populationCovariance),
    .timedPair("tmbeta(T, Y, X, window)", WindowPairs.slope),
    .timedPair("tmwsum(T, X, Y, window)", WindowPairs.weightedSum),
    .timedPair("tmwavg(T, X, Y, window)", WindowPairs.weightedAverage),
  ]

  static let timedOrder: [Builtin] = [
    .timed("tmmed", WindowOrder.median),
    .timed("tmpercentile(T, X, percent, window, [interpolation='linear'])", window: 3) { call in
      try WindowOrder.percentile(try call.double(2), try OrderArguments.interpolation(call, 4))
    },
    .timed(
      "tmrank(T, X, [ascending=true], window, [ignoreNA=true], [tiesMethod='min'], [percent=false])", window: 3,
      isNumeric: false
    ) { call in WindowOrder.rank(try OrderArguments.rank(call, ascending: 2, ignoreNull: 4, ties: 5, percent: 6)) },
  ]
}
