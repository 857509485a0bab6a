import WeirHost
import WeirTables

// A choice computes each branch for all rows, but a cast must not refuse a string of a row that takes another branch.
extension Node {
  /// The error of a cast that would drop digits.
  package static let cutString: ErrorCause = .refused(Warning.cutString.rawValue)

  /// Evaluates a choice again after such a refusal, with a null for each string that its branch does not use.
  /// - Throws: `error` for any other error or node.
  @inline(never)
  package final func evalTakenRows(after error: any Error, _ frame: Frame) throws -> Cell {
    guard ErrorCause.of(error) == Self.cutString, case .choice? = try asOperation(frame)?.kind else {
      throw placed(error)
    }
    return try eval(rows: nil, frame)
  }

  /// - Parameter wanted: a flag for each row; nil for all rows.
  private func eval(rows wanted: [Bool]?, _ frame: Frame) throws -> Cell {
    func whole(_ node: Node) throws -> Cell { try node.eval(frame).withoutChain(frame.session.threads) }
    guard wanted?.contains(true) != false else { return try TrialRun.silently { try whole(self) } }
    var node: Node = self
    if !NestingLimit.isNearStackEnd, let operation = try asOperation(frame) {
      let flags: [[Bool]?] = try operation.wantedRows(of: wanted, frame)
      node = operation.make(
        try zip(operation.operands, flags).map { ConstantNode(try $0.eval(rows: $1, frame), span: $0.span) })
    }
    let value: Cell = try whole(node)
    guard let wanted, let strings = value.vector, strings.type.isLiteral, strings.count == wanted.count else {
      return value
    }
    return .vector(try strings.gather(wanted.indices.map { wanted[$0] ? $0 : -1 }))
  }
}

extension NodeOperation {
  /// For each operand, the rows that the wanted rows of the result depend on.
  fileprivate func wantedRows(of wanted: [Bool]?, _ frame: Frame) throws -> [[Bool]?] {
    switch kind {
    case .binary, .elementwise: return operands.map { _ in wanted }
    case .index, .call:
      let rowwise: Range<Int>? = declaration?.rowArguments(of: operands.count)
      return operands.indices.map { rowwise?.contains($0) == true ? wanted : nil }
    case .choice(let values, _):
      let numbered: [Node] = operands.indices.map {
        values.contains($0) ? ConstantNode(.long($0), span: operands[$0].span) : operands[$0]
      }
      let choice: Cell = try TrialRun.silently { try make(numbered).eval(frame) }
      let taken: Vector = try choice.vector ?? Vector.repeating(choice, count: wanted?.count ?? 1)
      let outer: [Bool]? = wanted?.count == taken.count ? wanted : nil
      return operands.indices.map { index in
        // The conditions of `case` stand before their values, from the last branch to the first.
        let isCondition: Bool = !values.contains(index)
        if isCondition, index == 0 || !values.contains(index + 1) { return wanted }
        return (0..<taken.count).map { row in
          let branch: Int = taken.isNull(at: row) ? -1 : Int(taken.cell(at: row).rawInteger)
          return outer?[row] != false && (isCondition ? branch <= index + 1 : branch == index)
        }
      }
    }
  }
}
