import WeirHost
import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

extension StatementRun {
  /// `delete from t [where …]`: the conditions look at the time, and of a super table at its tags.
  func delete(_ statement: DeleteStatement) throws {
    guard let name = statement.table.tableName, statement.grouping == nil else {
      throw ScriptError(.type, "rows are deleted from a table", at: statement.table.span)
    }
    let found = try site.tableOrFamily(name, in: session, for: .delete)
    let source =
      switch found {
      case .table(let table): SeriesSource(table, name: statement.alias?.seriesText)
      case .family(let family): SeriesSource(family, name: statement.alias?.seriesText)
      }
    if found.isVirtual { throw KernelError.virtualTable(found.name, "stores no rows") }
    let context = try source.guarding(context(source.precision), conditions: statement.conditions)
      .counting(operands: statement.conditions)
    let search = try DeletionSearch(statement.conditions, source, context)
    // A script function can keep the times and tags that it gets.
    if context.caller?.isUsed == true { try site.require(.read, toAllOf: found) }
    func work() throws -> Int { try source.work(reading: search.ticks) }
    func delete() throws {
      try site.admitReaders(to: found.database, rowCount: work)
      try site.lock.released(search.run)
      session.matchedRowCount = search.visibleCount
      guard !search.ranges.isEmpty else { return }
      try site.commit([.delete(source.superTable.map(SeriesPath.init) ?? found.path, search.ranges)])
      // Otherwise the next query would have to write the output of streams, and all others would wait for it.
      if site.lock.hasOfferedVersion { try SeriesSite.whole { try site.network.publish(now: site.now) } }
    }
    // Script code may name other databases.
    guard context.caller?.isUsed != true else { return try delete() }
    try site.claiming(found.database, isLong: found.database.isWorthVersion(rowCount: try work()), delete)
  }
}

/// Finds the ranges of keys for which the conditions of a `delete` hold. An open window of a stream may still count an
/// expired row, so such rows are deleted too.
private final class DeletionSearch {
  let ticks: ClosedRange<Int64>
  /// Table by table.
  private(set) var ranges: [KeyRange] = []
  /// The number of rows in `ranges` that a query would see.
  private(set) var visibleCount = 0

  private let source: SeriesSource
  private let context: QueryContext
  private let conditions: [VectorExpression]
  private let used: Set<Int>
  /// Whether the conditions give the same for the rows of several tables at once.
  private let isRowWise: Bool
  /// The parts of the conditions that read only tags.
  private var tableFilters: [VectorExpression] = []
  /// Whether `ticks` and `tableFilters` express the conditions exactly.
  private var isExact: Bool

  /// About so many rows are tested at a time, unless one table has more.
  private static let chunkRows = 1 << 17

  init(_ written: [Expression], _ source: SeriesSource, _ context: QueryContext) throws {
    self.source = source
    self.context = context
    let scope = DeletionScope(source)
    let binder = context.binder(scope)
    conditions = try written.map { binder.condition(try binder.bind($0)) }
    used = scope.named.union([0])
    let isFiner = context.clock.precision > source.precision
    ticks = try (isFiner ? TimeBounds() : TimeBounds(written, source, context)).range
    isRowWise = !isFiner && context.caller?.isUsed != true && written.allSatisfy(\.isOwnAndStable)
    isExact = isRowWise && !source.hasSecondKey && Shortcut.pruning.isOn
    for part in isRowWise ? written.flatMap(\.conjuncts) : [] {
      let scope = DeletionScope(source)
      let condition = binder.condition(try context.binder(scope).bind(part))
      if !scope.named.contains(0) {
        tableFilters.append(condition)
      } else if try scope.named != [0] || !TimeBounds.areExact(for: part, source, context) {
        isExact = false
      }
    }
  }

  func run() throws {
    var tables = source.ordinals
    for filter in tableFilters {
      let children = try SeriesSnapshot(source, tables: []).childRows(tables, now: context.now)
      tables = try filter.trueRows(in: children).map { tables[$0] }
    }
    guard !isExact else { return try findEnds(of: tables) }
    let rowCount = isRowWise ? try source.parts(used, ticks: ticks, tables: tables).rowCount : 0
    let step = isRowWise ? max(1, tables.count * Self.chunkRows / max(rowCount, Self.chunkRows)) : 1
    for first in stride(from: 0, to: tables.count, by: step) {
      try Interruption.check()
      try testRows(of: Array(tables[first..<min(first + step, tables.count)]))
    }
  }

  /// Reads only the first and the last row of each table.
  private func findEnds(of tables: [Int]) throws {
    let scan = try TableScan(try SeriesSnapshot(source, tables: tables), ticks: ticks, endsOnly: true)
    var spans: [Int: ClosedRange<Int64>] = [:]
    for (index, part) in scan.store.parts.enumerated() {
      let column = try scan.open(index).column(0)
      for (row, piece) in part.pieces.enumerated() {
        let time = source.precision.stored(column.integer(at: row))
        let known = spans[piece.table] ?? time...time
        spans[piece.table] = min(known.lowerBound, time)...max(known.upperBound, time)
        visibleCount += part.weights[row]
      }
    }
    for table in tables {
      guard let span = spans[table] else { continue }
      ranges.append(KeyRange(table: table, first: RowKey(time: span.lowerBound), last: RowKey(time: span.upperBound)))
    }
    guard ranges.contains(where: { [firstTime] in $0.first.time < firstTime }) else { return }
    visibleCount = try source.frozen(tables: tables, now: context.nowNanoseconds).parts(used, ticks: ticks).rowCount
  }

  /// The first stored time that has not expired.
  private var firstTime: Int64 { source.database?.firstTime(now: context.nowNanoseconds) ?? .min }

  private func testRows(of tables: [Int]) throws {
    let rows = try source.read(used, ticks, tables: tables)
    var batch = rows.batch(now: context.now)
    for index in used where source.columns[index].type.form == .time {
      batch.columns[index] = try context.clock.precision.ticks(rows.columns[index], of: source.precision)
    }
    let masks = try conditions.map { try $0.values(batch) }
    let (firstTime, shown, column) = (firstTime, source.store?.shownExpiredRows ?? [:], rows.columns[0])
    func key(_ row: Int) -> RowKey {
      RowKey(
        time: source.precision.stored(column.integer(at: row)),
        second: source.hasSecondKey ? Scalar(rows.columns[1], at: row) : .null)
    }
    var runs: [Range<Int>] = []
    for row in 0..<rows.count where masks.allSatisfy({ $0.integer(at: row) == 1 }) {
      let follows = runs.last?.upperBound == row && rows.tables[row - 1] == rows.tables[row]
      runs.append((follows ? runs.removeLast().lowerBound : row)..<row + 1)
      let time = source.precision.stored(column.integer(at: row))
      if time >= firstTime || shown[Int(rows.tables[row])]?.contains(key(row)) == true { visibleCount += 1 }
    }
    ranges += runs.map {
      KeyRange(table: Int(rows.tables[$0.lowerBound]), first: key($0.lowerBound), last: key($0.upperBound - 1))
    }
  }
}

/// The names that the conditions of `delete` can use: the time, and the tags.
private final class DeletionScope: SourceScope {
  let source: SeriesSource
  /// The indices of the columns that have been bound.
  private(set) var named: Set<Int> = []

  init(_ source: SeriesSource) { self.source = source }

  func whole(_ expression: Expression) -> VectorExpression? { nil }

  var columnNames: [String] { source.columns.map(\.name) }

  func column(_ name: Identifier, of table: String?) throws -> VectorExpression? {
    let wanted = name.seriesText
    let isTime = wanted == "_rowts" || wanted == "_c0"
    guard let index = isTime ? 0 : source.columns.firstIndex(where: { $0.name == wanted }) else { return nil }
    guard index == 0 || index >= source.valueCount else {
      throw KernelError(
        .value, "`delete` can filter only by the timestamp and by tags, not by `\(wanted)`", rule: .deleteCondition)
    }
    named.insert(index)
    return .column(index, source.columns[index].type)
  }
}
