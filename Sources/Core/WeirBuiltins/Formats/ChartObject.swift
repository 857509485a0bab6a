import WeirAnalytics
import WeirRuntime
import WeirTables

/// A chart as a value of the language.
final class ChartObject: HeapObject, Drawing, Sendable {
  let chart: Chart
  /// A column per series, the labels of the points as those of the rows.
  let data: EmbeddedValue

  init(_ chart: Chart) throws {
    self.chart = chart
    let matrix = try MatrixObject(
      values: try FixedVector.ofDoubles(chart.series.flatMap(\.values)), rows: chart.pointCount,
      columns: chart.series.count, rowLabels: chart.labels,
      columnLabels: try StringVector(chart.series.map(\.name)))
    data = EmbeddedValue(.matrix(matrix))
  }

  func copiedForAssignment() -> Cell { .chart(self) }

  func text(width: Int) -> String { TextChart.text(chart, width: width) }

  func writeJSON(to writer: inout JSONWriter) throws {
    writer.raw("{\"form\":\"chart\",\"chartType\":\(chart.kind.rawValue),\"stacking\":\(chart.isStacked),\"title\":[")
    writer.commaSeparated(chart.titles.count) { $1.string(chart.titles[$0]) }
    writer.raw("],\"data\":")
    try JSONDisplay.write(data.cell, to: &writer)
    if let count = chart.binCount { writer.raw(",\"binCount\":\(count)") }
    if let range = chart.binRange {
      writer.raw(
        ",\"binStart\":\(NumberText.shortest(range.lowerBound)),\"binEnd\":\(NumberText.shortest(range.upperBound))")
    }
    writer.raw(",\"extras\":{\"multiYAxes\":\(chart.hasOwnAxes)}}")
  }
}

extension Cell {
  static func chart(_ chart: ChartObject) -> Cell { Cell(object: chart, kind: .resource) }

  var chart: ChartObject? { heapKind == .resource ? object as? ChartObject : nil }
}
