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
}

// Replay of the journal rebuilds the state of a stream from its input. A stream that calls script code must not run
// then, so its steps wait in a backlog until a statement needs it. A checkpoint at the end of the process makes that
// unnecessary.
extension SeriesStream {
  private var isDormant: Bool { isHeld || (isReplaying && bindings.callsScripts) }

  /// Runs a step, or adds it to the backlog.
  /// - Throws: `.memory` during replay, which must not leave an incomplete state.
  func perform(_ step: StreamStep) throws {
    guard !isDormant else { return backlog.append(step) }
    catchUp()
    try attempt { try run(step, isReplayed: isReplaying) }
  }

  /// Runs the steps of the backlog.
  func catchUp() {
    guard !backlog.isEmpty, !isDormant else { return }
    let steps = backlog
    backlog = []
    for step in steps { do { try run(step, isReplayed: true) } catch { fail(error) } }
  }

  private func run(_ step: StreamStep, isReplayed: Bool) throws {
    needsCheckpoint = true
    if isReplayed { core.postponeQueries(true) }
    defer { if isReplayed { core.postponeQueries(false) } }
    switch step.work {
    case .input(let input): try core.take(input, now: step.now)
    case .history(let rows): try core.takeHistory(rows, now: step.now)
    case .wake: if core.wakeTime <= step.now { try core.wake(now: step.now) }
    case .output: _ = try core.output(now: step.now)
    case .recalculate(let ticks): try core.recalculate(ticks, now: step.now)
    case .otherTags: core.noteOtherTags()
    case .missingRows: core.noteMissingRows()
    }
  }

  /// A stream that fails stops neither the statement nor other streams: `ins_streams` has the message.
  private func attempt(_ body: () throws -> Void) throws {
    do { try body() } catch {
      if isReplaying, ScriptError(error, at: .none).kind == .memory { throw error }
      fail(error)
    }
  }

  /// When the clock needs the stream, in nanoseconds since 1970; `Int64.max` for never.
  var wakeTime: Int64 {
    if isPaused || isHeld { return .max }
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
    needsCheckpoint = false
    return encoder.bytes
  }

  /// - Parameter unused: a core of the same stream that has had no input.
  func restore(checkpoint bytes: [UInt8], into unused: any StreamCore) throws {
    try bytes.withUnsafeBytes { bytes in
      var decoder = ByteDecoder(bytes, at: FilePlace("the state of the stream `\(name)`"))
      try unused.restore(&decoder)
      (core, backlog, needsCheckpoint) = (unused, [], false)
      evictedBefore = try decoder.word()
    }
  }
}
