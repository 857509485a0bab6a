import Synchronization
import WeirStorage
import WeirSyntax
import WeirTables

/// The lowered body of a function, shared by all closures made of it.
package final class FunctionCode {
  /// Cells of a frame: the return slot, the parameters, then captured variables and other locals as they occur.
  var frameSize = 1
  package var body: Action? {
    didSet {
      bodyReference = body.map { .passUnretained($0) }
      blockReference = (body as? BlockAction).map { .passUnretained($0) }
      let statements = (body as? BlockAction)?.members ?? [body].compactMap { $0 }
      let only = statements.count == 1 ? statements[0] as? ReturnAction : nil
      resultReference = only.map { .passUnretained($0.node) }
      probedReference.store(nil, ordering: .releasing)
      typed.reset()
      placed.withLock { $0 = nil }
    }
  }
  let typed = TypedFunction()
  /// False once the body is known to have no typed form.
  let mayBeTyped = Atomic(true)
  /// The value of a body that only returns one: it needs neither a statement nor the return slot.
  private(set) var resultReference: Unmanaged<Node>?
  /// `body` without a reference count, for calls. It does not change after the unit was lowered.
  private(set) var bodyReference: Unmanaged<Action>?
  /// `body` when it is a block, whose statements a call runs itself.
  private(set) var blockReference: Unmanaged<BlockAction>?
  /// `body` with probes; nil until a tool asks for it.
  let probedReference = Atomic<Unmanaged<ProbeBlock>?>(nil)
  /// Keeps that block, and those of earlier bodies, which may still be running.
  var probedBodies: [ProbeBlock] = []
  /// `body` with the places of its writes; nil until a pipeline asks for it.
  let placed: Mutex<PlacedBody?> = Mutex(nil)
  /// The default value of each parameter; nil for none.
  package var defaults: [ConstantNode?] = [] {
    didSet { hasOptionalParameters = !defaults.isEmpty }
  }
  private(set) var hasOptionalParameters = false
  /// The parameters, all of which must have a value when the body runs.
  let requiredParameters: Int
  /// The slots of the captured variables, in the order of the closure's captures.
  var captureSlots: [Int] = []
  /// Their names, in the same order.
  var captureNames: [String] = []
  /// The slots of the parameters and variables, which hide functions of their names.
  package var slots: [String: Int] = [:]
  /// The other functions that the body names, as they were when it was defined.
  package var functions: [String: Function] = [:]
  /// See `TableParameters`.
  var tableParameters: Set<String> = []
  /// The name of the class of a method, else that of the module.
  var owner: String?
  package var definition: FunctionDefinition
  /// The name of the module that the text belongs to.
  let module: String?

  package init(_ definition: FunctionDefinition, module: String?) {
    self.definition = definition
    self.module = module == "" ? nil : module
    requiredParameters = definition.parameters.count
  }
}

/// A function defined by a script; a closure when it captured variables.
package final class ScriptFunction: Function, @unchecked Sendable {
  package let code: FunctionCode
  /// The captured values, one for each of the code's capture slots.
  let captures: AnyVector?
  private let hasMutable: Bool

  init(name: String, parameters: FunctionParameters, code: FunctionCode, captures: AnyVector? = nil) {
    self.code = code
    self.captures = captures
    hasMutable = parameters.list.contains { $0.isMutable }
    super.init(name: name, parameters: parameters, isAggregate: code.definition.isAggregate)
  }

  package var definition: FunctionDefinition { code.definition }
  package override var runsScript: Bool { true }

  /// The captured values by the names that the body has for them.
  package func capturedValues() -> [(name: String, value: EmbeddedValue)] {
    guard let captures else { return [] }
    return (0..<captures.count).map { (code.captureNames[$0], EmbeddedValue(captures.cell(at: $0))) }
  }

  func hasSameCaptures(as other: ScriptFunction) throws -> Bool {
    guard let captures, let others = other.captures else { return captures == nil && other.captures == nil }
    return try ObjectEquality.equals(.vector(captures), .vector(others), tolerance: 0)
  }

  package override func invoke(_ call: borrowing Call) throws -> Cell {
    let frame = try enter(call.state)
    guard !hasMutable else {
      defer { leave(frame) }
      return try invokeChanging(call, frame)
    }
    var index = 0
    while index < call.count {
      // An empty slot is a plain word: writing over it releases nothing.
      (frame.locals + (index &+ 1)).initialize(to: call.arguments[index].copy())
      index &+= 1
    }
    return try runAndLeave(frame)
  }

  /// Arguments that the function may change are moved into its frame, and back when it ends, however it ends.
  private func invokeChanging(_ call: borrowing Call, _ frame: Frame) throws -> Cell {
    let locals = frame.locals
    for index in 0..<call.count {
      let isMutable = parameters.list[index].isMutable
      locals[index + 1] = isMutable ? exchange(call.arguments + index, .missing) : call.arguments[index].copy()
    }
    defer {
      for index in 0..<call.count where parameters.list[index].isMutable {
        call.arguments[index] = exchange(locals + index + 1, .missing)
      }
    }
    return try run(frame)
  }

  /// A frame for one call, every slot empty.
  /// - Throws: `.depth` when the stack ends.
  @inline(__always)
  func enter(_ state: UnsafeMutablePointer<ExecutionState>) throws -> Frame { try state.pushFrame(code.frameSize) }

  @inline(__always)
  func leave(_ frame: Frame) { frame.state.popFrame(frame, code.frameSize) }

  /// `run` and `leave` without a `defer`, which the compiler makes a function of its own.
  @inline(__always)
  func runAndLeave(_ frame: Frame, isComplete: Bool = false) throws -> Cell {
    do {
      let result = try run(frame, isComplete: isComplete)
      leave(frame)
      return result
    } catch {
      leave(frame)
      throw error
    }
  }

  /// Runs the body on a frame whose parameters are set.
  ///
  /// - Parameter isComplete: every parameter has a value.
  @inline(__always)
  func run(_ frame: Frame, isComplete: Bool = false) throws -> Cell {
    try frame.state.pointee.check()
    if frame.state.pointee.watchesCalls { return try runWatched(frame, isComplete: isComplete) }
    try prepare(frame, isComplete: isComplete)
    if code.mayBeTyped.load(ordering: .relaxed), case let result = code.typed.call(code, frame), !result.isMissing {
      return Cell(owning: result)
    }
    if let result = code.resultReference {
      do { return try result.eval(frame) } catch { throw name.isEmpty ? error : leaving(error, frame) }
    }
    guard let body = code.bodyReference else { throw undefined() }
    do {
      let completion = if let block = code.blockReference { try block.run(frame) } else { try body.run(frame) }
      guard case .returned = completion else { return .nothing }
    } catch { throw leaving(error, frame) }
    return exchange(frame.locals + returnSlot, .missing)
  }

  /// Runs the body within a statement that has a place.
  @inline(never)
  private func runPlaced(_ frame: Frame, isComplete: Bool) throws -> Cell {
    let state: UnsafeMutablePointer<ExecutionState> = frame.state
    let statement: ScriptPlace? = ScriptPlace.current.value
    guard statement?.isStatement == true, !state.pointee.needsEachCall, let body = code.placedBody.action else {
      return try state.running(at: statement?.unordered) { try run(frame, isComplete: isComplete) }
    }
    try prepare(frame, isComplete: isComplete)
    do {
      guard case .returned = try state.running(at: statement?.nextCall(), { try body.run(frame) }) else {
        return .nothing
      }
    } catch { throw leavingProbed(error, frame) }
    return exchange(frame.locals + returnSlot, .missing)
  }

  /// Refuses the call, or runs the body with places or probes.
  @inline(never)
  private func runWatched(_ frame: Frame, isComplete: Bool) throws -> Cell {
    if frame.state.pointee.placesCalls { return try runPlaced(frame, isComplete: isComplete) }
    // The rare steps are calls, so that this function saves few registers.
    let isReady = isComplete && captures == nil && !frame.state.pointee.refusesUserFunctions
    let body =
      if isReady, let body = code.probedReference.load(ordering: .acquiring) { body } else {
        try prepareWatched(frame, isComplete: isComplete)
      }
    guard let result = code.resultReference, let stack = frame.state.pointee.samples else {
      return try runProbed(body, frame)
    }
    do { return try body.evaluate(result, frame, stack) } catch { throw leavingProbed(error, frame) }
  }

  /// `prepare` after the check of the session's rights. Returns the body with its probes.
  @inline(never)
  private func prepareWatched(_ frame: Frame, isComplete: Bool) throws -> Unmanaged<ProbeBlock> {
    if frame.state.pointee.refusesUserFunctions { try frame.session.checkUserFunction() }
    try prepare(frame, isComplete: isComplete)
    let body = code.probedReference.load(ordering: .acquiring) ?? frame.session.probes.flatMap(code.addProbes)
    guard let body else { throw undefined() }
    return body
  }

  @inline(never)
  private func runProbed(_ body: Unmanaged<ProbeBlock>, _ frame: Frame) throws -> Cell {
    do {
      guard case .returned = try body.enter(frame, .passUnretained(code)) else { return .nothing }
    } catch { throw leavingProbed(error, frame) }
    return exchange(frame.locals + returnSlot, .missing)
  }

  @inline(never)
  private func leavingProbed(_ error: any Error, _ frame: Frame) -> any Error {
    name.isEmpty && code.resultReference != nil ? error : leaving(error, frame)
  }

  /// Fills in the default values and the captured variables.
  @inline(__always)
  private func prepare(_ frame: Frame, isComplete: Bool) throws {
    if !isComplete {
      if code.hasOptionalParameters { try fillDefaults(frame) }
      try checkRequired(frame)
    }
    if captures != nil { fillCaptures(frame) }
  }

  @inline(never)
  private func fillCaptures(_ frame: Frame) {
    guard let captures else { return }
    for index in 0..<captures.count { replace(frame.locals + code.captureSlots[index], captures.cell(at: index)) }
  }

  @inline(never)
  private func leaving(_ error: any Error, _ frame: Frame) -> any Error {
    // A copy of an error costs a tenth of a `throw`, so this one is changed in place.
    guard var own = ScriptError(exactly: error), own.span != .none else { return error }
    if frame.session.probes != nil { own = own.keeping(frame, of: code) }
    own.calls.leave(name)
    return own
  }

  @inline(never)
  private func undefined() -> KernelError { KernelError(.name, "the function `\(name)` is declared but not defined") }

  @inline(never)
  private func fillDefaults(_ frame: Frame) throws {
    for (index, node) in code.defaults.enumerated() where frame.locals[index + 1].isMissing {
      if let node { frame.locals[index + 1] = try node.eval(frame) }
    }
  }

  /// - Throws: `.arguments` when a parameter has no value.
  @inline(__always)
  private func checkRequired(_ frame: Frame) throws {
    var index = 1
    while index <= code.requiredParameters {
      if frame.locals[index].isMissing { throw frame.session.argumentCountError(self, index - 1) }
      index &+= 1
    }
  }
}
