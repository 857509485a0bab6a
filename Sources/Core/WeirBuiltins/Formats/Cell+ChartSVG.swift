import WeirAnalytics
import WeirTables

extension Cell {
  /// Whether this is a chart, as `plot` makes it.
  package var isChart: Bool { chart != nil }

  /// The content of a chart; nil for other values.
  package var chartContent: Chart? { chart?.chart }

  /// The SVG document of a chart; nil for other values.
  package var chartSVG: String? { chart.map { SVGChart.text($0.chart) } }
}
