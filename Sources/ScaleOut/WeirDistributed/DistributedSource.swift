import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The steps for the tables, joins and conditions of a query: one for each node of its `LogicalPlan`.
struct DistributedSource {
  /// The query over the columns of its source, without rows.
  let shape: QueryExecution
  let step: DistributedStep
  /// The columns that `step` gives.
  let choice: ColumnChoice
  /// The number of conditions that the steps apply.
  let movedCount: Int
  /// The reason why the other conditions need all rows; nil when there are none.
  let obstacle: SplitObstacle?

  init(_ query: DistributedQuery, _ written: QuerySource, _ frame: Frame) throws {
    var builder = SourceSteps(query: query, frame: frame)
    let source = try builder.open(written)
    shape = QueryExecution(try query.node.plans.plan(for: source.layout, frame.session), source.layout, frame)
    let split = try SplitConditions(shape.plan.terms, frame)
    if let error = split.firstError { throw error }
    movedCount = split.movedCount
    // The rules must not look at the results of subqueries, which are not known yet.
    let isLate = { (predicate: Predicate) in predicate.term?.bound.subqueries.isEmpty == false }
    var plan = try LogicalPlan(source, frame).rewritten(
      where: split.predicates.filter { !isLate($0) }, reading: nil, frame)
    plan.filters += split.predicates.filter(isLate)
    var statement = query.node.statement
    let reads = builder.hasHiddenReads ? nil : ColumnReads(statement, items: try shape.items())
    builder.parts = PlanParts(plan, reading: reads, PartBudget(frame.session, bytesMax: 0), frame)
    statement.source = nil
    statement.conditions.removeFirst(movedCount)
    let later = reads == nil ? nil : ColumnReads(statement, items: try shape.items())
    choice = ColumnChoice(source.layout) { later?.mayName($0, $1) ?? true }
    step = try builder.step(plan, giving: choice, isRoot: true)
    obstacle = statement.conditions.first.map {
      SplitObstacle(split.obstacle ?? "this condition may look at other rows", at: $0.span)
    }
  }
}

private struct SourceSteps {
  let query: DistributedQuery
  let frame: Frame
  var parts: PlanParts?
  /// Whether the query may read columns that none of its words names.
  private(set) var hasHiddenReads = false
  /// The Dask frames and the subqueries, with the names of the frames.
  private var origins: [ObjectIdentifier: (name: String, table: DistributedPlan.Large)] = [:]

  /// Smaller row groups and files go together in one partition.
  private static let partitionRows = 1 << 20
  /// Files with no more rows go to every worker that joins them.
  private static let smallRowsMax = 1 << 17

  init(query: DistributedQuery, frame: Frame) {
    self.query = query
    self.frame = frame
  }

  /// As `OpenSource.open`, with large tables and subqueries as tables without rows.
  mutating func open(_ source: QuerySource) throws -> OpenSource {
    switch source {
    case .table(let node, let alias):
      let name = (node as? LateNameNode)?.name ?? ""
      var table = query.tables[name]
      let renaming = node as? CommonTableNode
      if let inner = (renaming?.query ?? node) as? QueryNode {
        let planned = try DistributedQuery.plan(inner.statement, query.tables, query.owner, isInner: true, frame)
        table = .query(
          DistributedPlan.Planned(step: planned.step, names: try renaming?.names(for: planned.names) ?? planned.names))
      }
      let rows: TableSnapshot
      switch table {
      case .frame(let columns): rows = columns
      case .query(let planned): rows = try TableSnapshot(names: planned.names, columns: planned.step.shape.columns)
      case .files, nil: return try OpenSource.open(source, defersSubqueries: false, frame)
      }
      let opened = OpenSource(SourceRows(rows, name: alias), name: alias, span: node.span)
      origins[ObjectIdentifier(opened)] = table.map { (name, $0) }
      return opened
    case .join(let join):
      let (left, right) = (try open(join.left), try open(join.right))
      if join.window != nil { hasHiddenReads = true }
      do {
        let terms = try JoinTerms(join, left.layout, right.layout, frame)
        let layout = try join.layout(left.layout, right.layout, terms, frame)
        return OpenSource(.join(join, terms, left, right), layout: layout, name: join.alias, span: join.span)
      } catch { throw ScriptError(error, at: join.span) }
    }
  }

  private func choice(of plan: LogicalPlan) -> ColumnChoice {
    parts?.choice(plan.layout, of: plan) ?? ColumnChoice(plan.layout) { _, _ in true }
  }

  /// A step and the way from its columns to the rows of a plan.
  private struct Input {
    var step: DistributedStep
    let rows: (PartitionTable) throws -> SourceRows
  }

  func step(_ plan: LogicalPlan, giving choice: ColumnChoice, isRoot: Bool = false) throws -> DistributedStep {
    var (plan, inputs, ordering) = (plan, [Input](), [0])
    var text = plan.filters.isEmpty ? "" : "where " + plan.filters.map(\.text).joined(separator: ", ")
    var isFull = false
    if case .table(let source) = plan.step {
      inputs = [try table(source, plan)]
    } else {
      var words: String
      (inputs, ordering, words) = try sides(of: &plan)
      isFull = words == JoinMethod.full.rawValue
      if inputs.contains(where: \.step.isWhole) { words += ", with the small side on every worker" }
      text = "join \(words) \(text)"
    }
    let isOrdered = ordering.count == 1 && inputs[ordering[0]].step.isOrdered
    let subqueries = isRoot ? query.subqueries.map(\.result.step) : []
    let all = inputs.map(\.step) + subqueries
    let step = try DistributedStep(.map, text, all, isOrdered: isOrdered, frame) { [query, plan, inputs] run in
      let rows = try query.running(run.inputs.dropFirst(inputs.count), run.frame) {
        try Self.rows(of: plan, try zip(inputs, run.inputs).map { try $0.rows($1) }, run.frame)
      }
      var result = PartitionTable(columns: try choice.columns(of: SelectedRows(rows, run.frame.session.host.threads)))
      guard !isOrdered else { return result }
      // A full join has the right rows without a match at its end.
      if isFull {
        result.order = [
          SortKey(try FixedVector.ofIntegers(.char, count: rows.rowCount) { rows.parts[0]?[$0] == -1 ? 1 : 0 })
        ]
      }
      for index in ordering {
        let partition = inputs[index].step.isWhole ? 0 : run.partition
        result.order += try run.inputs[index].keys(partition: partition).gathered(rows.parts[index])
      }
      // All matches of such rows are in this partition, in their order.
      if inputs.count > 1 { result.order += try PartitionTable(columns: result.columns).keys(partition: 0) }
      return result
    }
    if inputs.count == 1, inputs[0].step.isSmall { step.isSmall = true }
    return step
  }

  /// Runs one node of a plan. The result has a list of rows for each input.
  private static func rows(of plan: LogicalPlan, _ inputs: [SourceRows], _ frame: Frame) throws -> SourceRows {
    var rest = inputs[...]
    var own = plan.mappingInputs { $0.replaced(by: rest.removeFirst()) }
    if let table = rest.first { own.step = plan.replaced(by: table).step }
    for term in plan.filters.compactMap(\.term) where !term.bound.subqueries.isEmpty {
      if let reason = try term.obstacle(frame) { throw ScriptError.undistributable(reason, at: term.expression.span) }
    }
    let rows = try PlanExecution(frame).rows(own).sourceRows(plan.layout, in: .rows, frame)
    // One process applies a failed condition again later, but other workers do not know of the failure.
    if let error = plan.filters.filter(\.isWritten).compactMap(\.failure.error).first { throw error }
    return rows
  }

  // MARK: Tables

  private func table(_ source: OpenSource, _ plan: LogicalPlan) throws -> Input {
    let choice = choice(of: plan)
    guard !choice.kept.isEmpty else { throw ScriptError(.shape, "this table has no columns", at: source.span) }
    let names = choice.kept.map { source.layout.names[$0] }
    let text = "read \(source.name ?? "a table") (\(names.joined(separator: ", ")))"
    let empty = PartitionTable(columns: try choice.kept.map { try source.layout.column($0) })
    let step: DistributedStep
    switch (origins[ObjectIdentifier(source)], source.kind) {
    case ((_, .query(let planned))?, _):
      return Input(step: planned.step) { rows in choice.rows(choice.kept.map { rows.columns[$0] }) }
    case ((let name, _)?, _):
      step = try DistributedStep(.frame, text, [], isOrdered: true, shape: empty, frame) { run in
        // The type of a column of times depends on their range, and equal keys need equal types.
        for (name, (own, planned)) in zip(names, zip(run.inputs[0].columns, empty.columns))
        where own.type != planned.type {
          throw ScriptError(
            .type, "a partition has \(own.type.name) in the column `\(name)`, not \(planned.type.name)",
            at: source.span,
            hint: "give times of a wide range the unit `ms`")
        }
        return run.inputs[0]
      }
      step.details = [name] + names
    case (nil, .segments(let view)):
      let tests = try PartitionPruning.tests(plan.filters, view, firstColumn: plan.columns.lowerBound, frame)
      let segments = try SegmentSource(view, name: source.name, tests, frame.session)
      let units = segments.units(rowsMax: Self.partitionRows)
      step = try DistributedStep(.files, "\(text): \(segments.share)", [], isOrdered: true, shape: empty, frame) {
        run in
        guard units.indices.contains(run.partition) else { return empty }
        let unit = units[run.partition]
        let own = try view.narrowed(by: tests).expecting(unit) { choice.kept }
        let rows = SegmentRows(view.shape, try unit.map { SegmentRows.Piece(try own.open($0)) })
        return PartitionTable(columns: try choice.kept.map { try rows.column($0) })
      }
      step.details = units.map { $0.map { "\(view.path(of: $0)) \(view.rowCount(of: $0))" }.joined(separator: " ") }
      step.isSmall = segments.rowCount <= Self.smallRowsMax
    case (nil, .rows(let rows)):
      step = try DistributedStep(.map, text, [], shape: empty, frame) { _ in
        PartitionTable(columns: try choice.kept.map { try rows.column($0) })
      }
    case (nil, .unread(let table)):
      step = try DistributedStep(.map, text, [], shape: empty, frame) { _ in
        let columns = try table.rows(within: [], first: nil).columns
        return PartitionTable(columns: choice.kept.map { columns[$0] })
      }
    default: preconditionFailure("subqueries and joins are not opened as tables")
    }
    return Input(step: step) { choice.rows($0.columns) }
  }

  // MARK: Joins

  /// The inputs of a join, moved to where their matches are; the inputs whose orders make the order of the result; and
  /// the name of the method.
  private func sides(of plan: inout LogicalPlan) throws -> ([Input], [Int], String) {
    var (plans, keys, method, span) = ([LogicalPlan](), [JoinKey](), JoinMethod.equal, query.node.span)
    var (isPlain, needsKeys) = (true, false)
    switch plan.step {
    case .table: preconditionFailure("a table is no join")
    case .innerJoin(let inputs, let own): (plans, keys) = (inputs, own)
    case .join(let join, let left, let right):
      (plans, keys, method, span) = ([left, right], join.keys, join.source.method, join.source.span)
      if let window = join.source.window { keys = try windowKeys(window, method, left, right) }
      if method == .asof || method.hasWindow { keys = keys.dropLast() }
      isPlain = join.conditions != nil && method != .sortedEqual && method != .prefix
      needsKeys = try method == .full || join.source.readsEarlierLeftRows(frame)
    }
    var inputs = try plans.map { plan in
      let choice = choice(of: plan)
      return Input(step: try step(plan, giving: choice)) { choice.rows($0.columns) }
    }
    let spread = inputs.indices.filter { !inputs[$0].step.isWhole }
    guard let first = spread.first else { return (inputs, [0], method.rawValue) }
    func gathered(_ reason: String) throws -> ([Input], [Int], String) {
      for index in inputs.indices {
        let (obstacle, limit) = (SplitObstacle(reason, at: span), query.owner.gatherLimit)
        inputs[index].step = try inputs[index].step.gathered(for: obstacle, limit: limit, frame)
      }
      return (inputs, [0], method.rawValue)
    }
    guard isPlain else { return try gathered("this join may need all rows at once") }
    var large = spread.filter { !inputs[$0].step.isSmall }
    if case .innerJoin = plan.step {
      if large.isEmpty { large = [first] }
      if let range = Self.joinedFirst(plans, large: large, keys) {
        let columns = plans[range.lowerBound].columns.lowerBound..<plans[range.upperBound - 1].columns.upperBound
        let isInner = { (key: JoinKey) in (key.left.columns + key.right.columns).allSatisfy(columns.contains) }
        let layout = plans[range].dropFirst().reduce(plans[range.lowerBound].layout) {
          SourceRows.joined($0, $1.layout, .none)
        }
        let inner = LogicalPlan(
          step: .innerJoin(Array(plans[range]), keys: keys.filter(isInner)), layout: layout, columns: columns)
        plans.replaceSubrange(range, with: [inner])
        plan.step = .innerJoin(plans, keys: keys.filter { !isInner($0) })
        return try sides(of: &plan)
      }
    } else {
      let kept = method == .right ? 1 : 0
      large = needsKeys || inputs[kept].step.isWhole || !inputs[1 - kept].step.isSmall ? [0, 1] : [kept]
    }
    let ordering = method == .right ? [1] : method == .full ? [0, 1] : Array(0...large[0])
    for index in inputs.indices where !large.contains(index) {
      inputs[index].step = try inputs[index].step.gathered(frame)
    }
    guard large.count == 2 else { return (inputs, ordering, method.rawValue) }
    let value = { [plans, inputs] (value: PlanValue, side: Int, rows: PartitionTable, frame: Frame) in
      let first = plans[large[side]].columns.lowerBound
      let set = RowSet(try inputs[large[side]].rows(rows), firstColumn: first, label: "", frame.session.host.threads)
      return try set.vector(value, frame)
    }
    var hashed: [(values: [PlanValue], shapes: [Vector], common: ElementType?, text: String)] = []
    for key in keys {
      for pair in [[key.left, key.right], [key.right, key.left]]
      where zip(pair, large).allSatisfy({ $0.columns.allSatisfy(plans[$1].columns.contains) }) {
        let shapes = try [0, 1].map { try value(pair[$0], $0, inputs[large[$0]].step.shape, frame) }
        guard JoinKeys.agreeWithEquality(shapes[0], shapes[1]) else { continue }
        // Equal times of two types are equal in the coarser one.
        let coarser = { shapes.map(\.type).max { $0.nanosecondsPerUnit < $1.nanosecondsPerUnit } }
        let common = HashBuckets.hashAlike(shapes[0], shapes[1]) ? nil : coarser()
        hashed.append((pair, shapes, common, key.text))
      }
    }
    guard !hashed.isEmpty else {
      if case .innerJoin = plan.step, case .table(let table) = plans[large[1]].step { span = table.span }
      return try gathered("this join has no equal keys of like types")
    }
    let text = hashed.map(\.text).joined(separator: ", ")
    for (side, index) in large.enumerated() {
      inputs[index].step = try inputs[index].step.dealt(by: text, isNumbered: ordering.contains(index), frame) {
        [hashed, span] rows, frame in
        try hashed.map { key in
          let column = try value(key.values[side], side, rows, frame)
          guard HashBuckets.hashAlike(column, key.shapes[side]) else {
            throw ScriptError(.type, "the key `\(key.text)` has another type than the plan; convert it", at: span)
          }
          return try key.common.map { try column.cast(to: $0) } ?? column
        }
      }
    }
    return (inputs, ordering, method.rawValue)
  }

  /// The inputs of an inner join that are joined first, because a shuffle has two sides and a key between them. They
  /// are neighbours, so the order of the rows stays. Nil if one shuffle does.
  private static func joinedFirst(_ plans: [LogicalPlan], large: [Int], _ keys: [JoinKey]) -> Range<Int>? {
    let linked = zip(large, large.dropFirst()).first { one, other in
      keys.contains { key in
        [one, other].allSatisfy { (key.left.columns + key.right.columns).contains(where: plans[$0].columns.contains) }
      }
    }
    if let (one, other) = linked { return large.count > 2 ? one..<other + 1 : nil }
    // A small table may link them.
    return large.count > 1 && large[large.count - 1] > 1 ? 0..<large[large.count - 1] : nil
  }

  private func windowKeys(
    _ window: JoinSource.Window, _ method: JoinMethod, _ left: LogicalPlan, _ right: LogicalPlan
  ) throws -> [JoinKey] {
    var join = TableJoin(method: method, left: left.layout, right: right.layout, session: frame.session)
    try join.match(
      try window.columns.columnNames(frame) ?? [],
      try window.rightColumns.flatMap { try $0.columnNames(frame) })
    return join.keys.map { key in
      JoinKey(
        left: .column(left.columns.lowerBound + key.left), right: .column(right.columns.lowerBound + key.right),
        matchesNulls: false, condition: nil, text: left.layout.names[key.left], span: window.columns.span)
    }
  }
}
