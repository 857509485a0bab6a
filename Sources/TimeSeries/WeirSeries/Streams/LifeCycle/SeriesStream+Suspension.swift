import WeirHost
import WeirLog
import WeirRuntime
import WeirTables

/// An error after which the state of a stream lacks rows, whatever the kind of its cause.
struct IncompleteState: Error {
  let cause: any Error

  /// Runs some work that reads the table for changes that the stream cannot find again.
  static func reading<Result>(_ work: () throws -> Result) throws -> Result {
    do { return try work() } catch {
      let isOfTable: Bool = !(error is IncompleteState) && ScriptError(error, at: .none).kind == .io
      throw isOfTable ? IncompleteState(cause: error) : error
    }
  }

  /// Runs some work, and returns an error that leaves the rest of a step able to go on.
  /// - Throws: the errors that suspend the stream.
  static func isolating(_ work: () throws -> Void) throws -> (any Error)? {
    do { try work() } catch {
      let kind = ScriptError(error, at: .none).kind
      if error is IncompleteState || kind == .memory || kind == .interrupted || error.isShortage { throw error }
      return error
    }
    return nil
  }
}

// A stream whose work was stopped, or found no memory, is suspended: it drops its state, and notes only the earliest
// timestamp of further input. `resume stream` rebuilds the state from the table (`SeriesSite+Resuming`). Users see such
// a stream as held. After a shortage it also resumes by itself (`SeriesSite+Shortages`).
extension SeriesStream {
  /// Why the stream waits for `resume stream`; nil if it does not.
  var holdReason: String? {
    if awaitsResume { return failure ?? SeriesStream.recoveryHoldReason }
    if let functionWait { return functionWait.reason }
    return suspension.map { "\($0); the stream waits for `resume stream` or `drop stream`" }
  }

  /// Ends the reason of a suspension in a shortage. Journals store it with the reason, so its text must not change.
  static let shortageMark: String = " (Weir tries again)"

  var awaitsResources: Bool { suspension?.hasSuffix(Self.shortageMark) == true }

  /// Takes in a change of the source.
  /// - Parameter now: nanoseconds since 1970.
  /// - Parameter isMove: see `StreamInput.isMove`.
  func receive(_ change: StreamChange, isMove: Bool = false, now: Int64) {
    guard var input = input(of: change, sharing: nil, now: now) else { return }
    input.isMove = isMove
    take(aligned: input, now: now)
  }

  /// The rows of a change of the source.
  /// - Returns: nil for a suspended stream, which notes only their timestamps.
  func input(of change: StreamChange, sharing shared: SharedRows?, now: Int64) -> StreamInput? {
    if suspension == nil {
      do { return try source.input(of: change, asWritten: takesWrittenValues, sharing: shared) } catch {
        handle(IncompleteState(cause: error), now: now)
      }
    }
    let tick = source.earliestTick(of: change)
    let removesRows = !change.deleted.isEmpty || !change.replaced.isEmpty
    unwrittenFrom = min(unwrittenFrom, removesRows ? firstIntervalStart(over: tick) : tick)
    return nil
  }

  /// The start of the earliest `interval` window over a tick; else the tick. Such a window may lose all its rows from
  /// that tick on, and its output then has to go although it has an earlier time.
  func firstIntervalStart(over tick: Int64) -> Int64 {
    guard tick > 0, tick != .max, let core = core as? WindowStreamCore else { return tick }
    return core.book.widened(tick...tick).lowerBound
  }

  /// Suspends the stream after an error that leaves its state incomplete. Other errors only set its message.
  func handle(_ error: any Error, now: Int64) {
    let cause = ScriptError((error as? IncompleteState)?.cause ?? error, at: .none)
    if suspendIfFunctionIsMissing(cause, now: now) { return }
    let wouldCut: Bool = cause.cause == .refused(Warning.cutString.rawValue)
    guard error is IncompleteState || wouldCut || cause.isShortage || [.memory, .interrupted].contains(cause.kind)
    else {
      return fail(error)
    }
    let stopped = "its work went on after the statement had exceeded its time limit or was interrupted"
    let reason: String = cause.isShortage ? cause.text + Self.shortageMark : cause.text
    suspend(because: cause.kind == .interrupted ? stopped : reason, now: now)
    freeBytesAtSuspension = isRebuilding && Shortage.of(cause) == .memory ? MemoryPressure.freeBytes : nil
  }

  func suspend(because reason: String, now: Int64) {
    for step in backlog { unwrittenFrom = min(unwrittenFrom, step.earliestTick) }
    // A rebuild removes no rows, and has to go on where it was stopped.
    if !isRebuilding { unwrittenFrom = firstIntervalStart(over: unwrittenFrom) }
    if !isRebuilding, suspension == nil { noteOpenTicks() }
    suspension = reason
    isSuspensionNew = true
    core = core.emptied(now: now)
    pause?.state = nil
    target.forgetChildren()
    restoreBacklog([])
    needsCheckpoint = false
    BufferPool.giveBackIdle()
  }

  /// Rows between two measurements of the state.
  private static let measuredRowsMin = 1 << 14

  /// - Throws: `.memory` when the state has grown so large that an image of it would not fit.
  func requireRoom(afterTaking rowCount: Int) throws {
    unmeasuredRowCount += rowCount
    // Measuring visits the windows of each partition of a trigger.
    let partitionCount = (core as? EventStreamCore)?.groups.count ?? 0
    guard unmeasuredRowCount >= max(Self.measuredRowsMin, 4 * partitionCount) else { return }
    unmeasuredRowCount = 0
    let bytes = core.byteCount + (core.rereadSource?.ledger.byteCount ?? 0)
    if bytes > min(MemoryLimit.bytes / 16, 64 << 20) { try BufferPool.checkRoom(bytes: bytes) }
  }

  /// Restores a saved state, or suspends the stream where that does not fit.
  /// - Parameter bytesMax: a larger state is not tried.
  /// - Returns: whether the state was restored.
  func restoring(bytes: Int, bytesMax: Int, now: Int64, _ restore: () throws -> Void) throws -> Bool {
    do {
      guard bytes <= bytesMax else {
        throw KernelError.memory("out of memory: its state does not fit beside the tables")
      }
      // The state is decoded into arrays, from which the windows are built.
      try BufferPool.checkRoom(bytes: 2 * bytes)
      try StreamWatch(obeysStatement: false).run(restore)
      return true
    } catch {
      guard ScriptError(error, at: .none).kind == .memory else { throw error }
      handle(error, now: now)
      return false
    }
  }

  // MARK: Saving

  /// Whether the stream has state that `saveLimits` stores.
  var hasLimits: Bool { suspension != nil || core.windows?.states.hasHorizons == true }

  /// Saves the suspension and the horizons, which follow the state of the core.
  func saveLimits(_ encoder: inout ByteEncoder) {
    encoder.add(suspension ?? "")
    encoder.add(unwrittenFrom)
    encoder.add(UInt64(core.windows?.timelines.count ?? 0))
    core.windows?.forEachTimeline { core.windows?.saveHorizons(&encoder) }
  }

  func restoreLimits(_ decoder: inout ByteDecoder) throws {
    let reason = try decoder.text()
    unwrittenFrom = min(unwrittenFrom, try decoder.number())
    if !reason.isEmpty { suspension = reason }
    guard suspension == nil else { return }
    let place = decoder.next
    guard try decoder.count() == core.windows?.timelines.count ?? 0 else {
      throw place.damaged("horizons belong to another stream")
    }
    try core.windows?.forEachTimeline { try core.windows?.restoreHorizons(&decoder) }
  }
}

extension StreamStep {
  /// The earliest timestamp whose output the step can change; `Int64.max` for none.
  var earliestTick: Int64 {
    switch work {
    case .input(let input): input.earliestTick
    case .history(let rows): rows.earliestTick
    case .recalculate(let ticks): ticks.lowerBound
    case .wake, .output, .otherTags, .missingRows, .retag, .drop, .release, .relink, .pause, .tableTicks: .max
    }
  }
}

extension SeriesStream {
  static let recoveryHoldReason =
    "two processes have ended while the streams were recovered, so this one waits for `resume stream` or `drop stream`"
}

extension SeriesStream {
  /// Whether flushes retain the expired rows for the rebuild, because they tell where the later windows begin. That
  /// ends when a missed row expires, so a suspended stream cannot make its table grow without a bound.
  func rebuildsFromExpiredRows(before expiry: Int64) -> Bool {
    core.windows?.book.findsBoundsInRows == true && unwrittenFrom >= expiry
  }

  /// Sets `StreamTarget.openTicks` from a core that is about to be dropped, perhaps in the middle of a step.
  func noteOpenTicks() {
    target.openTicks = [:]
    guard let windows = core.windows else { return }
    let events: EventStreamCore? = core as? EventStreamCore
    let count: Int = events.map { min($0.groups.count, windows.timelines.count) } ?? .max
    var ticks: [Int64?] = windows.book.firstOpenTicks { $0 < count ? windows.threshold(in: $0) : nil }
    if !ticks.isEmpty, backlog.isEmpty, unwrittenFrom != .max {
      for window in windows.unwrittenWindows() where window.partition < ticks.count {
        ticks[window.partition] = ticks[window.partition].map { min($0, window.start) }
      }
    }
    for case (let number, var tick?) in ticks.enumerated() {
      if case let next = windows.book.place(of: tick, in: number), next > 0 {
        tick = windows.query.program.lastTick(of: windows.book.window(next - 1, of: number)) + 1
        if next < windows.book.windowCount(of: number) { tick = min(tick, windows.book.window(next, of: number).start) }
      } else {
        // An evicted event may have ended at the watermark.
        tick = max(tick, windows.states[number].horizon?.firstTick ?? .min)
      }
      target.openTicks[StreamTarget.groupNumber(events?.groups[number].key ?? windows.key(number))] = tick
    }
  }
}
