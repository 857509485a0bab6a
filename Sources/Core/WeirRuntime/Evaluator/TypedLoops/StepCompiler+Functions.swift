import WeirTables

// The body of a `TypedFunction` is one step, whose variables are temporaries.
extension StepCompiler {
  struct CompiledFunction {
    let code: FunctionCode
    let inputs: [TypedRegister]
    /// The guessed tag of the results of recursive calls.
    let resultTag: UInt64
    /// The label of the first instruction.
    let start: Int
    var stack: UnsafeMutablePointer<UInt64>?

    var isRecursive: Bool { stack != nil }
  }

  /// - Parameter inputs: the slots that have values when the body begins.
  mutating func compile(_ own: FunctionCode, inputs: [Int], resultTag: UInt64) throws(Unsupported) {
    guard let body = own.bodyWithoutSQLRules, !own.definition.parameters.contains(where: \.isMutable) else {
      throw Unsupported()
    }
    var registers: [TypedRegister] = []
    locals = [:]
    for slot in inputs {
      let value = program.variables[slot].raw
      guard value.kindByte != HeapKind.table.byte else { throw Unsupported() }
      let register = try temporary(value.tag, .merged)
      register.words.pointee = value
      registers.append(register)
      locals?[slot] = register
    }
    function = CompiledFunction(code: own, inputs: registers, resultTag: resultTag, start: makeLabel())
    // This stub is never resolved: it ends the run.
    code.labels[Self.retry] = .step(StepRequest(step: 0, known: [:]))
    var merge = Merge(end: Self.retry, endsFunction: true)
    try inline([body], &merge)
    guard let stack = function?.stack else { return }
    // A recursive call saves only the temporaries.
    guard program.texts.isEmpty else { throw Unsupported() }
    for index in code.drafts.indices where code.drafts[index].instruction.opcode == .finish {
      guard code.drafts[index].left?.tag == resultTag else { throw Unsupported() }
      code.drafts[index].instruction = TypedInstruction(.leave, tag: resultTag)
      code.drafts[index].instruction.subject = UnsafeMutableRawPointer(stack)
    }
    // The outermost call returns to an instruction that saves nothing, and is followed by the end.
    let result = try temporary(resultTag)
    let outermost: TypedInstruction.Address = program.allocate(2)
    outermost.initialize(repeating: TypedInstruction(.finish), count: 2)
    outermost[0].result = result.words
    outermost[1].left = result.words
    stack[0] = 1
    stack[1] = UInt64(UInt(bitPattern: outermost))
  }

  /// A call of the function that is being compiled, with arguments of the same types.
  mutating func recurse(_ nodes: [Node], _ own: CompiledFunction) throws(Unsupported) -> TypedRegister {
    guard nodes.count == own.inputs.count, own.code.captureSlots.isEmpty else { throw Unsupported() }
    let stack = own.stack ?? program.allocate(TypedFunction.stackSize + 2 * TypedProgram.temporaryCount + 1)
    function?.stack = stack
    let site = TypedFunction.CallSite(
      stack: stack, registers: program.temporaries, savedCount: temporaryCount,
      arguments: UnsafeMutableBufferPointer(start: program.allocate(nodes.count), count: nodes.count))
    for index in nodes.indices {
      let argument = try value(nodes[index])
      guard argument.tag == own.inputs[index].tag else { throw Unsupported() }
      site.arguments[index] = argument.words
    }
    let address: UnsafeMutablePointer<TypedFunction.CallSite> = program.allocate(1)
    address.initialize(to: site)
    let result = try temporary(own.resultTag)
    emit(.recurse, result: result, stateRegister, target: own.start, failure: Self.retry)
    code.drafts[code.drafts.count - 1].instruction.subject = UnsafeMutableRawPointer(address)
    // The call does not save the temporaries of its arguments.
    loads = []
    return result
  }
}
