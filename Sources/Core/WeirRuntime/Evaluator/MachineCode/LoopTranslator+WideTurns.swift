import WeirTables

// The code of a `WideTurn`. It runs before the ordinary code of its loop, which gets the turns that remain.
//
// Four turns change nothing before their one check. If that finds a special case, the ordinary code runs them again.
// `rcx` is the loop's variable, and `r11` its value after the last wide turn.
extension LoopTranslator {
  func emitWideTurns(_ turn: WideTurn, of head: Node) {
    let (again, finish, ordinary): (Int, Int, Int) = (code.makeLabel(), code.makeLabel(), code.makeLabel())
    emitConditions(of: turn, head, failure: ordinary)
    for (value, register) in zip(turn.values, turn.registers) {
      guard case .fixed(let operand) = value else { continue }
      if let operand, !operand.isFloating { code.emit(.integerToDouble, register, memory(of: operand)) }
    }
    for (value, register) in zip(turn.values, turn.registers) {
      guard case .fixed(let operand) = value else { continue }
      let source: Location? = operand.map { $0.isFloating ? memory(of: $0) : .register(register) }
      code.emit(wide: .broadcast, register, source ?? constant(~0 >> 1))
    }
    code.emit(wide: .broadcast, .xmm15, .register(.xmm15))
    code.bind(again)
    emitFormula(of: turn)
    code.emit(wide: .compareNotGreater, .xmm13, left: .xmm14, .register(.xmm15))
    code.emit(wide: .signs, .rax, .register(.xmm13))
    code.emit(.compareWithByte, .register(.rax), 0)
    code.emitJump(to: finish, if: .notEqual)
    for (access, value) in turn.stores { code.emit(wide: .store, turn.registers[value], elements(access)) }
    for (variable, value) in turn.assignments {
      code.emit(wide: .spreadLast, .xmm13, .register(turn.registers[value]))
      code.emit(wide: .storeFirst, .xmm13, memory(of: variable))
    }
    code.emit(.increase, .register(.rcx), WideTurn.width)
    code.emit(.compare, .rcx, .register(.r11))
    code.emitJump(to: again, if: .less)
    code.bind(finish)
    code.emitEndOfWideForms()
    emitProgress(of: head)
    code.bind(ordinary)
  }

  private func field(_ path: PartialKeyPath<LoopCursor>, of head: Node) -> Location {
    .memory(pointer(head.address.cursor, or: .rdx), Self.offset(of: path))
  }

  private func elements(_ access: WideTurn.Access) -> Location {
    .element(pointer(access.cell, tag: Cell.doubleTag, or: .rdx), index: .rcx, shift: 3, offset: 8 * access.distance)
  }

  /// Checks all that is the same in all turns, and sets `rcx` and `r11`.
  @_optimize(size)
  private func emitConditions(of turn: WideTurn, _ head: Node, failure: Int) {
    func require(_ condition: Condition) { code.emitJump(to: failure, if: condition.inverted) }
    code.emit(.compareWithByte, field(\.step, of: head), 1)
    require(.equal)
    code.emit(.compareWith, field(\.tag, of: head), Int32(head.result.unsafelyUnwrapped.tag))
    require(.equal)
    for case .fixed(let operand?) in turn.values where !isOrdinary(operand) { emitCheck(of: operand, failure: failure) }
    // The turns end before the next rest.
    let base: Register = pointer(state, or: .rdx)
    code.emit(.load, .rax, .memory(base, Int32(ExecutionState.attentionOffset)))
    code.emit(.compare8WithByte, .memory(.rax, 0), 0)
    require(.equal)
    code.emit(.load32, .r11, .memory(base, Int32(ExecutionState.turnCountOffset)))
    code.emit(.xor, .r11, constant(~0))
    code.emit(.and, .r11, constant(UInt64(ExecutionState.turnsPerRest - 1)))
    code.emit(.load, .rcx, field(\.position, of: head))
    code.emit(.load, .rax, field(\.limit, of: head))
    code.emit(.subtract, .rax, .register(.rcx))
    code.emit(.compare, .r11, .register(.rax))
    code.emit(.loadIfGreater, .r11, .register(.rax))
    code.emit(.and, .r11, constant(~UInt64(WideTurn.width - 1)))
    require(.greater)
    // No index is negative or overflows.
    code.emit(.compareWith, .register(.rcx), 1 << 30)
    require(.below)
    code.emit(.add, .r11, .register(.rcx))
    let (loads, stores) = (turn.loads, turn.stores.map { $0.access })
    code.emit(.compareWith, .register(.rcx), -((loads + stores).map { $0.distance }.min() ?? 0))
    require(.greaterOrEqual)
    for (index, access) in (stores + loads).enumerated() where index < stores.count || !stores.contains(access) {
      load(.rax, .register(.r11))
      code.emit(.increase, .register(.rax), access.distance)
      let count: PartialKeyPath<ElementView> = index < stores.count ? \.writableCount : \.readableCount
      code.emit(.compare, .rax, view(of: access.cell, tag: Cell.doubleTag, count))
      require(.belowOrEqual)
      // Two variables may have one vector.
      for store in stores.prefix(index) where store.cell != access.cell {
        load(.rax, view(of: store.cell, tag: Cell.doubleTag, \.vector))
        code.emit(.compare, .rax, view(of: access.cell, tag: Cell.doubleTag, \.vector))
        require(.notEqual)
      }
    }
  }

  /// `xmm14` keeps the greatest of each byte of all values. The highest is 0xFF for a null, and for a NaN that an
  /// operation makes.
  private func emitFormula(of turn: WideTurn) {
    // A fresh start keeps these turns from waiting for the checks of the last ones.
    code.emit(wide: .xorBits, .xmm14, left: .xmm14, .register(.xmm14))
    for (value, target) in zip(turn.values, turn.registers) {
      var screened: Register = target
      switch value {
      case .fixed: continue
      case .element(let access):
        code.emit(wide: .load, target, elements(access))
        code.emit(wide: .compareNotGreater, .xmm13, left: target, .register(.xmm15))
        screened = .xmm13
      case .operation(let form, let left, let right):
        let first: Register = form == .root ? .xmm0 : turn.registers[left]
        code.emit(wide: form, target, left: first, .register(turn.registers[right]))
        if form == .minimum || form == .maximum || form == .andBits { continue }
        // An infinite quotient or root is a special case too, and gives NaN here.
        guard form == .divide || form == .root else { break }
        code.emit(wide: .maximumBytes, .xmm14, left: .xmm14, .register(target))
        code.emit(wide: .subtract, .xmm13, left: target, .register(target))
        screened = .xmm13
      }
      code.emit(wide: .maximumBytes, .xmm14, left: .xmm14, .register(screened))
    }
  }

  /// Counts the turns that have run, and gives the registers their contents back.
  private func emitProgress(of head: Node) {
    let none: Int = code.makeLabel()
    load(.rax, .register(.rcx))
    code.emit(.subtract, .rax, field(\.position, of: head))
    code.emitJump(to: none, if: .equal)
    code.emit(.store, .rcx, field(\.position, of: head))
    code.emit(.increase, .register(.rcx), -1)
    store(.rcx, in: head.result.unsafelyUnwrapped)
    let count: Location = .memory(pointer(state, or: .rdx), Int32(ExecutionState.turnCountOffset))
    code.emit(.load32, .rcx, count)
    code.emit(.add, .rcx, .register(.rax))
    code.emit(.store32, .rcx, count)
    code.bind(none)
    loadVariables(all: true)
    code.emit(.xorBits, .xmm14, .register(.xmm14))
  }
}
