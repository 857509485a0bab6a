import WeirTables

/// The content of a chart, independent of the format in which it is drawn.
package struct Chart: Sendable {
  /// The kind of chart. Raw values are the numbers of the constants `AREA`, `BAR` and so on.
  package enum Kind: Int, Sendable {
    case area, bar, column, histogram, line, pie, scatter, trend, candle, surface
  }

  package struct Series: Sendable {
    package var name: String
    /// NaN is a gap: a null, or a value too large to draw.
    package var values: [Double]

    package init(name: String, values: [Double]) {
      self.name = name
      self.values = values.map { $0.isNull || abs($0) > 1e300 ? .nan : $0 }
    }
  }

  package var kind: Kind
  /// The titles of the chart, the x axis, the y axis and the z axis; empty strings for missing ones.
  package var titles: [String]
  /// Series of equal length.
  package var series: [Series]
  /// The label of each point: numbers, temporal values or strings.
  package let labels: Vector?
  /// The numbers or moments, in the units of their type; nil for texts.
  let labelNumbers: [Double]?
  package var isStacked = false
  /// Whether each series has a y axis of its own.
  package var hasOwnAxes = false
  /// Whether the time axis of a line keeps long pauses, such as nights.
  package var keepsPauses = false
  /// The number of bins of a histogram; nil to choose it by the values.
  package var binCount: Int?
  package var binRange: ClosedRange<Double>?

  /// - Throws: `.shape` when the numbers of labels and points differ.
  package init(_ kind: Kind, titles: [String], series: [Series], labels: Vector?) throws {
    let count = series.first?.values.count ?? 0
    guard series.allSatisfy({ $0.values.count == count }) else {
      throw KernelError.shape("the series of a chart must be of equal length")
    }
    guard kind != .candle || series.count >= 4 else {
      throw KernelError.shape("a chart of candles needs the series open, high, low and close")
    }
    guard labels.map({ $0.count == count }) ?? true else {
      throw KernelError.shape("a chart of \(count) points cannot have \(labels?.count ?? 0) labels")
    }
    (self.kind, self.series, self.labels) = (kind, series, labels)
    labelNumbers = try labels.flatMap { labels in
      guard labels.type.isTemporal || labels.type.isNumeric && labels.type != .bool || labels.type.isDecimal else {
        return nil
      }
      return try (0..<count).mapRows { row -> Double in
        if labels.isNull(at: row) { return .nan }
        let value =
          labels.type.isTemporal ? Double(labels.cell(at: row).rawInteger) : try labels.cell(at: row).asDouble()
        return abs(value) > 1e300 ? .nan : value
      }
    }
    self.titles = (0..<4).map { $0 < titles.count ? titles[$0] : "" }
  }

  package var pointCount: Int { series.first?.values.count ?? 0 }

  /// The label of a point as text; its number where there are no labels.
  func labelText(_ point: Int) -> String {
    guard let labels else { return String(point) }
    let text = ControlCharacters.escaped(labels.text(at: point))
    return labels.type == .month || labels.type == .minute ? String(text.dropLast()) : text
  }
}

// MARK: What several renderers need

extension Chart {
  /// From where to where each value of each series reaches: from 0, or stacked from the series before.
  var spans: [[(low: Double, high: Double)]] {
    var (above, below) = ([Double](repeating: 0, count: pointCount), [Double](repeating: 0, count: pointCount))
    return series.map { series in
      series.values.enumerated().map { point, value in
        guard isStacked, !value.isNaN else { return (0, value) }
        let start = value < 0 ? below[point] : above[point]
        if value < 0 { below[point] += value } else { above[point] += value }
        return (start, start + value)
      }
    }
  }

  /// The bins of all series together, and how many values of each lie in them.
  var histogram: (edges: [Double], counts: [[Double]]) {
    let values = series.flatMap(\.values).filter { !$0.isNaN }
    var (low, high) = (binRange?.lowerBound ?? values.min() ?? 0, binRange?.upperBound ?? values.max() ?? 1)
    if low == high { (low, high) = (low - 0.5, high + 0.5) }
    let count = binCount ?? max(Int(Double(values.count).squareRoot().rounded(.up)), 1)
    let edges = Histogram.edges(low...high, count: min(count, Chart.binsMax))
    return (
      edges,
      series.map { Histogram($0.values, edges: edges, range: low...high, weights: nil, isDensity: false).heights }
    )
  }

  private static let binsMax = 10_000

  /// The slices of a pie: those points of the first series that are greater than 0, with their shares of the whole.
  var slices: [(point: Int, share: Double)] {
    let values = series.first?.values ?? []
    let total = values.reduce(0) { $1 > 0 ? $0 + $1 : $0 }
    return values.indices.filter { values[$0] > 0 }.map { ($0, values[$0] / total) }
  }
}
