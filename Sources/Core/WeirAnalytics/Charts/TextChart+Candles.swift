// Charts of candles, with their volume below them.
extension TextChart {
  private static let volumeHeight = 4

  /// Merges candles that share a terminal column, and adds up their volumes.
  func candles() -> [String] {
    let series = CandleSeries(chart.series)
    let axis = ChartAxis.numbers(series.priceValues, ticksMax: 5, isRounded: true)
    // The sums of the volumes depend on the width, and the width on their digits: their total is an upper bound.
    let total = series.volume.map { $0.values.reduce(0) { $1.isNaN ? $0 : $0 + abs($1) } }
    let margin = max(margin(axis), total.map { self.margin(Self.volumeAxis([$0])) } ?? 0)
    var canvas = TextCanvas(width: width - margin - 2, height: TextChart.height)
    let (count, columns) = (series.candles.count, min(series.candles.count, canvas.width))
    let groups = (0..<columns).map { column in
      (
        place: (2 * column + 1) * canvas.width / (2 * columns),
        points: column * count / columns..<(column + 1) * count / columns
      )
    }
    let row = { (price: Double) in
      TextChart.height - 1 - min(Int(axis.share(price) * Double(TextChart.height)), TextChart.height - 1)
    }
    for (place, points) in groups {
      let part = series.candles[points].filter(\.isComplete)
      guard let first = part.first, let last = part.last, let high = part.map(\.high).max(),
        let low = part.map(\.low).min()
      else { continue }
      for line in row(high)...max(row(low), row(high)) { canvas.put("│", place, line) }
      let body = [row(first.open), row(last.close)].sorted()
      for line in body[0]...body[1] { canvas.put(last.close >= first.open ? "▒" : "█", place, line) }
    }
    var legend = ["▒ rises", "█ falls"]
    for (index, line) in series.lines.enumerated() {
      let mark = TextChart.marks[index % TextChart.marks.count]
      legend.append("\(mark) \(line.name)")
      for (place, points) in groups {
        if let value = line.values[points].last(where: { !$0.isNaN }) { canvas.putIfEmpty(mark, place, row(value)) }
      }
    }
    var lines = rows(canvas, axis, margin: margin)
    if let volume = series.volume {
      lines += [volume.name] + volumeRows(volume, groups, width: canvas.width, margin: margin)
    }
    legend += series.unused.map { "not drawn: \($0)" }
    let horizontal = chart.columnAxis(ticksMax: canvas.width / 14, width: canvas.width)
    return framed(lines, horizontal, margin: margin) + [legend.joined(separator: "   ")]
  }

  private static func volumeAxis(_ values: [Double]) -> ChartAxis {
    .numbers(values, ticksMax: 2, isRounded: true, includesZero: true)
  }

  private func volumeRows(
    _ volume: Chart.Series, _ groups: [(place: Int, points: Range<Int>)], width: Int, margin: Int
  ) -> [String] {
    let sums = groups.map { volume.values[$0.points].reduce(0) { $1.isNaN ? $0 : $0 + $1 } }
    let axis = Self.volumeAxis(sums)
    var canvas = TextCanvas(width: width, height: Self.volumeHeight)
    for (group, sum) in zip(groups, sums) {
      canvas.fill(group.place..<group.place + 1, from: axis.share(min(sum, 0)), to: axis.share(max(sum, 0)), with: "█")
    }
    return rows(canvas, axis, margin: margin)
  }
}
