import WeirRuntime

/// Makes a key of each equality between two inputs of an inner join. The key keeps the meaning of the condition: it
/// matches two nulls.
enum FindJoinKeys {
  static func apply(to plan: LogicalPlan) -> LogicalPlan {
    var plan = plan.mappingInputs(apply)
    guard case .innerJoin(let inputs, var keys) = plan.step else { return plan }
    plan.filters.removeAll { predicate in
      guard let key = key(predicate, inputs) else { return false }
      keys.append(key)
      return true
    }
    plan.step = .innerJoin(inputs, keys: keys)
    return plan
  }

  private static func key(_ predicate: Predicate, _ inputs: [LogicalPlan]) -> JoinKey? {
    guard predicate.role != .pruning, !predicate.failure.isRaised, let sides = predicate.term?.sides,
      case .computed(_, let cells) = predicate.value
    else { return nil }
    // The predicate may have come from the query around, with other columns than its term has.
    let values = [sides.left, sides.right].compactMap { side in
      side.value(from: 0).replacingColumns { cell in cells.first { $0.cell == cell }?.value }
    }
    let owners = values.compactMap { value in
      let columns = value.columns
      return columns.isEmpty ? nil : inputs.firstIndex { columns.allSatisfy($0.columns.contains) }
    }
    guard owners.count == 2, owners[0] != owners[1] else { return nil }
    return JoinKey(
      left: values[0], right: values[1], matchesNulls: true, condition: predicate, text: sides.left.text,
      span: predicate.span)
  }
}
