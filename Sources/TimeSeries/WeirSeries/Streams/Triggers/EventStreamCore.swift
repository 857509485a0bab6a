import WeirHost
import WeirRuntime
import WeirTables

/// A stream whose query runs for each event: when a window of its trigger opens or closes, or when the clock says so.
/// Each partition has windows and events of its own.
final class EventStreamCore: StreamCore {
  /// A partition of the trigger's table. It has the same number in `windows`.
  final class Group {
    var key: [Scalar]
    /// The keys that its table had under other tags, for `delete_output_table`.
    var formerKeys: [[Scalar]] = []
    /// The indices of `numbersOfTables` that may have its number.
    fileprivate var tables = ShortList()
    var nested: NestedWindows?
    var latest = Int64.min
    /// For the clock: the rows since the last event.
    var rows: [SeriesSource.Rows] = []
    var hasRows = false

    init(_ key: [Scalar]) { self.key = key }
  }

  let plan: EventPlan
  let rules: EventRules
  /// The windows of all partitions; nil where the clock makes the events, and for nested windows.
  let windows: WindowStreamCore?
  private(set) var groups: [Group] = []
  /// The number of each group, by its key.
  private var numbers = HashSlots()
  /// By the ordinal of a table: the partition that its last row was in; -1 for none.
  private var numbersOfTables: [Int32] = []
  /// By `StreamTarget.groupNumber`: the latest time of a removed group whose results can become final.
  /// Beyond `RemovedPartitions.countMax` groups, one time under the number `everyGroup` stands for all of them.
  var removedTicks: [Int64: Int64] = [:]
  private static let everyGroup = Int64.min
  /// Found at the first event.
  private var way: BatchedEventQuery.Way?
  /// The `EventRowReader.scanEventsMax` that the last events have left.
  private var scanEventsMax: Int = 64
  /// The results since the last output.
  private var waiting = StreamOutput()
  private(set) var messages = StreamMessages()
  /// Why the query could not run the last time; nil when it ran.
  private(set) var failure: ScriptError?
  /// The last event of the clock and the next one, in nanoseconds since 1970.
  var times: (last: Int64, next: Int64) = (0, .max)
  private var isHistory = false
  private var isReplaying = false
  /// The events that wait for the end of the step, and replayed ones whose output the journal has not shown yet.
  private var pending: [StreamOccurrence] = []
  private(set) var hasComputedOutput = false
  /// For `nodelay_create_subtable`: the groups that have no child in the target yet.
  private var childlessGroups: [Group] = []

  init(_ plan: EventPlan, now: Int64) {
    self.plan = plan
    rules = EventRules(plan)
    let output = TriggerOutput(rules)
    windows = plan.makeWindows(output, now: now)
    output.findTables = { [unowned self] in try plan.tables(of: groups[$0].key) }
    if case .period(let rule) = plan.trigger { times = (now, rule.next(after: now)) }
  }

  /// The query reads the tables as they are after the statement that brought the event.
  var dependsOnStatements: Bool { true }
  var needsOnlyRows: Bool {
    if case .period = plan.trigger { return false }
    if case .maxDelay = plan.options.windows.trigger { return false }
    return plan.query?.readsOnly(plan.source.database) != false
  }

  var rereadSource: StreamSource? { plan.source }
  var byteCount: Int { windows?.byteCount ?? groups.reduce(0) { $0 + ($1.nested?.byteCount ?? 0) } }

  var reach: Int64 { plan.trigger.windows?.program.rule.reach ?? 0 }

  func reads(_ column: Int) -> Bool { plan.namedColumns.contains(column) }

  func emptied(now: Int64) -> any StreamCore {
    plan.source.ledger.removeAll()
    return EventStreamCore(plan, now: now)
  }

  func eraseUnusedValues() {
    for layer in plan.layers { layer.windows.program.pool.requireCollection() }
    windows?.eraseUnusedValues()
  }

  func evictClosedWindows() {
    for pool in plan.layers.map(\.windows.program.pool) {
      pool.removeUnused { keep in for group in groups { group.nested?.forEachWord(of: pool, keep) } }
    }
    guard let windows else { return }
    windows.evictClosedWindows()
    for (number, horizon) in windows.horizons {
      // A delete may open the last evicted window again.
      let last: Int64? = windows.states[number].opened.last(before: horizon.firstTick)
      let end: Int64 = windows.book.removalsMoveStarts ? last ?? .min : horizon.firstTick
      _ = windows.states[number].opened.replace(after: .min, before: end, with: [])
    }
  }

  // MARK: Groups

  private static func hash(_ key: [Scalar]) -> UInt64 {
    key.reduce(0) { hash, value in
      KeyHash.mix(hash ^ (value.letters?.withBytes(KeyHash.hash) ?? UInt64(truncatingIfNeeded: value.hashValue)))
    }
  }

  func number(of key: [Scalar]) -> Int? { numbers.number(Self.hash(key), where: { groups[$0].key == key }) }

  func group(_ key: [Scalar]) -> Int {
    defer { windows?.extendPartitions(to: groups.count) }
    return findOrAddGroup(key)
  }

  /// The caller gives new groups their partitions in `windows`.
  private func findOrAddGroup(_ key: [Scalar]) -> Int {
    let hash = Self.hash(key)
    if let known = numbers.number(hash, where: { groups[$0].key == key }) { return known }
    numbers.insert(groups.count, hash)
    let group = Group(key)
    if !plan.layers.isEmpty { group.nested = NestedWindows(plan, key: key) }
    groups.append(group)
    if plan.createsChildren { childlessGroups.append(group) }
    return groups.count - 1
  }

  /// Removes a group with its state. The last group gets its number.
  func removeGroup(_ number: Int) {
    let (group, last) = (groups[number], groups.count - 1)
    if let windows, windows.gaps != nil, let latest = windows.selecting(number, { windows.latest }),
      plan.source.ledger.expiry > .min, !plan.options.dropsOutput
    {
      let number = StreamTarget.groupNumber(group.key)
      removedTicks[number] = max(latest, removedTicks[number] ?? .min)
      if removedTicks.count > RemovedPartitions.countMax {
        removedTicks = [Self.everyGroup: removedTicks.values.reduce(latest, max)]
      }
    }
    for table in Array(group.tables) + groups[last].tables { numbersOfTables[table] = -1 }
    groups[last].tables = ShortList()
    numbers.remove(number, Self.hash(group.key))
    if number < last {
      numbers.remove(last, Self.hash(groups[last].key))
      numbers.insert(number, Self.hash(groups[last].key))
      groups[number] = groups[last]
    }
    groups.removeLast()
    windows?.removePartition(number)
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

  /// Runs a step on the windows of a partition.
  /// - Returns: nil for the clock and for nested windows.
  @discardableResult
  func withWindows<Result>(of number: Int, _ step: (WindowStreamCore) throws -> Result) rethrows -> Result? {
    guard let windows else { return nil }
    return try windows.selecting(number) { try step(windows) }
  }

  // MARK: Rows

  /// Takes in the stored rows. The last intervals are computed although no later row has closed them.
  func takeHistory(_ rows: SeriesSource.Rows, now: Int64) throws {
    isHistory = true
    defer { isHistory = false }
    try takeStored(rows, now: now)
    guard !plan.legacy.withholdsLastHistoryInterval, let rule = plan.trigger.windows?.program.rule,
      rule.isInterval || rule.isState && windows != nil
    else { return }
    for (number, group) in groups.enumerated() {
      let closings =
        try withWindows(of: number) { EventFinder($0, rules).earlyClosings() } ?? group.nested?.earlyClosings()
      if plan.options.countsDeleted, rule.isInterval {
        withWindows(of: number) { EventFinder($0, rules).noteEarlyResults() }
      }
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
  func addPartitions(now: Int64) throws { for key in try plan.partitions() { _ = group(key) } }

  /// Some rows with their partitions, which are made where they are new.
  func partitioned(_ rows: SeriesSource.Rows, _ now: Int64) throws -> TriggerRows {
    guard !plan.keys.isEmpty else {
      return TriggerRows(rows, partitions: [Int32](repeating: Int32(group([])), count: rows.count))
    }
    let columns = try plan.keyColumns(rows, now: now)
    // A table keeps its name, but it may get other tags.
    let tags = plan.keys.indices.filter { plan.keys[$0].column != SeriesSource.tableName }
    let tableCount = Int(rows.tables.max() ?? 0) + 1
    numbersOfTables += repeatElement(-1, count: max(0, tableCount - numbersOfTables.count))
    var partitions: [Int32] = rows.tables.map { [numbersOfTables] in numbersOfTables[Int($0)] }
    for row in partitions.indices where partitions[row] < 0 || !tags.isEmpty {
      let table = Int(rows.tables[row])
      let known = Int(numbersOfTables[table])
      if known < 0 || tags.contains(where: { groups[known].key[$0] != Scalar(columns[$0], at: row) }) {
        let number = findOrAddGroup(plan.key(columns, at: row))
        numbersOfTables[table] = Int32(number)
        groups[number].tables.append(table)
      }
      partitions[row] = numbersOfTables[table]
    }
    windows?.extendPartitions(to: groups.count)
    return TriggerRows(rows, partitions: partitions)
  }

  // MARK: Events

  private func handle(_ occasions: [StreamOccasion], _ number: Int, _ now: Int64, due: Int64? = nil) throws {
    for occasion in occasions { try handle(occasion, number, now, due: due) }
  }

  /// Lets the query run for an event, or only notifies.
  /// - Parameter due: the time of the `max_delay` timer that has caused the event.
  func handle(_ occasion: StreamOccasion, _ number: Int, _ now: Int64, due: Int64? = nil) throws {
    let ledger = plan.source.ledger
    guard occasion.start >= ledger.firstStart else { return }
    // An empty interval of a new table must not replace the final result of a dropped one.
    let isEmpty = occasion.event == .close && occasion.rowCount == 0
    if isEmpty, occasion.start < ledger.expiry, !removedTicks.isEmpty {
      let own = removedTicks[StreamTarget.groupNumber(groups[number].key)]
      if occasion.start <= max(own ?? .min, removedTicks[Self.everyGroup] ?? .min) { return }
    }
    if occasion.event == .open ? rules.computesOpenings : rules.computesClosings {
      try run(occasion, number, now, due: due)
    } else if hasComputedOutput, !isReplaying, !pending.isEmpty {
      // Notices keep the order of their events.
      let event = StreamOccurrence(occasion: occasion, number: number, key: groups[number].key, now: now)
      event.isComputed = false
      pending.append(event)
    } else {
      try notify(occasion, groups[number].key, nil, now)
    }
  }

  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws {
    if case .period = plan.trigger { throw KernelError.unsupported("a period is not computed again") }
    for (number, group) in groups.enumerated() {
      let occasions = try withWindows(of: number) { windows in
        try windows.recalculate(times, now: now)
        return try EventFinder(windows, rules).takeOccasions(isRecalculation: true)
      }
      try handle(try occasions ?? group.nested?.recalculate(times, now: now) ?? [], number, now)
    }
    try finishStep()
  }

  var unfilledGap: Int64? { windows?.unfilledGap }

  // MARK: The clock

  var wakeTime: Int64 {
    guard case .maxDelay = plan.options.windows.trigger else { return times.next }
    if let windows { return windows.firstWakeTime() }
    return groups.reduce(times.next) { min($0, $1.nested?.wakeTime ?? .max) }
  }

  /// Events that passed while nobody looked are made up for, but not more than this.
  private static let passedMax = 100_000

  func wake(now: Int64) throws {
    for number in groups.indices {
      while let due = windows?.states[number].agenda?.clockRule.wakeTime, due <= now, due < .max {
        let occasions = try withWindows(of: number) { windows in
          try windows.wake(now: due)
          return try EventFinder(windows, rules).takeOccasions()
        }
        try handle(occasions ?? [], number, now, due: due)
      }
    }
    for (number, group) in groups.enumerated() {
      guard let nested = group.nested, case let due = nested.wakeTime, due <= now else { continue }
      try handle(try nested.wake(now: now), number, now, due: due)
    }
    guard case .period(let rule) = plan.trigger else { return try finishStep() }
    var passed = 0
    while times.next <= now, passed < EventStreamCore.passedMax {
      passed += 1
      let (time, next) = (times.next, rule.next(after: times.next))
      for key in try plan.partitions() {
        let number = group(key)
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

  func skipGaps(_ skips: Bool) { windows?.skipGaps(skips) }

  /// So many events wait for each other at most. Their keys and rows then stay in the processor's cache.
  private static let pendingMax = 1 << 11

  private func run(_ occasion: StreamOccasion, _ number: Int, _ now: Int64, due: Int64? = nil) throws {
    try Interruption.check()
    let group = groups[number]
    guard plan.query != nil else {
      hasComputedOutput = true
      return try notify(occasion, group.key, nil, now)
    }
    let event = StreamOccurrence(occasion: occasion, number: number, key: group.key, rows: group.rows, now: now)
    if let due, occasion.start < plan.source.ledger.expiry { event.expiry = plan.source.expiry(now: due) }
    pending.append(event)
    guard !isReplaying else { return }
    hasComputedOutput = true
    if way == nil { way = try BatchedEventQuery.way(of: plan) }
    if case .together? = way, pending.count < Self.pendingMax { return }
    try runPending()
  }

  /// Runs the query for the events of a step, while the tables are as they were after its statement.
  func finishStep() throws { if hasComputedOutput, !isReplaying { try runPending() } }

  private func runPending() throws {
    guard !pending.isEmpty else { return }
    var events = pending[...]
    pending = []
    hasComputedOutput = true
    if let windows {
      let now = plan.clock.precision.ticks(ofNanoseconds: events[0].now)
      func keys(_ key: [Scalar], _ ticks: ClosedRange<Int64>) throws -> [RowLedger.Key] {
        try number(of: key).map { try windows.rowKeys(in: $0, ticks, now: now) } ?? []
      }
      plan.source.countedRows = (windows.query.encoder, keys)
    }
    let ledger: RowLedger = plan.source.ledger
    let expiry: Int64 = ledger.expiry
    defer {
      plan.source.countedRows = nil
      ledger.expiry = expiry
    }
    if way == nil { way = try BatchedEventQuery.way(of: plan) }
    if case .together(let query)? = way {
      while let first = events.first {
        let together = events.prefix(Self.pendingMax).prefix { $0.now == first.now && $0.expiry == first.expiry }
        ledger.expiry = min(expiry, first.expiry)
        try run(together, query)
        events = events.dropFirst(together.count)
      }
    }
    for event in events {
      ledger.expiry = min(expiry, event.expiry)
      try run(event)
    }
  }

  private func run(_ events: ArraySlice<StreamOccurrence>, _ query: BatchedEventQuery) throws {
    var (reader, rest) = (EventRowReader(events, plan, columns: query.used, scanEventsMax: scanEventsMax), events)
    defer { scanEventsMax = reader.scanEventsMax }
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
    if let query = plan.query, event.isComputed {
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
        failure = cause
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
    waiting.parts.append(
      StreamTarget.Part(partition: event.number, key: event.key, rows: rows, placement: .replacingKey))
  }

  private func notify(_ occasion: StreamOccasion, _ key: [Scalar], _ result: SeriesResult?, _ now: Int64) throws {
    guard !isHistory || plan.notice?.tellsHistory == true else { return }
    try messages.add(occasion, key, result, of: plan, isNew: !isReplaying, now: now)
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
