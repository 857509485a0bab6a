import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Rows in groups: their columns in group order, and expressions over the rows of each group, by a function's grouped
/// kernel where it has one.
final class QueryGroups {
  let query: QueryExecution
  let grouping: RowGrouping
  /// The groups in the order in which they come; nil for that of their numbers.
  private let order: [Int]?
  /// The rows in group order and where each group begins, when they are not just the groups' rows in their own order.
  private let chosen: (rows: [Int], offsets: [Int])?
  private lazy var counts = grouping.counts()
  /// Where each group begins, by its place and by its number. Not asked for by kernels that run over all rows at once.
  private lazy var layout = QueryGroups.layout(counts, order ?? Array(counts.indices))
  private(set) lazy var rows: [Int] = chosen?.rows ?? grouping.rows(from: layout.starts)
  private(set) lazy var arranged = query.rows.arranged(rows)
  private var columns: [Int: Vector] = [:]
  /// The columns that have one value in each group, with these values in the order of the groups.
  var keys: [Int: () throws -> Vector] = [:]
  private var arrangedGrouping: RowGrouping?

  /// - Parameter order: the groups in the order in which they come; nil for that of their numbers.
  init(_ query: QueryExecution, _ grouping: RowGrouping, order: [Int]? = nil) {
    self.query = query
    self.grouping = grouping
    self.order = order
    chosen = nil
  }

  /// Groups whose rows are sorted or chosen.
  /// - Parameter rows: for every group, in the order in which they come, its rows.
  init(_ query: QueryExecution, _ grouping: RowGrouping, rows: [Int], offsets: [Int]) {
    self.query = query
    self.grouping = grouping
    order = nil
    chosen = (rows, offsets)
  }

  private static func layout(_ counts: [Int], _ order: [Int]) -> (offsets: [Int], starts: [Int]) {
    var offsets = [0]
    offsets.reserveCapacity(order.count + 1)
    var starts = [Int](repeating: 0, count: order.count)
    var next = 0
    for group in order {
      starts[group] = next
      next += counts[group]
      offsets.append(next)
    }
    return (offsets, starts)
  }

  /// Where each group begins in the arranged rows, in the order of the groups; one more than there are groups.
  var offsets: [Int] { chosen?.offsets ?? layout.offsets }
  var groupCount: Int { chosen.map { $0.offsets.count - 1 } ?? grouping.groupCount }
  var rowCount: Int { chosen?.rows.count ?? grouping.rowCount }
  func range(_ group: Int) -> Range<Int> { offsets[group]..<offsets[group + 1] }

  /// Whether each group has the rows that `grouping` gives it, in the order of the source.
  var hasRowsOfSource: Bool { chosen == nil }

  /// The groups of the arranged rows, numbered in the order in which they come.
  func groupingOfArranged() throws -> RowGrouping {
    if let arrangedGrouping { return arrangedGrouping }
    let (numbers, offsets) = (try FixedVector(.int, count: groupCount), offsets)
    for group in 0..<groupCount { numbers.pointer(Int32.self)[group] = Int32(group) }
    guard let ids = try numbers.repeatedRuns(offsets) as? FixedVector else { preconditionFailure("ids are integers") }
    let firstRows = (0..<groupCount).map { offsets[$0] < offsets[$0 + 1] ? offsets[$0] : -1 }
    let made = RowGrouping(ids: ids, groupCount: groupCount, firstRows: firstRows, threads: grouping.threads)
    arrangedGrouping = made
    return made
  }

  /// Values by the numbers of the groups, in the order in which the groups come.
  /// - Precondition: `hasRowsOfSource`.
  func inOrderOfGroups(_ values: Vector) throws -> Vector { try order.map { try values.gather($0) } ?? values }

  // MARK: Columns

  /// A column in group order.
  func column(_ index: Int) throws -> Vector {
    if let known = columns[index] { return known }
    let vector =
      try keys[index]?().repeatedRuns(offsets)
      ?? (chosen == nil ? inGroupOrder(try query.rows.column(index)) : arranged.column(index))
    columns[index] = vector
    return vector
  }

  /// The values of a row-wise expression in group order; nil when it gives no column.
  func column(of expression: PlannedExpression) throws -> Vector? {
    let bound = try expression.bound(query)
    if let own = bound.node as? ColumnNode { return try column(own.index).sharingHeader() }
    guard chosen != nil else {
      return try query.evaluate(bound).vector.flatMap { $0.count == rowCount ? try inGroupOrder($0) : nil }
    }
    let few = QueryExecution(query.plan, query.source, query.frame)
    few.rows = arranged
    return try few.evaluate(bound).vector.flatMap { $0.count == rowCount ? $0 : nil }
  }

  /// A vector with a value for each row, in group order.
  func inGroupOrder(_ vector: Vector) throws -> Vector {
    try chosen == nil ? grouping.arranged(vector, from: layout.starts) : vector.gather(rows)
  }

  /// Puts several columns in group order at once.
  func prepare(_ indices: Set<Int>) throws {
    let missing = indices.filter { columns[$0] == nil }.sorted()
    guard missing.count > 1, rowCount >= RowPieces.parallelRowsMin, chosen == nil else { return }
    let sources = try missing.map { try query.rows.column($0) }
    let starts = layout.starts
    let results = ParallelColumns(count: missing.count)
    try query.session.host.threads.forEachParallel(missing.count) { place in
      results.set(place, try grouping.arranged(sources[place], from: starts))
    }
    for (place, index) in missing.enumerated() { columns[index] = results[place] }
  }

  // MARK: Values

  /// Makes the sums of the columns that several calls will ask for, all in one pass.
  func prepareSums(_ columns: [Int]) throws {
    guard columns.count > 1 else { return }
    do { try grouping.prepareSums(try columns.map { try query.rows.column($0) }) } catch {
      throw ScriptError(error, at: query.statement.span)
    }
  }

  func rowCounts() throws -> Vector {
    let result = try FixedVector(.int, count: grouping.groupCount)
    for (group, count) in counts.enumerated() { result.pointer(Int32.self)[group] = Int32(count) }
    return result
  }

  /// The number of rows of each group, in the order in which they come.
  func sizes() throws -> Vector {
    guard let offsets = chosen?.offsets else { return try inOrderOfGroups(rowCounts()) }
    let result = try FixedVector(.int, count: groupCount)
    for group in 0..<groupCount { result.pointer(Int32.self)[group] = Int32(offsets[group + 1] - offsets[group]) }
    return result
  }

  /// Interprets an expression on the rows of each group.
  func forEachGroup(_ bound: BoundExpression, _ body: (Int, borrowing Cell) throws -> Void) throws {
    let slices: RowSlices
    do {
      slices = RowSlices(columnCount: query.rows.columns.count, try bound.columns.map { ($0, try column($0)) })
    } catch { throw ScriptError(error, at: bound.node.span) }
    try query.session.attempt?.noteRun(of: query)
    for group in 0..<groupCount {
      try query.session.checkCancellation()
      slices.show(range(group))
      let value = try query.frame.evaluate(bound.node, over: slices.cells)
      do { try body(group, value) } catch { throw ScriptError(error, at: bound.node.span) }
    }
  }
}

extension RowGrouping {
  /// The same groups of some of the rows, at these positions in ascending order. Groups may lose all of theirs.
  func keeping(_ rows: [Int]) throws -> RowGrouping {
    let ids = try FixedVector(.int, count: rows.count)
    let (source, target) = (self.ids.pointer(Int32.self), ids.pointer(Int32.self))
    var firstRows = [Int](repeating: -1, count: groupCount)
    for (place, row) in rows.enumerated() {
      target[place] = source[row]
      if firstRows[Int(source[row])] < 0 { firstRows[Int(source[row])] = place }
    }
    return RowGrouping(ids: ids, groupCount: groupCount, firstRows: firstRows, threads: threads)
  }

  /// All rows in one group.
  static func single(rowCount: Int) throws -> RowGrouping {
    let ids = try FixedVector(.int, count: rowCount)
    ids.pointer(Int32.self).update(repeating: 0, count: rowCount)
    return RowGrouping(ids: ids, groupCount: rowCount > 0 ? 1 : 0, firstRows: rowCount > 0 ? [0] : [])
  }
}
