import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

/// Conditions of this dialect that hold for at least the rows within the bounds of a script's query. A bound for which
/// the two languages may disagree gives no condition.
struct BoundConditions {
  private let source: SeriesSource
  /// Its variables have the values of the bounds.
  private(set) var context: QueryContext
  private(set) var expressions: [Expression] = []
  /// Whether a condition tests the time or a tag, so that the other rows are not even scanned.
  private(set) var skipsRows: Bool = false

  init(_ source: SeriesSource, _ context: QueryContext) {
    self.source = source
    self.context = context
  }

  mutating func constant(_ value: consuming Cell) -> Expression {
    let name = "bound \(context.variables.count)"
    context.variables[name] = EmbeddedValue(value)
    return Expression(.name(Name(name)))
  }

  /// - Parameter index: that of the column in the source.
  mutating func add(_ bound: RowBound, on index: Int) throws {
    let column = Expression(.quotedColumn(source.columns[index].name))
    let found: [Expression] =
      try index == 0 ? conditions(bound, onTime: column) : conditions(bound, on: column, source.columns[index].type)
    expressions += found
    if !found.isEmpty, index == 0 || source.areTags([index]) { skipsRows = true }
  }

  private mutating func conditions(_ bound: RowBound, on column: Expression, _ type: DataType) -> [Expression] {
    func areNumbers(_ values: Vector) -> Bool {
      (type.form == .integer || type.kind == .double) && [.short, .int, .long, .double].contains(values.type)
    }
    switch bound.bound.values {
    case .among(let values):
      // `in` of the script language may convert between integers and fractions.
      let agree: Bool =
        values.type.isLiteral
        ? [.varchar, .nchar].contains(type.kind) && (0..<values.count).allSatisfy { !values.text(at: $0).isEmpty }
        : areNumbers(values) && (values.type == .double) == (type.kind == .double)
      guard agree, values.count > 0, values.type != .blob else { return [] }
      let members: [Expression?] = (0..<values.count).map { constant(values.cell(at: $0)) }
      return [Expression(.infix(column, function: Expression(.name(Name(builtin: "in"))), Expression(.tuple(members))))]
    case .between(let low, let high):
      var found: [Expression] = []
      if let low, areNumbers(low) {
        found.append(Expression(.binary(.greaterOrEqual, column, constant(low.cell(at: 0)))))
      }
      if let high, areNumbers(high) {
        // Null is the smallest value of the script language.
        let isBelow = Expression(.binary(.lessOrEqual, column, constant(high.cell(at: 0))))
        found.append(Expression(.binary(.or, isBelow, Expression(.isNull(column, isNegated: false)))))
      }
      return found
    }
  }

  private mutating func conditions(_ bound: RowBound, onTime column: Expression) throws -> [Expression] {
    let (low, high): (Vector?, Vector?) =
      switch bound.bound.values {
      case .among(let values): (values, values)
      case .between(let first, let last): (first, last)
      }
    var found: [Expression] = []
    if let low, let range = try ticks(of: low, followsSeries: bound.followsSeries) {
      found.append(Expression(.binary(.greaterOrEqual, column, constant(.integer(range.lowerBound, .long)))))
    }
    if let high, let range = try ticks(of: high, followsSeries: bound.followsSeries) {
      found.append(Expression(.binary(.lessOrEqual, column, constant(.integer(range.upperBound, .long)))))
    }
    return found
  }

  /// A range with the ticks of all rows that may equal one of the values; nil where that is unknown.
  private func ticks(of values: Vector, followsSeries: Bool) throws -> ClosedRange<Int64>? {
    let clock: SeriesClock = context.clock
    var ends: [Int64] = []
    for row in 0..<values.count {
      guard let shown = try shownTicks(of: values.slice(row, 1), followsSeries: followsSeries) else { return nil }
      for end in [shown.lowerBound, shown.upperBound] {
        guard end.magnitude < clock.precision.ticksMax - 4 * clock.precision.ticksPerDay else { return nil }
        // Around a change of the clocks, a shown time may have either offset.
        for days: Int64 in [-2, 0, 2] {
          ends.append(Int64(end) - clock.offset(atTick: Int64(end) + days * clock.precision.ticksPerDay))
        }
      }
    }
    guard let first = ends.min(), let last = ends.max() else { return nil }
    return first...last
  }

  /// The ticks on the session's clocks that one value covers, such as all those of a day.
  private func shownTicks(of value: Vector, followsSeries: Bool) throws -> ClosedRange<Int128>? {
    let clock: SeriesClock = context.clock
    let isInteger: Bool = value.type == .int || value.type == .long
    if followsSeries, isInteger || value.type.isLiteral {
      let tick: Int64? = isInteger ? value.cell(at: 0).rawInteger : clock.ticks(ofMoment: value.text(at: 0))
      guard let tick, tick.magnitude < clock.precision.ticksMax else { return nil }
      let shown = Int128(tick) + Int128(clock.offset(atTick: tick))
      return shown...shown
    }
    let time: Vector = try value.type.isLiteral ? value.cast(to: clock.precision.storage) : value
    let type: ElementType = isInteger ? clock.precision.storage : time.type
    guard type.hasDate, type != .month, !time.hasNull else { return nil }
    let (unit, tick) = (Int128(type.nanosecondsPerUnit), Int128(clock.precision.nanosecondsPerTick))
    let start: Int128 = Int128(time.cell(at: 0).rawInteger) * unit
    return (start / tick - 1)...((start + unit) / tick)
  }
}
