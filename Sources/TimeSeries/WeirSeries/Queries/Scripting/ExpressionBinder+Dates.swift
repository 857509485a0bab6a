import WeirRuntime
import WeirSyntax
import WeirTables

// A small integer beside a time. TDengine counts it in ticks, and the script language in the unit of the time's type.
extension ExpressionBinder {
  /// From here on an integer is taken for ticks, as in `day - 86400000`.
  private static let countsMax: Int64 = 10_000

  /// `day - 30` for a DATE or DATETIME of the script, which counts days or seconds; nil for any other operation.
  func shiftedInOwnUnit(
    _ operation: BinaryOperator, _ left: Expression, _ right: Expression
  ) throws -> VectorExpression? {
    guard operation.level == .additive, !legacy.shiftsDatesByTicks, let caller else { return nil }
    let whole: Expression = Expression(.binary(operation, left, right), span: left.span.through(right.span))
    guard let time = try scriptTime(whole) else {
      try refuseTicks(after: left, right, in: caller.statementSession)
      if operation == .add { try refuseTicks(after: right, left, in: caller.statementSession) }
      return nil
    }
    return try constant(time)
  }

  /// Warns of `ts = 2024.03.15`, with a DATE of the script, if the column has a time of day.
  /// - Returns: the comparison, which looks at its rows unless the column is the key of a table.
  func checkingMidnight(
    _ comparison: VectorExpression, of column: Expression, with day: Expression
  ) throws -> VectorExpression {
    guard let session = caller?.statementSession, !session.prefersTimeSeries, let name = column.seriesName?.text,
      try scriptTime(day)?.elementType == .date, try isColumn(column), case let times = try bind(column),
      times.type.form == .time, session.isWanted(.midnightMatch, at: column.span)
    else { return comparison }
    // The scan of a table leaves out the keys that differ, so the comparison would see only midnight.
    if let source = (scope as? any SourceScope)?.source, times.column == 0, source.store != nil {
      if let date = try scriptTime(day), case .integer(let first) = try constant(date).scalar(now: 0),
        source.precision == clock.precision,
        try source.parts([], ticks: first + 1...first + clock.precision.ticksPerDay - 1).rowCount > 0
      {
        try DateComparison.warnOfMidnight(name, at: column.span, in: session)
      }
      return comparison
    }
    let origin: WarningOrigin = WarningOrigin(session, at: column.span)
    return VectorExpression(comparison.type, of: [comparison]) { [clock] batch in
      if try clock.hasTimeOfDay(times.values(batch)) {
        try DateComparison.warnOfMidnight(name, from: origin)
      }
      return try comparison.values(batch)
    }
  }

  /// The value of a DATE or DATETIME that a literal or variable gives, and that small integers may shift.
  @inline(never)
  private func scriptTime(_ expression: Expression) throws -> Cell? {
    try NestingLimit.checkStack()
    guard case .binary(let operation, let left, let right) = expression.kind else {
      guard let value = try scriptScalar(expression), value.elementType == .date || value.elementType == .datetime
      else { return nil }
      return value
    }
    guard operation.level == .additive else { return nil }
    let (time, count): (Expression, Expression) =
      try operation == .add && smallCount(right) == nil ? (right, left) : (left, right)
    guard let number = try smallCount(count), let value = try scriptTime(time) else { return nil }
    return try OperatorKernel.apply(operation.kernel, value, .long(number))
  }

  private func scriptScalar(_ expression: Expression) throws -> Cell? {
    switch expression.kind {
    case .constant(.temporal(let literal)) where literal.kind == .date || literal.kind == .datetime:
      return literal.value.map { .integer($0, literal.kind == .date ? .date : .datetime) }
    case .constant(.number(let literal)) where literal.duration == nil: return literal.bigint.map { .long($0) }
    case .embedded(let value as EmbeddedValue) where value.cell.isScalar: return value.cell.copy()
    case .name(let name):
      guard let value = variables[name.text], value.cell.isScalar, try !isColumn(expression) else { return nil }
      return value.cell.copy()
    // TDengine's `date` gives a text, which would count as its year.
    default: return PlainCall(expression)?.name == "date" ? computed(expression) : nil
    }
  }

  /// The value that the script language gives to built-ins of variables and literals; nil for any other expression.
  private func computed(_ expression: Expression) -> Cell? {
    guard let caller, !caller.isLasting, let session = caller.statementSession, !session.prefersTimeSeries,
      !(scope.groupRows ?? self).readsColumn(expression), !expression.hasPart(where: \.isQuery),
      expression.calledNames.allSatisfy({ name in
        (session.function(named: name) as? BuiltinFunction).map { $0.declaration.stability != .volatile } ?? false
          || name == "now" || name == "today"
      })
    else { return nil }
    // What fails here is bound, and reported, as an expression of this dialect.
    return try? caller.session.evaluate(CodeObject(.expression(expression), variables: variables))
  }

  private func smallCount(_ expression: Expression) throws -> Int64? {
    if case .unary(.negate, let operand) = expression.kind { return try smallCount(operand).map { -$0 } }
    return Self.smallCount(try scriptScalar(expression) ?? .void)
  }

  private static func smallCount(_ value: borrowing Cell) -> Int64? {
    guard value.isScalar, value.elementType.category == .integral, !value.isNull else { return nil }
    return value.rawInteger != 0 && abs(value.rawInteger) < Self.countsMax ? value.rawInteger : nil
  }

  /// The value of a constant operand, also of a computed one.
  private func scriptValue(_ expression: Expression) throws -> Cell? {
    if let value = try scriptScalar(expression) { return value }
    switch expression.kind {
    case .constant, .name: return nil
    default: return PlainCall(expression)?.name.lowercased() == "now" ? nil : computed(expression)
    }
  }

  /// Refuses any number that counts ticks beside a DATETIME of the script, as in `latest - 86400`.
  func refuseSeconds(
    after time: Expression, _ boundTime: VectorExpression, _ count: Expression, _ boundCount: VectorExpression
  ) throws {
    // Arithmetic on integers, as in `24 * 3600`, is bound as DOUBLE.
    let form: ValueForm = boundCount.type.form
    guard form.isInteger || form == .real, !legacy.shiftsDatesByTicks, let session = caller?.statementSession,
      !session.meansSeriesUnits(at: count.span), !count.hasPart(where: \.isDuration),
      try boundTime.wasDatetime || scriptValue(time)?.elementType == .datetime
    else { return }
    var hint: String = "write its unit, as in `(\(session.text(of: count.span))) * 1s`"
    if let value = try scriptValue(count), !value.elementType.isFloating {
      guard value.isScalar, value.elementType.category == .integral, !value.isNull, value.rawInteger != 0 else {
        return
      }
      let number: UInt64 = value.rawInteger.magnitude
      hint = "write its unit, as in `\(number)s`, or `\(number)a` for milliseconds"
    }
    try session.refuse(
      .dateUnit, at: count.span, "on a time-series table, this number counts ticks, and not seconds", spelling: hint)
  }

  /// Refuses `today() - 30` and `day - 4 * 7`, and in a change of `now() - 30`.
  private func refuseTicks(after time: Expression, _ count: Expression, in session: SessionContext?) throws {
    guard let session, !session.meansSeriesUnits(at: count.span), !count.hasPart(where: \.isDuration) else { return }
    let name: String = (PlainCall(time)?.name ?? time.plainName)?.lowercased() ?? ""
    let isClock: Bool =
      try (name == "today" || name == "now" && session.changesRows) && !isColumn(time) && variables[name] == nil
    guard try isClock || scriptTime(time)?.elementType == .date,
      let number = try smallCount(count) ?? Self.smallCount(computed(count) ?? .void)
    else { return }
    try session.refuse(
      .dateUnit, at: count.span, "on a time-series table, this number counts ticks, and not days",
      spelling: "write its unit, as in `\(number)d`, or `\(number)a` for milliseconds")
  }
}

/// A scope whose columns are those of a source, at the same indices.
protocol SourceScope: ExpressionScope {
  var source: SeriesSource { get }
}

extension RowScope: SourceScope {}

extension SeriesClock {
  /// Whether one of the ticks lies after midnight.
  fileprivate func hasTimeOfDay(_ ticks: Vector) -> Bool {
    (0..<ticks.count).contains {
      !ticks.isNull(at: $0) && midnight(before: ticks.integer(at: $0)) != ticks.integer(at: $0)
    }
  }
}
