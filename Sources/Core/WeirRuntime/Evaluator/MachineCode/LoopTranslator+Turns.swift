import WeirTables

// The ordinary paths of the beginnings of loops and turns.
//
// The code adds a number of turns to the count of the session in advance, and looks for a request of attention only
// then and after calls. Each exit takes the unused turns back, so the count is that of the interpreter.
extension LoopTranslator {
  /// The code that counts further turns for one instruction, and the labels at which it goes on.
  struct Refill {
    let label: Int
    let success: Int
    let failure: Int
  }

  /// A power of two.
  private static let turnsPerRefill: Int32 = 64

  /// Does what `ExecutionState.countQuietTurn` does. It changes `rcx` and `r11`.
  func emitCountingTurn(_ node: Node) {
    let refill: Refill = Refill(
      label: code.makeLabel(), success: code.makeLabel(), failure: label(at: node.address.failure))
    refills.append(refill)
    code.emit(.increase, unusedTurns, -1)
    code.emitJump(to: refill.label, if: .less)
    code.bind(refill.success)
  }

  private var turnCount: Location { pointee(state, offset: Int32(ExecutionState.turnCountOffset)) }

  /// - Returns: the condition that holds when the session needs attention.
  private func compareAttention() -> Condition {
    code.emit(.load, .rcx, pointee(state, offset: Int32(ExecutionState.attentionOffset)))
    code.emit(.compare8WithByte, .memory(.rcx, 0), 0)
    return .notEqual
  }

  /// Has the next turn notice a request of attention that has come during the call of a handler.
  func emitLookAfterCall() {
    let quiet: Int = code.makeLabel()
    code.emitJump(to: quiet, if: compareAttention().inverted)
    emitTakingBack()
    code.emit(.set, unusedTurns, 0)
    code.bind(quiet)
  }

  /// Leaves the count in `rcx`.
  private func emitTakingBack() {
    let count: Location = turnCount
    code.emit(.load32, .rcx, count)
    code.emit(.subtract, .rcx, unusedTurns)
    code.emit(.store32, .rcx, count)
  }

  func emitRefills() {
    for refill in refills {
      code.bind(refill.label)
      code.emit(.set, unusedTurns, 0)
      code.emitJump(to: refill.failure, if: compareAttention())
      let count: Location = turnCount
      code.emit(.load32, .rcx, count)
      code.emit(.increase, .register(.rcx), Self.turnsPerRefill)
      // The interpreter makes the last turns before a rest.
      code.emit(.test32, .register(.rcx), Int32(ExecutionState.turnsPerRest) - Self.turnsPerRefill)
      code.emitJump(to: refill.failure, if: .equal)
      code.emit(.store32, .rcx, count)
      code.emit(.set, unusedTurns, Self.turnsPerRefill - 1)
      code.emitJump(to: refill.success)
    }
  }

  func emitOpeningCount() {
    code.emit(.set, unusedTurns, 0)
    code.emit(.load32, .rcx, turnCount)
    code.emit(.store, .rcx, firstTurn)
  }

  /// Takes the unused turns back, and leaves the credit for the others in `rcx`.
  func emitClosingCount() {
    emitTakingBack()
    code.emit(.subtract, .rcx, firstTurn)
    code.emit(.signExtend32, .rcx, .register(.rcx))
    code.emit(.multiply, .rcx, constant(UInt64(graph.gainPerTurn)))
  }

  static func offset(of field: PartialKeyPath<LoopCursor>) -> Int32 {
    Int32(MemoryLayout<LoopCursor>.offset(of: field).unsafelyUnwrapped)
  }

  /// The handler is called for a null, and for a range that descends. The cursor has no members to release.
  func emitBeginRange(_ node: Node) {
    let (first, last): (Operand, Operand) = (node.left.unsafelyUnwrapped, node.right.unsafelyUnwrapped)
    emitCall(of: node) { call in
      for end in [first, last] where !isOrdinary(end) { emitCheck(of: end, failure: call) }
      load(.rax, location(of: first))
      load(.rcx, location(of: last))
      code.emit(.compare, .rax, .register(.rcx))
      code.emitJump(to: call, if: .greater)
      if node.address.pointee.flag { code.emit(.increase, .register(.rcx), 1) }
      let base: Register = pointer(node.address.cursor, or: .rdx)
      code.emit(.store, .rax, .memory(base, Self.offset(of: \.position)))
      code.emit(.store, .rcx, .memory(base, Self.offset(of: \.limit)))
      code.emit(.set, .memory(base, Self.offset(of: \.step)), 1)
      code.emit(.set, .memory(base, Self.offset(of: \.tag)), Int32(max(first.tag, last.tag)))
    }
  }

  func emitNext(_ node: Node) -> Bool {
    let cursor: UnsafeMutablePointer<LoopCursor> = node.address.cursor
    let variable: Operand = node.result.unsafelyUnwrapped
    let isRange: Bool = node.opcode == .nextNumber
    guard isRange || Self.isStoredAsHeld(variable.tag) else { return false }
    let vector: TypedInstruction.Words = .init(mutating: cursor.pointer(to: \.vector).unsafelyUnwrapped)
    let base: Register = pointer(cursor, or: .rdx)
    func field(_ path: PartialKeyPath<LoopCursor>) -> Location { .memory(base, Self.offset(of: path)) }
    code.emit(.load, .rax, field(\.position))
    code.emit(.compare, .rax, field(\.limit))
    code.emitJump(to: label(at: node.address + 1), if: .equal)
    let range: CheckedFact = CheckedFact(kind: .range, reach: .loop, cell: cursor, tag: variable.tag)
    if isRange, !knows(range) {
      code.emit(.compareWith, field(\.tag), Int32(variable.tag))
      fail(node, if: .notEqual)
      learn(range)
    } else if !isRange {
      code.emit(.compare, .rax, view(of: vector, tag: variable.tag, \.readableCount))
      fail(node, if: .aboveOrEqual)
    }
    if !variable.keepsTag { fail(node, if: compareWithObjects(variable)) }
    emitCountingTurn(node)
    code.emit(.load, .rcx, field(\.step))
    code.emit(.add, .rcx, .register(.rax))
    code.emit(.store, .rcx, field(\.position))
    // No check follows, so the register of the variable may change.
    let value: Register = isRange ? .rax : variable.register ?? (variable.isFloating ? .xmm0 : .rax)
    if !isRange { loadElement(value, of: vector, tag: variable.tag, at: .rax) }
    // The ends of a range are not null, so no number between them is.
    give(value, to: node, isOrdinary: isRange)
    return true
  }
}
