import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// The greatest rank that the reader of a query needs: 3 for `select … from (…) where n <= 3`.
struct RankLimit: Equatable {
  /// `row_number`, `rank` or `dense_rank`.
  let function: QueryFunction
  let count: Int
}

/// The groups and their order, for a query whose result does not change when the later rows of each group are left
/// out: `context by` with row-wise items, or row-wise items and ranks over one window. It is kept with the plan.
final class GroupOrder {
  private(set) var keys: [PlannedExpression] = []
  private(set) var order: [(value: PlannedExpression, item: OrderItem)] = []
  /// The ranking functions, by the index of their item.
  private(set) var ranks: [Int: QueryFunction] = [:]
  /// The expressions that have to be computed row by row.
  private var checks: [RowCheck] = []

  /// Nil for a query of another kind, in this run.
  static func of(_ query: QueryExecution) throws -> GroupOrder? {
    guard Shortcut.topRows.isOn else { return nil }
    // A query that cannot be bound reports that when it runs.
    let known: GroupOrder? = try query.plan.groupOrder ?? query.frame.tolerating { try GroupOrder(query) } ?? nil
    query.plan.groupOrder = .some(known)
    return known?.checks.allSatisfy { $0.passes(query.frame) } == true ? known : nil
  }

  private static let clauses: ClauseSet = [.surrounding, .conditions, .grouping, .order, .top, .limit]

  private init?(_ query: QueryExecution) throws {
    let statement = query.statement
    guard statement.hasOnly(Self.clauses), statement.grouping.count <= 1 else { return nil }
    var items = try query.items().enumerated().filter { $0.element.column == nil }
    guard items.allSatisfy({ $0.element.names.count == 1 }) else { return nil }
    if let clause = statement.grouping.first {
      guard clause.kind == .context else { return nil }
      keys = query.keys(of: clause).map(\.value)
      order = clause.sort.map { (PlannedExpression($0.expression), $0) }
    } else {
      guard try addRanks(items.map { ($0.offset, $0.element.value.expression) }, query) else { return nil }
      items.removeAll { ranks[$0.offset] != nil }
    }
    guard query.properties.stability != .volatile else { return nil }
    checks = try (keys + order.map(\.value) + items.map(\.element.value)).map { try $0.check(query) }
    guard checks.allSatisfy({ $0.properties.isRowwise && !$0.properties.hasSubquery }),
      !checks.suffix(items.count).contains(where: \.properties.hasOpenType)
    else { return nil }
  }

  private func addRanks(_ items: [(Int, Expression)], _ query: QueryExecution) throws -> Bool {
    let statement = query.statement
    var windows: Set<ExpressionKey> = []
    for (index, item) in items {
      guard case .over(let call, let window) = item.kind else { continue }
      guard let function = PlainCall(call).flatMap({ QueryFunction(rawValue: $0.name) }),
        [.rowNumber, .rank, .denseRank].contains(function)
      else { return false }
      ranks[index] = function
      windows.insert(query.binder.key(of: Expression(.over(Expression(.star), window))))
      keys = window.partition.map { PlannedExpression($0) }
      order = window.order.map { (PlannedExpression($0.expression), $0) }
    }
    return windows.count == 1 && statement.top == nil && statement.limit == nil && statement.setOperations.isEmpty
      && statement.order.allSatisfy { $0.expression.plainName != nil || $0.expression.integerLiteral != nil }
  }

  /// The least limit that follows from conditions over the columns of the result.
  func limit(implied predicates: [Predicate], _ frame: Frame) throws -> RankLimit? {
    var least: RankLimit?
    for predicate in predicates where predicate.role != .pruning {
      guard let comparison = predicate.term?.comparison, comparison.target.function == nil,
        case .computed(_, let inputs) = predicate.value,
        let function = inputs.first(where: { $0.cell == comparison.target.column })?.value.column.flatMap({ ranks[$0] })
      else { continue }
      var (bounds, isOpen): (Vector?, Bool) = (nil, false)
      switch comparison.test(frame) {
      case .equal(let values), .isIn(let values): bounds = values
      case .range(_, let high, let open): (bounds, isOpen) = (high, open)
      default: break
      }
      guard let bounds, bounds.type.category == .integral,
        let greatest = (0..<bounds.count).map({ bounds.cell(at: $0).rawInteger }).max()
      else { continue }
      let count = Int(max(greatest - (isOpen ? 1 : 0), 1))
      if count < least?.count ?? Int(Int32.max) { least = RankLimit(function: function, count: count) }
    }
    return least
  }
}

/// The top rows of each group, where a query needs no others. Any subset of the rows can be reduced to its own top
/// rows, so this is a partial step for parts as well as the step that merges them.
///
///     try GroupLimit(query)?.keepRows(of: query)
struct GroupLimit {
  private let groups: GroupOrder
  /// Tells which rows count as one.
  private let function: QueryFunction
  let count: Int
  /// Whether they are the last rows, as for a negative `limit`.
  let fromEnd: Bool

  /// Rows per group up to which they are chosen one by one instead of sorting all.
  static let insertedRowsMax = 16

  /// Nil for a query that needs all its rows.
  init?(_ query: QueryExecution) throws {
    let isLimited = query.limitsGroups && (query.statement.top != nil || query.statement.limit != nil)
    guard isLimited || query.plan.rankLimit != nil, let groups = try GroupOrder.of(query) else { return nil }
    self.groups = groups
    function = query.plan.rankLimit?.function ?? .rowNumber
    if let limit = query.plan.rankLimit {
      (count, fromEnd) = (limit.count, false)
    } else {
      (count, fromEnd) = try LimitedRows.shown(by: query)
    }
    guard count > 0, count < Int32.max else { return nil }
  }

  var hasKeys: Bool { !groups.keys.isEmpty }

  /// The step as `explain` shows it.
  var text: String { "\(fromEnd ? "last" : "first") \(count) of each group" }

  /// Leaves out rows that the query does not need.
  /// - Parameter sorts: whether to sort the rows when their first sort key leaves too many.
  /// - Returns: the positions of the rows that are kept; nil for all.
  @discardableResult
  func keepRows(of query: QueryExecution, sorts: Bool = true) throws -> [Int]? {
    let (rowCount, threads) = (query.rows.rowCount, query.session.host.threads)
    guard rowCount > count else { return nil }
    let expressions = groups.keys + groups.order.map(\.value)
    try query.rows.prepare(try expressions.flatMap { try $0.bound(query).columns })
    let columns = try expressions.compactMap { try query.value(of: $0).vector }
    // The whole query reports a key that is no column.
    guard columns.count(where: { $0.count == rowCount && $0.hasScalarType }) == expressions.count else { return nil }
    let keys = zip(columns.dropFirst(groups.keys.count), groups.order.map(\.item)).map { column, item in
      SortKey(column, descending: item.isDescending, nullsFirst: item.nulls.map { $0 == .first })
    }
    let grouping =
      try hasKeys
      ? RowGrouping.make(keys: Array(columns.prefix(groups.keys.count)), threads: threads)
      : RowGrouping.single(rowCount: rowCount)
    guard let kept = try rows(grouping, keys, sorts: sorts, threads) else { return nil }
    query.rows.keep(kept)
    return kept
  }

  /// Ascending rows, among them those that the query needs; nil when few others would be left out.
  func rows(_ grouping: RowGrouping, _ keys: [SortKey], sorts: Bool, _ threads: any Threads) throws -> [Int]? {
    let sizes = grouping.counts()
    let needed = sizes.reduce(0) { $0 + min($1, count) }
    guard needed <= grouping.rowCount / 4 * 3, !keys.isEmpty || function == .rowNumber else { return nil }
    let bounds = try GroupBounds(keys.first, fromEnd: fromEnd, count: count, countsTiesOnce: function == .denseRank)
    let kept = try bounds?.rows(grouping, sizes: sizes, threads)
    if let kept, !sorts || kept.count <= max(2 * needed, grouping.rowCount / 64) { return kept }
    if kept == nil, function == .rowNumber, count <= Self.insertedRowsMax, grouping.groupCount * count <= 4 * needed,
      let first = try grouping.firstRows(count, keys: keys, fromEnd: fromEnd)
    {
      return first.filter { $0 >= 0 }.sorted()
    }
    guard sorts else { return nil }
    func chosen(_ column: Vector) throws -> Vector { try kept.map { try column.gather($0, threads) } ?? column }
    let few = try keys.map { SortKey(try chosen($0.vector), descending: $0.descending, nullsFirst: $0.nullsFirst) }
    let ids = try chosen(grouping.ids)
    let rows = try rows(among: WindowPartitions(partition: [ids], order: few, count: ids.count, threads: threads))
    return SourceRows.compose(kept, rows)
  }

  /// Exactly the rows that the query needs.
  private func rows(among sorted: WindowPartitions) throws -> [Int] {
    let rowCount = sorted.offsets[sorted.offsets.count - 1]
    let flags = try FixedVector(.int, count: rowCount)
    let isKept = flags.pointer(Int32.self)
    isKept.update(repeating: 0, count: rowCount)
    let peers = function == .rowNumber ? Peers() : try sorted.peers()
    for range in sorted.partitions {
      var length = min(count, range.count)
      if function == .rank {
        length = peers.end(range.lowerBound + length - 1) - range.lowerBound
      } else if function == .denseRank {
        var end = range.lowerBound
        for _ in 0..<length where end < range.upperBound { end = peers.end(end) }
        length = end - range.lowerBound
      }
      (isKept + (fromEnd ? range.upperBound - length : range.lowerBound)).update(repeating: 1, count: length)
    }
    let byRow = try sorted.inRowOrder(flags)
    let values = byRow.pointer(Int32.self)
    return try withExtendedLifetime((byRow, sorted)) { try (0..<rowCount).filterRows { values[$0] == 1 } }
  }
}
