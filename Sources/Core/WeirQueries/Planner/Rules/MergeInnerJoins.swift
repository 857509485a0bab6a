import WeirRuntime

/// Merges inner joins and cross products that follow each other into one step, whose order is chosen when it runs.
enum MergeInnerJoins {
  static func apply(to plan: LogicalPlan) -> LogicalPlan {
    var plan = plan.mappingInputs(apply)
    var sides: [LogicalPlan]
    var keys: [JoinKey]
    var keepsSides = false
    switch plan.step {
    case .table: return plan
    case .innerJoin(let inputs, let own): (sides, keys) = (inputs, own)
    case .join(let join, let left, let right):
      guard join.method == .equal || join.method == .cross, let conditions = join.conditions else { return plan }
      (sides, keys) = ([left, right], join.keys)
      plan.filters = conditions + plan.filters
      plan.movedConditions = conditions.filter(\.isWritten)
      // A computed key may read several tables of its side, and may fail on rows that their join drops.
      keepsSides = join.hasComputedKeys
    }
    if !keepsSides {
      sides = sides.flatMap { side -> [LogicalPlan] in
        guard case .innerJoin(let inputs, let inner) = side.step else { return [side] }
        keys += inner
        plan.filters = side.filters + plan.filters
        plan.movedConditions = side.movedConditions + plan.movedConditions
        return inputs
      }
    }
    plan.step = .innerJoin(sides, keys: keys)
    return plan
  }
}
