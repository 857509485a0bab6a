/// The present names of the steps that older entries of a dead-letter table name. A change of a graph renumbers them.
///
///     renames.add(["sums_map_1": "sums_map_2"], for: letters.offsets)
///     let step: String = renames.presentName(of: entry.step, at: entry.offset)
package struct StepRenames: Sendable {
  /// The names that the entries before `end` need, unless an earlier period has these entries. A step that is gone has
  /// an empty name.
  package typealias Period = (end: Int, names: [String: String])

  /// In ascending order.
  package var periods: [Period] = []

  package init() {}

  func presentName(of step: String, at offset: Int) -> String { periods.first { offset < $0.end }?.names[step] ?? step }

  /// Records a change.
  /// - Parameter offsets: those of the entries that the table has.
  package mutating func add(_ names: [String: String], for offsets: Range<Int>) {
    periods.removeAll { $0.end <= offsets.lowerBound }
    guard !names.isEmpty, !offsets.isEmpty else { return }
    for (index, period) in periods.enumerated() {
      periods[index].names = names
      for (first, later) in period.names { periods[index].names[first] = names[later] ?? later }
    }
    if periods.last?.end ?? 0 < offsets.upperBound { periods.append((offsets.upperBound, names)) }
  }
}
