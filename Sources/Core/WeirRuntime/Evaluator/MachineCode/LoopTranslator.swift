import WeirTables

/// Translates an `InstructionGraph` to x86-64 code. This file has the control flow, and the calls of handlers.
///
/// The code has only the ordinary path of each instruction. For a special case, such as a null, it returns the first
/// instruction of the step, and the interpreter runs that step again. An instruction without a form of its own calls
/// its handler. Each assignment also writes the variable's cell, so an exit has nothing to write back.
///
/// `rbx` points to the variables and `r15` to the data, which has all constants. `xmm15` holds the null of DOUBLE.
/// `xmm14` belongs to `screen`. `rax`, `rcx`, `rdx`, `r11`, `xmm0` and `xmm1` are free within an instruction.
final class LoopTranslator {
  typealias Address = TypedInstruction.Address
  typealias Node = InstructionGraph.Node
  typealias Operand = InstructionGraph.Operand
  typealias Register = X86Encoder.Register
  typealias Location = X86Encoder.Operand
  typealias Condition = X86Encoder.Condition

  struct Output {
    let bytes: [UInt8]
    /// The caller frees these two.
    let data: UnsafeMutableRawPointer
    let calls: [Address]
    /// The instructions that begin a turn, and the offsets of their handlers.
    let entries: [Address]
    let offsets: [Int]
  }

  /// The words that the code writes: `creditChange`, a copy of each register, `unusedTurns` and `firstTurn`.
  private static let scratchWordCount: Int = 35
  /// After so many passes, a node with a late path assumes no facts.
  private static let hopefulPassCount: Int = 6
  private static let savedRegisters: [Register] = [.rbx, .r12, .r13, .r14, .r15]

  let graph: InstructionGraph
  let state: UnsafeMutablePointer<ExecutionState>
  var code: X86Encoder = X86Encoder()
  /// The facts at this point of the code.
  var facts: [CheckedFact] = []
  /// False once a path lacks a fact that emitted code relies on.
  var isSound: Bool = true
  var refills: [Refill] = []
  /// The copies of the instructions whose handlers the code calls.
  private var calls: [Address] = []
  /// The views lie before the address in `r15`, in reverse order, and the words after it.
  private var views: [ElementView] = []
  private var words: [UInt64] = Array(repeating: 0, count: scratchWordCount)
  private var wordIndices: [Int: Int] = [:]
  private var pending: [Node] = []
  /// The instructions outside of the graph that the code goes to, and the labels of their exits.
  private var outside: [Address] = []
  private var outsideLabels: [Int] = []
  /// For a loop with a `WideTurn`, the label behind that code. The turns that remain do not try it again.
  private var narrowTurns: [(after: Node, label: Int)] = []
  /// The label of the subroutine that fills the views of the vector in `rdx`.
  private let refreshLabel: Int
  /// The label of the code that returns `rax` to the interpreter.
  private let endLabel: Int

  private init(_ graph: InstructionGraph, state: UnsafeMutablePointer<ExecutionState>) {
    self.graph = graph
    self.state = state
    refreshLabel = code.makeLabel()
    endLabel = code.makeLabel()
  }

  /// A pass assumes the facts of the paths that it has seen so far. It is repeated until no later path lacks one.
  static func translate(_ graph: InstructionGraph, state: UnsafeMutablePointer<ExecutionState>) -> Output {
    let entries: [Node] = graph.nodes.filter(\.beginsTurn)
    var passCount: Int = 0
    while true {
      passCount += 1
      for node in graph.nodes {
        (node.label, node.exitLabel, node.isEmitted) = (-1, -1, false)
        if !node.hasLatePath { node.facts = nil } else if passCount > hopefulPassCount { node.facts = [] }
      }
      let translator: LoopTranslator = LoopTranslator(graph, state: state)
      for entry in entries { translator.emitAll(from: entry) }
      if translator.isSound { return translator.finish(entries) }
      for call in translator.calls { call.deallocate() }
    }
  }

  private func emitAll(from entry: Node) {
    pending = [entry]
    while let node = pending.popLast() {
      var next: Node? = node
      while let node = next, !node.isEmitted { next = emit(node) }
    }
  }

  private func finish(_ entries: [Node]) -> Output {
    let labels: [Int] = entries.map(emitEntry)
    emitRefills()
    emitExits()
    emitRefresh()
    let viewBytes: Int = views.count * MemoryLayout<ElementView>.stride
    let data: UnsafeMutableRawPointer = .allocate(byteCount: viewBytes + words.count * 8, alignment: 16)
    data.initializeMemory(as: ElementView.self, from: views.reversed(), count: views.count)
    (data + viewBytes).initializeMemory(as: UInt64.self, from: words, count: words.count)
    let offsets: [Int] = labels.map { emitPrologue(to: $0, data: data + viewBytes) }
    return Output(bytes: code.finish(), data: data, calls: calls, entries: entries.map(\.address), offsets: offsets)
  }

  /// - Returns: the node whose code has to follow; nil after a jump.
  private func emit(_ node: Node) -> Node? {
    node.isEmitted = true
    code.bind(label(of: node))
    facts = node.facts ?? []
    node.facts = facts
    if node.first == nil { learn(.screened) }
    guard node.address.pointee.isTyped || node.opcode == .endCursor else {
      code.emitJump(to: exit(from: node))
      return nil
    }
    if let turn = WideTurn(node, graph) {
      emitWideTurns(turn, of: node)
      narrowTurns.append((turn.last, code.makeLabel()))
      code.bind(narrowTurns[narrowTurns.count - 1].label)
    }
    if !emitOrdinaryPath(of: node) { emitCall(of: node) }
    let following: Address = node.beginsTurn ? node.address.target : node.address + 1
    let target: Int = label(at: following)
    if let next = graph.node(at: graph.destination(following)), !next.isEmitted { return next }
    code.emitJump(to: narrowTurns.first { $0.after === node }?.label ?? target)
    return nil
  }

  // MARK: Labels

  private func label(of node: Node) -> Int {
    if node.label < 0 { node.label = code.makeLabel() }
    return node.label
  }

  /// The label of an instruction that the present code goes to.
  @inline(never)
  func label(at address: Address) -> Int {
    let destination: Address = graph.destination(address)
    if let node = graph.node(at: destination) {
      passFacts(to: node)
      pending.append(node)
      return label(of: node)
    }
    outside.append(destination)
    outsideLabels.append(code.makeLabel())
    return outsideLabels[outsideLabels.count - 1]
  }

  /// The label of the exit that leaves the step of `node` to the interpreter.
  @inline(never)
  func exit(from node: Node) -> Int {
    // The first instruction of such a step is an entry, so the interpreter would return at once.
    precondition(!(node.first ?? node).beginsTurn, "an exit from the beginning of a turn")
    let first: Node = node.first ?? node
    if first.exitLabel < 0 { first.exitLabel = code.makeLabel() }
    return first.exitLabel
  }

  // MARK: Entries and exits

  /// The change of `MachineCodePolicy.credit`, without the gains of the turns.
  private var creditChange: Location { .memory(.r15, 0) }
  /// The turns that the session has counted in advance, and its count at the entry.
  var unusedTurns: Location { .memory(.r15, 8 * 33) }
  var firstTurn: Location { .memory(.r15, 8 * 34) }

  /// - Returns: the offset of the handler.
  private func emitPrologue(to label: Int, data: UnsafeMutableRawPointer) -> Int {
    let offset: Int = code.offset
    code.emit(.push, .register(.rbp))
    code.emit(.load, .rbp, .register(.rsp))
    // One more word aligns the stack for calls.
    for register in Self.savedRegisters + [.rax] { code.emit(.push, .register(register)) }
    code.emitAddress(UInt(bitPattern: data), to: .r15)
    code.emitJump(to: label)
    return offset
  }

  /// - Returns: the label that the prologue goes to.
  private func emitEntry(to node: Node) -> Int {
    let (start, refusal): (Int, Int) = (code.makeLabel(), code.makeLabel())
    code.bind(start)
    code.emit(.load, .rbx, constant(address: graph.program.variables))
    let cost: Int32 = Int32(MachineCodePolicy.entryCost + 2 * views.count)
    code.emit(.set, creditChange, -cost - Int32(graph.gainPerTurn))
    emitOpeningCount()
    code.emit(.loadDouble, .xmm15, constant(Double.null.bitPattern))
    emitChecks(of: node, failure: refusal)
    code.emit(.set, .register(.rdx), 0)
    if !views.isEmpty { code.emitCall(to: refreshLabel) }
    loadVariables(all: true)
    code.emit(.xorBits, .xmm14, .register(.xmm14))
    code.emitJump(to: node.label)
    code.bind(refusal)
    code.emit(.load, .rax, constant(address: graph.program.interpretedCopy(of: node.address)))
    code.emitJump(to: endLabel)
    return start
  }

  private func emitExits() {
    for node in graph.nodes where node.exitLabel >= 0 {
      code.bind(node.exitLabel)
      if node.opcode == .saveRandom { emitRestoringRandom(node.address) }
      let step: Int = Int(node.address.pointee.index)
      if node.address.pointee.isTyped { code.emit(.increase, pointee(graph.program.exitCounts + step), 1) }
      code.emit(.increase, creditChange, -Int32(node.stepLength))
      code.emit(.load, .rax, constant(address: node.address))
      code.emitJump(to: endLabel)
    }
    for (address, label) in zip(outside, outsideLabels) {
      code.bind(label)
      if address.pointee.opcode == .stub {
        code.emit(.load, .rax, constant(UInt64(truncatingIfNeeded: MachineCodePolicy.missingCodeSignal)))
        code.emit(.store, .rax, creditChange)
      }
      code.emit(.load, .rax, constant(address: address))
      code.emitJump(to: endLabel)
    }
    code.bind(endLabel)
    emitClosingCount()
    code.emit(.add, .rcx, creditChange)
    code.emit(.addTo, .rcx, pointee(graph.program.policy.credit))
    for register in [.rcx] + Self.savedRegisters.reversed() + [.rbp] { code.emit(.pop, .register(register)) }
    code.emitReturn()
  }

  /// A step that runs again has to draw the same random numbers.
  private func emitRestoringRandom(_ saving: Address) {
    var instruction: TypedInstruction = TypedInstruction(.restoreRandom)
    instruction.left = saving.pointee.left
    instruction.subject = saving.pointee.subject
    _ = emitCall(copying: instruction)
  }

  private func emitRefresh() {
    code.bind(refreshLabel)
    code.emit(.push, .register(.rbp))
    code.emit(.load, .rbp, .register(.rsp))
    code.emit(.load, .rsi, .register(.r15))
    code.emit(.load, .rdi, .register(.r15))
    code.emit(.increase, .register(.rdi), -Int32(views.count * MemoryLayout<ElementView>.stride))
    code.emit(.call, constant(unsafeBitCast(ElementView.refresher, to: UInt64.self)))
    code.emit(.pop, .register(.rbp))
    code.emitReturn()
  }

  /// - Parameter all: false for only the registers that a call does not keep.
  func loadVariables(all: Bool) {
    for home in graph.homes {
      guard let register = home.register, all || !Self.savedRegisters.contains(register) else { continue }
      load(register, memory(of: home))
    }
    // A handler may have moved any elements.
    for pointer in graph.pointers {
      guard let register = pointer.register else { continue }
      if all || pointer.tag != noFastPath || !Self.savedRegisters.contains(register) {
        load(register, location(of: pointer.address, tag: pointer.tag))
      }
    }
    code.emit(.loadDouble, .xmm15, constant(Double.null.bitPattern))
  }

  // MARK: Calls of handlers

  /// - Parameter ordinary: emits the path that needs no handler. It goes to the given label where it needs one.
  func emitCall(of node: Node, unless ordinary: (Int) -> Void) {
    let (call, end): (Int, Int) = (code.makeLabel(), code.makeLabel())
    ordinary(call)
    code.emitJump(to: end)
    code.bind(call)
    emitCall(of: node)
    code.bind(end)
  }

  private func emitCall(of node: Node) {
    let instruction: TypedInstruction = node.address.pointee
    for case let operand? in [node.left, node.right, node.container] where operand.kind != .variable {
      if let register = operand.register { store(register, in: operand) }
    }
    let live: [Register] = knows(.screened) ? node.live : node.live + [.xmm14]
    for register in live { code.emit(register.isFloating ? .storeDouble : .store, register, copy(of: register)) }
    let call: Address = emitCall(copying: instruction)
    emitLookAfterCall()
    if let container = node.container, ![.locate, .storeEntry, .storeAttribute].contains(node.opcode) {
      code.emit(.store, .rax, copy(of: .rax))
      code.emit(.load, .rdx, memory(of: container))
      code.emitCall(to: refreshLabel)
      code.emit(.load, .rax, copy(of: .rax))
    }
    loadVariables(all: false)
    for register in live { load(register, copy(of: register)) }
    if knows(.screened) { code.emit(.xorBits, .xmm14, .register(.xmm14)) }
    if node.opcode == .beginRange { forget(node.address.cursor) }
    if let result = node.result {
      forget(result.cell)
      if let register = result.kind == .variable ? home(of: result) : result.register {
        load(register, memory(of: result))
      }
    }
    // The instruction that follows a turn is the end of its loop.
    let other: Address? = node.beginsTurn ? node.address + 1 : instruction.target
    for (marker, address) in [(node.beginsTurn ? call + 1 : call.target, other), (call.failure, instruction.failure)] {
      guard let address else { continue }
      code.emit(.compare, .rax, constant(address: marker))
      code.emitJump(to: label(at: address), if: .equal)
    }
  }

  /// Calls the handler for a copy of the instruction, because it would go on with the instructions after the original.
  /// - Returns: the copy, whose `target` and `failure` are only compared with the handler's result.
  private func emitCall(copying instruction: TypedInstruction) -> Address {
    let call: Address = .allocate(capacity: 2)
    calls.append(call)
    call.initialize(to: instruction)
    (call + 1).initialize(to: TypedInstruction(.finish))
    call.pointee.target = call + 2
    call.pointee.failure = call
    code.emit(.load, .rdi, constant(address: call))
    code.emit(.call, constant(unsafeBitCast(instruction.handler, to: UInt64.self)))
    return call
  }

  private func copy(of register: Register) -> Location { .memory(.r15, 8 + 8 * Int32(register.rawValue)) }

  // MARK: Data

  @inline(never)
  func constant(_ bits: UInt64) -> Location {
    let key: Int = Int(truncatingIfNeeded: bits)
    let index: Int = wordIndices[key] ?? words.count
    if index == words.count {
      wordIndices[key] = index
      words.append(bits)
    }
    return .memory(.r15, Int32(8 * index))
  }

  func constant(address: UnsafeRawPointer) -> Location { constant(UInt64(UInt(bitPattern: address))) }

  /// Loads an address into `r11`.
  /// - Returns: the memory at this address, until `r11` changes.
  @inline(never)
  func pointee(_ address: UnsafeRawPointer, offset: Int32 = 0) -> Location {
    code.emit(.load, .r11, constant(address: address))
    return .memory(.r11, offset)
  }

  /// The register of an `InstructionGraph.Pointer`. One without a register is loaded into `scratch`.
  @inline(never)
  func pointer(_ address: UnsafeRawPointer, tag: UInt64 = noFastPath, or scratch: Register) -> Register {
    if let register = graph.pointers.first(where: { $0.address == address && $0.tag == tag })?.register {
      return register
    }
    load(scratch, location(of: address, tag: tag))
    return scratch
  }

  private func location(of address: UnsafeRawPointer, tag: UInt64) -> Location {
    let cell: TypedInstruction.Words = .init(mutating: address.assumingMemoryBound(to: RawCell.self))
    return tag == noFastPath ? constant(address: address) : view(of: cell, tag: tag, \.elements)
  }

  /// A field of the view of a cell.
  /// - Parameter tag: `noFastPath` when any view of the cell will do.
  @inline(never)
  func view(of cell: TypedInstruction.Words, tag: UInt64, _ field: PartialKeyPath<ElementView>) -> Location {
    let known: Int? = views.firstIndex { view in
      view.cell == cell && (view.tag == tag || view.tag == noFastPath || tag == noFastPath)
    }
    if known == nil { views.append(ElementView(of: cell, tag: tag)) }
    let index: Int = known ?? views.count - 1
    if tag != noFastPath { views[index].tag = tag }
    if field == \ElementView.capacity { views[index].grows = true }
    let offset: Int = MemoryLayout<ElementView>.offset(of: field).unsafelyUnwrapped
    return .memory(.r15, Int32(offset - (index + 1) * MemoryLayout<ElementView>.stride))
  }
}
