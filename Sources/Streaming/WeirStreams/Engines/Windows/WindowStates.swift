import WeirRunning
import WeirRuntime
import WeirTables

/// The open windows of an engine and what they have of their rows, which change together or not at all.
final class WindowStates {
  let windows: GroupWindows
  /// One for each length of windows, then those that were added.
  private(set) var metrics: [any SlotMetrics]
  let canTakeBack: Bool
  /// The error at which the states stopped within a batch.
  private var failure: String?
  /// Rows that have their slots, and are not in the states yet.
  let quietRows: QuietRows

  /// - Parameters:
  ///   - shape: the columns of the rows, without rows.
  ///   - windows: gets whether batches can be taken back.
  init(_ metrics: [any SlotMetrics], over shape: TableSnapshot, _ windows: (_ canTakeBack: Bool) -> GroupWindows) {
    self.metrics = metrics
    canTakeBack = metrics.allSatisfy(\.canTakeBack)
    self.windows = windows(canTakeBack)
    quietRows = QuietRows(like: shape)
    resetQuietRows()
  }

  var formerCollisions: [String] { metrics.flatMap(\.formerCollisions) }

  private func resetQuietRows() {
    let columns = metrics.compactMap(\.plainColumns)
    quietRows.reset(keeping: failure == nil && columns.count == metrics.count ? columns.flatMap(\.self) : nil)
  }

  /// Adds the quiet rows to the states.
  func flush() throws {
    guard quietRows.count > 0 else { return }
    try losingStatesOnError {
      try quietRows.take { rows, slots in
        defer { for metrics in metrics { metrics.end() } }
        for metrics in metrics { try metrics.begin(rows) }
        try add(0..<rows.rowCount, to: slots)
      }
    }
  }

  /// Runs a change that cannot be taken back.
  /// - Throws: what `body` throws; then every further step throws.
  @inline(__always)
  func losingStatesOnError(_ body: () throws -> Void) throws {
    do { try body() } catch {
      lose(by: error)
      throw error
    }
  }

  private func lose(by error: any Error) {
    failure = ScriptError(error, at: .none).text
    resetQuietRows()
  }

  /// Adds metrics that see the rows from now on.
  /// - Precondition: their rows can be taken back if those of the others can, and there are no quiet rows.
  func add(_ new: any SlotMetrics) {
    new.reserve(windows.chains.slotCount)
    metrics.append(new)
    resetQuietRows()
  }

  /// Runs a step with the rows of a batch.
  /// - Throws: what `body` throws. The rows have changed nothing then; where they cannot be taken back, every further
  ///   step throws.
  func change(_ rows: TableSnapshot?, _ body: () throws -> Void) throws {
    if let failure { throw KernelError.value("the states of the engine were lost by an error: \(failure)") }
    try flush()
    defer { for metrics in metrics { metrics.end() } }
    if let rows { for metrics in metrics { try metrics.begin(rows) } }
    windows.begin()
    do { try body() } catch {
      if canTakeBack {
        windows.takeBack()
        for metrics in metrics { metrics.takeBack() }
      } else {
        lose(by: error)
      }
      throw error
    }
    windows.releaseSlots { slots in for metrics in metrics { metrics.clear(slots) } }
  }

  func encode(into writer: inout StateWriter) throws {
    if let failure { throw KernelError.value("the states of the engine were lost by an error: \(failure)") }
    try flush()
    try windows.encode(into: &writer)
    for metrics in metrics { try writer.add(try metrics.encode(slotCount: windows.chains.slotCount)) }
  }

  func decode(_ reader: inout StateReader) throws {
    failure = nil
    // The saved states may have fewer slots, and new slots have to be empty.
    for metrics in metrics {
      metrics.reserve(windows.chains.slotCount)
      metrics.clear(Array(1..<Int32(windows.chains.slotCount)))
    }
    resetQuietRows()
    try windows.decode(&reader)
    for metrics in metrics { try metrics.decode(try reader.group(), slotCount: windows.chains.slotCount) }
  }

  /// Adds rows of the batch to their slots.
  /// - Parameter slots: for the first of `rows` and those behind it.
  func add(_ rows: Range<Int>, to slots: UnsafePointer<Int32>) throws {
    guard !rows.isEmpty else { return }
    for metrics in metrics {
      metrics.reserve(windows.chains.slotCount)
      try metrics.add(rows, to: slots)
    }
  }
}
