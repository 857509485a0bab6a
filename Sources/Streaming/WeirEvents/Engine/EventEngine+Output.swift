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
    guard try responses.offer(event) || output != nil else {
      throw KernelError.value("emitEvent: the engine '\(name)' has no `outputTable`")
    }
    emittedCount += 1
  }

  /// Appends an event, and waits for the first emitted event of a type that meets the condition. The condition
  /// runs in the session of `caller`, and so with its rights.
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
    let test = try condition.map { code in
      var copier = ValueCopier()
      let own = try copier.copy(code, of: caller)
      return EventCondition(try ConditionTemplate(own, type: responseType, in: caller), own, owner: nil)
    }
    let response = responses.add(responseType, takesFirst: test == nil)
    defer { responses.remove(response) }
    try append(events: event)
    // A response has the engine's class, whose methods only the holder of the lock may call.
    let found = try responses.wait(for: response, until: deadline) { candidate in
      try inspect { try test?.holds(for: candidate, in: caller) ?? true }
    }
    guard let instance = found else {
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
    /// Whether the caller has no condition, and needs only one event.
    let takesFirst: Bool
    /// Copies of the emitted events that the caller has not tested yet. Written and read under the monitor.
    fileprivate var candidates: [InstanceObject] = []

    fileprivate init(_ type: String, takesFirst: Bool) {
      self.type = type
      self.takesFirst = takesFirst
    }
  }

  private let monitor = Monitor()
  private var waiting: [Response] = []

  func add(_ type: String, takesFirst: Bool) -> Response {
    let response = Response(type, takesFirst: takesFirst)
    monitor.withLock { waiting.append(response) }
    return response
  }

  func remove(_ response: Response) { monitor.withLock { waiting.removeAll { $0 === response } } }

  /// Gives a copy of an event to each caller that waits for its type.
  /// - Returns: whether there is such a caller.
  func offer(_ event: InstanceObject) throws -> Bool {
    let responses = monitor.withLock { waiting.filter { $0.type == event.classObject.ownName } }
    for response in responses {
      var copier = ValueCopier()
      let copy = try copier.copy(event)
      monitor.withLock {
        if !response.takesFirst || response.candidates.isEmpty { response.candidates.append(copy) }
        monitor.wakeAll()
      }
    }
    return !responses.isEmpty
  }

  /// - Returns: the first event that `matches`; nil after the deadline.
  func wait(
    for response: Response, until deadline: Deadline, matches: (InstanceObject) throws -> Bool
  ) throws -> InstanceObject? {
    while true {
      let candidates = try takeCandidates(of: response, until: deadline)
      let isOverdue = !(Deadline(milliseconds: 0) < deadline)
      if let found = try candidates.first(where: matches) { return found }
      if isOverdue { return nil }
    }
  }

  private func takeCandidates(of response: Response, until deadline: Deadline) throws -> [InstanceObject] {
    try monitor.withLock {
      while response.candidates.isEmpty, Deadline(milliseconds: 0) < deadline {
        try Interruption.explaining { () throws(WaitFailure) in
          try monitor.waitInterruptibly(for: "a response of an engine", until: deadline)
        }
      }
      defer { response.candidates = [] }
      return response.candidates
    }
  }
}
