import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// The range that the conditions of a query leave of the time column: rows outside need not be read.
struct TimeBounds {
  private(set) var low = Int64.min
  private(set) var high = Int64.max

  init() {}

  /// What the conditions of a statement say of the time column of its source.
  init(_ conditions: [Expression], _ source: SeriesSource, _ context: QueryContext) throws {
    guard source.timeColumn != nil else { return }
    for condition in conditions { try narrow(by: condition, source, context) }
  }

  private static func isTime(_ expression: Expression, of source: SeriesSource, _ legacy: LegacyRules) -> Bool {
    var written: QualifiedName? = expression.tableName
    // `db.a.ts`
    if written == nil, !legacy.ignoresQualifiedBounds, case .member(let base, let member) = expression.kind,
      let table = base.tableName, let column = member.identifier(at: expression.span)
    {
      written = QualifiedName(parts: [table.last, column])
    }
    guard let time = source.timeColumn.map({ source.columns[$0] }), let name = written else { return false }
    guard let table = name.qualifiers.first else { return [time.name, "_rowts", "_c0"].contains(name.last.seriesText) }
    let column: String = name.last.seriesText
    guard !legacy.ignoresQualifiedBounds else {
      return source.store != nil && table.seriesText == time.table && column == time.name
    }
    // After a table, `_rowts` is the first timestamp among its columns.
    let owner: String = table.seriesText
    let first: String? = source.columns.first { $0.table == owner && $0.type.form == .time }?.name
    let wanted: String? = column == "_rowts" || column == "_c0" ? first : column
    let times: [SeriesSource.Column] = [time] + source.equalTimeColumns.map { source.columns[$0] }
    return times.contains { $0.table == owner && $0.name == wanted }
  }

  /// The tick that an expression stands for; nil for one that reads columns, and for fractions.
  private static func constant(
    _ expression: Expression, _ source: SeriesSource, _ context: QueryContext
  ) throws -> Int64? {
    var collector = NameCollector()
    collector.visit(expression)
    let placeholders = context.moment?.values ?? [:]
    let readsRows = collector.names.contains { name in
      let name = name.lowercased()
      return source.columns.contains { $0.name == name } || (PseudoColumns.contains(name) && placeholders[name] == nil)
    }
    guard !readsRows, let bound = try? context.constants.bind(expression), bound.type.form != .real,
      !bound.type.form.isWide, bound.type.sessionElement == nil || bound.type.hasDate
    else { return nil }
    // No row lies further away, and the windows around a moment can still be counted. The tick before the lower
    // limit still has a stored time.
    let limit = context.clock.precision.ticksMax + 1
    return try context.tick(expression).map { max(2 - limit, min(limit, $0)) }
  }

  /// Whether a condition holds exactly for the rows in its bounds, so that a scan of that range need not test it.
  static func areExact(for condition: Expression, _ source: SeriesSource, _ context: QueryContext) throws -> Bool {
    let limits: [Expression]
    if let (_, left, right) = condition.ordering {
      limits = [left.seriesName?.seriesText == source.columns[0].name ? right : left]
    } else {
      guard case .between(_, let first, let last) = condition.kind else { return false }
      limits = [first, last]
    }
    guard condition.isOwnAndStable else { return false }
    let bounds = try TimeBounds([condition], source, context)
    guard limits.count == 1 ? bounds.hasLow || bounds.hasHigh : bounds.hasLow && bounds.hasHigh else { return false }
    return try limits.allSatisfy { limit in
      try constant(limit, source, context) != nil && context.constants.bind(limit).type.sessionElement == nil
    }
  }

  var range: ClosedRange<Int64> { low <= high ? low...high : .max ... .max }

  var hasLow: Bool { low != .min }
  var hasHigh: Bool { high != .max }

  /// Takes in a condition, as far as it compares the time with a constant.
  private mutating func narrow(by condition: Expression, _ source: SeriesSource, _ context: QueryContext) throws {
    func isTime(_ expression: Expression) -> Bool { Self.isTime(expression, of: source, context.owner.legacy) }
    func value(_ expression: Expression) throws -> Int64? { try Self.constant(expression, source, context) }
    switch condition.kind {
    case .binary(.and, let left, let right): for part in [left, right] { try narrow(by: part, source, context) }
    case .binary(.or, let left, let right):
      // From the lowest bound to the highest.
      let (first, second) = (try TimeBounds([left], source, context), try TimeBounds([right], source, context))
      (low, high) = (max(low, min(first.low, second.low)), min(high, max(first.high, second.high)))
    case .tuple(let members) where members.count == 1:
      if let condition = members[0] { try narrow(by: condition, source, context) }
    case .binary(let operation, let left, let right) where QuantifiedComparison(condition) == nil:
      if isTime(left), let tick = try value(right) {
        narrow(operation.kernel, tick)
      } else if isTime(right), let tick = try value(left) {
        narrow(operation.kernel.mirrored, tick)
      }
    case .between(let operand, let first, let last) where isTime(operand):
      if let tick = try value(first) { narrow(.greaterOrEqual, tick) }
      if let tick = try value(last) { narrow(.lessOrEqual, tick) }
    case .infix(let operand, let function, let list)
    where function.seriesName?.text.lowercased() == "in" && isTime(operand):
      // Other expressions may stand for several values.
      let members = list.listed.filter(\.isOwn)
      let ticks = try members.compactMap(value)
      guard ticks.count == list.listed.count, let first = ticks.min(), let last = ticks.max() else { return }
      narrow(.greaterOrEqual, first)
      narrow(.lessOrEqual, last)
    default: return
    }
  }

  /// - Precondition: the tick is no end of the range of `Int64`.
  private mutating func narrow(_ operation: BinaryOperation, _ tick: Int64) {
    guard operation.isComparison else { return }
    if !operation.holds(-1) { low = max(low, operation.holds(0) ? tick : tick + 1) }
    if !operation.holds(1) { high = min(high, operation.holds(0) ? tick : tick - 1) }
  }
}

extension Expression {
  /// The parts of a comparison of two values other than `!=`.
  var ordering: (operation: BinaryOperation, left: Expression, right: Expression)? {
    guard case .binary(let operation, let left, let right) = kind, operation != .notEqual else { return nil }
    return operation.kernel.isComparison && QuantifiedComparison(self) == nil ? (operation.kernel, left, right) : nil
  }
}
