import WeirRuntime
import WeirSyntax
import WeirTables

/// The conditions of a query as tests of single columns, with the values that they have in this run.
package struct ColumnTests {
  package enum Test {
    /// `c = x`
    case equal(Vector)
    /// `c in x`
    case isIn(Vector)
    /// Between two values, either of which may be missing; `isOpen` when the values themselves are left out.
    case range(low: Vector?, high: Vector?, isOpen: Bool)
    /// `partition(c, x)`: the partitions of a level that are named.
    case partition(Vector)
    /// `sample(c, x)`: as many partitions of a level, drawn by chance.
    case sample(Vector)
  }

  package typealias Target = ColumnComparison.Target

  struct Conjunct {
    let condition: PlannedExpression
    /// Nil for a condition of another shape.
    let test: (target: Target, test: Test)?

    /// The test of a column by itself.
    var plain: (column: Int, test: Test)? {
      test.flatMap { $0.target.function == nil ? ($0.target.column, $0.test) : nil }
    }
  }

  private(set) var conjuncts: [Conjunct] = []

  /// Nil when a condition does not look at each row by itself, because a variable holds no scalar.
  init?(_ conditions: ColumnConditions, _ frame: Frame) {
    for conjunct in conditions.conjuncts {
      let test = conjunct.comparison.flatMap { comparison in comparison.test(frame).map { (comparison.target, $0) } }
      guard test != nil || conjunct.check?.passes(frame) == true else { return nil }
      conjuncts.append(Conjunct(condition: conjunct.condition, test: test))
    }
  }

  /// Nil also when the conditions cannot be taken apart.
  init?(_ conditions: [Expression], _ binder: QueryBinder, _ frame: Frame) {
    guard let conditions = ColumnConditions(conditions.map { PlannedExpression($0) }, binder) else { return nil }
    self.init(conditions, frame)
  }
}

extension ColumnComparison {
  /// The test with the present values; nil when one is null, or not of the form that the comparison needs.
  func test(_ frame: Frame) -> ColumnTests.Test? {
    do {
      switch form {
      case .equal(let node): return try ColumnComparison.scalar(node.eval(frame)).map { .equal($0) }
      case .isIn(let node): return try ColumnComparison.values(node.eval(frame)).map { .isIn($0) }
      case .above(let node, let isOpen):
        return try ColumnComparison.scalar(node.eval(frame)).map { .range(low: $0, high: nil, isOpen: isOpen) }
      case .below(let node, let isOpen):
        return try ColumnComparison.scalar(node.eval(frame)).map { .range(low: nil, high: $0, isOpen: isOpen) }
      case .between(let low, let high):
        guard let low = try ColumnComparison.scalar(low.eval(frame)),
          let high = try ColumnComparison.scalar(high.eval(frame))
        else { return nil }
        return .range(low: low, high: high, isOpen: false)
      case .inPair(let node):
        guard let pair = try node.eval(frame).pair?.elements, !pair.isNull(at: 0), !pair.isNull(at: 1) else {
          return nil
        }
        return .range(low: pair.slice(0, 1), high: pair.slice(1, 1), isOpen: false)
      case .partition(let node): return try ColumnComparison.values(node.eval(frame)).map { .partition($0) }
      case .sample(let node): return try ColumnComparison.values(node.eval(frame)).map { .sample($0) }
      }
    } catch {
      // The query itself will say what is wrong with it.
      return nil
    }
  }

  /// One value that is not null.
  private static func scalar(_ value: borrowing Cell) throws -> Vector? {
    guard value.isScalar, !value.isNull, value.heapKind == nil || value.heapKind == .string || value.heapKind == .wide
    else { return nil }
    return try Vector.repeating(value, count: 1)
  }

  /// Values none of which is null.
  private static func values(_ value: borrowing Cell) throws -> Vector? {
    if let list = value.tuple {
      // `(a, b)`: the members where they are scalars of one type.
      let members = try ResultAssembly.collapsed(list)
      return members.storage.isNested || members.hasNull ? nil : members
    }
    if let vector = value.vector { return vector.storage.isNested || vector.hasNull ? nil : vector }
    return try scalar(value)
  }
}
