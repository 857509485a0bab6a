import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// Computes metrics over windows of rows, for each group by itself.
///
/// Metrics that are made of aggregates with states keep one state for each group and step: memory grows with the groups
/// and the open windows, not with the rows. Others keep the rows of open windows. The results are those of a query with
/// `group by` over the rows of a window: see `StateSlots` about the bits of sums.
final class WindowCore: SavedCore {
  struct Definition {
    /// Where rows have their time; nil for the time at which they come.
    var times: WindowTimes?
    /// Windows have their right bound, and not their left one.
    var closesRight = false
    /// So long behind its end a window still takes the rows that come, when they have no time of their own.
    var clockDelay: Int64 = 0
    /// What a metric is for a window without rows; empty where such windows are not output.
    var fills: [EmptyWindowFill] = []
    /// Groups without open windows are forgotten so often, in nanoseconds; nil for never.
    var purgeInterval: Int64?
    /// When windows end by the clock; nil for never.
    var sessionEnds: SessionEnds?
    /// All windows are closed when no row has come for so many nanoseconds; nil for never.
    var idleNanoseconds: Int64?
    /// The lengths of windows; empty where they have none that a metric could name.
    var sizes: [Int64] = []
  }

  private(set) var resultColumns: [Vector]
  private(set) var metricCount: Int
  private let definition: Definition
  /// So many rows that no window needs are kept for metrics that are added.
  private static let spareRowsMax = 50_000
  private let keyColumns: [Int]
  private let firstKey: Int?
  private let states: WindowStates
  private let windows: GroupWindows
  private var metrics: [any SlotMetrics] { states.metrics }
  /// For each of `metrics` the index of the length of its windows.
  private var lengths: [Int]
  private var fills: [[FilledColumn]]
  /// The columns of the rows, without rows.
  private let shape: TableSnapshot
  private var groups: GroupNumbers
  private let quietRows: QuietRows
  /// The column with the times, where single rows may be quiet: with one key at most, and without a clock.
  private let quietTimeColumn: Int?
  /// The result of `assignSlots` for a batch that `takeQuietly` has left to `take`.
  private var urgentRow: Int?
  /// The rows of the batch that `assignSlots` has dropped.
  private var lateRows: [Int] = []
  /// For each closed window, the row of the batch that has closed it.
  private var closingRows: [Int] = []
  let usesClock: Bool
  let ignoresBatches: Bool
  private let ids = PlainMemory<Int32>()
  private let slots = PlainMemory<Int32>()
  private let times = PlainMemory<Int64>()
  private var firstClockTime: Int64?
  private var lastPurge: Int64?
  private(set) var wakeTime: Int64?
  private var idleEnd: Int64?

  /// - Parameters:
  ///   - metrics: for each length of windows those that are computed over it.
  ///   - windows: gets whether batches can be taken back.
  ///   - shape: the columns of the rows that are to come, without rows.
  init(
    _ metrics: [any SlotMetrics], over shape: TableSnapshot, keyColumns: [Int], _ definition: Definition,
    windows: (_ canTakeBack: Bool) -> GroupWindows
  ) throws {
    self.shape = shape
    lengths = Array(metrics.indices)
    self.keyColumns = keyColumns
    firstKey = keyColumns.first
    self.definition = definition
    groups = try GroupNumbers(keyColumns.map { shape.columns[$0] })
    states = WindowStates(metrics, over: shape, windows)
    self.windows = states.windows
    metricCount = metrics.reduce(0) { $0 + $1.samples.count }
    fills = try WindowCore.fills(metrics, definition.fills)
    quietRows = states.quietRows
    let updatesByClock = if case .every? = states.windows.updateRule { true } else { false }
    usesClock =
      updatesByClock || definition.times == nil || definition.idleNanoseconds != nil || definition.sessionEnds != nil
    ignoresBatches = !usesClock && definition.purgeInterval == nil && states.windows.ignoresBatches
    quietTimeColumn = keyColumns.count < 2 && !usesClock ? definition.times?.column : nil
    resultColumns =
      [try WindowTimes.column([], definition.times?.type ?? .timestamp)] + keyColumns.map { shape.columns[$0] }
      + metrics.flatMap(\.samples)
  }

  private static func fills(_ metrics: [any SlotMetrics], _ fills: [EmptyWindowFill]) throws -> [[FilledColumn]] {
    var rest = fills[...]
    return try metrics.map { metrics in
      try metrics.samples.map { sample in
        // One value stands for all metrics.
        let fill = fills.count == 1 ? fills[0] : rest.popFirst()
        return try FilledColumn(fill ?? .null, like: sample)
      }
    }
  }

  var leadingColumnCount: Int { 1 + keyColumns.count }
  var groupCount: Int { windows.groups.count }
  var droppedRowCount: Int { windows.droppedCount }
  var windowFacts: WindowFacts? { windows.facts }

  // MARK: Rows

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    let assigned = urgentRow.take()
    if assigned == nil { try prepare(rows, clock) }
    try states.change(rows) { try add(rows.rowCount, urgent: assigned, results) }
    try results.rejected?.addLate(rows.columns, at: lateRows)
    if usesClock { resumeTimers(at: clock) }
  }

  /// Reads the time and finds the group of each row.
  private func prepare(_ rows: TableSnapshot, _ clock: any Clock) throws {
    if !lateRows.isEmpty { lateRows = [] }
    if !closingRows.isEmpty { closingRows.removeAll(keepingCapacity: true) }
    if definition.purgeInterval != nil { try purge(at: clock) }
    if windows.hasForgotten { try keep((0..<windows.groups.count).filter { windows.groups[$0].lastTime != .min }) }
    readTimes(rows, clock)
    try windows.check(times.base, count: rows.rowCount)
    try groups.write(rows.columns, at: keyColumns, rowCount: rows.rowCount, into: ids.base)
    windows.extend(toGroup: groups.count)
  }

  func takeQuietly(_ rows: TableSnapshot, at clock: any Clock) throws -> Bool {
    // Windows that are taken back must change within `WindowStates.change`.
    guard !usesClock, !states.canTakeBack, quietRows.takes(rowCount: rows.rowCount) else { return false }
    try prepare(rows, clock)
    let urgent = assignSlots(0..<rows.rowCount)
    guard urgent == rows.rowCount, windows.isQuiet, lateRows.isEmpty else {
      urgentRow = urgent
      return false
    }
    try states.losingStatesOnError { try quietRows.add(rows, slots: slots.base) }
    if quietRows.isFull { try states.flush() }
    return true
  }

  var takesRows: Bool { quietTimeColumn != nil }

  func takeRow(_ values: UnsafePointer<Cell>) throws -> RowOutcome { try takeQuietly(values) ? .noResult : .refused }

  /// Takes one row of scalars where that cannot give results, nor an error that depends on the row.
  /// - Returns: false, with nothing done, when `take` has to do it.
  private func takeQuietly(_ values: UnsafePointer<Cell>) throws -> Bool {
    guard let timeColumn = quietTimeColumn, quietRows.takes(values) else { return false }
    let time = Int64(bitPattern: values[timeColumn].raw.bits) &- (definition.closesRight ? 1 : 0)
    var id = 0
    if let firstKey { id = groups.known(values[firstKey]) ?? .max }
    guard time < windows.dueTime, id < windows.groups.count else { return false }
    let group = windows.groups.base + id
    // As for most rows of a batch, see `assignSlots`.
    guard time >= group.pointee.lastTime, time < group.pointee.limit else { return false }
    try quietRows.add(values, slot: group.pointee.newest)
    group.pointee.lastTime = time
    if quietRows.isFull { try states.flush() }
    return true
  }

  func showUnfinished(_ results: EngineResults) throws {
    try states.change(nil) {
      windows.closeAll()
      try compute(0..<0, results)
    }
  }

  private func readTimes(_ rows: TableSnapshot, _ clock: any Clock) {
    let count = rows.rowCount
    if count > times.count {
      times.extend(to: count, with: 0)
      ids.extend(to: count, with: 0)
      slots.extend(to: count, with: 0)
    }
    if let columns = definition.times {
      columns.read(rows, into: times.base)
    } else {
      times.base.update(repeating: time(of: clock), count: count)
    }
    if definition.closesRight { for row in 0..<count where !times[row].isNull { times[row] -= 1 } }
    if case .every? = windows.updateRule { windows.batchTime = clock.monotonicNanoseconds() }
  }

  /// - Parameter urgent: what `assignSlots` has given for all rows; nil when it was not called.
  private func add(_ count: Int, urgent: Int?, _ results: EngineResults) throws {
    if definition.times == nil, times[0] >= windows.dueTime { windows.closeDue(at: times[0]) }
    var (start, row) = (0, urgent ?? assignSlots(0..<count))
    while row < count {
      try compute(start..<row, results)
      (start, row) = (row, assignSlots(row + 1..<count))
    }
    if !windows.touched.isEmpty { windows.endBatch() }
    try compute(start..<count, results)
  }

  /// Finds the slots of rows, and closes the windows that they end.
  /// - Returns: the first row that may be added only after results are computed; else the end of `rows`.
  private func assignSlots(_ rows: Range<Int>) -> Int {
    let (times, ids, slots, groups) = (times.base, ids.base, slots.base, windows.groups.base)
    let count = rows.upperBound
    var row = rows.lowerBound
    while row < count {
      // Most rows go where the one before of their group went.
      let dueTime = windows.dueTime
      while row < count {
        let (time, group) = (times[row], groups + Int(ids[row]))
        guard time >= group.pointee.lastTime, time < group.pointee.limit, time < dueTime else { break }
        group.pointee.lastTime = time
        slots[row] = group.pointee.newest
        row &+= 1
      }
      guard row < count else { break }
      let droppedCount: Int = windows.droppedCount
      slots[row] = windows.slot(for: times[row], of: Int(ids[row]))
      if windows.droppedCount != droppedCount { lateRows.append(row) }
      while closingRows.count < windows.closed.count { closingRows.append(row) }
      if windows.isUrgent { break }
      row += 1
    }
    return row
  }

  /// Adds rows to their slots, then computes the windows that are due.
  private func compute(_ rows: Range<Int>, _ results: EngineResults) throws {
    try states.add(rows, to: slots.base + rows.lowerBound)
    guard windows.closed.count > 0 else { return }
    try results.failures.isolating(windows.closed.count) { try results.add(try columns(of: windows.closed.only($0))) }
    if results.isAttributing { results.attribute(to: closingRows) }
    closingRows.removeAll(keepingCapacity: true)
    if let rejected = results.rejected, rejected.hasFailures {
      let names: [String] = ["time"] + keyColumns.map { shape.names[$0] }
      try rejected.addFailedResults(names: names, try leadingColumns(of: windows.closed))
    }
    windows.removeClosed()
  }

  private func leadingColumns(of closed: ClosedWindows) throws -> [Vector] {
    var columns: [Vector] = []
    columns.reserveCapacity(1 + keyColumns.count + metricCount)
    let shown = closed.numbers.map { windows.shownTime(of: $0) }
    columns.append(try WindowTimes.column(shown, definition.times?.type ?? .timestamp))
    for key in groups.keys { columns.append(try key.gather(closed.groups)) }
    return columns
  }

  private func columns(of closed: ClosedWindows) throws -> [Vector] {
    var columns: [Vector] = try leadingColumns(of: closed)
    // Fills remember values, so they follow when no metric can fail any more.
    for ((values, places), fills) in zip(try metrics.indices.map { try values(of: $0, closed) }, fills) {
      guard let places else {
        columns += values
        continue
      }
      columns += try zip(values, fills).map { try $1.column($0, places, closed.groups) }
    }
    return columns
  }

  /// - Returns: the values of the windows that have rows, and the index of each window's value if fills apply.
  private func values(of index: Int, _ closed: ClosedWindows) throws -> ([Vector], places: [Int]?) {
    var runs = closed.runs(ofLength: lengths[index])
    if definition.fills.isEmpty, zip(runs.starts, runs.ends).allSatisfy(<) {
      return (try metrics[index].values(runs), nil)
    }
    (runs.starts, runs.ends) = ([], [])
    var places: [Int] = []
    for (start, end) in zip(closed.starts[lengths[index]], closed.ends) {
      places.append(start < end ? runs.count : -1)
      if start < end { runs.add(start, end) }
    }
    let values = runs.count > 0 ? try metrics[index].values(runs) : metrics[index].samples
    return (values, places)
  }

  // MARK: Groups

  /// Forgets groups without open windows.
  private func purge(at clock: any Clock) throws {
    let now = clock.monotonicNanoseconds()
    let last = lastPurge ?? now
    lastPurge = last
    guard let interval = definition.purgeInterval, WriteRound.noting(.purge, decision: now - last >= interval) else {
      return
    }
    lastPurge = now
    try keep((0..<windows.groups.count).filter { windows.openWindow(of: $0) != nil })
  }

  private func keep(_ kept: [Int]) throws {
    try groups.keep(kept)
    windows.keep(kept)
    // The groups have their new numbers, so the fills must get them too.
    try StopFlag.watching(nil) { for fill in fills.joined() { try fill.keep(kept) } }
  }

  // MARK: Snapshots

  var formerCollisions: [String] { states.formerCollisions }

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    for key in groups.keys { writer.add(key) }
    try states.encode(into: &writer)
    for fill in fills.joined() { writer.add(fill.savedColumn) }
    try writer.add(firstClockTime.map { [$0] } ?? [])
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.restore(try reader.columns(like: groups.keys))
    try states.decode(&reader)
    for fill in fills.joined() { fill.restore(try reader.results(like: fill.sample)) }
    firstClockTime = try reader.numbers().first
  }

  // MARK: Time

  /// The time of rows that come now, when they have none of their own: local milliseconds. Later than the first one by
  /// `clockDelay` less, so that windows take rows for so long behind their end.
  private func time(of clock: any Clock) -> Int64 {
    let now = clock.localNanoseconds() / 1_000_000
    let first = firstClockTime ?? now
    firstClockTime = first
    return max(first, now - definition.clockDelay)
  }

  func resumeTimers(at clock: any Clock) {
    idleEnd = definition.idleNanoseconds.map { clock.monotonicNanoseconds() + $0 }
    planWaking(clock)
  }

  private func planWaking(_ clock: any Clock) {
    var times = [windows.waitingEnd, idleEnd].compactMap(\.self)
    if definition.times == nil, windows.dueTime != .max {
      let left = windows.dueTime + definition.clockDelay - clock.localNanoseconds() / 1_000_000
      times.append(clock.monotonicNanoseconds().clampedSum(max(0, left).clampedProduct(1_000_000)))
    }
    if let end = definition.sessionEnds?.nextWake(clock) { times.append(end) }
    wakeTime = times.min()
  }

  /// Closes the windows of the sessions whose ends are due.
  private func closeSessions(at clock: any Clock) {
    guard let steps = windows as? StepWindows, let end = definition.sessionEnds?.lastDue(clock) else { return }
    steps.closeWindows(endingAt: end)
  }

  func wake(at clock: any Clock, _ results: EngineResults) throws {
    let now = clock.monotonicNanoseconds()
    // After an error the next batch sets the time anew.
    wakeTime = nil
    try states.change(nil) {
      if definition.times == nil { windows.closeDue(at: time(of: clock)) }
      windows.outputWaiting(at: now)
      closeSessions(at: clock)
      if WriteRound.noting(.timer, decision: idleEnd ?? .max <= now) {
        idleEnd = nil
        windows.closeAll()
      }
      try compute(0..<0, results)
    }
    planWaking(clock)
  }
}

extension WindowCore: GrowingCore {
  func add(_ new: AddedMetrics, _ accept: ([Vector]) throws -> Void) throws {
    let size = try new.windowDuration.map { try Binning.units($0, of: definition.times?.type ?? .timestamp) }
    let length = (size ?? new.windowSize).map { definition.sizes.firstIndex(of: $0) } ?? 0
    guard let length else {
      throw KernelError.value("addMetrics: `windowSize` must be a length of windows that the engine was made with")
    }
    let added = try SlotMetricsMaker.make(
      new.codes, over: shape, spareRowsMax: WindowCore.spareRowsMax, keepsRows: states.canTakeBack, author: new.author)
    guard new.fills.count <= 1 || new.fills.count == added.samples.count else {
      throw KernelError.shape("addMetrics: `fill` must have a value for each of the \(added.samples.count) metrics")
    }
    let filled = try WindowCore.fills([added], new.fills)
    // Rows that came before do not count for the new metrics.
    try states.flush()
    try accept(added.samples)
    states.add(added)
    lengths.append(length)
    fills += filled
    resultColumns += added.samples
    metricCount += added.samples.count
  }
}
