import WeirQueries
import WeirRunning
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
    let targets: [String] = Array(shape.names.prefix(names.count))
    let advice: String =
      "columns are matched by position, so return them in the order \(shape.names.joined(separator: ", "))"
    if !StoredWork.isUnderWay, let (name, target) = SessionContext.swappedColumn(of: names, in: targets) {
      throw KernelError(
        refusing: .resultOrder, "the function's column `\(name)` would go into `\(target)` of \(receiver)",
        spelling: advice + ", or rename them with `as`")
    }
    if let (name, target) = SessionContext.misplacedColumn(of: names, in: targets) {
      try origin.warn(
        .resultOrder, "\(step): its column `\(name)` goes into `\(target)` of \(receiver)", hint: advice)
    }
    checkedNames = names
  }

  package func checkValues(_ columns: [Vector]) throws {
    for index in 0..<min(columns.count, shape.columns.count)
    where columns[index].scalarTag != shape.columns[index].scalarTag && !lossyColumns.contains(index) {
      var first: Loss?
      try LossReceiver.ofTask.withValue(LossReceiver(receive: { first = first ?? $0 })) {
        // The receiver leaves out the rows that it refuses.
        _ = try Loss.tolerating { try Loss.check(columns[index], for: shape.columns[index], named: shape.names[index]) }
      }
      guard let first else { continue }
      try origin.warn(
        .resultLoss, "\(step): \(first.text) of \(receiver)",
        hint: "return the same types also for an empty table, and give the receiver columns of these types")
      lossyColumns.insert(index)
    }
  }
}
