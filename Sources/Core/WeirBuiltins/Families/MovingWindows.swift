import WeirAnalytics
import WeirRuntime
import WeirTables

// Functions over the last rows.
extension StandardCatalog {
  static let movingWindows: [Builtin] = movingStatistics + movingPlaces + movingPairs + movingOrder + movingIndices

  static let movingStatistics: [Builtin] = [
    .moving("msum(X, window, [minPeriods])", minPeriods: 2, options: { WindowArguments.sum($0) }),
    .moving("msum2", WindowStatistics.sum2),
    Builtin(
      "mavg(X, window, [minPeriods])", isConcurrent: true,
      running: RunningForm(columns: 0..<1) { call in
        let column = try call.vector(0)
        guard let weights = try placeWeights(call) else {
          return try WindowStatistics.average.running(
            [column], RunningExtent(try WindowArguments.moving(call, data: 0, window: 1, minPeriods: 2)))
        }
        return try WindowDispersion.weightedByPlace(like: [column], weights)
      }
    ) { call in
      if let weights = try placeWeights(call) {
        return try SeriesForms.each(call, 0, numericOnly: true) {
          .vector(try WindowDispersion.weightedByPlace($0, weights))
        }
      }
      let extent = try WindowArguments.moving(call, data: 0, window: 1, minPeriods: 2)
      return try SeriesForms.each(call, 0, numericOnly: true) { .vector(try WindowStatistics.average($0, extent)) }
    },
    .moving("mprod", WindowStatistics.product),
    .moving(
      "mcount(X, window, [minPeriods=1])", minPeriods: 2,
      extent: { call, extent in try WindowArguments.minimum(call, 2) == nil ? extent.fromFirstRow : extent }
    ) { _ in WindowStatistics.count },
    .moving("mvar", WindowStatistics.variance),
    .moving("mvarp", WindowStatistics.populationVariance),
    .moving("mstd", WindowStatistics.deviation),
    .moving("mstdp", WindowStatistics.populationDeviation),
    .moving("mskew(X, window, [biased=true], [minPeriods])", minPeriods: 3) { call in
      WindowStatistics.skewness(isBiased: try call.bool(2, default: true))
    },
    .moving("mkurtosis(X, window, [biased=true], [minPeriods])", minPeriods: 3) { call in
      WindowStatistics.kurtosis(isBiased: try call.bool(2, default: true))
    },
    .moving("mmad(X, window, [useMedian=false], [minPeriods])", minPeriods: 3) { call in
      WindowDispersion.absoluteDeviation(usesMedian: try call.bool(2, default: false))
    },
    .moving("mmaxPositiveStreak(X, window)", minPeriods: 2) { _ in WindowStatistics.greatestPositiveSum },
  ]

  /// The weights of `mavg` by place; nil for a number of rows.
  private static func placeWeights(_ call: borrowing Call) throws -> Vector? {
    guard call[1].vector != nil else { return nil }
    let weights = try call.vector(1)
    guard weights.count <= 1024 else { throw call.invalid(1, "must not have more than 1024 weights") }
    return weights
  }

  static let movingPlaces: [Builtin] = [
    .moving("mmax", WindowExtremes.maximum),
    .moving("mmin", WindowExtremes.minimum),
    .moving("mimax", WindowExtremes.maximumIndex),
    .moving("mimin", WindowExtremes.minimumIndex),
    position("mimaxLast", WindowExtremes.lastMaximumIndex),
    position("miminLast", WindowExtremes.lastMinimumIndex),
    windowEnd("mfirst", WindowPlaces.first),
    windowEnd("mlast", WindowPlaces.last),
    .moving("mfirstNot(X, window, [k], [minPeriods=1])", minPeriods: 3, isNumeric: false) { call in
      let excluded = try excludedValue(call, 2)
      let whole: WindowFunction.Whole = { try WindowPlaces.firstNot($0, excluded, $1) }
      return excluded == nil ? WindowScan.firstNot.function(whole) : WindowFunction(ofWindow: whole)
    },
    .moving("mlastNot(X, window, [k], [minPeriods=1])", minPeriods: 3, isNumeric: false) { call in
      let excluded = try excludedValue(call, 2)
      let whole: WindowFunction.Whole = { try WindowPlaces.lastNot($0, excluded, $1) }
      return excluded == nil ? WindowScan.lastNot.function(whole) : WindowFunction(ofWindow: whole)
    },
    .moving("mifirstNot", WindowScan.firstNotIndex.function(WindowPlaces.firstNotIndex)),
    .moving("milastNot", WindowScan.lastNotIndex.function(WindowPlaces.lastNotIndex)),
    .moving("mTopRange", WindowScan.reach(ofLess: true).function { try StreakCounting.range($0, $1, ofLess: true) }),
    .moving("mLowRange", WindowScan.reach(ofLess: false).function { try StreakCounting.range($0, $1, ofLess: false) }),
  ]

  /// A window without values has the position -1, as for `imax`, unless `minPeriods` asks for values.
  private static func position(_ name: String, _ function: WindowFunction) -> Builtin {
    .moving(
      "\(name)(X, window, [minPeriods])", minPeriods: 2,
      extent: { call, extent in
        try WindowArguments.minimum(call, 2) != nil || call.rules.hasNullWindowPositions
          ? extent : extent.includingEmpty
      }
    ) { _ in function }
  }

  private static func windowEnd(_ name: String, _ function: WindowFunction) -> Builtin {
    .moving("\(name)(X, window, [minPeriods])", minPeriods: 2) { call in
      // A window without any value has null at both ends, so a minimum of 1 needs no count.
      let least: Int = try WindowArguments.minimum(call, 2) ?? 1
      if least == 1 || call.session.legacy.countsNullsAtWindowEnds { return function }
      return WindowPlaces.countingValues(function)
    }
  }

  /// A value that is passed over, as a vector of one; nil for nothing but nulls.
  static func excludedValue(_ call: borrowing Call, _ index: Int) throws -> Vector? {
    guard call.has(index), !call[index].isNull else { return nil }
    guard call[index].isScalar || call[0].vector?.storage.isNested == true else {
      throw call.expected(index, "a scalar")
    }
    return try Vector.repeating(call[index], count: 1)
  }
}
