import WeirRuntime
import WeirSyntax
import WeirTables

/// The rows that `top` or `limit` lets a query show, where no value depends on the other rows. The rest can be left out
/// early, also partition by partition. `GroupLimit` does the same for groups.
struct LimitedRows {
  let count: Int
  /// Whether they are the last rows, as for a negative `limit`.
  let fromEnd: Bool

  private static let clauses: ClauseSet = [.surrounding, .conditions, .distinct, .grouping, .order, .top, .limit, .map]

  /// - Returns: nil for a query that needs all its rows.
  init?(_ query: QueryExecution) throws {
    let statement = query.statement
    guard Shortcut.topRows.isOn, statement.top != nil || statement.limit != nil, statement.hasOnly(Self.clauses),
      try query.items().allSatisfy({ try $0.column != nil || $0.names.count <= 1 && $0.value.isElementwise(query) })
    else { return nil }
    (count, fromEnd) = try LimitedRows.shown(by: query)
    guard count > 0 else { return nil }
  }

  /// The number of rows from the start or the end among which are those that `top` and `limit` leave.
  static func shown(by query: QueryExecution) throws -> (count: Int, fromEnd: Bool) {
    // A negative limit takes the last rows: the range of very many rows tells.
    let range = try query.rowRange(1 << 40)
    return range.upperBound == 1 << 40 ? (range.count, true) : (range.upperBound, false)
  }
}

/// Leaves out the rows that a query with `order by` and a limit would not show, before its items are computed. It takes
/// all rows at once, or one unit of partitions after another.
struct CandidateRows {
  private let shown: LimitedRows
  private let order: [(value: PlannedExpression, item: OrderItem)]
  private var bound: SortBound?

  private static let clauses: ClauseSet = [.surrounding, .conditions, .order, .top, .limit, .map]

  /// - Returns: nil for a query that needs all its rows.
  init?(_ query: QueryExecution) throws {
    let statement = query.statement
    guard !statement.order.isEmpty, statement.hasOnly(Self.clauses),
      let shown = try LimitedRows(query), !shown.fromEnd,
      shown.count <= 1 << 12, let keys = try CandidateRows.order(of: query)
    else { return nil }
    self.shown = shown
    order = keys
    // A name that is no column may be that of an item.
    for key in order.map(\.value) {
      var collector = NameCollector()
      collector.visit(key.expression)
      let isKnown = { (name: String) in
        query.source.index(of: name) != nil || query.binder.lowerer.function(named: name) != nil
      }
      guard !collector.names.isEmpty, collector.names.allSatisfy(isKnown),
        try query.frame.tolerating({ try key.isElementwise(query) || key.isColumnOfEachRow(query) }) == true
      else { return nil }
    }
  }

  /// The keys of `order by` over the columns of the source; nil where one calculates with the name of an item.
  private static func order(of query: QueryExecution) throws -> [(value: PlannedExpression, item: OrderItem)]? {
    // An item hides the source's column of its name, also with an automatic name, unless it is that column.
    let items = try query.items().filter { item in
      guard !item.isNamed, let column = query.binder.column(item.value.expression) else { return true }
      return column != query.source.index(of: item.names[0])
    }
    var keys: [(value: PlannedExpression, item: OrderItem)] = []
    for key in query.statement.order {
      var collector = NameCollector()
      collector.visit(key.expression)
      let names = Set(collector.names.map { $0.lowercased() })
      let named = items.filter { item in item.names.contains { names.contains($0.lowercased()) } }
      if named.isEmpty {
        keys.append((PlannedExpression(key.expression), key))
      } else {
        guard named.count == 1, case .name(let name) = key.expression.kind, named[0].names == [name.text],
          [nil, named[0].column].contains(query.source.index(of: name.text))
        else { return nil }
        keys.append((named[0].value, key))
      }
    }
    return keys
  }

  /// Leaves out the blocks whose rows all sort after those that the query shows, by the first key of `order by`. The
  /// best blocks are read first, to find how good a row has to be.
  /// - Parameter filtered: gives the query over some pieces, after its conditions.
  func narrow(
    _ pieces: [SegmentRows.Piece], _ shape: QueryExecution,
    filtered: ([SegmentRows.Piece]) throws -> QueryExecution
  ) throws -> [SegmentRows.Piece] {
    guard let (key, item) = order.first, item.nulls == nil,
      let column = (try key.bound(shape).node as? ColumnNode)?.index,
      let blocks = try BlockRanges(pieces, column: column)
    else { return pieces }
    let ranked = blocks.bestFirst(isDescending: item.isDescending)
    var left = Array(0..<blocks.count)
    var size = 1
    while size * 4 <= left.count, size <= ranked.count {
      let sample = ranked.prefix(size).sorted()
      let values = try filtered(blocks.pieces(of: sample)).rows.column(column)
      let best = try SortKernel.firstRows(shown.count, keys: [SortKey(values, descending: item.isDescending)])
      if best.count == shown.count, let limit = OrderKey.of(values, at: best[shown.count - 1]) {
        left = blocks.reaching(limit, isDescending: item.isDescending, lastTie: order.count == 1 ? sample.last : nil)
        if size >= shown.count { break }
      }
      size = size < shown.count ? min(size * 8, shown.count) : size * 8
    }
    return blocks.pieces(of: left)
  }

  /// Keeps the candidates among the rows of an execution.
  /// - Precondition: the rows come after those of earlier calls.
  mutating func choose(in query: QueryExecution) throws {
    func sortKey(_ key: (value: PlannedExpression, item: OrderItem)) throws -> SortKey? {
      guard let column = try query.value(of: key.value).vector, column.count == query.rows.rowCount,
        !column.storage.isNested
      else { return nil }
      return SortKey(column, descending: key.item.isDescending, nullsFirst: key.item.nulls.map { $0 == .first })
    }
    // The whole query reports a key that is no column.
    guard query.rows.rowCount > 0, var first = try sortKey(order[0]) else { return }
    let threads = query.session.host.threads
    // The kernel finds the best of one column of numbers as fast by itself.
    let usesBound = order.count > 1 || first.vector.type.isLiteral
    // The bound of earlier rows is of little use where the order runs against that of the rows.
    for isSampled in usesBound ? [false, true] : [] {
      let own = isSampled ? try SortBound.sampled(first: shown.count, of: first) : bound
      guard let rows = try own?.candidates(first.vector, threads), rows.count < first.vector.count else { continue }
      query.rows.keep(rows)
      first = SortKey(
        try first.vector.gather(rows, threads), descending: first.descending, nullsFirst: first.nullsFirst)
    }
    guard query.rows.rowCount > shown.count else { return }
    let sortKeys = try [first] + order.dropFirst().compactMap(sortKey)
    guard sortKeys.count == order.count else { return }
    let best = try SortKernel.firstRows(shown.count, keys: sortKeys, threads: threads)
    if let last = best.last, usesBound {
      bound = try SortBound(
        sortKeys[0].vector, at: last, isDescending: sortKeys[0].descending, keepsTies: order.count > 1)
    }
    query.rows.keep(best.sorted())
  }
}
