import CWeir
import Weir
import WeirHost
import WeirRuntime
import WeirStorage
import WeirTables

// The functions of weir.h for sessions and tasks. The header documents them.

package typealias ForeignResult = UnsafeMutablePointer<OpaquePointer?>

@c @implementation
package func weir_open(_ options: UnsafePointer<weir_options>?, _ session: ForeignResult?) -> Int32 {
  open(session) { try ForeignWorkspace(options?.pointee ?? weir_options()) }
}

@c @implementation
package func weir_open_beside(_ other: OpaquePointer?, _ session: ForeignResult?) -> Int32 {
  let parent = ForeignSession.of(other)
  return open(session, parent: parent) { try required(parent, "other").openWorkspace() }
}

@c @implementation
package func weir_join(_ other: OpaquePointer?, _ session: ForeignResult?) -> Int32 {
  open(session) { try required(ForeignSession.of(other), "other").openWorkspace() }
}

private func open(
  _ session: ForeignResult?, parent: ForeignSession? = nil, in workspace: () throws -> ForeignWorkspace
) -> Int32 {
  session?.pointee = nil
  return ForeignError.status {
    let result = try required(session, "session")
    result.pointee = try ForeignSession(in: workspace(), parent: parent).retained()
  }
}

@c @implementation
package func weir_shutdown(_ session: OpaquePointer?, _ milliseconds: Int32) -> Bool {
  ForeignSession.of(session)?.shutDown(waitingUntil: Deadline(milliseconds: Int(milliseconds))) ?? true
}

@c @implementation
package func weir_is_drained(_ session: OpaquePointer?) -> Bool {
  ForeignSession.of(session)?.drain.isOver.load(ordering: .relaxed) ?? true
}

@c @implementation
package func weir_close(_ session: OpaquePointer?) {
  let deadline = CallbackGate.current.value == nil ? Deadline.never : Deadline(milliseconds: 0)
  _ = ForeignSession.taking(session)?.shutDown(waitingUntil: deadline)
}

@c @implementation
package func weir_interrupt(_ session: OpaquePointer?) { ForeignSession.of(session)?.cancel(nil) }

@c @implementation
package func weir_set_busy_timeout(_ session: OpaquePointer?, _ milliseconds: Int32) {
  ForeignSession.of(session)?.busyTimeout.withLock { $0 = BusyTimeout(milliseconds: Int(milliseconds)) }
}

@c @implementation
package func weir_store_tables(_ session: OpaquePointer?) {
  ForeignSession.of(session)?.storesTables.store(true, ordering: .relaxed)
}

@c @implementation
package func weir_set_temporary_home(_ session: OpaquePointer?) {
  ForeignSession.of(session)?.hasTemporaryHome.store(true, ordering: .relaxed)
}

/// - Parameter prepare: reads the arguments on the caller's thread, and gives the work for the session's thread.
private func start(_ pointer: OpaquePointer?, _ prepare: (ForeignOrigin) throws -> ForeignTask.Work) -> OpaquePointer {
  let session = ForeignSession.of(pointer)
  do {
    let session = try required(session, "session")
    return try session.start(prepare(session.origin)).retained()
  } catch {
    return ForeignTask(failing: error, in: session).retained()
  }
}

@c @implementation
package func weir_start(_ session: OpaquePointer?, _ script: UnsafePointer<CChar>?) -> OpaquePointer? {
  let session: ForeignSession? = ForeignSession.of(session)
  do {
    let origin: ForeignOrigin = try required(session, "session").origin
    let script: String = try requiredText(script, "script")
    return try session?.start(isShort: { $0.context.isShort(script, maySpill: nil) }) {
      try $0.valueOfLastStatement(script, name: "script").map { ForeignValue($0, from: origin) }
    }.retained()
  } catch {
    return ForeignTask(failing: error, in: session).retained()
  }
}

@c @implementation
package func weir_start_with(
  _ session: OpaquePointer?, _ script: UnsafePointer<CChar>?, _ names: UnsafePointer<UnsafePointer<CChar>?>?,
  _ values: UnsafePointer<OpaquePointer?>?, _ count: Int, _ show: weir_show?, _ context: UnsafeMutableRawPointer?
) -> OpaquePointer? {
  startScript(session, script, names, values, count, show, context, isCell: false)
}

@c @implementation
package func weir_start_cell(
  _ session: OpaquePointer?, _ script: UnsafePointer<CChar>?, _ show: weir_show?, _ context: UnsafeMutableRawPointer?
) -> OpaquePointer? {
  startScript(session, script, nil, nil, 0, show, context, isCell: true)
}

private func startScript(
  _ session: OpaquePointer?, _ script: UnsafePointer<CChar>?, _ names: UnsafePointer<UnsafePointer<CChar>?>?,
  _ values: UnsafePointer<OpaquePointer?>?, _ count: Int, _ show: weir_show?, _ context: UnsafeMutableRawPointer?,
  isCell: Bool
) -> OpaquePointer? {
  start(session) { origin in
    let script = try requiredText(script, "script")
    let names = try (0..<max(count, 0)).map { try requiredText(names?[$0], "names") }
    let values = try ForeignValue.all(values, count: count).map { try $0.value(for: origin) }
    let gate = try required(ForeignSession.of(session), "session").openWorkspace().gate
    func pass(_ value: Value) {
      let pointer = ForeignValue(value, from: origin).retained()
      gate.pass { show?(context, pointer) }
      ForeignValue.taking(pointer)
    }
    return { session in
      func run() throws -> Value? {
        try session.valueOfLastStatement(script, name: "script", show: show == nil ? nil : pass)
      }
      let value = try isCell ? session.runCell(run) : session.withVariables(zip(names, values).map { ($0, $1) }, run)
      return value.map { ForeignValue($0, from: origin) }
    }
  }
}

@c @implementation
package func weir_start_call(
  _ session: OpaquePointer?, _ function: UnsafePointer<CChar>?, _ arguments: UnsafePointer<OpaquePointer?>?,
  _ count: Int
) -> OpaquePointer? {
  start(session) { origin in
    let expression = try requiredText(function, "function")
    let values = try ForeignValue.all(arguments, count: count).map { try $0.value(for: origin) }
    return { session in
      guard let function = try session.valueOfLastStatement(expression, name: "function")?.cell.function else {
        throw KernelError.type("`\(expression)` is not a function, so it takes no arguments")
      }
      let result = try session.call(function, values)
      return result.heldCell.isMissing ? nil : ForeignValue(result, from: origin)
    }
  }
}

@c @implementation
package func weir_start_set(
  _ session: OpaquePointer?, _ name: UnsafePointer<CChar>?, _ value: OpaquePointer?
) -> OpaquePointer? {
  start(session) { origin in
    let (name, value) = (try requiredText(name, "name"), try ForeignValue.of(value)?.value(for: origin))
    guard name.first?.isNumber == false, name.allSatisfy({ $0 == "_" || $0.isLetter || $0.isNumber }) else {
      throw KernelError(.name, "`\(name)` is not a name for a variable")
    }
    return { session in
      let function = value?.cell.function as? BuiltinFunction
      if let function { session.context.register(function, as: name) }
      session[name] = function == nil ? value : nil
      return nil
    }
  }
}

@c @implementation
package func weir_start_get(_ session: OpaquePointer?, _ name: UnsafePointer<CChar>?) -> OpaquePointer? {
  start(session) { origin in
    let name = try requiredText(name, "name")
    return { session in
      // A statement waits for the handlers of the rows that the session has appended.
      try session.evaluate("NULL")
      return session[name].map { ForeignValue($0, from: origin) }
    }
  }
}

@c @implementation
package func weir_start_watch(
  _ session: OpaquePointer?, _ topic: UnsafePointer<CChar>?, _ function: OpaquePointer?
) -> OpaquePointer? {
  start(session) { origin in
    let topic = try requiredText(topic, "topic")
    let value = try ForeignValue.required(function).value(for: origin)
    return { session in
      guard let function = value.cell.function else { throw KernelError.type("`function` must be a function") }
      try session.observeEnd(of: topic, with: function)
      return nil
    }
  }
}

@c @implementation
package func weir_start_flush(_ session: OpaquePointer?, _ subscriber: OpaquePointer?) -> OpaquePointer? {
  start(session) { _ in
    let origin = try required(ForeignSession.of(subscriber), "subscriber").rowOrigin
    return { session in
      try session.deliverLastRows(of: origin)
      return nil
    }
  }
}

@c @implementation
package func weir_wait(_ task: OpaquePointer?, _ milliseconds: Int32) -> Bool {
  ForeignTask.of(task)?.wait(until: Deadline(milliseconds: Int(milliseconds))) ?? true
}

@c @implementation
package func weir_cancel(_ task: OpaquePointer?) { ForeignTask.of(task)?.cancel() }

@c @implementation
package func weir_abandon(_ task: OpaquePointer?) { ForeignTask.taking(task)?.cancel() }

@c @implementation
package func weir_finish(_ task: OpaquePointer?, _ result: ForeignResult?) -> Int32 {
  let task = ForeignTask.taking(task)
  _ = task?.wait(until: .never)
  return ForeignValue.give(result, task?.session) { try required(task?.outcome, "task").get() }
}

@c @implementation
package func weir_run(_ session: OpaquePointer?, _ script: UnsafePointer<CChar>?, _ result: ForeignResult?) -> Int32 {
  weir_finish(weir_start(session, script), result)
}

@c @implementation
package func weir_call(
  _ session: OpaquePointer?, _ function: UnsafePointer<CChar>?, _ arguments: UnsafePointer<OpaquePointer?>?,
  _ count: Int, _ result: ForeignResult?
) -> Int32 {
  weir_finish(weir_start_call(session, function, arguments, count), result)
}

@c @implementation
package func weir_set(_ session: OpaquePointer?, _ name: UnsafePointer<CChar>?, _ value: OpaquePointer?) -> Int32 {
  weir_finish(weir_start_set(session, name, value), nil)
}

@c @implementation
package func weir_get(_ session: OpaquePointer?, _ name: UnsafePointer<CChar>?, _ result: ForeignResult?) -> Int32 {
  weir_finish(weir_start_get(session, name), result)
}
