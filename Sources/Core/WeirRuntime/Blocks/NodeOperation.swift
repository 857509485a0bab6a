import WeirTables

/// A node, seen as an operation that can be applied to other operands than its own.
public struct NodeOperation {
  package enum Kind {
    case binary(BinaryOperation)
    /// Another elementwise operator.
    case elementwise
    /// Each row takes one of the operands at these indices. `iif` also fuses with chains.
    case choice(among: [Int], fuses: Bool = false)
    /// `x[i]` of an array vector, which takes columns for an integer or a pair.
    case index
    case call(Function)
  }

  package let kind: Kind
  /// In the order of their evaluation.
  package let operands: [Node]
  /// Whether the node evaluates its other operands in its own way, when the first has this value.
  var shortCircuits: (borrowing Cell) -> Bool = { _ in false }
  /// Makes the same node over other operands.
  package let make: ([Node]) -> Node

  package static func choice(among values: [Int], of operands: [Node], make: @escaping ([Node]) -> Node) -> Self {
    NodeOperation(kind: .choice(among: values), operands: operands, make: make)
  }

  /// A call; nil for a function that may look at its arguments in another way than by their values.
  package static func call(_ function: Function, _ operands: [Node], make: @escaping ([Node]) -> Node) -> NodeOperation?
  {
    guard !function.changesArguments else { return nil }
    guard let declaration = (function as? BuiltinFunction)?.declaration else {
      return function is ScriptFunction ? NodeOperation(kind: .call(function), operands: operands, make: make) : nil
    }
    guard declaration.stability == .immutable, !declaration.callsArguments, !declaration.wantsArgumentNames else {
      return nil
    }
    let isChoice = function.name == "iif" && operands.count == 3
    return NodeOperation(
      kind: isChoice ? .choice(among: [1, 2], fuses: true) : .call(function), operands: operands, make: make)
  }

  package var declaration: Builtin? {
    if case .call(let function) = kind { (function as? BuiltinFunction)?.declaration } else { nil }
  }

  /// The operands that it takes row by row; nil when it needs all rows at once.
  func rowOperands(_ terms: [RowTerm]) throws -> Range<Int>? {
    if case .index = kind { return nil }
    guard case .call = kind else { return terms.indices }
    guard let declaration, !declaration.takesWholeColumns, let rows = declaration.rowArguments(of: terms.count) else {
      return nil
    }
    guard declaration.mayBeAnchored(argumentCount: terms.count) else { return rows }
    return declaration.isAnchored(try terms.map { $0.hasRows ? .unknown : try KnownArgument($0.value) }) ? nil : rows
  }

  /// Whether it continues an `ElementChain`, which has its own blocks and threads, and may feed an aggregate.
  func isChained(_ terms: [RowTerm]) -> Bool {
    // A deferred condition takes only a byte for each row.
    if case .choice(_, true) = kind {
      return terms.allSatisfy(\.type.isNumeric) && !terms[1...].contains(where: \.isDeferred)
    }
    guard !terms.contains(where: \.isDeferred) else { return false }
    if case .binary(let operation) = kind {
      return ElementChain.resultType(operation, terms[0].type, terms[1].type) != nil
    }
    guard let declaration, terms.allSatisfy(\.type.isNumeric) else { return false }
    if case .function? = declaration.chain { return true }
    return declaration.fuses
  }

  /// Whether it takes longer for a row than to find the code of the row's value.
  func isCostly(for type: ElementType) -> Bool {
    if case .binary(let operation) = kind { return operation == .add && type.isLiteral }
    guard let declaration else { return false }
    return declaration.tests == nil && declaration.scalar == nil && declaration.operation == nil && !declaration.fuses
  }

  /// Whether it is `in` (true) or `notIn` (false); nil for other operations.
  var membership: Bool? {
    guard case .call(let function) = kind, function is BuiltinFunction, operands.count == 2 else { return nil }
    return function.name == "in" ? true : function.name == "notIn" ? false : nil
  }

  /// The operation as a kernel. The node is made once, and has no state: all threads evaluate it.
  func kernel(feedsChain: Bool = false) -> RowTerm.Kernel {
    let node = make(operands.indices.map { ColumnNode(index: $0, name: "", span: operands[$0].span) })
    if feedsChain { node.feedChain() }
    return { arguments, frame in try frame.evaluate(node, over: arguments) }
  }
}
