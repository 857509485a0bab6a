import WeirRuntime
import WeirSyntax
import WeirTables

/// Metrics over groups of rows that are created and removed all the time, such as windows. Each row is added to a
/// numbered slot. Metrics are computed over the rows of one slot, or of several consecutive slots.
///
/// Rows in slot 0 belong to no group.
package protocol SlotMetrics: AnyObject {
  /// An empty vector per metric, of the type of its values.
  var samples: [Vector] { get }
  /// Whether `takeBack` is supported.
  var canTakeBack: Bool { get }

  /// The columns that are read, when rows cannot fail in `begin`; nil for other metrics. They may be longer than the
  /// batch.
  var plainColumns: [Int]? { get }

  /// See `MetricAggregates.formerCollisions`.
  var formerCollisions: [String] { get }

  /// Makes room for `count` slots. New ones have no rows.
  func reserve(_ count: Int)
  /// Begins a batch. Errors of the expressions are thrown here, before any slot changes.
  func begin(_ rows: TableSnapshot) throws
  /// Adds rows of the batch.
  /// - Parameter slots: the slot of each row in `rows`.
  func add(_ rows: Range<Int>, to slots: UnsafePointer<Int32>) throws
  /// Removes the rows that were added since `begin`.
  func takeBack()
  /// Ends the batch.
  func end()
  /// Removes the rows of some slots.
  func clear(_ slots: [Int32])
  /// - Returns: for each metric one value per run; slots without rows are possible where metrics were added later.
  /// - Precondition: there is at least one run, and no run is empty.
  func values(_ runs: SlotRuns) throws -> [Vector]

  /// The rows of all slots, or what is known of them. No batch is under way.
  func encode(slotCount: Int) throws -> [Vector]
  /// - Throws: `.io` for columns that `encode` of such metrics did not give.
  func decode(_ columns: [Vector], slotCount: Int) throws
}

package enum SlotMetricsMaker {
  /// Chooses `StateSlots` when all aggregates have incremental states, else `RowSlots`.
  /// - Parameters:
  ///   - metrics: metacode whose names are columns, then variables that it holds, then those of `author`.
  ///   - shape: names and types of the columns.
  ///   - spareRowsMax: see `RowSlots`.
  ///   - keepsRows: uses `RowSlots` in any case, whose rows can be taken back.
  /// - Throws: `ScriptError` for names that mean nothing, and for metrics with a value for each row.
  package static func make(
    _ metrics: [CodeObject], over shape: TableSnapshot, spareRowsMax: Int, keepsRows: Bool = false,
    author: SessionContext
  ) throws -> any SlotMetrics {
    let split = try MetricAggregates(metrics, over: shape, author: author)
    for item in split.items.map(\.step) where try split.readsRows(item) {
      let called = PlainCall(item.value.expression).flatMap {
        split.binder.lowerer.function(named: $0.name) as? ScriptFunction
      }
      throw ScriptError(
        .unsupported, "The time-series engine only accepts aggregate functions as metrics. RefId: S03014",
        at: item.value.span, hint: called.map { "define `\($0.name)` with `defg`, and it counts as one" })
    }
    if !keepsRows, let slots = try StateSlots(split, over: shape) { return slots }
    return try RowSlots(
      metrics, over: shape, spareRowsMax: spareRowsMax, formerCollisions: split.formerCollisions, author: author)
  }

  /// Whether all metrics are aggregates.
  package static func areAggregates(
    _ metrics: [CodeObject], over shape: TableSnapshot, author: SessionContext
  ) throws -> Bool {
    let split = try MetricAggregates(metrics, over: shape, author: author)
    return try !split.items.contains { try split.readsRows($0.step) }
  }
}
