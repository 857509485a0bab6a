import WeirRuntime
import WeirSyntax
import WeirTables

/// `pivot by r1, r2, c`: one row per combination of the first keys, one column per value of the last. Of several values
/// for one place the last stays, unless an item is `asis(x)`: then each further value goes into a further row.
final class PivotExecution {
  private let query: QueryExecution
  private let clause: GroupingClause
  private var rowKeys: [(name: String, values: Vector)] = []
  private var columnLabels = AnyVector(capacity: 0) as Vector
  /// For each row of the query its place in the matrix: column after column.
  private var grouping: QueryGroups?
  /// For each group of rows its place.
  private var places: [Int] = []
  /// The cells of rows that were read part by part; nil when the rows are at hand.
  private let merged: MergedGroups?

  init(_ query: QueryExecution, _ clause: GroupingClause, merged: MergedGroups? = nil) {
    self.merged = merged
    self.query = query
    self.clause = clause
  }

  func run() throws -> QueryResult {
    guard clause.keys.count >= 2 else {
      throw ScriptError(
        .syntax, "`pivot by` needs at least two keys: one for the rows, and one for the columns", at: clause.span)
    }
    guard query.statement.top == nil else {
      throw ScriptError(.syntax, "`top` cannot be combined with `pivot by`", at: clause.span)
    }
    try makePlaces()
    let values = try query.items().map { (name: $0.names[0], value: try self.value($0.value)) }
    if query.statement.isExec, values.count == 1, case .matrix(let matrix) = values[0].value {
      var result = QueryResult()
      result.otherForm = EmbeddedValue(.matrix(matrix))
      return result
    }
    var result = QueryResult()
    for key in rowKeys { result.append(key.name, key.values) }
    for (name, value) in values {
      switch value {
      case .column(let column): result.append(name, column)
      case .matrix(let matrix):
        for column in 0..<matrix.columns {
          result.append(columnName(column, values.count > 1 ? name : nil), matrix.column(column))
        }
      }
    }
    return try query.finish(&result, alignedColumns: nil)
  }

  private enum PivotValue {
    case matrix(MatrixObject)
    /// One value per row: the result of a function over all columns.
    case column(Vector)
  }

  // MARK: Places

  private func makePlaces() throws {
    let keys = query.keys(of: clause)
    var columns = try merged?.keys ?? keys.map { try query.keyColumn($0.value) }
    let threads = query.session.host.threads
    if merged == nil, try keepsDuplicates() {
      columns.insert(try occurrences(in: try RowGrouping.make(keys: columns, threads: threads)), at: keys.count - 1)
    }
    // Rows are grouped once by all keys; what the keys have in common is found among the groups, which are few.
    let cells = try RowGrouping.make(keys: columns, threads: threads)
    let groupKeys = try columns.map { try $0.gather(cells.firstRows) }
    let rows = try RowGrouping.make(keys: Array(groupKeys.dropLast()), threads: threads)
    let across = try RowGrouping.make(keys: [groupKeys[groupKeys.count - 1]], threads: threads)
    let keyValues = try groupKeys.dropLast().map { try $0.gather(rows.firstRows) }
    let rowOrder = try SortKernel.order(keys: keyValues.map { SortKey($0) })
    let labels = try groupKeys[groupKeys.count - 1].gather(across.firstRows)
    let columnOrder = try SortKernel.order(keys: [SortKey(labels)])
    for (key, values) in zip(keys.dropLast(), keyValues) { rowKeys.append((key.name, try values.gather(rowOrder))) }
    columnLabels = try labels.gather(columnOrder)
    let (rowPlaces, columnPlaces) = (inverted(rowOrder), inverted(columnOrder))
    let (rowIds, columnIds) = (rows.ids.pointer(Int32.self), across.ids.pointer(Int32.self))
    places = (0..<cells.groupCount).map {
      columnPlaces[Int(columnIds[$0])] * rowOrder.count + rowPlaces[Int(rowIds[$0])]
    }
    grouping = QueryGroups(query, cells)
  }

  private func keepsDuplicates() throws -> Bool {
    let items = try query.items().map(\.value.expression)
    let others = items.filter { PlainCall($0)?.name != "asis" }
    return others.count < items.count && others.allSatisfy { ExpressionProperties($0, query.binder).isRowwise }
  }

  /// For each row the number of earlier rows of its cell. It is one more key of the rows, which is not shown.
  private func occurrences(in cells: RowGrouping) throws -> Vector {
    let numbers = try FixedVector(.int, count: cells.rowCount)
    let (ids, target) = (cells.ids.pointer(Int32.self), numbers.pointer(Int32.self))
    var counts = [Int32](repeating: 0, count: cells.groupCount)
    for row in 0..<cells.rowCount {
      target[row] = counts[Int(ids[row])]
      counts[Int(ids[row])] += 1
    }
    return numbers
  }

  private func inverted(_ order: [Int]) -> [Int] {
    var places = [Int](repeating: 0, count: order.count)
    for (place, index) in order.enumerated() { places[index] = place }
    return places
  }

  private var rowCount: Int { rowKeys[0].values.count }

  private func columnName(_ column: Int, _ item: String?) -> String {
    let label = columnLabels.isNull(at: column) ? "NULL" : columnLabels.text(at: column)
    return item.map { "\($0)_\(label)" } ?? label
  }

  // MARK: Values

  private func value(_ item: PlannedExpression) throws -> PivotValue {
    if let values = merged?.aggregates[item.key(query.binder)] { return .matrix(try matrix(values)) }
    if let pivoted = try PivotedExpression(item.expression, query.binder) { return try value(pivoted, at: item.span) }
    return .matrix(try cells(item))
  }

  /// A value for each cell of the result.
  private func cells(_ item: PlannedExpression) throws -> MatrixObject {
    guard let groups = grouping else { preconditionFailure("the places are not known yet") }
    return try matrix(try lastValues(item, groups))
  }

  /// One value per group: a scalar result, or the last of several.
  private func lastValues(_ item: PlannedExpression, _ groups: QueryGroups) throws -> Vector {
    if query.binder.isElementwise(item.expression) {
      let whole = try query.value(of: item)
      if let vector = whole.vector, vector.count == query.rows.rowCount { return try vector.gather(lastRows(groups)) }
    }
    let evaluation = GroupEvaluation(groups, ItemAnalysis())
    let step = try evaluation.analysis.split(item, query.binder)
    let known = try evaluation.values(of: step)
    if case .scalars(let column)? = known { return column }
    if case .rows(let column)? = known,
      let last = try ValuesByGroup(elementsOf: column.gather(groups.offsets.dropFirst().map { $0 - 1 }))
    {
      return last.vector
    }
    let values = AnyVector(capacity: groups.groupCount)
    try evaluation.forEachGroup(step, known) { _, value in
      if let vector = value.vector {
        values.push(vector.count > 0 ? vector.cell(at: vector.count - 1) : .void)
      } else {
        values.push(value.copy())
      }
    }
    return try Vector.assembled(scalars: values)
  }

  private func lastRows(_ groups: QueryGroups) -> [Int] {
    var last = groups.grouping.firstRows
    let ids = groups.grouping.ids.pointer(Int32.self)
    for row in 0..<groups.grouping.rowCount { last[Int(ids[row])] = row }
    return last
  }

  private func matrix(_ values: Vector) throws -> MatrixObject {
    try BufferPool.checkRoom(rows: rowCount, columns: columnLabels.count)
    var indices = [Int](repeating: -1, count: rowCount * columnLabels.count)
    for (group, place) in places.enumerated() { indices[place] = group }
    let matrix = try MatrixObject(values: try values.gather(indices), rows: rowCount, columns: columnLabels.count)
    matrix.rowLabels = rowKeys[0].values
    matrix.columnLabels = columnLabels
    return matrix
  }

  // MARK: Functions of the pivoted columns

  private func value(_ pivoted: PivotedExpression, at span: SourceSpan) throws -> PivotValue {
    guard let groups = grouping else { preconditionFailure("the places are not known yet") }
    let bound = try pivoted.bound(query)
    let cells = ArgumentList(capacity: source.columns.count + pivoted.parts.count)
    for index in source.columns.indices {
      guard bound.columns.contains(index) else {
        cells.push(.missing)
        continue
      }
      cells.push(.matrix(try matrix(try query.rows.column(index).gather(lastRows(groups)))))
    }
    for part in pivoted.parts { cells.push(.matrix(try self.cells(part))) }
    let value = try query.frame.evaluate(bound.node, over: cells.base)
    if let result = value.matrix, result.rows == rowCount, result.columns == columnLabels.count {
      return .matrix(result)
    }
    // A matrix without cells has no type, and a function of its columns gives an empty tuple.
    if rowCount == 0, value.tuple != nil { return .matrix(try matrix(AnyVector(capacity: 0))) }
    guard value.tuple == nil, let column = value.vector, column.count == rowCount else {
      throw ScriptError(
        .shape, "`pivot by` needs one value per row or a matrix, got \(ValueDescription.short(value))", at: span)
    }
    return .column(column)
  }

  private var source: SourceRows { query.source }
}

/// An item whose functions see the pivoted columns: `rowSum(ffill(last(price)))`, `deltas(sum(volume))`.
///
/// Aggregates are computed for each cell and a column gives the last value of each cell. The functions around them take
/// these values as matrices.
private struct PivotedExpression {
  /// The item with a column behind those of the source in place of each part that is computed cell by cell.
  private let expression: Expression
  private(set) var parts: [PlannedExpression] = []

  /// Nil for an item without a function that takes the pivoted columns, or aggregates along the rows.
  init?(_ item: Expression, _ binder: QueryBinder) throws {
    var parts: [PlannedExpression] = []
    var takesPivot = false
    func cells(_ part: Expression) -> Expression {
      parts.append(PlannedExpression(part))
      return Expression(.quotedColumn(PivotedExpression.name(parts.count - 1)), span: part.span)
    }
    func function(_ part: Expression) -> Function? {
      PlainCall(part.withoutFilter.call).flatMap { binder.lowerer.function(named: $0.name) }
    }
    let aggregates = TreeRewriter { part in function(part)?.isAggregate == true ? cells(part) : nil }
    expression = try TreeRewriter { part in
      guard let function = function(part) else { return nil }
      if function.isAggregate { return cells(part) }
      guard let declaration = (function as? BuiltinFunction)?.declaration else { return cells(part) }
      if declaration.goesRowByRow, !declaration.takesPivot { return nil }
      let countBefore = parts.count
      let pivoted = try aggregates.rewrite(part)
      guard declaration.takesPivot || declaration.goesAlongColumn && parts.count > countBefore else {
        parts.removeLast(parts.count - countBefore)
        return cells(part)
      }
      takesPivot = true
      return pivoted
    }.rewrite(item)
    guard takesPivot else { return nil }
    self.parts = parts
  }

  private static func name(_ part: Int) -> String { "#\(part)" }

  /// Over the columns of the source, and behind them the aggregates.
  func bound(_ query: QueryExecution) throws -> BoundExpression {
    let columns = query.plan.columns
    let names = columns.names + parts.indices.map(PivotedExpression.name)
    let binder = QueryBinder(
      session: query.session, scope: query.plan.scope,
      columns: QueryColumns(names: names, qualifiers: columns.qualifiers, renamedTables: columns.renamedTables))
    return try binder.bind(expression)
  }
}
