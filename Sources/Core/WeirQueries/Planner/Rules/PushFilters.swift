import WeirRuntime

/// Moves each condition down to the lowest step that has all its columns, as far as the joins on the way allow.
///
/// No condition enters a side whose missing rows become nulls, or from which the join picks one match.
enum PushFilters {
  static func apply(to plan: LogicalPlan) -> LogicalPlan {
    var plan = plan
    switch plan.step {
    case .table: return plan
    case .innerJoin(var inputs, let keys):
      for index in inputs.indices { move(from: &plan, to: &inputs[index]) }
      plan.step = .innerJoin(inputs, keys: keys)
    case .join(let join, var left, var right):
      if join.admitsLeftFilters, join.source.window != nil {
        // The types of a window join's columns can depend on its rows.
        left.filters += plan.filters.filter { $0.reads(only: left.columns) }.compactMap(pruning)
      } else if join.admitsLeftFilters {
        move(from: &plan, to: &left)
      }
      if join.admitsRightFilters { move(from: &plan, to: &right) }
      plan.step = .join(join, left: left, right: right)
    }
    return plan.mappingInputs(apply)
  }

  private static func move(from plan: inout LogicalPlan, to input: inout LogicalPlan) {
    let columns = input.columns
    input.filters += plan.filters.filter { $0.reads(only: columns) }
    plan.filters.removeAll { $0.reads(only: columns) }
  }

  private static func pruning(_ predicate: Predicate) -> Predicate? {
    var copy = predicate.implied()
    copy?.role = .pruning
    return copy
  }
}
