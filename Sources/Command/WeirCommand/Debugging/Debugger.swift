import Synchronization
import WeirHost
import WeirRuntime
import WeirTables

/// Decides where tasks stop. A front end talks to the user: `DebugDialogue` or `DebugAdapter`.
///
/// One task is stopped at a time, and the front end runs on its thread. So expressions are evaluated with that task's
/// locks and rights, and a simulation stands still, because the task keeps its turn. All other tasks wait at their
/// next line, unless an evaluation takes long: it may be waiting for one of them.
final class Debugger: ProbeObserver, @unchecked Sendable {
  // Unchecked: the front end is set before a script runs, and the other variables are atomic or under the monitor.
  /// The probes for the settings of the site.
  private(set) lazy var probes = ScriptProbes(.tracing(self))
  /// Talks to the user until the stopped task is to continue.
  var frontEnd: (DebugStop) -> DebugResumption = { _ in .run }
  /// Whether an error that ends the script, a job or a call of a handler stops there.
  let stopsAtFailures: Atomic<Bool>
  /// At the prompt, tasks stop only while an entry runs, and `quit` leaves jobs and handlers running.
  let isAtPrompt: Bool

  private let disk: any Disk
  /// The cancellation of the script's own session, which is never released: a signal handler may read it.
  private let script = AtomicLazyReference<Cancellation>()
  private let promptTask = TaskID.current
  private let monitor = Monitor()
  private var breakpointList: [Breakpoint] = []
  private var lastNumber = 0
  private var canonicalPaths: [String: String] = [:]
  /// Whether the front end may use the terminal.
  private var isAttended: Bool
  /// The tasks that are about to stop.
  private var waitingCount = 0
  private var stepping: (trace: TaskTrace, reason: DebugStop.Reason)?
  private var lastFailure: KeptFailure?
  /// The last errors of jobs, which `getJobReturn` may raise again, with the numbers of their sessions.
  private var jobFailures: [(session: Int, failure: KeptFailure)] = []
  /// The time from which other tasks run beside an evaluation.
  private var release = Deadline.never
  private let isStopped = Atomic(false)
  private let isQuitting = Atomic(false)
  private let pause = Atomic(Pause.none)
  private let evaluation = Cancellation()
  private let isEvaluating = Atomic(false)

  private enum Pause: Int, AtomicRepresentable { case none, requested, afterStep }

  /// Set while an expression is evaluated, also for the jobs and threads that it starts. They never stop.
  private static let evaluator = TaskLocal<Debugger>(isInherited: true)
  private static let jobFailuresMax = 4
  private static let releaseMilliseconds = 1_000

  init(disk: any Disk, isAtPrompt: Bool = false) {
    self.disk = disk
    self.isAtPrompt = isAtPrompt
    isAttended = !isAtPrompt
    stopsAtFailures = Atomic(!isAtPrompt)
    probes.isOn.store(!isAtPrompt, ordering: .relaxed)
  }

  /// The debugger of a session's site.
  static func of(_ session: SessionContext) -> Debugger? { session.probes?.observer as? Debugger }

  // MARK: Breakpoints

  var breakpoints: [Breakpoint] { monitor.withLock { breakpointList } }

  /// - Returns: the breakpoint with its number.
  func add(_ breakpoint: Breakpoint) -> Breakpoint {
    monitor.withLock {
      var numbered = breakpoint
      lastNumber += 1
      numbered.number = lastNumber
      breakpointList.append(numbered)
      for point in probes.points { point.isArmed.store(true, ordering: .relaxed) }
      if isAtPrompt { probes.isOn.store(true, ordering: .relaxed) }
      return numbered
    }
  }

  func removeBreakpoints(where isRemoved: (Breakpoint) -> Bool) {
    monitor.withLock {
      breakpointList.removeAll(where: isRemoved)
      if !isAttended { switchOffIfIdle() }
    }
  }

  /// The canonical path of a file; for the name of any other text, that name.
  func path(of name: String) -> String { (try? disk.canonical(name)) ?? name }

  // MARK: Control

  /// Names the session that `quit` interrupts.
  func follow(_ session: SessionContext) { _ = script.storeIfNil(session.cancellation) }

  /// Makes the calling task stop at the first line that it runs.
  func stopAtEntry() {
    monitor.withLock {
      TaskTrace.current.stepDepth = .max
      stepping = (.current, .entry)
      probes.isOn.store(true, ordering: .relaxed)
    }
  }

  /// Stops the next task that reaches a line, or interrupts the evaluation. A signal handler may call it.
  /// - Returns: false if no task has stopped since the last request.
  @discardableResult
  func requestPause() -> Bool {
    guard !isStopped.load(ordering: .sequentiallyConsistent) else {
      interruptEvaluation()
      return true
    }
    let isNew = pause.exchange(.requested, ordering: .sequentiallyConsistent) != .requested
    probes.isHalting.store(true, ordering: .sequentiallyConsistent)
    return isNew
  }

  /// Ends the script, and lets no further task stop. A signal handler may call it.
  func quit() {
    isQuitting.store(true, ordering: .sequentiallyConsistent)
    probes.isHalting.store(true, ordering: .sequentiallyConsistent)
    interruptEvaluation()
    script.load()?.request()
  }

  var hasQuit: Bool { isQuitting.load(ordering: .sequentiallyConsistent) }
  var hasWaitingTask: Bool { monitor.withLock { waitingCount > 0 } }
  var hasStoppedTask: Bool { isStopped.load(ordering: .sequentiallyConsistent) }

  /// Lets tasks stop, also those that have reached a breakpoint while the prompt was reading.
  func beginAttending() {
    monitor.withLock {
      isAttended = true
      monitor.wakeAll()
    }
  }

  /// Waits until no task is stopped. Later tasks wait at their breakpoints.
  func endAttending(in session: SessionContext) {
    session.asTask {
      monitor.withLock {
        while hasStoppedTask || waitingCount > 0 { monitor.wait() }
        isAttended = false
        stepping = nil
        guard isAtPrompt else { return }
        isQuitting.store(false, ordering: .sequentiallyConsistent)
        pause.store(.none, ordering: .sequentiallyConsistent)
        updateHalting()
        switchOffIfIdle()
      }
    }
  }

  private func switchOffIfIdle() {
    if isAtPrompt, breakpointList.isEmpty { probes.isOn.store(false, ordering: .relaxed) }
  }

  private func updateHalting() {
    // Lowered first: a request that comes now raises it again.
    probes.isHalting.store(false, ordering: .sequentiallyConsistent)
    if hasStoppedTask || hasQuit || pause.load(ordering: .sequentiallyConsistent) != .none {
      probes.isHalting.store(true, ordering: .sequentiallyConsistent)
    }
  }

  // MARK: Evaluation

  /// Evaluates what the user has typed. `requestPause` interrupts it.
  func evaluate(_ text: String, in frame: DebugFrame) throws -> EmbeddedValue {
    evaluation.reset()
    isEvaluating.store(true, ordering: .sequentiallyConsistent)
    monitor.withLock {
      release = Deadline(milliseconds: Self.releaseMilliseconds)
      monitor.wakeAll()
    }
    defer {
      monitor.withLock { release = .never }
      isEvaluating.store(false, ordering: .sequentiallyConsistent)
      if evaluation.isRequested, !hasQuit { frame.session.cancellation.reset() }
    }
    return try evaluation.whileFollowed(by: frame.session.cancellation) {
      try Self.evaluator.withValue(self) { try frame.evaluate(text) }
    }
  }

  func interruptEvaluation() { if isEvaluating.load(ordering: .sequentiallyConsistent) { evaluation.request() } }

  // MARK: Stops

  func reach(_ point: ProbePoint, in trace: TaskTrace) throws {
    guard Self.evaluator.value == nil else { return }
    let candidates = try monitor.withLock {
      while hasStoppedTask, !release.isOver { try waitForDebugger(until: release) }
      let matching = breakpointList.filter { $0.matches(point) { knownPath(of: point.source.name) } }
      if matching.isEmpty { point.isArmed.store(false, ordering: .relaxed) }
      if stepping?.trace !== trace { trace.stepDepth = nil }
      return matching
    }
    if hasQuit, !isAtPrompt { throw Interruption.error }
    let hit = try candidates.lazy.compactMap { try self.hit(of: $0, in: trace) }.first
    let isDue = trace.frames.count <= trace.stepDepth ?? 0
    guard hit != nil || isDue || pause.load(ordering: .sequentiallyConsistent) != .none,
      let session = trace.frames.last?.session
    else { return }
    let task = DebugTask(trace.frames.reversed().compactMap(\.session))
    try stop(task, in: session) {
      let paused = pause.exchange(.none, ordering: .sequentiallyConsistent)
      var reason: DebugStop.Reason? = paused == .none ? nil : paused == .requested ? .pause : .step
      if isDue, let stepping, stepping.trace === trace { reason = stepping.reason }
      // The breakpoint may have been removed while the task was waiting.
      if let hit, let index = breakpointList.firstIndex(where: { $0.number == hit.number }) {
        breakpointList[index].hitCount += 1
        reason = .breakpoint(breakpointList[index], conditionError: hit.error)
      }
      return reason.map { DebugStop(reason: $0, frames: frames(of: trace), task: task) }
    }
  }

  func didStepOut(of trace: TaskTrace) {
    guard Self.evaluator.value == nil else { return }
    monitor.withLock {
      trace.stepDepth = nil
      guard stepping?.trace === trace else { return }
      pause.store(.afterStep, ordering: .sequentiallyConsistent)
      updateHalting()
    }
  }

  private func knownPath(of name: String) -> String {
    if let known = canonicalPaths[name] { return known }
    canonicalPaths[name] = path(of: name)
    return canonicalPaths[name] ?? name
  }

  /// Nil if the condition is false. A condition that fails stops the task too.
  private func hit(of breakpoint: Breakpoint, in trace: TaskTrace) throws -> (number: Int, error: String?)? {
    guard let condition = breakpoint.condition, let frame = frames(of: trace, count: 1).first else {
      return (breakpoint.number, nil)
    }
    do {
      let value = try Self.evaluator.withValue(self) { try frame.evaluate(condition) }
      return try SessionContext.isTrue(condition: value.cell) ? (breakpoint.number, nil) : nil
    } catch {
      try frame.session.checkCancellation()
      return (breakpoint.number, ScriptError.list(error)[0].description)
    }
  }

  private func frames(of trace: TaskTrace, count: Int = .max) -> [DebugFrame] {
    trace.frames.suffix(count).reversed().enumerated().compactMap { index, frame in
      frame.session.map {
        DebugFrame(frame.location, in: $0, assigningTo: index == 0 ? frame : nil) { frame.variables }
      }
    }
  }

  /// - Precondition: the monitor is held.
  private func waitForDebugger(until deadline: Deadline = .never) throws {
    try Interruption.explaining { () throws(WaitFailure) in
      try monitor.waitInterruptibly(for: "the debugger", until: deadline)
    }
  }

  /// Waits for the front end, and runs it.
  /// - Parameter makeStop: called under the monitor. It returns nil if the reason to stop has gone.
  /// - Throws: `.interrupted` when the user quits.
  private func stop(_ task: DebugTask, in session: SessionContext, _ makeStop: () -> DebugStop?) throws {
    let isUnattended = monitor.withLock { !isAttended }
    // A command such as `.watch` runs on the task that would have to open the dialogue.
    if isUnattended, !isAtPrompt || TaskID.current == promptTask { return }
    // `.debug` must find the task as soon as the notice is out.
    monitor.withLock { waitingCount += 1 }
    if isUnattended { session.notify("weir: \(task.title) is waiting at a breakpoint; .debug opens it") }
    let stop: DebugStop? = try monitor.withLock {
      defer {
        waitingCount -= 1
        monitor.wakeAll()
      }
      while hasStoppedTask || !isAttended && !breakpointList.isEmpty { try waitForDebugger() }
      guard isAttended, !hasQuit, let stop = makeStop() else { return nil }
      isStopped.store(true, ordering: .sequentiallyConsistent)
      updateHalting()
      return stop
    }
    guard let stop else {
      if hasQuit, !isAtPrompt { throw Interruption.error }
      return
    }
    probes.setPaused(true, on: session.host.clock)
    let resumption = frontEnd(stop)
    if case .quit = resumption { quit() }
    probes.setPaused(false, on: session.host.clock)
    monitor.withLock {
      stepping = nil
      if case .step(let depth) = resumption { step(to: depth, from: stop) }
      isStopped.store(false, ordering: .sequentiallyConsistent)
      updateHalting()
      monitor.wakeAll()
    }
    if case .quit = resumption { throw Interruption.error }
  }

  private func step(to depth: Int, from stop: DebugStop) {
    // After an error the task has no further line.
    guard stop.failure == nil else { return pause.store(.afterStep, ordering: .sequentiallyConsistent) }
    TaskTrace.current.stepDepth = depth
    stepping = (.current, .step)
  }

  // MARK: Errors

  func didFail(_ error: ScriptError, in session: SessionContext) {
    take(KeptFailure(error, in: session, reader: isAtPrompt ? nil : session), in: session)
  }

  /// Called with the error that has ended a script or an entry of the prompt.
  func scriptDidFail(_ error: any Error, in session: SessionContext) {
    guard let error = error as? ScriptError else { return }
    var failure = KeptFailure(error, in: session, reader: session)
    failure.addTopLevel(of: session)
    take(failure, in: session)
  }

  private func take(_ failure: KeptFailure, in session: SessionContext) {
    guard failure.hasFrames, Self.evaluator.value == nil, !hasQuit else { return }
    if isAtPrompt {
      // The old values are freed after the lock: that may close files and tables.
      let old = monitor.withLock {
        let old = (lastFailure, jobFailures)
        var failure = failure
        if let cause = jobFailures.last(where: { $0.session == failure.error.endedSession }) {
          failure.addCause(cause.failure)
        }
        lastFailure = failure
        if session.job != nil {
          jobFailures = jobFailures.suffix(Self.jobFailuresMax - 1) + [(session.number, failure)]
        }
        return old
      }
      return withExtendedLifetime(old) {}
    }
    guard stopsAtFailures.load(ordering: .relaxed), failure.error.kind != .interrupted else { return }
    // The task ends with its own error, also when the user quits.
    try? stop(DebugTask([session]), in: session) { failure.opened(in: session) }
  }

  /// Opens the frames of the last error in the front end.
  /// - Returns: false if there was no error.
  func openLastFailure(in session: SessionContext) -> Bool {
    guard let failure = monitor.withLock({ lastFailure }) else { return false }
    isStopped.store(true, ordering: .sequentiallyConsistent)
    _ = frontEnd(failure.opened(in: session))
    monitor.withLock {
      isStopped.store(false, ordering: .sequentiallyConsistent)
      monitor.wakeAll()
    }
    return true
  }
}
