import WeirStorage
import WeirTables

/// A statement that runs at its `ScriptPlace`.
final class PlacedAction: Action {
  private let action: Action
  private let laterCount: Int

  init(_ action: Action, before laterCount: Int) {
    self.action = action
    self.laterCount = laterCount
    super.init(span: action.span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    try frame.state.running(at: ScriptPlace.current.value?.statement(before: laterCount)) { try action.run(frame) }
  }
}

/// A `for` whose turns have a `ScriptPlace` each.
final class PlacedLoop: Action {
  private let loop: ForAction
  private let body: Action
  private let laterCount: Int

  init(_ loop: ForAction, body: Action, before laterCount: Int) {
    self.loop = loop
    self.body = body
    self.laterCount = laterCount
    super.init(span: loop.span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let place: ScriptPlace? = ScriptPlace.current.value?.statement(before: laterCount)
    var cursor: LoopCursor = try loop.start(frame)
    return try loop.turns(&cursor, frame) { remaining in
      try frame.state.running(at: place?.turn(before: Int(clamping: remaining))) { try body.run(frame) }
    }
  }
}

/// A copy of the body of a function, inside the change of rights of the original body.
final class GuardedCopy: Action {
  private let body: Action
  private let guarding: any GuardingAction

  init(_ body: Action, in guarding: any GuardingAction) {
    self.body = body
    self.guarding = guarding
    super.init(span: body.span)
  }

  override func run(_ frame: Frame) throws -> Completion { try guarding.run(body, frame) }
}

extension UnsafeMutablePointer<ExecutionState> {
  @inline(__always)
  func running<Value: ~Copyable>(at place: ScriptPlace?, _ body: () throws -> Value) rethrows -> Value {
    let outer: (place: ScriptPlace?, placesCalls: Bool) = (ScriptPlace.current.value, pointee.placesCalls)
    ScriptPlace.current.value = place
    pointee.placesCalls = place?.isStatement == true
    defer {
      ScriptPlace.current.value = outer.place
      pointee.placesCalls = outer.placesCalls
    }
    return try body()
  }
}

extension Function {
  /// The `PlacedBody.signature` if a call runs such a body, and nothing else.
  fileprivate var placeSignature: UInt64? {
    if let partial = self as? PartialFunction { return partial.target.placeSignature }
    guard let body = (self as? ScriptFunction)?.code.placedBody, body.action != nil else { return nil }
    return body.signature
  }
}

extension SessionContext {
  /// Runs a pipeline's call of a function, whose changes of stored tables then get places in the task's round.
  /// - Parameter rows: the input of a step of a graph, which may have several calls in a round.
  package func placingWrites<Value: ~Copyable>(
    of function: Function, over rows: [Vector] = [], _ call: () throws -> Value
  ) rethrows -> Value {
    guard let round = WriteRound.ofTask else { return try call() }
    let recordedReads: Bool = exchange(&state.pointee.recordsReads, with: round.journal != nil)
    defer { state.pointee.recordsReads = recordedReads }
    guard var key = function.placeSignature else { return try call() }
    if rows.first?.count ?? 0 > 0 { key &+= round.stepKey &+ RecordedRead.digest(rows) }
    return try state.running(at: ScriptPlace.root(key, in: round), call)
  }

  /// Returns the place of a built-in's loop over calls of a function; nil if they need none.
  func placeOfCalls(of function: Function) -> ScriptPlace? {
    guard state.pointee.placesCalls, !function.runsScript || function.placeSignature != nil else { return nil }
    return ScriptPlace.current.value?.nextCall()
  }

  /// Takes the task out of a statement of another session, which does not count the turns of this one.
  /// - Returns: the place to restore; nil for none.
  @inline(never)
  func leavePlace() -> ScriptPlace? {
    guard !state.pointee.placesCalls, let place = ScriptPlace.current.value, place.isStatement else { return nil }
    ScriptPlace.current.value = place.unordered
    return place
  }
}
