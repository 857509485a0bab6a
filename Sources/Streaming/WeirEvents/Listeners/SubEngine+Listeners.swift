import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// The checked arguments of `addEventListener`.
struct ListenerRequest {
  let handler: Function
  /// Nil for a timer alone; "any" for all events.
  let type: String?
  let condition: CodeObject?
  /// Nil for no limit.
  let times: Int?
  let timer: Listener.Timer?
  let name: String?

  init(_ call: borrowing Call) throws {
    handler = try call.function(0)
    type = try call.names("eventType").isEmpty ? nil : try call.string(call.index(of: "eventType"))
    condition = try call.condition("condition")
    name = try call.names("name").first
    let place = call.index(of: "times")
    let limit = call[place].stringValue == "all" ? nil : try call.positiveNumber("times")
    timer = try ListenerRequest.timer(call)
    var takesEvent = false
    switch (timer, type) {
    case (.every?, .some), (.at?, .some):
      throw KernelError.arguments("\(call.name): `at` and `wait` take no `eventType`")
    case (nil, nil), (.within?, nil), (.exceeded?, nil):
      throw KernelError.arguments("\(call.name): a listener needs `eventType`, `at` or `wait`")
    case (nil, .some), (.within?, .some): takesEvent = true
    default: break
    }
    if condition != nil, type == nil { throw KernelError.arguments("\(call.name): `condition` needs `eventType`") }
    if case .exceeded? = timer { times = limit ?? 1 } else { times = limit }
    try call.session.checkArgumentCount(handler, takesEvent ? 1 : 0)
  }

  private static func timer(_ call: borrowing Call) throws -> Listener.Timer? {
    var timers: [Listener.Timer] = []
    if call.isGiven("at") { timers.append(.at(try ClockPattern(call, call.index(of: "at")))) }
    if let length = try call.nanoseconds("wait") { timers.append(.every(length)) }
    if let length = try call.nanoseconds("within") { timers.append(.within(length)) }
    if let length = try call.nanoseconds("exceedTime") { timers.append(.exceeded(length)) }
    guard timers.count <= 1 else {
      throw KernelError.arguments("\(call.name): give only one of `at`, `wait`, `within` and `exceedTime`")
    }
    return timers.first
  }
}

// The life of listeners: addition, timers, calls and end.
extension SubEngine {
  /// A listener of a monitor that has ended is ended at once.
  func addListener(_ request: ListenerRequest, to monitor: EventMonitor) throws -> Listener {
    let wantedType = request.type == "any" ? nil : request.type
    let template = try request.condition.map { try engine.conditions.template(of: $0, type: wantedType, in: session) }
    let name = monitor.freeListenerName(like: request.name ?? template?.text ?? request.type ?? "timer")
    let listener = Listener(
      name, of: monitor, number: listeners.nextNumber(), handler: monitor.shared(request.handler), timer: request.timer)
    listener.callsLeft = request.times
    var key: (field: String, value: FieldKey)?
    if let template, let code = request.condition {
      key = template.key(of: code)
      if key == nil || !template.isOneEquality {
        listener.condition = EventCondition(template, code, owner: monitor.instance)
      }
    }
    monitor.add(listener)
    if request.type != nil {
      listeners.add(listener, typeNumber: (template?.type ?? wantedType).map(engine.typeNumber), key: key)
    }
    startTimer(of: listener)
    if monitor.isEnded || isStopped { end(listener) }
    return listener
  }

  func end(_ listener: Listener) {
    guard listener.isActive else { return }
    listener.handler = nil
    listener.condition = nil
    listeners.remove(listener)
    timers.remove(listener)
    listener.monitor.remove(listener)
  }

  /// Counts a call and runs the handler.
  func fire(_ listener: Listener, with event: InstanceObject?) throws {
    guard let handler = listener.handler else { return }
    listener.callsLeft? -= 1
    if listener.callsLeft == 0 { end(listener) }
    var argument = event?.cell ?? .missing
    try withUnsafeMutablePointer(to: &argument) { argument in
      _ = try listener.monitor.running { try $0.call(handler, argument, count: event == nil ? 0 : 1) }
    }
  }

  // MARK: Timers

  /// The engine's time as a value: the local time, or the greatest event time.
  var presentTime: Cell {
    let nanoseconds = engine.options.usesSystemTime ? session.host.clock.localNanoseconds() : eventTime
    return .integer(nanoseconds ?? .null, .nanotimestamp)
  }

  func startTimer(of listener: Listener) {
    guard listener.timer != nil else { return }
    guard let now = engine.options.usesSystemTime ? session.host.clock.monotonicNanoseconds() : eventTime else {
      return waitingForTime.append(listener)
    }
    schedule(listener, from: now)
  }

  private func schedule(_ listener: Listener, from start: Int64) {
    switch listener.timer {
    case nil: break
    case .within(let length), .exceeded(let length), .every(let length):
      timers.insert(listener, at: start.clampedSum(length))
    case .at(let pattern):
      guard engine.options.usesSystemTime else { return timers.insert(listener, at: pattern.next(after: start)) }
      let clock = session.host.clock
      let local = clock.localNanoseconds()
      listener.dueLocalTime = pattern.next(after: max(local, listener.dueLocalTime))
      timers.insert(
        listener, at: clock.monotonicNanoseconds().clampedSum(listener.dueLocalTime.clampedDifference(local)))
    }
  }

  /// Handles a timer that is due.
  /// - Precondition: it is taken from the `TimerQueue`.
  func expire(_ listener: Listener) throws {
    try session.checkCancellation()
    if case .within? = listener.timer { return end(listener) }
    schedule(listener, from: startOfNextPeriod(of: listener))
    try reporting { try fire(listener, with: nil) }
  }

  private static let timerLagNanosecondsMax: Int64 = 1_000_000_000

  /// With the system's clock, periods that are long overdue are skipped. A handler that is slower than its period would
  /// otherwise hold the engine for ever longer.
  private func startOfNextPeriod(of listener: Listener) -> Int64 {
    guard engine.options.usesSystemTime, case .every(let length)? = listener.timer else { return listener.dueTime }
    let excess = session.host.clock.monotonicNanoseconds() - listener.dueTime - SubEngine.timerLagNanosecondsMax
    return listener.dueTime + max(excess, 0) / length * length
  }
}
