import Glibc
import Testing
import WeirHost
import WeirRuntime

#if arch(x86_64)
  private let canDisassemble = ChildProcess.find("objdump") != nil
#else
  private let canDisassemble = false
#endif

/// GNU's disassembler reads each form of the encoder as the instruction that it stands for.
@Suite(.enabled(if: canDisassemble, "needs objdump for x86-64"))
struct X86EncoderTests {
  typealias Register = X86Encoder.Register
  typealias Operand = X86Encoder.Operand

  /// The width of an operand. `vector` is a register for doubles, which reads so many bits from memory.
  private enum Width: Equatable {
    case integer(Int)
    case vector(Int)
  }

  private static let integers = Register.allCases.prefix(16)
  private static let vectors = Register.allCases.suffix(16)

  @Test func eachFormIsItsInstruction() throws {
    let (bytes, expected) = Self.listing()
    let found = try Self.disassembled(bytes)
    let difference = zip(found, expected).first { $0 != $1 }
    #expect(difference == nil)
    #expect(found.count == expected.count)
  }

  @Test func eachWideFormIsItsInstruction() throws {
    let memory = Operand.element(.r13, index: .r10, shift: 3, offset: 8)
    let place = "PTR [r13+r10*8+0x8]"
    var code = X86Encoder()
    var expected: [String] = []
    for form in X86Encoder.WideForm.allCases {
      let names: [X86Encoder.WideForm: String] = [
        .add: "vaddpd", .subtract: "vsubpd", .multiply: "vmulpd", .divide: "vdivpd", .minimum: "vminpd",
        .maximum: "vmaxpd", .andBits: "vandpd", .maximumBytes: "vpmaxub", .compareNotGreater: "vcmpngt_uqpd",
        .xorBits: "vxorpd",
      ]
      if let name = names[form] {
        code.emit(wide: form, .xmm9, left: .xmm3, .register(.xmm12))
        code.emit(wide: form, .xmm2, left: .xmm14, memory)
        expected += ["\(name) ymm9,ymm3,ymm12", "\(name) ymm2,ymm14,YMMWORD \(place)"]
        continue
      }
      code.emit(wide: form, form == .signs ? .rax : .xmm9, form == .signs ? .register(.xmm13) : memory)
      let texts: [X86Encoder.WideForm: String] = [
        .load: "vmovupd ymm9,YMMWORD \(place)", .store: "vmovupd YMMWORD \(place),ymm9",
        .storeFirst: "vmovlpd QWORD \(place),xmm9", .broadcast: "vbroadcastsd ymm9,QWORD \(place)",
        .root: "vsqrtpd ymm9,YMMWORD \(place)", .signs: "vmovmskpd eax,ymm13",
        .spreadLast: "vpermpd ymm9,YMMWORD \(place),0xff",
      ]
      expected.append(try #require(texts[form]))
    }
    code.emitEndOfWideForms()
    #expect(try Self.disassembled(code.finish()) == expected + ["vzeroupper"])
  }

  /// Each wrong bit in the prefixes, the opcode, the ModRM and SIB bytes or the displacement gives another listing.
  @Test func aWrongEncodingIsNoticed() throws {
    var code = X86Encoder()
    code.emit(.integerToDouble, .xmm9, .element(.r13, index: .r10, shift: 3))
    let right = code.finish()
    let expected = ["cvtsi2sd xmm9,QWORD PTR [r13+r10*8+0x0]"]
    #expect(try Self.disassembled(right) == expected)
    for bit in 0..<right.count * 8 {
      var wrong = right
      wrong[bit / 8] ^= 1 << (bit % 8)
      #expect(try Self.disassembled(wrong) != expected, "bit \(bit)")
    }
  }

  /// All forms with all registers and kinds of address, and their texts in Intel's syntax.
  private static func listing() -> (bytes: [UInt8], texts: [String]) {
    var code = X86Encoder()
    var texts: [String] = []
    for form in X86Encoder.Form.allCases {
      let (name, own, other, isStore) = meaning(of: form)
      for (index, operand) in operands(other).enumerated() {
        let register = Array(registers(own))[(index + index / 16) % 16]
        code.emit(form, register, operand)
        let pair = [text(.register(register), own), text(operand, other)]
        texts.append(name + " " + (isStore ? pair.reversed() : pair).joined(separator: ","))
      }
    }
    for form in X86Encoder.UnaryForm.allCases {
      let (name, bits, immediate, suffix) = meaning(of: form)
      for operand in operands(.integer(bits)) {
        code.emit(form, operand, immediate)
        texts.append("\(name) \(text(operand, .integer(bits)))\(suffix)")
      }
    }
    for register in integers {
      code.emitAddress(0x1122_3344_5566_7788, to: register)
      texts.append("movabs \(register),0x1122334455667788")
    }
    let (start, end) = (code.makeLabel(), code.makeLabel())
    let startText = hex(code.offset)
    code.bind(start)
    let conditions = ["o", "no", "b", "ae", "e", "ne", "be", "a", "l", "ge", "le", "g"]
    #expect(conditions.count == X86Encoder.Condition.allCases.count)
    for (condition, name) in zip(X86Encoder.Condition.allCases, conditions) {
      code.emitJump(to: start, if: condition)
      texts.append("j\(name) \(startText)")
      for register in integers {
        code.emitSet(register, if: condition)
        texts.append("set\(name) \(text(.register(register), .integer(8)))")
      }
    }
    code.emitJump(to: end)
    code.emitCall(to: end)
    code.bind(end)
    texts += ["jmp \(hex(code.offset))", "call \(hex(code.offset))", "ret"]
    code.emitReturn()
    return (code.finish(), texts)
  }

  private static func meaning(of form: X86Encoder.Form) -> (String, Width, Width, isStore: Bool) {
    let (word, double) = (Width.integer(64), Width.vector(64))
    return switch form {
    case .load: ("mov", word, word, false)
    case .load32: ("mov", .integer(32), .integer(32), false)
    case .store: ("mov", word, word, true)
    case .store32: ("mov", .integer(32), .integer(32), true)
    case .store8: ("mov", .integer(8), .integer(8), true)
    case .signExtend8: ("movsx", word, .integer(8), false)
    case .signExtend32: ("movsxd", word, .integer(32), false)
    case .zeroExtend8: ("movzx", word, .integer(8), false)
    case .add: ("add", word, word, false)
    case .addTo: ("add", word, word, true)
    case .subtract: ("sub", word, word, false)
    case .multiply: ("imul", word, word, false)
    case .and: ("and", word, word, false)
    case .or: ("or", word, word, false)
    case .xor: ("xor", word, word, false)
    case .compare: ("cmp", word, word, false)
    case .loadIfLess: ("cmovl", word, word, false)
    case .loadIfGreater: ("cmovg", word, word, false)
    case .loadDouble: ("movsd", double, double, false)
    case .storeDouble: ("movsd", double, double, true)
    case .addDouble: ("addsd", double, double, false)
    case .subtractDouble: ("subsd", double, double, false)
    case .multiplyDouble: ("mulsd", double, double, false)
    case .divideDouble: ("divsd", double, double, false)
    case .minimumDouble: ("minsd", double, double, false)
    case .maximumDouble: ("maxsd", double, double, false)
    case .rootDouble: ("sqrtsd", double, double, false)
    case .compareDouble: ("ucomisd", double, double, false)
    case .integerToDouble: ("cvtsi2sd", double, word, false)
    case .floatToDouble: ("cvtss2sd", double, .vector(32), false)
    case .doubleToFloat: ("cvtsd2ss", double, double, false)
    case .copyBits: ("movaps", double, .vector(128), false)
    case .andBits: ("andps", double, .vector(128), false)
    case .xorBits: ("xorps", double, .vector(128), false)
    case .maximumBytes: ("pmaxub", double, .vector(128), false)
    }
  }

  private static func meaning(of form: X86Encoder.UnaryForm) -> (String, bits: Int, immediate: Int32, suffix: String) {
    switch form {
    case .set: ("mov", 64, 0x1234_5678, ",0x12345678")
    case .increase: ("add", 64, -300, ",0xfffffffffffffed4")
    case .compareWith: ("cmp", 64, 0x1240, ",0x1240")
    case .compareWithByte: ("cmp", 64, 64, ",0x40")
    case .compare32WithByte: ("cmp", 32, 1, ",0x1")
    case .compare8WithByte: ("cmp", 8, 64, ",0x40")
    case .test32: ("test", 32, 0xFFFFF, ",0xfffff")
    case .subtractWithBorrow: ("sbb", 64, -1, ",0xffffffffffffffff")
    case .shiftSigned: ("sar", 64, 63, ",0x3f")
    case .shiftLeft: ("shl", 64, 0, ",cl")
    case .shiftRight: ("shr", 64, 0, ",cl")
    case .shiftRight32: ("shr", 32, 0, ",cl")
    case .negate: ("neg", 64, 0, "")
    case .multiplyUnsigned: ("mul", 64, 0, "")
    case .divide: ("idiv", 64, 0, "")
    case .divide32: ("idiv", 32, 0, "")
    case .call: ("call", 64, 0, "")
    case .push: ("push", 64, 0, "")
    case .pop: ("pop", 64, 0, "")
    }
  }

  private static func registers(_ width: Width) -> ArraySlice<Register> {
    if case .vector = width { vectors } else { integers }
  }

  private static func operands(_ width: Width) -> [Operand] {
    var operands: [Operand] = registers(width).map { .register($0) }
    for (number, base) in integers.enumerated() {
      operands += [0, 127, 128, -128, -129, 0x123456].map { .memory(base, $0) }
      if base != .rsp { operands.append(.element(integers[15 - number], index: base, shift: UInt8(number % 4))) }
      operands += [0, -8, 128].map { .element(base, index: .rcx, shift: 3, offset: $0) }
    }
    return operands
  }

  private static func hex(_ number: Int) -> String { (number < 0 ? "-0x" : "0x") + String(abs(number), radix: 16) }

  private static func text(_ operand: Operand, _ width: Width) -> String {
    let address: String
    switch operand {
    case .register(let register):
      let name = "\(register)"
      guard case .integer(let bits) = width, bits != 64 else { return name }
      guard register.rawValue < 8 else { return name + (bits == 32 ? "d" : "b") }
      return bits == 32 ? "e" + name.dropFirst() : name.dropFirst().filter { $0 != "x" } + "l"
    case .memory(let base, let offset): address = "\(base)\(offset < 0 ? "" : "+")\(hex(Int(offset)))"
    case .element(let base, let index, let shift, let offset):
      address = "\(base)+\(index)*\(1 << shift)\(offset < 0 ? "" : "+")\(hex(Int(offset)))"
    }
    switch width {
    case .integer(let bits), .vector(let bits):
      return "\([8: "BYTE", 32: "DWORD", 64: "QWORD"][bits] ?? "XMMWORD") PTR [\(address)]"
    }
  }

  private static func disassembled(_ bytes: [UInt8]) throws -> [String] {
    var path = Array("/tmp/weir-code-XXXXXX".utf8CString)
    let descriptor = mkstemp(&path)
    try #require(descriptor >= 0 && write(descriptor, bytes, bytes.count) == bytes.count)
    defer {
      close(descriptor)
      unlink(path)
    }
    let name = String(decoding: path.dropLast().map { UInt8($0) }, as: UTF8.self)
    let output = try #require(popen("objdump -D -z -b binary -m i386:x86-64 -M intel --no-show-raw-insn \(name)", "r"))
    var texts: [String] = []
    var buffer = [CChar](repeating: 0, count: 256)
    while fgets(&buffer, 256, output) != nil {
      let line = String(decoding: buffer.prefix { $0 != 0 && $0 != 10 }.map { UInt8($0) }, as: UTF8.self)
      guard let tab = line.firstIndex(of: "\t") else { continue }
      // The disassembler names a REX prefix that changes nothing.
      texts.append(line[tab...].split(whereSeparator: \.isWhitespace).filter { $0 != "rex" }.joined(separator: " "))
    }
    try #require(pclose(output) == 0)
    return texts
  }
}
