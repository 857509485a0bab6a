import WeirRuntime
import WeirTables

/// Turns a left join into an inner join when a condition after it drops every unmatched row.
///
/// Null is the smallest value, so `y > 2` drops them and `y < 2` does not. The rule evaluates the condition on a row of
/// nulls to find out.
enum SimplifyOuterJoins {
  /// - Parameter above: conditions that all rows of the plan have to pass later.
  static func apply(to plan: LogicalPlan, above: [Predicate] = [], _ frame: Frame) throws -> LogicalPlan {
    let filters = above + plan.filters
    guard case .join(var join, let left, let right) = plan.step else {
      return try plan.mappingInputs { try apply(to: $0, above: filters, frame) }
    }
    if join.method == .left, join.conditions != nil,
      try filters.contains(where: { try rejectsNulls($0, of: right, frame) })
    {
      join.method = .equal
      join.admitsRightFilters = true
    }
    var plan = plan
    plan.step = .join(
      join, left: try apply(to: left, above: join.admitsLeftFilters ? filters : [], frame),
      right: try apply(to: right, above: join.admitsRightFilters ? filters : [], frame))
    return plan
  }

  private static func rejectsNulls(_ predicate: Predicate, of side: LogicalPlan, _ frame: Frame) throws -> Bool {
    guard predicate.isWritten, !predicate.isCorrelated, !predicate.failure.isRaised, !predicate.columns.isEmpty,
      predicate.reads(only: side.columns)
    else { return false }
    var nulls = side.layout
    nulls.parts = nulls.parts.map { _ in [-1] }
    nulls.rowCount = 1
    let row = RowSet(nulls, firstColumn: side.columns.lowerBound, label: "", frame.session.host.threads)
    return try frame.tolerating { try !SelectionVector.mask(row.value(predicate.value, frame), count: 1)[0] } ?? false
  }
}
