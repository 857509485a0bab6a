import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// Reading the rows that the conditions of a query leave.
extension QueryBinding {
  /// The columns that the items and `rowFilter` read.
  var rowColumns: Set<Int> { rows.named.union(rowFilterColumns) }

  private var expressions: [Expression] {
    statement.conditions + statement.computedExpressions
      + (statement.partition + statement.grouping.flatMap(\.keys)).map(\.expression)
  }

  /// Whether the expressions give the same for parts of the rows as for all at once. A function of the script language
  /// may look at a whole column.
  /// - Precondition: the items have been bound.
  var isRowWise: Bool {
    context.caller?.hasCalls != true && !expressions.contains { $0.calledFunctions.contains("rand") }
  }

  /// Whether the expressions are operators and aggregates alone, which share no state.
  private var isThreadSafe: Bool {
    func isPattern(_ part: Expression) -> Bool {
      if case .infix(_, let word, _) = part.kind { word.seriesName?.text.lowercased() != "in" } else { false }
    }
    return expressions.allSatisfy {
      $0.calledFunctions.isSubset(of: AggregateFunction.names) && !$0.contains(isPattern)
    }
  }

  /// The ordinals of the tables for which `tableFilter` holds.
  func tables() throws -> [Int] {
    let all = source.ordinals
    guard let tableFilter else { return all }
    return try tableFilter.trueRows(in: try source.childRows(all, now: context.now)).map { all[$0] }
  }

  /// Below so many rows a scan is not worth a second thread, nor giving up the lock.
  private static let sharedRowsMin = 100_000

  /// Runs a scan with the threads that it may use. Where that is safe, other statements go on meanwhile.
  func reading<Value>(_ scan: TableScan, _ body: (any Threads) throws -> Value) throws -> Value {
    guard scan.store.rowCount >= Self.sharedRowsMin, isThreadSafe else { return try body(SerialThreads()) }
    let threads = context.site.site.host.threads
    return try context.readsOneSnapshot ? context.site.withoutLock { try body(threads) } : body(threads)
  }

  /// The rows that a query with a limit shows.
  struct FirstRows {
    let count: Int
    let order: TableScan.ColumnOrder?
    /// Gives the rows of a batch that can be among them, ascending.
    let choose: (RowBatch) throws -> [Int]
  }

  /// The rows that the conditions leave.
  /// - Parameter first: lets other rows be left out. It does not count where all rows are needed at once.
  func filteredRows(_ used: Set<Int>, first: FirstRows? = nil) throws -> SeriesSource.Rows {
    if source.store != nil, isRowWise {
      var scan = try TableScan(source, ticks: bounds.range, tables: try tables())
      if rowFilter == nil, let first, let order = first.order { scan.keepFirstRows(first.count, by: order) }
      let choose = first?.choose
      return try reading(scan) { try scan.rows(used, filter: rowFilter, now: context.now, threads: $0, choose: choose) }
    }
    var rows = try source.read(used, bounds.range)
    guard let filter else { return rows }
    let kept = try filter.trueRows(in: RowBatch(rows.columns, count: rows.count, now: context.now))
    if kept.count < rows.count { try rows.keep(kept) }
    return rows
  }
}
