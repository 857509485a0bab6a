import WeirRuntime
import WeirStorage
import WeirSyntax
import WeirTables

/// An `update` or `delete` on a table on disk. Its `SplitPlan` finds the rows and their new values in the table as it
/// was before the statement. The partitions are then rewritten one by one, and committed together.
final class StoredChange {
  /// Gives the new values, and the rows that the statement matches: nil for all, and -1 for none.
  /// - Parameter isPart: whether the rows are only some of the table. Values are not needed then if no row matches.
  typealias Compute = (_ rows: SourceRows, _ isPart: Bool) throws -> (values: [Vector], rows: [Int]?)
  /// Gives the change of one partition, from its matched rows in ascending order and their values.
  typealias Edit = (_ partition: any PartitionRows, _ rows: [Int]?, _ values: [Vector]) throws -> PartitionEdit

  private let editor: PartitionEditor
  private let segments: SegmentSource
  private let plans: QueryPlans
  private let frame: Frame
  private let edit: Edit
  /// The number of the first row of each partition, and the number of all rows.
  private let starts: [Int]
  /// The partition whose matches are being collected, by its index among the chosen ones.
  private var current = 0
  private var pendingRows: [Int] = []
  private var pendingValues: [ColumnBuilder] = []
  /// The number of the matches that were rewritten.
  private(set) var matchCount = 0

  init(_ editor: PartitionEditor, name: String?, _ plans: QueryPlans, _ frame: Frame, edit: @escaping Edit) {
    self.editor = editor
    self.plans = plans
    self.frame = frame
    self.edit = edit
    segments = SegmentSource(editor.view, name: name, chosen: editor.partitions)
    starts = editor.partitions.reduce(into: [0]) { $0.append($0[$0.count - 1] + editor.view.rowCount(of: $1)) }
  }

  private var rowCount: Int { starts[starts.count - 1] }

  /// - Parameter isJoined: whether `compute` joins the rows that it is given, and so needs all at once.
  func run(isJoined: Bool, _ compute: Compute) throws {
    let session = frame.session
    let budget = PartBudget(session, bytesMax: .max)
    let units = segments.units(rowsMax: budget.partRowsMin)
    func whole() throws -> (values: [Vector], rows: [Int]?) { try compute(try segments.rows(), false) }
    guard !isJoined, rowCount > budget.partRowsMin else { return try finish(try whole()) }
    let shape = try query(over: SourceRows(SegmentRows(segments.view.shape, []), name: segments.name), from: 0)
    let split = try SplitPlan(shape, for: .rewriting, rowCount: rowCount)
    switch split.step {
    case .map:
      var start = 0
      try session.sharingMemberIndexes {
        try session.step(split.text) {
          try segments.forEach(units) { part in
            let (values, rows) = try compute(part, true)
            try add(values, at: rows, among: start..<start + part.rowCount)
            start += part.rowCount
          }
        }
      }
      try flush()
    case .exchange where shape.limitsGroups:
      if let found = try QueryAttempt.run(shape, rowCount: rowCount, canGoInParts: { true }, body: whole) {
        return try finish(found)
      }
      try runInParts(shape, split, units)
    default:
      do { try finish(try whole()) } catch { throw split.obstacle?.explaining(error) ?? error }
    }
  }

  /// The query of the statement over some rows. With `context by`, its last item is the number of each row.
  private func query(over rows: SourceRows, from start: Int) throws -> QueryExecution {
    var numbered = rows
    if !plans.statement.grouping.isEmpty {
      numbered.append(RowNumberColumn.name, try Vector.rowNumbers(start..<start + rows.rowCount))
    }
    return QueryExecution(try plans.plan(changing: numbered, frame, isPartitioned: true), numbered, frame)
  }

  /// Computes the groups of `context by` bucket by bucket, and sorts their rows back into the order of the table.
  private func runInParts(_ shape: QueryExecution, _ split: SplitPlan, _ units: [[Int]]) throws {
    let budget = PartBudget(frame.session).shared(by: 2)
    let sorter = RowSorter(budget)
    var start = 0
    let parted = PartedQuery(shape: shape, split: split, budget: budget) { [self] _, take in
      try segments.forEach(units) { rows in
        try rows.forEachPart(budget) { part in
          try take(try query(over: part, from: start))
          start += part.rowCount
        }
      }
    }
    try parted.run(inOrder: false) { try sorter.add($0.columns, keys: [SortKey($0.columns[$0.columns.count - 1])]) }
    try sorter.finish { columns in
      try add(columns.dropLast(), at: try RowNumberColumn.rows(columns[columns.count - 1]), among: 0..<rowCount)
    }
    try flush()
  }

  // MARK: Rewriting

  /// Rewrites the partitions from the matches among all rows, which a join or `context by` gives in any order.
  private func finish(_ found: (values: [Vector], rows: [Int]?)) throws {
    var (values, rows) = found
    if let given = rows, given.first == -1 || zip(given, given.dropFirst()).contains(where: { $0 > $1 }) {
      let numbers = try FixedVector.ofIntegers(.long, count: given.count) { Int64(given[$0]) }
      // The sort is stable, so the last value of a row that is met twice stays the last.
      let order = try SortKernel.order(keys: [SortKey(numbers)], threads: frame.session.host.threads)
        .filter { given[$0] >= 0 }
      values = try values.map { try $0.gather(order) }
      rows = order.map { given[$0] }
    }
    try add(values, at: rows, among: 0..<rowCount)
    try flush()
  }

  /// Collects matches, and rewrites each partition whose matches are complete.
  /// - Parameters:
  ///   - rows: ascending, counted from the start of `range`; nil for all its rows.
  ///   - range: the rows of whole partitions.
  private func add(_ values: [Vector], at rows: [Int]?, among range: Range<Int>) throws {
    let count = rows?.count ?? range.count
    var next = 0
    while next < count {
      let first = range.lowerBound + (rows?[next] ?? next)
      if first >= starts[current + 1] {
        try flush()
        current = starts.partitionPoint(where: { $0 <= first }) - 1
      }
      let (start, end) = (starts[current] - range.lowerBound, starts[current + 1] - range.lowerBound)
      let last = rows.map { $0.partitionPoint(where: { $0 < end }) } ?? end
      let own = values.map { $0.slice(next, last - next) }
      if let rows {
        if pendingRows.isEmpty { pendingValues = own.map { ColumnBuilder(capacity: $0.count) } }
        for (index, column) in own.enumerated() { try pendingValues[index].add(.vector(column), count: column.count) }
        pendingRows += rows[next..<last].map { $0 - start }
      } else {
        try rewrite(nil, own)
      }
      next = last
    }
  }

  private func flush() throws {
    guard !pendingRows.isEmpty else { return }
    try rewrite(pendingRows, try pendingValues.map { try $0.finish() })
    pendingRows = []
    pendingValues = []
  }

  private func rewrite(_ rows: [Int]?, _ values: [Vector]) throws {
    matchCount += rows?.count ?? starts[current + 1] - starts[current]
    try editor.change(editor.partitions[current]) { try edit($0, rows, values) }
  }
}
