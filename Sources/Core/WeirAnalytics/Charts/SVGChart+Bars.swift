import CKernels
import WeirTables

// Charts of columns, bars and slices.
extension SVGChart {
  /// The part of a label's room that its columns take.
  private static let fill = 0.76

  private var barAxis: ChartAxis {
    let spans = chart.spans.joined()
    return .numbers(spans.map(\.high), ticksMax: 6, isRounded: true, includesZero: true)
  }

  /// Where the column of a series lies in the room of a label, from 0 to 1, and how wide it is.
  private func slot(_ index: Int) -> (start: Double, width: Double) {
    let count = chart.isStacked ? 1 : Double(chart.series.count)
    return (
      (1 - SVGChart.fill) / 2 + (chart.isStacked ? 0 : Double(index) * SVGChart.fill / count), SVGChart.fill / count
    )
  }

  mutating func drawColumns() {
    let axis = barAxis
    drawFrame(chart.columnAxis(ticksMax: 12, width: charactersAcross), axis)
    let room = (right - left) / Double(chart.pointCount)
    for (index, spans) in chart.spans.enumerated() {
      for (point, span) in spans.enumerated() where !span.high.isNaN {
        let (start, width) = slot(index)
        let (low, high) = (y(axis.share(min(span.low, span.high))), y(axis.share(max(span.low, span.high))))
        canvas.rectangle(
          left + (Double(point) + start) * room, high, width * room, low - high, fill: SVGCanvas.colour(index))
      }
    }
  }

  mutating func drawBars() {
    let axis = barAxis
    let points = Array(stride(from: 0, to: chart.pointCount, by: (chart.pointCount - 1) / 24 + 1))
    let labels = chart.labelTexts(points, width: 24)
    left = max(left, 32 + Double(labels.map(TextWidth.of).max() ?? 0) * SVGChart.characterWidth)
    let room = (bottom - top) / Double(chart.pointCount)
    for tick in axis.ticks {
      let place = x(axis.share(tick.value))
      canvas.line(place, top, place, bottom, colour: "#e4e4e4")
      canvas.text(tick.text, place, bottom + 17, .middle, size: 11)
    }
    for (point, label) in zip(points, labels) {
      canvas.text(label, left - 6, top + (Double(point) + 0.5) * room + 4, .end, size: 11)
    }
    for (index, spans) in chart.spans.enumerated() {
      for (point, span) in spans.enumerated() where !span.high.isNaN {
        let (start, width) = slot(index)
        let (low, high) = (x(axis.share(min(span.low, span.high))), x(axis.share(max(span.low, span.high))))
        canvas.rectangle(
          low, top + (Double(point) + start) * room, high - low, width * room, fill: SVGCanvas.colour(index))
      }
    }
    canvas.line(left, top, left, bottom, colour: "#888888")
    canvas.text(chart.titles[1], (left + right) / 2, bottom + 38, .middle)
    canvas.text(chart.titles[2], 16, (top + bottom) / 2, .middle, degrees: -90)
  }

  mutating func drawHistogram() {
    let (edges, counts) = chart.histogram
    let across = ChartAxis.numbers([edges[0], edges[edges.count - 1]], ticksMax: 10, isRounded: false)
    let axis = ChartAxis.numbers(Array(counts.joined()), ticksMax: 6, isRounded: true, includesZero: true)
    drawFrame(across, axis)
    for (index, heights) in counts.enumerated() {
      for (bin, height) in heights.enumerated() where height > 0 {
        let (low, high) = (x(across.share(edges[bin])), x(across.share(edges[bin + 1])))
        // Several series stand beside each other in a bin.
        let width = (high - low) / Double(counts.count)
        canvas.rectangle(
          low + Double(index) * width + 0.5, y(axis.share(height)), max(width - 1, 0.5), bottom - y(axis.share(height)),
          fill: SVGCanvas.colour(index))
      }
    }
  }

  // MARK: Pies

  mutating func drawPie() {
    let (middle, radius) = ((x: 290.0, y: (top + height - 20) / 2), (height - 20 - top) / 2)
    let slices = chart.slices
    var start = -Double.pi / 2
    for (index, slice) in slices.enumerated() {
      let end = start + slice.share * 2 * .pi
      // An arc that ends where it begins would be nothing.
      if slice.share > 0.9999 {
        canvas.circle(middle.x, middle.y, radius: radius, fill: SVGCanvas.colour(index))
      } else {
        let points = [start, end].map {
          "\(SVGCanvas.number(middle.x + radius * cos($0))) \(SVGCanvas.number(middle.y + radius * sin($0)))"
        }
        let arc =
          "A \(SVGCanvas.number(radius)) \(SVGCanvas.number(radius)) 0 \(slice.share > 0.5 ? 1 : 0) 1 \(points[1])"
        canvas.path(
          "M \(SVGCanvas.number(middle.x)) \(SVGCanvas.number(middle.y)) L \(points[0]) \(arc) Z",
          fill: SVGCanvas.colour(index))
      }
      start = end
    }
    let labels = chart.labelTexts(slices.prefix(18).map(\.point), width: 24)
    for (index, slice) in slices.prefix(18).enumerated() {
      let line = top + 14 + Double(index) * 21
      canvas.rectangle(550, line - 9, 10, 10, fill: SVGCanvas.colour(index))
      canvas.text("\(labels[index])  \(NumberText.fixed(slice.share * 100, digits: 1)) %", 566, line)
    }
  }

  // MARK: Surfaces

  /// A net over the cells of the matrix, seen from a corner above, the farthest parts first.
  mutating func drawSurface() {
    let (rows, columns) = (chart.pointCount, chart.series.count)
    let axis = ChartAxis.numbers(chart.series.flatMap(\.values), ticksMax: 6, isRounded: true)
    let place = { (row: Int, column: Int, value: Double) -> (Double, Double) in
      let (across, deep) = (Double(row) / Double(max(rows - 1, 1)), Double(column) / Double(max(columns - 1, 1)))
      return (400 + (across - deep) * 300, 300 + (across + deep) * 75 - axis.share(value) * 220)
    }
    for column in 0..<max(columns - 1, 0) {
      for row in 0..<max(rows - 1, 0) {
        let corners = [(row, column), (row + 1, column), (row + 1, column + 1), (row, column + 1)].map {
          ($0, $1, chart.series[$1].values[$0])
        }
        guard !corners.contains(where: { $0.2.isNaN }) else { continue }
        let mean = corners.reduce(0) { $0 + $1.2 } / 4
        canvas.polygon(
          corners.map { place($0.0, $0.1, $0.2) }, stroke: "#55555555", fill: SVGChart.heat(axis.share(mean)))
      }
    }
    for tick in axis.ticks { canvas.text(tick.text, 92, 300 + 75 - axis.share(tick.value) * 220, .end, size: 11) }
    canvas.text(
      chart.labelText(0) + " … " + chart.labelText(max(rows - 1, 0)) + "  " + chart.titles[1], 590, 430, .middle)
    canvas.text(
      (chart.series.first?.name ?? "") + " … " + (chart.series.last?.name ?? "") + "  " + chart.titles[2], 210, 430,
      .middle)
    canvas.text(chart.titles[3], 60, 130, .middle)
  }

  /// From blue over green to yellow.
  private static func heat(_ share: Double) -> String {
    let stops = [
      (68.0, 1.0, 84.0), (59.0, 82.0, 139.0), (33.0, 145.0, 140.0), (94.0, 201.0, 98.0), (253.0, 231.0, 37.0),
    ]
    let place = min(max(share, 0), 0.9999) * Double(stops.count - 1)
    let (low, high, part) = (stops[Int(place)], stops[Int(place) + 1], place - Double(Int(place)))
    let mix = { (a: Double, b: Double) in Int(a + (b - a) * part) }
    return "rgb(\(mix(low.0, high.0)),\(mix(low.1, high.1)),\(mix(low.2, high.2)))"
  }
}
