import WeirLog
import WeirTables

/// The windows of one partition of `window (a as x, b as y, c)`: each window of a layer is divided by the next layer,
/// and those of the last layer are the events.
///
/// The layers get the stored rows in the order of their time, up to the watermark. Only the open window of each layer
/// is in memory. After a late row or a restart the layers get the rows again.
final class NestedWindows {
  private let plan: EventPlan
  var key: [Scalar]
  /// Nil until the layers have got rows in this process.
  private var root: LayerWindows?
  /// The time of the earliest row that the stream was given.
  private var firstTick = Int64.max
  /// The time of the first row of the last outermost window.
  private var resumeTick = Int64.max
  /// The layers have got all rows up to this time.
  private var limit = Int64.min
  /// The first `max_delay` timer of layers that have left memory, in nanoseconds since 1970.
  private var carriedWakeTime = Int64.max

  init(_ plan: EventPlan, key: [Scalar]) {
    self.plan = plan
    self.key = key
  }

  var byteCount: Int { root?.byteCount ?? 0 }
  var wakeTime: Int64 { min(root?.wakeTime ?? .max, carriedWakeTime) }

  /// No row of an open window is earlier.
  var firstOpenTick: Int64 { min(resumeTick, limit + 1) }

  /// The times before a tick whose rows the layers may get again.
  func neededTicks(before end: Int64) -> [ClosedRange<Int64>] {
    let first = max(firstTick, firstOpenTick)
    return first < end ? [first...end - 1] : []
  }

  /// Visits the words of the layers that may be numbers of a pool.
  func forEachWord(of pool: TextPool, _ body: (Word, ValueForm) -> Void) {
    var next = root
    while let layer = next {
      if layer.core.query.program.pool === pool { layer.core.forEachWord(body) }
      next = layer.inner
    }
  }

  /// Makes the layers get the rows of the last outermost window again, because the table has others now.
  func forgetLayers() { (carriedWakeTime, root) = (wakeTime, nil) }

  /// Keeps rows from ever entering the layers. One that is there cannot keep its old values, and counts with the new.
  func ignore(_ input: StreamInput, now: Int64) throws {
    let known: SeriesSource.Rows? = try input.replaced.map { resumeTick == .max ? $0 : try plan.counted($0, now: now) }
    let replaced = Set(known?.ledgerKeys(nil) ?? [])
    plan.source.ledger.mark(input.inserted.ledgerKeys(nil).filter { !replaced.contains($0) })
    // Before the first window, any row may begin one with its new values.
    let first = resumeTick == .max ? firstTick : resumeTick
    if replaced.contains(where: { $0.time >= first && $0.time <= limit }) { forgetLayers() }
  }

  /// - Parameter now: nanoseconds since 1970, as in all methods.
  func take(_ input: StreamInput, now: Int64) throws -> [StreamOccasion] {
    let (options, ledger) = (plan.options, plan.source.ledger)
    let firstLive = min(input.expiry, firstOpenTick)
    let firstCounted = options.windows.ignoresExpired ? limit + 1 : firstLive
    var inserted = input.inserted.ticks
    if input.inserted.earliestTick < firstCounted {
      try ignore(try input.selecting { try $0.selecting { time, _ in time < firstCounted } }, now: now)
      inserted.removeAll { $0 < firstCounted }
    }
    // The query also reads ignored rows, until they expire.
    let firstRead: Int64 = options.countsDeleted ? max(input.expiry, firstTick) : .max
    var deleted = (input.deleted?.ledgerKeys(nil) ?? [])
      .filter { $0.time >= (ledger.hasOwnMark($0) ? firstRead : firstLive) }.map(\.time)
    if !options.countsDeleted {
      if deleted.contains(where: { $0 >= resumeTick && $0 <= limit }) { forgetLayers() }
      deleted = []
    }
    let late = (inserted + deleted).filter { $0 <= limit }
    firstTick = min(firstTick, inserted.min() ?? .max)
    let reached = inserted.max()?.clampedDifference(options.windows.watermark) ?? limit
    let changed = late.min().map { $0...(late.max() ?? $0) }
    return try advance(to: max(limit, reached), repeating: changed, now: now)
  }

  func recalculate(_ times: ClosedRange<Int64>, now: Int64) throws -> [StreamOccasion] {
    // The first row of the range has also closed windows that end before it.
    try advance(to: limit, repeating: times, settledStart: resumeTick, now: now).filter { occasion in
      max(occasion.end, occasion.event == .open ? occasion.bounds?.upperBound ?? .max : .min) >= times.lowerBound
    }
  }

  /// The events whose `max_delay` has passed.
  func wake(now: Int64) throws -> [StreamOccasion] {
    var due = now
    if carriedWakeTime <= now, case .maxDelay(let delay) = plan.options.windows.trigger {
      carriedWakeTime = .max
      if root == nil, plan.source.isAttached { _ = try advance(to: limit, repeating: nil, now: now) }
      // Rebuilding the layers has started the timers again.
      due = now.clampedSum(delay)
    }
    return try root?.visitLeaf(at: limit) { leaf in
      try leaf.core.wake(now: due)
      return try leaf.events.takeOccasions()
    } ?? []
  }

  func earlyClosings() throws -> [StreamOccasion] {
    try root?.visitLeaf(at: limit) { $0.events.earlyClosings() } ?? []
  }

  /// Gives the layers the rows up to a new limit.
  /// - Parameters:
  ///   - changed: the times of rows whose windows are events again.
  ///   - settledStart: an outermost window is known to begin at this tick, whichever earlier rows have expired.
  private func advance(
    to newLimit: Int64, repeating changed: ClosedRange<Int64>?, settledStart: Int64? = nil, now: Int64
  ) throws -> [StreamOccasion] {
    let known = limit
    var first = max(firstTick, known + 1)
    var changed = changed
    let ledger = plan.source.ledger
    // Whether the first outermost window may lack its first rows.
    var beginsWithin = false
    if firstTick < ledger.expiry, resumeTick != .max, let times = changed, times.lowerBound <= resumeTick {
      // Where the earlier outermost windows begin has expired.
      if resumeTick <= ledger.expiry || plan.layers[0].windows.program.rule.isCount {
        first = resumeTick
        changed = times.upperBound < resumeTick ? nil : resumeTick...times.upperBound
      } else {
        first = ledger.expiry
        beginsWithin = !plan.layers[0].windows.program.rule.isInterval
      }
      root = nil
    } else if root == nil || changed != nil {
      first = resumeTick < changed?.lowerBound ?? .max ? resumeTick : max(firstTick, min(ledger.expiry, firstOpenTick))
      root = nil
    }
    limit = newLimit
    guard first <= limit else { return [] }
    let layers = root ?? LayerWindows(plan, level: 0, firstTick: first, now: now)
    root = layers
    guard let rows = try rows(in: first...limit, now: now) else { return [] }
    let ticks = rows.ticks
    var found: [StreamOccasion] = []
    // A change may move the start of the next outermost window, and of all later ones where they count rows.
    var (laterWindows, windowCount) = (0, 0)
    // The events of an incomplete outermost window are known from this start on.
    var firstKnownStart = Int64.max
    var lastRepeatedStart = Int64.min
    let movesAll = layers.core.query.program.rule.isCount
    for (tick, places) in Dictionary(grouping: ticks.indices, by: { ticks[$0] }).sorted(by: { $0.key < $1.key }) {
      try Interruption.check()
      if windowCount == 0, tick == settledStart { beginsWithin = false }
      var peers = rows
      try peers.keep(places)
      var occasions = try layers.take(peers, at: tick, now: now)
      for index in occasions.indices { occasions[index].causeTick = tick.clampedSum(plan.options.windows.watermark) }
      if tick > known {
        found += occasions
      } else if tick >= changed?.lowerBound ?? .max, laterWindows < 2 || movesAll {
        // The second outermost window is complete, also in the step that ends the first.
        if windowCount == 1, layers.inner?.firstTick == tick { firstKnownStart = min(firstKnownStart, tick) }
        let firstStart = beginsWithin && windowCount < 2 ? firstKnownStart : ledger.expiry
        // The windows that open where the repetition ends would not close again, and so lose their results.
        let isLast = !movesAll && laterWindows == 1 && layers.inner?.firstTick == tick
        for occasion in occasions where occasion.start >= firstStart {
          if isLast, occasion.event == .open, occasion.start > lastRepeatedStart { continue }
          lastRepeatedStart = max(lastRepeatedStart, occasion.start)
          found.append(occasion)
        }
      } else {
        // An inner interval may span several outer windows, and the last of them gives its result.
        found += occasions.filter { $0.start >= ledger.expiry && $0.start <= lastRepeatedStart }
      }
      guard layers.inner?.firstTick == tick else { continue }
      if beginsWithin, windowCount == 0, !dependsOnOuterStart { firstKnownStart = tick }
      windowCount += 1
      resumeTick = tick
      if tick > changed?.upperBound ?? .max { laterWindows += 1 }
    }
    // Rows from before the stream may have entered the open window, and must return when it is read again.
    ledger.markCounted(rows, from: resumeTick)
    return found
  }

  /// Whether an event may depend on the rows that its outermost window has before it.
  private var dependsOnOuterStart: Bool {
    plan.notice != nil || plan.readsPrevious || plan.outerLayers.contains { plan.query?.names($0.name) == true }
      || plan.layers.dropFirst().contains { !$0.windows.program.rule.isInterval }
  }

  /// The rows that count in a range of ticks after the present step. The table may have those of later steps already.
  private func rows(in times: ClosedRange<Int64>, now: Int64) throws -> SeriesSource.Rows? {
    let source = plan.source
    let batches = try source.afterPresentStep { try plan.rowsBeforePendingSteps(key, times) }
    guard let rows = try SeriesSource.Rows.joined(batches) else { return nil }
    return try plan.counted(try source.withoutHidden(rows, in: [(key, times)]), now: now).selecting {
      !source.ledger.hasOwnMark(RowLedger.Key(time: $0, table: $1))
    }
  }

  func save(_ encoder: inout ByteEncoder) { for tick in [firstTick, resumeTick, limit] { encoder.add(tick) } }

  func restore(_ decoder: inout ByteDecoder) throws {
    firstTick = try decoder.number()
    resumeTick = try decoder.number()
    limit = try decoder.number()
  }

  /// Saves the state that format 6 has added.
  func saveHistory(_ encoder: inout ByteEncoder) {
    if case .maxDelay = plan.options.windows.trigger { encoder.add(wakeTime) }
  }

  func restoreHistory(_ decoder: inout ByteDecoder) throws {
    if case .maxDelay = plan.options.windows.trigger { carriedWakeTime = try decoder.number() }
  }
}

/// The windows of one layer within one window of the layer around it.
private final class LayerWindows {
  private let plan: EventPlan
  /// The index in `plan.outerLayers`; their count for the last layer.
  private let level: Int
  /// The time of the first row.
  let firstTick: Int64
  private let rules: EventRules
  private(set) var core: WindowStreamCore
  /// The next layer within `window`; nil when that has ended.
  private(set) var inner: LayerWindows?
  /// The last window of an outer layer, with the number of its rows so far.
  private var window = SeriesWindow(start: .min, end: .min)

  init(_ plan: EventPlan, level: Int, firstTick: Int64, now: Int64) {
    self.plan = plan
    self.level = level
    self.firstTick = firstTick
    rules = EventRules(plan)
    core = plan.makeLayer(level, now: now)
  }

  var events: EventFinder { EventFinder(core, rules) }
  private var isLeaf: Bool { level == plan.outerLayers.count }
  var byteCount: Int { core.byteCount + (inner?.byteCount ?? 0) }
  var wakeTime: Int64 { isLeaf ? core.wakeTime : inner?.wakeTime ?? .max }

  /// Takes the rows of one timestamp, which is after those of all earlier rows.
  func take(_ rows: SeriesSource.Rows, at tick: Int64, now: Int64) throws -> [StreamOccasion] {
    let input = StreamInput(deleted: nil, replaced: nil, inserted: rows, stored: rows)
    try core.apply(input, now: now)
    if isLeaf { return try visitLeaf(at: tick) { try $0.events.takeOccasions() } }
    guard let last = events.lastWindow else { return [] }
    let program = core.query.program
    let holdsRows = program.lastTick(of: last) >= tick
    var found: [StreamOccasion] = []
    if last.start != window.start || (program.rule.isInterval && !holdsRows) {
      found = try endWindow(through: tick - 1, now: now)
    }
    guard holdsRows else { return found }
    if last.start != window.start {
      // Earlier windows have no influence on this one, so they leave memory.
      core = plan.makeLayer(level, now: now)
      try core.apply(input, now: now)
      inner = LayerWindows(plan, level: level + 1, firstTick: tick, now: now)
      window.rowCount = 0
    }
    window = SeriesWindow(start: last.start, end: last.end, rowCount: window.rowCount + rows.count)
    found += enclosed(try inner?.take(rows, at: tick, now: now) ?? [])
    if program.isClosed(last, isLast: true, tick) { found += try endWindow(through: tick, now: now) }
    return found
  }

  /// Ends the last window, because no more rows up to a tick come.
  private func endWindow(through tick: Int64, now: Int64) throws -> [StreamOccasion] {
    if isLeaf {
      return try visitLeaf(at: tick) { _ in
        core.latest = tick
        if events.lastWindow != nil { core.book.endWindows(before: tick + 1, in: 0) }
        let closed = try events.takeOccasions()
        return plan.options.flushesInner ? closed + events.earlyClosings(endsAll: true) : closed
      }
    }
    defer { inner = nil }
    let program = core.query.program
    if program.rule.isState { window = SeriesWindow(start: window.start, end: tick, rowCount: window.rowCount) }
    return enclosed(try inner?.endWindow(through: min(tick, program.lastTick(of: window)), now: now) ?? [])
  }

  /// Gets events from the last layer, and limits their rows to those that it has got.
  func visitLeaf(at tick: Int64, _ body: (LayerWindows) throws -> [StreamOccasion]) throws -> [StreamOccasion] {
    guard isLeaf else { return enclosed(try inner?.visitLeaf(at: tick, body) ?? []) }
    defer { core.drafted.removeAll(keepingCapacity: true) }
    return try body(self).map { occasion in
      var occasion = occasion
      occasion.bounds = (occasion.bounds ?? firstTick...tick).clamped(to: firstTick...tick)
      return occasion
    }
  }

  /// Adds the window of this layer to events of the next.
  private func enclosed(_ occasions: [StreamOccasion]) -> [StreamOccasion] {
    occasions.map { occasion in
      var occasion = occasion
      occasion.outerWindows.insert(window, at: 0)
      return occasion
    }
  }
}
