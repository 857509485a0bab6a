import WeirHost
import WeirRuntime
import WeirTables

/// A stream whose query runs for each event: when a window of its trigger opens or closes, or when the clock says so.
/// Each partition has windows and events of its own.
final class EventStreamCore: StreamCore {
  /// A partition of the trigger's table.
  final class Group {
    var key: [Scalar]
    /// The keys that its table had under other tags, for `delete_output_table`.
    var formerKeys: [[Scalar]] = []
    /// Nanoseconds since 1970.
    let created: Int64
    /// Nil where the clock makes the events, for nested windows, and until `windows(of:)` is called.
    fileprivate(set) var windows: WindowStreamCore?
    /// Has rows that `windows` lacks.
    fileprivate var front: IntervalFront?
    var nested: NestedWindows?
    /// The starts of windows whose beginning was an event.
    var opened = SortedTimes()
    var latest = Int64.min
    /// For the clock: the rows since the last event.
    var rows: [SeriesSource.Rows] = []
    var hasRows = false

    init(_ key: [Scalar], created: Int64) { (self.key, self.created) = (key, created) }
  }

  let plan: EventPlan
  private let frontRule: IntervalFront.Rule?
  private var frontRows: FrontRows
  private(set) var groups: [Group] = []
  /// The number of each group, by its key.
  private var numbers = HashSlots()
  /// By the ordinal of a table: the partition that its last row was in; -1 for none.
  private var numbersOfTables: [Int] = []
  /// By `StreamTarget.groupNumber`: the latest time of a removed group whose results can become final.
  var removedTicks: [Int64: Int64] = [:]
  /// Found at the first event.
  private var way: BatchedEventQuery.Way?
  /// The results since the last output.
  private var waiting = StreamOutput()
  private(set) var messages = StreamMessages()
  /// Why the query could not run the last time; nil when it ran.
  private(set) var failure: String?
  /// The last event of the clock and the next one, in nanoseconds since 1970.
  var times: (last: Int64, next: Int64) = (0, .max)
  private var isHistory = false
  private var isReplaying = false
  private var skipsGaps = false
  /// The events that wait for the end of the step, and replayed ones whose output the journal has not shown yet.
  private var pending: [StreamOccurrence] = []
  private(set) var hasComputedOutput = false
  /// For `nodelay_create_subtable`: the groups that have no child in the target yet.
  private var childlessGroups: [Group] = []

  init(_ plan: EventPlan, now: Int64) {
    self.plan = plan
    frontRule = IntervalFront.Rule(plan)
    frontRows = FrontRows(width: RowStamp.wordCount + (plan.trigger.windows?.encoder.inputs.count ?? 0))
    if case .period(let rule) = plan.trigger { times = (now, rule.next(after: now)) }
  }

  /// The query reads the tables as they are after the statement that brought the event.
  var dependsOnStatements: Bool { true }
  var needsOnlyRows: Bool {
    if case .period = plan.trigger { return false }
    if case .maxDelay = plan.options.windows.trigger { return false }
    return plan.query?.readsOnly(plan.source.database) != false
  }

  var windowCores: [WindowStreamCore] { groups.compactMap(windows(of:)) }
  var rereadSource: StreamSource? { plan.source }
  var byteCount: Int {
    groups.reduce(frontRows.byteCount) { $0 + ($1.windows?.byteCount ?? $1.nested?.byteCount ?? 0) }
  }

  var reach: Int64 { plan.trigger.windows?.program.rule.reach ?? 0 }

  func reads(_ column: Int) -> Bool { plan.namedColumns.contains(column) }

  func emptied(now: Int64) -> any StreamCore {
    plan.source.ledger.removeAll()
    return EventStreamCore(plan, now: now)
  }

  func evictClosedWindows() {
    for group in groups {
      windows(of: group)?.raiseHorizons()
      guard let horizon = group.windows?.horizons[0] else { continue }
      _ = group.opened.replace(after: .min, before: horizon.firstTick, with: [])
    }
  }

  // MARK: Groups

  private static func hash(_ key: [Scalar]) -> UInt64 { UInt64(truncatingIfNeeded: key.hashValue) }

  func number(of key: [Scalar]) -> Int? { numbers.number(Self.hash(key), where: { groups[$0].key == key }) }

  func group(_ key: [Scalar], now: Int64) -> Int {
    if let known = number(of: key) { return known }
    numbers.insert(groups.count, Self.hash(key))
    let group = Group(key, created: now)
    if !plan.layers.isEmpty { group.nested = NestedWindows(plan, key: key) }
    groups.append(group)
    if plan.createsChildren { childlessGroups.append(group) }
    return groups.count - 1
  }

  /// Removes a group with its state. The last group gets its number.
  func removeGroup(_ number: Int) {
    let (group, last) = (groups[number], groups.count - 1)
    if let windows = windows(of: group), windows.fillsTail, let latest = windows.latest,
      plan.source.ledger.expiry > .min, !plan.options.dropsOutput
    {
      let number = StreamTarget.groupNumber(group.key)
      removedTicks[number] = max(latest, removedTicks[number] ?? .min)
    }
    numbers.remove(number, Self.hash(group.key))
    if number < last {
      numbers.remove(last, Self.hash(groups[last].key))
      numbers.insert(number, Self.hash(groups[last].key))
      groups[number] = groups[last]
    }
    groups.removeLast()
    numbersOfTables = []
    childlessGroups.removeAll { $0 === group }
    forgetNumbersOfOutput()
    guard plan.options.dropsOutput else { return }
    let keys = [group.key] + group.formerKeys
    waiting.parts.removeAll { keys.contains($0.key) }
    pending.removeAll { keys.contains($0.key) }
  }

  /// Gives a group another key, under which its next events are written.
  /// - Precondition: no group has that key.
  func renameGroup(_ number: Int, to key: [Scalar]) {
    let group = groups[number]
    numbers.remove(number, Self.hash(group.key))
    numbers.insert(number, Self.hash(key))
    if plan.options.dropsOutput, !group.formerKeys.contains(group.key) { group.formerKeys.append(group.key) }
    group.key = key
    group.nested?.key = key
    if plan.createsChildren { childlessGroups.append(group) }
    forgetNumbersOfOutput()
  }

  private func forgetNumbersOfOutput() {
    for index in waiting.parts.indices { waiting.parts[index].partition = nil }
    for event in pending { event.number = nil }
  }

  /// The windows of a partition, with all its rows; nil for the clock and for nested windows.
  @discardableResult
  func windows(of group: Group) -> WindowStreamCore? {
    if group.windows == nil, let windows = plan.makeWindows(now: group.created) {
      windows.readRows = { [unowned self, unowned group] in try plan.rowsBeforePendingSteps(group.key, $0) }
      group.windows = windows
    }
    if let windows = group.windows, let frontRule { group.front?.hand(to: windows, frontRule, frontRows) }
    group.front = nil
    return group.windows
  }

  // MARK: Rows

  func take(_ input: StreamInput, now: Int64) throws {
    let (input, ledger) = (try input.since(plan.firstTick), plan.source.ledger)
    if input.expiry > .min, plan.layers.isEmpty, input.inserted.earliestTick <= ledger.lastMarkedTick {
      // These rows stay in `%%trows` when they expire, unlike those from before the stream.
      ledger.mark(input.inserted.ledgerKeys(nil).filter { $0.time <= ledger.earlierTick(of: $0.table) })
    }
    func split(_ rows: SeriesSource.Rows?) throws -> [Int: ArraySlice<Int>] {
      guard let (order, parts) = try rows.map({ try members(of: $0, now) }) else { return [:] }
      return Dictionary(uniqueKeysWithValues: parts.map { ($0, order[$1]) })
    }
    var (order, parts) = try members(of: input.inserted, now)
    let stored = input.stored.count == input.inserted.count ? nil : try split(input.stored)
    let (deleted, replaced) = (try split(input.deleted), try split(input.replaced))
    if !deleted.isEmpty || !replaced.isEmpty {
      let others = Set(deleted.keys).union(replaced.keys).subtracting(parts.lazy.map { $0.0 })
      parts = (parts + others.map { ($0, 0..<0) }).sorted { $0.0 < $1.0 }
    }
    let encoded: TriggerRows?
    do { encoded = try TriggerRows(input.inserted, plan, now: now) } catch {
      let cause = ScriptError(error, at: .none)
      if cause.kind == .memory || cause.kind == .interrupted { throw error }
      // Each partition computes its own rows, and the one that has the error reports it.
      encoded = nil
    }
    for (index, (number, range)) in parts.enumerated() {
      try Interruption.check(atRow: index + 1)
      let storedCount = stored.map { $0[number]?.count ?? 0 } ?? range.count
      if storedCount == range.count, deleted[number] == nil, replaced[number] == nil, let encoded {
        let isTaken = try order.withUnsafeBufferPointer { order in
          guard let part = encoded.part(UnsafeBufferPointer(rebasing: order[range])) else { return false }
          return try take(encoded, part, by: number, now)
        }
        if isTaken { continue }
      }
      let inserted = try input.inserted.subset(order[range])
      var own = StreamInput(
        deleted: try deleted[number].flatMap { try input.deleted?.subset($0) },
        replaced: try replaced[number].flatMap { try input.replaced?.subset($0) }, inserted: inserted,
        stored: try stored.map { try input.stored.subset($0[number] ?? []) } ?? inserted)
      own.expiry = input.expiry
      windows(of: groups[number])
      try take(own, by: number, now)
    }
    if frontRows.isSparse { compactFrontRows() }
    try finishStep()
  }

  private func compactFrontRows() {
    let fresh = FrontRows(width: frontRows.width)
    for group in groups {
      guard var chain = group.front?.chain else { continue }
      fresh.adopt(&chain, from: frontRows)
      group.front?.chain = chain
    }
    frontRows = fresh
  }

  /// Takes in the stored rows. The last intervals are computed although no later row has closed them.
  func takeHistory(_ rows: SeriesSource.Rows, now: Int64) throws {
    isHistory = true
    defer { isHistory = false }
    try takeStored(rows, now: now)
    guard !plan.isFormat4, plan.trigger.windows?.program.rule.isInterval == true else { return }
    for (number, group) in groups.enumerated() {
      let closings = try windows(of: group)?.earlyClosings(plan, now: now) ?? group.nested?.earlyClosings(now: now)
      try handle(closings ?? [], number, now)
    }
    try finishStep()
  }

  /// Takes in stored rows as if they came in one statement.
  func takeStored(_ rows: SeriesSource.Rows, now: Int64) throws {
    if case .period = plan.trigger { throw KernelError.value("Invalid stream option: a period has no history") }
    let rows = try rows.since(plan.options.historyStart)
    try take(StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows), now: now)
  }

  /// Makes the partitions that the tags of the children have, before they get rows.
  func addPartitions(now: Int64) throws { for key in try plan.partitions() { _ = group(key, now: now) } }

  /// The indices of the rows by the ascending number of their partition, and the range of each partition among them.
  private func members(of rows: SeriesSource.Rows, _ now: Int64) throws -> ([Int], [(Int, Range<Int>)]) {
    guard !plan.keys.isEmpty else { return (Array(0..<rows.count), [(group([], now: now), 0..<rows.count)]) }
    let numbers = try partitions(of: rows, now)
    let order = try PartitionOrder.sorting(by: [FixedVector(words: numbers)], SerialThreads()) ?? Array(numbers.indices)
    var parts: [(Int, Range<Int>)] = []
    parts.reserveCapacity(min(order.count, groups.count))
    var first = 0
    for index in order.indices where index + 1 == order.count || numbers[order[index + 1]] != numbers[order[index]] {
      parts.append((Int(numbers[order[index]]), first..<index + 1))
      first = index + 1
    }
    return (order, parts)
  }

  /// The partition of each row.
  private func partitions(of rows: SeriesSource.Rows, _ now: Int64) throws -> [Word] {
    let columns = try plan.keyColumns(rows, now: now)
    // A table keeps its name, but it may get other tags.
    let tags = plan.keys.indices.filter { plan.keys[$0].column != SeriesSource.tableName }
    let tableCount = Int(rows.tables.max() ?? 0) + 1
    numbersOfTables += repeatElement(-1, count: max(0, tableCount - numbersOfTables.count))
    return rows.tables.indices.map { row in
      let table = Int(rows.tables[row])
      let known = numbersOfTables[table]
      if known < 0 || tags.contains(where: { groups[known].key[$0] != Scalar(columns[$0], at: row) }) {
        let number = group(columns.map { Scalar($0, at: row) }, now: now)
        numbersOfTables[table] = number
      }
      return Word(numbersOfTables[table])
    }
  }

  /// Takes in new rows of a partition without making columns of them.
  /// - Returns: false where that is not possible, and they are not taken.
  private func take(_ rows: TriggerRows, _ part: TriggerRows.Part, by number: Int, _ now: Int64) throws -> Bool {
    let group = groups[number]
    if let expiry = plan.options.expiry, part.ticks.lowerBound < group.latest.clampedDifference(expiry) { return false }
    guard part.ticks.lowerBound > plan.source.ledger.lastRetaggedTick else { return false }
    var closings: [StreamOccasion]?
    if let frontRule, !skipsGaps {
      if group.front == nil { group.front = IntervalFront(after: group.windows, frontRule) }
      closings = group.front?.take(rows, part, frontRule, frontRows)
    }
    if let closings {
      try handle(closings, number, now)
    } else {
      guard let windows = windows(of: group), try windows.take(rows, part, now: now) else { return false }
      windows.skipGaps(skipsGaps)
      defer { windows.skipGaps(false) }
      try findEvents(of: group, number, now)
    }
    if plan.options.expiry != nil { group.latest = max(group.latest, part.ticks.upperBound) }
    return true
  }

  private func take(_ input: StreamInput, by number: Int, _ now: Int64) throws {
    let group = groups[number]
    var input = input
    if let expiry = plan.options.expiry {
      // Rows of one statement do not expire each other.
      let (oldest, ticks, deleted) = (group.latest.clampedDifference(expiry), input.inserted.ticks, input.deleted)
      if input.earliestTick < oldest {
        var ignored = try input.selecting { rows in try rows.selecting { time, _ in time < oldest } }
        ignored.deleted = nil
        try group.windows?.markIgnored(ignored, now: now)
        group.nested?.ignore(ignored)
      }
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
    let final: FinalWindows?
    (input, final) = try windows.admit(input, deletesSilently: !plan.options.countsDeleted, now: now)
    if !plan.options.countsDeleted, let deleted = input.deleted.take() {
      // The windows are told of removed rows, which are no event.
      var none = input.inserted
      try none.keep([])
      let openStart = windows.firstOpenStart(in: 0)
      try windows.apply(StreamInput(deleted: deleted, replaced: nil, inserted: none, stored: none), now: now)
      try windows.discardOccasions(plan, opened: &group.opened, now: now)
      if let openStart { windows.markClosedWindows(from: openStart, in: 0) }
    }
    windows.finalWindows = final
    try windows.apply(input, now: now)
    try findEvents(of: group, number, now)
  }

  // MARK: Events

  private func findEvents(of group: Group, _ number: Int, _ now: Int64) throws {
    guard let windows = group.windows else { return }
    try handle(try windows.takeOccasions(plan, opened: &group.opened, now: now), number, now)
  }

  private func handle(_ occasions: [StreamOccasion], _ number: Int, _ now: Int64) throws {
    let ledger = plan.source.ledger
    for occasion in occasions where occasion.start >= ledger.firstStart {
      // An empty interval of a new table must not replace the final result of a dropped one.
      let isEmpty = occasion.event == .close && occasion.rowCount == 0
      if isEmpty, occasion.start < ledger.expiry, !removedTicks.isEmpty,
        occasion.start <= removedTicks[StreamTarget.groupNumber(groups[number].key)] ?? .min
      {
        continue
      }
      if plan.options.events.contains(occasion.event) {
        try run(occasion, number, now)
      } else if hasComputedOutput, !isReplaying, !pending.isEmpty {
        // Notices keep the order of their events.
        pending.append(StreamOccurrence(occasion: occasion, number: number, key: groups[number].key, now: now))
      } else {
        try notify(occasion, groups[number].key, nil, now)
      }
    }
  }

  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    if case .period = plan.trigger { throw KernelError.unsupported("a period is not computed again") }
    for (number, group) in groups.enumerated() {
      try windows(of: group)?.recalculate(times, now: now)
      try findEvents(of: group, number, now)
      try handle(try group.nested?.recalculate(times, now: now) ?? [], number, now)
    }
    try finishStep()
  }

  var unfilledGap: Int64? { groups.lazy.compactMap(\.windows?.unfilledGap).first }

  // MARK: The clock

  var wakeTime: Int64 {
    guard case .maxDelay = plan.options.windows.trigger else { return times.next }
    return groups.reduce(times.next) { min($0, $1.windows?.wakeTime ?? $1.nested?.wakeTime ?? .max) }
  }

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
    guard case .period(let rule) = plan.trigger else { return try finishStep() }
    var passed = 0
    while times.next <= now, passed < EventStreamCore.passedMax {
      passed += 1
      let (time, next) = (times.next, rule.next(after: times.next))
      for key in try plan.partitions() {
        let number = group(key, now: time)
        if plan.options.ignoresEmpty, !groups[number].hasRows { continue }
        try run(StreamOccasion(event: .time, start: times.last, end: time, next: next), number, time)
        (groups[number].rows, groups[number].hasRows) = ([], false)
      }
      times = (time, next)
    }
    if times.next <= now { times = (now, rule.next(after: now)) }
    try finishStep()
  }

  // MARK: The query

  func postponeQueries(_ isReplaying: Bool) { self.isReplaying = isReplaying }

  func skipGaps(_ skips: Bool) { skipsGaps = skips }

  /// So many events wait for each other at most.
  private static let pendingMax = 1 << 14

  private func run(_ occasion: StreamOccasion, _ number: Int, _ now: Int64) throws {
    try Interruption.check()
    let group = groups[number]
    guard plan.query != nil else {
      hasComputedOutput = true
      return try notify(occasion, group.key, nil, now)
    }
    pending.append(StreamOccurrence(occasion: occasion, number: number, key: group.key, rows: group.rows, now: now))
    guard !isReplaying else { return }
    hasComputedOutput = true
    if way == nil { way = try BatchedEventQuery.way(of: plan) }
    if case .together? = way, pending.count < Self.pendingMax { return }
    try runPending()
  }

  /// Runs the query for the events of a step, while the tables are as they were after its statement.
  private func finishStep() throws { if hasComputedOutput, !isReplaying { try runPending() } }

  private func runPending() throws {
    guard !pending.isEmpty else { return }
    var events = pending[...]
    pending = []
    hasComputedOutput = true
    if way == nil { way = try BatchedEventQuery.way(of: plan) }
    if case .together(let query)? = way {
      while let now = events.first?.now {
        let together = events.prefix(Self.pendingMax).prefix { $0.now == now }
        try run(together, query)
        events = events.dropFirst(together.count)
      }
    }
    for event in events { try run(event) }
  }

  private func run(_ events: ArraySlice<StreamOccurrence>, _ query: BatchedEventQuery) throws {
    var (reader, rest) = (EventRowReader(events, plan, columns: query.used), events)
    while true {
      try Interruption.check()
      let (count, results): (Int, BatchedEventQuery.Results)
      do {
        guard let batch = try reader.next() else { return }
        (count, results) = (batch.events.count, try query.run(batch))
      } catch {
        let cause = ScriptError(error, at: .none)
        if cause.kind == .memory || cause.kind == .interrupted { throw error }
        // The event that has the error reports it, and the others get their results.
        for event in rest { try run(event) }
        return
      }
      try take(results, of: rest.prefix(count))
      rest = rest.dropFirst(count)
    }
  }

  private func take(_ results: BatchedEventQuery.Results, of events: ArraySlice<StreamOccurrence>) throws {
    var (found, isLeftOut) = (results.rows, results.isLeftOut)
    if plan.options.forcesOutput {
      let answered = Set(found.partitions)
      for offset in isLeftOut.indices where !answered.contains(offset) { isLeftOut[offset] = true }
    }
    let first = try addToOutput(&found)
    var end = 0
    for (offset, event) in events.enumerated() {
      let start = end
      while end < found.count, found.partitions[end] == offset { end += 1 }
      guard !isLeftOut[offset] else {
        try run(event)
        continue
      }
      addPart(first + start..<first + end, of: event)
      failure = nil
      guard plan.notice != nil else { continue }
      var own = found
      try own.keep(Array(start..<end))
      try notify(event.occasion, event.key, own, event.now)
    }
  }

  /// Runs the query for one event.
  private func run(_ event: StreamOccurrence) throws {
    try Interruption.check()
    var result: SeriesResult?
    if let query = plan.query, plan.computes(event) {
      let moment = plan.moment(event)
      do {
        var found = try query.run(moment, now: event.now)
        found.dropHidden()
        if found.count == 0, plan.options.forcesOutput {
          try found.append(query.constants(for: found.columns, moment, now: event.now))
        }
        let first = try addToOutput(&found)
        addPart(first..<first + found.count, of: event)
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
    try notify(event.occasion, event.key, result, event.now)
  }

  /// Adds the rows of a result to the columns of the next output. Rows without a timestamp leave the result.
  /// - Returns: the index of the first one there.
  private func addToOutput(_ result: inout SeriesResult) throws -> Int {
    guard !plan.options.notifiesOnly else { return 0 }
    let (times, first) = (result.values[0], waiting.columns.first?.count ?? 0)
    if times.hasNull { try result.keep((0..<result.count).filter { !times.isNull(at: $0) }) }
    guard result.count > 0 else { return first }
    let columns = try plan.converted(result)
    if waiting.columns.isEmpty { waiting.columns = try plan.columns.map { try Vector.of([], $0.type.form) } }
    do { for (all, new) in zip(waiting.columns, columns) { try all.append(contentsOf: new) } } catch {
      waiting.columns = waiting.columns.map { $0.slice(0, first) }
      throw error
    }
    return first
  }

  private func addPart(_ rows: Range<Int>, of event: StreamOccurrence) {
    guard !rows.isEmpty, !plan.options.notifiesOnly else { return }
    waiting.parts.append(StreamTarget.Part(partition: event.number, key: event.key, rows: rows, replacesTimes: false))
  }

  private func notify(_ occasion: StreamOccasion, _ key: [Scalar], _ result: SeriesResult?, _ now: Int64) throws {
    guard let notice = plan.notice, notice.events.contains(occasion.event) || occasion.event == .time,
      !isHistory || notice.tellsHistory
    else { return }
    if let condition = notice.condition {
      guard let result, try plan.holds(condition, for: result, now: now) else { return }
    }
    messages.add(
      StreamMessages.Message(
        time: now, event: occasion.event, key: key, table: plan.tableName(key),
        start: occasion.start - plan.trigger.shift, end: occasion.end - plan.trigger.shift,
        result: result?.json(plan.resultClock) ?? ""), isNew: !isReplaying)
  }

  func output(now: Int64) throws -> [StreamOutput] {
    defer { (waiting, pending, hasComputedOutput) = (StreamOutput(), [], false) }
    if !isReplaying { try runPending() }
    return try newChildren() + (waiting.parts.isEmpty ? [] : [waiting])
  }

  /// An output without rows that makes the children of new partitions.
  private func newChildren() throws -> [StreamOutput] {
    guard !childlessGroups.isEmpty else { return [] }
    defer { childlessGroups = [] }
    let parts = childlessGroups.map { StreamTarget.Part(partition: nil, key: $0.key, rows: 0..<0, createsChild: true) }
    return [StreamOutput(parts: parts, columns: try plan.columns.map { try Vector.of([], $0.type.form) })]
  }
}

extension StreamInput {
  /// The part that concerns rows at or after a tick.
  fileprivate func since(_ first: Int64) throws -> StreamInput {
    guard first > .min else { return self }
    return try selecting { try $0.since(first) }
  }
}

extension SeriesSource.Rows {
  /// - Parameter rows: ascending.
  fileprivate func subset(_ rows: ArraySlice<Int>) throws -> SeriesSource.Rows {
    var own = self
    if rows.count < count { try own.keep(Array(rows)) }
    return own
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
