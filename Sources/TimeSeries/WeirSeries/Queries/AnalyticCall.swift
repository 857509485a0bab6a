import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Computes `f(x) over (…)` for the rows of an `AnalyticScope`.
///
/// The engine does the work, in an ordinary query on the vectors of this dialect. Times stay in UTC there. A function
/// that picks a row gets the numbers of the rows, so the values themselves never pass through the script language.
final class AnalyticCall {
  private let function: Expression
  /// In small letters.
  private let name: String
  private let arguments: [Expression]
  /// The condition of `filter (where …)`.
  private let condition: Expression?
  private let clause: OverClause
  private let span: SourceSpan
  private let scope: AnalyticScope
  private let context: QueryContext
  private let binder: ExpressionBinder
  /// The columns of the ordinary query.
  private var columns: [Vector] = []

  private var clock: SeriesClock { context.clock }
  private var count: Int { scope.batch.count }
  private var scriptName: String? { SeriesFunctionDeclaration.scriptNames[name] }

  /// The functions that give the value of one row, and their names in the engine.
  private static let picks = [
    "lag": "lag", "lead": "lead", "first_value": "first_value", "last_value": "last_value", "nth_value": "nth_value",
    "first": "firstNot", "last": "lastNot", "last_row": "last_value",
  ]
  /// The picks that take more than one argument.
  private static let argumentCounts = ["lag": 3, "lead": 3, "nth_value": 2]
  private static let rankings: [String: DataType] = [
    "row_number": .bigint, "rank": .bigint, "dense_rank": .bigint, "ntile": .bigint, "percent_rank": .double,
    "cume_dist": .double,
  ]

  /// The expressions of a call that may read rows.
  static func operands(of call: Expression, _ clause: OverClause) -> [Expression] {
    switch call.kind {
    case .filtered(let inner, let condition): return operands(of: inner, clause) + [condition]
    case .call(_, let arguments): return arguments.operands + clause.partition + clause.order.map(\.expression)
    default: return []
    }
  }

  init(
    _ written: Expression, _ clause: OverClause, at span: SourceSpan, _ scope: AnalyticScope, _ context: QueryContext
  ) throws {
    var (call, condition) = (written, Expression?.none)
    if case .filtered(let inner, let rows) = written.kind { (call, condition) = (inner, rows) }
    guard case .call(let function, let arguments) = call.kind else {
      throw ScriptError(.syntax, "`over` must follow a call of a function", at: span)
    }
    if let base = clause.base { throw NamedWindows.unknown(base) }
    if let distinct = arguments.operands.first(where: { $0.distinctOperand != nil }) {
      throw ScriptError(
        .unsupported, "a function over a window takes no `distinct`", at: distinct.span,
        hint: "`nunique(x) over (…)` counts different values")
    }
    self.function = function
    name = function.seriesName?.text.lowercased() ?? ""
    self.arguments = arguments.operands
    self.condition = condition
    self.clause = clause
    self.span = span
    self.scope = scope
    self.context = context
    binder = context.binder(scope)
  }

  /// A value for each row, in the form in which values are computed with.
  func values() throws -> (values: Vector, type: DataType) {
    if let type = Self.rankings[name] {
      return (try computed(name, try arguments.map { try argument($0) }).cast(to: type.form.stored.element), type)
    }
    guard Self.picks[name] != nil || AggregateFunction.names.contains(name) || name == "csum" else {
      return try received(try computed(function, try arguments.map { try argument($0) }), areShown: true)
    }
    // `first(v, 1)` passes over the value 1. Only the functions of the script language have further arguments.
    if let pick = Self.picks[name], arguments.count > (Self.argumentCounts[name] ?? 1) {
      let own = try computed(scriptName ?? pick, try arguments.map { try argument($0) })
      return try received(own, areShown: true)
    }
    guard let first = arguments.first, !first.isStar || name == "count" else {
      throw KernelError.arguments("`\(name)` needs a column")
    }
    let input = try first.isStar ? VectorExpression.constant(.integer(1), .bigint) : binder.bind(first)
    let values = try input.values(scope.batch)
    if let pick = Self.picks[name] { return try picked(by: pick, values, input.type) }
    return try aggregated(values, input.type)
  }

  // MARK: Functions

  private func picked(
    by pick: String, _ values: Vector, _ type: DataType
  ) throws -> (values: Vector, type: DataType) {
    let numbers = try rowNumbers(skippingNullsOf: name == "first" || name == "last" ? values : nil)
    let offsets = try arguments.dropFirst().prefix(1).map { try argument($0) }
    let rows = try indices(try computed(pick, [column(numbers)] + offsets))
    guard arguments.count == 3 else { return (try values.gather(rows), type) }
    let (own, fallback) = (VectorExpression(type) { _ in values }, try binder.bind(arguments[2]))
    let isTooLarge = fallback.type.form.isInteger && fallback.known?.whole.map { type.integers?.contains($0) } != true
    let isWidened = type.form.isInteger && !fallback.isNull && (fallback.type.form.isFractional || isTooLarge)
    let common = isWidened ? SeriesFunctions.commonType([own, fallback]) : type
    let both = try [own, fallback].map { try $0.converted(to: common, clock).values(scope.batch) }
    let places = rows.enumerated().map { row, found in found < 0 ? count + row : found }
    return (try Vector.concatenated(both).gather(places), common)
  }

  private func aggregated(_ values: Vector, _ type: DataType) throws -> (values: Vector, type: DataType) {
    let parameters = try arguments.dropFirst().map { try argument($0) }
    switch name {
    case "count":
      let counted = try type.form == .text ? rowNumbers(skippingNullsOf: values) : values
      return (try computed(name, [column(counted)] + parameters).cast(to: .long), .bigint)
    case "min" where type.form == .text, "max" where type.form == .text:
      // The kernels take the empty string for null, so they get the position of each string in the order.
      let order = try SortKernel.order(keys: try values.sortKeys(isDescending: false, nullsFirst: true))
      var positions = [Word](repeating: .null, count: count)
      for (position, row) in order.enumerated() where !values.isNull(at: row) { positions[row] = Word(position) }
      let found = try indices(try computed(name, [column(try FixedVector(words: positions))] + parameters))
      return (try values.gather(found.map { $0 < 0 ? -1 : order[$0] }), type)
    case "min", "max", "mode":
      return (try converted(try computed(name, [column(values)] + parameters), to: type), type)
    default: break
    }
    if type.form == .time, name != "spread", name != "csum" {
      // The script language counts a time as a number.
      let shown = column(try clock.shown(values, type))
      return try received(try computed(scriptName ?? name, [shown] + parameters), areShown: true)
    }
    guard type.isNumeric || (name == "spread" && type.form == .time) else {
      throw KernelError.type("`\(name)` needs numbers, got \(type.name)")
    }
    // A sum needs the whole width. Other functions of decimals would have other types than those of integers.
    let isNarrowed = type.form == .unsigned && name != "sum" && name != "csum"
    let operands = [column(isNarrowed ? try values.packed(as: .long) : values)] + parameters
    if name == "spread" {
      let ends = try ["max", "min"].map { try converted(try computed($0, operands), to: .double) }
      return (try OperatorKernel.apply(.subtract, .vector(ends[0]), .vector(ends[1])).elements, .double)
    }
    guard name == "sum" || name == "csum" else {
      return try received(try computed(scriptName ?? name, operands), areShown: false)
    }
    let wide = AggregateFunction.sum.resultType(of: type)
    return (try converted(try computed("sum", operands), to: wide), wide)
  }

  private func rowNumbers(skippingNullsOf values: Vector?) throws -> Vector {
    try FixedVector(words: (0..<count).map { values?.isNull(at: $0) == true ? Word.null : Word($0) })
  }

  /// A result of the engine as indices; -1 for null.
  private func indices(_ result: Vector) throws -> [Int] {
    try converted(result, to: .bigint).words.map { $0.isNull ? -1 : Int($0) }
  }

  /// A result of the engine that is no time of the session's clocks, in a type of this dialect.
  private func converted(_ result: Vector, to type: DataType) throws -> Vector {
    let (values, own) = try received(result, areShown: false)
    if own.form.stored == type.form.stored { return values }
    return try VectorExpression(own) { _ in values }.converted(to: type, clock).values(scope.batch)
  }

  private func received(_ result: Vector, areShown: Bool) throws -> (values: Vector, type: DataType) {
    guard !result.storage.isNested, let type = DataType(result.type, scale: result.scale, clock.precision) else {
      guard (0..<result.count).allSatisfy({ result.isNull(at: $0) }) else {
        throw KernelError.type("`\(name)` gives no single values, which a column of this query has")
      }
      return (try ValueForm.real.stored.nulls(count: count), .double)
    }
    let own = areShown ? clock : SeriesClock(precision: clock.precision, zone: .utc)
    return (try own.received(result, type), type)
  }

  // MARK: The ordinary query

  private func column(_ values: Vector) -> Expression {
    columns.append(values.sharingHeader())
    return Expression(.quotedColumn("column \(columns.count - 1)"), span: span)
  }

  private func embedded(_ value: consuming Cell) -> Expression {
    let object = EmbeddedValue(value)
    return Expression(.embedded(object), span: span)
  }

  /// An argument as the script language has it.
  private func argument(_ expression: Expression) throws -> Expression {
    let bound = try binder.bind(expression)
    guard bound.isConstant else { return column(try clock.shown(try bound.values(scope.batch), bound.type)) }
    let one = try clock.shown(try bound.values(RowBatch([], count: 1, now: context.now)), bound.type)
    return embedded(one.cell(at: 0))
  }

  private func computed(_ function: String, _ operands: [Expression]) throws -> Vector {
    try computed(Expression(.name(Name(function)), span: span), operands)
  }

  private func computed(_ function: Expression, _ operands: [Expression]) throws -> Vector {
    guard let caller = context.caller else { throw KernelError.unsupported("`over` is not allowed here") }
    var call = Expression(.call(function, operands.map { Argument(value: $0) }), span: span)
    if let condition {
      let flags = try binder.condition(try binder.bind(condition)).flags(scope.batch)
      call = Expression(.filtered(call, where: column(flags)), span: span)
    }
    let over = Expression(.over(call, try window()), span: span)
    // A column tells the engine the number of rows.
    if columns.isEmpty { _ = column(try rowNumbers(skippingNullsOf: nil)) }
    let table = "rows of a window"
    var query = SelectStatement(span: span)
    query.items = [SelectItem(expression: over, aliases: [Identifier("value", span: span)], span: span)]
    query.source = TableSource(.table(Expression(.name(Name(table)), span: span)), span: span)
    var variables = context.variables
    variables[table] = EmbeddedValue(.table(try Table(names: columns.indices.map { "column \($0)" }, columns: columns)))
    let code = CodeObject(.expression(Expression(.select(query), span: span)), variables: variables)
    let result = try caller.run { session in try session.evaluate(code) }
    guard let values = result.table?.snapshot.columns.first, values.count == count else {
      throw KernelError.shape("`\(name)` gives no value for each row")
    }
    return values
  }

  private func window() throws -> OverClause {
    let bound = try clause.partition.map { try binder.bindKeepingKind($0) }
    let keys = scope.partitionKeys + (try bound.map { try $0.values(scope.batch) })
    var window = OverClause(partition: [], order: [], frame: clause.frame)
    window.partition = (keys + (try keys.compactMap { try $0.nullKey() })).map { column($0) }
    if name == "csum" { window.frame = try cumulativeFrame() }
    for item in clause.order {
      let key = try binder.bind(item.expression)
      var values = try key.values(scope.batch)
      if window.frame?.unit == .range, clause.order.count == 1 {
        (values, window.frame) = try rangeKey(values, key.type, window.frame)
      }
      let nullsFirst = item.nulls.map { $0 == .first } ?? !item.isDescending
      window.order += try values.sortKeys(isDescending: item.isDescending, nullsFirst: nullsFirst).map { sorted in
        // Null is the least value unless the query says otherwise.
        let nulls: OrderItem.Nulls? = sorted.nullsFirst != sorted.descending ? nil : sorted.descending ? .first : .last
        return OrderItem(expression: column(sorted.vector), isDescending: sorted.descending, nulls: nulls)
      }
    }
    if window.frame?.unit == .rows {
      window.frame = try replacingDistances(of: window.frame) { try argument($0) }
    }
    return window
  }

  private func cumulativeFrame() throws -> WindowFrame {
    let whole = WindowFrame(unit: .rows, start: .unboundedPreceding, end: .currentRow)
    guard !clause.order.isEmpty else { throw KernelError.value("`csum` over a window needs `order by`") }
    guard let frame = clause.frame else { return whole }
    guard frame.unit == .rows, case .unboundedPreceding = frame.start, case .currentRow = frame.end else {
      throw KernelError.value("the frame of `csum` is `rows between unbounded preceding and current row`")
    }
    return whole
  }

  /// The only sort key of a `range` frame, and the frame with distances in the unit of that key. Fixed lengths lie
  /// between instants, and months between the times of the zone.
  private func rangeKey(_ values: Vector, _ type: DataType, _ frame: WindowFrame?) throws -> (Vector, WindowFrame?) {
    let literals = ParameterLiterals(context.variables)
    guard type.form == .time else {
      let isShown = type.sessionElement?.isTemporal == true || type.form == .unsigned
      let key = try isShown ? clock.shown(values, type) : values
      let own = try replacingDistances(of: frame) { distance in
        let literal = try literals.literal(distance)
        if case .constant(.duration) = literal.kind { return literal }
        return try argument(distance)
      }
      return (key, own)
    }
    var hasMonths = false
    let own = try replacingDistances(of: frame) { distance in
      let length = try TickSpan(try literals.literal(distance), clock.precision)
      hasMonths = hasMonths || length.isCalendar
      if length.isCalendar { return embedded(.duration(WeirTables.Duration(Int32(length.months), .month))) }
      let (units, isOver) = length.ticks.multipliedReportingOverflow(by: clock.precision.unitsPerTick)
      guard !isOver else { throw KernelError.value("the length of time is longer than the range of timestamps") }
      return embedded(.long(units))
    }
    return (try hasMonths ? clock.shown(values) : clock.precision.stored(values), own)
  }

  private func replacingDistances(
    of frame: WindowFrame?, _ replace: (Expression) throws -> Expression
  ) throws -> WindowFrame? {
    guard let frame else { return nil }
    let bounds = try [frame.start, frame.end].map { bound -> WindowFrame.Bound in
      switch bound {
      case .preceding(let distance): return .preceding(try replace(distance))
      case .following(let distance): return .following(try replace(distance))
      case .unboundedPreceding, .currentRow, .unboundedFollowing: return bound
      }
    }
    return WindowFrame(unit: frame.unit, start: bounds[0], end: bounds[1])
  }
}
