import Testing
import Weir
import WeirHost

/// Random monitors get random events one by one, in batches and as serialized rows. Their handlers run in the order of
/// a model, which has no index and no batches.
@Suite struct EventOrderTests {
  @Test func eventsArriveInTheSpecifiedOrder() throws {
    for round in 0..<UInt64(Scale.rounds(12)) {
      var random = SeededRandom(seed: Scale.seed &* 1_000_003 &+ round)
      let rules = (0..<8).map { _ in ListenerRule(&random) }
      var time = 0
      let events = (0..<25).map { _ in
        time += random.below(40)
        return ModelEvent(key: random.below(4), depth: 0, time: time)
      }
      var model = EventModel(rules)
      for event in events { model.append(event) }
      for way in ["single", "batches", "rows"] {
        let session = Session()
        let log = try session.evaluate(Self.script(rules, events, way, &random))?.text
        #expect(log == model.log.joined(separator: " "), "WEIR_TEST_SEED=\(Scale.seed), round \(round), \(way)")
      }
    }
  }

  private static func script(
    _ rules: [ListenerRule], _ events: [ModelEvent], _ way: String, _ random: inout SeededRandom
  ) -> String {
    var appends: [String] = []
    var rest = events[...]
    while !rest.isEmpty {
      let batch = rest.prefix(way == "single" ? 1 : 1 + random.below(9))
      rest = rest.dropFirst(batch.count)
      let list = "[" + batch.map { "E(\($0.key), 0, timestamp(\($0.time)))" }.joined(separator: ", ") + "]"
      appends.append(
        way == "rows"
          ? "appendEvent(writer, \(list)); engine.append!(rows); rows.clear!()" : "appendEvent(engine, \(list))")
    }
    return """
      class E { key :: INT; depth :: INT; eventTime :: TIMESTAMP; def E(k, d, t) { key = k; depth = d; eventTime = t } }
      class M : CEPMonitor {
        seen :: STRING VECTOR
        def M() {}
        \(rules.enumerated().map { $1.methods($0) }.joined(separator: "\n"))
        def onload() { \((0..<4).map { "add\($0)()" }.joined(separator: "; ")) }
      }
      rows = table(1:0, `type`bytes, [STRING, BLOB]); writer = streamEventSerializer("writer", E, rows)
      engine = createCEPEngine("order", <M()>, rows, E, useSystemTime=false)
      \(appends.joined(separator: "\n"))
      concat(getCEPEngineMonitor(engine, "order", "M").seen, " ")
      """
  }
}

private struct ModelEvent {
  let key: Int
  /// How many handlers have led to it; those of depth 2 cause nothing more.
  let depth: Int
  var time = 0
}

/// A listener, and the effect of its handler.
private struct ListenerRule {
  enum Trigger: CaseIterable { case all, equal, greater, equalWithin, equalExceeded, period }
  enum Effect: CaseIterable { case nothing, send, route, sendAndRouteTwo, listen }

  let trigger: Trigger
  let effect: Effect
  let key: Int
  let times: Int
  let milliseconds: Int
  /// The key of the events that it makes, and from 4 on the index of the rule that it adds.
  let next: Int

  init(_ random: inout SeededRandom) {
    trigger = random.element(of: Trigger.allCases)
    effect = random.element(of: Effect.allCases)
    key = random.below(4)
    times = random.element(of: [1, 2, 5, 20])
    milliseconds = 10 + random.below(100)
    next = random.below(4)
  }

  var takesEvent: Bool { trigger != .equalExceeded && trigger != .period }

  /// Rules from 4 on add no listeners, so that their number stays small.
  func methods(_ index: Int) -> String {
    let event = { (key: Int) in "E(\(key), depth + 1, timestamp(0))" }
    let action =
      switch effect {
      case .nothing: ""
      case .send: "sendEvent(\(event(next)))"
      case .route: "routeEvent(\(event(next)))"
      case .sendAndRouteTwo: "sendEvent(\(event(next))); routeEvent(\(event(0))); routeEvent(\(event(1)))"
      case .listen: index < 4 ? "add\(4 + next)()" : ""
      }
    let equal = "eventType='E', condition=<E.key = wanted>"
    let arguments =
      switch trigger {
      case .all: "eventType='any'"
      case .equal: equal
      case .greater: "eventType='E', condition=<E.key > wanted>"
      case .equalWithin: "\(equal), within=\(milliseconds)ms"
      case .equalExceeded: "\(equal), exceedTime=\(milliseconds)ms"
      case .period: "wait=\(milliseconds)ms"
      }
    return """
      def run\(index)(\(takesEvent ? "e" : "")) {
        depth = \(takesEvent ? "e.depth" : "0"); seen.append!("\(index):" + \(takesEvent ? "string(e.key)" : "\"t\""))
        if (depth < 2) { \(action) }
      }
      def add\(index)() { wanted = \(key); addEventListener(handler=run\(index), \(arguments), times=\(times)) }
      """
  }
}

private struct EventModel {
  private struct Listener {
    let rule: Int
    var callsLeft: Int
    var due: Int?
  }

  private let rules: [ListenerRule]
  private var listeners: [Listener] = []
  private var queue: [ModelEvent] = []
  private var now = 0
  private(set) var log: [String] = []

  init(_ rules: [ListenerRule]) { self.rules = rules }

  mutating func append(_ event: ModelEvent) {
    if listeners.isEmpty {
      now = event.time
      for rule in 0..<4 { listen(rule) }
    }
    while let index = nextTimer(dueBy: event.time) {
      let rule = rules[listeners[index].rule]
      now = listeners[index].due ?? now
      listeners[index].due = now + rule.milliseconds
      if rule.trigger == .equalWithin { listeners[index].callsLeft = 0 } else { fire(index, nil) }
      drain()
    }
    now = event.time
    queue.append(event)
    drain()
  }

  private func nextTimer(dueBy time: Int) -> Int? {
    listeners.indices.filter { listeners[$0].callsLeft > 0 && listeners[$0].due ?? .max <= time }
      .min { (listeners[$0].due ?? 0, $0) < (listeners[$1].due ?? 0, $1) }
  }

  private mutating func listen(_ index: Int) {
    let rule = rules[index]
    let isTimed = [.equalWithin, .equalExceeded, .period].contains(rule.trigger)
    listeners.append(Listener(rule: index, callsLeft: rule.times, due: isTimed ? now + rule.milliseconds : nil))
  }

  private mutating func drain() {
    while !queue.isEmpty {
      let event = queue.removeFirst()
      for index in listeners.indices where listeners[index].callsLeft > 0 {
        let rule = rules[listeners[index].rule]
        switch rule.trigger {
        case .all: fire(index, event)
        case .equal, .equalWithin: if event.key == rule.key { fire(index, event) }
        case .greater: if event.key > rule.key { fire(index, event) }
        case .equalExceeded: if event.key == rule.key { listeners[index].callsLeft = 0 }
        case .period: break
        }
      }
    }
  }

  private mutating func fire(_ index: Int, _ event: ModelEvent?) {
    let number = listeners[index].rule
    let (rule, depth) = (rules[number], (event?.depth ?? 0) + 1)
    listeners[index].callsLeft -= 1
    log.append("\(number):\(event.map { String($0.key) } ?? "t")")
    guard depth <= 2 else { return }
    switch rule.effect {
    case .nothing: break
    case .send: queue.append(ModelEvent(key: rule.next, depth: depth))
    case .route: queue.insert(ModelEvent(key: rule.next, depth: depth), at: 0)
    case .sendAndRouteTwo:
      queue.append(ModelEvent(key: rule.next, depth: depth))
      queue.insert(contentsOf: [ModelEvent(key: 1, depth: depth), ModelEvent(key: 0, depth: depth)], at: 0)
    case .listen: if number < 4 { listen(4 + rule.next) }
    }
  }
}
