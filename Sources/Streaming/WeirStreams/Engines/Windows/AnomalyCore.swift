import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Outputs where conditions hold: over a row, over a window that ends, or over a row and the last window of its group.
final class AnomalyCore: SavedCore {
  let resultColumns: [Vector]
  let metricCount: Int
  private let parts: ConditionParts
  private let descriptions: [String]
  private let keyColumns: [Int]
  private let times: WindowTimes
  private var groups: GroupNumbers
  /// Nil when no condition has an aggregate.
  private let states: WindowStates?
  private let rowProgram: RowProgram?
  private let windowProgram: RowProgram?
  /// For each aggregate what the last window of each group had.
  private var known: [Vector]
  /// Whether a group has had a window.
  private var hasWindow: [Bool] = []

  /// - Parameters:
  ///   - metrics: the aggregates of `parts`; nil for none.
  ///   - descriptions: one for each condition.
  ///   - windows: how they lie.
  init(
    _ parts: ConditionParts, _ metrics: (any SlotMetrics)?, over shape: TableSnapshot, keyColumns: [Int],
    times: WindowTimes, descriptions: [String], windows: StepWindows.Rules, author: SessionContext
  ) throws {
    self.parts = parts
    self.descriptions = descriptions
    self.keyColumns = keyColumns
    self.times = times
    metricCount = parts.conditions.count
    groups = try GroupNumbers(keyColumns.map { shape.columns[$0] })
    states = metrics.map { metrics in WindowStates([metrics], over: shape) { StepWindows(windows, canTakeBack: $0) } }
    known = try metrics?.samples.map { try $0.emptyLike(capacity: 0) } ?? []
    let aggregates = TableSnapshot(differentNames: parts.names, columns: known)
    let rows = TableSnapshot(differentNames: shape.names + parts.names, columns: shape.columns + known)
    rowProgram = try AnomalyCore.program(parts.conditions.filter { $0.reach != .window }.map(\.code), rows, author)
    windowProgram = try AnomalyCore.program(
      parts.conditions.filter { $0.reach == .window }.map(\.code), aggregates, author)
    resultColumns =
      [try WindowTimes.column([], times.type)] + keyColumns.map { shape.columns[$0] } + [
        try Vector.empty(.int), try Vector.empty(.string),
      ]
  }

  private static func program(
    _ conditions: [CodeObject], _ shape: TableSnapshot, _ author: SessionContext
  ) throws -> RowProgram? {
    guard !conditions.isEmpty else { return nil }
    let builder = try RowProgramBuilder(shape, author: author)
    for condition in conditions {
      try RowConditions.requireTruthValues(try builder.add(condition), of: condition, in: author)
    }
    return builder.program()
  }

  var leadingColumnCount: Int { 1 + keyColumns.count }
  var groupCount: Int { groups.count }
  var droppedRowCount: Int { states?.windows.droppedCount ?? 0 }
  var windowFacts: WindowFacts? { states?.windows.facts }

  // MARK: Snapshots

  var formerCollisions: [String] { states?.formerCollisions ?? [] }

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    for column in groups.keys + known { writer.add(column) }
    try writer.add(hasWindow)
    try states?.encode(into: &writer)
    for program in [rowProgram, windowProgram].compactMap(\.self) { try writer.add(try program.encode()) }
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.restore(try reader.columns(like: groups.keys))
    known = try (states?.metrics[0].samples ?? []).map { try reader.results(like: $0) }
    hasWindow = try reader.flags()
    try states?.decode(&reader)
    for program in [rowProgram, windowProgram].compactMap(\.self) { try program.decode(try reader.group()) }
  }

  // MARK: Rows

  /// A batch, and the windows that its rows close.
  private struct Batch {
    var times: [Int64]
    var ids: [Int]
    /// Rows that are not late.
    var kept: [Int] = []
    var late: [Int] = []
    /// For each row of the batch how many windows were closed up to it.
    var closedCounts: [Int] = []
    var closed = ClosedWindows(spans: [1])
    /// For each aggregate its value for each closed window.
    var values: [Vector] = []
  }

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let count = rows.rowCount
    let moments = [Int64](unsafeUninitializedCapacity: count) { buffer, used in
      if let base = buffer.baseAddress { times.read(rows, into: base) }
      used = count
    }
    let ids = try groups.ids(of: keyColumns.map { rows.columns[$0] }, rowCount: count)
    var batch = Batch(times: moments, ids: ids)
    guard let states else {
      batch.kept = Array(0..<count)
      batch.closedCounts = Array(repeating: 0, count: count)
      return try output(batch, rows, results)
    }
    states.windows.extend(toGroup: groups.count)
    try states.change(rows) {
      try close(&batch, states, results.failures)
      try output(batch, rows, results)
    }
  }

  private func close(_ batch: inout Batch, _ states: WindowStates, _ failures: MetricFailures) throws {
    var slots: [Int32] = []
    for (row, time) in batch.times.enumerated() {
      let droppedCount: Int = states.windows.droppedCount
      let slot = states.windows.slot(for: time, of: batch.ids[row])
      if states.windows.droppedCount != droppedCount { batch.late.append(row) }
      if slot != 0 { batch.kept.append(row) }
      slots.append(slot)
      batch.closedCounts.append(states.windows.closed.count)
    }
    try slots.withUnsafeBufferPointer { if let base = $0.baseAddress { try states.add(0..<slots.count, to: base) } }
    batch.closed = states.windows.closed
    states.windows.removeClosed()
    guard batch.closed.count > 0 else { return }
    let (all, values) = (batch.closed, EngineResults())
    var kept: [Int] = []
    try failures.isolating(all.count) { index in
      try values.add(try states.metrics[0].values(all.only(index).runs()))
      kept += index.map { [$0] } ?? Array(0..<all.count)
    }
    batch.values = values.columns
    guard kept.count < all.count else { return }
    batch.closed.removeAll()
    var rest = kept[...]
    for (row, count) in batch.closedCounts.enumerated() {
      while let index = rest.first, index < count {
        batch.closed.add(all.groups[index], all.numbers[index])
        rest.removeFirst()
      }
      batch.closedCounts[row] = batch.closed.count
    }
  }

  // MARK: Conditions

  private func output(_ batch: Batch, _ rows: TableSnapshot, _ results: EngineResults) throws {
    let ofWindows = try windowConditions(batch, results.failures)
    try results.rejected?.addFailedResults()
    let (ofRows, hasWindow) = try rowConditions(batch, rows, results.failures)
    try results.rejected?.addFailures(rows.columns, at: batch.kept, as: .result)
    try results.rejected?.addLate(rows.columns, at: batch.late)
    var found = Anomalies()
    var window = 0
    var place = 0
    for row in batch.ids.indices {
      while window < batch.closedCounts[row] {
        let end = states?.windows.shownTime(of: batch.closed.numbers[window]) ?? 0
        found.add(end, batch.closed.groups[window], conditions(.window, ofWindows, window) { _ in true })
        window += 1
      }
      guard place < batch.kept.count, batch.kept[place] == row else { continue }
      found.add(
        batch.times[row], batch.ids[row],
        conditions(.row, ofRows, place) { $0 != .rowAndWindow || hasWindow[place] })
      place += 1
    }
    guard !found.times.isEmpty else { return }
    try results.add(
      [try times.column(found.times)] + groups.keys.map { try $0.gather(found.groups) } + [
        try found.types(), try StringVector(found.metrics.map { descriptions[$0] }),
      ])
  }

  /// The numbers of the conditions that hold at `place` of their columns.
  /// - Parameter reach: of windows, or of anything else.
  private func conditions(
    _ reach: ConditionParts.Reach, _ columns: [Vector], _ place: Int, _ counts: (ConditionParts.Reach) -> Bool
  ) -> [Int] {
    var column = 0
    var holding: [Int] = []
    for (index, condition) in parts.conditions.enumerated() where (condition.reach == .window) == (reach == .window) {
      let value = columns[column]
      column += 1
      if counts(condition.reach), !value.isNull(at: place), value.cell(at: place).isTrue { holding.append(index) }
    }
    return holding
  }

  private func windowConditions(_ batch: Batch, _ failures: MetricFailures) throws -> [Vector] {
    guard let windowProgram, batch.closed.count > 0 else { return [] }
    return try windowProgram.run(batch.values, BatchGroups(rowCount: batch.closed.count), failures).values
  }

  /// The conditions of the kept rows, and whether their groups have had a window.
  private func rowConditions(
    _ batch: Batch, _ rows: TableSnapshot, _ failures: MetricFailures
  ) throws -> ([Vector], [Bool]) {
    try extendKnown()
    // The last window of each group that has one in the batch, after one known window for each kept row.
    var latest: [Int: Int] = [:]
    var places: [Int] = []
    var window = 0
    func note(upTo end: Int) {
      for index in window..<end { latest[batch.closed.groups[index]] = batch.kept.count + index }
      window = end
    }
    for row in batch.kept {
      note(upTo: batch.closedCounts[row])
      places.append(latest[batch.ids[row]] ?? places.count)
    }
    let ids = batch.kept.map { batch.ids[$0] }
    if batch.closed.count > 0 { known = try zip(known, batch.values).map { try $0.widened(for: $1) } }
    let aggregates = try known.enumerated().map { index, column in
      let all = try column.gather(ids)
      if batch.closed.count > 0 { try all.append(contentsOf: batch.values[index]) }
      return try all.gather(places)
    }
    let counts = zip(places, ids).map { $0 >= ids.count || hasWindow[$1] }
    let values = try self.values(of: rows, batch, aggregates, failures)
    if batch.closed.count > 0 { try remember(batch) }
    return (values, counts)
  }

  /// Makes the windows of a batch the last ones of their groups.
  private func remember(_ batch: Batch) throws {
    for (index, values) in batch.values.enumerated() {
      if known[index].storage.isFixedWidth {
        for (window, group) in batch.closed.groups.enumerated() { try known[index].set(group, values.cell(at: window)) }
        continue
      }
      // Strings that are overwritten again and again would fill the memory of their vector.
      var places = Array(0..<groups.count)
      for (window, group) in batch.closed.groups.enumerated() { places[group] = groups.count + window }
      let all = try known[index].emptyLike(capacity: groups.count + values.count)
      for part in [known[index], values] { try all.append(contentsOf: part) }
      known[index] = try all.gather(places)
    }
    for group in batch.closed.groups { hasWindow[group] = true }
  }

  private func values(
    of rows: TableSnapshot, _ batch: Batch, _ aggregates: [Vector], _ failures: MetricFailures
  ) throws -> [Vector] {
    guard let rowProgram, !batch.kept.isEmpty else { return [] }
    let isWhole = batch.kept.count == rows.rowCount
    let columns = try rows.columns.map { isWhole ? $0 : try $0.gather(batch.kept) }
    let ids = batch.kept.map { batch.ids[$0] }
    return try rowProgram.run(columns + aggregates, BatchGroups(ids, groupCount: groups.count), failures).values
  }

  private func extendKnown() throws {
    while hasWindow.count < groups.count { hasWindow.append(false) }
    for column in known {
      while column.count < groups.count { try column.append(.null(column.rowType, scale: column.scale)) }
    }
  }
}

/// Rows of results.
private struct Anomalies {
  private(set) var times: [Int64] = []
  private(set) var groups: [Int] = []
  private(set) var metrics: [Int] = []

  /// The numbers of the conditions, as the results show them.
  func types() throws -> Vector {
    let column = try FixedVector(.int, count: metrics.count)
    for (row, metric) in metrics.enumerated() { column.pointer(Int32.self)[row] = Int32(metric) }
    return column
  }

  mutating func add(_ time: Int64, _ group: Int, _ metrics: [Int]) {
    for metric in metrics {
      times.append(time)
      groups.append(group)
      self.metrics.append(metric)
    }
  }
}
