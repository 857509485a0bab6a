import WeirAnalytics
import WeirRuntime
import WeirTables

// The moving averages of chart analysts.
extension StandardCatalog {
  static let chartAverages: [Builtin] = [
    chart("ema(X, window, [warmup=false])") { call in
      ChartAverages.exponential(warmup: try call.bool(2, default: false))
    },
    chart("gema(X, window, alpha)") { call in
      let alpha = try call.double(2)
      guard alpha > 0, alpha < 1 else { throw call.invalid(2, "must be between 0 and 1") }
      return ChartAverages.fading { _ in alpha }
    },
    chart("wilder(X, window)") { _ in
      ChartAverages.fading { 1 / Double($0) }
    },
    chart("sma(X, window)") { _ in
      ChartAverages.simple
    },
    chart("wma(X, window)") { _ in
      ChartAverages.weighted
    },
    chart("trima(X, window)") { _ in
      ChartAverages.triangular
    },
    chart("dema(X, window)") {
      _ in ChartAverages.double
    },
    chart("tema(X, window)") {
      _ in ChartAverages.triple
    },
    chart("kama(X, window)") { _ in ChartAverages.adaptive },
    chart("t3(X, window, [vfactor=1.0])") { call in
      let factor = try call.double(2, default: 1)
      guard factor >= 0, factor <= 1 else { throw call.invalid(2, "must be from 0 to 1") }
      return ChartAverages.tillson(factor: factor)
    },
    chart("ma(X, window, maType)") { call in try average(ofKind: try call.int(2), call) },
    Builtin(
      "linearTimeTrend(X, window)",
      running: RunningForm(columns: 0..<1) { call in
        try ChartAverages.timeTrend(like: try call.vector(0), window: try chartWindow(call))
      }
    ) { call in
      let window = try chartWindow(call)
      let result = AnyVector(capacity: 2)
      for part in 0..<2 {
        result.push(
          try SeriesForms.each(call, 0, numericOnly: true) { column in
            .vector(try ChartAverages.timeTrend(column, window: window, isSlope: part == 1))
          })
      }
      return .vector(result)
    },
  ]

  /// A moving average of one column: `name(X, window, …)`.
  /// - Parameter average: reads the options of the call.
  @inline(never)
  private static func chart(
    _ signature: String, _ average: @escaping @Sendable (borrowing Call) throws -> ChartAverage
  ) -> Builtin {
    Builtin(
      signature,
      running: RunningForm(columns: 0..<1) { call in
        try average(call).running([try call.vector(0)], try chartWindow(call))
      }
    ) { call in
      let average = try average(call)
      let window = try chartWindow(call)
      return try SeriesForms.each(call, 0, numericOnly: true) { .vector(try average.whole($0, window)) }
    }
  }

  private static func chartWindow(_ call: borrowing Call) throws -> Int {
    let window = try call.int(1)
    guard window > 0, window <= 1 << 30 else { throw call.invalid(1, "must be greater than 1") }
    return window
  }

  private static func average(ofKind kind: Int, _ call: borrowing Call) throws -> ChartAverage {
    switch kind {
    case 0: return ChartAverages.simple
    case 1: return ChartAverages.exponential()
    case 2: return ChartAverages.weighted
    case 3: return ChartAverages.double
    case 4: return ChartAverages.triple
    case 5: return ChartAverages.triangular
    case 6: return ChartAverages.adaptive
    case 8: return ChartAverages.tillson(factor: 1)
    default: throw call.invalid(2, "must be 0 to 6 or 8")
    }
  }
}
