import CKernels
import WeirTables

/// The body of a loop over a range, as a formula that computes four turns at once.
///
/// The body has no branch. It computes doubles from constants, from variables that it does not change, and from the
/// elements at fixed distances from the loop's variable. No turn may read what an earlier one has written.
struct WideTurn {
  typealias Node = InstructionGraph.Node
  typealias Operand = InstructionGraph.Operand
  typealias Register = X86Encoder.Register

  /// The element of the vector in a cell, at a distance from the loop's variable.
  struct Access: Equatable {
    let cell: TypedInstruction.Words
    let distance: Int32
  }

  /// The inputs of an operation are indices of earlier values.
  enum Value {
    /// The same number in all turns. Nil stands for the bits of a double without its sign.
    case fixed(Operand?)
    case element(Access)
    case operation(X86Encoder.WideForm, Int, Int)
  }

  static let width: Int32 = 4
  private static let distanceMax: Int64 = 1 << 20
  /// `xmm13` is for scratch, `xmm14` collects the checks, and `xmm15` has the nulls.
  private static let registerCount: UInt8 = 13

  private(set) var values: [Value] = []
  /// For each value.
  private(set) var registers: [Register] = []
  private(set) var stores: [(access: Access, value: Int)] = []
  private(set) var assignments: [(variable: Operand, value: Int)] = []
  /// The instruction after which the next turn begins.
  private(set) var last: Node

  /// The cells that hold values, or distances from the loop's variable.
  private var cells: [(cell: TypedInstruction.Words, value: Int)] = []
  private var distances: [(cell: TypedInstruction.Words, distance: Int32)] = []

  /// - Returns: nil for another loop, and on a processor without AVX2.
  init?(_ head: Node, _ graph: InstructionGraph) {
    guard head.opcode == .nextNumber, let variable = head.result, variable.keepsTag, weir_has_avx2() else { return nil }
    last = head
    distances = [(variable.cell, 0)]
    var next: Node? = graph.node(at: graph.destination(head.address.target))
    while next !== head {
      guard let node = next, node.address.pointee.isTyped, node.result?.cell != variable.cell, add(node) else {
        return nil
      }
      last = node
      next = graph.node(at: graph.destination(node.address + 1))
    }
    guard !stores.isEmpty, hasIndependentTurns, allocateRegisters() else { return nil }
  }

  var loads: [Access] { values.compactMap { if case .element(let access) = $0 { access } else { nil } } }

  private mutating func add(_ node: Node) -> Bool {
    let form: X86Encoder.WideForm
    switch node.opcode {
    case .addInts, .addLongs, .subtractInts, .subtractLongs: return addDistance(node)
    case .load64, .store64: return addAccess(node)
    case .move: return give(value(of: node.left), to: node)
    case .intToDouble, .longToDouble:
      guard let number = node.left, number.kind == .variable, distance(of: number) == nil else { return false }
      return give(make(.fixed(number)), to: node)
    case .addDoubles: form = .add
    case .subtractDoubles: form = .subtract
    case .multiplyDoubles: form = .multiply
    case .divideDoubles, .ratioDoubles: form = .divide
    case .minimumDoubles: form = .minimum
    case .maximumDoubles: form = .maximum
    case .squareRoot: form = .root
    case .absoluteDouble: form = .andBits
    default: return false
    }
    guard let left = value(of: node.left),
      let right = form == .root ? left : form == .andBits ? make(.fixed(nil)) : value(of: node.right)
    else { return false }
    return give(make(.operation(form, left, right)), to: node)
  }

  private mutating func addDistance(_ node: Node) -> Bool {
    guard let left = distance(of: node.left), let right = node.right, right.kind == .constant, let result = node.result,
      result.kind == .value, case let step = right.cell.pointee.widened,
      (-Self.distanceMax...Self.distanceMax).contains(step)
    else { return false }
    let isSum: Bool = node.opcode == .addInts || node.opcode == .addLongs
    let total: Int64 = Int64(left) + (isSum ? step : -step)
    cells.removeAll { $0.cell == result.cell }
    distances.append((result.cell, Int32(total)))
    return abs(total) <= Self.distanceMax
  }

  private mutating func addAccess(_ node: Node) -> Bool {
    guard node.address.pointee.tag == Cell.doubleTag, let cell = node.viewed?.cell,
      let offset = distance(of: node.right)
    else { return false }
    let access: Access = Access(cell: cell, distance: offset)
    if node.opcode == .store64 {
      guard let stored = value(of: node.left) else { return false }
      stores.removeAll { $0.access == access }
      stores.append((access, stored))
      return true
    }
    let earlier: Int? =
      stores.first { $0.access == access }?.value
      ?? values.firstIndex { if case .element(access) = $0 { true } else { false } }
    return give(earlier ?? make(.element(access)), to: node)
  }

  private func distance(of operand: Operand?) -> Int32? { distances.last { $0.cell == operand?.cell }?.distance }

  private mutating func make(_ value: Value) -> Int {
    values.append(value)
    return values.count - 1
  }

  private mutating func value(of operand: Operand?) -> Int? {
    guard let operand, operand.tag == Cell.doubleTag else { return nil }
    if let known = cells.last(where: { $0.cell == operand.cell }) { return known.value }
    guard operand.kind == .variable || operand.kind == .constant else { return nil }
    cells.append((operand.cell, make(.fixed(operand))))
    return values.count - 1
  }

  private mutating func give(_ value: Int?, to node: Node) -> Bool {
    guard let value, let result = node.result, result.tag == Cell.doubleTag else { return false }
    distances.removeAll { $0.cell == result.cell }
    cells.append((result.cell, value))
    guard result.kind == .variable else { return true }
    assignments.removeAll { $0.variable.cell == result.cell }
    assignments.append((result, value))
    return result.keepsTag
  }

  private var hasIndependentTurns: Bool {
    for case .fixed(let operand?) in values where assignments.contains(where: { $0.variable.cell == operand.cell }) {
      return false
    }
    return stores.allSatisfy { (store, _) in
      !stores.contains { $0.access.cell == store.cell && $0.access != store }
        && !loads.contains { $0.cell == store.cell && $0.distance < store.distance }
    }
  }

  /// The fixed values keep their registers for the whole loop, and the results until the end of the turn.
  private mutating func allocateRegisters() -> Bool {
    var lastUses: [Int] = Array(values.indices)
    for (index, value) in values.enumerated() {
      if case .operation(_, let left, let right) = value { (lastUses[left], lastUses[right]) = (index, index) }
    }
    for value in stores.map({ $0.value }) + assignments.map({ $0.value }) { lastUses[value] = .max }
    var ends: [Int] = Array(repeating: -1, count: Int(Self.registerCount))
    for (index, value) in values.enumerated() {
      var start: Int = index
      if case .fixed = value { (start, lastUses[index]) = (-1, .max) }
      guard let free = ends.firstIndex(where: { $0 <= start }) else { return false }
      ends[free] = lastUses[index]
      registers.append(Register(rawValue: Register.xmm0.rawValue + UInt8(free)).unsafelyUnwrapped)
    }
    return true
  }
}
