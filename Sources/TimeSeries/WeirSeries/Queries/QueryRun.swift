import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs a query on time-series tables.
final class QueryRun {
  let context: QueryContext

  init(context: QueryContext) {
    self.context = context
  }

  func run(_ statement: SelectStatement) throws -> SeriesResult { try run(statement, maySpill: false) }

  /// - Parameter maySpill: whether the caller takes `SeriesResult.spilled`.
  func run(_ statement: SelectStatement, maySpill: Bool) throws -> SeriesResult {
    var result = try single(try statement.inPlainForm(context), maySpill: maySpill || !statement.setOperations.isEmpty)
    for operation in statement.setOperations {
      let (first, second) = (result, try run(operation.query, maySpill: true))
      try context.caller?.statementSession?.checkColumnOrder(
        second.columns.map(\.name), of: operation, into: first.columns.map(\.name))
      let untyped = context.owner.legacy.keepsNullColumnType ? [] : first.untypedColumns
      result = try context.attempt {
        let other = try second.whole()
        return try combined(try widened(try first.whole(), for: other, operation), other, operation, untyped: untyped)
      } inParts: {
        try union(first, second, operation, untyped: untyped, $0)
      }
      result.untypedColumns = operation.kind == .union ? untyped.intersection(second.untypedColumns) : untyped
    }
    // After an interruption the result of an aggregate is incomplete.
    try Interruption.check()
    return try maySpill ? result : result.whole()
  }

  /// Whether a union follows TDengine, which changes values to keep the types of the first query.
  private var keepsFirstTypes: Bool { context.caller?.statementSession?.prefersTimeSeries != false }

  /// Converts the columns of integers in which a union would cut the fractions of the second result.
  private func widened(_ first: SeriesResult, for second: SeriesResult, _ operation: SetOperation) throws
    -> SeriesResult
  {
    guard operation.kind == .union, !keepsFirstTypes, first.columns.count == second.columns.count else { return first }
    var result = first
    for (index, column) in first.columns.enumerated() where second.columns[index].type.isNumeric {
      guard Self.losesValues(second.values[index], of: second.columns[index].type, as: column.type) else { continue }
      let own = VectorExpression.column(index, column.type)
      result.values[index] = try own.converted(to: .double, context.clock).values(first.batch(now: context.now))
      result.columns[index].type = .double
    }
    return result
  }

  /// - Parameter untyped: the columns that `first` selects as `null`. They take the type of the other query.
  func combined(
    _ first: SeriesResult, _ second: SeriesResult, _ operation: SetOperation, untyped: Set<Int>
  ) throws -> SeriesResult {
    var (result, other) = (first, second)
    try other.convertTimes(to: max(result.precision, other.precision))
    try result.convertTimes(to: other.precision)
    try result.dropKinds()
    try other.dropKinds()
    for index in untyped where index < min(result.columns.count, other.columns.count) {
      result.columns[index].type = other.columns[index].type
      result.values[index] = try other.values[index].gather([Int](repeating: -1, count: result.count))
    }
    let columns = try stacked(result, other, for: operation.kind)
    if operation.kind == .union {
      result.values = columns
      result.count += other.count
    }
    if operation.kind == .union, operation.isAll { return result }
    let keys = columns + (try columns.compactMap { try $0.nullKey() })
    if let rows = try operation.rows(of: keys, first: first.count, SerialThreads()) { try result.keep(rows) }
    return result
  }

  /// The columns of two results, one below the other. They have the types of the first result, but `except` and
  /// `intersect` compare numbers without rounding them.
  private func stacked(
    _ first: SeriesResult, _ second: SeriesResult, for kind: SetOperation.Kind
  ) throws -> [Vector] {
    guard first.columns.count == second.columns.count else {
      throw KernelError.shape("the queries of a union must have the same number of columns")
    }
    let clock = try context.counting(in: first.precision).clock
    return try first.columns.indices.map { index in
      let sides = [first, second].map { VectorExpression.column(index, $0.columns[index].type) }
      let isComparison = kind != .union && sides.allSatisfy(\.type.isNumeric)
      let type = isComparison ? SeriesFunctions.comparedType(sides) : sides[0].type
      if Self.losesValues(second.values[index], of: sides[1].type, as: type) {
        let text =
          "`\(first.columns[index].name)` has the type \(type.name) of the first query, which changes values of the "
          + "next one"
        let advice = "use `cast` in the first query"
        guard keepsFirstTypes else { throw KernelError(refusing: .firstType, text, spelling: advice) }
        context.site.site.notifyOnce(["\(text); \(advice)"])
      }
      let spelt = type.isPlainText ? sides.map(context.constants.spelled) : sides
      return try .concatenated(
        zip(spelt, [first, second]).map { try $0.converted(to: type, clock).values($1.batch(now: context.now)) })
    }
  }

  /// Whether a type of numbers has no exact value for one of some strings or other numbers.
  private static func losesValues(_ values: Vector, of own: DataType, as type: DataType) -> Bool {
    guard type.isNumeric, own.form == .text || (own.form.isFractional && type.form.isInteger) else { return false }
    return (0..<values.count).contains { row in
      let value = Scalar(values, at: row)
      guard let number = value.letters.map({ $0.withBytes(TextNumber.exact) }) ?? value.number else {
        return !value.isNull
      }
      return type.form.isInteger && number != number.rounded()
    }
  }

  /// A query without set operations. It counts time in the finest precision among its sources and subqueries.
  private func single(_ statement: SelectStatement, maySpill: Bool) throws -> SeriesResult {
    try QueryClauses.check(statement)
    let source = try statement.source.map { try self.source($0, statement, where: statement.conditions) }
    let finest = max(source?.precision ?? context.clock.precision, try context.precisionOfOperands(in: statement))
    let own = QueryRun(context: try context.counting(in: finest))
    let precision = own.context.clock.precision
    var result =
      try source.map { try own.rows(statement, of: $0.counting(in: precision), maySpill: maySpill) }
      ?? own.constants(statement)
    result.precision = max(result.precision, precision)
    result.partitions = []
    return result
  }

  private func rows(_ statement: SelectStatement, of source: SeriesSource, maySpill: Bool) throws -> SeriesResult {
    var statement = try source.naming(source.expandingPicks(of: source.countingRows(of: statement)))
      .withSurroundedRange
    if statement.hasOver {
      // The columns have the same names, whether this dialect runs the query or the script language does.
      let columns = Set(source.columns.map { $0.name.lowercased() })
      statement = try QueryDivision(statement, context, columns: columns).withAliases()
    }
    let limitsGroups = !statement.grouping.isEmpty && !statement.isDistinct && !context.owner.legacy.limitsAcrossGroups
    // The points of `interp` are counted across partitions.
    let limitsEach =
      limitsGroups
      || (!statement.partition.isEmpty && (statement.range.isEmpty || context.owner.legacy.limitsPointsByPartition))
    if source.columns.last?.name == SeriesJoin.driverColumn {
      // Functions of several rows see the window of one driving row at a time.
      let driver = SelectItem(expression: Expression(.quotedColumn(SeriesJoin.driverColumn)))
      if try statement.computedExpressions.contains(where: context.namesAggregate) {
        statement.grouping.insert(GroupingClause(kind: .group, keys: [driver], span: statement.span), at: 0)
      } else if statement.callsSequenceFunction, statement.partition.isEmpty,
        !context.owner.legacy.runsSequencesAcrossJoinWindows
      {
        statement.partition = [driver]
      }
    }
    return try context.attempt {
      var result = try unorderedRows(statement, of: source)
      try finish(&result, statement, of: source, limitsEach: limitsEach)
      return result
    } inParts: {
      let result = try PartedRun(self, statement, source, limitsEach: limitsEach, $0)?.result(maySpill: maySpill)
      guard result?.count == 0, source.columns.last?.name == SeriesJoin.driverColumn, statement.having == nil,
        statement.limit == nil
      else { return result }
      // No part knows that a window join has no rows at all, which a count shows.
      let none = try source.columns.map { try $0.type.form.stored.empty() }
      var empty = try unorderedRows(statement, of: SeriesSource(source.columns, none, count: 0, source.precision))
      try finish(&empty, statement, of: source, limitsEach: limitsEach)
      return empty
    }
  }

  /// The rows before `distinct`, `order by` and limits.
  func unorderedRows(_ statement: SelectStatement, of source: SeriesSource) throws -> SeriesResult {
    if statement.hasOver { return try AnalyticQuery(statement, source, self).result() }
    if case .external(let windows, let name) = statement.window {
      var result = try ExternalWindows(statement, windows, name: name, source, context, run: run).result()
      if statement.having != nil { try applyHaving(&result, at: statement.items.count) }
      return result
    }
    if let window = statement.window, try hasRowFunctions(statement) {
      guard statement.fill == nil else { throw KernelError.value("`fill` makes no rows for functions of single rows") }
      if let having = statement.having {
        throw ScriptError(.value, "`having` tests windows, not the values of single rows", at: having.span)
      }
      return try ExternalWindows(
        statement, windows(of: statement), name: Identifier("", span: statement.span), includesEnd: !window.isInterval,
        source, context, run: run
      ).rowsResult()
    }
    let source = try source.children(for: statement, context) ?? source
    if let having = statement.having, statement.window != nil, statement.fill != nil {
      let filled = try FilledHaving(having, statement, source, context)
      var statement = statement
      statement.having = nil
      let binding: QueryBinding = try QueryBinding(statement, source, context)
      try binding.warnOfMixedTables()
      var result = try windows(binding, beside: filled.operands)
      try filled.apply(to: &result, context)
      return result
    }
    let binding = try QueryBinding(statement, source, context)
    try binding.warnOfMixedTables()
    if statement.calls("interp") || !statement.range.isEmpty || statement.every != nil {
      return try InterpolationQuery(binding).run()
    }
    guard statement.window != nil || !statement.grouping.isEmpty || binding.hasAggregates else {
      return try ProjectionQuery(binding).run(rowsMax: try rowsMax(of: statement))
    }
    var result = try windows(binding)
    result.isSingle = statement.window == nil && binding.keys.isEmpty
    return result
  }

  /// A query without tables has one row.
  private func constants(_ statement: SelectStatement) throws -> SeriesResult {
    if statement.items.contains(where: { $0.expression.hasAggregate }) {
      let time = SeriesSource.Column(name: "", table: nil, type: .timestamp, isListed: false)
      let row = SeriesSource([time], [try Vector.repeating(.null, .time, count: 1)], count: 1, context.clock.precision)
      return try rows(statement, of: row, maySpill: false)
    }
    let items = try statement.items.map { try context.constants.bind($0.expression) }
    let row = RowBatch([], count: 1, now: context.now)
    return SeriesResult(
      columns: zip(statement.items, items).map { SeriesColumn(name: context.name(of: $0), type: $1.type) },
      values: try items.map { try $0.values(row) }, count: 1, partitions: [0], untypedColumns: items.untypedIndices)
  }

  // MARK: Windows

  /// Whether a function among the items gives a value for each row, which depends on the rows before.
  func hasRowFunctions(_ statement: SelectStatement) throws -> Bool {
    try statement.callsSequenceFunction
      || statement.items.map(\.expression).contains {
        try !$0.isOwn && !$0.hasAggregate && context.caller?.functionAlongRows($0) != nil
      }
  }

  /// The query for the windows alone.
  private func windows(of statement: SelectStatement) -> SelectStatement {
    var windows = statement
    windows.items = ["_wstart", "_wend"].map {
      SelectItem(expression: Expression(.name(Name($0)), span: statement.span), span: statement.span)
    }
    (windows.order, windows.limit, windows.partitionLimit, windows.top) = ([], nil, nil, nil)
    (windows.isDistinct, windows.setOperations) = (false, [])
    return windows
  }

  /// - Parameter operands: hidden columns, before those of `order by`.
  private func windows(_ binding: QueryBinding, beside operands: [Expression] = []) throws -> SeriesResult {
    let statement = binding.statement
    let query = try binding.windowed(hidden: operands + binding.order.expressions)
    if query.fill != nil, let function = query.program.aggregates.lazy.compactMap(\.choosing).first {
      throw KernelError.value("`\(function.kind.rawValue)` does not go with `fill`")
    }
    let table = try binding.settlingEmptyInput(of: query, in: try binding.windows(of: query))
    let listed = try WindowList(query, table, binding.bounds, legacy: context.owner.legacy)
    var values = try listed.columns(now: context.now)
    try query.fill?.apply(
      to: &values, query.items.map { ($0.expression.type, $0.isFilled) }, isEmpty: listed.windows.map { $0 < 0 },
      times: listed.starts, parts: listed.parts.map(\.rows), fillsNulls: !context.owner.legacy.fillsOnlyEmptyWindows,
      context.clock)
    var result = SeriesResult(query.items, of: statement, values, try partitions(of: listed, table, statement))
    if binding.source.isPart { result.origin = try table.firstRows.map { try $0.gather(listed.spread { $0 }) } }
    try result.spreadBins(
      in: statement.items.indices.filter { statement.items[$0].expression.calledFunctions.contains("histogram") })
    if statement.having != nil { try applyHaving(&result, at: statement.items.count) }
    return result
  }

  /// For each row the number of its partition. `group by` divides the partitions of `partition by` further.
  private func partitions(of listed: WindowList, _ table: WindowTable, _ statement: SelectStatement) throws -> [Int] {
    var numbers = Array(listed.parts.indices)
    if !statement.partition.isEmpty, statement.partition.count < table.keys.count {
      let keys = try table.keys.prefix(statement.partition.count).map { try $0.gather(listed.parts.map(\.partition)) }
      numbers = try RowGrouping.make(seriesKeys: keys).groups
    }
    return zip(numbers, listed.parts).flatMap { repeatElement($0, count: $1.rows.count) }
  }

  private func applyHaving(_ result: inout SeriesResult, at index: Int) throws {
    let condition = context.constants.condition(VectorExpression.column(index, result.columns[index].type).plain)
    try result.keep(try condition.trueRows(in: result.batch(now: context.now)))
    result.removeHidden(index..<index + 1)
  }

  // MARK: Order and limits

  /// - Parameter limitsEach: whether `limit` counts the rows of each partition or group.
  func finish(
    _ result: inout SeriesResult, _ statement: SelectStatement, of source: SeriesSource, limitsEach: Bool
  ) throws {
    let threads = context.site.site.host.threads
    if statement.isDistinct {
      try result.keep(
        RowGrouping.make(seriesKeys: result.values.dropLast(result.hiddenCount), threads: threads).firstRows)
    }
    if !statement.order.isEmpty {
      let keys = try OrderClause(statement, source, context).keys(result)
      let count = try rowsMax(of: statement) ?? .max
      try result.keep(
        count < result.count
          ? SortKernel.firstRows(count, keys: keys, threads: threads) : SortKernel.order(keys: keys, threads: threads))
      // Ordered rows are one partition.
      result.partitions = [Int](repeating: 0, count: result.count)
    }
    result.dropHidden()
    if let limit = statement.partitionLimit {
      let numbers = Array(Set(result.partitions)).sorted()
      let range = try self.range(limit, numbers.count)
      let wanted = Set(numbers[range])
      try result.keep((0..<result.count).filter { wanted.contains(result.partitions[$0]) })
    }
    if let top = statement.top { try result.keep(Array(try range(top.limit, result.count))) }
    guard let limit = statement.limit else { return }
    if !limitsEach { return try result.keep(Array(try range(limit, result.count))) }
    var seen = [Int](repeating: 0, count: (result.partitions.max() ?? 0) + 1)
    let range = try self.range(limit, .max)
    try result.keep(
      (0..<result.count).filter { row in
        defer { seen[result.partitions[row]] += 1 }
        return range.contains(seen[result.partitions[row]])
      })
  }

  /// The number of rows in the order of the query after which it shows none; nil without such a limit.
  private func rowsMax(of statement: SelectStatement) throws -> Int? {
    guard statement.partitionLimit == nil, let limit = statement.top?.limit ?? statement.limit,
      statement.partition.isEmpty || !statement.order.isEmpty, Shortcut.topRows.isOn
    else { return nil }
    return max(1, try range(limit, .max).upperBound)
  }

  func range(_ limit: LimitClause, _ count: Int) throws -> Range<Int> {
    let offset = min(try context.count(limit.offset, "an offset") ?? 0, count)
    let length = try limit.count.map { try context.count($0, "a limit") ?? 0 } ?? .max
    return offset..<offset + min(length, count - offset)
  }
}

extension WindowClause {
  fileprivate var isInterval: Bool { if case .interval = self { true } else { false } }
}

extension TopClause {
  /// `top 3`, `top 2:5`
  var limit: LimitClause {
    guard case .pair(let first?, let last?) = count.kind else { return LimitClause(count: count) }
    return LimitClause(
      count: Expression(.binary(.subtract, last, first), span: count.span), offset: first)
  }
}
