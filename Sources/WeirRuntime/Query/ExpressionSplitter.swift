import WeirSyntax
import WeirTables

/// An expression in two stages: its parts, and an elementwise expression over their values.
struct SplitExpression {
  /// Over the values of all parts of the splitter.
  let node: Node
  /// The parts that it reads.
  let parts: [Int]
  /// Variables that have to hold scalars.
  let scalars: [Node]
  /// Subqueries that have to be uncorrelated; they are among the scalars.
  let subqueries: [Subquery]

  /// - Parameter part: the column that a part is.
  /// - Returns: nil when a variable holds no scalar.
  func value(_ frame: Frame, over cells: UnsafeMutablePointer<Cell>, _ part: (Int) throws -> Vector) throws -> Cell? {
    for subquery in subqueries where try !subquery.outerColumns(frame).isEmpty { return nil }
    for variable in scalars where try !variable.eval(frame).isScalar { return nil }
    for index in parts where cells[index].isMissing { cells[index] = .vector(try part(index)) }
    return try frame.evaluate(node, over: cells)
  }
}

/// Takes expressions apart into parts that need the rows of a group, each of which is a column and computed once, and
/// what is computed element by element from those columns: `sum(a) \ sum(b) * 2` has two parts.
final class ExpressionSplitter<Part> {
  private let binder: QueryBinder
  /// The part that an expression is; nil for one that is taken apart further.
  private let part: (Expression) throws -> Part?
  /// The part that an expression is when it cannot be taken apart; nil where it is none.
  private let whole: (Expression) throws -> Part?
  private(set) var parts: [Part] = []
  /// Parts by the text of their expression: what occurs twice is computed once.
  private var indexByText: [String: Int] = [:]
  private let printer = TreePrinter()
  private var used: [Int] = []
  private var scalars: [Node] = []
  private var subqueries: [Subquery] = []

  init(
    _ binder: QueryBinder, part: @escaping (Expression) throws -> Part?,
    whole: @escaping (Expression) throws -> Part? = { _ in nil }
  ) {
    self.binder = binder
    self.part = part
    self.whole = whole
  }

  /// Nil when the expression cannot be taken apart.
  func split(_ expression: Expression) throws -> SplitExpression? {
    (used, scalars, subqueries) = ([], [], [])
    return try node(expression).map { SplitExpression(node: $0, parts: used, scalars: scalars, subqueries: subqueries) }
  }

  private func node(_ expression: Expression) throws -> Node? {
    if let index = try partIndex(expression, part) { return columnNode(index, expression) }
    let before = (used, scalars, subqueries)
    if let node = try composedNode(expression) { return node }
    (used, scalars, subqueries) = before
    return try partIndex(expression, whole).map { columnNode($0, expression) }
  }

  private func columnNode(_ index: Int, _ expression: Expression) -> Node {
    used.append(index)
    return ColumnNode(index: index, name: "", span: expression.span)
  }

  /// An expression over the values of parts.
  private func composedNode(_ expression: Expression) throws -> Node? {
    let lowerer = binder.lowerer
    lowerer.reportHabits(in: expression, binder.columns)
    switch expression.kind {
    case .constant(let constant): return lowerer.lowerConstant(constant, at: expression.span)
    case .pair where expression.isLiteral: return try binder.bind(expression).node
    case .embedded where expression.isEmbeddedScalar: return try binder.bind(expression).node
    case .name(let name):
      guard binder.columns.index(of: name.text) == nil else { return nil }
      let variable = try binder.bind(expression).node
      scalars.append(variable)
      return variable
    case .select:
      let bound = try binder.bind(expression)
      guard bound.ownColumns.isEmpty, !bound.subqueries.contains(where: \.namesOuterTable) else { return nil }
      subqueries += bound.subqueries
      scalars.append(bound.node)
      return bound.node
    case .unary(let operation, let operand):
      guard let node = try node(operand) else { return nil }
      return operation == .negate ? NegateNode(node, span: expression.span) : NotNode(node, span: expression.span)
    case .binary(let operation, let left, let right):
      guard operation.isElementwise, let leftNode = try node(left), let rightNode = try node(right) else { return nil }
      let nodes = KeyComparisons(columns: binder.columns).reading([leftNode, rightNode], of: expression)
      return lowerer.lowerBinary(operation, nodes[0], nodes[1], at: expression.span)
    default: return try callNode(expression)
    }
  }

  private func partIndex(_ expression: Expression, _ part: (Expression) throws -> Part?) throws -> Int? {
    if expression.isLiteral { return nil }
    let text = printer.text(expression)
    if let known = indexByText[text] { return known }
    guard let part = try part(expression) else { return nil }
    parts.append(part)
    indexByText[text] = parts.count - 1
    return parts.count - 1
  }

  private func callNode(_ expression: Expression) throws -> Node? {
    guard let call = PlainCall(expression), let function = binder.elementwiseFunction(call.name) else { return nil }
    var arguments: [Node] = []
    for argument in call.arguments {
      guard let node = try node(argument) else { return nil }
      arguments.append(node)
    }
    let nodes = KeyComparisons(columns: binder.columns).reading(arguments, of: expression)
    return CallNode(function, nodes, names: nil, span: expression.span)
  }
}

extension ExpressionSplitter where Part == Vector {
  /// The value of an expression over columns that are known already; nil when it cannot be taken apart.
  func value(_ expression: Expression, _ frame: Frame) throws -> Cell? {
    guard let split = try split(expression) else { return nil }
    let cells = ArgumentList(capacity: parts.count)
    for _ in parts { cells.push(.missing) }
    return try split.value(frame, over: cells.base) { parts[$0] }
  }
}

extension Expression {
  /// `f(x)` and `c` of `f(x) filter (where c)`.
  var withoutFilter: (call: Expression, condition: Expression?) {
    if case .filtered(let call, let condition) = kind { (call, condition) } else { (self, nil) }
  }

  /// A constant, or a pair of two.
  var isLiteral: Bool {
    switch kind {
    case .constant: true
    case .pair(let first, let second): first?.isLiteral ?? false && second?.isLiteral ?? false
    default: false
    }
  }
}

extension Expression {
  package var isStar: Bool { if case .star = kind { true } else { false } }
}

extension BinaryOperator {
  /// Computes each element of the result from the elements at its place.
  var isElementwise: Bool {
    switch self {
    case .range, .at, .join, .cast, .matrixMultiply: false
    default: true
    }
  }
}

extension QueryBinder {
  /// A built-in that computes each element of its result from the elements at its place.
  func elementwiseFunction(_ name: String) -> BuiltinFunction? {
    guard let builtin = lowerer.function(named: name) as? BuiltinFunction, builtin.declaration.isElementwise else {
      return nil
    }
    return builtin
  }

  /// See `ExpressionProperties.isElementwise`.
  func isElementwise(_ expression: Expression) -> Bool { ExpressionProperties(expression, self).isElementwise }
}

/// A call by name with positional arguments, however it is written: `f(x)`, `x.f()`, `f x`, `x f y`.
package struct PlainCall {
  package let name: String
  package let arguments: [Expression]

  package init?(_ expression: Expression) {
    guard let call = WrittenCall(expression), case .name(let name) = call.callee.kind, name.modulePath.isEmpty,
      let arguments = call.positional
    else { return nil }
    self.name = name.text
    self.arguments = arguments
  }

  /// Whether the expression is `count(*)`, which needs no column.
  static func isRowCount(_ expression: Expression) -> Bool {
    guard let call = PlainCall(expression) else { return false }
    return call.name == "count" && call.arguments.count == 1 && call.arguments[0].isStar
  }

  /// Whether the expression is `grouping(a, b)`, which asks for the keys that a set lacks.
  static func isGrouping(_ expression: Expression) -> Bool {
    guard let call = PlainCall(expression) else { return false }
    return call.name.lowercased() == "grouping" && !call.arguments.isEmpty
  }
}
