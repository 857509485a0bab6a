import WeirHost

/// The machine code of a `TypedProgram`. While this object lives, the instructions that begin a turn have the code as
/// their handler. So the interpreter enters it at the next turn, and goes on with the instruction that it returns.
final class MachineCode {
  #if arch(x86_64) && os(Linux)
    static var isAvailable: Bool { !ExecutablePages.areForbidden }
  #else
    static var isAvailable: Bool { false }
  #endif

  private let pages: ExecutablePages
  /// The views, constants and addresses that the code reads.
  private let data: UnsafeMutableRawPointer
  /// The copies of the instructions whose handlers the code calls.
  private let calls: [TypedInstruction.Address]
  private let entries: [TypedInstruction.Address]

  /// Nil when the system gives no executable pages.
  init?(_ program: TypedProgram, state: UnsafeMutablePointer<ExecutionState>) {
    let output: LoopTranslator.Output = LoopTranslator.translate(InstructionGraph(program), state: state)
    guard let pages = ExecutablePages(output.bytes) else {
      output.data.deallocate()
      for call in output.calls { call.deallocate() }
      return nil
    }
    self.pages = pages
    data = output.data
    calls = output.calls
    entries = output.entries
    for (entry, offset) in zip(entries, output.offsets) {
      entry.pointee.handler = unsafeBitCast(pages.start + offset, to: TypedInstruction.Handler.self)
    }
  }

  deinit {
    for entry in entries { entry.pointee.handler = entry.pointee.opcode.handler.unsafelyUnwrapped }
    data.deallocate()
    for call in calls { call.deallocate() }
  }
}
