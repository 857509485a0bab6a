import WeirRuntime
import WeirTables

/// Chooses the partitions of an `update` or `delete`. The table asks again when it has taken its locks, and the
/// statement then reads the version that it is asked with.
final class PartitionChooser {
  private let table: any SegmentedTable
  private let plans: QueryPlans
  private let frame: Frame
  /// The last answer.
  private(set) var chosen: [Int] = []
  private var isFirst = true

  init(_ table: any SegmentedTable, _ plans: QueryPlans, _ frame: Frame) {
    self.table = table
    self.plans = plans
    self.frame = frame
  }

  /// - Parameter prunes: whether the conditions of the statement may leave partitions out.
  func partitions(of view: any PartitionView, name: String?, prunes: Bool) throws -> [Int] {
    defer { isFirst = false }
    if let parts = (table as? PartitionedTable)?.parts {
      // The partitions of a table in memory never change, so only a subquery can give another answer.
      if !isFirst, frame.statement == nil { return chosen }
      // Rows that a subquery reads before the locks are taken would count as read by the transaction.
      if isFirst, frame.statement != nil, parts[0].waitsForWriters, TableTransaction.isRunning { return view.all }
    }
    frame.pin(view, of: table)
    plans.subqueryResults.forgetAnswers()
    try plans.findDayMatches(view.dayColumns, of: SourceRows(view.shape, name: name), frame)
    chosen = prunes ? try plans.partitions(of: view, name: name, frame) : view.all
    return chosen
  }
}
