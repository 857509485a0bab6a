import Synchronization
import WeirTables

/// Runs a function that is called often as typed instructions, if it gives a scalar and has no side effects.
///
///     let result = code.typed.call(code, frame)  // `.declined` when the nodes have to run the call
///
/// The instructions are compiled for the types of one call. After a failed check the nodes run the call from its
/// beginning, so they report all errors. Each failure doubles the number of calls before the next attempt.
final class TypedFunction {
  /// The data of the instruction `recurse`.
  struct CallSite {
    /// Element 0 is the index of the last used word. Each open call has its saved registers, and then its instruction.
    let stack: UnsafeMutablePointer<UInt64>
    let registers: TypedInstruction.Words
    let savedCount: Int
    let arguments: UnsafeMutableBufferPointer<TypedInstruction.Words>
  }

  /// The words of the stack of a recursion. The nodes run a deeper one.
  @inline(__always) static var stackSize: Int { 4096 }

  /// The address of the `ExecutionState` that may use the program; 0 until the first call.
  private let owner = Atomic<UInt>(0)
  private var slowCalls: UInt64 = 0
  private var failureCount: UInt64 = 0
  private var program: TypedProgram?
  /// The slots of the parameters and captured variables. Their registers are the first ones, and keep their tags.
  private var slots = UnsafeMutableBufferPointer<Int>(start: nil, count: 0)
  /// Nil while the nodes run the calls.
  private var ready: (entry: TypedInstruction.Address, registers: TypedInstruction.Words)?

  /// - Precondition: the parameters and captured variables in `frame` have their values.
  @inline(never)
  func call(_ code: FunctionCode, _ frame: Frame) -> RawCell {
    guard owner.isClaimed(by: frame.state) else { return .declined }
    guard let (entry, registers) = ready else {
      slowCalls &+= 1
      if slowCalls >> failureCount >= frame.state.pointee.typedLoopThreshold { compile(code, frame) }
      return .declined
    }
    for index in 0..<slots.count {
      let value = frame.locals[slots[index]].raw
      guard value.tag == registers[index].tag else { return fail() }
      registers[index] = value
    }
    var at = entry
    while at.pointee.isTyped { at = at.pointee.handler(at).assumingMemoryBound(to: TypedInstruction.self) }
    return at.pointee.opcode == .finish ? at.left : fail()
  }

  /// Releases the instructions, and the functions that they have inlined.
  func reset() {
    ready = nil
    program = nil
    slowCalls = 0
  }

  @inline(never)
  private func fail() -> RawCell {
    reset()
    failureCount += 1
    return .declined
  }

  @inline(never)
  private func compile(_ code: FunctionCode, _ frame: Frame) {
    let inputs = (0..<code.requiredParameters).map { $0 + 1 } + code.captureSlots
    // A recursion needs the type of its result before it is compiled.
    for tag in [Cell.intTag, Cell.longTag, Cell.doubleTag, Cell.boolTag] {
      let made = TypedProgram(LoopGraph(), variables: frame.locals, isTopLevel: false)
      var compiler = StepCompiler(StepRequest(step: 0, known: [:]), in: made, state: frame.state)
      do { try compiler.compile(code, inputs: inputs, resultTag: tag) } catch {
        if compiler.function?.isRecursive == true { continue }
        break
      }
      // The nodes of one or two operators cost less than the entry into a program.
      guard Shortcut.typedLoops.pays(compiler.code.drafts.count, from: 4, eager: 0) else { break }
      slots = UnsafeMutableBufferPointer(start: made.allocate(inputs.count), count: inputs.count)
      _ = slots.initialize(fromContentsOf: inputs)
      program = made
      ready = (made.placeAtEntry(compiler.code), made.temporaries)
      frame.state.pointee.typedStatementCount += 1
      return
    }
    code.mayBeTyped.store(false, ordering: .relaxed)
  }
}

extension Atomic where Value == UInt {
  /// Whether this is the address of `state`. The first state that asks becomes the owner.
  @inline(__always)
  func isClaimed(by state: UnsafeMutablePointer<ExecutionState>) -> Bool {
    let address = UInt(bitPattern: state)
    let present = load(ordering: .relaxed)
    guard present == 0 else { return present == address }
    return compareExchange(expected: 0, desired: address, ordering: .relaxed).exchanged
  }
}
