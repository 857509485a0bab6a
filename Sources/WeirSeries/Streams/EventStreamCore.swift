import WeirRuntime
import WeirTables

/// A stream whose query runs for each event: when a window of its trigger opens or closes, or when the clock says so.
/// Each partition has windows and events of its own.
final class EventStreamCore: StreamCore {
  /// A partition of the trigger's table.
  final class Group {
    let key: [Scalar]
    /// Nil where the clock makes the events, and for nested windows.
    let windows: WindowStreamCore?
    var nested: NestedWindows?
    /// The starts of windows whose beginning was an event.
    var opened = SortedTimes()
    var latest = Int64.min
    /// For the clock: the rows since the last event.
    var rows: [SeriesSource.Rows] = []
    var hasRows = false

    init(_ key: [Scalar], _ windows: WindowStreamCore?) { (self.key, self.windows) = (key, windows) }
  }

  let plan: EventPlan
  private(set) var groups: [Group] = []
  private var numbers: [[Scalar]: Int] = [:]
  private var waiting: [StreamOutput] = []
  private(set) var messages = StreamMessages()
  /// Why the query could not run the last time; nil when it ran.
  private(set) var failure: String?
  /// The last event of the clock and the next one, in nanoseconds since 1970.
  var times: (last: Int64, next: Int64) = (0, .max)
  private var isHistory = false
  private var isReplaying = false
  private var skipsGaps = false
  /// Replayed events whose output the journal has not shown yet.
  private var postponed: [(occasion: StreamOccasion, number: Int, rows: [SeriesSource.Rows], now: Int64)] = []
  private(set) var hasComputedOutput = false
  /// For `nodelay_create_subtable`: the number of groups that have their child in the target.
  private var childCount = 0

  init(_ plan: EventPlan, now: Int64) {
    self.plan = plan
    if case .period(let rule) = plan.trigger { times = (now, rule.next(after: now)) }
  }

  /// The query reads the tables as they are after the statement that brought the event.
  var dependsOnStatements: Bool { true }
  var needsOnlyRows: Bool {
    if case .period = plan.trigger { return false }
    if case .maxDelay = plan.options.windows.trigger { return false }
    return plan.query?.readsOnly(plan.source.database) != false
  }

  var windowCores: [WindowStreamCore] { groups.compactMap(\.windows) }
  var rereadSource: StreamSource? { plan.source }
  var byteCount: Int { groups.reduce(0) { $0 + ($1.windows?.byteCount ?? $1.nested?.byteCount ?? 0) } }

  func reads(_ column: Int) -> Bool { true }

  func emptied(now: Int64) -> any StreamCore { EventStreamCore(plan, now: now) }

  func evictClosedWindows() {
    for group in groups {
      group.windows?.raiseHorizons()
      guard let horizon = group.windows?.horizons[0] else { continue }
      _ = group.opened.replace(after: .min, before: horizon.firstTick, with: [])
    }
  }

  func forgetRows(of isDropped: (_ table: Word) -> Bool) {
    for windows in windowCores { windows.forgetRows(of: isDropped) }
  }

  /// The partitions whose output goes with a child of the trigger's table.
  func keysToDrop(with table: SeriesTable) -> [[Scalar]] {
    guard plan.options.dropsOutput, plan.source.reads(table) else { return [] }
    return groups.map(\.key).filter { plan.tableName($0) == table.name }
  }

  func group(_ key: [Scalar], now: Int64) -> Int {
    if let known = numbers[key] { return known }
    numbers[key] = groups.count
    let (plan, windows) = (plan, plan.makeWindows(now: now))
    windows?.readRows = { try plan.rowsBeforePendingSteps(key, $0, now: now) }
    let group = Group(key, windows)
    if !plan.layers.isEmpty { group.nested = NestedWindows(plan, key: key) }
    groups.append(group)
    return groups.count - 1
  }

  // MARK: Rows

  func take(_ input: StreamInput, now: Int64) throws {
    for (number, part) in try parts(of: input.since(plan.firstTick), now) { try take(part, by: number, now) }
  }

  /// Takes in the stored rows. The last intervals are computed although no later row has closed them.
  func takeHistory(_ rows: SeriesSource.Rows, now: Int64) throws {
    isHistory = true
    defer { isHistory = false }
    try takeStored(rows, now: now)
    guard !plan.isFormat4, plan.trigger.windows?.program.rule.isInterval == true else { return }
    for (number, group) in groups.enumerated() {
      let closings = try group.windows?.earlyClosings(plan, now: now) ?? group.nested?.earlyClosings(now: now)
      try handle(closings ?? [], number, now)
    }
  }

  /// Takes in stored rows as if they came in one statement.
  func takeStored(_ rows: SeriesSource.Rows, now: Int64) throws {
    if case .period = plan.trigger { throw KernelError.value("Invalid stream option: a period has no history") }
    let rows = try rows.since(plan.options.historyStart)
    try take(StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows), now: now)
  }

  /// Makes the partitions that the tags of the children have, before they get rows.
  func addPartitions(now: Int64) throws { for key in try plan.partitions(now: now) { _ = group(key, now: now) } }

  /// What happened to each partition.
  private func parts(of input: StreamInput, _ now: Int64) throws -> [(Int, StreamInput)] {
    guard !plan.keys.isEmpty else { return [(group([], now: now), input)] }
    func split(_ rows: SeriesSource.Rows) throws -> [Int: SeriesSource.Rows] {
      let columns = try plan.keyColumns(rows, now: now)
      let members = Dictionary(grouping: 0..<rows.count) { row in
        group(columns.map { Scalar($0, at: row) }, now: now)
      }
      return try members.mapValues { places in
        var own = rows
        if places.count < rows.count { try own.keep(places) }
        return own
      }
    }
    let (inserted, stored) = (try split(input.inserted), try split(input.stored))
    let (deleted, replaced) = (try input.deleted.map(split) ?? [:], try input.replaced.map(split) ?? [:])
    var none = input.inserted
    try none.keep([])
    return Set(inserted.keys).union(stored.keys).union(deleted.keys).union(replaced.keys).sorted().map { number in
      (
        number,
        StreamInput(
          deleted: deleted[number], replaced: replaced[number], inserted: inserted[number] ?? none,
          stored: stored[number] ?? none)
      )
    }
  }

  private func take(_ input: StreamInput, by number: Int, _ now: Int64) throws {
    let group = groups[number]
    var input = input
    if let expiry = plan.options.expiry {
      // Rows of one statement do not expire each other.
      let (oldest, ticks, deleted) = (group.latest.clampedDifference(expiry), input.inserted.ticks, input.deleted)
      input = try input.since(oldest)
      input.deleted = deleted
      for tick in ticks where tick < oldest { group.windows?.lateRows.add(tick, by: oldest - tick, now: now) }
      group.latest = max(group.latest, ticks.max() ?? .min)
    }
    if let nested = group.nested { return try handle(try nested.take(input, now: now), number, now) }
    guard let windows = group.windows else {
      let rows = try plan.counted(input.stored, now: now)
      group.hasRows = group.hasRows || (plan.isFormat4 ? input.inserted : rows).count > 0
      if plan.readsRows { group.rows.append(rows) }
      return
    }
    windows.skipGaps(skipsGaps)
    defer { windows.skipGaps(false) }
    let ignored = plan.options.countsDeleted ? nil : input.deleted
    if let ignored, !windows.movesBorders(removing: ignored) { input.deleted = nil }
    try windows.lowerHorizons(for: input, now: now)
    if let ignored {
      input.deleted = nil
      // The windows are told of removed rows, which are no event.
      var none = input.inserted
      try none.keep([])
      try windows.apply(StreamInput(deleted: ignored, replaced: nil, inserted: none, stored: none), now: now)
      try windows.discardOutput(now: now)
      if ignored.earliestTick < windows.safeTick { windows.doubtAnchor(in: 0) }
    }
    try windows.apply(input, now: now)
    try findEvents(of: group, number, now)
  }

  // MARK: Events

  private func findEvents(of group: Group, _ number: Int, _ now: Int64) throws {
    guard let windows = group.windows else { return }
    try handle(try windows.takeOccasions(plan, opened: &group.opened, now: now), number, now)
  }

  private func handle(_ occasions: [StreamOccasion], _ number: Int, _ now: Int64) throws {
    for occasion in occasions {
      if plan.options.events.contains(occasion.event) {
        try run(occasion, number, now)
      } else {
        try notify(occasion, groups[number], nil, now)
      }
    }
  }

  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    if case .period = plan.trigger { throw KernelError.unsupported("a period is not computed again") }
    for (number, group) in groups.enumerated() {
      try group.windows?.recalculate(times, now: now)
      try findEvents(of: group, number, now)
      try handle(try group.nested?.recalculate(times, now: now) ?? [], number, now)
    }
  }

  var unfilledGap: Int64? { groups.lazy.compactMap(\.windows?.unfilledGap).first }

  // MARK: The clock

  var wakeTime: Int64 { groups.reduce(times.next) { min($0, $1.windows?.wakeTime ?? $1.nested?.wakeTime ?? .max) } }

  /// Events that passed while nobody looked are made up for, but not more than this.
  private static let passedMax = 100_000

  func wake(now: Int64) throws {
    for (number, group) in groups.enumerated() where group.windows.map({ $0.wakeTime <= now }) == true {
      group.windows?.wake(now: now)
      try findEvents(of: group, number, now)
    }
    for (number, group) in groups.enumerated() {
      if let nested = group.nested, nested.wakeTime <= now { try handle(try nested.wake(now: now), number, now) }
    }
    guard case .period(let rule) = plan.trigger else { return }
    var passed = 0
    while times.next <= now, passed < EventStreamCore.passedMax {
      passed += 1
      let (time, next) = (times.next, rule.next(after: times.next))
      for key in try plan.partitions(now: time) {
        let number = group(key, now: time)
        if plan.options.ignoresEmpty, !groups[number].hasRows { continue }
        try run(StreamOccasion(event: .time, start: times.last, end: time, next: next), number, time)
        (groups[number].rows, groups[number].hasRows) = ([], false)
      }
      times = (time, next)
    }
    if times.next <= now { times = (now, rule.next(after: now)) }
  }

  // MARK: The query

  func postponeQueries(_ isReplaying: Bool) { self.isReplaying = isReplaying }

  func skipGaps(_ skips: Bool) { skipsGaps = skips }

  private func run(_ occasion: StreamOccasion, _ number: Int, _ now: Int64) throws {
    try Interruption.check()
    if isReplaying, plan.query != nil { return postponed.append((occasion, number, groups[number].rows, now)) }
    try runPostponed()
    try run(occasion, number, groups[number], now)
  }

  private func runPostponed() throws {
    let events = postponed
    postponed = []
    for event in events {
      try Interruption.check()
      let group = Group(groups[event.number].key, nil)
      group.rows = event.rows
      try run(event.occasion, event.number, group, event.now)
    }
  }

  private func run(_ occasion: StreamOccasion, _ number: Int, _ group: Group, _ now: Int64) throws {
    hasComputedOutput = true
    var result: SeriesResult?
    if let query = plan.query {
      let moment = plan.moment(occasion, group, now: now)
      do {
        var found = try query.run(moment, now: now)
        found.dropHidden()
        if found.count == 0, plan.options.forcesOutput {
          try found.append(query.constants(for: found.columns, moment, now: now))
        }
        if !plan.options.notifiesOnly {
          try found.keep((0..<found.count).filter { !found.values[0].isNull(at: $0) })
        }
        if found.count > 0, !plan.options.notifiesOnly {
          let part = StreamTarget.Part(partition: number, key: group.key, rows: 0..<found.count, replacesTimes: false)
          waiting.append(StreamOutput(parts: [part], columns: try plan.converted(found)))
        }
        result = found
        failure = nil
      } catch {
        let cause = ScriptError(error, at: .none)
        if cause.kind == .memory || cause.kind == .interrupted { throw error }
        // The tables that it reads may be gone. Others go on, and `ins_streams` tells.
        failure = cause.text
        return
      }
    }
    try notify(occasion, group, result, now)
  }

  private func notify(_ occasion: StreamOccasion, _ group: Group, _ result: SeriesResult?, _ now: Int64) throws {
    guard let notice = plan.notice, notice.events.contains(occasion.event) || occasion.event == .time,
      !isHistory || notice.tellsHistory
    else { return }
    if let condition = notice.condition {
      guard let result, try plan.holds(condition, for: result, now: now) else { return }
    }
    messages.add(
      StreamMessages.Message(
        time: now, event: occasion.event, key: group.key, table: plan.tableName(group.key),
        start: occasion.start - plan.trigger.shift, end: occasion.end - plan.trigger.shift,
        result: result?.json(plan.resultClock) ?? ""), isNew: !isReplaying)
  }

  func output(now: Int64) throws -> [StreamOutput] {
    defer { (waiting, postponed, hasComputedOutput) = ([], [], false) }
    if !isReplaying { try runPostponed() }
    return try newChildren() + waiting
  }

  /// An output without rows that makes the children of new partitions.
  private func newChildren() throws -> [StreamOutput] {
    guard plan.createsChildren, childCount < groups.count else { return [] }
    defer { childCount = groups.count }
    let parts = (childCount..<groups.count).map {
      StreamTarget.Part(partition: $0, key: groups[$0].key, rows: 0..<0, createsChild: true)
    }
    return [StreamOutput(parts: parts, columns: try plan.columns.map { try Vector.of([], $0.type.form) })]
  }
}

extension StreamInput {
  /// The part that concerns rows at or after a tick.
  fileprivate func since(_ first: Int64) throws -> StreamInput {
    guard first > .min else { return self }
    return StreamInput(
      deleted: try deleted?.since(first), replaced: try replaced?.since(first), inserted: try inserted.since(first),
      stored: try stored.since(first))
  }
}

extension SeriesResult {
  /// Adds a row.
  fileprivate mutating func append(_ row: [Scalar]) throws {
    values = try zip(columns, zip(values, row)).map { column, pair in
      let longer = pair.0.sharingHeader()
      try longer.append(contentsOf: try Vector.of([pair.1], column.type.form))
      return longer
    }
    count += 1
    partitions.append(0)
  }
}
