import WeirHost
import WeirSyntax
import WeirTables

/// The instructions of a loop, compiled step by step when each is first reached.
///
/// A step has a version for each set of tags that is known when it begins (lazy basic block versioning), so a tag is
/// checked once and not in each turn. The registers are the cells of the variables themselves: nodes, and the script
/// after an error, always see the present values.
final class TypedProgram {
  typealias Address = TypedInstruction.Address

  /// The instructions of one version of a step. The drafts have the kinds and tags of their operands.
  struct Version {
    let start: Address
    let drafts: [StepCode.Draft]
  }

  /// A step gets this many versions; after them the one that fits best is used.
  private static let versionCountMax = 8
  /// Tags of further variables are checked again in each step.
  private static let knownCountMax = 64
  private static let chunkSize = 128
  static let temporaryCount = 96

  let graph: LoopGraph
  let isTopLevel: Bool
  /// The cell of slot 0.
  private(set) var variables: UnsafeMutablePointer<Cell>
  var isRunning = false
  let cursors: UnsafeMutablePointer<LoopCursor>
  /// All steps share them: none holds a value from one step to the next, and none owns a reference.
  let temporaries = TypedInstruction.Words.allocate(capacity: temporaryCount)
  private(set) var entry: Address?
  /// All versions so far, and the number of their instructions.
  private(set) var placed: [Version] = []
  private(set) var instructionCount: Int = 0
  /// The stubs that were replaced so far.
  private(set) var resolvedCount: Int = 0
  let policy: MachineCodePolicy = MachineCodePolicy()
  /// For each step, how often nodes have run it, and how often machine code has left it to the interpreter.
  let untypedCounts: UnsafeMutablePointer<Int>
  var exitCounts: UnsafeMutablePointer<Int> { untypedCounts + graph.steps.count }
  /// The turns under the profiler, and their number at which it gets the next `LoopReport`.
  var profiledTurns: Int = 0
  var nextReportedTurn: Int = 0

  private struct Stub {
    let request: StepRequest
    /// Whether the instruction before it leads to it.
    let isInLine: Bool
    /// The fields of instructions that point to it.
    var references: [UnsafeMutablePointer<Address?>] = []
  }

  private var stubs: [Stub] = []
  private var versions: [[(known: KnownTags, code: Address)]]
  /// The fields of instructions that point to variables.
  private var variableReferences: [UnsafeMutablePointer<TypedInstruction.Words?>] = []
  private var inlined: [AnyObject] = []
  /// The result of `interpretedCopy` by the address of the original.
  private var copies: [Int: Int] = [:]
  /// The cells of the registers that own a string.
  private(set) var texts: [UnsafeMutablePointer<Cell>] = []
  /// The generator of the session as it was before the latest step that draws random numbers.
  private(set) lazy var savedRandom: UnsafeMutablePointer<SeededRandom> = allocate(1)
  private var allocations: [UnsafeMutableRawPointer] = []
  /// The unused rest of the latest chunk of instructions.
  private var free: Range<Address>?

  init(_ graph: LoopGraph, variables: UnsafeMutablePointer<Cell>, isTopLevel: Bool) {
    self.graph = graph
    self.variables = variables
    self.isTopLevel = isTopLevel
    versions = Array(repeating: [], count: graph.steps.count)
    cursors = .allocate(capacity: graph.cursorCount)
    cursors.initialize(repeating: LoopCursor(), count: graph.cursorCount)
    untypedCounts = .allocate(capacity: 2 * graph.steps.count)
    untypedCounts.initialize(repeating: 0, count: 2 * graph.steps.count)
    entry = makeStub(StepRequest(step: graph.entry, known: [:]), at: nil)
  }

  deinit {
    policy.dropCode()
    untypedCounts.deallocate()
    cursors.deallocate()
    temporaries.deallocate()
    for text in texts { text.deinitialize(count: 1) }
    for allocation in allocations { allocation.deallocate() }
  }

  /// Points the instructions to variables at another address.
  func move(to new: UnsafeMutablePointer<Cell>) {
    policy.dropCode()
    let distance = UInt(bitPattern: new) &- UInt(bitPattern: variables)
    for field in variableReferences { field.pointee = .init(bitPattern: UInt(bitPattern: field.pointee) &+ distance) }
    variables = new
  }

  /// Memory that lives as long as the program.
  func allocate<Element>(_ count: Int) -> UnsafeMutablePointer<Element> {
    let memory = UnsafeMutablePointer<Element>.allocate(capacity: count)
    allocations.append(UnsafeMutableRawPointer(memory))
    return memory
  }

  /// A copy of an instruction that begins a turn, through which the interpreter gets past the entry of machine code.
  /// It outlives the code, which may be freed just before the copy runs.
  /// - Precondition: the program has no machine code.
  func interpretedCopy(of original: Address) -> Address {
    let copy: Address = Address(bitPattern: copies[Int(bitPattern: original)] ?? 0) ?? allocate(2)
    copies[Int(bitPattern: original)] = Int(bitPattern: copy)
    copy.initialize(to: original.pointee)
    (copy + 1).initialize(to: TypedInstruction(.jump))
    copy[1].target = original + 1
    return copy
  }

  /// A register that owns a STRING for as long as the program lives.
  /// - Parameter text: the sample value. The default is not null, which a scalar form may decline.
  func makeText(_ text: String = "a") -> TypedRegister {
    let words: TypedInstruction.Words = allocate(1)
    let cell = UnsafeMutableRawPointer(words).assumingMemoryBound(to: Cell.self)
    cell.initialize(to: .string(text))
    texts.append(cell)
    return TypedRegister(words: words, tag: cell.pointee.tag, kind: .text)
  }

  /// Finds or compiles the code that a stub stands for, and replaces the stub.
  @inline(never)
  func resolve(_ address: Address, _ frame: Frame) -> Address {
    let stub = stubs[Int(address.pointee.index)]
    resolvedCount += 1
    var request = stub.request
    if request.known.count > Self.knownCountMax { request.known = [:] }
    // The end of a body gets a turn of its own, which saves a jump.
    let isShared = request.failedGuesses.isEmpty && !(stub.isInLine && graph.steps[request.step].beginsTurn)
    var start = isShared ? version(for: &request) : nil
    if start == nil {
      var compiler = StepCompiler(request, in: self, state: frame.state)
      let code = place(compiler.compile(), of: request.step, replacing: address)
      if isShared { versions[request.step].append((request.known, code)) }
      start = code
    }
    guard let start, start != address else { return address }
    address.pointee = TypedInstruction(.jump)
    address.pointee.target = start
    for field in stub.references { field.pointee = start }
    if entry == address { entry = start }
    return start
  }

  /// The version to use; nil when one is to be compiled, for which `request` may lose its tags.
  private func version(for request: inout StepRequest) -> Address? {
    let known = request.known
    let existing = versions[request.step]
    if let same = existing.first(where: { $0.known == known }) { return same.code }
    guard existing.count >= Self.versionCountMax else { return nil }
    request.known = [:]
    let fitting = existing.filter { $0.known.allSatisfy { known[$0.key] == $0.value } }
    return fitting.max { $0.known.count < $1.known.count }?.code
  }

  /// Places the only step of a `TypedFunction`.
  func placeAtEntry(_ code: StepCode) -> Address { place(code, of: 0, replacing: entry.unsafelyUnwrapped) }

  /// Gives the instructions their addresses: that of `stub` when it is the last instruction so far.
  private func place(_ code: StepCode, of step: Int, replacing stub: Address) -> Address {
    inlined += code.inlined
    let drafts = code.checks + code.drafts
    let start = reserve(drafts.count + 1, replacing: stub)
    placed.append(Version(start: start, drafts: drafts))
    instructionCount += drafts.count
    var addresses = [Address?](repeating: nil, count: code.labels.count)
    func link(_ label: Int?, _ field: UnsafeMutablePointer<Address?>?) {
      guard let label, let field else { return }
      switch code.labels[label] {
      case .draft(let offset): field.pointee = start + code.checks.count + offset
      case .step(let request):
        let stub = addresses[label] ?? makeStub(request, at: nil)
        stubs[Int(stub.pointee.index)].references.append(field)
        (addresses[label], field.pointee) = (stub, stub)
      }
    }
    for (offset, draft) in drafts.enumerated() {
      let address = start + offset
      address.initialize(to: draft.instruction)
      address.pointee.index = Int32(step)
      bind(draft.result, address.pointer(to: \.result))
      bind(draft.left, address.pointer(to: \.left))
      bind(draft.right, address.pointer(to: \.right))
      link(draft.target, address.pointer(to: \.target))
      link(draft.failure, address.pointer(to: \.failure))
    }
    (start + drafts.count).initialize(to: TypedInstruction(.finish))
    if let next = code.next { _ = makeStub(next, at: start + drafts.count) }
    return start
  }

  private func bind(_ register: TypedRegister?, _ field: UnsafeMutablePointer<TypedInstruction.Words?>?) {
    guard let register, let field else { return }
    field.pointee = register.words
    if register.kind == .variable { variableReferences.append(field) }
  }

  private func reserve(_ count: Int, replacing stub: Address) -> Address {
    if let free {
      let start = stubs[Int(stub.pointee.index)].isInLine && stub + 1 == free.lowerBound ? stub : free.lowerBound
      if free.upperBound - start >= count {
        self.free = start + count..<free.upperBound
        return start
      }
    }
    let size = max(count, Self.chunkSize)
    let chunk: Address = allocate(size)
    free = chunk + count..<chunk + size
    return chunk
  }

  private func makeStub(_ request: StepRequest, at address: Address?) -> Address {
    let stub = address ?? allocate(1)
    stub.initialize(to: TypedInstruction(.stub))
    stub.pointee.index = Int32(stubs.count)
    stubs.append(Stub(request: request, isInLine: address != nil))
    return stub
  }
}
