import WeirSyntax
import WeirTables

extension TypedProgram {
  /// Runs the loop from the beginning of a turn; a `for` goes on with the first of `cursors`, and ends it.
  /// - Returns: `.normal` or `.returned`.
  func run(_ frame: Frame) throws -> Completion {
    isRunning = true
    policy.beginRun()
    let firstTurn: UInt32 = frame.state.pointee.turnCount
    defer {
      if frame.state.pointee.isProbed { report(turns: frame.state.pointee.turnCount &- firstTurn, frame.state) }
      isRunning = false
      for index in 0..<graph.cursorCount { cursors[index].end() }
    }
    var at = entry.unsafelyUnwrapped
    do {
      return try interpret(&at, frame)
    } catch { throw graph.errorSpans[Int(at.pointee.index)].map { ScriptError(error, at: $0) } ?? error }
  }

  /// - Parameter at: the first instruction; after an error, the one that threw it.
  @inline(__always)
  private func interpret(_ at: inout Address, _ frame: Frame) throws -> Completion {
    let credit: UnsafeMutablePointer<Int> = policy.credit
    while true {
      while at.pointee.isTyped {
        at = at.pointee.handler(at).assumingMemoryBound(to: TypedInstruction.self)
        credit.pointee &-= 1
        if _slowPath(credit.pointee < 0) { policy.review(self, frame.state) }
      }
      switch at.pointee.opcode {
      case .assignElement:
        countUntyped(at)
        let (value, index) = (LoadedOperand(raw: at.left, isOwned: false), LoadedOperand(raw: at.right, isOwned: false))
        try at.subject(VariableElementAction.self)._withUnsafeGuaranteedRef {
          try $0.write(value.cell(), index.cell(), frame)
        }
        at += 1
      case .appendRow:
        countUntyped(at)
        at = try RowAppendSite.run(at, frame)
        followVariables(frame)
      case .endCursor:
        at.cursor.pointee.end()
        at += 1
      case .runStatement:
        countUntyped(at)
        let completion = try at.subject(Action.self).run(frame)
        followVariables(frame)
        switch completion {
        case .normal: at += 1
        case .broken: at = at.target
        case .continued: at = at.failure
        case .returned: return .returned
        }
      case .runCondition:
        countUntyped(at)
        let holds = try at.subject(Node.self)._withUnsafeGuaranteedRef { try $0.evalCondition(frame) }
        followVariables(frame)
        at = holds ? at + 1 : at.target
      case .runBegin: at = try runBegin(at, frame)
      case .runNext: at = at.cursor.pointee.isOver ? at + 1 : try runNext(at, frame)
      case .runTurn:
        try frame.state.pointee.checkTurn()
        followVariables(frame)
        at = at.target
      case .stub: at = resolve(at, frame)
      default: return .normal
      }
    }
  }

  @inline(__always)
  private func countUntyped(_ at: Address) { untypedCounts[Int(at.pointee.index)] &+= 1 }

  /// The variables of the session move when other code adds to them.
  @inline(__always)
  private func followVariables(_ frame: Frame) {
    if isTopLevel, _slowPath(frame.sessionVariables != variables) { move(to: frame.sessionVariables) }
  }

  @inline(never)
  private func runBegin(_ at: Address, _ frame: Frame) throws -> Address {
    countUntyped(at)
    let cursor = try at.subject(ForAction.self)._withUnsafeGuaranteedRef { try $0.start(frame) }
    cursors[Int(at.pointee.tag)] = cursor
    followVariables(frame)
    return at + 1
  }

  @inline(never)
  private func runNext(_ at: Address, _ frame: Frame) throws -> Address {
    countUntyped(at)
    try frame.state.pointee.checkTurn()
    let value = try at.cursor.pointee.next()
    followVariables(frame)
    at.assign(value.intoRaw())
    return at.target
  }
}
