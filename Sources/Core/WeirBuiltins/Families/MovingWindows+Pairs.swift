import WeirAnalytics
import WeirRuntime
import WeirTables

// Two columns over the last rows, and the order of the rows of a window.
extension StandardCatalog {
  static let movingPairs: [Builtin] = [
    .movingPair("mcorr(X, Y, window, [minPeriods])", WindowPairs.correlation),
    .movingPair("mcovar(X, Y, window, [minPeriods])", WindowPairs.covariance),
    .movingPair("mcovarp(X, Y, window, [minPeriods])", WindowPairs.populationCovariance),
    .movingPair("mbeta(Y, X, window, [minPeriods])", WindowPairs.slope),
    .movingPair("mwsum(X, Y, window, [minPeriods])", WindowPairs.weightedSum),
    .movingPair("mwavg(X, Y, window, [minPeriods])", WindowPairs.weightedAverage),
    Builtin("mslr(Y, X, window, [minPeriods])", running: pairTuple(WindowPairs.intercept, WindowPairs.slope)) { call in
      let extent = try WindowArguments.moving(call, data: 1, window: 2, minPeriods: 3)
      let (y, x) = (try call.vector(0), try call.vector(1))
      return .vector(
        AnyVector(vectors: [try WindowPairs.intercept(y, x, extent), try WindowPairs.slope(y, x, extent)]))
    },
    Builtin(
      "mmse(Y, X, window, [minPeriods])", running: pairTuple(WindowPairs.slope, WindowPairs.meanSquaredError)
    ) { call in
      let extent = try WindowArguments.moving(call, data: 1, window: 2, minPeriods: 3)
      let (y, x) = (try call.vector(0), try call.vector(1))
      return .vector(
        AnyVector(vectors: [try WindowPairs.slope(y, x, extent), try WindowPairs.meanSquaredError(y, x, extent)]))
    },
  ]

  /// Several functions of `Y`, `X` and a window of rows at once.
  private static func pairTuple(_ functions: WindowPairFunction...) -> RunningForm {
    RunningForm(columns: 0..<2) { call in
      let columns = [try call.vector(0), try call.vector(1)]
      let extent = RunningExtent(try WindowArguments.moving(call, data: 1, window: 2, minPeriods: 3))
      return .tuple(of: try functions.map { try $0.running(columns, extent) })
    }
  }

  static let movingOrder: [Builtin] = [
    .moving("mmed", WindowOrder.median),
    .moving(
      "mpercentile(X, percent, window, [interpolation='linear'], [minPeriods])", window: 2, minPeriods: 4
    ) { call in try WindowOrder.percentile(try call.double(1), try OrderArguments.interpolation(call, 3)) },
    .moving(
      "mrank(X, [ascending=true], window, [ignoreNA=true], [tiesMethod='min'], [percent=false], [minPeriods])",
      window: 2, minPeriods: 6, isNumeric: false
    ) { call in WindowOrder.rank(try OrderArguments.rank(call, ascending: 1, ignoreNull: 3, ties: 4, percent: 5)) },
  ]

  static let movingIndices: [Builtin] = [
    Builtin("movingWindowIndex(X, window, [fixed=false])") { call in
      let length = try call.int(1)
      guard length >= 2 else { throw call.invalid(1, "must be at least 2") }
      return .vector(
        try WindowIndices.rows(
          count: try call.vector(0).count, length: length, isFixed: try call.bool(2, default: false)))
    },
    Builtin("movingTopNIndex(X, window, top, [ascending=true], [fixed=false], [tiesMethod='oldest'])") { call in
      let ties = try call.string(5, default: "oldest")
      guard ties == "oldest" || ties == "latest" else { throw call.invalid(5, "must be 'oldest' or 'latest'") }
      let length = try call.int(1)
      let top = try call.int(2)
      guard length >= 2 else { throw call.invalid(1, "must be at least 2") }
      guard top >= 1, top <= length else { throw call.invalid(2, "must be from 1 to the window") }
      return .vector(
        try WindowIndices.top(
          try call.vector(0), length: length, top: top, isAscending: try call.bool(3, default: true),
          isFixed: try call.bool(4, default: false),
          prefersLatest: ties == "latest"))
    },
  ]
}

/// Reads how values are ranked.
enum OrderArguments {
  static func interpolation(_ call: borrowing Call, _ index: Int) throws -> Interpolation {
    guard let interpolation = Interpolation(rawValue: try call.string(index, default: "linear")) else {
      throw call.invalid(index, "must be 'linear', 'lower', 'higher', 'nearest' or 'midpoint'")
    }
    return interpolation
  }

  static func rank(
    _ call: borrowing Call, ascending: Int, ignoreNull: Int, ties: Int, percent: Int
  ) throws -> WindowOrder.RankOptions {
    guard let method = Ranking.Ties(rawValue: try call.string(ties, default: "min")) else {
      throw call.invalid(ties, "must be 'min', 'max', 'average' or 'first'")
    }
    return WindowOrder.RankOptions(
      isAscending: try call.bool(ascending, default: true), ignoresNull: try call.bool(ignoreNull, default: true),
      ties: method,
      isPercent: try call.bool(percent, default: false))
  }
}
