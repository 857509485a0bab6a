import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Binds a join of two sources to the join kernels. It runs when the query reads it, for the columns that are used.
///
/// Tables are joined by equal timestamps, and whatever else the conditions compare; or by nearness in time (`asof`,
/// `window`), where each row of one table, the driving one, stands beside some rows of the other.
struct SeriesJoin {
  /// Tells the rows of the driving table apart; a window join with aggregates gives one row for each.
  static let driverColumn = "%driver"

  /// A value of each left row and one of each right row that a condition compares, in one type.
  private struct Comparison {
    let operation: BinaryOperation
    let left: VectorExpression
    let right: VectorExpression
    let isOfTimes: Bool
    /// The index of the right column, if the first timestamps of the left side are compared with a plain column.
    let timeColumn: Int?
  }

  /// The times around a driving row whose rows it is joined with.
  private struct Nearness {
    let times: Comparison
    let offsets: ClosedRange<Int64>
    let rowsMax: Int
    let takesLast: Bool
  }

  private let kind: JoinKind
  private let context: QueryContext
  /// The two sides, which know the columns that the conditions read of them.
  private let left: RowScope
  private let right: RowScope
  private var columns: [SeriesSource.Column]
  private var equalities: [Comparison] = []
  private var nearness: Nearness?
  /// The conditions on pairs that are no equalities, and the joined columns that they read.
  private var residual: (condition: VectorExpression, used: Set<Int>)?

  private init(_ kind: JoinKind, _ left: SeriesSource, _ right: SeriesSource, _ context: QueryContext) {
    (self.kind, self.context, columns) = (kind, context, left.columns + right.columns)
    (self.left, self.right) = (RowScope(left, hasWindow: false), RowScope(right, hasWindow: false))
  }

  /// - Parameters:
  ///   - isWhere: whether the query applies the conditions, too.
  ///   - filters: the conditions of `where`, in which an inner join may have its equal timestamps.
  init(
    _ kind: JoinKind, _ left: SeriesSource, _ right: SeriesSource, on conditions: [Expression], isWhere: Bool = false,
    filters: [Expression] = [], _ reach: JoinReach? = nil, _ context: QueryContext
  ) throws {
    self.init(kind, left, right, context)
    // The conditions of `where` may name further tables, so they cannot be bound yet.
    let pairs = context.binder(RowScope(source(), hasWindow: false))
    let parts = try (isWhere ? conditions : pairs.regrouped(conditions)).flatMap(\.conjuncts)
    if kind.isByNearness, let reach {
      try bindNearness(parts, reach)
      return
    }
    equalities = parts.compactMap(comparison).filter { $0.operation == .equal }
    let hasResidual = !isWhere && equalities.count < parts.count
    if kind == .inner, lacksTimes {
      let comparisons = filters.flatMap(\.conjuncts).compactMap(comparison)
      equalities += comparisons.filter { $0.operation == .equal && $0.isOfTimes }
    }
    try requireTimes()
    guard hasResidual else { return }
    let scope = RowScope(source(), hasWindow: false)
    let binder = context.binder(scope)
    residual = (binder.joined(try conditions.map { binder.condition(try binder.bind($0)) }, by: .and), scope.named)
  }

  /// `join … using a, b`: columns with one name are equal, and stand once among the columns of `*`.
  init(
    _ kind: JoinKind, _ left: SeriesSource, _ right: SeriesSource, using names: [Identifier], _ context: QueryContext
  ) throws {
    self.init(kind.isByNearness ? .inner : kind, left, right, context)
    for name in names {
      let sides = try [self.left, self.right].map { side in
        guard let index = side.source.columns.firstIndex(where: { $0.name == name.seriesText }) else {
          throw ScriptError(.name, "a table of the join has no column `\(name.text)`", at: name.span)
        }
        return side.use(index)
      }
      equalities.append(comparison(.equal, sides[0], sides[1]))
      for index in columns.indices.dropFirst(left.columns.count) where columns[index].name == name.seriesText {
        columns[index].isListed = false
      }
    }
    try requireTimes()
  }

  private var lacksTimes: Bool {
    !left.source.isOfSession && !right.source.isOfSession && !equalities.contains(where: \.isOfTimes)
  }

  private func requireTimes() throws {
    if lacksTimes {
      throw KernelError.value("a join of time-series tables must compare their timestamps, as in `on a.ts = b.ts`")
    }
  }

  // MARK: Conditions

  /// Nil for a condition that does not compare one side with the other.
  private func comparison(_ condition: Expression) -> Comparison? {
    guard let (operation, first, second) = condition.ordering else { return nil }
    // An operand that does not bind to one side alone names something else.
    func value(_ expression: Expression, of side: RowScope) -> VectorExpression? {
      (try? context.binder(side).bind(expression)).flatMap { $0.isConstant ? nil : $0 }
    }
    if let one = value(first, of: left), let other = value(second, of: right) {
      return comparison(operation, one, other)
    }
    guard let one = value(second, of: left), let other = value(first, of: right) else { return nil }
    return comparison(operation.mirrored, one, other)
  }

  private func comparison(_ kind: BinaryOperation, _ one: VectorExpression, _ other: VectorExpression) -> Comparison {
    let sides = SeriesFunctions.comparable([one, other], context.clock)
    let isOfTimes = one.type.form == .time && other.type.form == .time
    let timeColumn = isOfTimes && one.column == left.source.timeColumn ? other.column : nil
    return Comparison(operation: kind, left: sides[0], right: sides[1], isOfTimes: isOfTimes, timeColumn: timeColumn)
  }

  private mutating func bindNearness(_ conditions: [Expression], _ reach: JoinReach) throws {
    guard let leftTime = left.source.timeColumn, let rightTime = right.source.timeColumn else {
      throw KernelError.value("both tables of this join need a timestamp column")
    }
    let isWindow = kind.isByWindow
    var written: Comparison?
    for condition in conditions {
      switch comparison(condition) {
      case let found? where found.isOfTimes && !isWindow && written == nil: written = found
      case let found? where found.operation == .equal && !found.isOfTimes: equalities.append(found)
      default:
        throw ScriptError(
          .value, "this join takes equal columns of both tables, and `asof` one comparison of timestamps",
          at: condition.span)
      }
    }
    let times = written ?? comparison(.greaterOrEqual, left.use(leftTime), right.use(rightTime))
    var offsets: ClosedRange<Int64> =
      switch kind.keepsRight ? times.operation.mirrored : times.operation {
      case .greater: -Int64.max ... -1
      case .greaterOrEqual: -Int64.max...0
      case .less: 1 ... .max
      case .lessOrEqual: 0 ... .max
      default: 0...0
      }
    if isWindow {
      guard reach.offsets.count == 2 else { throw KernelError.value("a window join needs `window_offset(from, to)`") }
      let ends = try reach.offsets.map { try context.length($0) }
      offsets = min(ends[0], ends[1])...max(ends[0], ends[1])
      columns.append(SeriesSource.Column(name: Self.driverColumn, table: nil, type: .bigint, isListed: false))
    }
    let rowsMax = try context.count(reach.limit, "`jlimit`") ?? (isWindow ? .max : 1)
    nearness = Nearness(
      times: times, offsets: offsets, rowsMax: rowsMax, takesLast: !isWindow && offsets.lowerBound < 0)
  }

  // MARK: Rows

  /// The joined rows.
  /// - Parameter conditions: those of `where`. One that reads a single side lets fewer of its rows be read.
  func source(where conditions: [Expression] = []) -> SeriesSource {
    var source = SeriesSource(columns, left.source.precision) { try rows($0, where: conditions) }
    source.isOfSession = left.source.isOfSession && right.source.isOfSession
    if [.right, .rightAnti, .rightAsof].contains(kind), !right.source.isOfSession,
      !context.owner.legacy.ignoresDrivingTime
    {
      source.drivingTimeColumn = right.source.timeColumn.map { left.source.columns.count + $0 }
    }
    if kind == .inner {
      let equal = equalities.compactMap(\.timeColumn).map { left.source.columns.count + $0 }
      source.equalTimeColumns = left.source.equalTimeColumns.union(equal)
    }
    return source
  }

  private func rows(_ wanted: Set<Int>, where conditions: [Expression]) throws -> any RowSource {
    let (border, end) = (left.source.columns.count, left.source.columns.count + right.source.columns.count)
    let used = wanted.union(residual?.used ?? [])
    let isInner = kind == .inner || kind == .cross
    let sides = [
      try scan(of: left, 0..<border, used, kind == .full || kind.keepsRight ? [] : conditions),
      try scan(of: right, border..<end, used, isInner || kind.keepsRight ? conditions : []),
    ]
    return try context.attempt {
      let rows = try sides.map { try $0.binding.filteredRows($0.used).batch(now: context.now) }
      let batch = try joined(rows[0], rows[1], wanted).rows
      return ColumnSlices(batch.columns, rowCount: batch.count)
    } inParts: { budget in
      let keys = [equalities.map(\.left), equalities.map(\.right)]
      return try PartedSeriesJoin(kind: kind, sides: sides, keys: keys, wanted: wanted.sorted(), budget: budget).rows {
        try joined($0, $1, wanted)
      }
    }
  }

  private func joined(
    _ lefts: RowBatch, _ rights: RowBatch, _ wanted: Set<Int>
  ) throws -> (rows: RowBatch, pairs: JoinedRows) {
    let (border, end) = (left.source.columns.count, left.source.columns.count + right.source.columns.count)
    func joined(_ pairs: JoinedRows, _ used: Set<Int>) throws -> RowBatch {
      let leftRows = pairs.left ?? Array(pairs.right.indices)
      let values = try columns.indices.map { index -> Vector in
        guard used.contains(index) else { return try Vector.empty(.long) }
        if index < border { return try lefts.columns[index].gather(leftRows) }
        if index < end { return try rights.columns[index - border].gather(pairs.right) }
        return try FixedVector(words: (kind.keepsRight ? pairs.right : leftRows).map { Word($0) })
      }
      return RowBatch(values, count: leftRows.count, now: context.now)
    }
    let pairs = try nearness.map { try nearPairs($0, lefts, rights) } ?? equalPairs(lefts, rights, joined)
    return (try joined(pairs, wanted), pairs)
  }

  /// - Parameter place: the indices of the side's columns among the joined ones.
  private func scan(
    of side: RowScope, _ place: Range<Int>, _ used: Set<Int>, _ conditions: [Expression]
  ) throws -> PartedScan {
    var query = SelectStatement()
    query.conditions = conditions.flatMap(\.conjuncts).filter { condition in
      let scope = RowScope(source(), hasWindow: true)
      // The query itself reports a condition that does not bind.
      return condition.isOwnAndStable && Shortcut.planner.isOn
        && (try? context.binder(scope).bind(condition)) != nil && scope.named.allSatisfy(place.contains)
    }
    let binding = try QueryBinding(query, side.source, context)
    let own = used.filter(place.contains).map { $0 - place.lowerBound }
    return PartedScan(binding, binding.used.union(side.used).union(own))
  }

  private func keys(_ first: [Vector], _ second: [Vector], _ counts: (Int, Int)) throws -> JoinKeys {
    var keys = try JoinKeys(
      left: first, right: second, leftCount: counts.0, rightCount: counts.1, threads: context.site.site.host.threads)
    keys.separateNulls(left: first, right: second)
    return keys
  }

  private func equalPairs(
    _ lefts: RowBatch, _ rights: RowBatch, _ joined: (JoinedRows, Set<Int>) throws -> RowBatch
  ) throws -> JoinedRows {
    let keys = try keys(
      equalities.map { try $0.left.values(lefts) }, equalities.map { try $0.right.values(rights) },
      (lefts.count, rights.count))
    let keepsLeft = kind == .left || kind == .full
    var pairs = try EquiJoin.pairs(keys, keep: keepsLeft && residual == nil ? .left : .matched)
    if let residual {
      pairs = pairs.filtered(try residual.condition.values(try joined(pairs, residual.used)).words.map { $0 == 1 })
      if keepsLeft { pairs = pairs.completed(leftCount: lefts.count) }
    }
    func partners(_ pairs: JoinedRows, count: Int) -> JoinedRows {
      let firsts = pairs.completed(leftCount: count, firstOnly: true)
      return firsts.filtered(firsts.right.map { ($0 >= 0) == (kind == .leftSemi || kind == .rightSemi) })
    }
    return switch kind {
    case .right, .full: pairs.withUnmatched(rightCount: rights.count)
    case .leftSemi, .leftAnti: partners(pairs, count: lefts.count)
    case .rightSemi, .rightAnti: partners(pairs.swapped, count: rights.count).swapped
    default: pairs
    }
  }

  private func nearPairs(_ nearness: Nearness, _ lefts: RowBatch, _ rights: RowBatch) throws -> JoinedRows {
    if nearness.rowsMax == 0, !context.owner.legacy.ignoresZeroJoinLimit { return JoinedRows(left: [], right: []) }
    // The time, then the keys.
    var sides = try [(lefts, \Comparison.left), (rights, \Comparison.right)].map { rows, side in
      try ([nearness.times] + equalities).map { try $0[keyPath: side].values(rows) }
    }
    if kind.keepsRight { sides.reverse() }
    let order = try SortKernel.order(keys: [SortKey(sides[1][0])]).filter { !sides[1][0].isNull(at: $0) }
    let (drivers, others) = (sides[0], try sides[1].map { try $0.gather(order) })
    let windows = try WindowJoin(
      keys(Array(drivers.dropFirst()), Array(others.dropFirst()), (drivers[0].count, order.count)), left: drivers[0],
      right: others[0],
      window: .span(from: .units(nearness.offsets.lowerBound), to: .units(nearness.offsets.upperBound)),
      isPrevailing: false)
    var (driving, joined): ([Int], [Int]) = ([], [])
    for (row, (start, end)) in zip(windows.starts, windows.ends).enumerated() {
      try Interruption.check(atRow: row)
      let found = nearness.takesLast ? (start..<end).suffix(nearness.rowsMax) : (start..<end).prefix(nearness.rowsMax)
      try BufferPool.checkRoom(elements: found.count)
      driving += repeatElement(row, count: max(1, found.count))
      if found.isEmpty { joined.append(-1) } else { for place in found { joined.append(order[windows.rows[place]]) } }
    }
    let pairs = JoinedRows(left: driving, right: joined)
    return kind.keepsRight ? pairs.swapped : pairs
  }
}

extension JoinKind {
  package var isByNearness: Bool { [.leftAsof, .rightAsof, .leftWindow, .rightWindow].contains(self) }
  /// Whether the join gives a group of rows for each row of one table.
  package var isByWindow: Bool { self == .leftWindow || self == .rightWindow }
  /// Whether the right table decides which rows the join has.
  var keepsRight: Bool { [.right, .rightSemi, .rightAnti, .rightAsof, .rightWindow].contains(self) }
}
