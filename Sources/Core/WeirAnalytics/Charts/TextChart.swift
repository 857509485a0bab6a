import WeirTables

/// Draws a chart with characters, for terminals.
package struct TextChart {
  let chart: Chart
  let width: Int
  static let height = 16

  /// - Parameter width: columns of the terminal.
  package static func text(_ chart: Chart, width: Int) -> String {
    var chart = chart
    chart.titles = chart.titles.map(ControlCharacters.escaped)
    for index in chart.series.indices { chart.series[index].name = ControlCharacters.escaped(chart.series[index].name) }
    let drawing = TextChart(chart: chart, width: min(max(width, widthMin), widthMax))
    return drawing.lines().map { line in String(line.reversed().drop { $0 == " " }.reversed()) }.joined(separator: "\n")
  }

  private static let (widthMin, widthMax) = (30, 160)

  private func lines() -> [String] {
    let title = chart.titles[0].isEmpty ? [] : [centred(chart.titles[0], in: width)]
    guard chart.series.contains(where: { series in series.values.contains { !$0.isNaN } }) else {
      return title + ["no data"]
    }
    switch chart.kind {
    case .line, .trend, .scatter, .area: return title + points()
    case .column: return title + columns()
    case .histogram: return title + histogram()
    case .candle: return title + candles()
    case .bar, .pie: return title + bars()
    case .surface: return title + surface()
    }
  }

  func centred(_ text: String, in width: Int) -> String {
    String(repeating: " ", count: max((width - TextWidth.of(text)) / 2, 0)) + text
  }

  // MARK: Axes

  /// The width of the numbers beside the y axis.
  func margin(_ axis: ChartAxis) -> Int { min(axis.ticks.map { TextWidth.of($0.text) }.max() ?? 0, 14) }

  /// The canvas with numbers on its left and the axis below.
  func framed(_ canvas: TextCanvas, _ horizontal: ChartAxis, _ vertical: ChartAxis) -> [String] {
    framed(rows(canvas, vertical, margin: margin(vertical)), horizontal, margin: margin(vertical))
  }

  /// The rows of a canvas with numbers on their left.
  func rows(_ canvas: TextCanvas, _ vertical: ChartAxis, margin: Int) -> [String] {
    var names = [String](repeating: "", count: canvas.height)
    for tick in vertical.ticks {
      let row = canvas.height - 1 - min(Int(vertical.share(tick.value) * Double(canvas.height)), canvas.height - 1)
      if names.indices.contains(row) { names[row] = tick.text }
    }
    return names.enumerated().map { row, name in
      String(repeating: " ", count: max(margin - TextWidth.of(name), 0)) + name + (name.isEmpty ? " │" : " ┤")
        + canvas.row(row)
    }
  }

  /// Adds the x axis, the titles of the axes and the legend to the rows of a chart.
  func framed(_ rows: [String], _ horizontal: ChartAxis, margin: Int) -> [String] {
    let canvasWidth = width - margin - 2
    var lines = (chart.titles[2].isEmpty ? [] : [chart.titles[2]]) + rows
    lines += below(horizontal, width: canvasWidth).map { String(repeating: " ", count: margin + 1) + $0 }
    if !chart.titles[1].isEmpty {
      lines.append(String(repeating: " ", count: margin + 2) + centred(chart.titles[1], in: canvasWidth))
    }
    return lines + legend()
  }

  /// The axis below a canvas, and the texts of its ticks where they have room.
  private func below(_ axis: ChartAxis, width: Int) -> [String] {
    var line = [Character](repeating: "─", count: width)
    var texts = " "
    for tick in axis.ticks {
      let column = min(max(Int(axis.share(tick.value) * Double(width)), 0), width - 1)
      let text = tick.text
      let start = min(max(column + 1 - TextWidth.of(text) / 2, 1), max(width + 1 - TextWidth.of(text), 1))
      guard start > TextWidth.of(texts) || texts == " " else { continue }
      line[column] = "┬"
      texts = TextWidth.padded(texts, to: start) + text
    }
    for value in axis.markedBreaks { line[min(Int(axis.share(value) * Double(width)), width - 1)] = "╫" }
    return ["└" + String(line), texts]
  }

  static let marks: [Character] = ["*", "o", "+", "x", "#", "@", "%", "&"]
  static let fills: [Character] = ["█", "▒", "▓", "░"]

  /// How each series is drawn, where there are several.
  private func legend() -> [String] {
    guard chart.series.count > 1, chart.kind != .candle else { return [] }
    let signs = [.column, .histogram].contains(chart.kind) ? TextChart.fills : TextChart.marks
    return [
      chart.series.enumerated().map { index, series in "\(signs[index % signs.count]) \(series.name)\(range(series))" }
        .joined(separator: "   ")
    ]
  }

  /// The values that a series of its own axis reaches from the bottom to the top.
  private func range(_ series: Chart.Series) -> String {
    guard chart.hasOwnAxes else { return "" }
    let axis = ChartAxis.numbers(series.values, ticksMax: 5, isRounded: true)
    return " (\(axis.ticks.first?.text ?? "") to \(axis.ticks.last?.text ?? ""))"
  }

  // MARK: Lines and points

  private func points() -> [String] {
    let spans = chart.spans
    let includesZero = chart.kind == .area
    let common = ChartAxis.numbers(
      spans.flatMap { $0.map(\.high) }, ticksMax: 5, isRounded: true, includesZero: includesZero)
    let axes = spans.map {
      chart.hasOwnAxes ? .numbers($0.map(\.high), ticksMax: 5, isRounded: true, includesZero: includesZero) : common
    }
    var canvas = TextCanvas(width: width - margin(axes[0]) - 2, height: TextChart.height)
    let positions = chart.positions(ticksMax: canvas.width / 14, width: canvas.width)
    for index in spans.indices {
      // One series is drawn with dots, several ones with a character each.
      let (across, down) =
        chart.series.count == 1 ? (canvas.width * 2, canvas.height * 4) : (canvas.width, canvas.height)
      let mark = chart.series.count == 1 ? nil : TextChart.marks[index % TextChart.marks.count]
      var last: (x: Int, y: Int)?
      for (place, span) in zip(positions.values, spans[index]) {
        let (x, y) = (positions.axis.share(place), axes[index].share(span.high))
        guard x.isFinite, y.isFinite else {
          last = nil
          continue
        }
        let point = (x: Int(x * Double(across - 1) + 0.5), y: down - 1 - Int(y * Double(down - 1) + 0.5))
        draw(chart.kind == .scatter ? point : last ?? point, point, mark, on: &canvas)
        if chart.kind == .area, mark == nil {
          draw((point.x, down - 1 - Int(axes[index].share(0) * Double(down - 1) + 0.5)), point, mark, on: &canvas)
        }
        last = point
      }
    }
    return framed(canvas, positions.axis, axes[0])
  }

  private func draw(_ start: (x: Int, y: Int), _ end: (x: Int, y: Int), _ mark: Character?, on canvas: inout TextCanvas)
  {
    TextCanvas.line(from: start, to: end) { x, y in
      if let mark { canvas.put(mark, x, y) } else { canvas.putDot(x, y) }
    }
  }
}
