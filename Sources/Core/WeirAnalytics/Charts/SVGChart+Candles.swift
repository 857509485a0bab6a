// Charts of candles, with their volume below them.
extension SVGChart {
  mutating func drawCandles() {
    let series = CandleSeries(chart.series)
    let horizontal = chart.columnAxis(ticksMax: 8, width: charactersAcross)
    let axis = ChartAxis.numbers(series.priceValues, ticksMax: 6, isRounded: true)
    drawBottom(horizontal)
    if let volume = series.volume {
      let (wholeTop, border) = (top, bottom - (bottom - top) / 5)
      top = border
      drawVolume(volume, series.candles, horizontal)
      (top, bottom) = (wholeTop, border - 20)
    }
    drawLeft(axis, title: chart.titles[2])
    let room = (right - left) / Double(series.candles.count)
    for (point, candle) in series.candles.enumerated() where candle.isComplete {
      let (middle, colour) = (x(horizontal.share(Double(point))), Self.colour(of: candle))
      canvas.line(middle, y(axis.share(candle.high)), middle, y(axis.share(candle.low)), colour: colour)
      let (top, bottom) = (y(axis.share(max(candle.open, candle.close))), y(axis.share(min(candle.open, candle.close))))
      canvas.rectangle(middle - room * 0.35, top, room * 0.7, max(bottom - top, 1), fill: colour)
    }
    let colours = series.lines.indices.map { Self.lineColours[$0 % Self.lineColours.count] }
    for (line, colour) in zip(series.lines, colours) {
      let places = line.values.enumerated().map { point, value -> Place in
        (x(horizontal.share(Double(point))), bottom, y(axis.share(value)))
      }
      drawLine(places, colour)
    }
    let unused = series.unused.map { (name: "not drawn: \($0)", colour: "none") }
    drawLegend(zip(series.lines, colours).map { ($0.name, $1) } + unused)
  }

  /// Colours that differ from those of the candles.
  private static let lineColours = ["#4477aa", "#ee8844", "#aa3377", "#66ccee", "#777777"]

  private static func colour(of candle: CandleSeries.Candle) -> String { candle.rises ? "#228833" : "#cc3344" }

  private mutating func drawVolume(_ volume: Chart.Series, _ candles: [CandleSeries.Candle], _ horizontal: ChartAxis) {
    let axis = ChartAxis.numbers(volume.values, ticksMax: 3, isRounded: true, includesZero: true)
    drawLeft(axis, title: SVGChart.cut(volume.name, to: 12))
    let room = (right - left) / Double(candles.count)
    for (point, value) in volume.values.enumerated() where !value.isNaN {
      let (high, low) = (y(axis.share(max(value, 0))), y(axis.share(min(value, 0))))
      let colour = candles[point].isComplete ? Self.colour(of: candles[point]) : "#777777"
      canvas.rectangle(x(horizontal.share(Double(point))) - room * 0.35, high, room * 0.7, low - high, fill: colour)
    }
  }
}
