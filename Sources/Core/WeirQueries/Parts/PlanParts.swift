import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs a `LogicalPlan` in parts. `PlanExecution` does the work: it gets the plan with a part in place of a table.
package struct PlanParts {
  let frame: Frame
  let budget: PartBudget
  /// The columns that the query may read; nil for all.
  private var reads: ColumnReads?

  package init(_ plan: LogicalPlan, reading reads: ColumnReads?, _ budget: PartBudget, _ frame: Frame) {
    self.frame = frame
    self.budget = budget
    self.reads = reads
    self.reads?.columns.formUnion(plan.testedColumns)
  }

  /// Hands on the rows of a plan in at least one part.
  /// - Parameter joinsPartitions: whether small partitions may go together.
  func scan(
    _ plan: LogicalPlan, inOrder: Bool, joinsPartitions: Bool = true, _ take: (SourceRows) throws -> Void
  ) throws {
    try withoutActuallyEscaping(take) {
      try scan(plan, inOrder: inOrder, joinsPartitions: joinsPartitions, into: PartSink($0))
    }
  }

  /// The receiver of the parts. For a closure, the compiler would copy the whole scan for each caller.
  private final class PartSink {
    let take: (SourceRows) throws -> Void

    init(_ take: @escaping (SourceRows) throws -> Void) { self.take = take }
  }

  @inline(never)
  private func scan(_ plan: LogicalPlan, inOrder: Bool, joinsPartitions: Bool, into sink: PartSink) throws {
    let take = sink.take
    try NestingLimit.checkStack("the joins are nested too deeply")
    guard case .table(let source) = plan.step else {
      if let join = try PartedJoin(plan, inOrder: inOrder, frame) { return try join.scan(self, take) }
      return try rows(plan, inOrder: inOrder).forEachPart(budget, take)
    }
    func filter(_ all: SourceRows) throws {
      try all.forEachPart(budget) { part in
        var table = plan.replaced(by: part)
        table.filters = plan.filters
        try take(try rows(table, inOrder: inOrder))
      }
    }
    let first = plan.columns.lowerBound
    switch source.kind {
    case .rows(let all): try filter(all)
    case .unread(let table): try filter(table.rows(where: plan.filters, firstColumn: first, name: source.name, frame))
    case .segments(let view):
      let tests = try PartitionPruning.tests(plan.filters, view, firstColumn: first, frame)
      let segments = try SegmentSource(view, name: source.name, tests, frame.session)
      try segments.forEach(segments.units(rowsMax: joinsPartitions ? budget.partRowsMin : 0), filter)
    case .subquery(let table):
      let implied = plan.filters.compactMap { $0.implied { .column($0 - first) } }
      try table.forEachPart(
        source.layout, implied: implied, unread: plan.unreadColumns, inOrder: inOrder, budget, filter)
    case .join: preconditionFailure("a join is not a table")
    }
  }

  func rows(_ plan: LogicalPlan, inOrder: Bool) throws -> SourceRows {
    try PlanExecution(frame).rows(plan).sourceRows(plan.layout, in: inOrder ? .rows : .none, frame)
  }

  /// The columns of a plan's rows that later steps may read.
  package func choice(_ rows: SourceRows, of plan: LogicalPlan) -> ColumnChoice {
    ColumnChoice(rows) { reads?.mayName(plan.columns.lowerBound + $0, $1) ?? true }
  }
}

extension LogicalPlan {
  /// A plan that gives these rows in place of the own ones.
  package func replaced(by rows: SourceRows) -> LogicalPlan {
    var table = OpenSource(rows, name: layout.name, span: .none)
    if case .table(let source) = step { table = OpenSource(rows, name: source.name, span: source.span) }
    return LogicalPlan(step: .table(table), layout: layout, columns: columns)
  }

  /// The columns that its conditions and keys read.
  fileprivate var testedColumns: [Int] {
    let own = (filters + movedConditions).flatMap(\.columns)
    let columns = { (keys: [JoinKey]) in keys.flatMap { $0.left.columns + $0.right.columns } }
    switch step {
    case .table: return own
    case .join(let join, let left, let right):
      return own + columns(join.keys) + (join.conditions ?? []).flatMap(\.columns) + left.testedColumns
        + right.testedColumns
    case .innerJoin(let inputs, let keys): return own + columns(keys) + inputs.flatMap(\.testedColumns)
    }
  }
}

extension SegmentSource {
  /// The chosen partitions, of which consecutive ones go together up to so many rows.
  package func units(rowsMax: Int) -> [[Int]] {
    var units: [[Int]] = []
    var rows = 0
    // Partitions that go together are copied, and the size of strings and lists is not known before.
    let rowsMax = view.shape.columns.contains { $0.storage == .string || $0.storage.isNested } ? rowsMax / 64 : rowsMax
    for partition in chosen {
      let count = view.rowCount(of: partition)
      if units.isEmpty || rows + count > rowsMax {
        units.append([])
        rows = 0
      }
      units[units.count - 1].append(partition)
      rows += count
    }
    return units
  }

  /// Opens one unit after the other, so that its columns are freed with it. Calls `take` at least once.
  func forEach(_ units: [[Int]], _ take: (SourceRows) throws -> Void) throws {
    try WorkProgress.counting(to: units.count) {
      for unit in units.isEmpty ? [[]] : units {
        try take(SourceRows(SegmentRows(view.shape, try unit.map { SegmentRows.Piece(try view.open($0)) }), name: name))
        WorkProgress.add(1)
      }
    }
  }
}
