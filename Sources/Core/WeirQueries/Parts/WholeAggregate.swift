import WeirRuntime
import WeirSyntax
import WeirTables

/// An aggregate over all rows that has no partial aggregates: a `Fold`, a count of distinct values, or a quantile. The
/// last two spill the values of their column.
///
///     let median = try WholeAggregate(plan, first, budget)
///     for part in parts { try median.add(part) }
///     let value = try median.finish()
package final class WholeAggregate {
  package struct Plan {
    let key: ExpressionKey
    fileprivate let function: BuiltinFunction
    fileprivate let call: PlannedExpression
    /// The caller has to check them in each run.
    let columns: [PlannedExpression]
    /// The other arguments, such as the share and the interpolation of a quantile.
    fileprivate let options: [PlannedExpression]

    fileprivate var name: String { function.declaration.name }

    /// Nil for another aggregate.
    init?(_ expression: Expression, _ call: PlainCall, _ function: BuiltinFunction, _ query: QueryExecution) throws {
      let (name, fold) = (function.declaration.name, function.declaration.fold)
      let optionCounts = ["count": 0...0, "nunique": 0...0, "med": 0...0, "quantile": 1...2, "percentile": 1...2]
      let columnCount = fold?.columnCount ?? 1
      guard fold != nil || optionCounts[name]?.contains(call.arguments.count - 1) == true else { return nil }
      let operands = call.arguments.prefix(columnCount).compactMap { name == "count" ? $0.distinctOperand : $0 }
      let others = call.arguments.dropFirst(columnCount)
      guard operands.count == columnCount,
        operands.map({ ExpressionProperties($0, query.binder) }).allSatisfy({ $0.readsColumns && $0.isRowwise }),
        others.allSatisfy({ ExpressionProperties($0, query.binder).isFixed })
      else { return nil }
      key = query.binder.key(of: expression)
      self.function = function
      self.call = PlannedExpression(expression)
      columns = operands.map { PlannedExpression($0) }
      options = others.map { PlannedExpression($0) }
    }
  }

  private enum Values {
    case folded(Fold)
    case distinct(DistinctRows)
    case sorted(RowSorter, fraction: Double, Interpolation)
  }

  let plan: Plan
  private let values: Values

  /// - Parameter row: the query over one row.
  init(_ plan: Plan, _ row: QueryExecution, _ budget: PartBudget) throws {
    self.plan = plan
    // The function itself checks its arguments.
    _ = try row.value(of: plan.call)
    if let form = plan.function.declaration.fold {
      let list = ArgumentList(capacity: plan.columns.count + plan.options.count)
      for column in plan.columns { list.push(.vector(try row.keyColumn(column))) }
      for option in plan.options { list.push(try row.value(of: option)) }
      let call = Call(list.base, count: list.count, state: row.frame.state, function: plan.function)
      values = .folded(try withExtendedLifetime(list) { try form.make(call) })
      return
    }
    guard plan.name != "count", plan.name != "nunique" else {
      values = .distinct(DistinctRows(columnCount: 1, isNumbered: false, budget))
      return
    }
    let share = try plan.options.first.map { try row.value(of: $0).asDouble() } ?? 0.5
    let method = try plan.options.dropFirst().first.flatMap { try row.value(of: $0).stringValue }
    values = .sorted(
      RowSorter(budget), fraction: plan.name == "percentile" ? share / 100 : share,
      method.flatMap { Interpolation(rawValue: $0.lowercased()) } ?? .linear)
  }

  func add(_ part: QueryExecution) throws {
    let columns = try plan.columns.map(part.keyColumn)
    switch values {
    case .folded(let fold): try fold.add(columns)
    case .distinct(let rows): try rows.add(columns)
    case .sorted(let sorter, _, _):
      let present = try Numbers.vector(try Numbers.present(columns[0]))
      try sorter.add([present], keys: [SortKey(present)])
    }
  }

  /// The value, as a column of one row.
  /// - Precondition: a part was added.
  func finish() throws -> Vector {
    switch values {
    case .folded(let fold):
      let value = AnyVector(capacity: 1)
      value.push(try fold.value())
      return try ResultAssembly.collapsed(value)
    case .distinct(let rows):
      var count = 0
      try rows.finish { columns, _ in
        let distinct = columns[0]
        count += plan.name == "nunique" ? distinct.count : (0..<distinct.count).count { !distinct.isNull(at: $0) }
      }
      return try Vector.repeating(count > Int32.max ? .long(Int64(count)) : .int(Int32(count)), count: 1)
    case .sorted(let sorter, let fraction, let interpolation):
      var rank = 0.0
      var neighbours: [Double] = []
      try sorter.finish { count in
        guard count > 0, fraction >= 0, fraction <= 1 else { return 0..<0 }
        rank = Quantiles.rank(of: fraction, among: count)
        return Int(rank)..<min(Int(rank) + 2, count)
      } _: {
        neighbours += try Numbers.present($0[0])
      }
      let share = rank - rank.rounded(.down)
      return try Numbers.vector([
        neighbours.isEmpty ? .null : Quantiles.value(&neighbours, atRank: share, interpolation)
      ])
    }
  }
}
