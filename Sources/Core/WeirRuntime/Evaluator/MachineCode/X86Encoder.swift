/// Encodes the x86-64 instructions that `LoopTranslator` needs. All but the `WideForm`s belong to the base
/// set, with SSE2.
///
///     var code = X86Encoder()
///     code.emit(.load, .rax, .memory(.rbx, 8))
///     code.emitReturn()
///     let bytes = code.finish()
///
/// - Source: Intel 64 and IA-32 Architectures Software Developer's Manual, volume 2, chapter 2.
package struct X86Encoder {
  package enum Register: UInt8, CaseIterable, Sendable {
    case rax, rcx, rdx, rbx, rsp, rbp, rsi, rdi, r8, r9, r10, r11, r12, r13, r14, r15
    case xmm0, xmm1, xmm2, xmm3, xmm4, xmm5, xmm6, xmm7, xmm8, xmm9, xmm10, xmm11, xmm12, xmm13, xmm14, xmm15

    var isFloating: Bool { rawValue >= 16 }
    fileprivate var number: UInt8 { rawValue & 15 }
  }

  package enum Operand: Equatable, Sendable {
    case register(Register)
    /// A base and a displacement.
    case memory(Register, Int32)
    /// The address `base + (index << shift) + offset`. The index is not `rsp`.
    case element(Register, index: Register, shift: UInt8, offset: Int32 = 0)
  }

  package enum Condition: UInt8, CaseIterable, Sendable {
    case overflow, noOverflow, below, aboveOrEqual, equal, notEqual, belowOrEqual, above
    case less = 12
    case greaterOrEqual, lessOrEqual, greater

    var inverted: Condition { Condition(rawValue: rawValue ^ 1).unsafelyUnwrapped }
  }

  /// An instruction with a register and an operand. Integers have 64 bits, unless the name has another number.
  ///
  /// The digits of a raw value are the prefix (2), the flag for 64 bits (1), the escape byte (2) and the opcode (2).
  package enum Form: UInt32, CaseIterable, Sendable {
    case load = 0x00_1_00_8B
    case load32 = 0x00_0_00_8B
    case store = 0x00_1_00_89
    case store32 = 0x00_0_00_89
    case store8 = 0x00_0_00_88
    case signExtend8 = 0x00_1_0F_BE
    case signExtend32 = 0x00_1_00_63
    case zeroExtend8 = 0x00_1_0F_B6
    case add = 0x00_1_00_03
    case addTo = 0x00_1_00_01
    case subtract = 0x00_1_00_2B
    case multiply = 0x00_1_0F_AF
    case and = 0x00_1_00_23
    case or = 0x00_1_00_0B
    case xor = 0x00_1_00_33
    case compare = 0x00_1_00_3B
    case loadIfLess = 0x00_1_0F_4C
    case loadIfGreater = 0x00_1_0F_4F
    case loadDouble = 0xF2_0_0F_10
    case storeDouble = 0xF2_0_0F_11
    case addDouble = 0xF2_0_0F_58
    case subtractDouble = 0xF2_0_0F_5C
    case multiplyDouble = 0xF2_0_0F_59
    case divideDouble = 0xF2_0_0F_5E
    case minimumDouble = 0xF2_0_0F_5D
    case maximumDouble = 0xF2_0_0F_5F
    case rootDouble = 0xF2_0_0F_51
    case compareDouble = 0x66_0_0F_2E
    case integerToDouble = 0xF2_1_0F_2A
    case floatToDouble = 0xF3_0_0F_5A
    case doubleToFloat = 0xF2_0_0F_5A
    /// These four use all 128 bits, so their operand is a register.
    case copyBits = 0x00_0_0F_28
    case andBits = 0x00_0_0F_54
    case xorBits = 0x00_0_0F_57
    case maximumBytes = 0x66_0_0F_DE
  }

  /// An instruction with one operand, and perhaps an immediate value.
  ///
  /// The digits of a raw value are the bytes of the immediate (1), the extension of the opcode (1), and those of a
  /// `Form` from its flag on.
  package enum UnaryForm: UInt32, CaseIterable, Sendable {
    case set = 0x4_0_1_00_C7
    case increase = 0x4_0_1_00_81
    case compareWith = 0x4_7_1_00_81
    case compareWithByte = 0x1_7_1_00_83
    case compare32WithByte = 0x1_7_0_00_83
    case compare8WithByte = 0x1_7_0_00_80
    case test32 = 0x4_0_0_00_F7
    case subtractWithBorrow = 0x1_3_1_00_83
    case shiftSigned = 0x1_7_1_00_C1
    /// These three shift by `cl`.
    case shiftLeft = 0x0_4_1_00_D3
    case shiftRight = 0x0_5_1_00_D3
    case shiftRight32 = 0x0_5_0_00_D3
    case negate = 0x0_3_1_00_F7
    /// These three work on `rdx` and `rax`.
    case multiplyUnsigned = 0x0_4_1_00_F7
    case divide = 0x0_7_1_00_F7
    case divide32 = 0x0_7_0_00_F7
    case call = 0x0_2_0_00_FF
    case push = 0x0_6_0_00_FF
    case pop = 0x0_0_0_00_8F
  }

  /// An instruction of AVX2 on four doubles. A register for doubles stands for all its 256 bits.
  ///
  /// The digits of a raw value are the flags W and L (1), the map of the opcode (1), and the opcode (2).
  package enum WideForm: UInt32, CaseIterable, Sendable {
    case load = 0x1_1_10
    case store = 0x1_1_11
    case storeFirst = 0x0_1_13
    case broadcast = 0x1_2_19
    case root = 0x1_1_51
    /// Writes the four sign bits to an integer register.
    case signs = 0x1_1_50
    /// Gives all four places the last number.
    case spreadLast = 0x3_3_01
    /// The others have two inputs.
    case add = 0x1_1_58
    case subtract = 0x1_1_5C
    case multiply = 0x1_1_59
    case divide = 0x1_1_5E
    case minimum = 0x1_1_5D
    case maximum = 0x1_1_5F
    case andBits = 0x1_1_54
    case xorBits = 0x1_1_57
    case maximumBytes = 0x1_1_DE
    /// Sets all bits where the left input is not greater than the right one, or either is NaN.
    case compareNotGreater = 0x1_1_C2
  }

  private var bytes: [UInt8] = []
  /// The offset of each label; -1 until it is bound.
  private var labels: [Int] = []
  /// For each jump, the offset of its end and its label.
  private var jumpEnds: [Int] = []
  private var jumpLabels: [Int] = []

  package init() {}

  package var offset: Int { bytes.count }

  @inline(never)
  package mutating func emit(_ form: Form, _ register: Register, _ operand: Operand) {
    if form.rawValue >> 20 != 0 { append(Int(form.rawValue >> 20)) }
    encode(form.rawValue, register.number, operand, hasBytes: form == .store8)
  }

  @inline(never)
  package mutating func emit(_ form: UnaryForm, _ operand: Operand, _ immediate: Int32 = 0) {
    encode(form.rawValue, UInt8(form.rawValue >> 20 & 7), operand, hasBytes: form == .compare8WithByte)
    append(Int(immediate), count: Int(form.rawValue >> 24))
  }

  /// - Parameter left: the first of two inputs.
  @inline(never)
  package mutating func emit(wide form: WideForm, _ register: Register, left: Register = .xmm0, _ operand: Operand) {
    let (flags, map) = (UInt8(form.rawValue >> 12), UInt8(form.rawValue >> 8 & 3))
    append(0xC4)
    append(Int(~Self.extensions(register.number, operand) << 5 | map))
    let sizes: UInt8 = (flags & 2) << 6 | (flags & 1) << 2
    let input: UInt8 = (~left.number & 15) << 3
    append(Int(sizes | input | 1))
    append(Int(form.rawValue & 0xFF))
    appendOperands(register.number, operand)
    if form == .spreadLast || form == .compareNotGreater { append(form == .spreadLast ? 0xFF : 0x1A) }
  }

  /// Clears the upper halves of the registers, without which the other instructions for doubles are slow.
  package mutating func emitEndOfWideForms() { append(0x77_F8C5, count: 3) }

  /// Sets the lowest byte of a register to 1 or 0.
  package mutating func emitSet(_ register: Register, if condition: Condition) {
    encode(0x0F90 + UInt32(condition.rawValue), 0, .register(register), hasBytes: true)
  }

  package mutating func emitAddress(_ address: UInt, to register: Register) {
    append(Int(0x48 | register.number >> 3))
    append(Int(0xB8 | register.number & 7))
    append(Int(bitPattern: address), count: 8)
  }

  package mutating func emitReturn() { append(0xC3) }

  @inline(never)
  package mutating func emitJump(to label: Int, if condition: Condition? = nil) {
    if let condition { append(0x800F + Int(condition.rawValue) << 8, count: 2) } else { append(0xE9) }
    appendDistance(to: label)
  }

  package mutating func emitCall(to label: Int) {
    append(0xE8)
    appendDistance(to: label)
  }

  private mutating func appendDistance(to label: Int) {
    append(0, count: 4)
    jumpEnds.append(bytes.count)
    jumpLabels.append(label)
  }

  @inline(never)
  package mutating func makeLabel() -> Int {
    labels.append(-1)
    return labels.count - 1
  }

  package mutating func bind(_ label: Int) { labels[label] = bytes.count }

  /// - Precondition: the label of each jump is bound.
  package mutating func finish() -> [UInt8] {
    for (end, label) in zip(jumpEnds, jumpLabels) {
      precondition(labels[label] >= 0, "a jump to a label that is not bound")
      for index in 0..<4 { bytes[end - 4 + index] = UInt8(truncatingIfNeeded: (labels[label] - end) >> (8 * index)) }
    }
    return bytes
  }

  /// Appends the REX prefix, the opcode, the ModRM and SIB bytes, and the displacement.
  /// - Parameter hasBytes: whether registers stand for their lowest bytes, of which some need a REX prefix.
  @inline(never)
  private mutating func encode(_ form: UInt32, _ field: UInt8, _ operand: Operand, hasBytes: Bool) {
    let rex: UInt8 = UInt8(form >> 16 & 1) << 3 | Self.extensions(field, operand)
    if rex != 0 || hasBytes { append(Int(0x40 | rex)) }
    if form & 0xFF00 != 0 { append(0x0F) }
    append(Int(form & 0xFF))
    appendOperands(field, operand)
  }

  /// The fourth bits of the numbers of the register, the index and the base.
  private static func extensions(_ field: UInt8, _ operand: Operand) -> UInt8 {
    switch operand {
    case .register(let base), .memory(let base, _): (field >> 3) << 2 | base.number >> 3
    case .element(let base, let index, _, _): (field >> 3) << 2 | (index.number >> 3) << 1 | base.number >> 3
    }
  }

  private mutating func appendOperands(_ field: UInt8, _ operand: Operand) {
    let base: UInt8
    var mode: UInt8 = 3
    var index: UInt8 = 4
    var scale: UInt8 = 0
    var displacement: Int32 = 0
    switch operand {
    case .register(let register): base = register.number
    case .memory(let register, let offset):
      base = register.number
      displacement = offset
      mode = Int8(exactly: offset) == nil ? 2 : 1
    case .element(let register, let position, let shift, let offset):
      precondition(position != .rsp && shift < 4, "an address that the processor does not have")
      base = register.number
      index = position.number
      scale = shift
      displacement = offset
      mode = Int8(exactly: offset) == nil ? 2 : 1
    }
    let hasSIB: Bool = mode != 3 && (index != 4 || base & 7 == 4)
    append(Self.byte(mode, field, hasSIB ? 4 : base))
    if hasSIB { append(Self.byte(scale, index, base)) }
    if mode != 3 { append(Int(displacement), count: mode == 1 ? 1 : 4) }
  }

  /// Fields of 2, 3 and 3 bits.
  private static func byte(_ high: UInt8, _ middle: UInt8, _ low: UInt8) -> Int {
    Int(high << 6) | Int(middle & 7) << 3 | Int(low & 7)
  }

  @inline(never)
  private mutating func append(_ value: Int, count: Int = 1) {
    for index in 0..<count { bytes.append(UInt8(truncatingIfNeeded: value >> (8 * index))) }
  }
}
