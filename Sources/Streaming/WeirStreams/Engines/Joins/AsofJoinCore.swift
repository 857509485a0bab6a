import WeirHost
import WeirRuntime
import WeirTables

/// Joins each left row with the last right row of its group that is not later.
///
/// A left row waits until a later right row has come, because before that a better one may come.
///
/// With `delayedTime`, the results depend on the order between the inputs. While stored rows are replayed, the join
/// therefore ignores the rows beyond a `Horizon`, as if they had not come yet.
final class AsofJoinCore: SavedCore, OrderedJoin, WaitingJoin, TurnTakingJoin {
  struct Options {
    /// How much later, in the unit of the time column, the next left rows of a group may be before a row waits no
    /// longer; nil where it waits for ever.
    var delayedTime: Int64?
    /// Gives rows in the order of time over all groups. Both inputs are in that order.
    var sortsByTime = false
    var garbageSize: Int
  }

  /// Left rows that wait no longer, with their right rows.
  private struct Due {
    var left: [Int] = []
    /// -1 for none.
    var right: [Int] = []
    /// The turn that has released each of them.
    var turns: [Int] = []
    /// Behind the rows of `left` in each queue that the last turn has looked at.
    var leftEnds: [(place: Int, index: Int)] = []
    /// The right rows that later left rows may still meet.
    var rightStarts = GroupValues<Int>()
  }

  /// The part of the rows that may release others during a replay.
  private struct Horizon {
    /// Left rows and right rows count before these times.
    var left = Int64.max
    var right = Int64.max
    /// The timer would have released the left rows before this time, if the rows had come at their own pace.
    var expired = Int64.min
  }

  let resultColumns: [Vector]
  let metricCount: Int
  let leadingColumnCount: Int
  private(set) var droppedRowCount = 0
  let order = InputOrder()
  private let tables: JoinTables
  private let options: Options
  private let metrics: PairMetrics
  private var groups: JoinGroups
  private var sides: [JoinSide]
  private var timeouts: JoinTimeouts?
  /// The time of the last right row of any group.
  private var newestRight = Int64.min
  /// Whether there are left rows of a former run, which begin to wait anew.
  private var hasOldRows = false
  /// Whether rows of any queue may be due when no horizon holds them back any more.
  private var isHoldingBack = false
  /// The time of the next look at a replay that holds rows back; nil for none.
  private var pollTime: Int64?
  /// The rows that have come during a replay since all queues were visited.
  private var unvisitedRowCount = 0
  /// Nil where no row waits for ever.
  private var watch: StallWatch?
  private let intake: JoinIntake

  /// - Parameter tables: both with a time column.
  init(_ metrics: [CodeObject], of tables: JoinTables, _ options: Options, in session: SessionContext) throws {
    self.tables = tables
    self.options = options
    self.metrics = try PairMetrics(metrics, of: tables, in: session)
    groups = try JoinGroups(tables)
    intake = JoinIntake(tables, hasOneQueue: options.sortsByTime)
    sides = try tables.shapes.map { try JoinSide(like: $0, garbageSize: options.garbageSize) }
    timeouts = options.delayedTime.map {
      JoinTimeouts(nanoseconds: AsofJoinCore.patience($0, tables.timeColumn().type))
    }
    if options.delayedTime == nil, !options.sortsByTime { watch = StallWatch(of: tables.timeColumn().type) }
    resultColumns = [tables.timeColumn()] + tables.keyColumns + self.metrics.columns
    leadingColumnCount = 1 + tables.keyColumns.count
    metricCount = self.metrics.columns.count
  }

  /// Twice the delay, and two seconds at least.
  private static func patience(_ delayedTime: Int64, _ type: ElementType) -> Int64 {
    let (product, overflow) = delayedTime.multipliedReportingOverflow(by: 2 * type.nanosecondsPerUnit)
    return overflow ? .max / 2 : max(product, 2_000_000_000)
  }

  var groupCount: Int { groups.count }

  var turnTaker: (any TurnTakingJoin)? { timeouts == nil && metrics.ignoresBatches ? self : nil }

  func take(
    _ inputs: [TableSnapshot?], in turns: ArraySlice<JoinedMessages.Message>, at clock: any Clock,
    _ results: EngineResults
  ) throws {
    try intake.begin(inputs, in: turns, &groups, &sides)
    let newest = newestRight
    var due = Due()
    var behind: InputOrder.Inputs = []
    do {
      for (index, turn) in turns.enumerated() {
        if index > 0, watch?.isDue == true {
          watch?.look(in: sides, tables, newestRight: newestRight, hint: Self.stallHint)
        }
        intake.admit(turn, to: &sides)
        if turn.input == 1 { newestRight = intake.times.reduce(newestRight, max) }
        order.note(intake.times, input: turn.input)
        watch?.note(intake.times, input: turn.input)
        behind = order.behind
        let isReplay: Bool = !behind.isEmpty || isHoldingBack
        let touched: [Int] = intake.queues.count > 1 ? sides[0].distinct(intake.queues) : intake.queues
        if isReplay, timeouts != nil {
          due = dueInReplay(touched, behind, rowCount: intake.times.count)
        } else {
          addDue(in: touched, to: &due)
        }
        try sort(&due, from: due.turns.count, inReplay: isReplay)
        while due.turns.count < due.left.count { due.turns.append(index) }
        intake.pass(due.leftEnds, in: &sides)
        due.leftEnds.removeAll(keepingCapacity: true)
      }
      try give(due, results)
    } catch {
      intake.takeBack(&sides)
      newestRight = newest
      throw error
    }
    if results.isAttributing { results.attribute(to: due.turns) }
    droppedRowCount += intake.commit(&sides)
    finish(due)
    if !behind.isEmpty || isHoldingBack, timeouts != nil { holdBack(!behind.isEmpty, clock) }
    if let rejected = results.rejected { try intake.addLateRows(of: inputs, to: rejected) }
    if inputs[0] != nil || hasOldRows { plan(hasOldRows ? Array(sides[0].queues.indices) : intake.queues, clock) }
    hasOldRows = false
  }

  // MARK: Waiting rows

  var mayStall: Bool { watch != nil }

  func backlog(at clock: any Clock) -> JoinBacklog {
    JoinBacklog(sides[0], newestRight: newestRight, of: tables.timeColumn().type)
  }

  func stallWarning(isFinal: Bool) -> EngineWarning? {
    watch?.warning(in: sides, tables, newestRight: newestRight, isFinal: isFinal, hint: Self.stallHint)
  }

  private static let stallHint = "pass `delayedTime`, such as `delayedTime=5s`, to limit the wait"

  // MARK: Snapshots

  func encode() throws -> [Vector] {
    var writer = StateWriter()
    try groups.encode(into: &writer)
    for side in sides { try side.encode(into: &writer) }
    try writer.add([newestRight, Int64(droppedRowCount)])
    return writer.columns
  }

  func decode(_ columns: [Vector]) throws {
    var reader = StateReader(columns)
    try groups.decode(&reader)
    for side in sides.indices { try sides[side].decode(&reader) }
    let numbers = try reader.numbers(2)
    (newestRight, droppedRowCount) = (numbers[0], Int(numbers[1]))
    timeouts?.keep(rowsOf: sides[0])
    hasOldRows = true
    isHoldingBack = timeouts != nil && !due(in: Array(sides[0].queues.indices)).left.isEmpty
  }

  /// - Parameter forced: for each queue up to which time rows wait no longer.
  private func due(in places: [Int], forced: [Int: Int64] = [:], within horizon: Horizon? = nil) -> Due {
    var due = Due()
    addDue(in: places, forced: forced, within: horizon, to: &due)
    return due
  }

  @inline(never)
  private func addDue(in places: [Int], forced: [Int: Int64] = [:], within horizon: Horizon? = nil, to due: inout Due) {
    for place in places {
      let queue = sides[0].queues[place]
      var index = queue.first
      while index < queue.count, isDue(queue, index, forced[place], horizon) {
        let entry = queue.entries[index]
        let candidates = sides[1].queues[entry.group]
        let end = candidates.end(through: entry.time)
        due.left.append(entry.row)
        due.right.append(end > candidates.first && groups.canMatch[entry.group] ? candidates.entries[end - 1].row : -1)
        due.rightStarts.set(end - 1, for: entry.group)
        index += 1
      }
      due.leftEnds.append((place, index))
    }
  }

  private func isDue(_ queue: JoinSide.Queue, _ index: Int, _ forced: Int64?, _ horizon: Horizon?) -> Bool {
    let time = queue.entries[index].time
    if let horizon, let delay = options.delayedTime {
      if time < horizon.expired || time <= forced ?? .min { return true }
      if sides[1].queues[queue.entries[index].group].lastTime(before: horizon.right) > time { return true }
      return queue.lastTime(before: horizon.left) > time.clampedSum(delay)
    }
    let newest = options.sortsByTime ? newestRight : sides[1].queues[queue.entries[index].group].lastTime ?? .min
    if newest > time || time <= forced ?? .min { return true }
    guard let delay = options.delayedTime, let last = queue.lastTime else { return false }
    return last - time > delay
  }

  /// Sorts the rows that one batch or timer releases by time, if their receiver needs that.
  private func sort(_ due: inout Due, from start: Int, inReplay isReplay: Bool) throws {
    guard due.left.count > start + 1, order.sorts(before: due.leftEnds, of: sides[0], inReplay: isReplay),
      let positions = try sides[0].timeOrder(of: Array(due.left[start...]), column: tables.sides[0].time)
    else { return }
    due.left.reorder(from: start, by: positions)
    due.right.reorder(from: start, by: positions)
  }

  private func give(_ due: Due, _ results: EngineResults) throws {
    guard !due.left.isEmpty else { return }
    let left = ChosenRows(columns: sides[0].columns, rows: due.left)
    let right = ChosenRows(columns: sides[1].columns, rows: due.right)
    let leading = (tables.sides[0].time.map { [$0] } ?? []) + tables.sides[0].keys
    try metrics.add(
      left, right, BatchGroups(rowCount: due.left.count), after: try leading.map { try left.column($0) }, to: results)
  }

  private func finish(_ due: Due) {
    for (place, index) in due.leftEnds { sides[0].drop(before: index, in: place) }
    for (group, index) in due.rightStarts.entries { sides[1].drop(before: index, in: group) }
  }

  // MARK: Replays

  /// - Parameters:
  ///   - touched: the queues of a batch.
  ///   - rowCount: of that batch; nil for a timer.
  @inline(never)
  private func dueInReplay(
    _ touched: [Int], _ behind: InputOrder.Inputs, rowCount: Int?, forced: [Int: Int64] = [:]
  ) -> Due {
    var horizon = Horizon()
    let isSorted: Bool = order.sorts(inReplay: true)
    if behind.contains(.right) { horizon.left = newestRight }
    // A table needs only the right values. An engine also needs the order in which a live feed releases the rows.
    if isSorted {
      if behind.contains(.left) { horizon.left = min(horizon.left, order.newest(0)) }
      horizon.right = horizon.left
      let now: Int64 = behind.isEmpty ? newestStored : horizon.left
      let unit: Int64 = max(tables.timeColumn().type.nanosecondsPerUnit, 1)
      if let timeouts { horizon.expired = now.clampedDifference(timeouts.nanoseconds / unit) }
    }
    // A moving horizon concerns all queues. Small batches share a visit of them.
    unvisitedRowCount += rowCount ?? sides[0].queues.count
    guard behind.isEmpty || unvisitedRowCount * 4 >= sides[0].queues.count else {
      return due(in: isSorted ? [] : touched, within: horizon)
    }
    unvisitedRowCount = 0
    return due(in: Array(sides[0].queues.indices), forced: forced, within: horizon)
  }

  private func holdBack(_ isHolding: Bool, _ clock: any Clock) {
    if isHoldingBack, !isHolding, order.sorts(inReplay: true) { ageTimers(clock) }
    isHoldingBack = isHolding
    pollTime = isHolding ? clock.monotonicNanoseconds() + InputOrder.pollNanoseconds : nil
  }

  /// The time that a replay has reached at its end.
  private var newestStored: Int64 { max(order.newest(0), newestRight, order.newestOfCopies.load(ordering: .relaxed)) }

  private func ageTimers(_ clock: any Clock) {
    let (newest, unit): (Int64, Int64) = (newestStored, tables.timeColumn().type.nanosecondsPerUnit)
    timeouts?.age(rowsOf: sides[0], newest: newest, unit: unit, now: clock.monotonicNanoseconds())
  }

  // MARK: Time

  var usesClock: Bool { timeouts != nil }
  var wakeTime: Int64? { order.areTimersDue ? 0 : pollTime.map { order.behind.isEmpty ? 0 : $0 } ?? timeouts?.next }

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
    let behind: InputOrder.Inputs = order.behind
    if behind.isEmpty, order.areTimersDue {
      order.didSetTimers()
      ageTimers(clock)
    }
    let isReplay: Bool = !behind.isEmpty || isHoldingBack
    // The timers wait for the end of a replay.
    let (now, count): (Int64, Int) = (clock.monotonicNanoseconds(), sides[0].queues.count)
    let expired: [Int: Int64] = behind.isEmpty ? timeouts?.takeExpired(now: now, among: count) ?? [:] : [:]
    var due =
      isReplay
      ? dueInReplay([], behind, rowCount: nil, forced: expired) : due(in: expired.keys.sorted(), forced: expired)
    // Rows whose metrics fail are gone, so that they do not fail again and again.
    defer {
      finish(due)
      holdBack(!behind.isEmpty, clock)
    }
    try sort(&due, from: 0, inReplay: isReplay)
    try give(due, results)
  }
}
