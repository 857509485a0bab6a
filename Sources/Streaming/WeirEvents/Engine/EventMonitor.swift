import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

/// One instance of a monitor class in a sub-engine, with its listeners. While its code runs, it is the session's
/// `engineScope`.
final class EventMonitor: EngineNamespace, @unchecked Sendable {
  // Unchecked: the lock of the engine guards what changes.
  let subEngine: SubEngine
  /// The order of creation within the sub-engine.
  let number: Int
  /// The number of the monitor that spawned this one; nil for one of `monitors`. A reference would keep all ended
  /// ancestors in memory.
  let parentNumber: Int?
  /// The number of its ancestor among `monitors`, or its own.
  let rootNumber: Int
  var name = ""
  /// Nil while the constructor runs.
  var instance: InstanceObject?
  private(set) var listeners: [ByteKey: Listener] = [:]
  var isEnded = false
  /// For each name that was given more than once, the last number after it.
  private var repeatCounts: [ByteKey: Int] = [:]
  private var lastHandler: BoundMethod?

  init(in subEngine: SubEngine, number: Int, parent: EventMonitor?) {
    self.subEngine = subEngine
    self.number = number
    parentNumber = parent?.number
    rootNumber = parent?.rootNumber ?? number
  }

  var isSpawned: Bool { parentNumber != nil }
  var engine: EventEngine { subEngine.engine }
  var board: EngineBoard { subEngine.board }

  /// Runs `body` with this as the present monitor.
  /// - Precondition: the task has entered the engine.
  @inline(__always)
  func running<Value: ~Copyable>(_ body: (SessionContext) throws -> Value) rethrows -> Value {
    let session = subEngine.session
    let outer = session.engineScope
    session.engineScope = self
    defer { session.engineScope = outer }
    return try body(session)
  }

  /// Calls a method without arguments, if the class has it.
  func callIfDefined(_ method: String) throws {
    guard let function = instance?.bound(method) else { return }
    let none = ArgumentSlab(count: 0)
    _ = try running { try $0.call(function, none.cells, count: 0) }
  }

  // MARK: Listeners

  /// `name`, or with a number after it when a listener of this monitor has it.
  func freeListenerName(like name: String) -> String {
    var free = name
    while listeners[ByteKey(free)] != nil {
      let number = repeatCounts[ByteKey(name), default: 0] + 1
      repeatCounts[ByteKey(name)] = number
      free = name + String(number)
    }
    return free
  }

  /// The handler of the previous listener if it is the same method, so that many listeners need one object.
  func shared(_ handler: Function) -> Function {
    guard let method = handler as? BoundMethod else { return handler }
    if let lastHandler, lastHandler.method === method.method, lastHandler.instance === method.instance {
      return lastHandler
    }
    lastHandler = method
    return method
  }

  func add(_ listener: Listener) { listeners[ByteKey(listener.name)] = listener }
  func remove(_ listener: Listener) { listeners[ByteKey(listener.name)] = nil }

  // MARK: Other sessions

  func confined(_ handler: Function) -> Function {
    BuiltinFunction(
      Builtin("handler(args...)") { [self] call in
        var result = Cell.nothing
        try engine.enter {
          guard !isEnded else { return }
          var (inward, outward) = (ValueCopier(into: subEngine.session), ValueCopier(into: call.session))
          let arguments = ArgumentSlab(count: call.count)
          for index in 0..<call.count { arguments[index] = try inward.copy(call[index]) }
          result = try outward.copy(try running { try $0.call(handler, arguments.cells, count: arguments.count) })
        }
        return result
      })
  }

  /// The instance as a value of `session`: itself in the engine's session, else a proxy.
  func value(in session: SessionContext) -> Cell {
    guard let instance else { return .void }
    guard session !== subEngine.session else { return instance.cell }
    return InstanceObject.standing(for: MonitorProxy(self, instance), of: instance.classObject).cell
  }
}

/// Reads and changes a monitor from another session, under the lock of its engine.
final class MonitorProxy: InstanceProxy {
  let monitor: EventMonitor
  private let instance: InstanceObject

  fileprivate init(_ monitor: EventMonitor, _ instance: InstanceObject) {
    self.monitor = monitor
    self.instance = instance
  }

  func member(_ name: String) throws -> Cell {
    try monitor.engine.inspect {
      if let method = instance.bound(name) { return .function(monitor.confined(method)) }
      var copier = ValueCopier(into: SessionContext.ofTask.value)
      return try copier.copy(try instance.member(name))
    }
  }

  func assign(_ name: String, _ value: borrowing Cell) throws {
    try monitor.engine.inspect {
      var copier = ValueCopier(into: monitor.subEngine.session)
      try instance.assign(name, try copier.copy(value))
    }
  }
}
