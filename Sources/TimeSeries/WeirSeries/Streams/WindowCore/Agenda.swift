/// The output that the partitions of one `Timeline` still owe, and the rows and gaps that they have left out.
final class Agenda {
  var changes = ChangedWindows()
  var clockRule: ClockRule
  var lateRows = LateRows()
  /// The first tick of a gap that is too long to be filled.
  var unfilledGap: Int64?

  /// - Parameter clockRule: is copied without its windows.
  init(_ clockRule: ClockRule) {
    self.clockRule = clockRule
    self.clockRule.removeWindows()
  }

  var isEmpty: Bool { changes.isEmpty && lateRows.count == 0 && !clockRule.hasWindows && unfilledGap == nil }

  /// Gives the windows, which belong to one partition, another number of that partition.
  func moveWindows(to partition: Int) {
    clockRule.moveWindows(to: partition)
    for window in changes.take(where: { _ in true }) { changes.insert(window.start, in: partition) }
  }
}
