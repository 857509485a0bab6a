import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// One run of a query by its plan. The clauses run in the order that the language lays down: where, grouping, having,
/// select, distinct, top and limit (per group under `context by` before `order by`, else after it).
package final class QueryExecution {
  package let plan: QueryPlan
  let source: SourceRows
  package let frame: Frame
  /// Lowers what no run has needed yet.
  package private(set) lazy var binder = QueryBinder(session: frame.session, scope: plan.scope, columns: plan.columns)
  /// The rows that the conditions have left so far.
  var rows: SelectedRows
  /// The rows that exist, in a `MaskedScan`. The first call of `mask(of:)` takes it.
  var firstMask: RowMask?
  /// The reason why the planner has not moved the conditions.
  var obstacle: String?
  /// Nil unless the rows are one part of the source.
  package var partOrder: PartOrder?
  /// The values of groups that were not computed for all groups at once; empty without a profile.
  var groupNotes: [String] = []
  /// The items by the column of the result where each begins; empty unless the query sorts.
  private var placed: [(item: PlannedItem, column: Int)] = []

  /// - Precondition: `plan` is one for the columns of `source`.
  package init(_ plan: QueryPlan, _ source: SourceRows, _ frame: Frame) {
    self.plan = plan
    self.source = source
    self.frame = frame
    rows = SelectedRows(source, frame.session.host.threads)
  }

  /// For a query that runs once.
  convenience init(_ statement: SelectStatement, _ source: SourceRows, _ frame: Frame, _ scope: Scope) throws {
    self.init(try QueryPlan(statement, for: source, scope), source, frame)
  }

  package var session: SessionContext { frame.session }
  package var statement: SelectStatement { plan.statement }

  package func run() throws -> QueryResult {
    do { if let result = try aggregatesOfFilteredRows() { return result } } catch  where error.isIntegerOverflow {
      // That scan also computes rows that the conditions reject.
      rows = SelectedRows(source, session.host.threads)
    }
    try filterSource()
    guard let clause = plan.grouping else {
      if let roll = try rollCall() {
        throw ScriptError(.syntax, "`roll` needs a query with `context by`", at: roll.call.span)
      }
      if let limit = try GroupLimit(self) {
        try session.step(limit.text) {
          let kept = try limit.keepRows(of: self, sorts: false)
          partOrder?.rows = kept
          session.profile?.add(rows: rows.rowCount)
        }
      } else if Shortcut.topRows.pays(rows.rowCount, from: 1 << 15), partOrder == nil,
        var candidates = try CandidateRows(self)
      {
        try session.step("top rows") {
          try candidates.choose(in: self)
          session.profile?.add(rows: rows.rowCount)
        }
      }
      return try runPlain()
    }
    guard let profile = session.profile else { return try run(clause) }
    let keys = clause.keys.map { TreePrinter.metacode.text($0.expression) }.joined(separator: ", ")
    return try profile.run("\(clause.kind.words) \(keys)") {
      let result = try run(clause)
      profile.add(rows: result.rowCount)
      if !groupNotes.isEmpty {
        profile.note(groupNotes.joined(separator: "; "))
      } else if plan.groups != nil || plan.context != nil {
        profile.note("all groups at once")
      }
      return result
    }
  }

  private func run(_ clause: GroupingClause) throws -> QueryResult {
    switch clause.kind {
    case .group: try GroupExecution(self, clause).run()
    case .context:
      if let roll = try rollCall() {
        try RollExecution(self, clause, roll).run()
      } else {
        try ContextExecution(self, clause).run()
      }
    case .cumulativeGroup:
      try CumulativeGroupExecution(self, statement.grouping.first { $0.kind == .group }, clause).run()
    case .pivot: try PivotExecution(self, clause).run()
    }
  }

  /// The rest of a query whose rows are in groups already.
  package func run(merged: MergedGroups) throws -> QueryResult {
    guard let group = plan.grouping else { return try merged.result(of: self) }
    defer { if !groupNotes.isEmpty { session.profile?.note(groupNotes.joined(separator: "; ")) } }
    if group.kind == .pivot { return try PivotExecution(self, group, merged: merged).run() }
    return try GroupExecution(self, group, merged: merged).run()
  }

  // MARK: Conditions

  /// The conditions on the rows of the source: by its key, where they ask for rows by it.
  func filterSource() throws {
    guard let profile = session.profile, !statement.conditions.isEmpty else { return try findRows() }
    try profile.run("where \(statement.conditions.map { TreePrinter.metacode.text($0) }.joined(separator: ", "))") {
      try findRows()
      profile.add(rows: rows.rowCount)
      if let obstacle { profile.note("stays here: \(obstacle)") }
    }
  }

  private func findRows() throws {
    switch try RowAccess.choose(self) {
    case .index(let found):
      session.access?.path = found.path
      session.profile?.note("index: \(found.path.rawValue), \(found.path.reason)")
      session.access?.keysProbed += found.keysProbed
      session.access?.rowsScanned += found.rows.count
      rows.keep(found.rows)
      try filter(found.rest)
    case .scan(let reason):
      session.access?.rowsScanned += rows.rowCount
      if !statement.conditions.isEmpty { session.profile?.note("scan" + (reason.map { ": \($0.rawValue)" } ?? "")) }
      guard !plan.conditions.isEmpty, let scan = try MaskedScan(self) else { return try filter(plan.conditions) }
      session.profile?.note("scan, with a mask of deleted rows")
      if let positions = try scan.selectedRows() { rows.keep(positions) }
    }
  }

  /// The part of the rows below which taking them out of the columns is cheaper than computing the next condition for
  /// all.
  static let fewShare = 8

  func filter(_ conditions: [PlannedExpression]) throws {
    if !conditions.isEmpty { keep(try mask(of: conditions)) }
  }

  /// Each condition sees the rows that the one before left. One that says of a row what it would say of it among others
  /// may see the others too, and what it says of them does not count.
  /// - Returns: what is left of `rows`, from which conditions may have taken some already.
  func mask(of conditions: [PlannedExpression]) throws -> RowMask {
    var mask = firstMask.take() ?? RowMask(rowCount: rows.rowCount, session.host.threads)
    var (pending, postponed) = (conditions[...], conditions[..<0])
    while case let isFirstTry = !pending.isEmpty, let condition = pending.popFirst() ?? postponed.popFirst() {
      let bound = try condition.bound(self)
      if try mask.count < rows.rowCount
        && (!isFirstTry || mask.count * QueryExecution.fewShare < rows.rowCount || !condition.isElementwise(self))
      {
        keep(mask)
        mask = RowMask(rowCount: rows.rowCount, session.host.threads)
      }
      let value: Cell
      do { value = try evaluate(bound) } catch
        where isFirstTry && (ErrorCause.of(error) == Node.cutString || error.isIntegerOverflow)
      {
        // Another condition may reject the rows that a cast has refused, or that overflow.
        if ([condition] + pending).allSatisfy({ $0.properties(self).isRowwise }) {
          let terms: [PlannedExpression] = condition.expression.conjuncts.map { PlannedExpression($0) }
          if terms.count > 1 { pending = (terms + pending)[...] } else { postponed.append(condition) }
          continue
        }
        keep(mask)
        mask = RowMask(rowCount: rows.rowCount, session.host.threads)
        value = try evaluate(bound)
      }
      do { try mask.narrow(by: value) } catch { throw ScriptError(error, at: condition.span) }
    }
    return mask
  }

  func keep(_ mask: RowMask) {
    if let positions = mask.positions { rows.keep(positions) }
  }

  // MARK: Values

  /// The value of an expression on the rows that are left.
  func evaluate(_ bound: BoundExpression) throws -> Cell {
    try session.checkCancellation()
    do { try rows.require(bound.columns) } catch { throw ScriptError(error, at: bound.node.span) }
    return try frame.evaluate(bound.node, over: rows.cells, rowCount: rows.rowCount)
  }

  func value(of expression: PlannedExpression) throws -> Cell { try evaluate(try expression.bound(self)) }

  static let quotedColumnHint = "write column names without quotes"

  /// The column that a key of groups is.
  package func keyColumn(_ key: PlannedExpression) throws -> Vector {
    let value = try value(of: key)
    if let vector = value.vector {
      guard vector.count == rows.rowCount else {
        throw ScriptError(
          .shape, "a key of the groups has \(vector.count) rows, the table \(rows.rowCount)", at: key.span)
      }
      return vector
    }
    let text = TreePrinter.metacode.text(key.expression)
    let similar = source.names.first { text.hasPrefix($0) || $0.hasPrefix(text) }
    var hint: String?
    if value.function != nil {
      hint = "`\(text)` is a function" + (similar.map { "; did you mean the column `\($0)`?" } ?? "")
    } else if let name = value.stringValue, source.index(of: name) != nil {
      hint = QueryExecution.quotedColumnHint
    }
    throw ScriptError(
      .type, "The grouping column [\(text)] must be a vector. RefId:S02020", at: key.span, hint: hint)
  }

  // MARK: Without grouping

  func runPlain() throws -> QueryResult {
    let isKept = try keepRowsOfHaving()
    let items = try items()
    // All names before the first value.
    for item in items where !item.isRowCount { _ = try item.value.bound(self) }
    if rows.areMany { try rows.prepare(try items.flatMap { try $0.isRowCount ? [] : $0.value.bound(self).columns }) }
    try session.attempt?.noteRun(of: self)
    var values: [ItemValue] = []
    values.reserveCapacity(items.count)
    for item in items {
      place(item, at: values.count)
      let value =
        try item.isRowCount
        ? .int(Int32(truncatingIfNeeded: rows.rowCount)) : typed(value(of: item.value), of: item.value)
      try ItemValue.spread(value, names: item.names, at: item.value.span, to: &values)
    }
    if statement.source == nil, let tuple = try tuple(of: values) { return tuple }
    var result = try QueryResult(values)
    if isKept { try matchConstants(&result) } else { try result.gather([]) }
    return try finish(
      &result, alignedColumns: result.rowCount == rows.rowCount && !result.isScalar ? { try self.rows.column($0) } : nil
    )
  }

  /// `having` without groups: a condition on each row, or one on all of them.
  /// - Returns: whether the result has rows at all.
  private func keepRowsOfHaving() throws -> Bool {
    guard let having = plan.having else { return true }
    let value = try value(of: having)
    if value.isScalar { return try Node.isTrue(value, at: having.span) }
    var mask = RowMask(rowCount: rows.rowCount, session.host.threads)
    do { try mask.narrow(by: value) } catch { throw ScriptError(error, at: having.span) }
    keep(mask)
    return true
  }

  /// Remembers where the columns of an item begin in the result, for `order by`.
  func place(_ item: PlannedItem, at column: Int) {
    if !statement.order.isEmpty { placed.append((item, column)) }
  }

  /// The column of the result that an item with this key gave.
  func column(selectedAs key: @autoclosure () -> ExpressionKey) -> Int? {
    guard !placed.isEmpty, case let key = key() else { return nil }
    return placed.last { $0.item.names.count <= 1 && $0.item.value.key(binder) == key }?.column
  }

  // MARK: Distinct, order, limit

  /// Distinct, order by, top and limit.
  /// - Parameter alignedColumns: a column of the source, row for row beside the result; nil when the rows of the result
  ///   are others.
  func finish(_ result: inout QueryResult, alignedColumns: ((Int) throws -> Vector)?) throws -> QueryResult {
    try removeRepetitions(&result) { try order(&$0, statement.isDistinct ? nil : alignedColumns) }
    if !limitsGroups { try limit(&result) }
    return result
  }

  /// The same for a result whose columns at `sortColumns` are the keys of `order by`.
  func finish(_ result: inout QueryResult, sortedBy sortColumns: [Int]) throws {
    try removeRepetitions(&result) { result in
      guard !sortColumns.isEmpty else { return }
      try session.step("order by") { try sort(&result, by: sortColumns.map { result.columns[$0] }) }
    }
    try limit(&result)
  }

  /// `top` and `limit` hold for each group.
  package var limitsGroups: Bool { plan.grouping?.kind == .context }

  /// `distinct` and `order by`. Of rows that differ only in added keys, the first one in the sorted result remains.
  private func removeRepetitions(_ result: inout QueryResult, andSort sort: (inout QueryResult) throws -> Void) throws {
    guard statement.isDistinct, !result.columns.isEmpty, partOrder == nil else { return try sort(&result) }
    if result.comparedColumns != nil { try sort(&result) }
    let grouping = try RowGrouping.make(keys: result.comparedValues, threads: session.host.threads)
    if grouping.groupCount < result.rowCount { try result.gather(grouping.firstRows, session.host.threads) }
    if result.comparedColumns == nil { try sort(&result) }
  }

  private func limit(_ result: inout QueryResult) throws {
    let range = try rowRange(result.rowCount)
    guard range != 0..<result.rowCount, partOrder == nil else { return }
    result.columns = result.columns.map { $0.slice(range.lowerBound, range.count) }
  }

  /// The rows that `top` and `limit` leave of `count`.
  package func rowRange(_ count: Int) throws -> Range<Int> { try rowLimit().range(of: count) }

  private var knownLimit: RowLimit?

  private func rowLimit() throws -> RowLimit {
    if let knownLimit { return knownLimit }
    var limit = RowLimit()
    if let top = plan.top { limit.top = try topRange(top) }
    if let clause = plan.limit {
      limit.most = try clause.count.map { try rowNumber($0) } ?? .max
      if let offset = clause.offset {
        limit.offset = try rowNumber(offset)
        guard limit.offset >= 0 else {
          throw ScriptError(.range, "the offset of `limit` must not be negative", at: offset.span)
        }
      }
    }
    knownLimit = limit
    return limit
  }

  private func topRange(_ top: PlannedExpression) throws -> Range<Int> {
    let value = try value(of: top)
    guard let pair = value.pair else {
      let most = try rowNumber(top)
      guard most >= 0 else {
        throw ScriptError(.range, "`top` needs a number of rows that is not negative", at: top.span)
      }
      return 0..<most
    }
    let first = try pair.elements.cell(at: 0).asInt64()
    let last = try pair.elements.cell(at: 1).asInt64()
    guard first >= 0, last >= first else {
      throw ScriptError(.range, "`top` needs a range of rows that goes up", at: top.span)
    }
    return Int(first)..<Int(last)
  }

  private func rowNumber(_ expression: PlannedExpression) throws -> Int {
    let value = try value(of: expression)
    guard value.isScalar, !value.isNull, value.elementType.isIntegerLike else {
      throw ScriptError(
        .type, "a number of rows is expected, got \(ValueDescription.short(value))", at: expression.span)
    }
    return try Int(value.asInt64())
  }
}

/// The rows that `top` and `limit` leave.
private struct RowLimit {
  var top: Range<Int>?
  /// Negative for the last rows; nil without `limit`.
  var most: Int?
  var offset = 0

  func range(of count: Int) -> Range<Int> {
    var range = 0..<count
    if let top { range = min(top.lowerBound, count)..<min(top.upperBound, count) }
    guard let most else { return range }
    if most < 0 { return range.upperBound - min(range.count, most == .min ? .max : -most)..<range.upperBound }
    let start = range.count > offset ? range.lowerBound + offset : range.upperBound
    return start..<(range.upperBound - start > most ? start + most : range.upperBound)
  }
}

extension GroupingKind {
  /// As a query has it.
  var words: String {
    switch self {
    case .group: "group by"
    case .context: "context by"
    case .cumulativeGroup: "cgroup by"
    case .pivot: "pivot by"
    }
  }
}
