import WeirRuntime

/// Adds the conditions that follow from an `or` over several tables: the conjuncts that all its branches have, and for
/// each table the `or` of the branches' conjuncts on that table. The `or` itself stays.
///
/// `(a.k = b.k and a.x = 1) or (a.k = b.k and a.x = 2)` implies `a.k = b.k`, and `a.x = 1 or a.x = 2`.
enum ImplyFromDisjunctions {
  static func apply(to plan: LogicalPlan) -> LogicalPlan {
    var plan = plan.mappingInputs(apply)
    let tables = plan.tableColumns
    plan.filters += plan.filters.flatMap { implied(by: $0, tables) }
    if case .join(var join, let left, let right) = plan.step, let conditions = join.conditions {
      join.conditions = conditions + conditions.flatMap { implied(by: $0, tables) }
      plan.step = .join(join, left: left, right: right)
    }
    return plan
  }

  private static func implied(by predicate: Predicate, _ tables: [Range<Int>]) -> [Predicate] {
    guard predicate.isWritten, !predicate.failure.isRaised, let branches = predicate.term?.branches,
      let first = branches.first, !tables.contains(where: predicate.reads(only:))
    else { return [] }
    let make = { Predicate($0, role: .implied, firstColumn: predicate.firstColumn) }
    let common = first.filter { term in branches.allSatisfy { $0.contains { $0.isSame(as: term) } } }
    let rest = branches.map { $0.filter { term in !common.contains { $0.isSame(as: term) } }.map(make) }
    let onTables = tables.compactMap { table -> Predicate? in
      let parts = rest.map { $0.filter { !$0.columns.isEmpty && $0.reads(only: table) }.map(\.value) }
      return parts.contains(where: \.isEmpty) ? nil : Predicate(implied: .anyOf(parts))
    }
    return common.map(make) + onTables
  }
}
