import WeirTables

// The ordinary paths of moves and elements.
extension LoopTranslator {
  /// - Returns: false, with nothing emitted, when the instruction has to call its handler.
  func emitOrdinaryPath(of node: Node) -> Bool {
    switch node.opcode {
    case .turn: emitCountingTurn(node)
    case .nextNumber, .nextElement: return emitNext(node)
    case .beginRange: emitBeginRange(node)
    case .endCursor:
      // A range has nothing to release.
      load(.rax, constant(noFastPath))
      code.emit(.compare, .rax, pointee(node.address.cursor, offset: Self.offset(of: \.tag)))
      leave(node, if: .equal)
    case .locate: return emitLocate(node)
    case .load8, .load32, .load64, .loadFloat, .store8, .store32, .store64, .size: return emitAccess(node)
    case .append: return emitAppend(node)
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
  func compareWithObjects(_ variable: Operand) -> Condition {
    code.emit(.compare8WithByte, memory(of: variable, offset: 0), Int32(Cell.firstHeapTag))
    return .aboveOrEqual
  }

  // MARK: Elements

  /// The location may depend on `rdx`.
  private func element(of cell: TypedInstruction.Words, tag: UInt64, at index: Register) -> (Location, width: Int) {
    let width: Int = ElementType(rawValue: UInt8(truncatingIfNeeded: tag)).unsafelyUnwrapped.storage.width
    let base: Register = pointer(cell, tag: tag, or: .rdx)
    return (.element(base, index: index, shift: UInt8(width.trailingZeroBitCount)), width)
  }

  func loadElement(_ target: Register, of cell: TypedInstruction.Words, tag: UInt64, at index: Register) {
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
    storeElement(node.left.unsafelyUnwrapped, in: cell, tag: tag, at: index)
    return true
  }

  private func storeElement(_ value: Operand, in cell: TypedInstruction.Words, tag: UInt64, at index: Register) {
    let source: Register = register(of: value, or: value.isFloating ? .xmm0 : .rax)
    let (target, width) = element(of: cell, tag: tag, at: index)
    code.emit(source.isFloating ? .storeDouble : width == 8 ? .store : width == 4 ? .store32 : .store8, source, target)
  }

  /// Whether a register holds an element of this tag as a vector stores it.
  static func isStoredAsHeld(_ tag: UInt64) -> Bool {
    let storage: Storage? = ElementType(rawValue: UInt8(truncatingIfNeeded: tag))?.storage
    return storage == .int8 || storage == .int32 || storage == .int64 || storage == .double
  }

  /// The handler is called when the vector has to grow.
  private func emitAppend(_ node: Node) -> Bool {
    guard let cell = node.viewed?.cell, let value = node.left, RawCell(tag: value.tag, bits: 0).isPlain,
      Self.isStoredAsHeld(value.tag)
    else { return false }
    func field(_ path: PartialKeyPath<ElementView>) -> Location { view(of: cell, tag: value.tag, path) }
    emitCall(of: node) { call in
      code.emit(.load, .rcx, field(\.length))
      code.emit(.compare, .rcx, field(\.capacity))
      code.emitJump(to: call, if: .aboveOrEqual)
      storeElement(value, in: cell, tag: value.tag, at: .rcx)
      code.emit(.increase, .register(.rcx), 1)
      for count in [field(\.length), field(\.readableCount), field(\.writableCount)] { code.emit(.store, .rcx, count) }
      for address in [field(\.countAddress), field(\.usedAddress)] {
        code.emit(.load, .rdx, address)
        code.emit(.store, .rcx, .memory(.rdx, 0))
      }
    }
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
