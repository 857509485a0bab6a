import WeirRuntime
import WeirSyntax
import WeirTables

/// Where the keys of `order by` are, in a result with these columns.
struct SortPlan {
  enum Key {
    case resultColumn(Int)
    /// Over the columns of the result, and behind them those of the source.
    case value(BoundExpression)
    /// Found anew by each run.
    case unplanned
  }

  let names: [String]
  /// The source has a row for each row of the result.
  let hasSource: Bool
  let keys: [Key]
}

// `order by`: sorts the result by its columns, by what the query selects, or by columns of the source.
extension QueryExecution {
  /// - Parameter alignedColumns: as for `finish`.
  func order(_ result: inout QueryResult, _ alignedColumns: ((Int) throws -> Vector)?) throws {
    guard !statement.order.isEmpty else { return }
    // The one row of aggregates has no order: `exec count(*) from t order by price`.
    let isBySource = statement.order.allSatisfy { $0.expression.plainName.flatMap { source.index(of: $0) } != nil }
    if result.isScalar, isBySource { return }
    try session.step("order by") {
      let sorter = ResultSorter(self, result, alignedColumns)
      let sorting = try sortPlan(result.names, alignedColumns != nil, sorter)
      let columns = try zip(statement.order, sorting.keys).map { item, key -> Vector? in
        let column = try sorter.column(key, item.expression)
        guard let column, column.count != result.rowCount else { return column }
        throw ScriptError(
          .shape, "the sort key has \(column.count) rows, the result \(result.rowCount)", at: item.expression.span)
      }
      try sort(&result, by: columns)
    }
  }

  /// - Parameter columns: for each key of `order by` its values, nil for one that is the same for all rows.
  func sort(_ result: inout QueryResult, by columns: [Vector?]) throws {
    let keys = zip(statement.order, columns).compactMap { item, column in
      column.map { SortKey($0, descending: item.isDescending, nullsFirst: item.nulls.map { $0 == .first }) }
    }
    partOrder?.keys = keys
    guard !keys.isEmpty, partOrder == nil else { return }
    let needsAll: Bool = limitsGroups || statement.isDistinct && result.comparedColumns != nil
    let limited = try needsAll || !Shortcut.topRows.isOn ? result.rowCount : rowRange(result.rowCount).upperBound
    if limited < result.rowCount { session.profile?.note("the first \(limited) of \(result.rowCount) rows") }
    let threads = session.host.threads
    try result.gather(try SortKernel.firstRows(limited, keys: keys, threads: threads), threads)
  }

  private func sortPlan(_ names: [String], _ hasSource: Bool, _ sorter: ResultSorter) throws -> SortPlan {
    if let known = plan.sorting, known.names == names, known.hasSource == hasSource { return known }
    let offset: Int = statement.sortedMembers?.groupedItemCount.map { positionOffset(in: names, itemCount: $0) } ?? 0
    let keys = try statement.order.map { item -> SortPlan.Key in
      if let column = try sortColumn(item.expression, in: names, offset: offset) { return .resultColumn(column) }
      return hasSource ? .value(try sorter.binder.bind(item.expression)) : .unplanned
    }
    let made = SortPlan(names: names, hasSource: hasSource, keys: keys)
    plan.sorting = made
    return made
  }

  /// The number of added keys that the positions of `order by` skip.
  /// - Parameter itemCount: the number of columns that the written items make, which are the last of `columns`.
  func positionOffset(in columns: [String], itemCount: Int) -> Int {
    guard let key = statement.order.first(where: { $0.expression.integerLiteral != nil })?.expression,
      !session.rules(at: key.span).positionsCountAddedKeys
    else { return 0 }
    return columns.dropLast(itemCount).count { !InstantColumn.isName($0) }
  }

  /// The result column that a key of `order by` refers to: by its position, from 1, or as `resultColumn` finds it.
  /// - Throws: `.syntax` for any other constant, `.range` for a position that does not exist.
  func sortColumn(_ key: Expression, in names: [String], offset: Int) throws -> Int? {
    switch key.kind {
    case .constant, .constants:
      guard let number = key.integerLiteral else {
        throw ScriptError(
          .syntax, "`order by` needs a column, an expression of columns, or the place of a column in the result",
          at: key.span,
          hint: QueryExecution.quotedColumnHint)
      }
      let shown: [Int] = names.indices.filter { !InstantColumn.isName(names[$0]) }
      guard number >= 1, offset + number <= shown.count else {
        throw ScriptError(.range, "the result has no column \(number)", at: key.span)
      }
      let column: Int = shown[offset + number - 1]
      return InstantColumn.pairs(among: names)[column] ?? column
    default: return resultColumn(key, in: names)
    }
  }

  /// The column of the result that an expression means: by its name, or by the selected expression written once more.
  func resultColumn(_ expression: Expression, in names: [String]) -> Int? {
    switch expression.kind {
    case .name(let name) where !name.isQualified: if let place = place(of: name.text, in: names) { return place }
    case .quotedColumn(let name): if let place = place(of: name, in: names) { return place }
    default: break
    }
    return column(selectedAs: binder.key(of: expression))
  }

  private func place(of name: String, in names: [String]) -> Int? {
    names.firstIndex(of: name) ?? (source.names.contains(name) ? nil : QueryColumns(names: names).index(of: name))
  }
}

/// Computes sort keys from the columns of a result, and of the source where it has the same rows.
private final class ResultSorter {
  private let query: QueryExecution
  private let result: QueryResult
  private let alignedColumns: ((Int) throws -> Vector)?
  /// Of the columns of the result, and behind them those of the source.
  private(set) lazy var binder = makeBinder()
  private lazy var cells = makeCells()

  init(_ query: QueryExecution, _ result: QueryResult, _ alignedColumns: ((Int) throws -> Vector)?) {
    self.query = query
    self.result = result
    self.alignedColumns = alignedColumns
  }

  private func makeBinder() -> QueryBinder {
    let names = result.names + (alignedColumns == nil ? [] : query.source.names)
    let columns = query.plan.columns
    let own = columns.qualifiers
    let qualifiers =
      alignedColumns == nil ? own.replacingColumns(by: result.names) : own.shifted(by: result.names.count)
    return QueryBinder(
      session: query.session, scope: query.plan.scope,
      columns: QueryColumns(names: names, qualifiers: qualifiers, renamedTables: columns.renamedTables))
  }

  private func makeCells() -> ArgumentList {
    let count = result.names.count + (alignedColumns == nil ? 0 : query.source.names.count)
    let cells = ArgumentList(capacity: count)
    for column in result.columns { cells.push(.vector(column)) }
    for _ in result.names.count..<count { cells.push(.missing) }
    return cells
  }

  /// Nil for an aggregate, which is the same for all rows.
  /// - Throws: `.syntax` for a value that has nothing to do with any column.
  func column(_ key: SortPlan.Key, _ expression: Expression) throws -> Vector? {
    switch key {
    case .resultColumn(let index): return result.columns[index]
    case .value(let bound): return try column(bound, expression)
    case .unplanned:
      if let vector = try columnOfSelected(expression) { return vector }
      do { return try column(try binder.bind(expression), expression) } catch var error as ScriptError {
        if query.statement.isDistinct, error.kind == .name {
          error.hint = "`select distinct` is sorted by what it selects"
        }
        throw error
      }
    }
  }

  /// The values of an expression that is computed from selected ones alone; nil for any other.
  private func columnOfSelected(_ expression: Expression) throws -> Vector? {
    let analysis = ItemAnalysis()
    let known = ItemAnalysis.Known(role: { [query, result] in
      query.resultColumn($0.expression, in: result.names).map { .key($0) }
    })
    let item = try analysis.split(PlannedExpression(expression), query.binder, known: known)
    guard !item.parts.isEmpty, item.parts.allSatisfy({ $0.role?.isKey == true }),
      try !analysis.propertiesOfRest(item, query.binder).readsColumns
    else { return nil }
    let binder = analysis.binder(withPartsAfter: query.binder)
    let cells = ArgumentList(capacity: binder.columns.names.count)
    for _ in query.plan.columns.names { cells.push(.missing) }
    for case .key(let index)? in analysis.parts.map(\.role) { cells.push(.vector(result.columns[index])) }
    let bound = try binder.bind(item.rest)
    guard bound.columns.allSatisfy({ !cells.base[$0].isMissing }) else { return nil }
    return try query.frame.evaluate(bound.node, over: cells.base).vector
  }

  private func column(_ bound: BoundExpression, _ expression: Expression) throws -> Vector? {
    for index in bound.columns where cells.base[index].isMissing {
      guard let alignedColumns else { continue }
      cells.base[index] = .vector(try alignedColumns(index - result.names.count))
    }
    let value = try query.frame.evaluate(bound.node, over: cells.base, rowCount: result.rowCount)
    if value.vector == nil, bound.columns.isEmpty {
      let text = "`order by` needs a column, and this is \(ValueDescription.short(value)) for all rows"
      throw ScriptError(.syntax, text, at: expression.span)
    }
    return value.vector
  }
}
