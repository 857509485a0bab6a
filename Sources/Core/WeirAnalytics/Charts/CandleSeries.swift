/// The series of a chart of candles, by their roles.
struct CandleSeries {
  struct Candle {
    let open, high, low, close: Double

    var isComplete: Bool { !(open.isNaN || high.isNaN || low.isNaN || close.isNaN) }
    var rises: Bool { close >= open }
  }

  let candles: [Candle]
  /// Drawn as columns below the candles.
  private(set) var volume: Chart.Series?
  /// Further series in the range of the prices, such as moving averages. They are drawn over the candles.
  private(set) var lines: [Chart.Series] = []
  /// The names of the series that have no role.
  private(set) var unused: [String] = []

  /// Finds the prices by their names, or in the order open, high, low, close. The volume is the series whose name
  /// begins with `vol`, or else the first one that is not in the range of the prices.
  /// - Precondition: there are at least four series.
  init(_ series: [Chart.Series]) {
    let names = series.map { $0.name.lowercased() }
    let prices = ["open", "high", "low", "close"].enumerated().map { place, name in
      names.firstIndex { $0.hasPrefix(name) } ?? place
    }
    let (open, high, low, close) = (series[prices[0]], series[prices[1]], series[prices[2]], series[prices[3]])
    candles = open.values.indices.map {
      Candle(open: open.values[$0], high: high.values[$0], low: low.values[$0], close: close.values[$0])
    }
    let others = series.indices.filter { !prices.contains($0) }
    let named = others.first { names[$0].hasPrefix("vol") }
    volume = named.map { series[$0] }
    for index in others where index != named {
      if followsPrices(series[index].values) {
        lines.append(series[index])
      } else if volume == nil {
        volume = series[index]
      } else {
        unused.append(series[index].name)
      }
    }
  }

  /// The values that the axis of the prices must cover.
  var priceValues: [Double] { candles.flatMap { [$0.high, $0.low, $0.open, $0.close] } + lines.flatMap(\.values) }

  /// Whether all values lie within the range of the prices, widened on each side by half its length.
  private func followsPrices(_ values: [Double]) -> Bool {
    let complete = candles.lazy.filter(\.isComplete)
    guard let low = complete.map(\.low).min(), let high = complete.map(\.high).max() else { return false }
    let margin = (high - low) / 2
    return values.allSatisfy { $0.isNaN || $0 >= low - margin && $0 <= high + margin }
  }
}
