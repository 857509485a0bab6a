import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Functions that scripts call from outside of monitors.
extension EventCatalog {
  static let engines: [Builtin] = [
    Builtin("streamEventSerializer(name, eventSchema, outputTable, [eventTimeField], [commonField])") { call in
      let serializer = try EventSerializer(call)
      try EngineBoard.of(call.session).add(serializer)
      return serializer.copiedForAssignment()
    },
    Builtin(
      "createCEPEngine(name, monitors, dummyTable, eventSchema, [deserializeParallelism=1], [timeColumn], "
        + "[eventQueueDepth=1024], [outputTable], [dispatchKey], [dispatchBucket], [useSystemTime=true], "
        + "[eventTimeField='eventTime'])"
    ) { call in
      guard call.presentMonitor == nil else { throw KernelError.unsupported("a monitor cannot create a CEP engine") }
      let engine = try EventEngine(try EventEngineOptions(call), by: call.session)
      try engine.start()
      return engine.copiedForAssignment()
    },
    Builtin("appendEvent(engine, events)") { call in
      switch try call.engineObject(0) {
      case let engine as EventEngine: try engine.append(events: call[1])
      case let serializer as EventSerializer: try serializer.append(try call.members(1))
      default: throw call.expected(0, "a CEP engine, a serializer, or the name of one")
      }
      return .missing
    },
    Builtin(
      "appendEventWithResponse(engine, event, responseType, [timeout=5000], [condition], [returnType='instance'])"
    ) { call in
      let form = try call.string(5, default: "instance")
      guard form == "instance" || form == "dict" else { throw call.invalid(5, "must be \"instance\" or \"dict\"") }
      return try call.eventEngine(0).request(
        call[1], responseType: try call.string(2), condition: try call.condition("condition"),
        milliseconds: try call.positiveNumber("timeout") ?? 5000, asDictionary: form == "dict", by: call.session)
    },
    Builtin("getCEPEngineStat(engine)") { call in .dictionary(try call.eventEngine(0).detailedStatus()) },
    Builtin("getCEPEngineMonitor(engine, subEngineName, [monitorName])") { call in
      try call.withSubEngine { subEngine in
        guard call.isGiven("monitorName") else {
          return try call.dictionary(of: subEngine.monitorsInOrder.filter { !$0.isSpawned })
        }
        return try call.namedMonitor(in: subEngine).value(in: call.session)
      }
    },
    Builtin("getCEPEngineSubMonitor(engine, subEngineName, monitorName)") { call in
      try call.withSubEngine { subEngine in
        let top = try call.namedMonitor(in: subEngine)
        let below = subEngine.monitorsInOrder.filter { monitor in
          monitor.isSpawned && (top.isSpawned ? monitor.parentNumber : monitor.rootNumber) == top.number
        }
        return try call.dictionary(of: below)
      }
    },
  ]
}

extension Call {
  fileprivate func withSubEngine(_ body: (SubEngine) throws -> Cell) throws -> Cell {
    let engine = try eventEngine(0)
    // A monitor gives its attributes and methods, and so the rights of the engine's author.
    if engine.user != session.user { try session.requireAdministrator(name) }
    guard self[1].isScalar else { throw expected(1, "a string") }
    let name = self[1].text
    return try engine.inspect {
      guard let subEngine = engine.subEngine(named: name) else {
        throw KernelError(.name, "the engine '\(engine.name)' has no sub-engine '\(name)'")
      }
      return try body(subEngine)
    }
  }

  fileprivate func namedMonitor(in subEngine: SubEngine) throws -> EventMonitor {
    let name = try string(2)
    guard let monitor = subEngine.monitors[ByteKey(name)] else {
      throw KernelError(.name, "the sub-engine '\(subEngine.name)' has no monitor '\(name)'")
    }
    return monitor
  }

  fileprivate func dictionary(of monitors: [EventMonitor]) throws -> Cell {
    let result = try DictionaryObject.record()
    for monitor in monitors { try result.put(monitor.name, monitor.value(in: session)) }
    return .dictionary(result)
  }
}
