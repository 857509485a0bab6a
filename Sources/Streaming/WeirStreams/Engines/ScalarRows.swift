import WeirRunning
import WeirRuntime
import WeirTables

/// Computes single rows of a reactive state engine as scalars.
final class ScalarRows {
  private let states: KeyedStates
  private let program: ScalarProgram
  private let values: UnsafePointer<Cell>
  /// The program's slots of the keys and of the metrics.
  private let outputSlots: [Int]
  private let filterSlot: Int?
  /// The words of the last results. The program's slots hold their references.
  private let output: UnsafeMutablePointer<Cell>

  /// - Parameter hasFilter: whether the last result of the program is the condition of the filter.
  /// - Returns: nil for states that have no program for scalars.
  init?(_ states: KeyedStates, hasFilter: Bool) {
    guard let program = states.scalars else { return nil }
    self.states = states
    self.program = program
    values = program.values
    outputSlots = states.keyColumns + program.resultSlots.dropLast(hasFilter ? 1 : 0)
    filterSlot = hasFilter ? program.resultSlots.last : nil
    output = .allocate(capacity: outputSlots.count)
  }

  deinit { output.deallocate() }

  /// As `EngineCore.takeRow`.
  @inline(__always)
  func take(_ row: UnsafePointer<Cell>) throws -> RowOutcome {
    guard try program.load(row) else { return .refused }
    let group: Int = try states.slot(of: values)
    do { try program.run(group: group) } catch { return try outcome(failedBy: error) }
    if let filterSlot, !values[filterSlot].isTrue {
      try requireCondition(values[filterSlot])
      return .noResult
    }
    for index in outputSlots.indices { (output + index).initialize(to: Cell(owning: values[outputSlots[index]].raw)) }
    return .result(output, count: outputSlots.count)
  }

  /// A row that has changed no state is left to a batch, so that it is refused in one way.
  @inline(never)
  private func outcome(failedBy error: any Error) throws -> RowOutcome {
    if exchange(&program.hasDroppedResult, with: false) { return .failed(error) }
    guard states.ignoresBatches, FailureClass(of: error) == .rejected else { throw error }
    return .refused
  }

  /// - Throws: the error of a batch whose filter gives no condition.
  private func requireCondition(_ value: borrowing Cell) throws {
    if value.elementType != .bool { _ = try RowConditions.rows(try Vector.repeating(value, count: 1)) }
  }
}
