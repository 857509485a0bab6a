import WeirTables

// Charts of columns, bars and shades.
extension TextChart {
  // MARK: Columns

  func columns() -> [String] {
    let spans = chart.spans
    let axis = ChartAxis.numbers(spans.flatMap { $0.map(\.high) }, ticksMax: 5, isRounded: true, includesZero: true)
    var canvas = TextCanvas(width: width - margin(axis) - 2, height: TextChart.height)
    draw(spans, axis, on: &canvas)
    return framed(canvas, chart.columnAxis(ticksMax: canvas.width / 8, width: canvas.width), axis)
  }

  func histogram() -> [String] {
    let (edges, counts) = chart.histogram
    let axis = ChartAxis.numbers(Array(counts.joined()), ticksMax: 5, isRounded: true, includesZero: true)
    var canvas = TextCanvas(width: width - margin(axis) - 2, height: TextChart.height)
    draw(counts.map { $0.map { (0, $0) } }, axis, on: &canvas)
    return framed(
      canvas, .numbers([edges[0], edges[edges.count - 1]], ticksMax: canvas.width / 10, isRounded: false), axis)
  }

  /// Columns beside each other, those of a label together; of columns that share a place the last one is seen.
  private func draw(_ spans: [[(low: Double, high: Double)]], _ axis: ChartAxis, on canvas: inout TextCanvas) {
    let room = Double(canvas.width) / Double(max(spans.first?.count ?? 0, 1))
    let sides = chart.isStacked ? 1 : Double(spans.count)
    // Labels stand apart where there is room for it.
    let gap = room >= sides + 2 && chart.kind != .histogram ? 1.0 : 0
    for (index, series) in spans.enumerated() {
      let side = chart.isStacked ? 0 : Double(index)
      for (point, span) in series.enumerated() where !span.high.isNaN {
        let start = Int(Double(point) * room + gap / 2 + side * (room - gap) / sides)
        let end = max(Int(Double(point) * room + gap / 2 + (side + 1) * (room - gap) / sides), start + 1)
        let (low, high) = (axis.share(min(span.low, span.high)), axis.share(max(span.low, span.high)))
        canvas.fill(start..<end, from: low, to: high, with: TextChart.fills[index % TextChart.fills.count])
      }
    }
  }

  // MARK: Bars

  private static let barsMax = 60

  /// A line per value: its label, a bar, and the value; for a pie its share.
  func bars() -> [String] {
    let isPie = chart.kind == .pie
    let shares = isPie ? chart.slices.map { (point: $0.point, series: 0, low: 0.0, high: $0.share) } : values()
    let axis = ChartAxis.numbers(
      shares.flatMap { [$0.low, $0.high] }, ticksMax: 5, isRounded: false, includesZero: true)
    let shown = shares.prefix(TextChart.barsMax)
    let names = zip(shown, chart.labelTexts(shown.map(\.point), width: 24)).map { share, label in
      TextWidth.cut(label + (chart.series.count > 1 && !isPie ? " \(chart.series[share.series].name)" : ""), to: 32)
    }
    let texts = shares.map {
      isPie ? NumberText.fixed($0.high * 100, digits: 1) + " %" : NumberText.console($0.high - $0.low)
    }
    let margin = names.map(TextWidth.of).max() ?? 0
    let room = max(width - margin - 3 - (texts.map(\.count).max() ?? 0), 8)
    var lines = shares.indices.prefix(TextChart.barsMax).map { index in
      let (low, high) = (min(shares[index].low, shares[index].high), max(shares[index].low, shares[index].high))
      return TextWidth.padded(names[index], to: margin) + " │" + bar(axis.share(low), axis.share(high), room) + " "
        + texts[index]
    }
    if shares.count > TextChart.barsMax { lines.append("\(shares.count - TextChart.barsMax) more") }
    return lines
  }

  private func values() -> [(point: Int, series: Int, low: Double, high: Double)] {
    let spans = chart.spans
    return (0..<chart.pointCount).flatMap { point in
      spans.indices.filter { !spans[$0][point].high.isNaN }.map {
        (point, $0, spans[$0][point].low, spans[$0][point].high)
      }
    }
  }

  private static let parts: [Character] = ["▏", "▎", "▍", "▌", "▋", "▊", "▉"]

  private func bar(_ low: Double, _ high: Double, _ room: Int) -> String {
    let start = Int((low * Double(room)).rounded())
    let eighths = max(Int((high * Double(room * 8)).rounded()) - start * 8, 0)
    let end = eighths % 8 == 0 ? "" : String(TextChart.parts[eighths % 8 - 1])
    return String(repeating: " ", count: start) + String(repeating: "█", count: eighths / 8) + end
  }

  // MARK: Surfaces

  private static let shades: [Character] = ["·", "░", "▒", "▓", "█"]

  /// The matrix from above, high parts dark.
  func surface() -> [String] {
    let axis = ChartAxis.numbers(chart.series.flatMap(\.values), ticksMax: 5, isRounded: true)
    let (rows, columns) = (min(chart.pointCount, 2 * TextChart.height), min(chart.series.count, width))
    var lines = (0..<rows).map { row in
      String(
        (0..<columns).map { column -> Character in
          let value = chart.series[column * chart.series.count / columns].values[row * chart.pointCount / rows]
          return value.isNaN ? " " : TextChart.shades[min(Int(axis.share(value) * 5), 4)]
        })
    }
    lines.append(
      "\(TextChart.shades[0]) \(NumberText.console(axis.low))   \(TextChart.shades[4]) \(NumberText.console(axis.high))"
    )
    return lines
  }
}
