import WeirHost
import WeirRunning
import WeirRuntime
import WeirTables

/// Keeps the latest row of each key, and computes metrics over these rows when a trigger says so.
final class CrossSectionalCore: SavedCore {
  struct Definition {
    var trigger: CrossSectionTrigger
    /// Where rows have their time; nil for the clock.
    var times: WindowTimes?
    /// Whether a new time drops the rows of those before.
    var keepsLatestTimeOnly = false
    /// Columns whose values are groups of rows, each with metrics of its own.
    var contextColumns: [Int] = []
    /// Whether only groups with new rows are computed.
    var skipsOldGroups = false
  }

  private(set) var resultColumns: [Vector]
  private(set) var metricCount: Int
  private let definition: Definition
  /// Nil when the rows are all that is wanted.
  private var metrics: CrossSectionMetrics?
  private var query: RowQuery?
  private var section: CrossSection
  private let scalars: ScalarTypes
  private var contexts: GroupNumbers
  /// Rows of the section that came since the last output.
  private var changed: Set<Int> = []
  private var state = CrossSectionTrigger.State()
  private(set) var wakeTime: Int64?
  /// The monotonic time from which the periods of `.clock` count; nil before the first row.
  private var clockStart: Int64?
  private(set) var droppedRowCount = 0

  /// - Parameters:
  ///   - query: over the columns of `shape`; gives the columns of contexts first.
  ///   - metrics: those of the query, to which others may be added.
  init(
    _ query: RowQuery?, metrics: CrossSectionMetrics? = nil, over shape: TableSnapshot, keyColumns: [Int],
    _ definition: Definition
  ) throws {
    (self.query, self.metrics) = (query, metrics)
    self.definition = definition
    scalars = ScalarTypes(of: shape)
    section = try CrossSection(shape, keyColumns: keyColumns)
    contexts = try GroupNumbers(definition.contextColumns.map { shape.columns[$0] })
    let samples = try query?.samples() ?? []
    metricCount = samples.count - (query == nil ? 0 : definition.contextColumns.count)
    resultColumns = [try WindowTimes.column([], definition.times?.type ?? .timestamp)] + samples
  }

  var leadingColumnCount: Int { 1 + definition.contextColumns.count }
  var groupCount: Int { section.rows.rowCount }
  var readableRows: TableSnapshot? { section.rows }

  // MARK: Rows

  func take(_ rows: TableSnapshot, input: Int, at clock: any Clock, _ results: EngineResults) throws {
    // `wake` may have left changes.
    section.commit()
    defer { section.commit() }
    let before = (changed, state, droppedRowCount)
    do { try add(rows, clock, results) } catch {
      (changed, state, droppedRowCount) = before
      try StopFlag.watching(nil) { try section.takeBack() }
      throw error
    }
  }

  var takesRows: Bool { definition.times?.column != nil }

  /// Takes a row of the latest time that triggers nothing.
  func takeRow(_ values: UnsafePointer<Cell>) throws -> RowOutcome {
    guard let column = definition.times?.column, !definition.skipsOldGroups, scalars.fit(values),
      !values[column].isNull, isQuiet(values[column].rawInteger, after: 0), try section.overwrite(values)
    else { return .refused }
    if case .count = definition.trigger { state.rowCount += 1 }
    return .noResult
  }

  /// The rows that trigger nothing.
  func joinableRowCount(of rows: TableSnapshot, from first: Int) -> Int? {
    guard let column = definition.times?.column.map({ rows.columns[$0] }), !usesClock else { return nil }
    var row = first
    while row < rows.rowCount, !column.isNull(at: row), isQuiet(column.cell(at: row).rawInteger, after: row - first) {
      row += 1
    }
    return row - first
  }

  /// Whether a row with this time triggers nothing, after some others of that kind.
  @inline(__always)
  private func isQuiet(_ time: Int64, after others: Int) -> Bool {
    switch definition.trigger {
    case .count(let count, _): time == state.latestTime && (!state.isPending || state.rowCount + others + 1 < count)
    case .interval: time < state.intervalEnd ?? .min
    default: false
    }
  }

  private func add(_ rows: TableSnapshot, _ clock: any Clock, _ results: EngineResults) throws {
    switch definition.trigger {
    case .batch:
      try update(rows, 0..<rows.rowCount)
      try output(at: try time(of: rows, rows.rowCount - 1, clock), results)
    case .row:
      for row in 0..<rows.rowCount {
        try Interruption.check()
        try update(rows, row..<row + 1)
        try output(at: try time(of: rows, row, clock), results)
      }
    case .clock(let nanoseconds):
      try update(rows, 0..<rows.rowCount)
      state.latestTime = try time(of: rows, rows.rowCount - 1, clock)
      state.isPending = true
      wakeTime = wakeTime ?? endOfPeriod(nanoseconds, clock)
    case .interval(let grid): try add(rows, grid, results)
    case .count(let count, let next): try add(rows, count, next, clock, results)
    }
  }

  private func endOfPeriod(_ nanoseconds: Int64, _ clock: any Clock) -> Int64 {
    let now: Int64 = clock.monotonicNanoseconds()
    let start: Int64 = clockStart ?? now
    clockStart = start
    return now + (nanoseconds - (now - start) % nanoseconds)
  }

  private func update(_ rows: TableSnapshot, _ range: Range<Int>) throws {
    let places = try section.update(rows, range)
    if definition.skipsOldGroups { changed.formUnion(places) }
  }

  private func times(of rows: TableSnapshot) -> [Int64] {
    guard let columns = definition.times else { return [] }
    return [Int64](unsafeUninitializedCapacity: rows.rowCount) { times, count in
      if let base = times.baseAddress { columns.read(rows, into: base) }
      count = rows.rowCount
    }
  }

  private func time(of rows: TableSnapshot, _ row: Int, _ clock: any Clock) throws -> Int64 {
    guard definition.times != nil else { return clock.localNanoseconds() / 1_000_000 }
    var one = rows
    (one.columns, one.rowCount) = (rows.columns.map { $0.slice(row, 1) }, 1)
    return times(of: one)[0]
  }

  // MARK: Triggers of data

  /// Computes when a row comes behind the end of an interval.
  private func add(_ rows: TableSnapshot, _ makeGrid: (Int64) -> any WindowGrid, _ results: EngineResults) throws {
    let times = times(of: rows)
    var start = 0
    for (row, time) in times.enumerated() where time != .min {
      let grid = state.grid ?? makeGrid(time)
      if state.grid == nil { (state.grid, state.firstTime) = (grid, time) }
      if let end = state.intervalEnd, time >= end {
        try update(rows, start..<row)
        start = row
        try results.failures.isolating(1) { _ in try output(at: end, results) }
        state.intervalEnd = nil
      }
      if state.intervalEnd == nil { state.intervalEnd = grid.end(of: grid.step(at: time)) }
    }
    try update(rows, start..<rows.rowCount)
  }

  /// Computes when a time has `count` rows, or newer rows do not let it wait any longer.
  private func add(
    _ rows: TableSnapshot, _ count: Int, _ patience: CrossSectionTrigger.Patience, _ clock: any Clock,
    _ results: EngineResults
  ) throws {
    let times = times(of: rows)
    var start = 0
    while start < times.count {
      var end = start + 1
      while end < times.count, times[end] == times[start] { end += 1 }
      try add(
        CrossSectionTrigger.HeldRows(time: times[start], rows: rows, range: start..<end), count, patience, clock,
        results)
      start = end
    }
  }

  /// - Parameter new: rows of one time.
  private func add(
    _ new: CrossSectionTrigger.HeldRows, _ count: Int, _ patience: CrossSectionTrigger.Patience, _ clock: any Clock,
    _ results: EngineResults
  ) throws {
    if new.time == .min || new.time < state.latestTime
      || (state.held.first.map { new.time > state.latestTime && new.time < $0.time } ?? false)
    {
      droppedRowCount += new.range.count
      try results.rejected?.addLate(new.rows.columns, at: Array(new.range))
      return
    }
    if new.time > state.latestTime, state.isPending {
      // The rows of a still newer time do not wait.
      if let held = state.held.first, new.time > held.time { try finishTime(count, patience, clock, results) }
      if state.isPending, !patience.isNone {
        try hold(new, count, patience, clock, results)
        return
      }
      if state.isPending { try finishTime(count, patience, clock, results) }
    }
    if new.time > state.latestTime {
      if definition.keepsLatestTimeOnly { try section.removeAll() }
      (state.latestTime, state.rowCount, state.isPending) = (new.time, 0, true)
    }
    try update(new.rows, new.range)
    state.rowCount += new.range.count
    if state.isPending, state.rowCount >= count { try finishTime(count, patience, clock, results) }
  }

  /// Keeps newer rows back, so that the rows of the time before may still come.
  private func hold(
    _ new: CrossSectionTrigger.HeldRows, _ count: Int, _ patience: CrossSectionTrigger.Patience, _ clock: any Clock,
    _ results: EngineResults
  ) throws {
    state.held.append(new)
    switch patience {
    case .none: break
    case .rows(let most):
      if state.held.reduce(0, { $0 + $1.range.count }) >= most { try finishTime(count, patience, clock, results) }
    case .nanoseconds(let wait): wakeTime = wakeTime ?? clock.monotonicNanoseconds() + wait
    }
  }

  /// Outputs the latest time, and goes on with the rows that were kept back.
  private func finishTime(
    _ count: Int, _ patience: CrossSectionTrigger.Patience, _ clock: any Clock, _ results: EngineResults
  ) throws {
    state.isPending = false
    wakeTime = nil
    do { try output(at: state.latestTime, results) } catch {
      // Rows that complete a time are refused. An incomplete time would fail again with every later row.
      guard state.rowCount < count else { throw error }
      try results.failures.note(error)
    }
    let held = state.held
    state.held = []
    for rows in held { try add(rows, count, patience, clock, results) }
  }

  // MARK: Output

  private func output(at time: Int64, _ results: EngineResults) throws {
    guard let query, section.rows.rowCount > 0 else { return }
    let rows = try definition.skipsOldGroups ? rowsOfChangedGroups() : section.rows
    changed = []
    let columns = try query.run(rows).columns
    let times = [Int64](repeating: time, count: columns.first?.count ?? 0)
    try results.add([try WindowTimes.column(times, definition.times?.type ?? .timestamp)] + columns)
  }

  private func rowsOfChangedGroups() throws -> TableSnapshot {
    let rows = section.rows
    let ids = try contexts.ids(of: definition.contextColumns.map { rows.columns[$0] }, rowCount: rows.rowCount)
    let groups = Set(changed.map { ids[$0] })
    let kept = ids.indices.filter { groups.contains(ids[$0]) }
    return TableSnapshot(differentNames: rows.names, columns: try rows.columns.map { try $0.gather(kept) })
  }

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    try section.encode(into: &writer)
    for key in contexts.keys { writer.add(key) }
    try writer.add(changed.sorted())
    try writer.add([
      state.latestTime, Int64(state.rowCount), state.isPending ? 1 : 0, Int64(droppedRowCount),
      state.firstTime ?? .min, state.intervalEnd ?? .min,
    ])
    try writer.add(state.held.map(\.time))
    for held in state.held {
      for column in held.rows.columns { writer.add(column.slice(held.range.lowerBound, held.range.count)) }
    }
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try section.decode(&reader)
    try contexts.restore(try reader.columns(like: contexts.keys))
    changed = Set(try reader.integers())
    let numbers = try reader.numbers(6)
    state = CrossSectionTrigger.State()
    (state.latestTime, state.rowCount, state.isPending) = (numbers[0], Int(numbers[1]), numbers[2] != 0)
    droppedRowCount = Int(numbers[3])
    if case .interval(let makeGrid) = definition.trigger, numbers[4] != .min {
      (state.grid, state.firstTime) = (makeGrid(numbers[4]), numbers[4])
    }
    state.intervalEnd = numbers[5] == .min ? nil : numbers[5]
    state.held = try reader.numbers().map { time in
      var rows = section.rows
      rows.columns = try reader.columns(like: rows.columns)
      rows.rowCount = rows.columns.first?.count ?? 0
      return CrossSectionTrigger.HeldRows(time: time, rows: rows, range: 0..<rows.rowCount)
    }
  }

  // MARK: Time

  var usesClock: Bool {
    switch definition.trigger {
    case .clock, .count(_, .nanoseconds): true
    default: false
    }
  }

  func resumeTimers(at clock: any Clock) {
    switch definition.trigger {
    case .clock(let period) where state.isPending: wakeTime = endOfPeriod(period, clock)
    case .count(_, .nanoseconds(let wait)) where !state.held.isEmpty: wakeTime = clock.monotonicNanoseconds() + wait
    default: break
    }
  }

  func wake(at clock: any Clock, _ results: EngineResults) throws {
    wakeTime = nil
    switch definition.trigger {
    case .count(let count, let patience): try finishTime(count, patience, clock, results)
    default:
      state.isPending = false
      let time = definition.times == nil ? clock.localNanoseconds() / 1_000_000 : state.latestTime
      try output(at: time, results)
    }
  }
}

/// When a cross-sectional engine computes.
enum CrossSectionTrigger {
  case batch
  case row
  /// At the end of each period in which rows have come. The periods begin with the first row.
  case clock(nanoseconds: Int64)
  /// When an interval of the rows' times has ended. The grid is made from the first time.
  case interval((Int64) -> any WindowGrid)
  /// When there are so many rows of one time, or newer ones.
  case count(Int, Patience)

  /// How long newer rows are kept back for those of the time before.
  enum Patience {
    case none
    case rows(Int)
    case nanoseconds(Int64)

    var isNone: Bool {
      if case .none = self { return true }
      return false
    }
  }

  /// Rows of one time.
  struct HeldRows {
    let time: Int64
    let rows: TableSnapshot
    let range: Range<Int>
  }

  /// What came so far.
  struct State {
    var latestTime = Int64.min
    /// Of the latest time.
    var rowCount = 0
    /// Whether the latest time was not output yet.
    var isPending = false
    var held: [HeldRows] = []
    var grid: (any WindowGrid)?
    /// The time that the grid was made from.
    var firstTime: Int64?
    /// Of the interval whose rows were not output yet.
    var intervalEnd: Int64?
  }
}

extension CrossSectionalCore: GrowingCore {
  func add(_ new: AddedMetrics, _ accept: ([Vector]) throws -> Void) throws {
    guard var metrics, new.windowSize == nil, new.windowDuration == nil, new.fills.isEmpty else {
      throw KernelError.unsupported(
        self.metrics == nil ? "the engine was made without metrics" : "a cross-sectional engine has no windows")
    }
    metrics.codes += new.codes
    let query = try metrics.query()
    let samples = try query.samples()
    try accept(Array(samples.dropFirst(resultColumns.count - 1)))
    (self.metrics, self.query) = (metrics, query)
    metricCount += samples.count + 1 - resultColumns.count
    resultColumns = [resultColumns[0]] + samples
  }
}

/// Metrics over the latest rows of all keys.
struct CrossSectionMetrics {
  var codes: [CodeObject]
  let shape: TableSnapshot
  /// Names of columns whose values are groups of rows, each with metrics of its own.
  let contexts: [String]
  let filter: CodeObject?
  let author: SessionContext

  /// Gives the columns of contexts first.
  func query() throws -> RowQuery {
    let areAggregates = try SlotMetricsMaker.areAggregates(codes, over: shape, author: author)
    return try RowQuery(
      codes, over: shape, where: filter, groupedBy: contexts, asContext: !contexts.isEmpty && !areAggregates,
      author: author)
  }
}
