import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The aggregates of the parts of the rows, until they are merged.
package final class PartialAggregates {
  private let plan: MergePlan
  private var keys: [ColumnBuilder]
  /// For each aggregate of the plan a column for each that its parts compute.
  private var values: [[ColumnBuilder]]
  private(set) var rowCount = 0
  /// The number of the part's first row among all rows, which tells the part of a vector that belongs to it.
  private let firstRow: Int

  package init(_ plan: MergePlan, firstRow: Int = 0, threads: (any Threads)? = nil) {
    self.plan = plan
    self.firstRow = firstRow
    keys = plan.keys.map { _ in ColumnBuilder(capacity: 0, threads: threads) }
    values = plan.aggregations.map { (0..<$0.width).map { _ in ColumnBuilder(capacity: 0) } }
  }

  /// The groups of one part.
  /// - Parameter query: the rows that the conditions have left of it.
  /// - Returns: false when the types of the columns have no merging.
  package func add(_ query: QueryExecution) throws -> Bool {
    guard query.rows.rowCount > 0 else { return true }
    if query.rows.areMany {
      // An aggregate that picks a row may need only some blocks of its column.
      let arguments = plan.aggregations.filter { $0.form?.pick == nil }.flatMap(\.arguments)
      try query.rows.prepare(try (plan.keys + arguments).flatMap { try $0.bound(query).ownColumns })
    }
    let columns = try plan.keys.map { try query.keyColumn($0) }
    let threads = query.session.host.threads
    let grouping = columns.isEmpty ? nil : try RowGrouping.make(keys: columns, threads: threads)
    let count = grouping?.groupCount ?? 1
    for (index, column) in columns.enumerated() {
      try keys[index].add(.vector(try column.gather(grouping?.firstRows ?? [], threads)), count: count)
    }
    let hasVectors = try plan.isOfParts && plan.argumentChecks.contains { try !$0.vectors(query.frame).isEmpty }
    if let grouping, !hasVectors { try prepareSums(grouping, query) }
    for (index, aggregation) in plan.aggregations.enumerated() {
      var found: [Vector]?
      if let form = aggregation.form, aggregation.condition == nil, !hasVectors {
        found =
          try pickedValues(of: aggregation, form, grouping, query).map { [$0] }
          ?? (grouping == nil ? values(of: aggregation, form, query) : nil)
      }
      if found == nil, grouping != nil || plan.isOfParts { found = try values(of: aggregation, by: grouping, query) }
      guard let parts = found else { return false }
      for (place, part) in parts.enumerated() { try values[index][place].add(.vector(part), count: count) }
    }
    rowCount += count
    query.session.profile?.add(rows: count)
    return true
  }

  /// Pieces of rows that are one group: for each part of each aggregate, in their order, a value of each piece.
  package func add(_ values: [[Vector]]) throws {
    var next = 0
    for index in self.values.indices {
      for place in self.values[index].indices {
        for value in values[next] { try self.values[index][place].add(.vector(value), count: 1) }
        next += 1
      }
    }
    rowCount += values[0].count
  }

  /// Nil when there were no rows, or the types of the columns have no merging.
  func merged(_ frame: Frame) throws -> MergedGroups? {
    try rowCount > 0 ? plan.merged(columns(), rowCount: rowCount, frame) : nil
  }

  /// The keys, and then the values of each aggregate.
  package func columns() throws -> [Vector] { try (keys + values.joined()).map { try $0.finish() } }

  // MARK: One part

  /// Makes the sums that several aggregates will ask for in one pass.
  private func prepareSums(_ grouping: RowGrouping, _ query: QueryExecution) throws {
    let summed = try plan.aggregations.filter { $0.form?.readsSums == true && $0.condition == nil }.compactMap {
      try columns($0, query)?.first
    }
    do { try grouping.prepareSums(summed) } catch { throw ScriptError(error, at: query.statement.span) }
  }

  /// The first, last, least or greatest value of a stored column in each group, from the blocks that have them.
  /// - Returns: nil when the whole column has to be read.
  private func pickedValues(
    of aggregation: MergePlan.Aggregation, _ form: MergeForm, _ grouping: RowGrouping?, _ query: QueryExecution
  ) throws -> Vector? {
    guard let pick = form.pick, let aggregate = form.state.aggregate,
      let index = (try aggregation.arguments[0].bound(query).node as? ColumnNode)?.index,
      let stored = query.source.columns[index].stored, !stored.rows.shape.columns[stored.index].storage.isNested,
      stored.rows.hasBlocks
    else { return nil }
    let rowCount = query.rows.rowCount
    let values: Vector
    switch pick {
    case .first, .last:
      let rows = pick == .first ? grouping?.firstRows ?? [0] : grouping?.lastRows ?? [rowCount - 1]
      values = try query.rows.arranged(rows).column(index)
      if grouping != nil { return values }
    case .least, .greatest:
      guard grouping?.groupCount ?? 1 == 1, rowCount == query.source.rowCount,
        let candidates = try stored.rows.extremeCandidates(stored.index, isLargest: pick == .greatest)
      else { return nil }
      values = candidates
      if grouping != nil { return try aggregate.byGroup([values], try RowGrouping.single(rowCount: values.count)) }
    }
    return try Vector.repeating(try aggregate.whole([values], query.session.host.threads), count: 1)
  }

  /// The value over all rows. An aggregate that is its own partial aggregate is evaluated directly: one pass over long
  /// columns.
  private func values(
    of aggregation: MergePlan.Aggregation, _ form: MergeForm, _ query: QueryExecution
  ) throws -> [Vector]? {
    if aggregation.arguments.isEmpty {
      return [try Vector.repeating(.int(Int32(clamping: query.rows.rowCount)), count: 1)]
    }
    if form.state.aggregate != nil {
      let value = try query.value(of: aggregation.call)
      return value.isScalar ? [try Vector.repeating(value, count: 1)] : nil
    }
    guard let columns = try columns(aggregation, query), !columns.contains(where: \.storage.isNested) else {
      return nil
    }
    return try placed(aggregation) { try form.state.whole(columns, query.session.host.threads) }
  }

  /// One value per group. Only a plan `isOfParts` takes types without a kernel for groups.
  private func values(
    of aggregation: MergePlan.Aggregation, by grouping: RowGrouping?, _ query: QueryExecution
  ) throws -> [Vector]? {
    guard var columns = try columns(aggregation, query) else { return nil }
    var groups = try grouping ?? RowGrouping.single(rowCount: query.rows.rowCount)
    return try placed(aggregation) {
      if let condition = try aggregation.condition.map({ try value(of: $0, query) }),
        case .positions(let rows) = try SelectionVector(condition, count: groups.rowCount)
      {
        columns = try columns.map { try $0.gather(rows) }
        groups = try groups.keeping(rows)
      }
      let values: [Vector]
      switch aggregation.method {
      case .formula(let formula):
        guard !columns.contains(where: \.storage.isNested) else { return nil }
        try requireValid(aggregation, columns, query)
        values = try formula.partials(columns, groups, query.frame)
      case .form(let form):
        let state = try form.state.byGroup(columns, groups) {
          try plan.isOfParts ? $0.groupByGroup(columns, groups) : nil
        }
        guard let state else { return nil }
        values = state
      }
      return try aggregation.condition == nil ? values : values + [QueryGroups(query, groups).rowCounts()]
    }
  }

  /// A formula may take types that its function rejects.
  private func requireValid(_ aggregation: MergePlan.Aggregation, _ columns: [Vector], _ query: QueryExecution) throws {
    guard query.rows.rowCount == 1, let call = WrittenCall(aggregation.call.expression.withoutFilter.call) else {
      return
    }
    let values = columns.map { Argument(value: Expression(.embedded(EmbeddedValue(.vector($0))))) }
    let own = Expression(.call(call.callee, values + call.arguments.dropFirst(columns.count)))
    _ = try query.evaluate(try query.binder.bind(own))
  }

  private func columns(_ aggregation: MergePlan.Aggregation, _ query: QueryExecution) throws -> [Vector]? {
    var columns: [Vector] = []
    for argument in aggregation.arguments {
      // In memory, means and spreads of other types than numbers are computed from all rows, to keep their last digits.
      guard let vector = try value(of: argument, query).vector, vector.count == query.rows.rowCount,
        aggregation.width == 1 || (plan.isOfParts ? !vector.storage.isNested : vector.rowType.isNumeric)
      else { return nil }
      columns.append(vector)
    }
    return columns
  }

  /// The value of an argument for the rows of the part, with the matching elements of each vector in it.
  private func value(of argument: PlannedExpression, _ query: QueryExecution) throws -> Cell {
    let vectors = try plan.isOfParts ? argument.check(query).vectors(query.frame) : []
    guard !vectors.isEmpty else { return try query.value(of: argument) }
    let rows = firstRow..<firstRow + query.rows.rowCount
    let sliced = try TreeRewriter { part in
      let own = vectors.first { $0.operand.span == part.span && query.binder.areSame($0.operand, part) }
      guard let own else { return nil }
      guard rows.upperBound <= own.values.count else { throw own.operand.lengthError(own.values) }
      return Expression(
        .embedded(EmbeddedValue(.vector(own.values.slice(rows.lowerBound, rows.count)))), span: part.span)
    }.rewrite(argument.expression)
    return try query.evaluate(try query.binder.bind(sliced))
  }

  private func placed<Value: ~Copyable>(
    _ aggregation: MergePlan.Aggregation, _ body: () throws -> Value
  ) throws -> Value {
    do { return try body() } catch { throw ScriptError(error, at: aggregation.call.span) }
  }
}

extension MergePlan {
  /// - Throws: `.shape` unless each vector among the arguments has a value for each row.
  func requireVectors(ofLength rowCount: Int, _ frame: Frame) throws {
    for check in argumentChecks {
      for (operand, values) in try check.vectors(frame) where values.count != rowCount {
        throw operand.lengthError(values)
      }
    }
  }
}

extension Expression {
  fileprivate func lengthError(_ values: Vector) -> ScriptError {
    ScriptError(.shape, "this vector has \(values.count) values, and the query has another number of rows", at: span)
  }
}
