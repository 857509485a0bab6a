import WeirHost
import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// A table of partitions after `from`, and which of them the conditions of the query leave.
package struct SegmentSource {
  let view: any PartitionView
  /// Ascending.
  package let chosen: [Int]
  let name: String?

  /// - Parameters:
  ///   - query: over the columns of the partitions, without rows.
  ///   - implied: tests that follow from a query around it.
  init(
    _ view: any PartitionView, name: String?, _ query: QueryExecution, also implied: [PartitionPruning.Test] = []
  ) throws {
    let conjuncts = try PartitionPruning.conjuncts(view, query)
    let tests = conjuncts.compactMap(\.test) + implied
    let left = try PartitionPruning.partitions(view, tests, query)
    // The choice of partitions is a part of the result for `map`, for `partition(…)`, and for external partitions.
    let mayReadAll = !query.statement.isMap && query.plan.partitionChoices.isEmpty && view.isExact
    let ranges: RangePruning = RangePruning(view: view, session: query.session)
    chosen = !mayReadAll ? left : Shortcut.pruning.isOn ? try ranges.narrow(left, by: tests) : view.all
    let narrowed = try view.narrowed(by: tests) {
      try conjuncts.compactMap { try ColumnBound.ofPrefix($0.condition.expression, query.binder, view.shape) }
    }
    self.view = try narrowed.expecting(chosen) {
      // The query itself reports an item that is wrong.
      let reads = (try? query.items()).flatMap { ColumnReads(query.statement, items: $0) }
      return reads?.named(among: view.shape.names) ?? []
    }
    self.name = name
    query.session.access?.partitionsScanned = chosen.count
    query.session.access?.partitionsTotal = view.count
  }

  /// One of several tables of a query.
  package init(
    _ view: any PartitionView, name: String?, _ tests: [PartitionPruning.Test], _ session: SessionContext
  ) throws {
    let left: [Int] = try PartitionPruning.partitions(view, tests, session)
    chosen = try RangePruning(view: view, session: session).narrow(left, by: tests)
    self.view = try view.narrowed(by: tests).expecting(chosen) { [] }
    self.name = name
    session.access?.partitionsScanned += chosen.count
    session.access?.partitionsTotal += view.count
  }

  /// How much of the table is read.
  func describe(in profile: QueryProfile) {
    profile.add(rows: rowCount)
    noteShare(in: profile)
  }

  package var rowCount: Int { chosen.reduce(0) { $0 + view.rowCount(of: $1) } }

  package var share: String { "\(chosen.count) of \(view.count) partitions" }

  func noteShare(in profile: QueryProfile?) { profile?.note(share, partitionCount: chosen.count) }

  /// - Parameter chosen: nil for all partitions.
  init(_ view: any PartitionView, name: String?, chosen: [Int]? = nil) {
    self.view = view
    self.name = name
    self.chosen = chosen ?? view.all
  }

  /// The source for a query in a transaction, of which only the rows that the conditions select count as read. This
  /// evaluates them once more, so all of them have to compare a column with fixed values.
  func notingReads(_ plan: QueryPlan, _ frame: Frame) throws -> SegmentSource {
    func execution(_ pieces: [SegmentRows.Piece]) -> QueryExecution {
      QueryExecution(plan, SourceRows(SegmentRows(view.shape, pieces), name: name), frame)
    }
    guard let conditions = plan.columnConditions(execution([]).binder),
      ColumnTests(conditions, frame)?.conjuncts.allSatisfy({ $0.test != nil }) == true
    else { return self }
    let noted: any PartitionView = try view.notingReads(in: chosen) { rows in
      let query = execution([SegmentRows.Piece(rows)])
      try query.filterSource()
      return query.rows.parts[0]
    }
    return SegmentSource(noted, name: name, chosen: chosen)
  }

  /// The rows of the chosen partitions behind each other.
  func rows() throws -> SourceRows {
    SourceRows(SegmentRows(view.shape, try chosen.map { SegmentRows.Piece(try view.open($0)) }), name: name)
  }
}

/// The rows of several partitions, or the selected ones of them, concatenated. A column is concatenated when it is
/// first read.
package struct SegmentRows: Sendable {
  package struct Piece: Sendable {
    let rows: any PartitionRows
    /// Ascending; nil for all rows.
    var positions: [Int]?

    package init(_ rows: any PartitionRows, at positions: [Int]? = nil) {
      self.rows = rows
      self.positions = positions
    }

    var rowCount: Int { positions?.count ?? rows.rowCount }

    func column(_ index: Int) throws -> Vector {
      try positions.map { try rows.column(index, at: $0) } ?? rows.column(index)
    }
  }

  let shape: TableSnapshot
  /// None is empty, unless there is a single one.
  let pieces: [Piece]
  let rowCount: Int

  private static let mergedRowsMax: Int = 1 << 22

  package init(_ shape: TableSnapshot, _ pieces: [Piece]) {
    self.shape = shape
    self.pieces = pieces.count == 1 ? pieces : pieces.filter { $0.rowCount > 0 }
    rowCount = pieces.reduce(0) { $0 + $1.rowCount }
  }

  package func column(_ index: Int, _ threads: any Threads = SerialThreads()) throws -> Vector {
    if pieces.count == 1 { return try pieces[0].column(index) }
    let threads: any Threads = readsInParallel ? threads : SerialThreads()
    // A source that decodes its columns makes a dictionary for each piece. Large columns are not held twice for that.
    let mergesDictionaries: Bool =
      shape.columns[index].rowType == .string && pieces.contains { $0.rows.sparseRowsMax > 0 }
      && rowCount <= Self.mergedRowsMax && Shortcut.blocks.isOn
    let parts: [Vector]? =
      mergesDictionaries ? try threads.mapParallel(pieces.count) { try pieces[$0].column(index) } : nil
    if let parts, let merged = try Vector.concatenatedInDictionary(parts, threads) { return merged }
    return try Vector.concatenated(like: shape.columns[index], counts: pieces.map { $0.rowCount }, threads) {
      try parts?[$0] ?? pieces[$0].column(index)
    }
  }

  /// Whether several threads read the pieces of a column.
  var readsInParallel: Bool {
    pieces.count > 1 && pieces[0].rows.readsInParallel
      && pieces.reduce(0) { $0 + $1.rows.rowCount } >= RowPieces.parallelRowsMin
  }

  var hasMarkedRows: Bool { pieces.contains { $0.rows.hasMarkedRows } }

  /// Whether some piece can be read block by block.
  var hasBlocks: Bool { pieces.contains { $0.rows.blockCount > 0 } }

  /// The elements at some positions, taken from each piece before they are concatenated; nil when reading the whole
  /// column costs no more.
  package func column(_ index: Int, at positions: [Int], _ threads: any Threads = SerialThreads()) throws -> Vector? {
    let sparseRowsMax: Int = pieces.reduce(0) { $0 + $1.rows.sparseRowsMax }
    let areFew = positions.count * 64 <= rowCount && (sparseRowsMax > 0 || hasBlocks)
    let pays: Bool = sparseRowsMax > 0 ? positions.count <= sparseRowsMax : readsInParallel || hasMarkedRows
    guard areFew || positions.count < rowCount && pays else { return nil }
    let ascend = positions.indices.dropFirst().allSatisfy { positions[$0 - 1] <= positions[$0] }
    guard ascend || areFew else { return nil }
    let sorted = ascend ? positions : positions.sorted()
    guard sorted.first ?? 0 >= 0 else { return nil }
    let values = try SegmentRows(shape, SegmentRows.split(sorted, pieces)).column(index, threads)
    guard !ascend else { return values }
    return try values.gather(positions.map { position in sorted.partitionPoint(where: { $0 < position }) })
  }

  /// Some elements of a column, among them its least or greatest; nil when block statistics save little.
  func extremeCandidates(_ index: Int, isLargest: Bool) throws -> Vector? {
    guard let blocks = try BlockRanges(pieces, column: index) else { return nil }
    let chosen = blocks.holdingExtreme(isLargest: isLargest)
    return chosen.count * 2 <= blocks.count ? try SegmentRows(shape, blocks.pieces(of: chosen)).column(index) : nil
  }

  /// Positions among the rows of several pieces, ascending, as those of each.
  static func split(_ positions: [Int]?, _ pieces: [Piece]) -> [Piece] {
    guard let positions else { return pieces }
    if pieces.count == 1 { return [Piece(pieces[0].rows, at: SourceRows.compose(pieces[0].positions, positions))] }
    var (start, next) = (0, 0)
    return pieces.map { piece in
      let (first, offset, end) = (next, start, start + piece.rowCount)
      next = positions.partitionPoint(where: { $0 < end })
      var own = Array(positions[first..<next])
      for place in own.indices { own[place] &-= offset }
      start = end
      return Piece(piece.rows, at: SourceRows.compose(piece.positions, own))
    }
  }
}

extension SourceRows {
  package init(_ rows: SegmentRows, name: String?) {
    let columns = rows.shape.columns.enumerated().map { index, column in
      SourceColumn(DeferredColumn(index, of: rows), column.type, part: 0)
    }
    self.init(names: rows.shape.names, columns: columns, parts: [nil], rowCount: rows.rowCount)
    key = rows.shape.key
    if rows.pieces.count == 1, rows.pieces[0].positions == nil { keyed = rows.pieces[0].rows.keyed }
    if let name { qualify(name) }
  }
}
