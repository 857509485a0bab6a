import WeirHost
import WeirRunning
import WeirRuntime
import WeirStorage
import WeirTables

/// Joins each left row with the right rows of its group in a window around its time.
///
/// A left row waits until a right row has come that lies behind its window.
final class WindowJoinCore: SavedCore, OrderedJoin, WaitingJoin, TurnTakingJoin {
  enum Window {
    /// From the time of the left row, in the unit of the time column. Both ends belong to the window.
    case span(from: Int64, to: Int64)
    /// From the left row before of the same group.
    case sincePrevious(closed: Closed)
    /// So many right rows, the latest that are not later than the left row.
    case nearest(count: Int)
  }

  /// Which end belongs to a window between two left rows.
  enum Closed { case left, right }

  struct Options {
    var window: Window
    /// Times are those at which rows come, and windows end by the clock.
    var usesSystemTime = false
    /// How much later than the end of its window, in the unit of the time column, right rows of other groups may be
    /// before a row waits no longer.
    var maxDelayedTime: Int64
    /// Gives rows in the order of time over all groups. Both inputs are in that order.
    var sortsByTime = false
    var garbageSize: Int
    /// What takes the place of nulls in each column of the results; empty for nothing.
    var fill: [EmbeddedValue] = []
    /// Seconds between two looks for groups that have fallen silent; nil for none.
    var purgeInterval: Int?
    /// Rows wait no longer when no right rows come.
    var hasTimeout = false
    /// The columns of the output table that are array vectors. They take the values of all rows of a window at once.
    var listColumns: Set<Int> = []
  }

  /// Left rows that wait no longer, with the windows of their right rows.
  private struct Due {
    var left: [Int] = []
    var groups: [Int] = []
    /// Places in the queues of the right rows.
    var windows: [Range<Int>] = []
    /// The turn that has released each left row.
    var turns: [Int] = []
    /// Behind the rows of `left` in each queue that the last turn has looked at.
    var leftEnds: [(place: Int, index: Int)] = []
    /// For each group the last of its left rows here.
    var latestTimes = GroupValues<Int64>()
  }

  let resultColumns: [Vector]
  let metricCount: Int
  let leadingColumnCount: Int
  private(set) var droppedRowCount = 0
  let order = InputOrder()
  private let tables: JoinTables
  private let options: Options
  private let program: WindowJoinProgram
  private var groups: JoinGroups
  private var sides: [JoinSide]
  /// For each group the time of the last left row that was joined; nil before the first.
  private var joinedTimes: [Int64?] = []
  private var timeouts: JoinTimeouts?
  /// The time of the last right row of any group.
  private var newestRight = Int64.min
  /// The left queues by the time of their first row, where right rows of other groups can end windows.
  private var waiting = DueGroups()
  private var nextPurge = Int64.min
  /// Whether there are left rows of a former run, which begin to wait anew.
  private var hasOldRows = false
  /// Nil where no row waits for ever.
  private var watch: StallWatch?
  private let intake: JoinIntake

  /// - Parameter tables: both with a time column, unless the times are those at which rows come.
  init(_ metrics: [CodeObject], of tables: JoinTables, _ options: Options, in session: SessionContext) throws {
    self.tables = tables
    self.options = options
    let (left, right) = (tables.sides[0], tables.sides[1])
    program = try WindowJoinProgram(
      metrics, over: JoinedColumns(left.shape, left.name, right.shape, right.name), leftCount: left.shape.columns.count,
      author: session)
    groups = try JoinGroups(tables)
    intake = JoinIntake(tables, hasOneQueue: options.sortsByTime)
    sides = try tables.shapes.map { try JoinSide(like: $0, garbageSize: options.garbageSize) }
    let time = options.usesSystemTime ? try Vector.empty(.timestamp) : tables.timeColumn()
    timeouts = WindowJoinCore.patience(options, time.type).map { JoinTimeouts(nanoseconds: $0) }
    let isBetweenLeftRows = if case .sincePrevious = options.window { true } else { false }
    if isBetweenLeftRows, !options.usesSystemTime, !options.sortsByTime { watch = StallWatch(of: time.type) }
    leadingColumnCount = 1 + tables.keyColumns.count
    let isExpanded = WindowJoinCore.isExpanded(program, after: leadingColumnCount, options)
    resultColumns =
      [time] + tables.keyColumns
      + zip(program.samples, isExpanded).map { sample, isExpanded in
        isExpanded && !isBetweenLeftRows ? (sample as? ArrayVector)?.values ?? sample : sample
      }
    metricCount = program.samples.count
  }

  /// For each metric whether its value for each row of a window goes into a result row of its own.
  private static func isExpanded(_ program: WindowJoinProgram, after leading: Int, _ options: Options) -> [Bool] {
    program.isForEachRow.enumerated().map { $1 && !options.listColumns.contains(leading + $0) }
  }

  /// How long left rows wait by the clock, in nanoseconds; nil for ever.
  private static func patience(_ options: Options, _ type: ElementType) -> Int64? {
    let end: Int64
    switch options.window {
    case .span(_, let last): end = last
    case .sincePrevious, .nearest: return nil
    }
    let unit = type.nanosecondsPerUnit
    if options.usesSystemTime { return max(end, 0).clampedProduct(unit) }
    return options.hasTimeout ? (max(end, 0) + 2 * options.maxDelayedTime).clampedProduct(unit) : nil
  }

  var groupCount: Int { groups.count }

  /// Each left row has to give one result, whose type is known.
  var turnTaker: (any TurnTakingJoin)? {
    let isOfRows: Bool = timeouts == nil && !options.usesSystemTime && options.purgeInterval == nil
    let isKnown: Bool = !program.isForEachRow.contains(true) && !program.samples.contains { $0.type == .void }
    return isOfRows && isKnown ? self : nil
  }

  func take(
    _ inputs: [TableSnapshot?], in turns: ArraySlice<JoinedMessages.Message>, at clock: any Clock,
    _ results: EngineResults
  ) throws {
    let moment: Int64? = options.usesSystemTime ? clock.localNanoseconds() / 1_000_000 : nil
    try intake.begin(inputs, in: turns, at: moment, &groups, &sides)
    while joinedTimes.count < groups.count { joinedTimes.append(nil) }
    let newest = newestRight
    var due = Due()
    do {
      for (index, turn) in turns.enumerated() {
        if index > 0, watch?.isDue == true {
          watch?.look(in: sides, tables, newestRight: newestRight, hint: Self.stallHint)
        }
        intake.admit(turn, to: &sides)
        order.note(intake.times, input: turn.input)
        watch?.note(intake.times, input: turn.input)
        if turn.input == 1 { newestRight = intake.times.reduce(newestRight, max) }
        addDue(in: queues(touchedBy: turn.input), to: &due)
        try sort(&due, from: due.turns.count)
        while due.turns.count < due.left.count { due.turns.append(index) }
        intake.pass(due.leftEnds, in: &sides)
        for (place, _) in due.leftEnds { expect(place) }
        due.leftEnds.removeAll(keepingCapacity: true)
      }
      try give(due, results)
    } catch {
      intake.takeBack(&sides)
      newestRight = newest
      waiting.invalidate()
      throw error
    }
    if results.isAttributing { results.attribute(to: due.turns) }
    droppedRowCount += intake.commit(&sides)
    finish(due)
    if let rejected = results.rejected { try intake.addLateRows(of: inputs, to: rejected) }
    if inputs[0] != nil || hasOldRows { plan(hasOldRows ? Array(sides[0].queues.indices) : intake.queues, clock) }
    if inputs[1] != nil { purge(clock) }
    hasOldRows = false
  }

  // MARK: Waiting rows

  var mayStall: Bool { watch != nil }

  func backlog(at clock: any Clock) -> JoinBacklog {
    let newest: Int64 = options.usesSystemTime ? clock.localNanoseconds() / 1_000_000 : newestRight
    return JoinBacklog(sides[0], newestRight: newest, of: resultColumns[0].type)
  }

  func stallWarning(isFinal: Bool) -> EngineWarning? {
    watch?.warning(in: sides, tables, newestRight: newestRight, isFinal: isFinal, hint: Self.stallHint)
  }

  private static let stallHint =
    "the window 0:0 waits without limit, whatever `maxDelayedTime` is; pass `sortByTime=true` if both inputs are "
    + "sorted by time"

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    try groups.encode(into: &writer)
    for side in sides { try side.encode(into: &writer) }
    try writer.add(joinedTimes.indices.filter { joinedTimes[$0] != nil })
    try writer.add(joinedTimes.compactMap { $0 })
    try writer.add([newestRight, waiting.firstTime ?? .max, Int64(droppedRowCount)])
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.decode(&reader)
    for side in sides.indices { try sides[side].decode(&reader) }
    let joined = try reader.integers()
    joinedTimes = Array(repeating: nil, count: groups.count)
    guard joined.allSatisfy(joinedTimes.indices.contains) else { throw RunningFunction.damaged }
    for (group, time) in zip(joined, try reader.numbers(joined.count)) { joinedTimes[group] = time }
    let numbers = try reader.numbers(3)
    (newestRight, droppedRowCount) = (numbers[0], Int(numbers[2]))
    waiting.invalidate()
    timeouts?.keep(rowsOf: sides[0])
    hasOldRows = true
  }

  /// The left queues in which the last turn may end windows: those of its groups, and after right rows those that have
  /// waited too long.
  private func queues(touchedBy input: Int) -> [Int] {
    var places = intake.queues
    if input == 1, !options.sortsByTime, let end = windowEnd {
      let bound = newestRight.clampedSum(-options.maxDelayedTime).clampedDifference(end)
      let overdue = waiting.take(before: bound, groupCount: sides[0].queues.count)
      if !overdue.isEmpty { places += overdue }
    }
    return places.count > 1 ? sides[0].distinct(places) : places
  }

  // MARK: Windows

  /// How far behind a left row its window ends; nil for windows that wait for rows of their own group only.
  private var windowEnd: Int64? {
    switch options.window {
    case .span(_, let end): end
    case .nearest: 0
    case .sincePrevious: nil
    }
  }

  /// - Parameter forced: for each queue up to which time rows wait no longer.
  @inline(never)
  private func addDue(in places: [Int], forced: [Int: Int64] = [:], to due: inout Due) {
    for place in places {
      let queue = sides[0].queues[place]
      var index = queue.first
      while index < queue.count {
        let (group, time) = (queue.entries[index].group, queue.entries[index].time)
        guard time <= forced[place] ?? .min || isDue(group, time) else { break }
        due.left.append(queue.entries[index].row)
        due.groups.append(group)
        due.windows.append(window(group, time, after: due.latestTimes[group] ?? joinedTimes[group]))
        due.latestTimes.set(time, for: group)
        index += 1
      }
      due.leftEnds.append((place, index))
    }
  }

  private func isDue(_ group: Int, _ time: Int64) -> Bool {
    let newest = options.sortsByTime ? newestRight : sides[1].queues[group].lastTime ?? .min
    switch options.window {
    case .sincePrevious(let closed):
      return options.usesSystemTime || (closed == .left ? newest >= time : newest > time)
    case .span, .nearest:
      if options.usesSystemTime { if case .nearest = options.window { return true } else { return false } }
      let end = time.clampedSum(windowEnd ?? 0)
      return newest > end || newestRight > end.clampedSum(options.maxDelayedTime)
    }
  }

  /// The right rows that a left row is joined with, as places in their queue.
  /// - Parameter previous: the time of the left row before of the same group.
  private func window(_ group: Int, _ time: Int64, after previous: Int64?) -> Range<Int> {
    let queue = sides[1].queues[group]
    guard groups.canMatch[group] else { return queue.first..<queue.first }
    switch options.window {
    case .span(let from, let to):
      let start = queue.start(from: time.clampedSum(from))
      return start..<max(start, queue.end(through: time.clampedSum(to)))
    case .sincePrevious(let closed):
      if options.usesSystemTime { return previous == time ? queue.count..<queue.count : queue.indices }
      let edge = { closed == .left ? queue.start(from: $0) : queue.end(through: $0) }
      return (previous.map(edge) ?? queue.first)..<edge(time)
    case .nearest(let count):
      let end = options.usesSystemTime ? queue.count : queue.end(through: time)
      return max(queue.first, end - count)..<end
    }
  }

  /// Lets right rows of other groups end the first window of a queue.
  private func expect(_ place: Int) {
    guard !options.sortsByTime, windowEnd != nil, case let queue = sides[0].queues[place], !queue.isEmpty else {
      return
    }
    waiting.add(place, at: queue.entries[queue.first].time)
  }

  private func finish(_ due: Due) {
    for (place, index) in due.leftEnds {
      sides[0].drop(before: index, in: place)
      expect(place)
    }
    for (group, time) in due.latestTimes.entries {
      joinedTimes[group] = time
      sides[1].drop(before: firstNeeded(in: group, after: time), in: group)
    }
  }

  /// The first right row of a group that the left rows after a time can be joined with.
  private func firstNeeded(in group: Int, after time: Int64) -> Int {
    let queue = sides[1].queues[group]
    return switch options.window {
    case .span(let from, _): queue.start(from: time.clampedSum(from))
    case .sincePrevious(let closed):
      closed == .left && !options.usesSystemTime ? queue.start(from: time) : queue.end(through: time)
    case .nearest: window(group, time, after: nil).lowerBound
    }
  }

  // MARK: Results

  /// Sorts the rows that one batch or timer releases by time, if their receiver needs that.
  private func sort(_ due: inout Due, from start: Int) throws {
    guard due.left.count > start + 1, order.sorts(before: due.leftEnds, of: sides[0], inReplay: !order.behind.isEmpty),
      let positions = try sides[0].timeOrder(of: Array(due.left[start...]), column: tables.sides[0].time)
    else { return }
    due.left.reorder(from: start, by: positions)
    due.groups.reorder(from: start, by: positions)
    due.windows.reorder(from: start, by: positions)
  }

  private func give(_ due: Due, _ results: EngineResults) throws {
    guard !due.left.isEmpty else { return }
    try results.failures.isolating(due.left.count) { index in
      guard let index else { return try compute(due, results) }
      var one = due
      (one.left, one.groups, one.windows) = ([due.left[index]], [due.groups[index]], [due.windows[index]])
      try compute(one, results)
    }
    try results.rejected?.addFailures(sides[0].columns, at: due.left, as: .failed)
  }

  private func compute(_ due: Due, _ results: EngineResults) throws {
    let (rightRows, starts, ends) = windowRows(due)
    let left = ChosenRows(columns: sides[0].columns, rows: due.left)
    let right = ChosenRows(columns: sides[1].columns, rows: rightRows)
    let shift = left.columns.count
    var (leftColumns, rightColumns) = (left.columns, right.columns)
    for index in program.columnsRead {
      if index < shift {
        leftColumns[index] = try left.column(index)
      } else {
        rightColumns[index - shift] = try right.column(index - shift)
      }
    }
    let values = try program.values(left: leftColumns, right: rightColumns, starts: starts, ends: ends)
    let time =
      try options.usesSystemTime
      ? FixedVector.moments(due.groups.map { due.latestTimes[$0] ?? .null }, .timestamp)
      : left.column(tables.sides[0].time ?? 0)
    let leading = [time] + (try tables.sides[0].keys.map { try left.column($0) })
    try results.add(try filled(try expanded(leading + values)))
  }

  /// The right rows of all windows, each row once, and where each window lies among them.
  private func windowRows(_ due: Due) -> (rows: [Int], starts: [Int], ends: [Int]) {
    var spans = GroupValues<Range<Int>>()
    for (group, window) in zip(due.groups, due.windows) {
      let known = spans[group] ?? window
      spans.set(min(known.lowerBound, window.lowerBound)..<max(known.upperBound, window.upperBound), for: group)
    }
    var rows: [Int] = []
    var shifts = GroupValues<Int>()
    for (group, span) in spans.entries.sorted(by: { $0.group < $1.group }) {
      shifts.set(rows.count - span.lowerBound, for: group)
      let entries = sides[1].queues[group].entries
      for index in span { rows.append(entries[index].row) }
    }
    let starts = zip(due.groups, due.windows).map { $1.lowerBound + (shifts[$0] ?? 0) }
    return (rows, starts, zip(starts, due.windows).map { $0 + $1.count })
  }

  /// Gives each row of a window a row of its own where a metric has a value for each; one row where the window is
  /// empty.
  private func expanded(_ columns: [Vector]) throws -> [Vector] {
    let isExpanded = WindowJoinCore.isExpanded(program, after: leadingColumnCount, options)
    guard windowEnd != nil, isExpanded.contains(true) else { return columns }
    let lists = zip(columns.dropFirst(leadingColumnCount), isExpanded).compactMap { column, isExpanded in
      isExpanded ? column as? ArrayVector : nil
    }
    var (rows, places): ([Int], [Int]) = ([], [])
    for row in 0..<columns[0].count {
      let count = lists.map { $0.offsets[row + 1] - $0.offsets[row] }.max() ?? 0
      rows += [Int](repeating: row, count: max(count, 1))
      places += count == 0 ? [-1] : Array(0..<count)
    }
    return try columns.enumerated().map { index, column in
      guard index >= leadingColumnCount, isExpanded[index - leadingColumnCount],
        let list = column as? ArrayVector
      else { return try column.gather(rows) }
      return try list.values.gather(
        zip(rows, places).map { row, place in
          place >= 0 && list.offsets[row] + place < list.offsets[row + 1] ? list.offsets[row] + place : -1
        })
    }
  }

  private func filled(_ columns: [Vector]) throws -> [Vector] {
    guard !options.fill.isEmpty else { return columns }
    return try zip(columns, options.fill).map { column, value in
      guard value.cell.isScalar, column.storage != .array, column.hasNull else { return column }
      let result = try column.emptyLike(capacity: column.count)
      try result.append(contentsOf: column)
      for row in 0..<column.count where column.isNull(at: row) { try result.set(row, value.cell) }
      return result
    }
  }

  // MARK: Time

  var usesClock: Bool { timeouts != nil }
  var wakeTime: Int64? { timeouts?.next }

  func resumeTimers(at clock: any Clock) {
    plan(Array(sides[0].queues.indices), clock)
    hasOldRows = false
  }

  private func plan(_ places: [Int], _ clock: any Clock) {
    guard timeouts != nil, !places.isEmpty else { return }
    let now = clock.monotonicNanoseconds()
    for place in sides[0].distinct(places) {
      if let time = sides[0].queues[place].lastTime { timeouts?.add(place, through: time, now: now) }
    }
    timeouts?.forget { place, time in sides[0].queues[place].first == sides[0].queues[place].end(through: time) }
  }

  func wake(at clock: any Clock, _ results: EngineResults) throws {
    // The right rows that a replay has yet to bring are not missing.
    guard options.usesSystemTime || !order.behind.contains(.right) else {
      timeouts?.suspendedUntil = clock.monotonicNanoseconds() + InputOrder.pollNanoseconds
      return
    }
    let count: Int = sides[0].queues.count
    guard let expired = timeouts?.takeExpired(now: clock.monotonicNanoseconds(), among: count) else { return }
    var due = Due()
    addDue(in: expired.keys.sorted(), forced: expired, to: &due)
    // Rows whose metrics fail are gone, so that they do not fail again and again.
    defer { finish(due) }
    try sort(&due, from: 0)
    try give(due, results)
  }

  /// Forgets the right rows of groups that have fallen silent, when they are a tenth of all groups.
  private func purge(_ clock: any Clock) {
    guard let interval = options.purgeInterval, case .span(let from, let to) = options.window else { return }
    let now = clock.monotonicNanoseconds()
    guard WriteRound.noting(.purge, decision: now >= nextPurge), !order.behind.contains(.left) else { return }
    nextPurge = now.clampedSum(Int64(interval).clampedProduct(1_000_000_000))
    let oldest = newestRight.clampedSum(-options.maxDelayedTime).clampedSum(from - to)
    let silent = sides[1].queues.indices.filter { group in
      !sides[1].queues[group].isEmpty && sides[0].queues[group].isEmpty
        && sides[1].queues[group].lastTime ?? .min < oldest
    }
    guard silent.count * 10 >= groups.count else { return }
    for group in silent { sides[1].drop(before: sides[1].queues[group].count, in: group) }
  }
}
