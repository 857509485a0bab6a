import WeirQueries
import WeirRuntime
import WeirTables

/// The checks of `append!` on the names and values of a function's results, which go to a receiver by position.
///
///     let check = ResultCheck(of: "step 1, map", into: "step 2, sink bars", shape, origin)
///     try check.checkNames(results.names)
///     try check.checkValues(results.columns)
///
/// One task uses it at a time.
package final class ResultCheck {
  private let step: String
  private let receiver: String
  private let shape: TableSnapshot
  private let origin: WarningOrigin
  private var checkedNames: [String] = []
  /// The columns whose loss was reported. Each later message would only have another example.
  private var lossyColumns: Set<Int> = []

  package init(of step: String, into receiver: String, _ shape: TableSnapshot, _ origin: WarningOrigin) {
    self.step = step
    self.receiver = receiver
    self.shape = shape
    self.origin = origin
  }

  package func checkNames(_ names: [String]) throws {
    guard names != checkedNames else { return }
    if let (name, target) = SessionContext.misplacedColumn(of: names, in: Array(shape.names.prefix(names.count))) {
      try origin.warn(
        .resultOrder, "\(step): its column `\(name)` goes into `\(target)` of \(receiver)",
        hint: "columns are matched by position, so return them in the order \(shape.names.joined(separator: ", "))")
    }
    checkedNames = names
  }

  package func checkValues(_ columns: [Vector]) throws {
    for index in 0..<min(columns.count, shape.columns.count)
    where columns[index].scalarTag != shape.columns[index].scalarTag && !lossyColumns.contains(index) {
      var first: Loss?
      try LossReceiver.ofTask.withValue(LossReceiver(isDue: { true }, receive: { first = first ?? $0 })) {
        try Loss.check(columns[index], for: shape.columns[index], named: shape.names[index])
      }
      guard let first else { continue }
      try origin.warn(
        .resultLoss, "\(step): \(first.text) of \(receiver)",
        hint: "return the same types also for an empty table, and give the receiver columns of these types")
      lossyColumns.insert(index)
    }
  }
}
