import WeirRuntime
import WeirSyntax
import WeirTables

// The plain way: the interpreter evaluates an expression for one group after another.
extension GroupEvaluation {
  /// Hands on the value of a step for each group.
  /// - Parameter values: the result of `values(of:)`; without it the step is interpreted.
  func forEachGroup(
    _ step: GroupStep, _ values: ValuesByGroup?, _ body: (Int, borrowing Cell) throws -> Void
  ) throws {
    guard let values else { return try interpret(step, body) }
    let offsets = offsets
    for group in 0..<groupCount {
      try query.session.checkCancellation()
      do { try body(group, values.cell(of: group, rows: offsets[group]..<offsets[group + 1])) } catch {
        throw ScriptError(error, at: step.value.span)
      }
    }
  }

  /// One value for each group, from scalars of any types.
  /// - Parameter single: gives the scalar of a group.
  func column(
    of step: GroupStep, _ values: ValuesByGroup?, single: (Int, borrowing Cell) throws -> Cell
  ) throws -> Vector {
    if case .scalars(let column)? = values { return column }
    guard groupCount > 0 else { return try valuesOfNoGroups(step).column(groupCount: 0) }
    if let values, values.isSame, values.isColumnOrScalar { return try values.column(groupCount: groupCount) }
    let scalars = AnyVector(capacity: groupCount)
    try forEachGroup(step, values) { scalars.push(try single($0, $1)) }
    return try Vector.assembled(scalars: scalars)
  }

  /// - Precondition: there is a group.
  func interpreted(_ step: GroupStep) throws -> ValuesByGroup {
    let (cells, offsets) = (AnyVector(capacity: groupCount), offsets)
    try interpret(step) { cells.push($1.copy()) }
    return try ValuesByGroup(cells) { offsets[$0 + 1] - offsets[$0] }
  }

  /// An empty column of the type that a step has for groups; the value itself for a variable.
  func valuesOfNoGroups(_ step: GroupStep) throws -> ValuesByGroup {
    if step.parts.isEmpty, case .name = step.rest.kind, query.binder.column(step.rest) == nil {
      return ValuesByGroup(same: try query.value(of: step.value))
    }
    guard step.hasKnownPart else { return .scalars(try query.columnOfNoGroups(step.value)) }
    let nulls = try analysis.replacingParts(in: step.rest) { part in
      guard part.role?.aggregate == nil, let column = try column(ofPart: part, isOuter: false) else {
        return part.value.expression
      }
      return Expression(.embedded(EmbeddedValue(try column.nulls(1).cell(at: 0))))
    }
    return .scalars(try query.columnOfNoGroups(PlannedExpression(nulls)))
  }

  private func interpret(_ step: GroupStep, _ body: (Int, borrowing Cell) throws -> Void) throws {
    let width = query.plan.columns.names.count
    // The rows give the aggregates, so that a branch computes only its own.
    var known: [(index: Int, column: Vector)] = []
    let bound: BoundExpression
    if groups != nil, !step.hasKnownPart {
      bound = try step.value.bound(query)
    } else {
      let rest = try analysis.replacingParts(in: step.rest) { part in
        guard groups == nil || part.role?.aggregate == nil, let index = analysis.index(ofPart: part.rest),
          let column = try column(ofPart: part, isOuter: false)
        else { return part.value.expression }
        known.append((width + index, column))
        return nil
      }
      bound = try analysis.binder(withPartsAfter: query.binder).bind(rest)
    }
    let slices: RowSlices
    do {
      let read = try groups.map { groups in try bound.columns.filter { $0 < width }.map { ($0, try groups.column($0)) }
      }
      slices = RowSlices(columnCount: max(width + analysis.parts.count, query.rows.columns.count), read ?? [])
    } catch { throw ScriptError(error, at: bound.node.span) }
    if groups != nil { try query.session.attempt?.noteRun(of: query) }
    let checksLength = query.session.isPortable && isContext && step.value.properties(query).scriptUse == .functions
    let offsets = offsets
    for group in 0..<groupCount {
      try query.session.checkCancellation()
      slices.show(offsets[group]..<offsets[group + 1])
      for (index, column) in known { slices.cells[index] = column.cell(at: group) }
      let value = try query.frame.evaluate(bound.node, over: slices.cells)
      do {
        if checksLength, value.vector?.count == 1, offsets[group + 1] - offsets[group] > 1 {
          throw ScriptError.serverRefusal(
            "S02027", "a function returns a scalar, or a value for each row of its group")
        }
        try body(group, value)
      } catch { throw ScriptError(error, at: bound.node.span) }
    }
  }
}
