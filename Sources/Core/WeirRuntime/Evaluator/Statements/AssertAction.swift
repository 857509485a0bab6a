import WeirSyntax
import WeirTables

/// `assert [label,] condition`. A failure reports the values of the comparison that was false.
final class AssertAction: Action {
  private let label: String?
  private let condition: Node
  private let observer = AssertionObserver()

  init(label: String?, _ condition: Node, span: SourceSpan) {
    self.label = label
    self.condition = observer.observing(condition)
    super.init(span: span)
  }

  override func run(_ frame: Frame) throws -> Completion {
    observer.reset()
    guard try !holds(frame) else {
      if observer.sawEmptyVector { frame.session.runningCase?.noteEmptyAssertion(at: span) }
      return .normal
    }
    let session = frame.session
    let name = testName(session)
    var error = ScriptError(.assertion, "Testing case \(name) failed", at: span)
    error.notes = observer.mismatch?.notes ?? []
    guard session.runningCase == nil else {
      session.runningCase?.failures.append(TestFailure(name: name, error: error, mismatch: observer.mismatch))
      return .normal
    }
    session.testCase = nil
    throw error
  }

  /// A vector or tuple holds when all its elements do.
  private func holds(_ frame: Frame) throws -> Bool {
    let value = try condition.eval(frame)
    guard value.table == nil else {
      throw ScriptError(
        .type, "an assertion needs true or false, got a table", at: condition.span,
        hint: "`eqObj(a, b)` compares two tables, and `exec` instead of `select` gives a value")
    }
    guard let vector = value.vector, vector.hasConditions else {
      return try Node.isTrue(value, at: condition.span)
    }
    if vector.count == 0 { observer.sawEmptyVector = true }
    guard let index = try vector.firstFalse(at: condition.span) else { return true }
    if observer.mismatch == nil {
      observer.mismatch = ValueMismatch(difference: "the element at index \(index) is false")
    }
    return false
  }

  /// The case that an annotation named, which ends with its first failure, and the label.
  private func testName(_ session: SessionContext) -> String {
    let name = [session.testCase, label].compactMap { $0 }.joined(separator: "_")
    return name.isEmpty ? "adhocTesting" : name
  }
}

/// Collects the results of the comparisons in one assertion.
private final class AssertionObserver {
  /// The first comparison that was false.
  var mismatch: ValueMismatch?
  var sawEmptyVector = false

  private static let equalities: Set<String> = ["eq", "eqObj", "eqFloat", "eqPercent"]

  func reset() { (mismatch, sawEmptyVector) = (nil, false) }

  /// The condition, with a recorder around each comparison that must be true for the whole to be true.
  func observing(_ node: Node) -> Node {
    if let comparison = node as? ComparisonNode {
      return ObservedComparisonNode([comparison.left.node, comparison.right.node], self, span: node.span) {
        type(of: comparison).init(comparison.operation, $0[0], $0[1], span: node.span)
      }
    }
    if let comparison = node as? KernelOperatorNode, comparison.operation.isComparison {
      return ObservedComparisonNode([comparison.left, comparison.right], self, span: node.span) {
        KernelOperatorNode(comparison.operation, left: $0[0], right: $0[1], span: node.span)
      }
    }
    if let comparison = node as? TypeComparisonNode {
      var operands: [Node] = [ConstantNode(comparison.name.copy(), span: node.span)]
      let side = comparison.operand.span.start > node.span.start ? 1 : 0
      operands.insert(comparison.operand, at: side)
      return ObservedComparisonNode(operands, self, span: node.span) { comparison.comparing($0[side]) }
    }
    if let both = node as? LogicalNode, both.isAnd, !NestingLimit.isNearStackEnd {
      return LogicalNode(.and, left: observing(both.left), right: observing(both.right), span: node.span)
    }
    guard let call = (node as? CallNode)?.parts ?? (node as? UnaryCallNode)?.parts, call.function is BuiltinFunction
    else { return node }
    let remake = { (arguments: [Node]) in CallNode(call.function, arguments, names: nil, span: node.span) }
    if call.function.name == "all", call.arguments.count == 1 { return remake([observing(call.arguments[0])]) }
    if Self.equalities.contains(call.function.name), call.arguments.count >= 2 {
      let observed = ObservedComparisonNode(call.arguments, self, span: node.span, makeComparison: remake)
      observed.isDeep = call.function.name == "eqObj"
      return observed
    }
    // `each(eqObj, a.values(), b.values())` is the usual way to compare tables.
    guard call.function.name == "each", call.arguments.count == 3,
      let name = (call.arguments[0] as? ConstantNode)?.value.function?.name, Self.equalities.contains(name)
    else { return node }
    let observed = ObservedComparisonNode(Array(call.arguments[1...]), self, span: node.span) {
      remake([call.arguments[0]] + $0)
    }
    observed.isDeep = name == "eqObj"
    return observed
  }
}

/// A comparison in an assertion. It evaluates each operand once, and describes the first two if the result is false.
private final class ObservedComparisonNode: Node {
  /// Whether the comparison is `eqObj`, whose result does not tell where the operands differ.
  var isDeep = false
  private let operands: [Node]
  private let slots: [OperandSlotNode]
  private let comparison: Node
  private let observer: AssertionObserver

  /// - Parameter makeComparison: makes the comparison from nodes that stand for the operands.
  init(_ operands: [Node], _ observer: AssertionObserver, span: SourceSpan, makeComparison: ([Node]) -> Node) {
    (self.operands, self.observer) = (operands, observer)
    slots = operands.map { OperandSlotNode(span: $0.span) }
    comparison = makeComparison(slots)
    super.init(span: span)
  }

  override func eval(_ frame: Frame) throws -> Cell {
    let values = ArgumentList(capacity: operands.count)
    for operand in operands {
      values.push(try operand.eval(frame).withoutChain(frame.session.host.threads))
    }
    for index in slots.indices { slots[index].value = values.base[index].copy() }
    let result = try comparison.eval(frame)
    guard result.elementType == .bool, observer.mismatch == nil else { return result }
    var index: Int?
    if let vector = result.vector, vector.storage.isFixedWidth {
      if vector.count == 0 { observer.sawEmptyVector = true }
      index = try vector.firstFalse(at: span)
      if index == nil { return result }
    } else if !result.isScalar || result.rawInteger == 1 {
      return result
    }
    let hasPrecision = isDeep && operands.count > 2 && !values.base[2].isNull && values.base[2].isScalar
    let digits = hasPrecision ? Int(try values.base[2].asInt64()) : nil
    observer.mismatch = try ValueMismatch(
      values.base[0], values.base[1], falseAt: index, finder: isDeep ? DifferenceFinder(digits: digits) : nil)
    return result
  }
}

/// Hands one computed operand to a comparison.
private final class OperandSlotNode: Node {
  var value = Cell.missing

  override func eval(_ frame: Frame) throws -> Cell {
    defer { value = .missing }
    return value.copy()
  }
}

extension Vector {
  fileprivate var hasConditions: Bool { storage.isFixedWidth || storage == .any }

  /// The index of the first element that is false or null, or that has such an element.
  fileprivate func firstFalse(at span: SourceSpan) throws -> Int? {
    try ValueWalk.check()
    return try (0..<count).first { index in
      let element: Cell = cell(at: index)
      guard let inner = element.vector, inner.hasConditions else { return try !Node.isTrue(element, at: span) }
      return try inner.firstFalse(at: span) != nil
    }
  }
}
