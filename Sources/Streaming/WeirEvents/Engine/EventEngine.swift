import Synchronization
import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// An engine of complex event processing: the lock, the session and the sub-engines that `createCEPEngine` makes.
///
/// It has no thread. A task `enter`s it, queues events and handles them before it leaves. Each event from outside is
/// handled with all events that it causes before the next one, so batches do not change the order.
final class EventEngine: ReportingEngine, TextRepresentable, @unchecked Sendable {
  // Unchecked: `lock` guards what changes, and all use of the session.
  let options: EventEngineOptions
  let user: String
  /// Runs all monitors. It has the functions and classes that the creator had at the creation.
  let session: SessionContext
  let board: EngineBoard
  /// The session's class for each type of the schema.
  let classes: [ClassObject]
  /// The constructor calls, with the values that their variables had at the creation.
  let monitorCodes: [CodeObject]
  /// With the system's clock, the timers of all sub-engines.
  let systemTimers = TimerQueue()
  let conditions = ConditionCache()
  let responses = PendingResponses()
  private let lock = EngineLock()
  private let output: MonitorOutput

  /// In the order of their creation.
  private(set) var subEngines: [SubEngine] = []
  private var subEnginesByName: [ByteKey: SubEngine] = [:]
  /// The sub-engines with queued events.
  private var busy: [SubEngine] = []
  /// The types of the schema have their indices as numbers.
  private var typeNumbers: [String: Int] = [:]
  var receivedCount = 0
  var emittedCount = 0
  private(set) var lastFailure: HandlerFailure?
  /// Set before the lock is taken, so that it also stops a monitor that feeds itself on another task.
  private let isDropRequested = Atomic(false)
  /// `Int64.max` for never.
  private let nextWake = Atomic(Int64.max)
  /// The clock does not wake the engine before this time, so that tasks that wait for the lock get it between timers.
  private var earliestWake = Int64.min

  /// - Throws: `.name` for a type without a class, `.type` for arguments of monitors that cannot leave the session.
  init(_ options: EventEngineOptions, by creator: SessionContext) throws {
    self.options = options
    user = creator.user
    board = EngineBoard.of(creator)
    output = MonitorOutput(options.name, creator: creator)
    let session = SessionFactory(inheriting: creator).makeSession(at: creator.site, output: output)
    self.session = session
    try session.receive(Definitions(of: creator))
    classes = try options.schema.types.map { type in
      let classObject = try session.classObject(named: type.classObject?.name ?? type.name)
      guard classObject.attributes.map(\.name) == type.fields.map(\.name),
        classObject.attributes.map(\.type.elementName) == type.fields.map(\.type.elementName),
        classObject.attributes.map(\.type.ids.form) == type.fields.map(\.type.ids.form)
      else { throw KernelError.type("the class `\(type.name)` has other attributes than `eventSchema` says") }
      return classObject
    }
    var copier = ValueCopier(into: session)
    monitorCodes = try options.monitors.map { try copier.copy($0, of: creator) }
    for type in options.schema.types { _ = typeNumber(type.name) }
  }

  /// Gives the engine its name, and loads the only sub-engine of an engine without a key.
  /// - Throws: the errors of constructors and of `onload`; then no engine is left.
  func start() throws {
    try enter { drain in
      try board.add(self)
      do {
        if options.keyFields == nil { try subEngine(making: name).load() }
        try drain()
      } catch {
        didClose()
        if board.own(name) === self { try board.remove(name) }
        throw error
      }
    }
  }

  var name: String { options.name }
  var kindName: String { "CEPEngine" }
  var displayText: String { "<\(kindName) \(name)>" }
  var isDropped: Bool { isDropRequested.load(ordering: .relaxed) }
  var isEnteredByThisTask: Bool { lock.isHeldByThisTask }
  func copiedForAssignment() -> Cell { Cell(object: self, kind: .resource) }

  func typeNumber(_ name: String) -> Int {
    if let number = typeNumbers[name] { return number }
    typeNumbers[name] = typeNumbers.count
    return typeNumbers.count - 1
  }

  func subEngine(named name: String) -> SubEngine? { subEnginesByName[ByteKey(name)] }

  func subEngine(making name: String) -> SubEngine {
    if let known = subEngine(named: name) { return known }
    let made = SubEngine(name, of: self)
    subEngines.append(made)
    subEnginesByName[ByteKey(name)] = made
    return made
  }

  // MARK: Entering

  /// Looks at the engine as the only task, without running scripts.
  func inspect<Value: ~Copyable>(_ body: () throws -> Value) throws -> Value {
    try lock.value {
      // Copies may lower classes, which evaluates their defaults.
      session.measureStack()
      return try body()
    }
  }

  /// Runs `body` as the only task, then handles the events that it has queued. Inside a handler it only runs `body`.
  ///
  /// A request to stop the calling task stops the monitors, and discards the queued events.
  /// - Parameter body: gets a function that handles the events queued so far; it does nothing inside a handler.
  func enter(_ body: (_ drain: () throws -> Void) throws -> Void) throws {
    guard !lock.isHeldByThisTask else { return try body({}) }
    try lock.hold {
      output.caller = SessionContext.ofTask.value
      defer {
        output.caller = nil
        session.cancellation.reset()
        planWake()
      }
      let work = { (body: (() throws -> Void) throws -> Void) in
        try self.session.enterFromOutside {
          do {
            try body(self.drain)
            try self.drain()
          } catch {
            self.discardQueuedEvents(after: error)
            throw error
          }
        }
      }
      guard let outer = Cancellation.ofTask else { return try work(body) }
      try outer.whileFollowed(by: session.cancellation) { try work(body) }
    }
  }

  func enter(_ body: () throws -> Void) throws { try enter { (_: () throws -> Void) in try body() } }

  /// Notes that a sub-engine has events for the next `drain`.
  func schedule(_ subEngine: SubEngine) {
    guard !subEngine.isScheduled else { return }
    subEngine.isScheduled = true
    busy.append(subEngine)
  }

  func drain() throws {
    var index = 0
    while index < busy.count {
      let subEngine = busy[index]
      try subEngine.drain()
      subEngine.isScheduled = false
      index += 1
      // Sub-engines that feed each other must not fill the list.
      if index == 1024 {
        busy.removeFirst(index)
        index = 0
      }
    }
    busy.removeAll(keepingCapacity: true)
  }

  private func discardQueuedEvents(after error: any Error) {
    for subEngine in busy {
      let count = subEngine.discardQueuedEvents()
      guard count > 0 else { continue }
      let text = "\(ScriptError(error, at: .none).text); \(count) queued event(s) were discarded"
      subEngine.lastFailure = HandlerFailure(text: text, milliseconds: localMilliseconds)
      lastFailure = subEngine.lastFailure
    }
    busy = []
  }

  var localMilliseconds: Int64 { session.host.clock.localNanoseconds() / 1_000_000 }

  /// Records an error of a handler or condition, and shows the engine's first one.
  /// - Throws: the error itself when it has to stop the task.
  func report(_ error: any Error, in subEngine: SubEngine) throws {
    let failure = ScriptError(error, at: .none)
    if failure.kind == .interrupted || failure.kind == .memory { throw error }
    if lastFailure == nil { session.notify("weir: a monitor of the engine \(name) failed:", failure: failure) }
    lastFailure = HandlerFailure(text: failure.text, milliseconds: localMilliseconds)
    subEngine.lastFailure = lastFailure
  }

  // MARK: Time

  var usesClock: Bool { options.usesSystemTime }

  var wakeTime: Int64? {
    let time = nextWake.load(ordering: .relaxed)
    return time == .max ? nil : time
  }

  private func planWake() {
    let time = max(systemTimers.nextTime ?? .max, earliestWake)
    if time < nextWake.exchange(time, ordering: .relaxed) { board.wakeTimeChanged(of: self) }
  }

  func wake() throws {
    try enter {
      try fireSystemTimers()
      let now = session.host.clock.monotonicNanoseconds()
      if systemTimers.nextTime ?? .max <= now { earliestWake = now + 1_000_000 }
    }
  }

  /// - Precondition: no handler is running.
  func fireSystemTimers() throws {
    guard systemTimers.nextTime != nil else { return }
    let now = session.host.clock.monotonicNanoseconds()
    while !isDropped, let listener = systemTimers.popFirst(dueBy: now) {
      try listener.monitor.subEngine.expire(listener)
      try drain()
    }
  }

  // MARK: End

  func didDrop() throws {
    isDropRequested.store(true, ordering: .relaxed)
    try enter {
      defer { removeSubEngines() }
      for subEngine in subEngines { try subEngine.stop() }
    }
  }

  func didClose() {
    isDropRequested.store(true, ordering: .relaxed)
    removeSubEngines()
  }

  /// Ends the cycles of references between the engine, its monitors and their listeners.
  private func removeSubEngines() {
    for subEngine in subEngines { subEngine.close() }
    subEngines = []
    subEnginesByName = [:]
  }
}

/// The last error of a handler.
struct HandlerFailure {
  let text: String
  /// The local time of the error, as a TIMESTAMP.
  let milliseconds: Int64
}

/// Sends the prints of monitors to the session that has appended the event. Those of timers go to the terminal, and in
/// a simulation to the creator.
private final class MonitorOutput: OutputSink {
  var caller: SessionContext?
  private let engine: String
  private let simulatedOutput: (any OutputSink)?

  init(_ engine: String, creator: SessionContext) {
    self.engine = engine
    simulatedOutput = creator.host.isSimulated ? creator.output : nil
  }

  func show(_ value: borrowing Cell, in session: SessionContext) {}

  func print(_ text: String, value: borrowing Cell, in session: SessionContext) {
    guard let output = caller?.output ?? simulatedOutput else { return session.printInBackground("\(engine): \(text)") }
    output.print(text, value: value, in: caller ?? session)
  }
}
