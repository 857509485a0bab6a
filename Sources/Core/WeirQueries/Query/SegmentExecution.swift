import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Runs the `SplitPlan` of a query over a table of partitions. Partitions that follow each other form a unit, until it
/// has rows enough for several threads.
struct SegmentExecution {
  private let plan: QueryPlan
  private let segments: SegmentSource
  private let pieces: [SegmentRows.Piece]
  /// The partition that each piece is.
  private let partitions: [Int]
  private let frame: Frame
  /// Over the columns, without rows.
  private let shape: QueryExecution

  /// Rows up to which partitions go together.
  private static var unitRowsMin: Int { ExecutionMode.size(1 << 18, eager: 1) }

  init(_ plan: QueryPlan, _ segments: SegmentSource, _ frame: Frame) throws {
    self.plan = plan
    self.segments = segments
    self.frame = frame
    let opened = try segments.chosen.map { ($0, SegmentRows.Piece(try segments.view.open($0))) }.filter {
      // `map` answers for each partition with rows, also where the conditions skip all its blocks.
      $0.1.rowCount > 0 || plan.statement.isMap && segments.view.rowCount(of: $0.0) > 0
    }
    partitions = opened.map(\.0)
    pieces = opened.map(\.1)
    shape = QueryExecution(plan, SourceRows(SegmentRows(segments.view.shape, []), name: segments.name), frame)
  }

  private var statement: SelectStatement { plan.statement }

  /// The result of a query: computed in memory, or in parts when it does not fit.
  static func result(
    _ plan: QueryPlan, _ segments: SegmentSource, _ frame: Frame, for reader: ResultReader
  ) throws -> QueryResult {
    // The pieces keep what was read of them, and must go before the query runs again.
    var execution = Optional(try SegmentExecution(plan, segments, frame))
    guard let shape = execution?.shape else { preconditionFailure("the execution is there") }
    let result = try QueryAttempt.run(
      shape, isSubquery: reader == .query, rowCount: segments.rowCount,
      body: { try execution.take().map { try $0.withLongCounts(try $0.run()) } })
    if let result = result.flatMap(\.self) { return result }
    return try SegmentExecution(plan, segments, frame).parted(PartBudget(frame.session)).collected(for: reader)
  }

  /// - Precondition: the plan for spilling has no obstacle.
  func parted(_ budget: PartBudget) throws -> PartedQuery {
    let split = try SplitPlan(shape, for: .spilling, rowCount: segments.rowCount)
    let whole = try unitsOfGroups(split, rowsMax: budget.partRowsMin).flatMap { areSmall($0, for: budget) ? $0 : nil }
    let units = whole?.map { $0.map { partitions[$0] } } ?? segments.units(rowsMax: budget.partRowsMin)
    return PartedQuery(
      shape: shape, split: split, budget: budget, hasWholeKeys: whole != nil, complete: withLongCounts
    ) { _, take in
      func hand(_ rows: SourceRows) throws { try take(QueryExecution(plan, rows, frame)) }
      try segments.forEach(units) { rows in try whole == nil ? rows.forEachPart(budget, hand) : hand(rows) }
    }
  }

  private func areSmall(_ units: [[Int]], for budget: PartBudget) -> Bool {
    units.allSatisfy { unit in budget.holds(rows: unit.reduce(0) { $0 + pieces[$1].rowCount }, bytes: 0) }
  }

  private func withLongCounts(_ counted: QueryResult) throws -> QueryResult {
    var result = counted
    guard segments.view.countsAsLong, statement.items.contains(where: { Self.isCount($0.expression) }) else {
      return result
    }
    let counts = try shape.items().filter { Self.isCount($0.value.expression) }.flatMap(\.names)
    for (index, name) in result.names.enumerated() where counts.contains(name) {
      guard result.columns[index].rowType == .int else { continue }
      result.columns[index] = try result.columns[index].cast(to: .long)
    }
    return result
  }

  private static func isCount(_ expression: Expression) -> Bool { PlainCall(expression)?.name == "count" }

  private func run() throws -> QueryResult {
    let profile = frame.session.profile
    guard try pieces.count > 1 || skipsBlocks() || decodesLeadingRows() else {
      profile?.note("no more than one partition has rows")
      return try execution(plan, pieces).run()
    }
    if statement.isMap {
      profile?.note("each partition by itself: map")
      return try QueryResult.joined(pieces.map { try execution(plan, [$0]).run() }, frame.session)
    }
    var split = try SplitPlan(shape, for: .partitions, rowCount: segments.rowCount)
    profile?.note(split.text)
    if case .gather? = split.filter { return try execution(plan, pieces).run() }
    if case .combine(let merging) = split.step {
      let units = merging.hasConstants ? pieces.indices.map { [$0] } : units(Array(pieces.indices), of: pieces)
      // One unit has nothing to be merged with.
      guard try units.count > 1 || skipsBlocks() else { return try concatenated(nil) }
      if let result = try aggregates(merging, units) { return result }
      try split.dropCombine()
      profile?.note(split.text)
    }
    guard Shortcut.groupedEvaluation.isOn else { return try concatenated(split.limit) }
    // The rows of a key are together in a unit if the partitions agree with the keys, and else among all rows.
    return try (plan.grouping == nil ? nil : unitsOfGroups(split)).map(groups) ?? concatenated(split.limit)
  }

  private var hasBlocks: Bool { SegmentRows(segments.view.shape, pieces).hasBlocks }

  private static let leadingClauses: ClauseSet = [.surrounding, .conditions, .top, .limit, .map]

  /// Whether there are so many rows that leaving some out early saves time.
  private var isLarge: Bool { rowCount > SegmentExecution.unitRowsMin || hasBlocks }

  /// Whether the query needs only some blocks, so that even a single unit is not read whole.
  private func skipsBlocks() throws -> Bool {
    guard !statement.isMap, hasBlocks else { return false }
    guard let merging = try MergePlan.of(shape) else { return try plan.grouping == nil && LimitedRows(shape) != nil }
    let tested = try plan.conditions.flatMap { try $0.bound(shape).columns }
    return merging.picksRows && tested.allSatisfy { PartitionPruning.isLevel($0, segments.view) }
  }

  /// Whether the query shows only the first rows of a source that can decode these alone.
  private func decodesLeadingRows() throws -> Bool {
    guard isLarge, pieces[0].rows.sparseRowsMax > 0, !statement.isMap, statement.hasOnly(Self.leadingClauses) else {
      return false
    }
    return try LimitedRows(shape)?.fromEnd == false
  }

  /// The results of units that share no group.
  private func groups(of units: [[Int]]) throws -> QueryResult {
    if shape.limitsGroups, statement.conditions.isEmpty, statement.having == nil, !isLimited {
      // The results of the units and their concatenation; in parts the units are the same.
      try frame.session.attempt?.require(bytes: rowCount * (try resultWidth()) * 5 / 2) {
        areSmall(units, for: PartBudget(frame.session))
      }
    }
    var result = try QueryResult.joined(
      try units.map { try execution(plan.ofPartitions, pieces(of: $0)).run() }, frame.session)
    if let key = plan.ofPartitions.groups?.firstKeyColumn.map({ result.columns[$0] }), key.type.isTemporal,
      let order = try RowPositions.order(byTime: key, frame.session.host.threads)
    {
      try result.gather(order, frame.session.host.threads)
    }
    return try shape.finish(&result, alignedColumns: nil)
  }

  /// The conditions by unit, and the other clauses over all rows that they leave.
  private func concatenated(_ limit: GroupLimit?) throws -> QueryResult {
    let query = try execution(plan.ofFilteredRows, selected(limit))
    if pieces.count > 1, query.source.rowCount > Self.unitRowsMin {
      try frame.session.attempt?.require(bytes: query.source.rowCount * (try leastWidth()))
    }
    return try query.run()
  }

  private var rowCount: Int { pieces.reduce(0) { $0 + $1.rowCount } }
  private var isLimited: Bool { statement.top != nil || statement.limit != nil }

  private func width(_ columns: some Sequence<Int>) -> Int {
    columns.reduce(0) { $0 + segments.view.shape.columns[$1].storage.width }
  }

  /// An estimate of the bytes in a row of the result.
  private func resultWidth() throws -> Int {
    try shape.items().reduce(0) { $0 + (($1.column ?? column($1.value.expression)).map { width([$0]) } ?? 8) }
  }

  private func areItemsColumns() throws -> Bool {
    try shape.items().allSatisfy { $0.column ?? column($0.value.expression) != nil }
  }

  /// A lower bound of the bytes for each row when all rows are computed together.
  private func leastWidth() throws -> Int {
    // A query that cannot be bound reports that when it runs.
    try frame.tolerating {
      guard let clause = plan.grouping else {
        guard statement.having == nil else { return 0 }
        let items = Set(try shape.items().flatMap { try $0.isRowCount ? [] : $0.value.bound(shape).ownColumns })
        // Rows that are sorted or compared have a number each.
        let isArranged = try (statement.isDistinct || !statement.order.isEmpty) && areItemsColumns()
        return width(items) + (isArranged ? MemoryLayout<Int32>.stride : 0)
      }
      let keys = Set(try shape.keys(of: clause).flatMap { try $0.value.bound(shape).ownColumns })
      let groupIds = MemoryLayout<Int32>.stride
      if clause.kind == .context, isLimited { return width(keys) + groupIds }
      let names = shape.keys(of: clause).map(\.name)
      let items = try shape.items().filter { !$0.isRowCount && !names.contains($0.value.expression.plainName ?? "") }
      let values = Set(try items.flatMap { try $0.value.bound(shape).ownColumns }).subtracting(keys)
      // `context by` has its values once more, in the order of the groups.
      guard clause.kind == .context else { return width(keys.union(values)) + groupIds }
      return width(keys) + 2 * width(values) + groupIds
    } ?? 0
  }

  private func execution(_ plan: QueryPlan, _ pieces: [SegmentRows.Piece]) -> QueryExecution {
    QueryExecution(plan, SourceRows(SegmentRows(segments.view.shape, pieces), name: segments.name), frame)
  }

  /// The query over some pieces, after its conditions.
  private func filtered(_ pieces: [SegmentRows.Piece]) throws -> QueryExecution {
    let query = execution(plan, pieces)
    try query.filterSource()
    return query
  }

  // MARK: Units

  /// Places of pieces that go together: as many as have rows enough. With keys to look conditions up by each is by
  /// itself.
  /// - Parameter places: of the pieces, in their order; `isBorder` says whether a unit may end between two of them.
  private func units(
    _ places: [Int], of pieces: [SegmentRows.Piece], rowsMax: Int = unitRowsMin,
    isBorder: (Int, Int) -> Bool = { _, _ in true }
  ) -> [[Int]] {
    let looksUp = !statement.conditions.isEmpty && pieces.contains { $0.rows.keyed != nil }
    var units: [[Int]] = []
    var rows = 0
    for place in places {
      if let last = units.last?.last,
        !isBorder(last, place) || !looksUp && rows + pieces[place].rowCount <= rowsMax
      {
        units[units.count - 1].append(place)
      } else {
        units.append([place])
        rows = 0
      }
      rows += pieces[place].rowCount
    }
    return units
  }

  private func pieces(of unit: [Int]) -> [SegmentRows.Piece] { unit.map { pieces[$0] } }

  // MARK: Aggregates

  /// Nil when the types of the columns have no merging.
  private func aggregates(_ merging: MergePlan, _ units: [[Int]]) throws -> QueryResult? {
    let partial = PartialAggregates(merging, threads: frame.session.host.threads)
    let read = try merging.readsEndsOnly && isLarge ? outermost(units) : units
    let isMerging = try WorkProgress.counting(to: read.count) {
      for (index, unit) in read.enumerated() {
        if index > 0, index == (units.count + 7) / 8, partial.rowCount > Self.unitRowsMin {
          // The first units show whether all groups will fit. In parts they stay in memory for as long as they do.
          let bytes = try partial.columns().reduce(8 * partial.rowCount) { $0 + $1.byteCount }
          try frame.session.attempt?.require(bytes: bytes / index * units.count)
        }
        let query = try filtered(pieces(of: unit))
        let isAdded: Bool = try frame.session.step("aggregates of partitions") {
          try query.addMaskedAggregates(merging, to: partial) || partial.add(query)
        }
        guard isAdded else { return false }
        WorkProgress.add(1)
      }
      return true
    }
    guard isMerging else { return nil }
    return try frame.session.step("merge") { try partial.merged(frame).map { try shape.run(merged: $0) } }
  }

  /// The first and the last unit in which the conditions leave a row.
  private func outermost(_ units: [[Int]]) throws -> [[Int]] {
    func hasRows(_ unit: [Int]) throws -> Bool { try filtered(pieces(of: unit)).rows.rowCount > 0 }
    guard units.count > 2 else { return units }
    guard let first = try units.firstIndex(where: hasRows) else { return [] }
    return try [units[first]] + (units[(first + 1)...].last(where: hasRows).map { [$0] } ?? [])
  }

  // MARK: Groups that lie in one partition each

  /// Pieces that share no group, or no partition of `over`, with others; nil when these reach over partitions.
  private func unitsOfGroups(_ split: SplitPlan, rowsMax: Int = unitRowsMin) throws -> [[Int]]? {
    guard segments.view.isExact, try isOrderedByResult() else { return nil }
    let clause = plan.grouping
    let levels = coveredLevels(try split.independentKeys().map(\.expression))
    guard levels > 0 else { return nil }
    var places = Array(pieces.indices)
    if let clause, clause.kind == .context, !ContextExecution.keepsSourceOrder(statement, clause) {
      guard let sorted = try sortedByFirstKey(clause) else { return nil }
      places = sorted
    }
    let units = units(places, of: pieces, rowsMax: rowsMax) { left, right in
      (0..<levels).contains {
        segments.view.place(of: partitions[left], at: $0) != segments.view.place(of: partitions[right], at: $0)
      }
    }
    return units.count > 1 ? units : nil
  }

  /// How many levels, from the first on, have their column among the keys.
  private func coveredLevels(_ keys: [Expression]) -> Int {
    let columns = keys.compactMap(column)
    return segments.view.levels.prefix { level in shape.source.index(of: level.column).map(columns.contains) ?? false }
      .count
  }

  private func column(_ expression: Expression) -> Int? { shape.binder.column(expression) }

  /// The pieces in the order of their first key; nil when a partition has keys between those of another.
  private func sortedByFirstKey(_ clause: GroupingClause) throws -> [Int]? {
    let level = segments.view.levels[0]
    guard let first = clause.keys.first.flatMap({ column($0.expression) }),
      first == shape.source.index(of: level.column)
    else { return nil }
    switch level.scheme.kind {
    case .range: return Array(pieces.indices)
    case .value:
      let values = try level.scheme.given.gather(partitions.map { segments.view.place(of: $0, at: 0) })
      return try SortKernel.order(keys: [SortKey(values)])
    case .list, .hash: return nil
    }
  }

  private func isOrderedByResult() throws -> Bool {
    guard !statement.order.isEmpty else { return true }
    let names =
      try shape.items().flatMap(\.names)
      + statement.grouping.flatMap(\.keys).map { shape.binder.naming.name($0.expression) }
    return statement.order.allSatisfy { item in
      switch item.expression.kind {
      case .name(let name): names.contains(name.text)
      case .quotedColumn(let name): names.contains(name)
      default: false
      }
    }
  }

  // MARK: Rows

  /// The selected rows of each partition, without most of those that `top` or `limit` leaves out.
  private func selected(_ groupLimit: GroupLimit?) throws -> [SegmentRows.Piece] {
    let isLarge = isLarge
    if isLarge, statement.hasOnly(Self.leadingClauses), let shown = try LimitedRows(shape), !shown.fromEnd {
      return try leading(shown.count)
    }
    var candidates = isLarge ? try CandidateRows(shape) : nil
    var limit = isLarge ? groupLimit : nil
    var fruitlessRows = 0
    guard !statement.conditions.isEmpty || candidates != nil || limit != nil else { return pieces }
    let narrowed = try candidates?.narrow(pieces, shape, filtered: filtered) ?? pieces
    var left: [SegmentRows.Piece] = []
    for unit in units(Array(narrowed.indices), of: narrowed) {
      let members = unit.map { narrowed[$0] }
      let query = try filtered(members)
      try candidates?.choose(in: query)
      if let own = limit {
        fruitlessRows = try own.keepRows(of: query) == nil ? fruitlessRows + query.rows.rowCount : 0
        // The groups are so small in each unit that only all rows together have some to leave out.
        if fruitlessRows > Self.unitRowsMin { limit = nil }
      }
      left += SegmentRows.split(query.rows.parts[0], members)
    }
    return left
  }

  /// The first rows that the conditions leave, up to `count`.
  private func leading(_ count: Int) throws -> [SegmentRows.Piece] {
    var left: [SegmentRows.Piece] = []
    var missing = count
    for unit in units(Array(pieces.indices), of: pieces) where missing > 0 {
      let rows = try filtered(pieces(of: unit)).rows
      if rows.rowCount > missing { rows.keep(Array(0..<missing)) }
      missing -= rows.rowCount
      left += SegmentRows.split(rows.parts[0], pieces(of: unit))
    }
    return left
  }
}
