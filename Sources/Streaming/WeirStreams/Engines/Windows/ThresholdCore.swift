import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Computes metrics over the rows of a group whenever the sum of one of their columns reaches another multiple of a
/// threshold.
final class ThresholdCore: SavedCore {
  struct Definition {
    var threshold: Double
    /// The index of the column that is summed up.
    var column: Int
    /// Nil for results without a time.
    var times: WindowTimes?
    /// The times of day at which rows count, both ends included; nil for all. In units of the rows' times.
    var sessions: [ClosedRange<Int64>]?
    /// How many units of the rows' times a day has, when all groups begin anew with every day; nil when they go on.
    var purgedDay: Int64?
    var sessionEnds: SessionEnds?
    /// Whether results show the bound of the window and the sum.
    var showsThreshold = false
  }

  let resultColumns: [Vector]
  private let definition: Definition
  private let keyColumns: [Int]
  private let metrics: any SlotMetrics
  private let states: WindowStates
  private let windows: ThresholdWindows
  private var groups: GroupNumbers
  private(set) var wakeTime: Int64?

  init(
    _ metrics: any SlotMetrics, over shape: TableSnapshot, keyColumns: [Int], _ definition: Definition
  ) throws {
    self.metrics = metrics
    self.keyColumns = keyColumns
    self.definition = definition
    groups = try GroupNumbers(keyColumns.map { shape.columns[$0] })
    var made: ThresholdWindows?
    states = WindowStates([metrics], over: shape) { canTakeBack in
      let windows = ThresholdWindows(threshold: definition.threshold, canTakeBack: canTakeBack)
      made = windows
      return windows
    }
    guard let made else { preconditionFailure("the states have no windows") }
    windows = made
    resultColumns =
      (try definition.times.map { [try $0.column([])] } ?? []) + keyColumns.map { shape.columns[$0] }
      + (definition.showsThreshold ? [try Vector.empty(.long), try Vector.empty(.double)] : []) + metrics.samples
  }

  var leadingColumnCount: Int { resultColumns.count - metrics.samples.count }
  var metricCount: Int { metrics.samples.count }
  var groupCount: Int { windows.groups.count }

  // MARK: Rows

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    if windows.hasForgotten { try keep((0..<windows.groups.count).filter { windows.groups[$0].lastTime != .min }) }
    var times = [Int64](repeating: 0, count: rows.rowCount)
    times.withUnsafeMutableBufferPointer { times in
      if let base = times.baseAddress { definition.times?.read(rows, into: base) }
    }
    let ids = try groups.ids(of: keyColumns.map { rows.columns[$0] }, rowCount: rows.rowCount)
    let values = try rows.columns[definition.column].doubles()
    windows.begin(groupCount: groups.count)
    try change(rows, results) {
      let slots = times.indices.map { row in
        slot(for: times[row], value: values.pointer(Double.self)[row], of: ids[row])
      }
      try slots.withUnsafeBufferPointer { if let base = $0.baseAddress { try states.add(slots.indices, to: base) } }
    }
    resumeTimers(at: clock)
  }

  private func slot(for time: Int64, value: Double, of id: Int) -> Int32 {
    if let length = definition.purgedDay {
      let next = TemporalConversion.floorDivide(time, length)
      if windows.day != .min, next > windows.day { windows.restart() }
      windows.day = max(windows.day, next)
    }
    return isInSession(time) ? windows.slot(for: time, value: value, of: id) : 0
  }

  private func isInSession(_ time: Int64) -> Bool {
    guard let sessions = definition.sessions, let type = definition.times?.type else { return true }
    let clock = TemporalConversion.floorModulo(time, 86_400_000_000_000 / type.nanosecondsPerUnit)
    return sessions.contains { $0.contains(clock) }
  }

  /// Changes the states, and adds the windows that end to the results.
  private func change(_ rows: TableSnapshot?, _ results: EngineResults, _ body: () throws -> Void) throws {
    try states.change(rows) {
      do {
        try body()
        try output(results)
      } catch {
        windows.takeBackTotals()
        throw error
      }
    }
  }

  private func output(_ results: EngineResults) throws {
    guard windows.closed.count > 0 else { return }
    try results.failures.isolating(windows.closed.count) { try output($0, results) }
    windows.removeClosed()
  }

  /// - Parameter index: of one closed window; nil for all.
  private func output(_ index: Int?, _ results: EngineResults) throws {
    let closed = windows.closed.only(index)
    let ends = index.map { [windows.ends[$0]] } ?? windows.ends
    var columns = try definition.times.map { [try $0.column(ends.map(\.time))] } ?? []
    columns += try groups.keys.map { try $0.gather(closed.groups) }
    if definition.showsThreshold {
      let bounds = try FixedVector(.long, count: ends.count)
      for (row, end) in ends.enumerated() { bounds.pointer(Int64.self)[row] = Int64(end.bound) }
      columns += [bounds, try FixedVector.ofDoubles(ends.map(\.total))]
    }
    try results.add(columns + (try metrics.values(closed.runs())))
  }

  private func keep(_ kept: [Int]) throws {
    try groups.keep(kept)
    windows.keepGroups(kept)
  }

  // MARK: Time

  var usesClock: Bool { definition.sessionEnds != nil }

  func resumeTimers(at clock: any Clock) { wakeTime = definition.sessionEnds?.nextWake(clock) }

  func wake(at clock: any Clock, _ results: EngineResults) throws {
    wakeTime = nil
    guard let ends = definition.sessionEnds else { return }
    windows.begin(groupCount: groups.count)
    try change(nil, results) { if let end = ends.lastDue(clock) { windows.closeDue(at: end) } }
    wakeTime = ends.nextWake(clock)
  }

  // MARK: Snapshots

  var formerCollisions: [String] { states.formerCollisions }

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    for key in groups.keys { writer.add(key) }
    try states.encode(into: &writer)
    try windows.encodeTotals(into: &writer)
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.restore(try reader.columns(like: groups.keys))
    try states.decode(&reader)
    try windows.decodeTotals(&reader)
  }
}
