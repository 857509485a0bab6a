import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// What an item of a query over windows can be computed from: one value for each window.
enum WindowValue: Hashable {
  case start, end, duration
  /// The value of a partition expression.
  case partition(Int)
  case aggregate(Int)
  /// That of a function of the script language for the rows of the window.
  case script(Int)
  /// What the row that an aggregate has picked has in a column; nil for the only one that picks a row.
  case column(input: Int, pickedBy: Int?)
  /// A tag of the only table of the partition, which windows without rows have too.
  case tag(input: Int)
  /// A key of the state of a state window.
  case state(Int)
}

/// Binds the items of a query over windows. Aggregates, partition expressions and plain columns become columns of a
/// batch that has one row for each window.
final class WindowScope: ExpressionScope {
  /// An expression of `partition by` or `group by`.
  struct Key {
    /// For messages, and for the name of a tag.
    var text: String { clause.label }
    let alias: String?
    let expression: VectorExpression
    /// The name of the column, where the expression is one.
    let column: String?
    fileprivate let clause: SeriesNames.Clause
    fileprivate let names: SeriesNames

    init(_ written: Expression, alias: String?, _ expression: VectorExpression, _ names: SeriesNames) {
      self.alias = alias
      self.expression = expression
      column = written.seriesName?.seriesText
      clause = names.clause(written)
      self.names = names
    }

    func isRepeated(by expression: Expression) -> Bool { names.index(of: expression, among: [clause]) != nil }

    func isNamed(by expression: Expression) -> Bool {
      if isRepeated(by: expression) { return true }
      return expression.seriesName.map { $0.seriesText == alias || $0.seriesText == column } ?? false
    }
  }

  private let names: SeriesNames
  private let rows: ExpressionBinder
  var groupRows: ExpressionBinder? { rows }
  let keys: [Key]
  let hasWindow: Bool
  var inputs: RowInputs
  private(set) var aggregates: [PartitionProgram.Aggregate] = []
  /// Functions of the script language for all rows of a window, and the inputs of each.
  private(set) var calls: [WindowedQuery.Call] = []
  /// What the columns of the batch are.
  private(set) var values: [(value: WindowValue, type: DataType)] = []
  private var valueIndices: [WindowValue: Int] = [:]
  /// By input, the indices of its aggregates.
  private var aggregateIndices: [Int: [Int]] = [:]
  /// Items that `having` can name.
  var aliases: [String: Expression] = [:]
  /// The expressions of `state_window`.
  var stateKeys: [SeriesNames.Clause] = []
  /// The tags that have one value in each partition.
  var fixedTags: Set<String> = []
  /// Whether one of them was asked for.
  var readsTag = false
  /// Whether a value was asked for that only the rows of a window give.
  var readsRows = false
  var bareColumns: BareColumns?
  /// The columns of the source that are known to have one value in each partition.
  var constantColumns: Set<Int> = []
  /// Inside `cols(f(x), …)` the aggregate whose row plain columns are taken from.
  private var picking: Int?

  /// - Parameter rows: binds expressions to the rows of the source.
  init(_ rows: ExpressionBinder, _ names: SeriesNames, keys: [Key], hasWindow: Bool) {
    (self.rows, self.keys, self.hasWindow) = (rows, keys, hasWindow)
    self.names = names
    inputs = RowInputs(names, rows)
  }

  /// The input that an expression over rows is.
  private func input(_ expression: Expression, isSharingOptional: Bool = false) throws -> Int {
    try inputs.index(of: expression, isSharingOptional: isSharingOptional) { try rows.bind(expression) }
  }

  /// The input that a condition over rows is.
  func condition(_ expression: Expression) throws -> Int {
    try inputs.index(of: expression, as: .condition) { try rows.condition(rows.bind(expression)) }
  }

  /// The index of the expression of `state_window` that an expression repeats.
  func stateKey(_ expression: Expression) -> Int? {
    names.index(of: expression, among: stateKeys)
  }

  func whole(_ expression: Expression) throws -> VectorExpression? {
    if let key = keys.index(repeatedBy: expression) {
      // `fill(value, …)` may have a value for `t.g` beside the key `g`, as it may for a tag.
      let spelling = expression.seriesLabel
      if spelling != keys[key].text { readsTag = true }
      return value(.partition(key), keys[key].expression.type)
    }
    if picking == nil, let key = stateKey(expression) { return try state(key, expression) }
    if expression.isScript { return expression.isQuery ? nil : try scriptAggregate(expression) }
    guard let (name, arguments) = expression.call else { return nil }
    let members = arguments.operands
    if name == "_group_key" {
      let key = try keys.index(ofGroupKey: members)
      return value(.partition(key), keys[key].expression.type)
    }
    if name == "cols" { return try columns(members) }
    guard AggregateFunction.names.contains(name) else { return nil }
    if let operand = members.first?.distinctOperand {
      return name == "count" ? try aggregate("hyperloglog", [operand]).value : try scriptAggregate(expression)
    }
    // `max(cumsum(v))` looks at the rows of each window by themselves.
    if let first = members.first, !first.isOwn, try rows.caller?.functionAlongRows(first) != nil {
      return try scriptAggregate(expression)
    }
    return try aggregate(name, members).value
  }

  /// The state of the window, also where the row that plain columns are taken from has none.
  private func state(_ key: Int, _ expression: Expression) throws -> VectorExpression {
    let keys = stateKeys
    stateKeys = []
    defer { stateKeys = keys }
    // Saved rows of streams have the inputs of the expression.
    let start = bareColumns?.mark
    let ofRow = try bound(expression)
    if let start { bareColumns?.forget(since: start) }
    return ofRow.type.sessionElement == nil ? value(.state(key), ofRow.type) : ofRow
  }

  /// `med(v)`: a function of the script language that gives one value for all rows; nil for one of single values.
  private func scriptAggregate(_ expression: Expression) throws -> VectorExpression? {
    guard rows.caller != nil, !expression.isScript || !expression.hasAggregate, !readsWindows(expression) else {
      return nil
    }
    let call = try rows.scriptCall(expression)
    let variable = call.operands.filter { !$0.isConstant }
    guard !variable.isEmpty else { return nil }
    guard call.shape.isSingle else {
      if let name = try rows.caller?.functionAlongRows(expression) {
        throw KernelError.value("`\(name)` gives a value for each row: write `partition by` for `group by`")
      }
      return nil
    }
    let operands = try variable.indices.map { number in
      try inputs.index(of: expression, as: .operand(number), isSharingOptional: true) { variable[number] }
    }
    let index = calls.firstIndex { $0.inputs == operands } ?? calls.count
    if index == calls.count { calls.append(WindowedQuery.Call(call: call, inputs: operands)) }
    return value(.script(index), call.shape.type)
  }

  /// Whether an expression names a value of windows, such as `_wstart`.
  private func readsWindows(_ expression: Expression) -> Bool {
    var names = NameCollector()
    names.visit(expression)
    return names.names.contains { WindowWord($0) != nil || $0 == "_group_key" }
  }

  /// `cols(max(a), b)`: an expression over the row that a function picks.
  private func columns(_ arguments: [Expression]) throws -> VectorExpression {
    guard arguments.count == 2, let (name, members) = arguments[0].call, AggregateFunction.names.contains(name)
    else { throw KernelError.arguments("`cols` takes a function that picks a row, such as `max(a)`, and expressions") }
    let index = try aggregate(name, members.operands).index
    guard aggregates[index].function.picksRow else {
      throw ScriptError(.value, "`\(name)` picks no row for `cols`", at: arguments[0].span)
    }
    let outer = picking
    picking = index
    defer { picking = outer }
    var binder = rows
    binder.scope = self
    return try binder.bind(arguments[1])
  }

  /// `group_concat(a, b, ':')`: the texts of each row, and what stands between rows.
  private func joinedTexts(_ arguments: [Expression]) -> [Expression] {
    guard let last = arguments.last, arguments.count > 2, last.isConstantText else { return arguments }
    let texts = Array(arguments.dropLast())
    let function = Expression(.name(Name(builtin: "concat")), span: last.span)
    let call = Expression(.call(function, texts.map { Argument(value: $0) }), span: texts[0].span)
    return [call, last]
  }

  private func aggregate(_ name: String, _ written: [Expression]) throws -> (index: Int, value: VectorExpression) {
    let arguments = name == "group_concat" ? joinedTexts(written) : written
    var parameters = try arguments.dropFirst().map { argument -> Scalar in
      if name == "elapsed" { return .integer(try TickSpan.unit(argument, rows.clock.precision)) }
      let bound = try rows.bind(argument)
      guard bound.isConstant else { throw KernelError.value("the parameters of `\(name)` are constants") }
      return try bound.scalar(now: 0)
    }
    guard let first = arguments.first, !first.isStar || name == "count" else {
      throw KernelError.arguments("`\(name)` needs a column")
    }
    // A rate is one per second.
    if name == "irate", parameters.isEmpty { parameters = [.integer(rows.clock.precision.ticksPerSecond)] }
    if name == "irate" { parameters.append(rows.legacy.hasNullRates ? .null : .real(0)) }
    // The other method gives the exact percentile.
    if name == "apercentile", rows.legacy.hasExactPercentiles,
      parameters.count == 1 || parameters.last?.letters?.lowercased() == "default"
    {
      parameters = [parameters[0], .text("t-digest")]
    }
    let isCountOfAll = first.isStar || (name == "count" && first.isConstantValue)
    guard let function = try AggregateFunction(name, parameters: parameters, isStar: isCountOfAll) else {
      throw KernelError(missing: .function, "there is no aggregate `\(name)`")
    }
    // All rows are counted by any input.
    if isCountOfAll, inputs.expressions.isEmpty { _ = try self.input(.integer(1, at: .none)) }
    // Equal calls of a selection function choose one row for the plain columns.
    let input = isCountOfAll ? 0 : try self.input(first, isSharingOptional: !function.selects)
    let type = inputs.expressions[input].type
    guard type.isNumeric || !function.needsNumbers || (name == "spread" && type.form == .time) else {
      throw KernelError.type("`\(name)` needs numbers, got \(type.name)")
    }
    guard name != "elapsed" || type.form == .time else {
      throw KernelError.type("`elapsed` takes the column of timestamps, got \(type.name)")
    }
    let index = aggregateIndices[input]?.first { aggregates[$0].function == function } ?? aggregates.count
    if index == aggregates.count {
      aggregates.append(PartitionProgram.Aggregate(function: function, input: input))
      aggregateIndices[input, default: []].append(index)
    }
    let resultType = rows.replying(function.resultType(of: type), as: ReplyType(ofCall: name, [type]))
    let result = value(.aggregate(index), resultType)
    guard name == "hyperloglog", !rows.legacy.hasNullCardinality else { return (index, result) }
    return (index, try SeriesFunctions.call("ifnull", [result, .constant(.integer(0), .bigint)], rows.clock))
  }

  var columnNames: [String] { rows.scope.columnNames }

  var forTrial: any ExpressionScope {
    let scope = WindowScope(rows, names, keys: keys, hasWindow: hasWindow)
    scope.aliases = aliases
    return scope
  }

  func column(_ name: Identifier, of table: String?) throws -> VectorExpression? {
    if table == nil {
      let wanted = name.seriesText
      if let item = aliases[wanted] { return try bound(item) }
      if let key = keys.firstIndex(where: { $0.alias == wanted }) {
        return value(.partition(key), keys[key].expression.type)
      }
      if hasWindow, !name.isQuoted, let word = WindowWord(name.text) {
        switch word {
        case .start: return value(.start, .timestamp)
        case .end: return value(.end, .timestamp)
        case .duration: return value(.duration, .bigint)
        }
      }
    }
    guard let column = try rows.scope.column(name, of: table) else { return nil }
    if column.isConstant { return column }
    let word = Expression(.quotedColumn(name.seriesText), span: name.span)
    let written = table.map {
      Expression(.member(Expression(.name(Name($0)), span: name.span), .string(name.seriesText)), span: name.span)
    }
    let input = try input(written ?? word)
    let result = value(
      fixedTags.contains(name.seriesText) ? .tag(input: input) : .column(input: input, pickedBy: picking),
      inputs.expressions[input].type)
    if picking == nil, column.column.map(constantColumns.contains) != true {
      bareColumns?.add(result, of: Expression(.name(Name(name.text)), span: name.span))
    }
    return result
  }

  /// An item by its alias, which means no other item within.
  private func bound(_ item: Expression) throws -> VectorExpression {
    let known = aliases
    aliases = [:]
    defer { aliases = known }
    var binder = rows
    binder.scope = self
    return try binder.bind(item)
  }

  /// The column of the batch that holds a value.
  private func value(_ value: WindowValue, _ type: DataType) -> VectorExpression {
    switch value {
    case .aggregate, .column, .script, .state: readsRows = true
    case .tag: readsTag = true
    case .start, .end, .duration, .partition: break
    }
    bareColumns?.values.append(value)
    if let known = valueIndices[value] { return .column(known, type) }
    valueIndices[value] = values.count
    values.append((value, type))
    return .column(values.count - 1, type)
  }

  /// Whether an item is something else than keys, constants and values of windows.
  var hasAggregates: Bool { !aggregates.isEmpty || !calls.isEmpty }
}

extension [WindowScope.Key] {
  func index(repeatedBy expression: Expression) -> Int? {
    first?.names.index(of: expression, among: map(\.clause))
  }

  /// The key that the arguments of `_group_key` name.
  func index(ofGroupKey arguments: [Expression]) throws -> Int {
    guard arguments.count == 1, let key = index(repeatedBy: arguments[0]) else {
      throw KernelError.value("`_group_key` takes an expression of `partition by`")
    }
    return key
  }
}

extension AggregateFunction {
  /// Whether it is a selection function, whose value is that of one row.
  var selects: Bool { if case .whole(let function) = self, function.kind == .mode { true } else { picksRow } }

  var needsNumbers: Bool {
    switch self {
    case .sum, .average, .spread, .deviation, .sampleDeviation, .variance, .sampleVariance: true
    case .whole(let function): ![.hyperloglog, .mode, .elapsed, .groupConcat].contains(function.kind)
    default: false
    }
  }
}

extension Expression {
  /// A text in quotes.
  fileprivate var isConstantText: Bool {
    if case .constant(.string) = kind { seriesName == nil } else { false }
  }

  var isConstantValue: Bool {
    switch kind {
    case .constant(.number), .constant(.bool): true
    default: false
    }
  }
}
