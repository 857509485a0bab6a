import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// A query as an operand: the values of its only column. A correlated one gives one value for each outer row.
final class SubqueryValueNode: Node {
  let subquery: Subquery
  private let form: Subquery.Form

  init(_ subquery: Subquery, as form: Subquery.Form = .plain) {
    self.subquery = subquery
    self.form = form
    subquery.read(isValue: form != .plain)
    super.init(span: subquery.span)
  }

  /// The same query in another form.
  func `as`(_ form: Subquery.Form) -> SubqueryValueNode { SubqueryValueNode(subquery, as: form) }

  override func eval(_ frame: Frame) throws -> Cell {
    do {
      return try subquery.evaluate(frame, constant: { Subquery.value($0, as: form) }, correlated: { try $0.values() })
    } catch { throw placed(error) }
  }
}

/// `exists (select …)`.
final class ExistsNode: Node {
  private let subquery: Subquery

  init(_ subquery: Subquery) {
    subquery.query.read(as: .existence)
    self.subquery = subquery
    super.init(span: subquery.span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    do {
      return try subquery.evaluate(frame, constant: { .bool(ExistsNode.hasRows($0)) }, correlated: { try $0.exists() })
    } catch { throw placed(error) }
  }

  static func hasRows(_ result: borrowing Cell) -> Bool {
    if let snapshot = result.table?.snapshot { return snapshot.rowCount > 0 }
    return result.vector.map { $0.count > 0 } ?? !result.isVoid
  }
}

/// `x in (select …)`, `x < any(select …)`. With a correlated subquery each row is compared with a list of its own.
final class SubqueryTestNode: Node {
  private let operand: Node
  private let subquery: Subquery
  private let membership: Bool?
  private let isRow: Bool
  private let test: (Frame, borrowing Cell, borrowing Cell) throws -> Cell

  /// - Parameters:
  ///   - membership: true for `in`, false for `not in`, nil for other tests.
  ///   - isRow: whether the operand is a tuple of columns, as in `(a, b) in (select …)`.
  ///   - test: compares values with one list.
  init(
    _ operand: Node, _ subquery: Subquery, membership: Bool? = nil, isRow: Bool = false, span: SourceSpan,
    test: @escaping (Frame, borrowing Cell, borrowing Cell) throws -> Cell
  ) {
    self.operand = operand
    self.subquery = subquery
    subquery.query.read(as: .values)
    self.membership = membership
    self.isRow = isRow
    self.test = test
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let left = EmbeddedValue(try operand.eval(frame))
    do {
      return try subquery.evaluate(frame) { result in
        try test(frame, left.cell, Subquery.value(result, as: .list))
      } correlated: { run in
        try run.tests(of: left.cell, membership: membership, isRow: isRow) { try test(frame, $0, $1) }
      }
    } catch { throw placed(error) }
  }

  override func asOperation(_ frame: Frame) throws -> NodeOperation? {
    guard let membership, let function = frame.session.catalog.function(membership ? "in" : "notIn"),
      try subquery.isUncorrelated(frame)
    else { return nil }
    return .call(function, [operand, SubqueryValueNode(subquery, as: .list)]) { [span] in
      CallNode(function, $0, names: nil, span: span)
    }
  }
}

/// `case when a then b … else c end`: the value of the first branch whose condition holds, element by element. A null
/// does not hold.
final class CaseNode: Node {
  typealias Subject = (node: Node, equality: BinaryOperation)

  /// The `x` of `case x when`, if it is evaluated once. The conditions are then the values that it is compared with.
  let subject: Subject?
  let branches: [(condition: Node, value: Node)]
  let otherwise: Node?
  /// Picks element by element: the function `iif`.
  let choice: Function

  init(
    _ branches: [(condition: Node, value: Node)], of subject: Subject? = nil, otherwise: Node?, choice: Function,
    span: SourceSpan
  ) {
    self.subject = subject
    self.branches = branches
    self.otherwise = otherwise
    self.choice = choice
    super.init(span: span)
  }

  /// Evaluates the condition of a branch, given the value of the subject.
  func test(_ condition: Node, _ compared: borrowing Cell, _ frame: Frame) throws -> Cell {
    guard let subject else { return try condition.eval(frame) }
    return try ComparisonWithValue(subject.equality, condition)
      .test(compared, of: subject.node, at: condition.span, frame)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    do { return try evalAllRows(frame) } catch { return try evalTakenRows(after: error, frame) }
  }

  private func evalAllRows(_ frame: Frame) throws -> Cell {
    let compared = try subject?.node.eval(frame) ?? .void
    var result = try otherwise?.eval(frame) ?? .void
    for branch in branches.reversed() {
      let condition = try test(branch.condition, compared, frame)
      let value = try branch.value.eval(frame)
      if condition.isScalar {
        if try Node.isTrue(condition, at: branch.condition.span) { result = consume value }
        continue
      }
      if result.isVoid { result = .null(value.elementType, scale: value.scale) }
      do {
        let holds =
          try condition.vector.map { Cell.vector($0.hasNull ? try RowMask.truths($0) : $0) } ?? condition.copy()
        result = try frame.choose(by: choice, holds, value, result)
      } catch { throw placed(error) }
    }
    return result
  }

  override func asOperation(_ frame: Frame) -> NodeOperation? {
    let leading: [Node] = [subject?.node, otherwise].compactMap { $0 }
    let first: Int = leading.count
    let operands = leading + branches.reversed().flatMap { [$0.condition, $0.value] }
    let values = Array(stride(from: otherwise == nil ? first + 1 : first - 1, to: operands.count, by: 2))
    return .choice(among: values, of: operands) { [self] nodes in
      let own = stride(from: first, to: nodes.count, by: 2).reversed().map { (nodes[$0], nodes[$0 + 1]) }
      return CaseNode(
        own, of: subject.map { (nodes[0], $0.equality) }, otherwise: otherwise == nil ? nil : nodes[first - 1],
        choice: choice, span: span)
    }
  }
}
