import WeirQueries
import WeirRuntime
import WeirSyntax

extension SeriesSource {
  /// Checks the names of an `update` or `delete`, and returns the context that checks the numbers among its conditions.
  /// - Throws: as `HiddenVariables.check`.
  func guarding(
    _ context: QueryContext, conditions: [Expression], settings: [UpdateStatement.Setting] = []
  ) throws -> QueryContext {
    guard !context.owner.legacy.skipsChangeChecks else { return context }
    func index(_ operand: Expression) -> Int? {
      guard let name = SelectItem(expression: operand).columnName else { return nil }
      // `order.id` is a member of a variable.
      if case .member(let base, _) = operand.kind, let owner = base.seriesName, context.variables[owner.text] != nil {
        return nil
      }
      return columns.firstIndex { $0.name == name.seriesText }
    }
    try HiddenVariables(column: index, isVariable: { context.variables[$0] != nil })
      .check(conditions: conditions, settings: settings)
    var guarded = context
    guarded.flagConditions = NumericCondition.suspects(in: conditions) { part in
      index(part).map { [.integer, .unsigned, .boolean].contains(columns[$0].type.form) } ?? false
    }.map(\.span).filter { $0 != .none }
    return guarded
  }
}
