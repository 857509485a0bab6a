import WeirRuntime
import WeirSyntax
import WeirTables

/// A call that needs the rows of a group, and what its function has to run over all groups at once.
package struct AggregateCall {
  let call: PlannedExpression
  /// `count(*)`
  let isRowCount: Bool
  /// A function with a grouped kernel, and its arguments, which can be computed for all rows at once; nil when there is
  /// none.
  fileprivate let kernel: (function: BuiltinFunction, arguments: [PlannedExpression])?
  /// `count(distinct x)`: the argument of the kernel is `x`.
  fileprivate var countsDistinct = false
  /// Tell whether the arguments can be computed for all rows at once in a run.
  private var checks: [RowCheck] = []
  /// Of `filter (where …)`: the rows that count.
  fileprivate let condition: PlannedExpression?
  /// Whether `group by` makes a list of the values of each group, as for `toArray`.
  let makesLists: Bool
  /// A variable with the name of the function. It hides the function while it holds another one.
  private let variable: Node?

  init(_ expression: Expression, _ binder: QueryBinder) {
    call = PlannedExpression(expression)
    isRowCount = PlainCall.isRowCount(expression)
    let (function, filter) = expression.withoutFilter
    condition = filter.map { PlannedExpression($0) }
    let name = PlainCall(function)?.name
    makesLists = (name.flatMap(binder.lowerer.function) as? BuiltinFunction)?.declaration.groupList != nil
    variable = name.flatMap { binder.lowerer.variable($0, binder.scope, at: expression.span) }
    if let plain = PlainCall(function), plain.name == "count", plain.arguments.count == 1, filter == nil,
      let values = plain.arguments[0].distinctOperand,
      let count = binder.lowerer.function(named: plain.name) as? BuiltinFunction,
      // An argument that cannot be bound is reported when the query computes it.
      let check = try? RowCheck(values, binder), check.properties.isRowwise, check.properties.readsColumns,
      check.isOfAllGroups, !check.properties.hasOpenType
    {
      checks = [check]
      kernel = (count, [PlannedExpression(values)])
      countsDistinct = true
      return
    }
    guard !isRowCount, let plain = PlainCall(function), filter.map(binder.isElementwise) ?? true,
      let function = binder.lowerer.function(named: plain.name) as? BuiltinFunction,
      function.declaration.grouped != nil, plain.name == "count" || !plain.arguments.contains(where: \.isStar),
      // An argument that cannot be bound is reported when the query computes it.
      let checks = try? plain.arguments.map({ try RowCheck($0, binder) }), checks.allSatisfy(\.isOfAllGroups),
      checks.contains(where: \.properties.readsColumns)
    else {
      kernel = nil
      return
    }
    kernel = (function, plain.arguments.map { PlannedExpression($0) })
    self.checks = checks
  }

  /// Whether a variable of this run holds the function that is called.
  func isHidden(_ frame: Frame) throws -> Bool {
    try variable.flatMap { variable in try frame.tolerating { try variable.eval(frame).function != nil } } == true
  }

  /// Whether an argument has a vector that is matched with the rows of all groups by position. No group can be
  /// computed by itself then.
  func alignsVectors(_ frame: Frame) -> Bool {
    // The query reports a variable without a value when it computes the call.
    checks.contains { (try? $0.vectors(frame))?.isEmpty == false }
  }

  /// Whether the execution mode lets the call run for all groups at once.
  func takesKernel(_ groups: QueryGroups) throws -> Bool {
    guard let declaration = kernel?.function.declaration else { return Shortcut.groupedEvaluation.isOn }
    return try declaration.takesKernel(for: try arguments(groups) ?? []) || alignsVectors(groups.query.frame)
  }

  /// The arguments of the kernel for all rows; nil when the call has to be evaluated group by group.
  fileprivate func arguments(_ groups: QueryGroups) throws -> [Vector]? {
    guard let kernel, try !isHidden(groups.query.frame),
      try checks.allSatisfy({ try $0.fits(rowCount: groups.grouping.rowCount, groups.query.frame) })
    else { return nil }
    return try groups.arguments(of: kernel.arguments)
  }

  /// One value for each group, in the order in which the groups come, over its sorted rows.
  /// - Returns: nil when the call has to be evaluated group by group.
  func values(ofSorted groups: QueryGroups) throws -> Vector? {
    guard condition == nil, !countsDistinct, let kernel, let windowed = kernel.function.declaration.windowed,
      let arguments = try arguments(groups)
    else { return nil }
    let offsets = groups.offsets
    let ranges = RowRanges(
      starts: offsets.dropLast(), ends: Array(offsets.dropFirst()), threads: groups.query.session.host.threads)
    do { return try windowed(try arguments.map { try groups.inGroupOrder($0) }, ranges) } catch {
      throw ScriptError(error, at: call.span)
    }
  }
}

extension QueryGroups {
  /// One value per group, in the order of the groups' numbers; nil when the call has to be evaluated group by group.
  func kernelValues(_ call: AggregateCall) throws -> Vector? {
    if call.isRowCount { return try rowCounts() }
    guard let kernel = call.kernel, let grouped = kernel.function.declaration.grouped,
      let arguments = try call.arguments(self)
    else { return nil }
    let condition = try call.condition.map { try query.value(of: $0) }
    do {
      if call.countsDistinct {
        return arguments[0].storage.isNested
          ? nil : try Aggregate.distinctCount(ignoreNull: true).byGroup(arguments, grouping)
      }
      if let condition, case .positions(let rows) = try SelectionVector(condition, count: grouping.rowCount) {
        return try grouped(try arguments.map { try $0.gather(rows) }, try grouping.keeping(rows))
      }
      return try grouped(arguments, grouping)
    } catch { throw ScriptError(error, at: call.call.span) }
  }

  /// The values for all rows, in the order of the source; nil when one of the expressions has no value for each row.
  fileprivate func arguments(of expressions: [PlannedExpression]) throws -> [Vector]? {
    var vectors: [Vector] = []
    for expression in expressions {
      guard let vector = try query.value(of: expression).vector, vector.count == grouping.rowCount else { return nil }
      vectors.append(vector)
    }
    return vectors
  }
}
