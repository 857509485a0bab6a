import WeirTables

// Reads and writes of cells, and the checks for special values.
extension LoopTranslator {
  /// The bits of a cell in memory, or with `offset` 0 its tag. The location may depend on `r11`.
  @inline(never)
  func memory(of operand: Operand, offset: Int32 = 8) -> Location {
    switch operand.kind {
    case .variable:
      let distance: Int = UnsafeRawPointer(operand.cell) - UnsafeRawPointer(graph.program.variables)
      return .memory(.rbx, Int32(distance) + offset)
    case .constant: return constant(offset == 0 ? operand.cell.pointee.tag : operand.cell.pointee.bits)
    case .value, .merged, .text: return pointee(operand.cell, offset: offset)
    }
  }

  /// The register of an operand, or else its memory.
  @inline(never)
  func location(of operand: Operand) -> Location { operand.register.map { .register($0) } ?? memory(of: operand) }

  /// The register of a variable. It holds the bits of the cell, whatever their type is.
  @inline(never)
  func home(of variable: Operand) -> Register? { graph.homes.first { $0.cell == variable.cell }?.register }

  @inline(never)
  func load(_ register: Register, _ source: Location) {
    guard source != .register(register) else { return }
    var form: X86Encoder.Form = register.isFloating ? .loadDouble : .load
    if form == .loadDouble, case .register = source { form = .copyBits }
    code.emit(form, register, source)
  }

  /// The register of an operand. One without a register is loaded into `scratch`.
  @inline(never)
  func register(of operand: Operand, or scratch: Register) -> Register {
    if let register = operand.register { return register }
    load(scratch, memory(of: operand))
    return scratch
  }

  /// The register in which a result is computed. A variable must not change before the last check of its step, and the
  /// right operand is read after the first write.
  @inline(never)
  func workRegister(of node: Node) -> Register {
    let result: Operand = node.result.unsafelyUnwrapped
    if let register = result.register, result.kind != .variable, register != node.right?.register { return register }
    return result.isFloating ? .xmm0 : .rax
  }

  /// Writes the tag and the bits of a cell in memory.
  @inline(never)
  func store(_ source: Register, in operand: Operand) {
    guard case .memory(let base, let offset) = memory(of: operand, offset: 0) else { return }
    if !operand.keepsTag { code.emit(.set, .memory(base, offset), Int32(operand.tag)) }
    code.emit(source.isFloating ? .storeDouble : .store, source, .memory(base, offset + 8))
  }

  /// Gives the result of a node its value.
  /// - Parameter isOrdinary: whether the value is known to pass `check`.
  @inline(never)
  func give(_ source: Register, to node: Node, isOrdinary: Bool = false) {
    let result: Operand = node.result.unsafelyUnwrapped
    if result.kind == .variable || result.register == nil { store(source, in: result) }
    if let register = result.register {
      load(register, .register(source))
    } else if result.kind == .variable, let register = home(of: result) {
      load(register, memory(of: result))
    }
    forget(result.cell)
    if isOrdinary { learn(ordinariness(of: result)) }
  }

  @inline(never)
  func leave(_ node: Node, if condition: Condition) { code.emitJump(to: exit(from: node), if: condition) }

  @inline(never)
  func fail(_ node: Node, if condition: Condition) {
    code.emitJump(to: label(at: node.address.failure), if: condition)
  }

  /// Whether an INT or LONG is known not to be null, or a FLOAT or DOUBLE to be greater than null, and so not NaN.
  @inline(never)
  func isOrdinary(_ operand: Operand) -> Bool {
    guard operand.kind == .constant else { return knows(ordinariness(of: operand)) }
    let value: RawCell = operand.cell.pointee
    return operand.isFloating ? value.double > .null : value.isInteger && value.widened != .min
  }

  /// Compares a number with the null of its type.
  /// - Returns: the condition that holds for a null.
  @inline(never)
  func compareWithNull(_ operand: Operand) -> Condition {
    guard operand.isFloating else {
      // Only the lowest integer overflows when 1 is subtracted.
      code.emit(operand.tag == Cell.intTag ? .compare32WithByte : .compareWithByte, location(of: operand), 1)
      return .overflow
    }
    code.emit(.compareDouble, register(of: operand, or: .xmm1), .register(.xmm15))
    return .equal
  }

  /// Leaves the step unless the left operand, and the right one if there is one, are ordinary numbers.
  @inline(never)
  func check(_ node: Node) {
    for case let operand? in [node.left, node.right] where !isOrdinary(operand) { check(operand, of: node) }
  }

  private func check(_ operand: Operand, of node: Node) {
    emitCheck(of: operand, failure: exit(from: node))
    learn(ordinariness(of: operand))
  }

  @inline(never)
  func emitCheck(of operand: Operand, failure: Int) {
    let isNull: Condition = compareWithNull(operand)
    code.emitJump(to: failure, if: operand.isFloating ? .belowOrEqual : isNull)
  }

  /// Checks the operands of a formula with one jump: `xmm14` keeps the greatest of their highest bytes, which is 0xFF
  /// for a null. A NaN is found in the result of the formula. A variable gets a check of its own, which lasts.
  /// - Parameter isLast: whether the step is left here if any operand so far may have been null.
  @inline(never)
  func screen(_ node: Node, isLast: Bool) {
    for case let operand? in [node.left, node.right] where !isOrdinary(operand) {
      let isFirst: Bool = knows(.screened)
      if operand.kind == .variable || isFirst && isLast {
        check(operand, of: node)
      } else {
        code.emit(isFirst ? .copyBits : .maximumBytes, .xmm14, .register(register(of: operand, or: .xmm1)))
        forget(nil)
      }
    }
    guard isLast, !knows(.screened) else { return }
    code.emit(.compareDouble, .xmm14, constant(0xFF << 56))
    leave(node, if: .belowOrEqual)
    learn(.screened)
  }

  /// Gives a node a DOUBLE, or leaves the step unless that is ordinary.
  /// - Parameter isFinite: whether infinity is a special case too.
  @inline(never)
  func giveChecked(_ source: Register, to node: Node, isFinite: Bool = false) {
    code.emit(.compareDouble, source, .register(.xmm15))
    leave(node, if: .belowOrEqual)
    if isFinite {
      code.emit(.compareDouble, source, constant(Double.greatestFiniteMagnitude.bitPattern))
      leave(node, if: .above)
    }
    give(source, to: node, isOrdinary: true)
  }
}
