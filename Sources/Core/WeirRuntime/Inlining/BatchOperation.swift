import WeirSyntax
import WeirTables

/// An operator or a built-in function without side effects, applied to the operands of a batch of calls.
///
/// A kernel computes all calls at once where one fits. Otherwise the node of the operation runs for each call, which
/// defines the result.
final class BatchOperation {
  enum Kind {
    case elementwise
    /// `iif` and `?:`.
    case choice
    case index
    case call(BuiltinFunction)
    /// A pair, vector, tuple, range or `case`.
    case other
  }

  let kind: Kind
  let operands: [Node]
  /// Has the operands as its columns. It has no state, so all threads evaluate it.
  private let node: Node

  var span: SourceSpan { node.span }

  /// Nil for a node that may have side effects, or needs more than the values of its operands.
  init?(_ original: Node, _ frame: Frame) throws {
    guard let (kind, operands, make) = try Self.parts(of: original, frame) else { return nil }
    self.kind = kind
    self.operands = operands
    node = make(operands.indices.map { ColumnNode(index: $0, name: "", span: operands[$0].span) })
  }

  private static func parts(of node: Node, _ frame: Frame) throws -> (Kind, [Node], ([Node]) -> Node)? {
    let span = node.span
    func filled(_ nodes: [Node?]) -> [Node] { nodes.map { $0 ?? ConstantNode(.void, span: span) } }
    switch node {
    case let node as ElementNode:
      return (.index, [node.target.node, node.index.node], { ElementNode($0[0], $0[1], span: span) })
    case let node as PairNode:
      return (.other, filled([node.first, node.second]), { PairNode($0[0], $0[1], span: span) })
    case let node as RangeNode:
      return (.other, [node.first, node.last], { RangeNode(first: $0[0], last: $0[1], span: span) })
    case let node as VectorNode: return (.other, filled(node.elements), { VectorNode($0, span: span) })
    case let node as TupleNode: return (.other, filled(node.elements), { TupleNode($0, span: span) })
    case is BinaryNode, is KernelOperatorNode, is LogicalNode, is NegateNode, is NotNode, is ComparisonChainNode,
      is BetweenNode:
      return try node.asOperation(frame).map { (.elementwise, $0.operands, $0.make) }
    default:
      guard node.isCall || node is ConditionalNode, let operation = try node.asOperation(frame) else { return nil }
      guard case .call(let function) = operation.kind else { return (.choice, operation.operands, operation.make) }
      // A function of the host program is not in the catalog.
      guard let builtin = function as? BuiltinFunction, frame.session.catalog.function(builtin.name) === builtin else {
        return nil
      }
      return (.call(builtin), operation.operands, operation.make)
    }
  }

  var isConcurrent: Bool {
    guard case .call(let function) = kind, case let declaration = function.declaration else { return true }
    // `rowSum(lists)` runs the same code as `rowSum(x, y)`.
    let count: Int = declaration.takesRows ? max(2, operands.count) : operands.count
    return !declaration.takesWholeColumns
      && (declaration.isConcurrentOnColumns || declaration.scalar != nil || declaration.rowArguments(of: count) != nil)
  }

  @inline(never)
  func apply(_ values: [BatchValue], in scope: BatchScope) throws -> BatchValue {
    let frame = scope.frame
    try frame.state.pointee.checkCancellation()
    if values.allSatisfy({ $0.held != nil }) {
      let value = HeldValue(try evaluate(values, at: 0, frame))
      guard !scope.isBlock || value.cell.vector?.count ?? 0 <= Self.elementsPerCallMax else { throw Self.tooLarge }
      return .same(value)
    }
    guard !scope.isBlock else {
      guard let result = try rowwise(values, scope) else { throw InliningObstacle("it looks at other rows") }
      return result
    }
    for case .branches(let split, _, _) in values {
      try NestingLimit.checkStack()
      return try split.join { _, calls in try apply(values.map { try $0.selecting(calls) }, in: scope.branch(calls)) }
    }
    if case .choice = kind, values[0].scalarTag == Cell.boolTag,
      values[0].held != nil || values[1].scalarTag == nil || values[1].scalarTag != values[2].scalarTag,
      case let truths = try values[0].column(count: scope.count), !truths.hasNull
    {
      return try BatchSplit.make(truths).join { try values[$0 ? 1 : 2].selecting($1) }
    }
    // The single calls report the errors of a kernel.
    if let result = try frame.tolerating({ try kernelValues(values, scope) }) ?? nil, try agrees(result, values, frame)
    {
      return result
    }
    return try eachCall(values, scope)
  }

  /// Whether single calls give the type and the form that a kernel has given. These depend on the types of the
  /// operands, and for some functions on the lengths of their vectors.
  private func agrees(_ result: BatchValue, _ values: [BatchValue], _ frame: Frame) throws -> Bool {
    for call in values.lazy.compactMap(\.lists).first?.segments.extremes ?? [0] {
      let single = try evaluate(values, at: call, frame)
      if let (column, segments) = result.lists {
        guard single.vector?.isLike(column, count: segments[call].count) == true else { return false }
      } else if single.columnTag != result.scalarTag || single.isNull != result.cell(at: call).isNull {
        return false
      }
    }
    return try !isWidened(result, values, frame)
  }

  /// Whether an overflow has widened the decimals of all calls, which single calls do only for their own results.
  private func isWidened(_ result: BatchValue, _ values: [BatchValue], _ frame: Frame) throws -> Bool {
    guard case .elementwise = kind, let tag = result.scalarTag, result.cell(at: 0).elementType.isDecimal else {
      return false
    }
    let nulls: ArgumentSlab = ArgumentSlab(count: values.count)
    for index in values.indices {
      let operand: Cell = values[index].cell(at: 0)
      nulls[index] = .null(operand.elementType, scale: operand.scale)
    }
    return try evaluate(over: nulls, frame).columnTag != tag
  }

  // MARK: Single calls

  /// The elements that a value may have for each call, beyond a multiple of its operands.
  private static let elementsPerCallMax = 64
  private static let tooLarge = InliningObstacle("its values are too large to be kept for many calls")

  func evaluate(over arguments: borrowing ArgumentSlab, _ frame: Frame) throws -> Cell {
    let result = try frame.evaluate(node, over: arguments.cells)
    guard !result.isMissing, result.isInertData else {
      throw InliningObstacle("a value is not a scalar, vector or matrix")
    }
    return result
  }

  private func evaluate(_ values: [BatchValue], at call: Int, _ frame: Frame) throws -> Cell {
    let arguments = ArgumentSlab(count: values.count)
    for index in values.indices { arguments[index] = values[index].cell(at: call) }
    return try evaluate(over: arguments, frame)
  }

  private func eachCall(_ values: [BatchValue], _ scope: BatchScope) throws -> BatchValue {
    let arguments = ArgumentSlab(count: values.count)
    let results = AnyVector(capacity: scope.count)
    let varying = values.indices.filter { values[$0].held == nil }
    for index in values.indices { arguments[index] = values[index].cell(at: 0) }
    var room = Self.elementsPerCallMax * max(scope.count, InlinedCalls.batchRows)
    for call in 0..<scope.count {
      for index in varying { arguments[index] = values[index].cell(at: call) }
      let result = try evaluate(over: arguments, scope.frame)
      if result.isHeap { room -= (result.vector ?? result.matrix?.values)?.count ?? 0 }
      guard room >= 0 else { throw Self.tooLarge }
      results.push(result)
    }
    return try BatchValue(results)
  }
}
