import WeirHost
import WeirTables

/// Gives another core a row for each element of the array vectors in a row.
final class FlatRowsCore: SavedCore {
  private let core: any SavedCore

  /// - Parameter core: over the columns that `flat` gives.
  init(_ core: any SavedCore) { self.core = core }

  /// The rows with an element in the place of each list; other values are repeated.
  /// - Throws: `.shape` for lists of different lengths in one row.
  static func flat(_ rows: TableSnapshot) throws -> TableSnapshot {
    let lists = rows.columns.compactMap { $0 as? ArrayVector }
    guard let first = lists.first else { return rows }
    guard lists.allSatisfy({ $0.offsets == first.offsets }) else {
      throw KernelError.shape("the array vectors of a row must be as long as each other")
    }
    let places = (0..<rows.rowCount).flatMap { row in
      [Int](repeating: row, count: first.offsets[row + 1] - first.offsets[row])
    }
    let columns = try rows.columns.map { column in
      try (column as? ArrayVector)?.values.slice(0, places.count) ?? column.gather(places)
    }
    return try TableSnapshot(names: rows.names, columns: columns)
  }

  var resultColumns: [Vector] { core.resultColumns }
  var leadingColumnCount: Int { core.leadingColumnCount }
  var metricCount: Int { core.metricCount }
  var groupCount: Int { core.groupCount }
  var droppedRowCount: Int { core.droppedRowCount }
  var windowFacts: WindowFacts? { core.windowFacts }
  var usesClock: Bool { core.usesClock }
  var wakeTime: Int64? { core.wakeTime }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let flat = try FlatRowsCore.flat(rows)
    if flat.rowCount > 0 { try core.take(flat, input: input, at: clock, results) }
  }

  func wake(at clock: any Clock, _ results: EngineResults) throws { try core.wake(at: clock, results) }
  func resumeTimers(at clock: any Clock) { core.resumeTimers(at: clock) }
  var formerCollisions: [String] { core.formerCollisions }

  func encode() throws -> [Vector] { try core.encode() }
  func decode(_ columns: [Vector]) throws { try core.decode(columns) }
}

extension FlatRowsCore: GrowingCore {
  func add(_ new: AddedMetrics, _ accept: ([Vector]) throws -> Void) throws {
    guard let core = core as? any GrowingCore else { throw KernelError.unsupported("the engine takes no more metrics") }
    try core.add(new, accept)
  }
}
