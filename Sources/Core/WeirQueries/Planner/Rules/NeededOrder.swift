import WeirRuntime
import WeirSyntax
import WeirTables

/// The part of the written order of rows that the result of a query can show. Joins run in any order, and only this
/// part is restored.
package enum NeededOrder {
  /// The order of all rows.
  case rows
  /// The order of the first rows of groups, whose aggregates do not depend on the order.
  case groups
  /// No order: such aggregates over all rows.
  case none

  /// - Parameter query: over the columns of the source.
  package init(_ query: QueryExecution) throws {
    // A query that cannot be bound reports that when it runs.
    let isFree = try query.frame.tolerating {
      guard let use = try AggregateUse.of(query), use.functions.allSatisfy(\.ignoresOrder) else { return false }
      return try use.areOperandsRowwise(query.frame)
    }
    self = isFree != true ? .rows : query.plan.grouping == nil ? .none : .groups
  }
}
