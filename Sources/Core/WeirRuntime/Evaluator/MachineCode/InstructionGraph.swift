import WeirTables

/// The typed instructions that a program has so far, as a control-flow graph whose operands have machine registers.
///
/// A temporary has its register from its first write to its last read, which lie in one step (linear scan). The most
/// used variables and pointers get the other registers, for the whole loop. All other operands stay in memory.
final class InstructionGraph {
  typealias Address = TypedInstruction.Address
  typealias Register = X86Encoder.Register

  struct Operand {
    let cell: TypedInstruction.Words
    let tag: UInt64
    let kind: TypedRegister.Kind
    /// The register of a temporary, or that of a variable if its class fits `tag`.
    var register: Register?
    /// Whether the cell has `tag` before it is written.
    var keepsTag: Bool = false

    var isFloating: Bool { RawCell(tag: tag, bits: 0).isFloating }
  }

  /// An address that the code would otherwise load for each use.
  struct Pointer {
    /// A cursor; with `tag`, the cell whose elements the pointer points to.
    let address: UnsafeRawPointer
    /// The tag of the elements, or `noFastPath`.
    let tag: UInt64
    var weight: Int
    var register: Register?
  }

  /// A class, because each is passed around often.
  final class Node {
    let address: Address
    /// The first node of its step; nil if this is that node.
    let first: Node?
    var result: Operand?
    var left: Operand?
    var right: Operand?
    /// The object that a store, an `append` or a `locate` works on.
    var container: Operand?
    /// The variable or constant whose elements the instruction reads or writes; nil for another container.
    var viewed: Operand?
    /// The registers of the temporaries that are read after the instruction, and written before it.
    var live: [Register] = []
    /// Whether only `isArithmetic` instructions read the result. Their checks then stand for its own.
    var isIntermediate: Bool = false
    /// In the first node of a step, the number of its instructions.
    var stepLength: Int = 0
    /// The fewest instructions that lead here from the beginning of a turn.
    var distance: Int = .max
    /// The label of its code, and for a first node that of the exit for special cases; -1 until one is needed.
    var label: Int = -1
    var exitLabel: Int = -1
    var isEmitted: Bool = false
    /// The facts that hold on all paths to the instruction so far; nil before the first path.
    var facts: [CheckedFact]?
    /// Whether a path was found after its code was emitted. The next pass then begins with its `facts`.
    var hasLatePath: Bool = false

    init(_ address: Address, first: Node?) {
      self.address = address
      self.first = first
    }

    var opcode: TypedInstruction.Opcode { address.pointee.opcode }
    var beginsTurn: Bool { [.nextNumber, .nextElement, .nextMember, .turn].contains(opcode) }
    var commutes: Bool { opcode == .addDoubles || opcode == .multiplyDoubles }
    /// Whether it is an operator of doubles that gives NaN for a NaN.
    var isArithmetic: Bool {
      [.addDoubles, .subtractDoubles, .multiplyDoubles, .divideDoubles, .ratioDoubles].contains(opcode)
    }
  }

  private static let variableRegisters: [Register] = [
    .r12, .r13, .r14, .r9, .r10, .xmm7, .xmm8, .xmm9, .xmm10, .xmm11, .xmm12, .xmm13,
  ]
  private static let temporaryRegisters: [Register] = [.rsi, .rdi, .r8, .xmm2, .xmm3, .xmm4, .xmm5, .xmm6]

  let program: TypedProgram
  private(set) var nodes: [Node] = []
  /// The variables that have a register.
  private(set) var homes: [Operand] = []
  private(set) var pointers: [Pointer] = []
  /// The registers that no temporary has.
  private var spareRegisters: [Register] = variableRegisters + temporaryRegisters
  /// The variables that are read by more than moves, stores and tests for null.
  private(set) var operatorInputs: [TypedInstruction.Words] = []
  /// The interpreted instructions that a turn of the innermost loops saves.
  private(set) var gainPerTurn: Int = 0
  /// The index of each node by its address.
  private var indices: [Int: Int] = [:]

  init(_ program: TypedProgram) {
    self.program = program
    for version in program.placed { add(version) }
    allocateVariables()
    measureDistances()
  }

  /// Nil for a stub, and for the end of the loop.
  @inline(never)
  func node(at address: Address) -> Node? { indices[Int(bitPattern: address)].map { nodes[$0] } }

  /// The first instruction from `address` on that is no jump.
  func destination(_ address: Address) -> Address {
    var at: Address = address
    while at.pointee.opcode == .jump { at = at.target }
    return at
  }

  @inline(never)
  private func successors(of node: Node) -> [Node] {
    let at: Address = node.address
    guard at.pointee.isTyped || node.opcode == .endCursor else { return [] }
    var found: [Node] = []
    for address in [node.opcode == .turn ? nil : at + 1, at.pointee.target, at.pointee.failure] {
      if let address, let successor = self.node(at: destination(address)) { found.append(successor) }
    }
    return found
  }

  private func add(_ version: TypedProgram.Version) {
    let start: Int = nodes.count
    var matrix: Operand?
    var matrixValues: UnsafeMutableRawPointer?
    for (offset, draft) in version.drafts.enumerated() {
      let at: Address = version.start + offset
      let node: Node = Node(at, first: offset == 0 ? nil : nodes[start])
      // The addresses come from the instruction, because the variables may have moved.
      node.result = Self.operand(draft.result, at: at.pointee.result)
      node.result?.keepsTag = draft.keepsTag
      node.left = Self.operand(draft.left, at: at.pointee.left)
      node.right = Self.operand(draft.right, at: at.pointee.right)
      switch node.opcode {
      case .store8, .store32, .store64, .storeElement, .storeEntry, .storeAttribute, .append, .locate:
        swap(&node.container, &node.result)
        node.viewed = node.container
      case .load8, .load32, .load64, .loadFloat, .size: node.viewed = node.left
      default: break
      }
      if let viewed = node.viewed, viewed.kind != .variable, viewed.kind != .constant {
        node.viewed = UnsafeMutableRawPointer(viewed.cell) == matrixValues ? matrix : nil
      }
      if node.opcode == .locate {
        matrix = node.viewed
        matrixValues = at.pointee.subject
        let outputs: TypedInstruction.Words = matrixValues.unsafelyUnwrapped.assumingMemoryBound(to: RawCell.self)
        node.result = Operand(cell: outputs + 1, tag: Cell.longTag, kind: .value)
      }
      if node.container == nil, ![.checkTag, .move, .assign, .isNull].contains(node.opcode) {
        for case let input? in [node.left, node.right] where input.kind == .variable {
          if !operatorInputs.contains(input.cell) { operatorInputs.append(input.cell) }
        }
      }
      indices[Int(bitPattern: at)] = nodes.count
      nodes.append(node)
      nodes[start].stepLength += 1
    }
    allocateTemporaries(from: start)
  }

  private static func operand(_ register: TypedRegister?, at cell: TypedInstruction.Words?) -> Operand? {
    guard let register, let cell else { return nil }
    return Operand(cell: cell, tag: register.tag, kind: register.kind)
  }

  /// Jumps within a step go forward, so an interval of its instructions covers all paths.
  private func allocateTemporaries(from start: Int) {
    var seen: [TypedInstruction.Words] = []
    // The last read of the temporary that each register has.
    var ends: [Int] = Array(repeating: 0, count: Self.temporaryRegisters.count)
    for index in start..<nodes.count {
      guard let result = nodes[index].result, result.kind == .value || result.kind == .merged,
        !seen.contains(result.cell)
      else { continue }
      seen.append(result.cell)
      // A cell without a visible read is read through the subject of an instruction.
      let reads: [Int] = (index..<nodes.count).filter { other in
        let node: Node = nodes[other]
        return node.left?.cell == result.cell || node.right?.cell == result.cell || node.container?.cell == result.cell
      }
      nodes[index].isIntermediate = !reads.isEmpty && reads.allSatisfy { nodes[$0].isArithmetic }
      let fitting: [Int] = ends.indices.filter {
        ends[$0] <= index && Self.temporaryRegisters[$0].isFloating == result.isFloating
      }
      // The register of the left operand saves a copy. That of the right one costs one, unless the two may be swapped.
      let avoided: Register? = nodes[index].commutes ? nil : nodes[index].right?.register
      let free: Int? =
        fitting.first { Self.temporaryRegisters[$0] == nodes[index].left?.register }
        ?? fitting.first { Self.temporaryRegisters[$0] != avoided } ?? fitting.first
      guard let lastRead = reads.last, let free else { continue }
      spareRegisters.removeAll { $0 == Self.temporaryRegisters[free] }
      ends[free] = lastRead
      for other in index...lastRead {
        assign(Self.temporaryRegisters[free], to: result.cell, in: nodes[other])
        if other > index, other < lastRead { nodes[other].live.append(Self.temporaryRegisters[free]) }
      }
    }
  }

  private func allocateVariables() {
    var variables: [Operand] = []
    var weights: [Int] = []
    for node in nodes where node.opcode != .checkTag {
      let weight: Int = 1 << (3 * min(program.graph.depths[Int(node.address.pointee.index)], 8))
      let instruction: TypedInstruction = node.address.pointee
      if node.beginsTurn {
        count(instruction.subject, tag: noFastPath, weight)
      } else if [.load8, .load32, .load64, .loadFloat, .store8, .store32, .store64].contains(node.opcode) {
        count(node.viewed?.cell, tag: instruction.tag, weight)
      }
      for case let operand? in [node.result, node.left, node.right] {
        guard operand.kind == .variable, RawCell(tag: operand.tag, bits: 0).isPlain else { continue }
        if let known = variables.firstIndex(where: { $0.cell == operand.cell && $0.isFloating == operand.isFloating }) {
          weights[known] += weight
        } else {
          variables.append(operand)
          weights.append(weight)
        }
      }
    }
    for register in spareRegisters {
      var best: Int?
      for index in variables.indices where variables[index].isFloating == register.isFloating {
        if weights[index] > best.map({ weights[$0] }) ?? 0 { best = index }
      }
      var pointer: Int?
      for index in pointers.indices where !register.isFloating && pointers[index].register == nil {
        if pointers[index].weight > pointer.map({ pointers[$0].weight }) ?? best.map({ weights[$0] }) ?? 0 {
          pointer = index
        }
      }
      if let pointer { pointers[pointer].register = register }
      guard pointer == nil, let best else { continue }
      var home: Operand = variables[best]
      home.register = register
      homes.append(home)
      for index in variables.indices where variables[index].cell == home.cell { weights[index] = 0 }
      for node in nodes { assign(register, to: home.cell, in: node) }
    }
  }

  @inline(never)
  private func count(_ address: UnsafeRawPointer?, tag: UInt64, _ weight: Int) {
    guard let address else { return }
    if let known = pointers.firstIndex(where: { $0.address == address && $0.tag == tag }) {
      pointers[known].weight += weight
    } else {
      pointers.append(Pointer(address: address, tag: tag, weight: weight))
    }
  }

  @inline(never)
  private func assign(_ register: Register, to cell: TypedInstruction.Words, in node: Node) {
    func assign(to operand: inout Operand?) {
      guard operand?.cell == cell else { return }
      if operand?.isFloating == register.isFloating {
        operand?.register = register
      } else {
        assert(operand?.kind == .variable, "a temporary is read as another class")
      }
    }
    assign(to: &node.result)
    assign(to: &node.left)
    assign(to: &node.right)
    assign(to: &node.container)
  }

  /// A breadth-first search from all beginnings of turns.
  private func measureDistances() {
    var queue: [Node] = nodes.filter(\.beginsTurn)
    var position: Int = 0
    while position < queue.count {
      let node: Node = queue[position]
      position += 1
      for successor in successors(of: node) where successor.distance == .max {
        successor.distance = node.beginsTurn ? 1 : node.distance + 1
        if !successor.beginsTurn { queue.append(successor) }
      }
    }
    func depth(_ node: Node) -> Int { program.graph.depths[Int(node.address.pointee.index)] }
    let reached: [Node] = nodes.filter { $0.beginsTurn && $0.distance != .max }
    let deepest: Int? = reached.map(depth).max()
    let gains: [Int] = reached.filter { depth($0) == deepest }.map(\.distance)
    gainPerTurn = gains.reduce(0, +) / max(gains.count, 1)
  }
}
