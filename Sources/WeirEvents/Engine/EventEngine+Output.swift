import WeirHost
import WeirRuntime
import WeirStreams
import WeirTables

// Events that leave the engine: to a serializer, and to callers that wait for a response.
extension EventEngine {
  /// - Parameters:
  ///   - time: replaces the event's time in its row.
  ///   - outputName: the name of a serializer; empty when the engine has one.
  /// - Throws: `.value` when no serializer is meant and no caller takes the event.
  func emit(_ event: InstanceObject, time: EmbeddedValue?, to outputName: String) throws {
    let outputs = options.outputs
    let output = outputName.isEmpty && outputs.count == 1 ? outputs[0] : outputs.first { $0.name == outputName }
    guard output != nil || outputs.isEmpty else {
      let names = outputs.map(\.name).joined(separator: ", ")
      throw KernelError.value("emitEvent: `outputName` must be one of \(names); got '\(outputName)'")
    }
    let events = AnyVector(capacity: 1)
    events.push(event.cell)
    try output?.append(events, time: time)
    guard try responses.offer(event, in: session) || output != nil else {
      throw KernelError.value("emitEvent: the engine '\(name)' has no `outputTable`")
    }
    emittedCount += 1
  }

  /// Appends an event, and waits for the first emitted event of a type that meets the condition.
  /// - Returns: the response as an instance of the class of `caller`, or its fields in a dictionary.
  /// - Throws: `.value` after the timeout.
  func request(
    _ event: borrowing Cell, responseType: String, condition: CodeObject?, milliseconds: Int, asDictionary: Bool,
    by caller: SessionContext
  ) throws -> Cell {
    guard !isEnteredByThisTask else {
      throw KernelError.value("a monitor cannot wait for a response of its own engine")
    }
    let deadline = Deadline(milliseconds: milliseconds)
    let response = try inspect {
      var copier = ValueCopier(into: session)
      let test = try condition.map { code in
        let own = try copier.copy(code, of: caller)
        return EventCondition(try ConditionTemplate(own, type: responseType, in: session), own, owner: nil)
      }
      return responses.add(responseType, test)
    }
    defer { responses.remove(response) }
    try append(events: event)
    guard let instance = try responses.wait(for: response, until: deadline) else {
      throw KernelError.value("the engine '\(name)' has emitted no matching \(responseType) within \(milliseconds) ms")
    }
    return try inspect {
      var copier = ValueCopier(into: caller)
      guard asDictionary else { return try copier.copy(instance).cell }
      let fields = try DictionaryObject.record()
      try fields.put("eventType", .string(responseType))
      for name in instance.fieldNames { try fields.put(name, try copier.copy(try instance.attribute(name))) }
      return .dictionary(fields)
    }
  }
}

/// The calls of `appendEventWithResponse` that wait.
final class PendingResponses {
  final class Response {
    let type: String
    let condition: EventCondition?
    /// Written and read under the monitor.
    fileprivate var outcome: Result<InstanceObject, any Error>?

    fileprivate init(_ type: String, _ condition: EventCondition?) {
      self.type = type
      self.condition = condition
    }
  }

  private let monitor = Monitor()
  private var waiting: [Response] = []

  func add(_ type: String, _ condition: EventCondition?) -> Response {
    let response = Response(type, condition)
    monitor.withLock { waiting.append(response) }
    return response
  }

  func remove(_ response: Response) { monitor.withLock { waiting.removeAll { $0 === response } } }

  /// Gives an event to all callers that wait for such a one. An error of a condition goes to its caller.
  /// - Returns: whether a caller waits for this type.
  func offer(_ event: InstanceObject, in session: SessionContext) throws -> Bool {
    let candidates = monitor.withLock { waiting.filter { $0.type == event.classObject.ownName } }
    for response in candidates {
      let outcome: Result<InstanceObject, any Error>
      do {
        guard try response.condition?.holds(for: event, in: session) ?? true else { continue }
        var copier = ValueCopier()
        outcome = .success(try copier.copy(event))
      } catch { outcome = .failure(error) }
      monitor.withLock {
        response.outcome = response.outcome ?? outcome
        monitor.wakeAll()
      }
    }
    return !candidates.isEmpty
  }

  /// - Returns: nil after the deadline.
  func wait(for response: Response, until deadline: Deadline) throws -> InstanceObject? {
    try monitor.withLock {
      while response.outcome == nil, Deadline(milliseconds: 0) < deadline {
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: "a response of an engine", until: deadline)
        }
      }
      return try response.outcome?.get()
    }
  }
}
