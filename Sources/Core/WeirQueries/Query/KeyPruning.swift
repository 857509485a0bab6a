import WeirRuntime
import WeirSyntax
import WeirTables

/// Partitions with columns that have one value in each of them, such as the keys of Hive partitioning.
package protocol KeyedPartitions: PartitionView {
  /// The value of a column in each partition; nil unless the column is a key.
  func key(_ column: Int) -> Vector?
}

/// Skips partitions by evaluating the conditions that read only keys, with one row for each partition. This works for
/// any type of key and any form of condition, such as `sym like "A%" or day = "2024-03-15"`.
///
///     if let pruning = KeyPruning(view, query), pruning.isRowwise { left = try pruning.narrow(left) }
struct KeyPruning {
  private let view: any KeyedPartitions
  private let query: QueryExecution
  /// The conjuncts that look at each row by itself.
  private var checks: [RowCheck] = []
  /// Whether all conjuncts do so. Otherwise, fewer rows may change the value of one.
  private(set) var isRowwise: Bool = true

  /// Nil for a view without keys, and for `map`, whose result depends on the chosen partitions.
  /// - Parameter query: over the columns of the view, without rows.
  init?(_ view: any PartitionView, _ query: QueryExecution) {
    guard view.levels.isEmpty, !query.statement.conditions.isEmpty, !query.statement.isMap,
      query.plan.columns.outer == nil, let keyed = view as? any KeyedPartitions,
      keyed.key(view.shape.columns.count - 1) != nil
    else { return nil }
    self.view = keyed
    self.query = query
    for condition in query.statement.conditions {
      for conjunct in condition.conjuncts {
        // A condition that cannot be bound is reported when the query computes it.
        if let check = try? RowCheck(conjunct, query.binder), !check.properties.hasSubquery, check.passes(query.frame) {
          checks.append(check)
        } else {
          isRowwise = false
        }
      }
    }
  }

  /// The partitions whose keys pass the conditions. The query itself reports a condition that fails.
  func narrow(_ partitions: [Int]) throws -> [Int] {
    var left: [Int] = partitions
    try query.session.failingOnWarnings {
      for check in checks where !left.isEmpty && check.properties.cost != .costly && !check.properties.hasOpenType {
        left = try query.frame.tolerating { try passing(left, check.expression) } ?? left
      }
    }
    return left
  }

  /// A condition that reads other columns than keys leaves all partitions.
  private func passing(_ partitions: [Int], _ condition: Expression) throws -> [Int] {
    let bound: BoundExpression = try query.binder.bind(condition)
    guard !bound.columns.isEmpty else { return partitions }
    var source: SourceRows = query.source
    source.rowCount = partitions.count
    for index in bound.columns {
      guard let values = try view.key(index)?.gather(partitions) else { return partitions }
      source.columns[index] = source.columns[index].replaced(by: SourceColumn(vector: values, part: 0))
    }
    let value: Cell = try QueryExecution(query.plan, source, query.frame).evaluate(bound)
    var mask: RowMask = RowMask(rowCount: partitions.count, query.session.host.threads)
    try mask.narrow(by: value)
    return mask.positions?.map { partitions[$0] } ?? partitions
  }
}
