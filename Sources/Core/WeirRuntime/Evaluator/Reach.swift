import WeirSyntax
import WeirTables

/// The way in which a `CheckedOperatorNode` treats an overflow.
enum OverflowReview {
  /// It fails.
  case none
  /// It fails if its `Reach` uses the row.
  case rows
  /// It is part of a condition that a `Reach` asks, and adds the row to `SessionContext.undecidedRows`.
  case condition
}

/// The way from an expression up through the row-wise operations around it. Some of them are choices, which discard
/// rows of their operands: `iif`, `?:`, `case`, `and` and `or`.
final class Reach {
  /// The way from the parent.
  fileprivate var outer: Reach?
  /// The parent if it is a choice, and the expression's own node. The tree holds both.
  fileprivate weak var choice: Node?
  fileprivate weak var operand: Node?
  /// Whether the choice compares its other operands with a value, as `case x when` does.
  fileprivate var hasSubject: Bool = false

  /// Whether one of the flagged rows passes all choices. A single flag stands for all rows.
  func usesAny(of flagged: [Bool], _ frame: Frame) throws -> Bool {
    var rows: [Bool] = flagged
    for step in sequence(first: self, next: { $0.outer }) where step.choice != nil && rows.contains(true) {
      let outer: [Bool] = exchange(&frame.session.undecidedRows, with: [false])
      defer { frame.session.undecidedRows = outer }
      let used: [Bool]? = try frame.tolerating { try frame.reviewing(.condition) { try step.usedRows(frame) } }
      rows = Self.combined(rows, Self.either(used ?? [true], frame.session.undecidedRows)) { $0 && $1 } ?? rows
    }
    return rows.contains(true)
  }

  /// The rows in which the choice gives other results for other values of the operand.
  private func usedRows(_ frame: Frame) throws -> [Bool] {
    guard let operation = try choice?.asOperation(frame),
      let index = operation.operands.firstIndex(where: { $0 === operand })
    else { return [true] }
    var branches: [Int] = []
    if case .choice(let values, _) = operation.kind { branches = values }
    guard branches.contains(index) || !hasSubject else { return [true] }
    func result(for value: Bool) throws -> Cell {
      var operands: [Node] = operation.operands
      for branch in branches { operands[branch] = ConstantNode(.int(branch), span: .none) }
      operands[index] = ConstantNode(branches.contains(index) ? .int(value ? -1 : -2) : .bool(value), span: .none)
      return try operation.make(operands).eval(frame)
    }
    let differs: Cell = try OperatorKernel.apply(.notEqual, result(for: true), result(for: false))
    // The conditions of branches come one after the other, so an overflow in them that counts fails by itself.
    if !branches.isEmpty { frame.session.undecidedRows = [false] }
    guard let flags = differs.vector else { return [differs.bits == 1] }
    return (0..<flags.count).map { flags.cell(at: $0).bits == 1 }
  }

  static func either(_ first: [Bool], _ second: [Bool]) -> [Bool] { combined(first, second) { $0 || $1 } ?? [true] }

  /// Nil for flags of different rows.
  private static func combined(_ first: [Bool], _ second: [Bool], by join: (Bool, Bool) -> Bool) -> [Bool]? {
    if first.count == 1 { return second.map { join(first[0], $0) } }
    if second.count == 1 { return first.map { join($0, second[0]) } }
    return first.count == second.count ? first.indices.map { join(first[$0], second[$0]) } : nil
  }
}

extension Frame {
  @inline(never)
  func reviewing<Value: ~Copyable>(_ review: OverflowReview, _ body: () throws -> Value) rethrows -> Value {
    let outer: OverflowReview = exchange(&state.pointee.overflowReview, with: review)
    defer { state.pointee.overflowReview = outer }
    return try body()
  }
}

extension Lowerer {
  /// Continues the ways of an expression's operands, which are the `openReaches` from `first` on.
  @inline(never)
  func extendReaches(from first: Int, to node: Node, of expression: Expression) {
    let operands: [(reach: Reach, node: Node)] = Array(openReaches[first...])
    openReaches.removeSubrange(first...)
    var (isChoice, hasSubject): (Bool, Bool) = (false, false)
    switch expression.kind {
    case .caseWhen(let cases): (isChoice, hasSubject) = (true, cases.subject != nil)
    case .conditional, .binary(.and, _, _), .binary(.or, _, _), .binary(.orSign, _, _): isChoice = true
    case .binary(let operation, _, _): guard operation.isElementwise || operation == .cast else { return }
    case .unary, .cast, .isNull, .between, .comparisons: break
    default:
      guard let name = PlainCall(expression)?.name, let builtin = function(named: name) as? BuiltinFunction,
        name == "iif" || builtin.declaration.goesRowByRow
      else { return }
      isChoice = name == "iif"
    }
    let own: Reach = (node as? CheckedOperatorNode)?.reach ?? Reach()
    for (reach, operand) in operands where reach !== own {
      reach.outer = own
      if isChoice { (reach.choice, reach.operand, reach.hasSubject) = (node, operand, hasSubject) }
    }
    openReaches.append((own, node))
  }
}
