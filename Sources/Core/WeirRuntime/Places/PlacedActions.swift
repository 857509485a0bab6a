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
  /// Whether a call runs a `PlacedBody`, and nothing else.
  fileprivate var hasPlacedBody: Bool {
    (self as? PartialFunction)?.target.hasPlacedBody ?? ((self as? ScriptFunction)?.code.placedBody != nil)
  }
}

extension SessionContext {
  /// Runs a pipeline's call of a function, whose changes of stored tables then get places in the task's round.
  /// - Parameter function: nil for a call that has no fixed order among those of its round.
  package func placingWrites<Value: ~Copyable>(
    of function: Function?, _ call: () throws -> Value
  ) rethrows -> Value {
    let outer: ScriptPlace? = ScriptPlace.current.value
    let round: WriteRound? = WriteRound.ofTask.flatMap { function?.hasPlacedBody == true ? $0 : nil }
    guard round != nil || outer != nil else { return try call() }
    return try state.running(at: round.flatMap(ScriptPlace.root) ?? outer?.unordered, call)
  }

  /// Returns the place of a built-in's loop over calls of a function; nil if they need none.
  func placeOfCalls(of function: Function) -> ScriptPlace? {
    state.pointee.placesCalls && function.hasPlacedBody ? ScriptPlace.current.value?.nextCall() : nil
  }
}
