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
    /// `otherTags` comes only from images of earlier formats.
    case otherTags, missingRows
    /// A table as it was, and its new tags.
    case retag(TableState, [Scalar])
    case drop([TableState])
    /// Since format 7. See `SeriesStream+LeavingTables`.
    case release([LeavingTable])
    /// See `SeriesStream.relink`.
    case relink(TableState, SeriesSource.Rows)
    /// Saves the core for `resume stream ignore untreated`.
    case pause
    /// Since format 9: see `SeriesStream.renewRowRules`.
    case tableTicks([Word])
  }

  let work: Work
  /// Nanoseconds since 1970.
  let now: Int64

  init(_ work: Work, now: Int64) { (self.work, self.now) = (work, now) }

  /// Whether the step can have been stopped. The journal has the others only after they have ended.
  var mayBeLong: Bool {
    switch work {
    case .input, .wake, .retag: true
    case .history, .output, .recalculate, .otherTags, .missingRows, .drop, .release, .relink, .pause, .tableTicks: false
    }
  }

  var isPause: Bool { if case .pause = work { true } else { false } }

  var isDrop: Bool { if case .drop = work { true } else { false } }
}

// Replay of the journal rebuilds the state of a stream from its input. A stream that calls script code must not run
// then, so its steps wait in a backlog until a statement needs it. A checkpoint at the end of the process makes that
// unnecessary.
extension SeriesStream {
  private var isDormant: Bool {
    isHeld || (isReplaying && bindings.callsScripts) || (isPaused && !worksWhilePaused)
  }

  func perform(_ step: StreamStep) { perform([step]) }

  /// Runs steps, or adds them to the backlog. A stream that fails stops neither the statement nor other streams:
  /// `ins_streams` has the message.
  func perform(_ steps: [StreamStep]) {
    for step in steps { unwrittenFrom = min(unwrittenFrom, step.earliestTick) }
    guard suspension == nil else { return }
    guard !isDormant else { return backlog += steps }
    let (all, replayedCount) = (backlog + steps, backlog.count)
    // One row can start any number of events. The next record may suspend the stream for that, so replay waits for it.
    let waits = isReplaying && core is EventStreamCore && steps.last?.mayBeLong == true
    let end = waits ? all.count - 1 : all.count
    backlog = Array(all[end...])
    for index in 0..<end where suspension == nil {
      do { try run(all[index...], isReplayed: isReplaying || index < replayedCount) } catch {
        handle(error, now: all[index].now)
        if suspension != nil { unwrittenFrom = all[index...].reduce(unwrittenFrom) { min($0, $1.earliestTick) } }
      }
    }
  }

  /// Runs the steps of the backlog.
  func catchUp() { if !backlog.isEmpty { perform([]) } }

  /// Runs the first of some steps.
  /// - Parameter steps: all steps whose changes the table has and the core lacks.
  func run(_ steps: ArraySlice<StreamStep>, isReplayed: Bool) throws {
    guard let step = steps.first else { return }
    let core = core
    needsCheckpoint = true
    if !releasedPartitions.isEmpty { releasedPartitions = [] }
    let reader = core.rereadSource ?? (core as? RowStreamCore)?.source
    reader?.pendingSteps = steps
    let expiry = expiry(now: step.now)
    core.rereadSource?.ledger.expiry = expiry
    if isReplayed { core.postponeQueries(true) }
    defer {
      reader?.pendingSteps = []
      if isReplayed { core.postponeQueries(false) }
    }
    try StreamWatch(obeysStatement: !isReplaying).run(for: target) {
      switch step.work {
      case .input(var input):
        input.expiry = expiry
        try core.take(input, now: step.now)
        try requireRoom(afterTaking: input.inserted.count)
      case .history(let rows): try core.takeHistory(rows, now: step.now)
      case .wake:
        // A core that was restored from a checkpoint has a source of its own.
        core.rereadSource?.expiredBefore = source.expiredBefore
        if core.wakeTime <= step.now { try core.wake(now: step.now) }
      case .output:
        try core.discardOutput(now: step.now)
        core.windows?.drafted = []
      case .recalculate(let ticks): try core.recalculate(ticks, now: step.now)
      case .otherTags: core.noteOtherTags()
      case .missingRows:
        core.noteMissingRows()
        core.windows?.noteUnrecordedRows()
      case .retag(let table, let tags):
        target.forgetChildren()
        try core.retag(table, to: tags, now: step.now)
      case .drop(let tables):
        if core is EventStreamCore { target.forgetChildren() }
        try core.forget(tables, now: step.now)
      case .release(let tables): try releaseFinalRows(around: tables, now: step.now)
      case .relink(let table, let rows): try keepEvicted(rows, of: table, now: step.now)
      case .pause: pause?.state = savedState()
      case .tableTicks(let pairs): core.windows?.keepTableTicks(from: pairs)
      }
    }
  }

  /// When the clock needs the stream, in nanoseconds since 1970; `Int64.max` for never.
  var wakeTime: Int64 {
    if (isPaused && !worksWhilePaused) || isHeld || suspension != nil { return .max }
    // The steps of the backlog may have set a timer.
    if !backlog.isEmpty, case .maxDelay = options.trigger { return .min }
    return core.wakeTime
  }

  /// Whether the core has taken all steps, except those of a pause.
  var mayCheckpoint: Bool { backlog.first?.isPause != false }

  /// The state of the core as bytes.
  /// - Precondition: the stream has written its output, and `mayCheckpoint`.
  func checkpoint() -> [UInt8] {
    needsCheckpoint = false
    return savedState()
  }

  private func savedState() -> [UInt8] {
    var encoder = ByteEncoder()
    core.save(&encoder)
    encoder.add(word: evictedBefore)
    saveLimits(&encoder)
    saveCoreHistory(&encoder)
    return encoder.bytes
  }

  /// - Parameter unused: a core of the same stream that has had no input.
  func restore(checkpoint bytes: [UInt8], format: Int, into unused: any StreamCore, bytesMax: Int, now: Int64) throws {
    if suspension != nil { deviations.insert(.rebuilt) }
    suspension = nil
    backlog = backlog.lastIndex(where: \.isPause).map { Array(backlog[$0...]) } ?? []
    needsCheckpoint = false
    _ = try restoring(bytes: bytes.count, bytesMax: bytesMax, now: now) {
      try restore(state: bytes, format: format, into: unused)
    }
  }

  func restore(state bytes: [UInt8], format: Int, into unused: any StreamCore) throws {
    core = unused
    target.forgetChildren()
    try bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace("the state of the stream `\(name)`"))
      try core.restore(&decoder)
      evictedBefore = try decoder.word()
      if !decoder.isAtEnd { try restoreLimits(&decoder) }
      guard !JournalLayout(format: format).lacksStreamHistory else { return assumeHistory() }
      try restoreCoreHistory(&decoder)
    }
  }
}
