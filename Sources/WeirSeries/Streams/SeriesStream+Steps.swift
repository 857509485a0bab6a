import WeirLog
import WeirRuntime
import WeirTables

/// One call of a stream's core.
struct StreamStep {
  enum Work {
    case input(StreamInput)
    case history(SeriesSource.Rows)
    case wake
    /// Takes the output from the core and discards it: the journal has it.
    case output
    case recalculate(ClosedRange<Int64>)
    case otherTags, missingRows
  }

  let work: Work
  /// Nanoseconds since 1970.
  let now: Int64

  init(_ work: Work, now: Int64) { (self.work, self.now) = (work, now) }

  /// Whether the step can have been stopped. The journal has the others only after they have ended.
  var mayBeLong: Bool {
    switch work {
    case .input, .wake: true
    case .history, .output, .recalculate, .otherTags, .missingRows: false
    }
  }
}

// Replay of the journal rebuilds the state of a stream from its input. A stream that calls script code must not run
// then, so its steps wait in a backlog until a statement needs it. A checkpoint at the end of the process makes that
// unnecessary.
extension SeriesStream {
  private var isDormant: Bool { isHeld || (isReplaying && bindings.callsScripts) }

  func perform(_ step: StreamStep) { perform([step]) }

  /// Runs steps, or adds them to the backlog. A stream that fails stops neither the statement nor other streams:
  /// `ins_streams` has the message.
  func perform(_ steps: [StreamStep]) {
    for step in steps { unwrittenFrom = min(unwrittenFrom, step.earliestTick) }
    guard suspension == nil else { return }
    guard !isDormant else { return backlog += steps }
    let (all, replayedCount, hadDrops) = (backlog + steps, backlog.count, hasDroppedRows)
    // One row can start any number of events. The next record may suspend the stream for that, so replay waits for it.
    let waits = isReplaying && core is EventStreamCore && steps.last?.mayBeLong == true
    let end = waits ? all.count - 1 : all.count
    backlog = Array(all[end...])
    forgetDroppedTables()
    let pending = queue.isEmpty ? all : all + queuedSteps
    for index in 0..<end where suspension == nil {
      do { try run(pending[index...], isReplayed: isReplaying || index < replayedCount) } catch {
        handle(error, now: all[index].now)
        if suspension != nil { unwrittenFrom = all[index...].reduce(unwrittenFrom) { min($0, $1.earliestTick) } }
      }
    }
    // Steps that have waited may bring rows of tables that were dropped since.
    hasDroppedRows = hadDrops && !all.isEmpty
    forgetDroppedTables()
  }

  /// Runs the steps of the backlog.
  func catchUp() { if !backlog.isEmpty || hasDroppedRows { perform([]) } }

  /// Runs the first of some steps.
  /// - Parameter steps: all steps whose changes the table has and the core lacks.
  func run(_ steps: ArraySlice<StreamStep>, isReplayed: Bool) throws {
    guard let step = steps.first else { return }
    let core = core
    needsCheckpoint = true
    core.rereadSource?.pendingSteps = steps
    if isReplayed { core.postponeQueries(true) }
    defer {
      core.rereadSource?.pendingSteps = []
      if isReplayed { core.postponeQueries(false) }
    }
    try StreamWatch(obeysStatement: !isReplaying).run {
      switch step.work {
      case .input(let input):
        try core.take(input, now: step.now)
        try requireRoom(afterTaking: input.inserted.count)
      case .history(let rows): try core.takeHistory(rows, now: step.now)
      case .wake: if core.wakeTime <= step.now { try core.wake(now: step.now) }
      case .output: try core.discardOutput(now: step.now)
      case .recalculate(let ticks): try core.recalculate(ticks, now: step.now)
      case .otherTags: core.noteOtherTags()
      case .missingRows: core.noteMissingRows()
      }
    }
  }

  /// Removes the rows of dropped children from the core. It waits for the next step, so many drops cost one pass.
  func forgetDroppedTables() {
    guard hasDroppedRows else { return }
    hasDroppedRows = false
    guard let members = source.family?.members else { return }
    core.forgetRows { $0 >= members.count || members[Int($0)] == nil }
  }

  /// When the clock needs the stream, in nanoseconds since 1970; `Int64.max` for never.
  var wakeTime: Int64 {
    if isPaused || isHeld || suspension != nil { return .max }
    // The steps of the backlog may have set a timer.
    if !backlog.isEmpty, case .maxDelay = options.trigger { return .min }
    return core.wakeTime
  }

  /// The state of the core as bytes.
  /// - Precondition: the stream has written its output, and has no backlog.
  func checkpoint() -> [UInt8] {
    var encoder = ByteEncoder()
    core.save(&encoder)
    encoder.add(word: evictedBefore)
    if hasLimits { saveLimits(&encoder) }
    needsCheckpoint = false
    return encoder.bytes
  }

  /// - Parameter unused: a core of the same stream that has had no input.
  func restore(checkpoint bytes: [UInt8], into unused: any StreamCore, bytesMax: Int, now: Int64) throws {
    if suspension != nil { deviations.insert(.rebuilt) }
    suspension = nil
    (core, backlog, needsCheckpoint) = (unused, [], false)
    hasDroppedRows = deviations.contains(.droppedTables)
    _ = try restoring(bytes: bytes.count, bytesMax: bytesMax, now: now) {
      try bytes.withUnsafeBytes { bytes in
        var decoder = ByteDecoder(bytes, at: FilePlace("the state of the stream `\(name)`"))
        try core.restore(&decoder)
        evictedBefore = try decoder.word()
        if !decoder.isAtEnd { try restoreLimits(&decoder) }
      }
    }
  }
}
