import WeirSyntax
import WeirTables

/// A query that gives values of rows as they are.
struct ProjectionQuery {
  private let binding: QueryBinding
  let columns: [SeriesColumn]
  let expressions: [VectorExpression]
  private let hiddenCount: Int
  private let scope: ItemScope
  private var sequences: [SequenceCall] { scope.sequences }

  init(_ binding: QueryBinding) throws {
    self.binding = binding
    scope = ItemScope(binding)
    let binder = binding.context.binder(scope)
    let hidden = binding.order.expressions
    var items = try binding.statement.items.flatMap { item -> [(name: String, value: VectorExpression)] in
      try binding.listedColumns(item)?.map { (binding.source.columns[$0].name, binding.rows.use($0)) }
        ?? [(binding.context.name(of: item), binder.bindKeepingKind(item.expression))]
    }
    items += try hidden.map { ("", try binder.bindKeepingKind($0)) }
    columns = items.map { SeriesColumn(name: $0.name, type: $0.value.type) }
    expressions = items.map(\.value)
    hiddenCount = hidden.count
  }

  /// - Parameter rowsMax: the query shows no row after so many in its order; nil where it may show any.
  func run(rowsMax: Int? = nil) throws -> SeriesResult {
    if let pieces = try piecesAtEdge(rowsMax: rowsMax) { return try result(pieces) }
    guard sequences.isEmpty, binding.keys.isEmpty else {
      let found = try binding.mapPartitions(scope.readsKeys ? binding.used : binding.rowColumns) { rows, known, _ in
        try pieces(rows, keys: [known.numbers(of: rows)])
      }
      if let found { return try result(found.flatMap { $0 }) }
      let rows = try binding.filteredRows(binding.used)
      let (batch, threads) = (rows.batch(now: binding.context.now), binding.threads(forRows: rows.count))
      return try result(pieces(rows, keys: binding.keys.map { try $0.expression.values(batch, on: threads) }))
    }
    let order = binding.order
    let first = (binding.statement.isDistinct ? nil : rowsMax).map { count in
      QueryBinding.FirstRows(
        count: count, order: columnOrder(order),
        choose: binding.statement.order.isEmpty ? nil : { try firstRows(count, of: $0, order) })
    }
    let rows = try binding.filteredRows(binding.used, first: first)
    return try result([piece(rows, [0..<rows.count])])
  }

  /// The rows at one end of the time line that decide the result: those of `tail`, or of a limit in the order of time.
  private func edgeGoal(rowsMax: Int?) -> EdgeSearch.Goal? {
    guard sequences.isEmpty else {
      let counts = sequences.compactMap(\.newestRowCount)
      return counts.count == sequences.count ? EdgeSearch.Goal(edge: .newest, rowCount: counts.reduce(1, max)) : nil
    }
    guard let rowsMax, rowsMax <= EdgeSearch.rowCountMax, !binding.statement.isDistinct,
      let key = columnOrder(binding.order), key.place == 0
    else { return nil }
    return EdgeSearch.Goal(edge: key.isDescending ? .newest : .oldest, rowCount: rowsMax)
  }

  /// - Returns: nil for a query that needs other rows than those at one end of its tables.
  private func piecesAtEdge(rowsMax: Int?) throws -> [Piece]? {
    guard var goal = edgeGoal(rowsMax: rowsMax), binding.isRowWise else { return nil }
    let tables = try binding.tables()
    guard let known = try binding.tablePartitions(tables), let search = EdgeSearch(binding, tables: tables) else {
      return nil
    }
    // Partitions are ordered by their first table with a row, so each table has to show whether it has one.
    if !binding.keys.isEmpty, !sequences.isEmpty || known.count < tables.count {
      goal.groups = known.numbers
      for (position, table) in tables.enumerated() { goal.groups[table] = Word(position) }
      goal.groupCount = tables.count
    }
    let rows = try search.rows(scope.readsKeys ? binding.used : binding.rowColumns, goal)
    if sequences.isEmpty, binding.keys.isEmpty { return [try piece(rows, [0..<rows.count])] }
    return try pieces(rows, keys: [known.numbers(of: rows)])
  }

  private func columnOrder(_ order: OrderClause) -> OrderClause.Key? {
    guard let key = order.key(0, among: columns, hiddenCount: hiddenCount), let column = expressions[key.place].column
    else { return nil }
    return (column, key.isDescending, key.nullsFirst)
  }

  /// The rows of a batch that are among its first in the order of the query, ascending.
  private func firstRows(_ count: Int, of batch: RowBatch, _ order: OrderClause) throws -> [Int] {
    guard count < batch.count else { return Array(0..<batch.count) }
    let result = SeriesResult(
      columns: columns, values: try expressions.map { try $0.values(batch) }, count: batch.count, partitions: [],
      hiddenCount: hiddenCount)
    return try SortKernel.firstRows(count, keys: try order.keys(result)).sorted()
  }

  /// The values of the items for some partitions.
  private struct Piece {
    let values: [Vector]
    /// The number of rows in each partition.
    let counts: [Int]
    /// In a part: the number or the table of each partition's first row.
    var firsts: [Word] = []
  }

  private func result(_ pieces: [Piece]) throws -> SeriesResult {
    let (statement, counts) = (binding.statement, pieces.flatMap(\.counts))
    let isLimited = !binding.keys.isEmpty && (statement.limit != nil || statement.partitionLimit != nil)
    var result = SeriesResult(
      columns: columns, values: try .stacked(pieces.map(\.values)), count: counts.reduce(0, +),
      partitions: isLimited ? counts.indices.flatMap { repeatElement($0, count: counts[$0]) } : [],
      hiddenCount: hiddenCount)
    result.untypedColumns = expressions.untypedIndices
    if binding.source.isPart, !binding.keys.isEmpty {
      let offsets = counts.reduce(into: [0]) { $0.append($0[$0.count - 1] + $1) }
      result.origin = [try FixedVector(words: pieces.flatMap(\.firsts)).repeatedRuns(offsets)]
    }
    return result
  }

  /// The partitions of some rows. Where a function looks at several rows, they lie in the order of their time, or the
  /// other way round if a subquery gives them so.
  private func pieces(_ rows: SeriesSource.Rows, keys: [Vector]) throws -> [Piece] {
    let ticks = sequences.isEmpty || binding.source.isDescending ? nil : try times(rows)
    let order = try PartitionOrder(keys: keys, times: ticks, count: rows.count)
    let firsts = binding.source.isPart ? order.firstRows.map { rows.numbers?.integer(at: $0) ?? rows.tables[$0] } : []
    var (rows, ranges) = (rows, order.partitions)
    if let arranged = order.rows { try rows.keep(arranged) }
    try requireDistinctTimes(rows, ranges)
    if ticks != nil, binding.source.hasSecondKey, sequences.contains(where: \.function.readsOneRowAtATime) {
      let tables = rows.tables
      let choice = TimestampChoice(
        times: try times(rows), seconds: rows.columns[1],
        table: binding.context.owner.legacy.choosesRowsByTable ? { tables[$0] } : nil)
      let kept = ranges.flatMap(choice.chosen)
      ranges = ranges.map(kept.positions)
      try rows.keep(kept)
    }
    if binding.isRowWise || ranges.count < 2 { return [try piece(rows, ranges, firsts: firsts)] }
    // A function of the script language sees one partition at a time.
    return try ranges.map { range in
      var own = rows
      try own.keep(Array(range))
      return try piece(own, [0..<range.count])
    }
  }

  private func piece(_ rows: SeriesSource.Rows, _ ranges: [Range<Int>], firsts: [Word] = []) throws -> Piece {
    var (batch, counts) = (rows.batch(now: binding.context.now), ranges.map(\.count))
    if !sequences.isEmpty {
      let chosen = try SequenceCall.run(sequences, batch, times: try times(rows), ranges)
      let scripts = try scope.scripts.reversed().map { try $0.values(batch).gather(chosen.rows) }
      let columns = try batch.columns.map { $0.count == rows.count ? try $0.gather(chosen.rows) : $0 }
      batch.columns = columns + chosen.values + scripts
      (batch.count, counts) = (chosen.rows.count, chosen.counts)
    }
    let threads = binding.threads(forRows: batch.count)
    return Piece(values: try expressions.map { try $0.values(batch, on: threads) }, counts: counts, firsts: firsts)
  }

  private func times(_ rows: SeriesSource.Rows) throws -> Vector {
    if let time = binding.source.timeColumn { return rows.columns[time] }
    // Without timestamps the rows count in their order, unless a function has a unit of time.
    guard sequences.allSatisfy({ $0.function.unitIndex == nil }) else {
      throw KernelError.value("the rows have no timestamps")
    }
    return try FixedVector(words: (0..<rows.count).map { Word($0) })
  }

  /// Applies `ServerLimit.equalTimestamps` to the partitions of tables. TDengine 3.4 takes any rows of a subquery.
  private func requireDistinctTimes(_ rows: SeriesSource.Rows, _ ranges: [Range<Int>]) throws {
    guard binding.context.owner.isPortable, sequences.contains(where: \.function.needsDistinctTimes),
      !binding.source.hasSecondKey, let source = binding.statement.source,
      binding.source.store != nil || source.isInnerJoinOfTables
    else { return }
    let ticks = try times(rows).words
    for call in sequences {
      // `diff` and `derivative` pass over nulls first.
      let values = call.function.readsOneRowAtATime ? try call.input.values(rows.batch(now: binding.context.now)) : nil
      for range in ranges {
        let read = range.filter { values?.isNull(at: $0) != true }
        if zip(read, read.dropFirst()).contains(where: { ticks[$0] == ticks[$1] }) {
          throw ServerLimit.equalTimestamps.refusal(at: source.span)
        }
      }
    }
  }
}

extension QueryBinding {
  /// The columns that `*` or `t.*` stands for; nil for any other item.
  func listedColumns(_ item: SelectItem) throws -> [Int]? {
    switch item.expression.kind {
    case .star: return source.columns.indices.filter { source.columns[$0].isListed }
    case .starOf(let table):
      let name = table.seriesName?.seriesText
      let columns = source.columns.indices.filter { source.columns[$0].isListed && source.columns[$0].table == name }
      guard !columns.isEmpty else { throw KernelError(.name, "there is no table `\(name ?? "")` in the query") }
      return columns
    default: return nil
    }
  }
}
