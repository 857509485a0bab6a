import WeirSyntax
import WeirTables

final class BlockAction: Action {
  let members: [Action]
  fileprivate let actions: ChildList<Action>

  init(_ actions: [Action], span: SourceSpan) {
    members = actions
    self.actions = ChildList(actions)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion { try Unmanaged.passUnretained(self).run(frame) }
}

extension Unmanaged<BlockAction> {
  /// Runs the statements in order, up to one that does not end normally.
  @inline(__always)
  func run(_ frame: Frame) throws -> Completion {
    var index = 0
    while index < _withUnsafeGuaranteedRef({ $0.actions.count }) {
      let completion = try _withUnsafeGuaranteedRef { $0.actions[index] }.run(frame)
      guard case .normal = completion else { return completion }
      index &+= 1
    }
    return .normal
  }
}

/// An expression as a statement inside a function or block: its value is dropped.
final class ExpressionAction: Action {
  let node: Node

  init(_ node: Node) {
    self.node = node
    super.init(span: node.span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    _ = try node.eval(frame)
    return .normal
  }
}

/// An expression as a statement of a script: its value is shown.
final class ShowAction: Action {
  let node: Node
  /// Whether the value only confirms a call, as the topic of `subscribeTable` does. It stays out of CSV and JSON.
  let isReceipt: Bool
  /// Whether the value is the argument that a built-in such as `append!` has changed; see `Function.answer`.
  private let isChange: Bool

  init(_ node: Node, isReceipt: Bool = false, isChange: Bool = false) {
    self.node = node
    self.isReceipt = isReceipt
    self.isChange = isChange
    super.init(span: node.span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let value = try node.eval(frame)
    guard !value.isMissing, !(value.isNothing && node.isCall) else { return .normal }
    if isChange, value.table?.hasRowsOnDisk == true { return .normal }
    if isReceipt, (frame.session.output as? any ShellOutput)?.isForPrograms == true { return .normal }
    // A call that returns a table, an engine or a stream graph for further calls does not display it.
    if node.isCall, value.heapKind == .resource, value.rowTarget != nil || value.object is any MethodReceiver {
      if frame.session.output.takesHandles { try frame.session.output.show(value, in: frame.session) }
      return .normal
    }
    if value.segmentedTable != nil, !(frame.session.output is any ClientOutput) {
      throw placed(KernelError.segmentedAccess)
    }
    do { try value.table?.requireRightToRead() } catch {
      // `append!` returns its table also to a user who may only insert.
      if node.isCall { return .normal }
      throw placed(error)
    }
    do {
      if value.heapKind == .instance {
        try InstanceObject.show(value, by: "repr", in: frame.session) {
          try frame.session.output.show(value, in: frame.session)
        }
      } else {
        try RetainedRowScope.run { try frame.session.output.show(value, in: frame.session) }
      }
    } catch { throw placed(error) }
    return .normal
  }
}

/// The end of a function whose body is one expression.
final class ReturnAction: Action {
  private let value: Operand
  var node: Node { value.node }

  init(_ node: Node, span: SourceSpan) {
    value = Operand(node)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    // Nothing stood in the slot: it is emptied when the frame is made, and a function returns once.
    let known = value.words(frame)
    (frame.locals + returnSlot).initialize(to: known.isPlain ? Cell(owning: known) : try value.node.eval(frame))
    return .returned
  }
}

final class BreakAction: Action {
  override func run(_ frame: Frame) throws -> Completion { .broken }
}

final class ContinueAction: Action {
  override func run(_ frame: Frame) throws -> Completion { .continued }
}

final class IfAction: Action {
  let condition: Node
  let then: Action
  let otherwise: Action?

  init(_ condition: Node, then: Action, otherwise: Action?, span: SourceSpan) {
    self.condition = condition
    self.then = then
    self.otherwise = otherwise
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    if try condition.evalCondition(frame) { return try then.run(frame) }
    return try otherwise?.run(frame) ?? .normal
  }
}

/// `if` with one `else if` or more.
final class BranchesAction: Action {
  let branches: [(condition: Node, body: Action)]
  let otherwise: Action?

  init(_ branches: [(condition: Node, body: Action)], otherwise: Action?, span: SourceSpan) {
    self.branches = branches
    self.otherwise = otherwise
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    for branch in branches where try branch.condition.evalCondition(frame) { return try branch.body.run(frame) }
    return try otherwise?.run(frame) ?? .normal
  }
}

/// Does nothing: a definition, whose work was done when the script was lowered.
final class EmptyAction: Action {
  override func run(_ frame: Frame) throws -> Completion { .normal }
}

final class ThrowAction: Action {
  let node: Node

  init(_ node: Node, span: SourceSpan) {
    self.node = node
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let value = try node.eval(frame)
    if let pair = value.pair, pair.elements.type.isLiteral {
      let error = ScriptError(.user, pair.elements.text(at: 1), at: span)
      throw frame.session.caughtErrors.error(for: value).map(error.continuing) ?? error
    }
    guard value.isScalar else {
      throw ScriptError(.type, "throw needs a string, got \(ValueDescription.short(value))", at: span)
    }
    throw ScriptError(.user, value.text, at: span)
  }
}

final class TryAction: Action {
  let body: Action
  let exception: Place
  let handler: Action

  init(body: Action, exception: Place, handler: Action, span: SourceSpan) {
    self.body = body
    self.exception = exception
    self.handler = handler
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    do {
      return try body.run(frame)
    } catch {
      let caught = placed(error)
      // An interrupt is the user's, not the script's to catch.
      if caught.kind == .interrupted { throw caught }
      try exception.assign(frame, .pair(PairObject(try StringVector([caught.code, caught.text]))))
      frame.session.caughtErrors.add(error, at: span)
      defer { if !caught.frames.isEmpty { frame.session.caughtErrors.releaseFrames() } }
      do { return try handler.run(frame) } catch let thrown as ScriptError {
        // The handler passes the error on when it throws its text, alone or within a longer one.
        let isPassedOn = thrown.kind == .user && !caught.text.isEmpty && thrown.text.contains(caught.text)
        throw isPassedOn ? thrown.continuing(caught) : thrown
      }
    }
  }
}

/// `timer`: how long the body takes, printed.
final class TimerAction: Action {
  let count: Node?
  let body: Action

  init(count: Node?, body: Action, span: SourceSpan) {
    self.count = count
    self.body = body
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    let times = try repetitions(frame)
    let clock = frame.session.host.clock
    let start = clock.monotonicNanoseconds()
    for _ in 0..<times {
      try frame.state.pointee.checkTurn()
      let completion = try body.run(frame)
      if completion == .returned { return .returned }
    }
    let milliseconds = Double(clock.monotonicNanoseconds() - start) / 1_000_000
    let text = "Time elapsed: \(NumberText.console(milliseconds)) ms"
    frame.session.output.print(text, value: .string(text), in: frame.session)
    if let notice = Build.notice { frame.session.site.notifyOnce([notice]) }
    return .normal
  }

  private func repetitions(_ frame: Frame) throws -> Int {
    guard let count else { return 1 }
    let value = try count.eval(frame)
    do {
      let times = try value.asInt64()
      guard times > 0 else {
        throw KernelError.value("timer needs a positive number of repetitions, got \(value.text)")
      }
      return Int(times)
    } catch { throw ScriptError(error, at: count.span) }
  }
}
