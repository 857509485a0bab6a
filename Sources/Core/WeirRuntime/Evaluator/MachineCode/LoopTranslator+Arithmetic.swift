import WeirTables

// The ordinary paths of operators, comparisons and conversions. Each operation is one instruction of the processor, in
// the order of the script, so it rounds as its handler does. An INT is held with its sign extended to 64 bits.
extension LoopTranslator {
  /// - Returns: false, with nothing emitted, when the instruction has to call its handler.
  func emitArithmetic(_ node: Node) -> Bool {
    guard let left = node.left else { return false }
    let instruction: TypedInstruction = node.address.pointee
    switch node.opcode {
    case .addInts, .addLongs: emitIntegers(.add, node)
    case .subtractInts, .subtractLongs: emitIntegers(.subtract, node)
    case .multiplyInts, .multiplyLongs: emitIntegers(.multiply, node)
    case .minimumIntegers: emitIntegers(.loadIfGreater, node)
    case .maximumIntegers: emitIntegers(.loadIfLess, node)
    case .divideInts, .divideLongs: emitDivision(node, isRemainder: false)
    case .moduloInts, .moduloLongs: emitDivision(node, isRemainder: true)
    case .divideByConstant, .moduloByConstant: emitDivisionByConstant(node)
    case .addDoubles: emitDoubles(.addDouble, node)
    case .subtractDoubles: emitDoubles(.subtractDouble, node)
    case .multiplyDoubles: emitDoubles(.multiplyDouble, node)
    case .divideDoubles, .ratioDoubles: emitDoubles(.divideDouble, node)
    case .minimumDoubles: emitDoubles(.minimumDouble, node)
    case .maximumDoubles: emitDoubles(.maximumDouble, node)
    case .lessIntegers, .lessDoubles: emitBranch(.less, node)
    case .lessOrEqualIntegers, .lessOrEqualDoubles: emitBranch(.lessOrEqual, node)
    case .equalIntegers, .equalDoubles: emitBranch(.equal, node)
    case .compareIntegers, .compareDoubles: give(truthOf: emitComparison(instruction.operation, node), to: node)
    case .isNull:
      let isNull: Condition = compareWithNull(left)
      give(truthOf: instruction.flag ? isNull : isNull.inverted, to: node)
    case .operation: return emitOperation(instruction.operation, node)
    default: return emitConversion(node, left)
    }
    return true
  }

  /// The instructions with one operand, and `\` of integers.
  private func emitConversion(_ node: Node, _ number: Operand) -> Bool {
    switch node.opcode {
    case .intToLong, .narrow:
      guard !number.isFloating, node.opcode == .intToLong || node.result?.tag == Cell.intTag else { return false }
      check(node)
      load(.rax, location(of: number))
      if node.opcode == .narrow {
        code.emit(.signExtend32, .rcx, .register(.rax))
        code.emit(.compare, .rax, .register(.rcx))
        leave(node, if: .notEqual)
        code.emit(.compare32WithByte, .register(.rax), 1)
        leave(node, if: .overflow)
      }
      give(.rax, to: node, isOrdinary: true)
    case .intToDouble, .longToDouble:
      check(node)
      give(convert(number, to: workRegister(of: node)), to: node, isOrdinary: true)
    case .floatToDouble: give(loadChecked(node), to: node, isOrdinary: true)
    case .ratioInts, .ratioLongs:
      check(node)
      let quotient: Register = convert(number, to: workRegister(of: node))
      code.emit(.divideDouble, quotient, .register(convert(node.right.unsafelyUnwrapped, to: .xmm1)))
      giveChecked(quotient, to: node, isFinite: true)
    case .absoluteInteger:
      check(node)
      let source: Register = register(of: number, or: .rcx)
      load(.rax, .register(source))
      code.emit(.negate, .register(.rax))
      code.emit(.loadIfLess, .rax, .register(source))
      give(.rax, to: node, isOrdinary: true)
    case .absoluteDouble:
      let target: Register = loadChecked(node)
      let sign: UInt64 = 1 << 63
      load(.xmm1, constant(~sign))
      code.emit(.andBits, target, .register(.xmm1))
      give(target, to: node, isOrdinary: true)
    case .squareRoot:
      let target: Register = loadChecked(node)
      code.emit(.rootDouble, target, .register(target))
      giveChecked(target, to: node, isFinite: true)
    case .roundToFloat:
      let target: Register = loadChecked(node)
      code.emit(.doubleToFloat, target, .register(target))
      code.emit(.floatToDouble, target, .register(target))
      giveFloat(target, to: node)
    default: return false
    }
    return true
  }

  /// Checks the operands, and loads the left one into the register of the result.
  @inline(never)
  private func loadChecked(_ node: Node) -> Register {
    check(node)
    let target: Register = workRegister(of: node)
    load(target, location(of: node.left.unsafelyUnwrapped))
    return target
  }

  private func convert(_ integer: Operand, to target: Register) -> Register {
    // The conversion keeps the upper half of the register, and would wait for its last write.
    code.emit(.xorBits, target, .register(target))
    code.emit(.integerToDouble, target, location(of: integer))
    return target
  }

  /// Gives a node a widened FLOAT, or leaves the step unless that is greater than the null of its type.
  func giveFloat(_ source: Register, to node: Node) {
    code.emit(.compareDouble, source, constant(Double(Float.null).bitPattern))
    leave(node, if: .belowOrEqual)
    give(source, to: node, isOrdinary: true)
  }

  private func giveInteger(_ source: Register, to node: Node) {
    if node.result?.tag == Cell.intTag { code.emit(.signExtend32, source, .register(source)) }
    give(source, to: node)
  }

  // MARK: Operators

  @inline(never)
  private func emitIntegers(_ form: X86Encoder.Form, _ node: Node) {
    let target: Register = loadChecked(node)
    let right: Location = location(of: node.right.unsafelyUnwrapped)
    if form == .loadIfLess || form == .loadIfGreater { code.emit(.compare, target, right) }
    code.emit(form, target, right)
    giveInteger(target, to: node)
  }

  @inline(never)
  private func emitDoubles(_ form: X86Encoder.Form, _ node: Node) {
    let isDivision: Bool = form == .divideDouble
    if node.commutes, node.right?.register == node.result?.register { swap(&node.left, &node.right) }
    if node.isArithmetic { screen(node, isLast: isDivision || !node.isIntermediate) } else { check(node) }
    let target: Register = workRegister(of: node)
    load(target, location(of: node.left.unsafelyUnwrapped))
    code.emit(form, target, location(of: node.right.unsafelyUnwrapped))
    guard node.isArithmetic, !staysOrdinary(node) else { return give(target, to: node, isOrdinary: true) }
    // No quotient by zero is finite.
    guard node.isIntermediate, !isDivision else { return giveChecked(target, to: node, isFinite: isDivision) }
    give(target, to: node)
  }

  /// Whether a constant moves an ordinary number up or towards zero, and so away from null.
  private func staysOrdinary(_ node: Node) -> Bool {
    guard let left = node.left, let right = node.right, isOrdinary(left), isOrdinary(right) else { return false }
    return [left, right].contains { operand in
      guard operand.kind == .constant else { return false }
      let number: Double = operand.cell.pointee.double
      return node.opcode == .addDoubles ? number >= 0 : node.opcode == .multiplyDoubles && number > 0 && number <= 1
    }
  }

  /// The operators of the general instruction that the processor has too.
  private func emitOperation(_ operation: BinaryOperation, _ node: Node) -> Bool {
    guard let left = node.left, let right = node.right, let result = node.result else { return false }
    let areIntegers: Bool = [left.tag, right.tag, result.tag].allSatisfy { RawCell(tag: $0, bits: 0).isInteger }
    switch operation {
    case .bitAnd where areIntegers: emitIntegers(.and, node)
    case .bitOr where areIntegers: emitIntegers(.or, node)
    case .bitXor where areIntegers: emitIntegers(.xor, node)
    case .shiftLeft where areIntegers, .shiftRight where areIntegers:
      let isInt: Bool = result.tag == Cell.intTag
      let target: Register = loadChecked(node)
      load(.rcx, location(of: right))
      code.emit(.compareWithByte, .register(.rcx), isInt ? 32 : 64)
      leave(node, if: .aboveOrEqual)
      code.emit(operation == .shiftLeft ? .shiftLeft : isInt ? .shiftRight32 : .shiftRight, .register(target))
      giveInteger(target, to: node)
    case .power where left.tag == Cell.doubleTag && right.kind == .constant:
      let exponent: RawCell = right.cell.pointee
      guard exponent.isInteger ? exponent.integer == 2 : exponent.isFloating && exponent.double == 2 else {
        return false
      }
      let target: Register = loadChecked(node)
      code.emit(.multiplyDouble, target, .register(target))
      give(target, to: node, isOrdinary: true)
    default: return false
    }
    return true
  }

  /// The processor rounds towards zero, so a negative remainder moves both results. The divisor has to be positive.
  private func emitDivision(_ node: Node, isRemainder: Bool) {
    check(node)
    let divisor: Register = register(of: node.right.unsafelyUnwrapped, or: .rcx)
    code.emit(.compareWithByte, .register(divisor), 0)
    leave(node, if: .lessOrEqual)
    load(.rax, location(of: node.left.unsafelyUnwrapped))
    load(.rdx, .register(.rax))
    code.emit(.shiftSigned, .register(.rdx), 63)
    let isInt: Bool = node.result?.tag == Cell.intTag
    code.emit(isInt ? .divide32 : .divide, .register(divisor))
    if isInt { code.emit(.signExtend32, .rdx, .register(.rdx)) }
    if isRemainder { load(.rax, .register(.rdx)) }
    code.emit(.shiftSigned, .register(.rdx), 63)
    if isRemainder { code.emit(.and, .rdx, .register(divisor)) }
    code.emit(.add, .rax, .register(.rdx))
    giveInteger(.rax, to: node)
  }

  /// Multiplies by the reciprocal, as the handler does. For a negative `x` the quotient is `~(~x / divisor)`.
  private func emitDivisionByConstant(_ node: Node) {
    let dividend: Operand = node.left.unsafelyUnwrapped
    let divisor: Location = location(of: node.right.unsafelyUnwrapped)
    check(node)
    load(.rcx, location(of: dividend))
    load(.r11, .register(.rcx))
    code.emit(.shiftSigned, .register(.r11), 63)
    code.emit(.xor, .rcx, .register(.r11))
    load(.rax, constant(UInt64(UInt(bitPattern: node.address.pointee.subject))))
    code.emit(.multiplyUnsigned, .register(.rcx))
    load(.rax, .register(.rdx))
    code.emit(.multiply, .rax, divisor)
    code.emit(.subtract, .rcx, .register(.rax))
    // The estimate grows by 1 unless the rest is below the divisor.
    code.emit(.compare, .rcx, divisor)
    code.emit(.subtractWithBorrow, .register(.rdx), -1)
    code.emit(.xor, .rdx, .register(.r11))
    guard node.opcode == .moduloByConstant else { return give(.rdx, to: node, isOrdinary: true) }
    code.emit(.multiply, .rdx, divisor)
    load(.rax, location(of: dividend))
    code.emit(.subtract, .rax, .register(.rdx))
    give(.rax, to: node, isOrdinary: true)
  }

  // MARK: Comparisons

  /// Integers need no check, because their null is their lowest value.
  /// - Returns: the condition that holds when the comparison is true.
  private func emitComparison(_ operation: BinaryOperation, _ node: Node) -> Condition {
    let left: Operand = node.left.unsafelyUnwrapped
    let isDouble: Bool = left.isFloating
    if isDouble { check(node) }
    let first: Register = register(of: left, or: isDouble ? .xmm0 : .rax)
    code.emit(isDouble ? .compareDouble : .compare, first, location(of: node.right.unsafelyUnwrapped))
    return switch operation {
    case .less: isDouble ? .below : .less
    case .lessOrEqual: isDouble ? .belowOrEqual : .lessOrEqual
    case .greater: isDouble ? .above : .greater
    case .greaterOrEqual: isDouble ? .aboveOrEqual : .greaterOrEqual
    case .equal: .equal
    default: .notEqual
    }
  }

  @inline(never)
  private func emitBranch(_ operation: BinaryOperation, _ node: Node) {
    let holds: Condition = emitComparison(operation, node)
    code.emitJump(to: label(at: node.address.target), if: node.address.pointee.flag ? holds : holds.inverted)
  }

  private func give(truthOf condition: Condition, to node: Node) {
    code.emitSet(.rax, if: condition)
    code.emit(.zeroExtend8, .rax, .register(.rax))
    give(.rax, to: node)
  }
}
