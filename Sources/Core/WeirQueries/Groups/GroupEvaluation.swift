import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// One run of the items of an `ItemAnalysis`. It gives the values and types that the interpreter gives for each group
/// by itself.
///
///     if case .scalars(let column)? = try GroupEvaluation(groups, analysis).values(of: item) { … }
///
/// An operation takes the first of these ways that fits its operands:
/// 1. An aggregate runs its grouped kernel.
/// 2. A row-wise operation runs once, on the columns of all groups, unless its `ScalarRule` forbids that.
/// 3. A function is called for each group by `GroupCalls`, and an operator by its node.
///
/// All branches are computed for all groups. After an error the expression is interpreted, which reports the error if a
/// group reaches it.
final class GroupEvaluation {
  /// Gives the values of a part that the query computes in its own way, such as a key; nil for the other parts.
  typealias OwnValues = (GroupStep) throws -> Vector?

  let query: QueryExecution
  let analysis: ItemAnalysis
  /// Nil when only merged aggregates are known.
  let groups: QueryGroups?
  private let merged: MergedGroups?
  private let ownValues: OwnValues
  let groupCount: Int
  private(set) lazy var offsets = groups?.offsets ?? Array(0...groupCount)
  private var shared: [ObjectIdentifier: ValuesByGroup] = [:]
  /// The notes of the steps, for a profile.
  private var notes: [String] = []
  /// The step that has started last.
  private var current: GroupStep?

  private static let unsuited = KernelError.unsupported("a step has no value for all groups")

  init(_ groups: QueryGroups, _ analysis: ItemAnalysis, ownValues: @escaping OwnValues = { _ in nil }) {
    query = groups.query
    self.analysis = analysis
    self.groups = groups
    self.ownValues = ownValues
    merged = nil
    groupCount = groups.groupCount
  }

  init(
    _ merged: MergedGroups, _ query: QueryExecution, _ analysis: ItemAnalysis,
    ownValues: @escaping OwnValues = { _ in nil }
  ) {
    self.query = query
    self.analysis = analysis
    self.merged = merged
    self.ownValues = ownValues
    groups = nil
    groupCount = merged.groupCount
  }

  /// The values of an item; nil when `forEachGroup` has to interpret it. The `scalars` of a kernel keep its type, such
  /// as SYMBOL.
  /// - Parameter widens: whether the caller converts scalars of several types as `Vector.assembled` does, and
  ///   takes a vector of one element as a scalar.
  /// - Throws: the first error that binding finds, and the errors of kernels and of a combination.
  func values(of step: GroupStep, widens: Bool = true) throws -> ValuesByGroup? {
    try analysis.deriveItems(query)
    if let known = shared[ObjectIdentifier(step)] { return known }
    var values = try step.role == nil ? nil : column(ofPart: step, isOuter: true).map { ValuesByGroup.scalars($0) }
    // A step that is shared must not have the types of one reader.
    if values == nil { values = try derivedValues(of: step, widens: widens && !step.isShared) }
    if values == nil, step.isShared, groupCount > 0 { values = try interpreted(step) }
    if step.isShared { shared[ObjectIdentifier(step)] = values }
    return values
  }

  /// The column of a key, of a merged aggregate, or of an aggregate with a kernel; nil for another part.
  /// - Parameter isOuter: whether only elementwise operations lie around it.
  func column(ofPart part: GroupStep, isOuter: Bool) throws -> Vector? {
    guard let call = part.role?.aggregate else { return try ownValues(part) }
    if let merged { return merged.aggregates[part.value.key(query.binder)] }
    if isOuter, let column = try ownValues(part) { return column }
    guard let groups, try call.takesKernel(groups) else { return nil }
    if call.isRowCount { return try groups.sizes() }
    guard groups.hasRowsOfSource else { return try call.values(ofSorted: groups) }
    return try groups.kernelValues(call).map(groups.inOrderOfGroups)
  }

  private func derivedValues(of item: GroupStep, widens: Bool) throws -> ValuesByGroup? {
    let step = try analysis.withoutRole(item, query.binder)
    let method = try analysis.method(of: step, query)
    if case .combination(let operation) = method { return try combined(operation, of: step) }
    guard groupCount > 0, groups?.rowCount != 0 else { return nil }
    if !step.hasKnownPart { _ = try step.value.bound(query) }
    var reason = "it calls the function of a variable"
    if case .interpreted(let obstacle) = method {
      reason = obstacle.text
    } else if !Shortcut.groupedEvaluation.isOn, !step.parts.contains(where: alignsVectors) {
      reason = "the shortcut groupedEvaluation is off"
    } else if try step.value.properties(query).isRepeatable(query) {
      notes = []
      do {
        if let values = try query.frame.tolerating({ try innerValues(step, widens: widens) }) {
          let result = try widens && values.isSingles ? ValuesByGroup(elementsOf: values.vector) ?? values : values
          for note in notes { query.noteGroups(note) }
          return result
        }
      } catch  where error.isOutOfMemory {
        // The interpreter holds the values of one group only.
      }
      reason = SplitObstacle((current ?? step).value.expression, "cannot be computed for all groups").text
    }
    if let values = try inlinedValues(step, widens: widens, reason: &reason) { return values }
    query.noteGroups(Self.note(step.value, because: reason))
    return nil
  }

  private func alignsVectors(_ part: GroupStep) -> Bool { part.role?.aggregate?.alignsVectors(query.frame) == true }

  private static func note(_ value: PlannedExpression, because reason: String) -> String {
    "group by group: \(PlannedExpression.text([value])), because \(reason)"
  }

  private func note(_ text: @autoclosure () -> String) { if query.session.profile != nil { notes.append(text()) } }

  // MARK: Combinations

  private func combined(_ operation: GroupOperation, of step: GroupStep) throws -> ValuesByGroup {
    let operands = try operation.operands.map(operand)
    let hasRows = operands.contains(where: \.isRows)
    guard operands.allSatisfy(\.isColumnOrScalar), try !callsVariable(operation) else {
      query.noteGroups(Self.note(step.value, because: "its type differs between groups"))
      return try eachGroup(operation, operands, limitsSize: false)
    }
    let count = hasRows ? offsets[groupCount] : groupCount
    let all: Cell
    do { all = try evaluate(operation, operands) } catch {
      // A function may take a parameter only as a scalar, as `yearBegin` takes its month.
      guard ScriptError(error, at: .none).kind == .type, groupCount > 0 || takesNulls(operation, like: operands),
        let values = try query.frame.tolerating({ try eachGroup(operation, operands, limitsSize: false) })
      else { throw error }
      query.noteGroups(Self.note(step.value, because: "it takes no columns"))
      return values
    }
    switch try ItemValue.content(all, step.value.span) {
    case .scalar(let single): return .scalars(try single.repeatedRuns([0, groupCount]))
    case .vector(let column):
      guard column.count == count else {
        let text = "the column has \(column.count) values for \(count) \(hasRows ? "rows" : "groups")"
        throw ScriptError(.shape, text, at: step.value.span)
      }
      return hasRows ? .rows(column) : .scalars(column)
    }
  }

  /// Whether an operation accepts scalars of these types. A null may still be an invalid value for it.
  private func takesNulls(_ operation: GroupOperation, like operands: [ValuesByGroup]) -> Bool {
    let cells = ArgumentSlab(count: operands.count)
    defer { withExtendedLifetime(cells) {} }
    for (index, operand) in operands.enumerated() { cells[index] = .null(operand.type.type, scale: operand.type.scale) }
    do { _ = try query.frame.evaluate(operation.node, over: cells.cells) } catch {
      return ScriptError(error, at: .none).kind != .type
    }
    return true
  }

  private func callsVariable(_ operation: GroupOperation) throws -> Bool {
    try query.hasVariable(among: operation.check.properties.callees) { $0.function != nil }
  }

  /// The values of an operand of a combination. They are a column if they have one type.
  private func operand(_ step: GroupStep) throws -> ValuesByGroup {
    guard let values = try values(of: step, widens: false) ?? (groupCount > 0 ? interpreted(step) : nil) else {
      return try valuesOfNoGroups(step)
    }
    switch values {
    case .singles(let column): return .scalars(column)
    case .cells(let cells): return try ValuesByGroup(joining: cells, offsets: isContext ? offsets : nil)
    default: return values
    }
  }

  var isContext: Bool { query.plan.grouping?.kind == .context }

  /// Evaluates an operation once, with a column or a scalar for each operand.
  /// - Parameter choices: the operands that stand for their own index.
  private func evaluate(_ operation: GroupOperation, _ operands: [ValuesByGroup], choices: [Int] = []) throws -> Cell {
    let hasRows = choices.isEmpty && operands.contains(where: \.isRows)
    let cells = ArgumentSlab(count: operands.count)
    defer { withExtendedLifetime(cells) {} }
    for (index, operand) in operands.enumerated() {
      if choices.contains(index) {
        cells[index] = .int(index)
      } else if operand.isSame {
        cells[index] = operand.vector.cell(at: 0)
      } else {
        cells[index] = .vector(try hasRows && !operand.isRows ? operand.vector.repeatedRuns(offsets) : operand.vector)
      }
    }
    return try query.frame.evaluate(
      operation.node, over: cells.cells, rowCount: hasRows ? offsets[groupCount] : groupCount)
  }

  /// Evaluates the node of an operation for each group.
  private func eachGroup(
    _ operation: GroupOperation, _ operands: [ValuesByGroup], limitsSize: Bool
  ) throws -> ValuesByGroup {
    guard groupCount > 0 else { return .scalars(try GuessedColumn.make()) }
    let cells = ArgumentSlab(count: operands.count)
    let (values, offsets) = (AnyVector(capacity: groupCount), offsets)
    for group in 0..<groupCount {
      try query.session.checkCancellation()
      let rows = offsets[group]..<offsets[group + 1]
      for (index, operand) in operands.enumerated() { cells[index] = operand.cell(of: group, rows: rows) }
      let value = try query.frame.evaluate(operation.node, over: cells.cells)
      if limitsSize { try GroupCalls.keep(value, of: rows, in: values) } else { values.push(value) }
    }
    return try ValuesByGroup(values) { offsets[$0 + 1] - offsets[$0] }
  }

  // MARK: Steps

  /// The values of a step with the types that the interpreter gives.
  /// - Throws: also when the step has to be interpreted.
  @inline(never)
  private func innerValues(_ step: GroupStep, widens: Bool = false) throws -> ValuesByGroup {
    try NestingLimit.checkStack()
    current = step
    // At the top of an item, `toArray` gives other values than here.
    let isShared = step.isShared && step.role?.aggregate?.makesLists != true
    var values = try (isShared ? shared[ObjectIdentifier(step)] : nil) ?? computed(step, widens: widens)
    if isShared { shared[ObjectIdentifier(step)] = values }
    if case .scalars(let column)? = values { values = try ValuesByGroup(elementsOf: column) }
    guard let values else { throw Self.unsuited }
    return values
  }

  private func computed(_ step: GroupStep, widens: Bool) throws -> ValuesByGroup? {
    if step.role != nil {
      return try column(ofPart: step, isOuter: false).map { .scalars($0) }
        ?? innerValues(analysis.withoutRole(step, query.binder))
    }
    switch try analysis.method(of: step, query) {
    case .rows(let check):
      guard let groups, check.passes(query.frame) else { return nil }
      return try groups.column(of: step.value).map { .rows($0) }
    case .constant:
      let bound = try step.value.bound(query)
      for subquery in bound.subqueries where try subquery.namesOuterTable || !subquery.outerColumns(query.frame).isEmpty
      {
        return nil
      }
      let value = try query.frame.evaluate(bound.node, over: query.rows.cells)
      // A subquery of several rows has its meaning only in its place, as after `in`.
      return value.isScalar || bound.subqueries.isEmpty ? ValuesByGroup(same: value) : nil
    case .operation(let operation):
      if let values = try kernelValuesOfSource(step, operation) { return values }
      if let values = try listValues(operation, values: { try innerValues($0) }) { return values }
      let operands = try operation.operands.map { try innerValues($0) }
      current = step
      return try values(step, operation, operands, widens: widens)
    case .combination, .interpreted: return nil
    }
  }

  private func values(
    _ step: GroupStep, _ operation: GroupOperation, _ operands: [ValuesByGroup], widens: Bool
  ) throws -> ValuesByGroup {
    let hasRows = operands.contains(where: \.isRows)
    let isRowwise = operation.check.passes(query.frame) || operation.takesRows && !hasRows
    // Operands of different types may have no common column, as in `iif(c, "a", 1)`.
    if isRowwise, let values = try query.frame.tolerating({ try rowwise(operation, operands, widens) }) ?? nil {
      return values
    }
    guard let calls = try GroupCalls(operation, query) else {
      let reason = isRowwise ? "its type differs between groups" : "it is no call of a function"
      note(Self.note(step.value, because: reason))
      return try eachGroup(operation, operands, limitsSize: true)
    }
    if let groups, calls.hasKernel, operands.allSatisfy(\.isRows),
      let column = try calls.kernelValues(operands.map(\.vector), try groups.groupingOfArranged()),
      let values = try ValuesByGroup(elementsOf: column)
    {
      return values
    }
    let values = try calls.values(operands, offsets: offsets)
    if calls.hasCalledEachGroup { note("a call for each group: \(PlannedExpression.text([step.value]))") }
    return values
  }

  /// The values of an aggregate whose kernel can read the rows in the order of the source.
  private func kernelValuesOfSource(_ step: GroupStep, _ operation: GroupOperation) throws -> ValuesByGroup? {
    guard let groups, groups.hasRowsOfSource, operation.call?.function.isAggregate == true,
      let calls = try GroupCalls(operation, query), calls.hasKernel
    else { return nil }
    for operand in operation.operands {
      guard operand.role == nil, case .rows(let check) = try analysis.method(of: operand, query),
        check.passes(query.frame)
      else { return nil }
    }
    let columns = try operation.operands.compactMap { try query.value(of: $0.value).vector }
    guard columns.count(where: { $0.count == groups.rowCount }) == operation.operands.count else { return nil }
    return try calls.kernelValues(columns, groups.grouping).flatMap {
      try ValuesByGroup(elementsOf: groups.inOrderOfGroups($0))
    }
  }

  /// The result of one evaluation for all groups; nil when it may differ from the results of single groups.
  private func rowwise(
    _ operation: GroupOperation, _ operands: [ValuesByGroup], _ widens: Bool
  ) throws -> ValuesByGroup? {
    let hasRows = operands.contains(where: \.isRows)
    let hasSingles = operands.contains(where: \.isSingles)
    guard operands.allSatisfy({ $0.isColumnOrScalar || $0.isSingles && !hasRows }),
      let column = try evaluate(operation, operands).vector, column.hasScalarType,
      column.count == (hasRows ? offsets[groupCount] : groupCount)
    else { return nil }
    if let rule = operation.scalarRule {
      // A vector of one element is computed as rows are.
      let forms = hasSingles ? operands.map { $0.isSingles ? .rows($0.vector) : $0 } : operands
      let holds = try rule.holds(for: column, forms, widens: widens) { choices in
        let chosen = try evaluate(operation, operands, choices: choices)
        return try chosen.vector ?? (chosen.isScalar ? Vector.repeating(chosen, count: 1) : nil)
      }
      guard holds else { return nil }
    }
    if hasRows { return .rows(column) }
    guard hasSingles || operation.takesRows else { return try ValuesByGroup(elementsOf: column) }
    // `rowSum` adds many rows of eight or more values in pieces, which may round otherwise than a single row.
    return operation.call?.arguments.count ?? 0 < 8 ? .singles(column) : nil
  }
}

extension QueryExecution {
  /// Adds to the profile how a value of the groups is computed.
  func noteGroups(_ text: @autoclosure () -> String) {
    guard session.profile != nil, case let note = text(), !groupNotes.contains(note) else { return }
    groupNotes.append(note)
  }
}
