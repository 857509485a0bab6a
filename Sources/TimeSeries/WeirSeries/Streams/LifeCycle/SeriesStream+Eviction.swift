import WeirHost
import WeirTables

// The steps by which rows leave the memory of a stream or its table, and return.
extension SeriesStream {
  var evictedBefore: Int64? {
    get { (core as? WindowStreamCore)?.evictedBefore }
    set { (core as? WindowStreamCore)?.evictedBefore = newValue }
  }

  /// Lets closed windows leave memory, where the table can give them again.
  func evictClosedWindows() { evictClosedWindows(erases: false) }

  /// - Parameter erases: whether the stream also forgets all values that it no longer needs.
  func evictClosedWindows(erases: Bool) {
    // The core forgets a dropped table only at its next step.
    if erases, backlog.allSatisfy({ !$0.mayBeLong }) { catchUp() }
    guard !isHeld, !isDirty, backlog.isEmpty, source.isAttached else { return }
    do { if try core.removeUnusedPartitions(erases: erases) { target.forgetChildren() } } catch { fail(error) }
    if erases { core.eraseUnusedValues() }
    core.evictClosedWindows()
    // Reading rows back would call script code again, also during replay.
    if !bindings.callsScripts { core.windows?.foldWindows() }
  }

  /// Prepares the stream for a flush that removes the rows before a tick.
  /// - Parameter retained: gets the earlier rows that the stream still needs.
  func expireRows(before tick: Int64, retaining retained: inout RetainedTimes, now: Int64) {
    let precision = source.source.precision
    if suspension != nil, rebuildsFromExpiredRows(before: tick) { retained.add(.min...tick, of: nil, precision) }
    guard suspension == nil, !isHeld || core.windows?.hasFolds == true else { return }
    // The steps that wait for the end of a pause or a hold may need any row.
    guard !isHeld, !isPaused || worksWhilePaused else { return retained.add(.min...tick, of: nil, precision) }
    var tick: Int64 = tick
    if case .maxDelay = options.trigger, core is EventStreamCore, core.wakeTime <= now {
      // The query of a timer that is overdue needs the rows of its own time.
      let first: Int64 = max(0, expiry(now: core.wakeTime))
      if first < tick { retained.add(first...tick, of: nil, precision) }
      tick = min(tick, first)
    }
    source.expiredBefore = max(source.expiredBefore, tick)
    var superseded = RetainedTimes()
    do {
      // The core may read evicted rows back, so many of them expire in several steps.
      let evicted: Range<Int64> = core.windows?.ticksBeforeHorizons ?? 0..<Int64.max
      let last: Int64 = min(tick, evicted.upperBound) - 1
      var batches = TimeBatches(source, from: evicted.lowerBound, through: last, rowsMax: 1 << 20)
      while let ticks = try batches.nextTicks(), ticks.upperBound < last {
        try core.expireRows(before: ticks.upperBound + 1, retaining: &superseded, now: now)
      }
      try core.expireRows(before: tick, retaining: &retained, now: now)
    } catch { return handle(IncompleteState(cause: error), now: now) }
    core.rereadSource?.ledger.removeMarks { [retained] key in
      key.time < tick && precision.stored(key.time) < retained.ranges(of: Int(key.table)).first?.lowerBound ?? .max
    }
  }

  /// Reads folded rows back, before a statement after which the table may not return them as they were counted.
  /// - Parameter tables: states of tables, whose partitions of a trigger are meant; nil for all partitions.
  func unfoldWindows(around tables: [TableState]? = nil, now: Int64) {
    guard let windows = core.windows, suspension == nil, windows.hasFolds else { return }
    let tick = windows.clock.precision.ticks(ofNanoseconds: now)
    windows.source.pendingSteps = backlog[...]
    defer { windows.source.pendingSteps = [] }
    func unfold() throws { try windows.unfold(Array(windows.partitions), now: tick) }
    do {
      try StreamWatch(obeysStatement: !isReplaying).run {
        guard let tables, let events = core as? EventStreamCore else { return try windows.forEachTimeline(unfold) }
        let keys = try events.plan.keys(of: tables)
        guard !events.plan.isPartedByTable, keys.first != keys.last else { return }
        for number in keys.compactMap(events.number(of:)) { try windows.selecting(number, unfold) }
      }
    } catch { handle(error, now: now) }
  }
}
