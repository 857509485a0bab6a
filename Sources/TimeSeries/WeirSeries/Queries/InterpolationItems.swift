import WeirSyntax
import WeirTables

/// The items of an `interp` query, which have a value at any point in time.
struct InterpolationItems {
  /// A point between, or at, the rows of a partition.
  struct Point {
    let partition: Int
    let time: Int64
    let isFilled: Bool
    /// The time of the row that the values are taken from; null where they are computed.
    let origin: Word
    /// The words of each input.
    let inputs: [Word]
  }

  let items: [WindowItem]
  let encoder: RowEncoder
  private let fill: GapFill
  private let clock: SeriesClock
  private let scope: InterpolationScope
  private let legacy: LegacyRules

  init(_ binding: QueryBinding) throws {
    clock = binding.context.clock
    legacy = binding.context.owner.legacy
    let tellsOrigin = [.previous, .next, .near].contains(binding.statement.fill?.mode)
    scope = InterpolationScope(binding.binder, binding.names, binding.keys, binding.source, tellsOrigin: tellsOrigin)
    let binder = binding.context.binder(scope)
    let listed = binding.statement.items.map { (binding.context.name(of: $0), $0.expression) }
    let hidden = binding.order.expressions.map { ("", $0) }
    items = try (listed + hidden).map { WindowItem(name: $0, expression: try binder.bind($1), isFilled: false) }
    guard let time = binding.source.timeColumn else { throw KernelError.value("`interp` needs timestamps") }
    fill = try binding.gapFill(for: binding.statement.items.count { $0.expression.calledFunctions.contains("interp") })
    encoder = RowEncoder(
      keys: binding.keys.map(\.expression), inputs: scope.inputs, timeColumn: time,
      secondColumn: binding.source.hasSecondKey ? 1 : nil, pool: TextPool())
    if binding.source.hasSecondKey { encoder.pool.secondKeyForm = binding.source.columns[1].type.form }
  }

  var layout: SavedRowLayout { scope.rowInputs.layout }

  func makeRows() -> TimeOrderedRows { TimeOrderedRows(inputCount: encoder.inputs.count, encoder.pool) }

  /// - Returns: nil for a point that cannot be made.
  func point(_ time: Int64, partition: Int, _ rows: TimeOrderedRows) -> Point? {
    let made = scope.inputs.indices.map { value(of: $0, at: time, rows) }
    guard made.contains(where: { $0 != nil }) || made.isEmpty else { return nil }
    return Point(
      partition: partition, time: time, isFilled: made.contains { $0?.isFilled ?? true },
      origin: made.lazy.compactMap { $0?.origin }.first ?? .null,
      inputs: made.enumerated().map { $1?.word ?? scope.inputs[$0].type.form.nullWord })
  }

  private struct Value {
    let word: Word
    var isFilled = true
    var origin: Word?
  }

  /// The value of one input; nil where it cannot be made.
  private func value(of input: Int, at time: Int64, _ rows: TimeOrderedRows) -> Value? {
    let form = scope.inputs[input].type.form
    let (before, after) = neighbours(time, time, rows, passingNullsOf: input..<input + 1)
    func given() -> Value { Value(word: form.word(fill.value(input, as: form, clock), encoder.pool)) }
    func stored(_ row: RowStamp?) -> Value? {
      if let reach = fill.reach, row.map({ ($0.time - time).magnitude > reach }) ?? !fill.values.isEmpty {
        return given()
      }
      guard let row else { return nil }
      return rows.word(input, of: row).map { Value(word: $0, isFilled: row.time != time, origin: row.time) }
    }
    if let before, before.time == time { return stored(before) }
    switch fill.mode {
    case .null, .forcedNull, .value, .forcedValue: return given()
    case .previous: return stored(before)
    case .next: return stored(after)
    case .near:
      guard let before, let after else { return stored(before ?? after) }
      return stored(after.time - time < time - before.time ? after : before)
    case .linear:
      guard let before, let after else { return nil }
      if legacy.interpolatesTruthAsNull, form == .boolean { return Value(word: form.nullWord) }
      let ends = [before, after].map {
        ($0.time, form.scalar(rows.word(input, of: $0) ?? form.nullWord, encoder.pool))
      }
      return Value(word: form.word(GapFill.between(ends[0], ends[1], at: time, form, clock), encoder.pool))
    case .none: return nil
    }
  }

  /// The last row at or before one time, and the first row at or after another.
  /// - Parameter inputs: the inputs that may pass over rows where they are null.
  private func neighbours(
    _ first: Int64, _ last: Int64, _ rows: TimeOrderedRows, passingNullsOf inputs: Range<Int>
  ) -> (before: RowStamp?, after: RowStamp?) {
    func isPassedOver(_ row: RowStamp) -> Bool {
      inputs.contains {
        scope.ignoresNull[$0] && rows.word($0, of: row) == scope.inputs[$0].type.form.nullWord
      }
    }
    var (before, after) = rows.neighbours(of: first)
    if last != first { after = rows.neighbours(of: last).after }
    while let row = before, isPassedOver(row) { before = rows.neighbours(of: row.time - 1).before }
    while let row = after, isPassedOver(row) { after = rows.neighbours(of: row.time + 1).after }
    return (before, after)
  }

  /// The rows around a moment that points beyond do not look past.
  func borders(of time: Int64, _ rows: TimeOrderedRows) -> (before: RowStamp?, after: RowStamp?) {
    neighbours(time - 1, time + 1, rows, passingNullsOf: scope.inputs.indices)
  }

  func columns(of points: [Point], keys: PartitionNumbers.Keys, now: Int64) throws -> [Vector] {
    let pool = encoder.pool
    let columns = try scope.values.map { value, type -> Vector in
      let words = points.map { point -> Word in
        switch value {
        case .time: point.time
        case .isFilled: point.isFilled ? 1 : 0
        case .origin: point.origin
        case .key(let index): keys[point.partition, index]
        case .input(let index): point.inputs[index]
        }
      }
      return try type.form.vector(words, pool)
    }
    let batch = RowBatch(columns, count: points.count, now: now)
    return try items.map { try $0.expression.values(batch) }
  }
}

/// Binds the items of an `interp` query to what is known of a point.
final class InterpolationScope: ExpressionScope {
  enum Value: Hashable {
    case time, isFilled, origin
    case key(Int)
    case input(Int)
  }

  private let rows: ExpressionBinder
  private let keys: [WindowScope.Key]
  private let source: SeriesSource
  private let tellsOrigin: Bool
  private let names: SeriesNames
  private(set) var rowInputs: RowInputs
  var inputs: [VectorExpression] { rowInputs.expressions }
  /// For each input whether rows where it is null do not count.
  private(set) var ignoresNull: [Bool] = []
  private(set) var values: [(value: Value, type: DataType)] = []

  /// - Parameter tellsOrigin: whether the values of a point come from one row.
  init(
    _ rows: ExpressionBinder, _ names: SeriesNames, _ keys: [WindowScope.Key], _ source: SeriesSource, tellsOrigin: Bool
  ) {
    self.names = names
    rowInputs = RowInputs(names, rows)
    (self.rows, self.keys, self.source, self.tellsOrigin) = (rows, keys, source, tellsOrigin)
  }

  var forTrial: any ExpressionScope { InterpolationScope(rows, names, keys, source, tellsOrigin: tellsOrigin) }

  func whole(_ expression: Expression) throws -> VectorExpression? {
    if let key = keys.index(repeatedBy: expression) { return value(.key(key), keys[key].expression.type) }
    guard case ("interp", let arguments)? = expression.call else { return nil }
    guard (1...2).contains(arguments.count), let argument = arguments[0].value else {
      throw KernelError.arguments("`interp` takes a column, and 1 to pass over nulls")
    }
    let option = arguments.count == 2 ? arguments[1].value?.wholeNumber : 0
    guard let option, option == 0 || option == 1 else {
      throw KernelError.value("the last argument of `interp` must be 0 or 1")
    }
    let label = argument.seriesLabel
    let role = RowInputs.Role.point(ignoresNulls: option == 1, label: label)
    let index = try rowInputs.index(of: argument, as: role) { try rows.bind(argument) }
    if index == ignoresNull.count { ignoresNull.append(option == 1) }
    return value(.input(index), inputs[index].type)
  }

  func column(_ name: Identifier, of table: String?) throws -> VectorExpression? {
    let wanted = name.seriesText
    if let key = keys.firstIndex(where: { $0.alias == wanted || $0.column == wanted }) {
      return value(.key(key), keys[key].expression.type)
    }
    switch wanted {
    case "_irowts": return value(.time, .timestamp)
    case "_irowts_origin":
      guard tellsOrigin else { throw KernelError.value("`_irowts_origin` needs `fill(prev)`, `fill(next)` or `fill(near)`") }
      return value(.origin, .timestamp)
    case "_isfilled": return value(.isFilled, .bool)
    default:
      if let tag = try tag(wanted) { return tag }
      // `now` and variables are no columns.
      let column = try rows.scope.column(name, of: table)
      guard column?.isConstant == false else { return column }
      throw KernelError(.name, "`\(wanted)` is neither interpolated nor an expression of `partition by`")
    }
  }

  /// A tag, or the name, of the table that a point belongs to; nil for any other column.
  private func tag(_ name: String) throws -> VectorExpression? {
    // Points that a stream has written do not follow changes of tags.
    guard let snapshot = source.snapshot,
      let place = source.columns[source.valueCount...].firstIndex(where: { $0.name == name })
    else { return nil }
    let (type, children) = (source.columns[place].type, try snapshot.childRows(snapshot.tables, now: 0))
    if case .table = source.kind { return .constant(Scalar(children.columns[place], at: 0, type.form), type) }
    guard let key = keys.firstIndex(where: { $0.column == SeriesSource.tableName }) else { return nil }
    let names = children.columns[children.columns.count - 1]
    let pairs = (0..<children.count).map { (Scalar(names, at: $0), Scalar(children.columns[place], at: $0)) }
    let tags = Dictionary(pairs) { first, _ in first }
    return .scalars([value(.key(key), .text)], type) { tags[$0[0]] ?? .null }
  }

  private func value(_ value: Value, _ type: DataType) -> VectorExpression {
    if let known = values.firstIndex(where: { $0.value == value }) { return .column(known, type) }
    values.append((value, type))
    return .column(values.count - 1, type)
  }
}
