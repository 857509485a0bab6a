import WeirRuntime
import WeirSyntax
import WeirTables

extension GroupEvaluation {
  /// The values of a step that calls script functions; nil when it has to be interpreted.
  /// - Parameter reason: becomes the reason why a function is not inlined.
  func inlinedValues(_ step: GroupStep, widens: Bool, reason: inout String) throws -> ValuesByGroup? {
    guard let groups, !step.hasKnownPart else { return nil }
    let bound = try step.value.bound(query)
    guard InlinedCalls.pay(count: groupCount, rows: groups.rowCount, query.session) else {
      reason = try InlinedCalls.note(skipping: bound.node, query.frame) ?? reason
      return nil
    }
    var inputs = [InlinedCalls.Input?](repeating: nil, count: query.plan.columns.names.count)
    guard bound.columns.allSatisfy(inputs.indices.contains) else { return nil }
    do {
      for index in bound.columns { inputs[index] = .lists(try groups.column(index)) }
    } catch { throw ScriptError(error, at: bound.node.span) }
    let calls = InlinedCalls(inputs, ranges: InlinedCalls.ranges(at: offsets))
    let (results, note) = try calls.results(of: bound.node, query.frame)
    guard let results else {
      reason = note ?? reason
      return nil
    }
    if let note { query.noteGroups(note) }
    if let column = try results.scalars(widens: widens) { return .scalars(column) }
    if let column = try results.rows(at: offsets) { return .rows(column) }
    let cells = AnyVector(capacity: groupCount)
    try results.visit { cells.push($1) }
    return .cells(cells)
  }
}
