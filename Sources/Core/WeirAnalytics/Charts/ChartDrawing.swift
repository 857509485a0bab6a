import WeirTables

/// A chart as SVG, with the positions of its points, so that a page can show values under the pointer and zoom.
package struct ChartDrawing {
  package struct Point {
    /// The index in the whole chart.
    package let index: Int
    /// The x coordinate in the SVG document.
    package let x: Double
    package let label: String
    /// The value of each series of `seriesNames`; nil for a gap.
    package let values: [String?]
  }

  package let svg: String
  package let seriesNames: [String]
  /// At most one point for each unit of x, and the last one. Empty unless the points ascend along the x axis.
  package private(set) var points: [Point] = []

  private static let seriesMax = 12

  /// - Parameter range: the points to draw; nil for all.
  /// - Throws: `.value` for a range outside of the chart.
  package init(_ whole: Chart, range: Range<Int>?, layout: ChartLayout) throws {
    let chart = try range.map(whole.part) ?? whole
    let series = chart.series.prefix(Self.seriesMax)
    svg = SVGChart.text(chart, layout: layout)
    seriesNames = series.map(\.name)
    let positions = SVGChart.positions(of: chart, layout: layout)
    guard positions.allSatisfy(\.isFinite), zip(positions, positions.dropFirst()).allSatisfy({ $0 <= $1 }) else {
      return
    }
    for (point, x) in positions.enumerated() {
      guard points.last?.x.rounded(.down) != x.rounded(.down) || point == positions.count - 1 else { continue }
      let values = series.map { $0.values[point].isNaN ? nil : NumberText.console($0.values[point]) }
      points.append(Point(index: (range?.lowerBound ?? 0) + point, x: x, label: chart.labelText(point), values: values))
    }
  }
}

extension Chart {
  /// The chart of some points. Points without labels keep their numbers.
  fileprivate func part(_ range: Range<Int>) throws -> Chart {
    guard range.lowerBound >= 0, range.upperBound <= pointCount else {
      throw KernelError.value("the chart has \(pointCount) points")
    }
    let numbers = try FixedVector(.long, count: labels == nil ? range.count : 0)
    for row in 0..<numbers.count { numbers.pointer(Int64.self)[row] = Int64(range.lowerBound + row) }
    var part = try Chart(
      kind, titles: titles, series: series.map { Series(name: $0.name, values: Array($0.values[range])) },
      labels: labels?.slice(range.lowerBound, range.count) ?? numbers)
    part.isStacked = isStacked
    part.hasOwnAxes = hasOwnAxes
    part.keepsPauses = keepsPauses
    return part
  }
}
