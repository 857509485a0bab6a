import WeirTables

// The ordinary paths of moves, turns and elements.
extension LoopTranslator {
  /// - Returns: false, with nothing emitted, when the instruction has to call its handler.
  func emitOrdinaryPath(of node: Node) -> Bool {
    switch node.opcode {
    case .turn: emitCountingTurn(node)
    case .nextNumber, .nextElement: return emitNext(node)
    case .endCursor:
      // A range has nothing to release.
      load(.rax, constant(noFastPath))
      code.emit(.compare, .rax, pointee(node.address.cursor, offset: Self.offset(of: \.tag)))
      leave(node, if: .equal)
    case .locate: return emitLocate(node)
    case .load8, .load32, .load64, .loadFloat, .store8, .store32, .store64, .size: return emitAccess(node)
    case .checkTag:
      code.emit(.compareWith, memory(of: node.left.unsafelyUnwrapped, offset: 0), Int32(node.address.pointee.tag))
      fail(node, if: .notEqual)
    case .move, .assign:
      let source: Operand = node.left.unsafelyUnwrapped
      if node.opcode == .assign { leave(node, if: compareWithObjects(node.result.unsafelyUnwrapped)) }
      give(register(of: source, or: workRegister(of: node)), to: node, isOrdinary: isOrdinary(source))
    default: return emitArithmetic(node)
    }
    return true
  }

  /// - Returns: the condition that holds when the variable has an object, which an assignment has to release.
  private func compareWithObjects(_ variable: Operand) -> Condition {
    code.emit(.compare8WithByte, memory(of: variable, offset: 0), Int32(Cell.firstHeapTag))
    return .aboveOrEqual
  }

  // MARK: Turns

  /// Does what `ExecutionState.countQuietTurn` does.
  private func emitCountingTurn(_ node: Node) {
    let base: Register = pointer(state, or: .r11)
    let count: Location = .memory(base, Int32(ExecutionState.turnCountOffset))
    code.emit(.load32, .rax, count)
    code.emit(.increase, .register(.rax), 1)
    code.emit(.test32, .register(.rax), Int32(ExecutionState.turnsPerRest - 1))
    fail(node, if: .equal)
    code.emit(.load, .rcx, .memory(base, Int32(ExecutionState.attentionOffset)))
    code.emit(.compare8WithByte, .memory(.rcx, 0), 0)
    fail(node, if: .notEqual)
    code.emit(.store32, .rax, count)
  }

  static func offset(of field: PartialKeyPath<LoopCursor>) -> Int32 {
    Int32(MemoryLayout<LoopCursor>.offset(of: field).unsafelyUnwrapped)
  }

  private func emitNext(_ node: Node) -> Bool {
    let cursor: UnsafeMutablePointer<LoopCursor> = node.address.cursor
    let variable: Operand = node.result.unsafelyUnwrapped
    let isRange: Bool = node.opcode == .nextNumber
    let storage: Storage? = ElementType(rawValue: UInt8(truncatingIfNeeded: variable.tag))?.storage
    guard isRange || storage == .int8 || storage == .int32 || storage == .int64 || storage == .double else {
      return false
    }
    let vector: TypedInstruction.Words = .init(mutating: cursor.pointer(to: \.vector).unsafelyUnwrapped)
    let base: Register = pointer(cursor, or: .rdx)
    func field(_ path: PartialKeyPath<LoopCursor>) -> Location { .memory(base, Self.offset(of: path)) }
    code.emit(.compareWithByte, field(\.remaining), 0)
    code.emitJump(to: label(at: node.address + 1), if: .equal)
    let range: CheckedFact = CheckedFact(kind: .range, reach: .loop, cell: cursor, tag: variable.tag)
    if isRange, !knows(range) {
      code.emit(.compareWith, field(\.tag), Int32(variable.tag))
      fail(node, if: .notEqual)
      learn(range)
    } else if !isRange {
      code.emit(.load, .rax, field(\.position))
      code.emit(.compare, .rax, view(of: vector, tag: variable.tag, \.readableCount))
      fail(node, if: .aboveOrEqual)
    }
    if !variable.keepsTag { fail(node, if: compareWithObjects(variable)) }
    emitCountingTurn(node)
    // No check follows, so the register of the variable may change.
    let value: Register = variable.register ?? (variable.isFloating ? .xmm0 : .rax)
    code.emit(.load, isRange ? value : .rax, field(\.position))
    code.emit(.load, .rcx, field(\.step))
    code.emit(.addTo, .rcx, field(\.position))
    code.emit(.increase, field(\.remaining), -1)
    if !isRange { loadElement(value, of: vector, tag: variable.tag, at: .rax) }
    // The ends of a range are not null, so no number between them is.
    give(value, to: node, isOrdinary: isRange)
    return true
  }

  // MARK: Elements

  /// The location may depend on `rdx`.
  private func element(of cell: TypedInstruction.Words, tag: UInt64, at index: Register) -> (Location, width: Int) {
    let width: Int = ElementType(rawValue: UInt8(truncatingIfNeeded: tag)).unsafelyUnwrapped.storage.width
    let base: Register = pointer(cell, tag: tag, or: .rdx)
    return (.element(base, index: index, shift: UInt8(width.trailingZeroBitCount)), width)
  }

  private func loadElement(_ target: Register, of cell: TypedInstruction.Words, tag: UInt64, at index: Register) {
    let (source, width) = element(of: cell, tag: tag, at: index)
    if width == 8 { return load(target, source) }
    guard target.isFloating else { return code.emit(width == 1 ? .signExtend8 : .signExtend32, target, source) }
    code.emit(.xorBits, target, .register(target))
    code.emit(.floatToDouble, target, source)
  }

  private func emitAccess(_ node: Node) -> Bool {
    guard let cell = node.viewed?.cell else { return false }
    let tag: UInt64 = node.address.pointee.tag
    guard let position = node.right else {
      code.emit(.signExtend32, .rax, view(of: cell, tag: noFastPath, \.length))
      give(.rax, to: node)
      return true
    }
    let index: Register = register(of: position, or: .rcx)
    let reach: CheckedFact.Reach = position.kind == .variable ? .turn : .step
    func bound(_ kind: CheckedFact.Kind) -> CheckedFact {
      CheckedFact(kind: kind, reach: reach, cell: position.cell, container: cell, tag: tag)
    }
    let isLoad: Bool = node.result != nil
    // The nodes copy elements that are shared.
    if !knows(bound(isLoad ? .readable : .writable)) {
      code.emit(.compare, index, view(of: cell, tag: tag, isLoad ? \.readableCount : \.writableCount))
      fail(node, if: .aboveOrEqual)
      learn(bound(.readable))
      if !isLoad { learn(bound(.writable)) }
    }
    if isLoad {
      let target: Register = workRegister(of: node)
      loadElement(target, of: cell, tag: tag, at: index)
      if node.opcode == .loadFloat { giveFloat(target, to: node) } else { give(target, to: node) }
      return true
    }
    let value: Operand = node.left.unsafelyUnwrapped
    let source: Register = register(of: value, or: value.isFloating ? .xmm0 : .rax)
    let (target, width) = element(of: cell, tag: tag, at: index)
    code.emit(source.isFloating ? .storeDouble : width == 8 ? .store : width == 4 ? .store32 : .store8, source, target)
    return true
  }

  private func emitLocate(_ node: Node) -> Bool {
    guard let cell = node.viewed?.cell, let row = node.left, let column = node.right, let position = node.result else {
      return false
    }
    load(.rcx, location(of: row))
    code.emit(.compare, .rcx, view(of: cell, tag: noFastPath, \.rows))
    fail(node, if: .aboveOrEqual)
    load(.rax, location(of: column))
    code.emit(.compare, .rax, view(of: cell, tag: noFastPath, \.columns))
    fail(node, if: .aboveOrEqual)
    code.emit(.multiply, .rax, view(of: cell, tag: noFastPath, \.rows))
    code.emit(.add, .rax, .register(.rcx))
    give(.rax, to: node)
    // A handler reads the vector of the values from its cell.
    code.emit(.load, .rax, view(of: cell, tag: noFastPath, \.vector))
    store(.rax, in: Operand(cell: position.cell - 1, tag: UInt64(HeapKind.vector.byte), kind: .value))
    return true
  }
}
