import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The monitors, listeners, queue and clock of one key. All its functions need the lock of the engine.
final class SubEngine: @unchecked Sendable {
  // Unchecked: the lock of the engine guards what changes.
  struct Counts {
    var received = 0
    var sent = 0
    var routed = 0
    var consumed = 0
  }

  /// Bounds the memory of monitors that send more events than they handle.
  static let queuedEventsMax = 10_000_000

  let name: String
  let engine: EventEngine
  let session: SessionContext
  private(set) var monitors: [ByteKey: EventMonitor] = [:]
  private var monitorsByInstance: [ObjectIdentifier: EventMonitor] = [:]
  private var monitorCount = 0
  private var queue = PendingEvents()
  let listeners = ListenerIndex()
  let timers: TimerQueue
  /// The greatest event time so far, in nanoseconds; nil before the first one and with the system's clock.
  private(set) var eventTime: Int64?
  /// Listeners whose timers start with the first event time.
  var waitingForTime: [Listener] = []
  private(set) var counts = Counts()
  /// Nanoseconds of the wall clock at the last event from outside.
  private var lastArrival: Int64?
  var lastFailure: HandlerFailure?
  /// Whether the engine has it in its list of those with queued events.
  var isScheduled = false
  private var isLoaded = false
  private(set) var isStopped = false
  private var innerBoard: EngineBoard?

  init(_ name: String, of engine: EventEngine) {
    self.name = name
    self.engine = engine
    session = engine.session
    timers = engine.options.usesSystemTime ? engine.systemTimers : TimerQueue()
  }

  var queuedCount: Int { queue.count }
  var monitorsInOrder: [EventMonitor] { monitors.values.sorted { $0.number < $1.number } }
  func monitor(of instance: InstanceObject) -> EventMonitor? { monitorsByInstance[ObjectIdentifier(instance)] }

  var lastEventMilliseconds: Int64 {
    guard let lastArrival else { return eventTime.map { $0 / 1_000_000 } ?? .null }
    let offset = Int64(session.host.clock.localZone.offsetSeconds(atUTC: lastArrival / 1_000_000_000))
    return lastArrival / 1_000_000 + offset * 1000
  }

  // MARK: Inner engines

  var board: EngineBoard {
    if let innerBoard { return innerBoard }
    let board = EngineBoard(inside: engine.board) { [engine] inner in try engine.enter { try inner.wake() } }
    innerBoard = board
    return board
  }

  var innerEngines: [any NamedEngine] { innerBoard?.allNamed ?? [] }

  // MARK: Monitors

  /// Builds all monitors in order, then calls their `onload`.
  func load() throws {
    isLoaded = true
    for code in engine.monitorCodes {
      let monitor = makeMonitor(parent: nil)
      var copier = ValueCopier()
      let own = try copier.copy(code, of: nil)
      let value = try monitor.running { try $0.evaluate(own) }
      guard let instance = value.instance, instance.method("onload") != nil else {
        throw KernelError.type(
          "`monitors` must make instances of a class with the method `onload`, got \(ValueDescription.short(value))")
      }
      register(monitor, instance, as: freeMonitorName(like: instance.classObject.ownName))
    }
    for monitor in monitorsInOrder where !monitor.isEnded { try monitor.callIfDefined("onload") }
  }

  /// A copy of `parent` without its listeners.
  /// - Parameter name: nil for the name of the class with a number.
  /// - Throws: `.name` for a name that is taken.
  func spawn(from parent: EventMonitor, named name: String?) throws -> EventMonitor {
    guard let original = parent.instance else { throw KernelError.value("a constructor cannot spawn a monitor") }
    guard !isStopped else { throw KernelError.value("the sub-engine '\(self.name)' is stopped") }
    let name = name ?? freeMonitorName(like: original.classObject.ownName)
    guard monitors[ByteKey(name)] == nil else { throw KernelError(.name, "there is a monitor '\(name)' already") }
    var copier = ValueCopier()
    copier.isShared = { $0 !== original && self.monitor(of: $0) != nil }
    let monitor = makeMonitor(parent: parent)
    register(monitor, try copier.copy(original), as: name)
    return monitor
  }

  private func makeMonitor(parent: EventMonitor?) -> EventMonitor {
    monitorCount += 1
    return EventMonitor(in: self, number: monitorCount, parent: parent)
  }

  private func freeMonitorName(like name: String) -> String {
    var (free, number) = (name, monitorCount)
    while monitors[ByteKey(free)] != nil {
      free = name + String(number)
      number += 1
    }
    return free
  }

  private func register(_ monitor: EventMonitor, _ instance: InstanceObject, as name: String) {
    monitor.name = name
    monitor.instance = instance
    monitors[ByteKey(name)] = monitor
    monitorsByInstance[ObjectIdentifier(instance)] = monitor
  }

  /// Ends a monitor and its listeners, and calls its last method.
  func destroy(_ monitor: EventMonitor, calling method: String = "onDestroy") throws {
    guard !monitor.isEnded else { return }
    monitor.isEnded = true
    defer { unregister(monitor) }
    try monitor.callIfDefined(method)
  }

  private func unregister(_ monitor: EventMonitor) {
    monitor.isEnded = true
    for listener in monitor.listeners.values { end(listener) }
    guard let instance = monitor.instance else { return }
    monitors[ByteKey(monitor.name)] = nil
    monitorsByInstance[ObjectIdentifier(instance)] = nil
  }

  /// Ends the spawned monitors, then the first ones, then the inner engines. Later events are dropped.
  func stop() throws {
    guard !isStopped else { return }
    isStopped = true
    defer { close() }
    let all = monitorsInOrder
    for monitor in all where monitor.isSpawned { try reporting { try destroy(monitor) } }
    for monitor in all where !monitor.isSpawned { try reporting { try destroy(monitor, calling: "onunload") } }
    for inner in innerEngines { try reporting { try innerBoard?.remove(inner.name) } }
  }

  /// Releases everything without running scripts.
  func close() {
    isStopped = true
    for monitor in monitors.values { unregister(monitor) }
    queue = PendingEvents()
    waitingForTime = []
    _ = innerBoard?.close()
  }

  func reporting(_ body: () throws -> Void) throws {
    do { try body() } catch { try engine.report(error, in: self) }
  }

  // MARK: Events

  /// Queues an event from outside.
  func receive(_ event: QueuedEvent) throws {
    counts.received += 1
    if engine.options.usesSystemTime { lastArrival = session.host.clock.wallNanoseconds() }
    guard try hasRoom() else { return }
    queue.append(event)
  }

  /// Queues an event of a monitor, at the back or at the front.
  func send(_ instance: InstanceObject, isRouted: Bool) throws {
    guard try hasRoom() else { return }
    let event = QueuedEvent(instance: instance, typeNumber: engine.typeNumber(instance.classObject.ownName))
    if isRouted {
      counts.routed += 1
      queue.prepend(event)
    } else {
      counts.sent += 1
      queue.append(event)
    }
  }

  /// Prepares the queue for one more event.
  /// - Returns: false when the sub-engine is stopped.
  private func hasRoom() throws -> Bool {
    guard !isStopped else { return false }
    guard queue.count < SubEngine.queuedEventsMax else {
      throw KernelError.memory("more than \(SubEngine.queuedEventsMax) events wait in the engine '\(engine.name)'")
    }
    engine.schedule(self)
    return true
  }

  /// - Returns: how many there were.
  func discardQueuedEvents() -> Int {
    defer { queue = PendingEvents() }
    isScheduled = false
    return queue.count
  }

  /// Handles all queued events, also those that their handlers queue.
  func drain() throws {
    if !isLoaded, !isStopped {
      // Events that `onload` sends come before the event that made the sub-engine.
      try settingAsideQueue { try reporting(load) }
    }
    while !engine.isDropped, let event = queue.popFirst() {
      try session.checkCancellation()
      if let time = event.time { try advance(to: time) }
      try dispatch(event)
    }
  }

  /// Runs `body` and handles the events that it queues, before those that wait already.
  private func settingAsideQueue(_ body: () throws -> Void) throws {
    try NestingLimit.checkStack()
    let waiting = queue
    queue = PendingEvents()
    defer { if !isStopped { queue = waiting } }
    try body()
    try drain()
  }

  /// Moves the event time forward, and fires the timers that are due until then.
  private func advance(to time: Int64) throws {
    if eventTime == nil {
      eventTime = time
      for listener in waitingForTime where listener.isActive { startTimer(of: listener) }
      waitingForTime = []
    }
    while !engine.isDropped, let listener = timers.popFirst(dueBy: time) {
      eventTime = max(eventTime ?? .min, listener.dueTime)
      try settingAsideQueue { try expire(listener) }
    }
    eventTime = max(eventTime ?? time, time)
  }

  private func dispatch(_ event: QueuedEvent) throws {
    var isConsumed = false
    for listener in listeners.candidates(for: event) where listener.isActive {
      do {
        if let condition = listener.condition, try !condition.holds(for: event.instance, in: session) { continue }
        isConsumed = true
        if case .exceeded? = listener.timer { end(listener) } else { try fire(listener, with: event.instance) }
      } catch { try engine.report(error, in: self) }
    }
    if isConsumed { counts.consumed += 1 }
  }
}
