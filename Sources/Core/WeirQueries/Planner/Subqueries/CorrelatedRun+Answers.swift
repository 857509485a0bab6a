import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// The answers of a correlated subquery, one for each outer row. Each has a way for all matches of a batch at once, and
// otherwise takes the result of each group.
extension CorrelatedRun {
  // MARK: Exists

  /// A semi join: whether the subquery has rows.
  func exists() throws -> Vector {
    let answers = try Vector.repeating(.bool(false), count: groups.groupCount)
    let flags = answers.pointer(Int8.self)
    try forEachBatch { batch in
      guard let matches = batch.matches, try isProjection(matches) else {
        return try forEachResult(in: batch) { flags[$0] = ExistsNode.hasRows($1) ? 1 : 0 }
      }
      for owner in matches.owners { flags[batch.groups.lowerBound + owner] = 1 }
    }
    return try spread(answers)
  }

  /// Whether each match gives a row of the result, unless `distinct` drops it.
  private func isProjection(_ matches: Decorrelation.Matches) throws -> Bool {
    guard matches.isFiltered, matches.query.shape.plan.grouping == nil else { return false }
    return try outer.withoutRow(frame) { try ResultColumns.of(matches.query.shape) != nil } ?? false
  }

  /// The value of the only item for each match; nil for a subquery of another form.
  private func projected(_ matches: Decorrelation.Matches) throws -> (values: Vector, owners: [Int])? {
    guard try isProjection(matches), let columns = try ResultColumns.of(matches.query.shape)?.columns,
      columns.count == 1, let value = columns[0].value
    else { return nil }
    let (rows, owners) = try matches.rows(in: .none)
    let all = RowSet(rows, firstColumn: 0, label: "", groups.threads)
    guard let values = try outer.withoutRow(frame, { try all.vector(value, frame) }), !values.storage.isNested else {
      return nil
    }
    return (values, owners)
  }

  // MARK: Values

  /// The one value of the subquery; null where it has no row.
  func values() throws -> Vector {
    // Only a run shows that a subquery is correlated, and so has one value for each row.
    subquery.read(isValue: true)
    guard groups.groupCount > 0 else { return try noValues() }
    let values = try valuesOfGroups()
    // A value of a SYMBOL column is a STRING.
    return try spread(values.type == .symbol ? values.cast(to: .string) : values)
  }

  /// An aggregate whose join does not fit into memory is computed for all its keys, once in a run.
  private func valuesOfGroups() throws -> Vector {
    func grouped() throws -> Vector? {
      let answers = try subquery.grouped ?? GroupedSubquery.of(subquery.query, outer, frame)
      subquery.grouped = answers
      return try answers?.values(for: self)
    }
    // The join may fit where the groups do not, because it reads only the rows of the outer keys.
    let isGroupedFirst = subquery.grouped != nil || PartBudget.isSet(in: frame.session)
    do {
      if let values = try isGroupedFirst ? grouped() : joinedValues() { return values }
    } catch  where error.isOutOfMemory {
      guard let values = try isGroupedFirst ? joinedValues() : grouped() else { throw error }
      return values
    }
    return try joinedValues()
  }

  private func joinedValues() throws -> Vector {
    let cells = AnyVector(capacity: 0)
    var whole: Vector?
    try forEachBatch { batch in
      guard let matches = batch.matches, let values = try aggregated(matches, batch) ?? single(matches, batch) else {
        return try forEachResult(in: batch) { cells.push(try onlyValue($1)) }
      }
      if batch.groups.count == groups.groupCount {
        whole = values
      } else {
        for index in 0..<values.count { cells.push(values.cell(at: index)) }
      }
    }
    return try whole ?? Vector.assembled(scalars: cells)
  }

  private func onlyValue(_ result: borrowing Cell) throws -> Cell {
    let value = Subquery.value(result, as: .list)
    guard let vector = value.vector else { return value }
    guard vector.count <= 1 else {
      throw ScriptError(
        .shape, "a subquery must give one value for each row, and this one gives \(vector.count) for a row", at: span)
    }
    guard vector.isEmpty else { return vector.cell(at: 0) }
    return vector.storage.isNested ? .void : try vector.gather([-1]).cell(at: 0)
  }

  /// No values, of the type that there would be; ANY where a row of nulls does not show it.
  private func noValues() throws -> Vector {
    let empty = try frame.tolerating {
      let value = Subquery.value(try resultForNulls(), as: .list)
      return try Vector.empty(value.vector?.rowType ?? value.elementType, scale: value.vector?.scale ?? value.scale)
    }
    return try empty ?? Vector.empty(.any)
  }

  /// The item of each group's only match; nil when a group has several, or for a subquery of another form.
  private func single(_ matches: Decorrelation.Matches, _ batch: Batch) throws -> Vector? {
    guard let (values, owners) = try projected(matches) else { return nil }
    var rows = [Int](repeating: -1, count: batch.groups.count)
    for (row, owner) in owners.enumerated() {
      guard rows[owner] < 0 else { return nil }
      rows[owner] = row
    }
    return try values.gather(rows)
  }

  /// The aggregate of each group, by `group by` over the matches. A group without matches gets the value for no rows.
  private func aggregated(_ matches: Decorrelation.Matches, _ batch: Batch) throws -> Vector? {
    let query = matches.query
    guard matches.isFiltered, query.node.isOneValue else { return nil }
    let values = try outer.withoutRow(frame) { () -> Vector? in
      guard try AggregateUse.of(query.shape)?.areOperandsRowwise(frame) == true else { return nil }
      let (rows, owners) = try matches.rows(in: try NeededOrder(query.shape))
      var keyed = rows
      keyed.append(QueryNode.ownerColumn, try FixedVector(integers: owners))
      let plan = try query.node.plansByOwner.plan(for: keyed, frame.session)
      let result = try QueryExecution(plan, keyed, frame).run()
      guard result.columns.count == 2, !result.columns[1].storage.isNested else { return nil }
      var positions = [Int](repeating: result.rowCount, count: batch.groups.count)
      let found = result.columns[0]
      for row in 0..<found.count { positions[Int(found.pointer(Int32.self)[row])] = row }
      guard result.rowCount < batch.groups.count else { return try result.columns[1].gather(positions) }
      let none = try onlyValue(try matches.result(of: rows, at: []))
      return try CorrelatedRun.appending(none, to: result.columns[1]).gather(positions)
    }
    return values ?? nil
  }

  /// The values and one more, in their common type.
  static func appending(_ last: borrowing Cell, to values: Vector) throws -> Vector {
    if last.elementType == values.type, last.scale == values.scale {
      let all = values.sharingHeader()
      try all.append(last)
      return all
    }
    let cells = AnyVector(capacity: values.count + 1)
    for index in 0..<values.count { cells.push(values.cell(at: index)) }
    cells.push(last.copy())
    return try Vector.assembled(scalars: cells)
  }

  // MARK: Lists

  /// Compares each row's value with the list of its group.
  /// - Parameters:
  ///   - membership: true for `in` and false for `not in`, which can be joins; nil for other tests.
  ///   - isRow: whether the operand is a tuple of columns.
  ///   - test: compares values with one list.
  func tests(
    of operand: borrowing Cell, membership: Bool?, isRow: Bool, _ test: (borrowing Cell, borrowing Cell) throws -> Cell
  ) throws -> Vector {
    let answers = try Vector.repeating(.bool(false), count: groups.rowCount)
    let flags = answers.pointer(Int8.self)
    let (rows, offsets) = try groups.sortedRows()
    let column = operand.vector
    let whole = EmbeddedValue(operand.copy())
    func part(of value: borrowing Cell, _ rows: [Int]) throws -> Cell {
      try value.vector.map { .vector(try $0.gather(rows)) } ?? value.copy()
    }
    func operands(at rows: [Int]) throws -> Cell {
      guard isRow, let column else { return try part(of: whole.cell, rows) }
      let parts = AnyVector(capacity: column.count)
      for index in 0..<column.count { parts.push(try part(of: column.cell(at: index), rows)) }
      return .vector(parts)
    }
    try forEachBatch { batch in
      if let membership, let column, let matches = batch.matches {
        let members = Array(rows[offsets[batch.groups.lowerBound]..<offsets[batch.groups.upperBound]])
        if let found = try self.members(column, at: members, among: matches, batch) {
          for (row, match) in zip(members, found) { flags[row] = (match >= 0) == membership ? 1 : 0 }
          return
        }
      }
      try forEachResult(in: batch) { group, result in
        let members = Array(rows[offsets[group]..<offsets[group + 1]])
        let list = Subquery.value(result, as: .list)
        let answer = try test(operands(at: members), list)
        let values = try (answer.vector ?? Vector.repeating(answer, count: members.count)).cast(to: .bool)
        guard values.count == members.count else {
          throw KernelError.shape("a comparison with a subquery gave \(values.count) values for \(members.count) rows")
        }
        for (index, row) in members.enumerated() { flags[row] = values.pointer(Int8.self)[index] }
      }
    }
    return answers
  }

  /// For each of these rows a match with its group and its value, or -1; nil where `in` is no join.
  private func members(
    _ column: Vector, at rows: [Int], among matches: Decorrelation.Matches, _ batch: Batch
  ) throws -> [Int]? {
    guard column.count == groups.rowCount, let (values, owners) = try projected(matches),
      JoinKeys.agreeWithEquality(column, values), column.type.isFloating == values.type.isFloating
    else { return nil }
    let own = try groups.ids.gather(rows)
    let others = try FixedVector(integers: owners.map { $0 + batch.groups.lowerBound })
    let keys = try JoinKeys(
      left: [own, try column.gather(rows)], right: [others, values], leftCount: rows.count, rightCount: values.count,
      threads: groups.threads)
    return try EquiJoin.pairs(keys, keep: .left, firstOnly: true).right
  }
}
