import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions that monitors call.
extension EventCatalog {
  static let monitors: [Builtin] = [
    Builtin(
      "addEventListener(handler, [eventType], [condition], [times='all'], [at], [wait], [within], [exceedTime], "
        + "[name], [monitor])"
    ) { call in
      let monitor = try call.receivingMonitor()
      guard try call.requireMonitor().subEngine === monitor.subEngine else {
        throw call.invalid(call.index(of: "monitor"), "belongs to another sub-engine")
      }
      return try monitor.subEngine.addListener(try ListenerRequest(call), to: monitor).copiedForAssignment()
    }.receiving(as: "monitor"),
    Builtin("getEventListener([listenerName], [monitor])") { call in
      let monitor = try call.receivingMonitor()
      return try monitor.engine.inspect {
        if let name = try call.names("listenerName").first {
          guard let listener = monitor.listeners[ByteKey(name)] else {
            throw KernelError(.name, "the monitor '\(monitor.name)' has no listener '\(name)'")
          }
          return listener.copiedForAssignment()
        }
        let all = try DictionaryObject.record()
        for listener in monitor.listeners.values.sorted(by: { $0.number < $1.number }) {
          try all.put(listener.name, listener.copiedForAssignment())
        }
        return .dictionary(all)
      }
    }.receiving(as: "monitor"),
    Builtin("terminate(listener)") { call in
      guard let listener = call[0].resource as? Listener else { throw call.expected(0, "a listener") }
      try listener.monitor.engine.enter { listener.monitor.subEngine.end(listener) }
      return .missing
    },
    Builtin("sendEvent(event)") { call in
      try call.requireMonitor().subEngine.send(try call.copiedEvent(), isRouted: false)
      return .missing
    },
    Builtin("routeEvent(event)") { call in
      try call.requireMonitor().subEngine.send(try call.copiedEvent(), isRouted: true)
      return .missing
    },
    Builtin("emitEvent(event, [eventTimeField], [outputName])") { call in
      let monitor = try call.requireMonitor()
      let event = try call.event()
      let field = try call.names("eventTimeField").first
      if let field { _ = try event.attribute(field) }
      let time = field == nil ? nil : EmbeddedValue(monitor.subEngine.presentTime)
      try monitor.engine.emit(event, time: time, to: try call.string(2, default: ""))
      return .missing
    },
    Builtin("spawnMonitor(name, [handler], args...)") { call in try spawn(call) },
    Builtin("destroyMonitor([monitor])") { call in
      let monitor = try call.receivingMonitor()
      try monitor.engine.enter { try monitor.subEngine.destroy(monitor) }
      return .missing
    },
    Builtin("stopSubEngine()") { call in
      try call.requireMonitor().subEngine.stop()
      return .missing
    },
  ]

  /// Also takes `self.spawnMonitor(…)`, and the old form without a name.
  private static func spawn(_ call: borrowing Call) throws -> Cell {
    let parent = try call.requireMonitor()
    var place = call[0].instance != nil && call[0].instance === parent.instance ? 1 : 0
    let name = call[place].stringValue
    if name != nil { place += 1 }
    guard let method = call[place].function as? BoundMethod, method.instance === parent.instance else {
      throw KernelError.type("\(call.name): `handler` must be a method of this monitor")
    }
    try call.session.checkArgumentCount(method, call.count - place - 1)
    let monitor = try parent.subEngine.spawn(from: parent, named: name)
    guard let instance = monitor.instance else { preconditionFailure("a spawned monitor has no instance") }
    _ = try monitor.running { _ in
      try FunctionCall.apply(method.bound(to: instance), toArgumentsOf: call, from: place + 1)
    }
    return instance.cell
  }
}

extension Call {
  /// The first argument as an instance; a dictionary is converted.
  fileprivate func event() throws -> InstanceObject {
    if let instance = self[0].instance, instance.proxy == nil { return instance }
    guard let dictionary = self[0].dictionary, dictionary.keyType.isLiteral,
      let name = try dictionary.value(.string("eventType"))?.stringValue
    else { throw expected(0, "an instance of a class, or a dictionary with `eventType`") }
    let classObject = try session.classObject(named: name)
    let type = EventType(classObject)
    return try InstanceObject(classObject) { try type.value($0, of: self[0]) }
  }

  /// The event with the values that its fields have now: the sender may change its instance afterwards.
  fileprivate func copiedEvent() throws -> InstanceObject {
    let event = try event()
    return InstanceObject(event.classObject) { event.field(at: $0).copiedForAssignment() }
  }
}
