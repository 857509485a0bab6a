import WeirRuntime
import WeirSyntax
import WeirTables

/// The conditions of a query, taken apart as far as the columns tell: comparisons of single columns with values that
/// are the same for all rows, which an index or a scheme of partitions understands, and others.
struct ColumnConditions {
  struct Conjunct {
    let condition: PlannedExpression
    /// Nil for a condition of another form.
    let comparison: ColumnComparison?
    /// Nil for a condition that never looks at each row by itself.
    let check: RowCheck?
  }

  /// The conditions between `and` and commas, in order.
  private(set) var conjuncts: [Conjunct] = []

  /// Nil when the conditions cannot be taken apart: one of them joins by `or`, or does not look at each row by itself,
  /// so that fewer rows might change its answer.
  init?(_ conditions: [PlannedExpression], _ binder: QueryBinder) {
    guard !conditions.isEmpty else { return nil }
    for condition in conditions { guard add(condition, binder) else { return nil } }
  }

  private mutating func add(_ condition: PlannedExpression, _ binder: QueryBinder) -> Bool {
    if case .binary(.and, let left, let right) = condition.expression.kind {
      return add(PlannedExpression(left), binder) && add(PlannedExpression(right), binder)
    }
    let comparison = ColumnComparison(condition.expression, binder)
    // A condition that cannot be bound is reported when the query computes it.
    var check = condition.expression.logicalParts.count == 1 ? try? RowCheck(condition.expression, binder) : nil
    if let properties = check?.properties, !properties.isRowwise || properties.cost == .costly { check = nil }
    guard comparison != nil || check != nil else { return false }
    conjuncts.append(Conjunct(condition: condition, comparison: comparison, check: check))
    return true
  }

  /// The values that the first key columns are compared with, when all conditions are `=` on these columns.
  /// - Parameter columns: the key columns in their order.
  func values(ofKey columns: [Int]) -> [Node]? {
    guard conjuncts.count <= columns.count else { return nil }
    var found: [Int: Node] = [:]
    for conjunct in conjuncts {
      guard let comparison = conjunct.comparison, comparison.target.function == nil,
        case .equal(let value) = comparison.form,
        found.updateValue(value, forKey: comparison.target.column) == nil
      else { return nil }
    }
    let values = columns.prefix(conjuncts.count).compactMap { found[$0] }
    return values.count == conjuncts.count ? values : nil
  }
}

/// The values that the first key columns are compared with.
struct KeyValues {
  let nodes: [Node]
  /// Each is a constant or a variable, which is found anew at each run: it does not matter what else words mean.
  let findNames: Bool

  init(_ nodes: [Node]) {
    self.nodes = nodes
    findNames = nodes.allSatisfy { $0 is ConstantNode || $0 is LocalNode || $0 is GlobalNode || $0 is LateNameNode }
  }
}

/// A comparison of a column with values that name no column.
package struct ColumnComparison {
  /// A column that is compared, by itself or through a function whose values ascend with those of the column.
  package struct Target {
    var column: Int
    var function: BuiltinFunction?
    /// Whether a number is accepted for a time: one that the script computes, as in `day = int(d)`.
    var acceptsNumbers = false
    /// Whether the comparison is a `SeriesCall`.
    var followsSeries = false
  }

  enum Form {
    case equal(Node)
    case isIn(Node)
    /// `isOpen` when the value itself is left out.
    case above(Node, isOpen: Bool)
    case below(Node, isOpen: Bool)
    case between(Node, Node)
    /// `between(c, a:b)`
    case inPair(Node)
    /// `partition(c, x)`: the partitions of a level that are named.
    case partition(Node)
    /// `sample(c, x)`: as many partitions of a level, drawn by chance.
    case sample(Node)
  }

  let target: Target
  let form: Form

  init?(_ written: Expression, _ binder: QueryBinder) {
    let expression = written.withScriptOperator ?? written
    guard case (var target, let form)? = ColumnComparison.read(expression, binder) else { return nil }
    target.acceptsNumbers = ColumnComparison.operands(of: expression).contains {
      let properties = ExpressionProperties($0, binder)
      return properties.isFixed && properties.cost != .plain
    }
    target.followsSeries = written.seriesCall != nil
    self.target = target
    self.form = form
  }

  private static func operands(of expression: Expression) -> [Expression] {
    switch expression.kind {
    case .binary(_, let left, let right): [left, right]
    case .comparisons(let first, let links): [first] + links.map(\.operand)
    case .between(let value, let low, let high): [value, low, high]
    default: PlainCall(expression)?.arguments ?? []
    }
  }

  private static func read(_ expression: Expression, _ binder: QueryBinder) -> (Target, Form)? {
    switch expression.kind {
    case .binary(let operation, let left, let right): return comparison(operation, left, right, binder)
    case .comparisons(let first, let links) where links.count == 1:
      return comparison(links[0].comparison, first, links[0].operand, binder)
    case .between(let value, let low, let high):
      guard let target = target(value, binder), let low = binder.stableValue(low), let high = binder.stableValue(high)
      else { return nil }
      return (target, .between(low, high))
    default:
      guard let call = PlainCall(expression), call.arguments.count == 2,
        let values = binder.stableValue(call.arguments[1])
      else { return nil }
      if let choice = PartitionCondition(rawValue: call.name) {
        return partitionColumn(call.arguments[0], binder).map {
          (Target(column: $0), choice == .sample ? .sample(values) : .partition(values))
        }
      }
      guard let test = binder.elementTest(call), let target = target(call.arguments[0], binder) else { return nil }
      switch test {
      case .isMember: return (target, .isIn(values))
      case .isInRange: return (target, .inPair(values))
      case .other: return nil
      }
    }
  }

  private static func comparison(
    _ operation: BinaryOperator, _ left: Expression, _ right: Expression, _ binder: QueryBinder
  ) -> (Target, Form)? {
    if let target = target(left, binder), let value = binder.stableValue(right) {
      return form(operation, value).map { (target, $0) }
    }
    guard let target = target(right, binder), let value = binder.stableValue(left), let turned = turned(operation)
    else { return nil }
    return form(turned, value).map { (target, $0) }
  }

  private static func form(_ operation: BinaryOperator, _ value: Node) -> Form? {
    switch operation {
    case .equal: .equal(value)
    case .less, .lessOrEqual: .below(value, isOpen: operation == .less)
    case .greater, .greaterOrEqual: .above(value, isOpen: operation == .greater)
    default: nil
    }
  }

  private static func turned(_ operation: BinaryOperator) -> BinaryOperator? {
    switch operation {
    case .equal: .equal
    case .less: .greater
    case .lessOrEqual: .greaterOrEqual
    case .greater: .less
    case .greaterOrEqual: .lessOrEqual
    default: nil
    }
  }

  private static func target(_ expression: Expression, _ binder: QueryBinder) -> Target? {
    if let column = binder.column(expression) { return Target(column: column) }
    guard let call = PlainCall(expression), call.arguments.count == 1, let column = binder.column(call.arguments[0]),
      let function = binder.lowerer.function(named: call.name) as? BuiltinFunction,
      function.declaration.ascendsOver != nil
    else { return nil }
    return Target(column: column, function: function)
  }

  /// The column of `partition(column, keys)`, which may be named by a text.
  private static func partitionColumn(_ expression: Expression, _ binder: QueryBinder) -> Int? {
    if let column = binder.column(expression) { return column }
    guard case .constant(.string(let name)) = expression.kind else { return nil }
    return binder.columns.index(of: name.text)
  }
}

extension QueryBinder {
  /// The test that a call makes of each element of its first argument; nil for other calls.
  func elementTest(_ call: PlainCall) -> ElementTest? {
    call.arguments.count == 2 ? (lowerer.function(named: call.name) as? BuiltinFunction)?.declaration.tests : nil
  }

  /// What gives the value of an expression that is the same for all rows, before the query runs; nil for any other.
  func stableValue(_ expression: Expression) -> Node? {
    guard ExpressionProperties(expression, self).isFixed else { return nil }
    do {
      let bound = try bind(expression)
      return bound.columns.isEmpty ? bound.node : nil
    } catch {
      // The query itself will say what is wrong with it.
      return nil
    }
  }
}
