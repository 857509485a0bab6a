/// The options of an SVG drawing that are not a part of its chart.
package struct ChartLayout: Sendable {
  /// The size in pixels.
  let width: Double
  let height: Double
  /// Whether a line continues across missing values.
  package var bridgesGaps: Bool = false

  package static let standard = ChartLayout(width: 800, height: 480)

  /// Limits the size to a range in which the axes have room.
  package init(width: Int, height: Int) {
    self.width = Double(min(max(width, 480), 4000))
    self.height = Double(min(max(height, 240), 2400))
  }
}
