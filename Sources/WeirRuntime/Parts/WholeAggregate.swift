import WeirSyntax
import WeirTables

/// An aggregate over all rows that has no partial aggregates: a count of distinct values, or a quantile. It spills the
/// values of its one column.
///
///     let median = try WholeAggregate(plan, first, budget)
///     for part in parts { try median.add(part) }
///     let value = try median.finish()
package final class WholeAggregate {
  package struct Plan {
    let text: String
    fileprivate let name: String
    fileprivate let call: PlannedExpression
    /// The caller has to check it in each run.
    let values: PlannedExpression
    /// The share and the interpolation of a quantile.
    fileprivate let options: [PlannedExpression]

    /// Nil for another aggregate.
    /// - Parameter name: of the built-in function that is called.
    init?(_ expression: Expression, _ call: PlainCall, name: String, _ query: QueryExecution) throws {
      let optionCounts = ["count": 0...0, "nunique": 0...0, "med": 0...0, "quantile": 1...2, "percentile": 1...2]
      guard optionCounts[name]?.contains(call.arguments.count - 1) == true,
        let operand = name == "count" ? call.arguments[0].distinctOperand : call.arguments[0],
        case let properties = ExpressionProperties(operand, query.binder), properties.readsColumns,
        properties.isRowwise,
        call.arguments.dropFirst().allSatisfy({ ExpressionProperties($0, query.binder).isFixed })
      else { return nil }
      text = TreePrinter.metacode.text(expression)
      self.name = name
      self.call = PlannedExpression(expression)
      values = PlannedExpression(operand)
      options = call.arguments.dropFirst().map { PlannedExpression($0) }
    }
  }

  private enum Values {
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
    guard plan.name != "count", plan.name != "nunique" else {
      values = .distinct(DistinctRows(keyCount: 1, isNumbered: false, budget))
      return
    }
    let share = try plan.options.first.map { try row.value(of: $0).asDouble() } ?? 0.5
    let method = try plan.options.dropFirst().first.flatMap { try row.value(of: $0).stringValue }
    values = .sorted(
      RowSorter(budget), fraction: plan.name == "percentile" ? share / 100 : share,
      method.flatMap { Interpolation(rawValue: $0.lowercased()) } ?? .linear)
  }

  func add(_ part: QueryExecution) throws {
    let column = try part.keyColumn(plan.values)
    switch values {
    case .distinct(let rows): try rows.add([column])
    case .sorted(let sorter, _, _):
      let present = try Numbers.vector(try Numbers.present(column))
      try sorter.add([present], keys: [SortKey(present)])
    }
  }

  /// The value, as a column of one row.
  /// - Precondition: a part was added.
  func finish() throws -> Vector {
    switch values {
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
