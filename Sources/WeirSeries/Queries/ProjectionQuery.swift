import WeirSyntax
import WeirTables

/// A query that gives values of rows as they are.
struct ProjectionQuery {
  private let binding: QueryBinding
  private let columns: [SeriesColumn]
  private let expressions: [VectorExpression]
  private let hiddenCount: Int
  private let scope: ItemScope
  private var sequences: [SequenceCall] { scope.sequences }

  init(_ binding: QueryBinding) throws {
    self.binding = binding
    let scope = ItemScope(binding)
    let binder = binding.context.binder(scope)
    var columns: [SeriesColumn] = []
    var expressions: [VectorExpression] = []
    for item in binding.statement.items {
      if let listed = try binding.listedColumns(item) {
        for index in listed {
          let expression = binding.rows.use(index)
          columns.append(SeriesColumn(name: binding.source.columns[index].name, type: expression.type))
          expressions.append(expression)
        }
      } else {
        let expression = try binder.bind(item.expression)
        columns.append(SeriesColumn(name: binding.context.name(of: item), type: expression.type))
        expressions.append(expression)
      }
    }
    let hidden = OrderClause(binding.statement, binding.context).expressions
    for expression in hidden {
      let bound = try binder.bind(expression)
      columns.append(SeriesColumn(name: "", type: bound.type))
      expressions.append(bound)
    }
    (self.columns, self.expressions, hiddenCount, self.scope) = (columns, expressions, hidden.count, scope)
  }

  /// - Parameter rowsMax: the query shows no row after so many in its order; nil where it may show any.
  func run(rowsMax: Int? = nil) throws -> SeriesResult {
    let isPlain = sequences.isEmpty && binding.keys.isEmpty
    let count = isPlain && !binding.statement.isDistinct ? rowsMax : nil
    let order = OrderClause(binding.statement, binding.context)
    let first = count.map { count in
      QueryBinding.FirstRows(count: count, order: columnOrder(order)) { try firstRows(count, of: $0, order) }
    }
    let rows = try binding.filteredRows(binding.used, first: first)
    if isPlain { return try result(rows, partition: 0) }
    let parts = try self.parts(rows)
    guard !sequences.isEmpty || parts.count > 1 else { return try result(rows, partition: 0) }
    var all = SeriesResult(
      columns: columns, values: try columns.map { try $0.type.form.stored.empty(capacity: rows.count) }, count: 0,
      partitions: [], hiddenCount: hiddenCount)
    for (partition, part) in parts.enumerated() {
      var own = rows
      try own.keep(part)
      try all.append(result(own, partition: partition))
    }
    return all
  }

  private func columnOrder(_ order: OrderClause) -> TableScan.ColumnOrder? {
    guard let key = order.firstKey(among: columns, hiddenCount: hiddenCount), let column = expressions[key.place].column
    else { return nil }
    return TableScan.ColumnOrder(column: column, isDescending: key.isDescending, nullsFirst: key.nullsFirst)
  }

  /// The rows of a batch that are among its first in the order of the query, ascending.
  private func firstRows(_ count: Int, of batch: RowBatch, _ order: OrderClause) throws -> [Int] {
    guard count < batch.count, !binding.statement.order.isEmpty else { return Array(0..<min(count, batch.count)) }
    let result = SeriesResult(
      columns: columns, values: try expressions.map { try $0.values(batch) }, count: batch.count, partitions: [],
      hiddenCount: hiddenCount)
    return try SortKernel.firstRows(count, keys: try order.keys(result)).sorted()
  }

  private func result(_ rows: SeriesSource.Rows, partition: Int) throws -> SeriesResult {
    var batch = RowBatch(rows.columns, count: rows.count, now: binding.context.now)
    if !sequences.isEmpty {
      let chosen = try SequenceCall.run(sequences, batch, times: try times(rows))
      for call in scope.scripts { try call.run(batch, chosen) }
      var kept = rows
      try kept.keep(chosen)
      (batch.columns, batch.count) = (kept.columns, kept.count)
    }
    return SeriesResult(
      columns: columns, values: try expressions.map { try $0.values(batch) }, count: batch.count,
      partitions: [Int](repeating: partition, count: batch.count), hiddenCount: hiddenCount)
  }

  private func times(_ rows: SeriesSource.Rows) throws -> Vector {
    guard let time = binding.source.timeColumn else { throw KernelError.value("the rows have no timestamps") }
    return rows.columns[time]
  }

  /// The rows of each partition. Where a function looks at several of them, they lie in the order of their time, or the
  /// other way round if a subquery gives them so.
  private func parts(_ rows: SeriesSource.Rows) throws -> [[Int]] {
    let batch = RowBatch(rows.columns, count: rows.count, now: binding.context.now)
    let ticks = sequences.isEmpty || binding.source.isDescending ? nil : try times(rows)
    let keys = try binding.keys.map { try $0.expression.values(batch) }
    let order = try PartitionOrder(keys: keys, times: ticks, count: rows.count)
    let parts = order.partitions.map { range in order.rows.map { Array($0[range]) } ?? Array(range) }
    guard let ticks, binding.source.hasSecondKey, sequences.contains(where: \.function.readsOneRowAtATime) else {
      return parts
    }
    return parts.map { sorted in
      zip([-1] + sorted, sorted).filter { before, row in
        before < 0 || ticks.integer(at: row) != ticks.integer(at: before) || rows.tables[row] != rows.tables[before]
      }.map(\.1)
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
