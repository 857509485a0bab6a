import WeirAnalytics
import WeirRuntime
import WeirTables

// The moving averages of chart analysts.
extension StandardCatalog {
  static let chartAverages: [Builtin] = [
    chart(
      "ema(X, window, [warmup=false])", "The exponential moving average, which each value moves by 2/(window+1).",
      Example("ema(1 2 3 5, 3)", gives: "[,,2,3.5]")
    ) { call in ChartAverages.exponential(warmup: try call.bool(2, default: false)) },
    chart(
      "gema(X, window, alpha)", "The exponential moving average, which each value moves by `alpha`.",
      Example("gema(1 2 3 5, 3, 0.5)", gives: "[,,2,3.5]")
    ) { call in
      let alpha = try call.double(2)
      guard alpha > 0, alpha < 1 else { throw call.invalid(2, "must be between 0 and 1") }
      return ChartAverages.fading { _ in alpha }
    },
    chart(
      "wilder(X, window)", "The exponential moving average, which each value moves by 1/window.",
      Example("wilder(1 2 3 5, 3)", gives: "[,,2,3]")
    ) { _ in
      ChartAverages.fading { 1 / Double($0) }
    },
    chart("sma(X, window)", "The simple moving average.", Example("sma(1 2 3 5, 2)", gives: "[,1.5,2.5,4]")) { _ in
      ChartAverages.simple
    },
    chart(
      "wma(X, window)", "The moving average with weights that grow by one from row to row.",
      Example("wma(1 2 4, 2)", gives: "[,1.666667,3.333333]")
    ) { _ in
      ChartAverages.weighted
    },
    chart(
      "trima(X, window)", "The triangular moving average: the average of averages.",
      Example("trima(1 2 4 8, 3)", gives: "[,,2.25,4.5]")
    ) { _ in
      ChartAverages.triangular
    },
    chart("dema(X, window)", "The double exponential moving average.", Example("dema(1 2 3 4, 2)", gives: "[,,3,4]")) {
      _ in ChartAverages.double
    },
    chart("tema(X, window)", "The triple exponential moving average.", Example("tema(1 2 3 4, 2)", gives: "[,,,4]")) {
      _ in ChartAverages.triple
    },
    chart(
      "kama(X, window)", "Kaufman's adaptive moving average.",
      Example("kama(1 2 3 4, 2)", gives: "[,,2.444444,3.135802]")
    ) { _ in ChartAverages.adaptive },
    chart(
      "t3(X, window, [vfactor=1.0])", "Tillson's moving average of six exponential ones.",
      Example("t3(1 2 3 4 5 6 7, 2, 0.5)", gives: "[,,,,,,6.25]")
    ) { call in
      let factor = try call.double(2, default: 1)
      guard factor >= 0, factor <= 1 else { throw call.invalid(2, "must be from 0 to 1") }
      return ChartAverages.tillson(factor: factor)
    },
    chart(
      "ma(X, window, maType)",
      "The moving average of the kind 0 sma, 1 ema, 2 wma, 3 dema, 4 tema, 5 trima, 6 kama or 8 t3.",
      Example("ma(1 2 3 5, 2, 0)", gives: "[,1.5,2.5,4]")
    ) { call in try average(ofKind: try call.int(2), call) },
    Builtin(
      "linearTimeTrend(X, window)", summary: "Intercept and slope of the line through each window.",
      example: Example("linearTimeTrend(3 3 5 7, 3)", gives: "([00F,00F,2.666667,3],[00F,00F,1,2])"),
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
    _ signature: String, _ summary: String, _ example: Example,
    _ average: @escaping @Sendable (borrowing Call) throws -> ChartAverage
  ) -> Builtin {
    Builtin(
      signature, summary: summary, example: example,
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
