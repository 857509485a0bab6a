import CKernels
import WeirTables

/// Draws a chart as an SVG file.
package struct SVGChart {
  let chart: Chart
  var canvas = SVGCanvas()
  var left: Double
  let right: Double
  var top: Double
  var bottom: Double
  private let layout: ChartLayout

  var width: Double { layout.width }
  var height: Double { layout.height }
  /// Beside an axis.
  static let axisWidth = 62.0

  package static func text(_ chart: Chart, layout: ChartLayout = .standard) -> String {
    var drawing = SVGChart(chart, layout)
    drawing.draw()
    return drawing.canvas.document(width: drawing.width, height: drawing.height)
  }

  /// The x coordinate of each point of a line, or of columns or candles; empty for other kinds.
  static func positions(of chart: Chart, layout: ChartLayout) -> [Double] {
    let drawing = SVGChart(chart, layout)
    switch chart.kind {
    case .line, .trend, .area:
      guard chart.series.contains(where: { $0.values.contains { !$0.isNaN } }) else { return [] }
      let positions = chart.positions(ticksMax: 8, width: drawing.charactersAcross)
      return positions.values.map { drawing.x(positions.axis.share($0)) }
    case .column, .candle:
      return (0..<chart.pointCount).map { drawing.x((Double($0) + 0.5) / Double(chart.pointCount)) }
    case .scatter, .bar, .histogram, .pie, .surface: return []
    }
  }

  private init(_ chart: Chart, _ wanted: ChartLayout) {
    // These kinds have fixed proportions.
    layout = chart.kind == .pie || chart.kind == .surface ? .standard : wanted
    self.chart = chart
    let axes = chart.hasOwnAxes ? chart.series.count : 1
    left = SVGChart.axisWidth + 14
    right = layout.width - 24 - SVGChart.axisWidth * Double(min(max(axes - 1, 0), SVGChart.axesMax - 1))
    top = chart.titles[0].isEmpty ? 24 : 48
    bottom = layout.height - 62 - (chart.series.count > 1 ? 20 : 0)
  }

  /// More series with axes of their own share the last one's place.
  static let axesMax = 5

  private mutating func draw() {
    canvas.text(chart.titles[0], width / 2, 28, .middle, size: 17, colour: "#222222")
    guard chart.series.contains(where: { series in series.values.contains { !$0.isNaN } }) else {
      canvas.text("no data", width / 2, height / 2, .middle, size: 14)
      return
    }
    switch chart.kind {
    case .line, .trend, .area, .scatter: drawPoints()
    case .column: drawColumns()
    case .bar: drawBars()
    case .histogram: drawHistogram()
    case .candle: drawCandles()
    case .pie: drawPie()
    case .surface: drawSurface()
    }
    guard chart.series.count > 1, ![.pie, .surface, .candle].contains(chart.kind) else { return }
    drawLegend(chart.series.enumerated().map { ($1.name, SVGCanvas.colour($0)) })
  }

  // MARK: Axes

  func x(_ share: Double) -> Double { left + share * (right - left) }
  func y(_ share: Double) -> Double { bottom - share * (bottom - top) }

  /// The mean width of a character of the labels, in pixels.
  static let characterWidth = 6.4

  /// The length of the x axis in characters.
  var charactersAcross: Int { Int((right - left) / SVGChart.characterWidth) }

  mutating func drawFrame(_ horizontal: ChartAxis, _ vertical: ChartAxis) {
    drawLeft(vertical, title: chart.titles[2])
    drawBottom(horizontal)
  }

  mutating func drawLeft(_ axis: ChartAxis, title: String) {
    for tick in axis.ticks {
      let place = y(axis.share(tick.value))
      canvas.line(left, place, right, place, colour: "#e4e4e4")
      canvas.text(tick.text, left - 6, place + 4, .end, size: 11)
    }
    canvas.line(left, top, left, bottom, colour: "#888888")
    canvas.text(title, 16, (top + bottom) / 2, .middle, degrees: -90)
  }

  mutating func drawBottom(_ axis: ChartAxis) {
    canvas.line(left, bottom, right, bottom, colour: "#888888")
    for value in axis.markedBreaks { canvas.dashedLine(x: x(axis.share(value)), from: top, to: bottom) }
    for tick in axis.withoutOverlaps(width: charactersAcross).ticks {
      let place = x(axis.share(tick.value))
      let half = Double(TextWidth.of(tick.text)) * SVGChart.characterWidth / 2
      canvas.line(place, bottom, place, bottom + 4, colour: "#888888")
      canvas.text(tick.text, min(max(place, half), width - half), bottom + 17, .middle, size: 11)
    }
    canvas.text(chart.titles[1], (left + right) / 2, bottom + 38, .middle)
  }

  /// As many letters as there is room for.
  static func cut(_ text: String, to count: Int) -> String {
    text.count <= max(count, 4) ? text : text.prefix(max(count, 4) - 1) + "…"
  }

  mutating func drawLegend(_ entries: [(name: String, colour: String)]) {
    let shown = entries.count > 8 ? entries.prefix(7) + [("\(entries.count - 7) more", "none")] : entries[...]
    let room = min((width - 40) / Double(max(shown.count, 1)), 250)
    for (index, entry) in shown.enumerated() {
      let place = 20 + room * Double(index)
      canvas.rectangle(place, height - 21, 10, 10, fill: entry.colour)
      canvas.text(SVGChart.cut(entry.name, to: Int(room / 7) - 2), place + 15, height - 12, size: 11)
    }
  }

  // MARK: Lines, areas and points

  /// The y axis of each series: one for all, or one each.
  private func verticalAxes(_ spans: [[(low: Double, high: Double)]]) -> [ChartAxis] {
    let includesZero = chart.kind == .area
    let values = spans.map { $0.map(\.high) }
    if chart.hasOwnAxes { return values.map { .numbers($0, ticksMax: 6, isRounded: true, includesZero: includesZero) } }
    let common = ChartAxis.numbers(Array(values.joined()), ticksMax: 6, isRounded: true, includesZero: includesZero)
    return values.map { _ in common }
  }

  private mutating func drawPoints() {
    let positions = chart.positions(ticksMax: 8, width: charactersAcross)
    let spans = chart.spans
    let axes = verticalAxes(spans)
    drawFrame(positions.axis, axes[0])
    if chart.hasOwnAxes { drawOtherAxes(axes) }
    for index in chart.series.indices {
      let places = zip(positions.values, spans[index]).map {
        (x: x(positions.axis.share($0)), low: y(axes[index].share($1.low)), high: y(axes[index].share($1.high)))
      }
      let colour = SVGCanvas.colour(index)
      guard chart.kind != .scatter else {
        for place in places where place.x.isFinite && place.high.isFinite {
          canvas.circle(place.x, place.high, radius: 2.5, fill: colour)
        }
        continue
      }
      drawLine(places, colour)
    }
  }

  mutating func drawLine(_ places: [Place], _ colour: String) {
    let places: [Place] = layout.bridgesGaps ? places.filter { $0.high.isFinite } : places
    for run in SVGChart.runs(places) { drawRun(thinned(run), colour) }
  }

  private mutating func drawRun(_ run: [(x: Double, low: Double, high: Double)], _ colour: String) {
    guard run.count > 1 else {
      canvas.circle(run[0].x, run[0].high, radius: 2.5, fill: colour)
      return
    }
    if chart.kind == .area {
      canvas.polygon(
        run.map { ($0.x, $0.high) } + run.reversed().map { ($0.x, min($0.low, bottom)) }, stroke: "none", fill: colour,
        opacity: 0.4)
    }
    canvas.polygon(run.map { ($0.x, $0.high) }, stroke: colour)
  }

  private mutating func drawOtherAxes(_ axes: [ChartAxis]) {
    for (index, axis) in axes.enumerated().dropFirst().prefix(SVGChart.axesMax - 1) {
      let place = right + SVGChart.axisWidth * Double(index - 1)
      canvas.line(place, top, place, bottom, colour: SVGCanvas.colour(index))
      for tick in axis.ticks {
        canvas.text(tick.text, place + 5, y(axis.share(tick.value)) + 4, size: 11, colour: SVGCanvas.colour(index))
      }
    }
  }

  typealias Place = (x: Double, low: Double, high: Double)

  /// Points that follow each other without a gap.
  private static func runs(_ places: [Place]) -> [[Place]] {
    places.split { !$0.x.isFinite || !$0.high.isFinite }.map(Array.init)
  }

  /// Of many points per pixel the first, the highest, the lowest and the last.
  private func thinned(_ run: [Place]) -> [Place] {
    guard run.count > 8 * Int(width) else { return run }
    var result: [Place] = []
    var start = 0
    while start < run.count {
      var end = start + 1
      while end < run.count, Int(run[end].x) == Int(run[start].x) { end += 1 }
      let part = run[start..<end]
      let extremes = [
        part.indices.min { run[$0].high < run[$1].high }, part.indices.max { run[$0].high < run[$1].high },
      ].compactMap { $0 }.sorted()
      result += ([start] + extremes + [end - 1]).map { run[$0] }
      start = end
    }
    return result
  }
}
