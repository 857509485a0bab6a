import WeirRuntime
import WeirSyntax
import WeirTables

/// A `case` that calls a function with `HostTraits.perRow`. That function gets only the rows that reach its branch, so
/// `case when v > 0 then f(v) end` protects it as in other databases.
final class GuardedCaseNode: Node {
  private let plain: CaseNode

  init(_ plain: CaseNode) {
    self.plain = plain
    super.init(span: plain.span)
  }

  static func isNeeded(for cases: CaseExpression, in session: SessionContext) -> Bool {
    guard session.functions.values.contains(where: { $0.hostTraits != nil }) else { return false }
    var words = NameCollector()
    words.visit(Expression(.caseWhen(cases), span: .none))
    return words.names.contains(where: session.isPerRowFunction)
  }

  override func eval(_ frame: Frame) throws -> Cell { try eval(for: nil, frame) }

  /// - Parameter wanted: a flag for each row; nil for all rows.
  fileprivate func eval(for wanted: [Bool]?, _ frame: Frame) throws -> Cell {
    var open: [Bool]? = wanted
    var branches: [(condition: Node, value: Node)] = []
    var otherwise: Node? = plain.otherwise
    let subject: Node? = plain.subject.map { WantedRowsNode($0.node, wanted) }
    let compared = try subject?.eval(frame) ?? .void
    for branch in plain.branches {
      let condition = try plain.test(WantedRowsNode(branch.condition, open), compared, frame)
      if condition.isScalar {
        guard try Node.isTrue(condition, at: branch.condition.span) else { continue }
        otherwise = branch.value
        break
      }
      var taken: [Bool]?
      if let flags = condition.vector, open == nil || open?.count == flags.count {
        let truths: Vector = try RowMask.truths(flags)
        let holds: [Bool] = (0..<truths.count).map { truths.pointer(Int8.self)[$0] == 1 }
        let reached: [Bool] = open ?? Array(repeating: true, count: holds.count)
        taken = zip(reached, holds).map { $0 && $1 }
        open = zip(reached, holds).map { $0 && !$1 }
      }
      branches.append(
        (ConstantNode(condition.copy(), span: branch.condition.span), WantedRowsNode(branch.value, taken)))
    }
    let rest: Node? = otherwise.map { WantedRowsNode($0, open) }
    return try CaseNode(branches, otherwise: rest, choice: plain.choice, span: span).eval(frame)
  }
}

/// An expression of which only some rows are used. It passes that on through row-wise operations.
private final class WantedRowsNode: Node {
  private let node: Node
  private let wanted: [Bool]?

  init(_ node: Node, _ wanted: [Bool]?) {
    self.node = node
    self.wanted = wanted
    super.init(span: node.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    if let cases = node as? GuardedCaseNode { return try cases.eval(for: wanted, frame) }
    guard let wanted, let operation = try node.asOperation(frame) else { return try node.eval(frame) }
    var rowwise: Range<Int>? = operation.operands.indices
    if case .call(let function) = operation.kind {
      if let traits = function.hostTraits {
        return try traits.contains(.perRow) ? call(operation, traits, wanted, frame) : node.eval(frame)
      }
      rowwise = operation.declaration?.rowArguments(of: operation.operands.count)
    }
    guard let rowwise else { return try node.eval(frame) }
    let operands: [Node] = operation.operands.enumerated().map {
      rowwise.contains($0) ? WantedRowsNode($1, wanted) : $1
    }
    return try operation.make(operands).eval(frame)
  }

  /// Calls a function for the wanted rows. The other rows are null.
  private func call(_ operation: NodeOperation, _ traits: HostTraits, _ wanted: [Bool], _ frame: Frame) throws -> Cell {
    let rows: [Int] = wanted.indices.filter { wanted[$0] }
    guard !rows.isEmpty || traits.contains(.typed) else { return .void }
    var hasColumn = false
    let operands: [Node] = try operation.operands.map { operand in
      let value = try WantedRowsNode(operand, wanted).eval(frame)
      guard let column = value.vector, column.count == wanted.count else {
        return ConstantNode(value.copy(), span: operand.span)
      }
      hasColumn = true
      return ConstantNode(.vector(try column.gather(rows)), span: operand.span)
    }
    guard hasColumn || !rows.isEmpty else { return .void }
    let result = try operation.make(operands).eval(frame)
    guard hasColumn, let values = result.vector else { return result }
    guard values.count == rows.count else {
      throw placed(KernelError.shape("the function gives \(values.count) value(s) for \(rows.count) row(s)"))
    }
    guard traits.contains(.typed) || !(0..<values.count).allSatisfy(values.isNull) else { return .void }
    var positions = [Int](repeating: -1, count: wanted.count)
    for (position, row) in rows.enumerated() { positions[row] = position }
    return .vector(try values.gather(positions))
  }
}
