import WeirSyntax
import WeirTables

/// A call in a query whose two arguments may show a habit of standard SQL: `month(sold) in (1, 2)`, `concat(a, b)`.
package final class HabitCallNode: Node {
  private let function: BuiltinFunction
  private let isConcat: Bool
  private let first: Node
  private let second: Node

  /// Nil for calls of other functions.
  init?(_ function: Function, _ arguments: [Node?], span: SourceSpan) {
    guard let function = function as? BuiltinFunction, arguments.count == 2, let first = arguments[0],
      let second = arguments[1],
      ["concat", "in", "notIn", "between", "notBetween"].contains(function.name)
        || function.declaration.operation?.isComparison == true
    else { return nil }
    self.function = function
    isConcat = function.name == "concat"
    self.first = first
    self.second = second
    super.init(span: span)
  }

  override var isCall: Bool { true }

  /// The function and the arguments; nil when the second one is a column, which may be refused.
  package var parts: (function: Function, arguments: [Node])? {
    second is ColumnNode ? nil : (function, [first, second])
  }

  package override func eval(_ frame: Frame) throws -> Cell {
    let left = try first.eval(frame)
    let right = try second.eval(frame)
    if let operation = function.declaration.operation, operation.isComparison {
      try DateComparison.check(operation, left, first, right, second, frame)
    } else if !isConcat {
      let isEquality: Bool = function.declaration.tests == .isMember
      try DateComparison.check(left, at: first.span, against: right, at: second.span, isEquality, frame)
    } else if right.heapKind == .vector {
      try frame.session.refuse(
        .sqlHabit, at: span,
        "`concat` takes its second argument as one separator, and gives one string for all rows",
        spelling: "`x + y` joins the strings of each row")
    }
    do {
      let slab = try frame.state.pointee.push(2)
      slab.initialize(to: left.copy())
      (slab + 1).initialize(to: right.copy())
      defer {
        slab.deinitialize(count: 2)
        frame.state.pointee.pop(to: slab)
      }
      guard function.parameters.accept(slab, 2) else { throw frame.session.argumentCountError(function, 2) }
      return try function.invoke(Call(slab, count: 2, state: frame.state, function: function))
    } catch { throw placed(error) }
  }

  package override func asOperation(_ frame: Frame) -> NodeOperation? {
    .call(function, [first, second]) { [self] in
      HabitCallNode(function, $0, span: span) ?? CallNode(function, $0, names: nil, span: span)
    }
  }
}
