import WeirRuntime
import WeirSyntax
import WeirTables

/// The order of the result of one part. A `QueryExecution` that has one records it here, and leaves `distinct`, the
/// sort and `limit` to `PartedResult`.
package struct PartOrder {
  /// Whether `groupKeys` and `rows` are wanted.
  let tracesRows: Bool
  /// The keys of `order by`.
  package var keys: [SortKey] = []
  /// The values that order the groups where `order by` does not.
  package var groupKeys: [Vector] = []
  /// For each row of the result the row of the part that orders it after `groupKeys`; nil for the same row.
  package var rows: [Int]?

  package init(tracesRows: Bool) {
    self.tracesRows = tracesRows
  }
}

/// `distinct`, `order by`, `top` and `limit` over the results of parts.
package final class PartedResult {
  /// Whether the order of the rows can be seen: by the reader, or through a limit.
  private(set) var needsOrder: Bool
  /// Whether later rows cannot be in the result.
  package private(set) var isComplete = false
  let sorter: RowSorter
  private let isDistinct: Bool
  /// Whether no row is handed on before the last part has come.
  private let holdsRows: Bool
  private let budget: PartBudget
  private let take: (_ names: [String], _ columns: [Vector]) throws -> Void
  private let shown: ((_ count: Int) throws -> Range<Int>)?
  /// The rows that are shown of very many.
  private let range: Range<Int>
  private var names: [String] = []
  private var isSorting = false
  private var passed = 0

  /// The keys of `order by`, without rows.
  private var directions: [SortKey] = []
  /// For `distinct`: restores the order of the rows before it.
  private var ordering: RowSorter?
  private var distinct: DistinctRows?
  /// The columns that `distinct` compares; nil for all.
  private var compared: Range<Int>?

  private static let veryMany = 1 << 40

  /// - Parameters:
  ///   - shown: gives the rows that a limit leaves of so many; nil without a limit.
  ///   - typesMayWiden: whether a later part may have wider types.
  package init(
    isDistinct: Bool, shown: ((_ count: Int) throws -> Range<Int>)?, inOrder: Bool = true, typesMayWiden: Bool = false,
    _ budget: PartBudget, take: @escaping (_ names: [String], _ columns: [Vector]) throws -> Void
  ) throws {
    self.isDistinct = isDistinct
    self.shown = shown
    self.budget = budget
    self.take = take
    needsOrder = inOrder || shown != nil
    range = try shown?(Self.veryMany) ?? 0..<Self.veryMany
    // The last rows are known only at the end. So are the widest types.
    holdsRows = typesMayWiden || range.lowerBound > Self.veryMany / 2
    sorter = RowSorter(budget, needed: range.upperBound)
  }

  convenience init(
    _ shape: QueryExecution, inOrder: Bool, _ budget: PartBudget, take: @escaping (QueryResult) throws -> Void
  ) throws {
    let isLimited = !shape.limitsGroups && (shape.statement.top != nil || shape.statement.limit != nil)
    let compared: Range<Int>? = try shape.comparedColumns()
    try self.init(
      isDistinct: shape.statement.isDistinct, shown: isLimited ? { try shape.rowRange($0) } : nil, inOrder: inOrder,
      typesMayWiden: shape.properties.hasOpenType, budget
    ) { names, columns in
      var result = QueryResult()
      for (name, column) in zip(names, columns) { result.append(name, column) }
      result.comparedColumns = compared
      try take(result)
    }
    self.compared = compared
    // The order decides which added keys remain.
    if isDistinct, compared != nil { needsOrder = true }
  }

  /// - Parameters:
  ///   - keys: of `order by`.
  ///   - origin: the values by which the rows of all parts have their order without `order by`; none when the parts
  ///     come in that order.
  /// - Throws: an error that stops the scan, when `isComplete`.
  package func add(_ values: [Vector], names: [String], keys: [SortKey], origin: [Vector]) throws {
    self.names = names
    var (keys, origin) = needsOrder ? (keys, origin.map { SortKey($0) }) : ([], [])
    guard isDistinct else { return try sort(values, keys + origin) }
    if compared != nil { (keys, origin) = ([], keys + origin) }
    directions = try keys.map { SortKey(try Vector.empty(.int), descending: $0.descending, nullsFirst: $0.nullsFirst) }
    let columns = values + keys.map(\.vector)
    guard !origin.isEmpty else { return try addDistinct(columns) }
    ordering = ordering ?? RowSorter(budget)
    try ordering?.add(columns, keys: origin)
  }

  private func addDistinct(_ part: [Vector]) throws {
    distinct = distinct ?? DistinctRows(columnCount: part.count, compared: compared, isNumbered: needsOrder, budget)
    try distinct?.add(part)
  }

  private func sort(_ columns: [Vector], _ keys: [SortKey]) throws {
    isSorting = !keys.isEmpty || holdsRows
    guard !isSorting else { return try sorter.add(columns, keys: keys) }
    let own = range.within(passed, count: columns[0].count)
    passed += columns[0].count
    try take(names, columns.map { $0.slice(own.lowerBound, own.count) })
    isComplete = passed >= range.upperBound
    if isComplete { throw KernelError(.interrupted, "the query has all its rows") }
  }

  /// - Precondition: a result was added.
  package func finish() throws {
    try ordering?.finish(addDistinct)
    ordering = nil
    try distinct?.finish { columns, numbers in
      let keys = zip(columns.dropFirst(names.count), directions).map {
        SortKey($0, descending: $1.descending, nullsFirst: $1.nullsFirst)
      }
      try sort(Array(columns.prefix(names.count)), keys + (numbers.map { [SortKey($0)] } ?? []))
    }
    distinct = nil
    if isSorting { try sorter.finish(shown: shown ?? { 0..<$0 }) { try take(names, $0) } }
  }
}
