import WeirRuntime
import WeirSyntax
import WeirTables

/// Puts literals in the places of parameters where this dialect needs one: for lengths of time, units and flags.
///
///     let query = try ParameterLiterals(variables).replacing(in: written)  // `interval(?)` becomes `interval(1m)`
///
/// All other parameters stay variables, which the binder reads. A variable of the script is replaced too where no
/// column can stand. A subquery is left to its own run.
struct ParameterLiterals {
  private let variables: CapturedVariables

  /// The index of the argument that a function takes only as a literal.
  private static let literalArguments = [
    "timediff": 2, "timetruncate": 1, "elapsed": 1, "derivative": 1, "stateduration": 3, "interp": 1,
  ]

  init(_ variables: CapturedVariables) { self.variables = variables }

  // MARK: Values

  /// The literal for a variable with a length of time, an integer or a string; any other expression itself.
  func literal(_ expression: Expression) throws -> Expression {
    if case .unary(.negate, let operand) = expression.kind {
      return Expression(.unary(.negate, try literal(operand)), span: expression.span)
    }
    guard case .name(let name) = expression.kind, let constant = try constant(name.text) else { return expression }
    return Expression(.constant(constant), span: expression.span)
  }

  private func constant(_ name: String) throws -> Constant? {
    guard let value = variables[name], value.cell.isScalar, !value.cell.isNull else { return nil }
    if let length = value.cell.durationValue { return .duration(try length.seriesLiteral()) }
    if let text = value.cell.stringValue { return .string(StringLiteral(text, style: .double)) }
    guard value.cell.elementType.category == .integral else { return nil }
    let number = value.cell.rawInteger
    if variables[ExactForm.variable(of: name)] != nil { return .duration(DurationLiteral(count: number, unit: "ns")) }
    return .number(NumberLiteral(text: String(number.magnitude), isNegative: number < 0, value: .long(number)))
  }

  /// The literal for a parameter. Other variables stay, because a column may hide them.
  private func parameterLiteral(_ expression: Expression) throws -> Expression {
    guard case .name(let name) = expression.kind, Self.isParameter(name.text) else {
      return try replacing(in: expression)
    }
    return try literal(expression)
  }

  /// The literal for a parameter that is a length of time.
  private func lengthLiteral(_ expression: Expression) throws -> Expression {
    guard case .name = expression.kind else { return try replacing(in: expression) }
    let replaced = try parameterLiteral(expression)
    return replaced.isDuration ? replaced : expression
  }

  private static func isParameter(_ name: String) -> Bool {
    ScriptParameters.isVariableName(name) || name.hasPrefix(ScriptParameters.columnName(of: "?"))
      || name.hasPrefix(preparedPrefix)
  }

  // MARK: Expressions

  func replacing(in expression: Expression) throws -> Expression {
    switch expression.kind {
    case .name, .constant: return expression
    default: break
    }
    guard !variables.isEmpty else { return expression }
    return try TreeRewriter(replace: { try self.replacement($0) }).rewrite(expression)
  }

  private func replacement(_ part: Expression) throws -> Expression? {
    switch part.kind {
    case .select, .exists, .quantified, .lambda: return part
    case .binary(let operation, let left, let right) where operation == .add || operation == .subtract:
      return Expression(.binary(operation, try lengthLiteral(left), try lengthLiteral(right)), span: part.span)
    case .call(let function, var arguments):
      let name = function.seriesName?.text.lowercased() ?? ""
      // The separator of `group_concat` follows any number of columns.
      let hasSeparator = name == "group_concat" && arguments.count > 2
      guard let place = hasSeparator ? arguments.count - 1 : Self.literalArguments[name] else { return nil }
      for index in arguments.indices {
        guard let value = arguments[index].value else { continue }
        arguments[index].value = try index == place ? parameterLiteral(value) : replacing(in: value)
      }
      return Expression(.call(function, arguments), span: part.span)
    default: return nil
    }
  }

  // MARK: Queries

  func replacing(in written: SelectStatement) throws -> SelectStatement {
    guard !variables.isEmpty else { return written }
    var query = written
    query.items = try replacing(inItems: written.items)
    query.source = try written.source.map { try replacing(inSource: $0) }
    query.conditions = try written.conditions.map { try replacing(in: $0) }
    query.partition = try replacing(inItems: written.partition)
    for index in query.grouping.indices {
      query.grouping[index].keys = try replacing(inItems: written.grouping[index].keys)
    }
    query.having = try written.having.map { try replacing(in: $0) }
    for (index, key) in written.order.enumerated() { query.order[index].expression = try replacing(in: key.expression) }
    query.range = try written.range.map { try lengthLiteral($0) }
    query.every = try written.every.map { try literal($0) }
    query.window = try written.window.map { try replacing(inWindow: $0) }
    query.trueFor = try written.trueFor.map { try replacing(inLimits: $0) }
    if let reach = written.fill?.surround.first { query.fill?.surround[0] = try literal(reach) }
    return query
  }

  private func replacing(inItems items: [SelectItem]) throws -> [SelectItem] {
    try items.map { written in
      var item = written
      item.expression = try replacing(in: written.expression)
      return item
    }
  }

  private func replacing(inSource written: TableSource) throws -> TableSource {
    var source = written
    switch written.kind {
    case .table: break
    case .product(let left, let right):
      source.kind = .product(try replacing(inSource: left), try replacing(inSource: right))
    case .join(let kind, let left, let right, let on, let names):
      let condition = try on.map { try replacing(in: $0) }
      source.kind = .join(
        kind, try replacing(inSource: left), try replacing(inSource: right), on: condition, using: names)
      source.reach.offsets = try written.reach.offsets.map { try literal($0) }
    }
    return source
  }

  private func replacing(inWindow window: WindowClause) throws -> WindowClause {
    switch window {
    case .interval(let length, let offset, let sliding):
      return .interval(
        length: try literal(length), offset: try offset.map { try literal($0) },
        sliding: try sliding.map { try literal($0) })
    case .session(let column, let tolerance): return .session(column, tolerance: try literal(tolerance))
    case .state(let states, let extend, let zeroth):
      let side = try extend.map { try literal($0) }
      return .state(try states.map { try replacing(in: $0) }, extend: side, zeroth: zeroth)
    case .event(let start, let end): return .event(start: try replacing(in: start), end: try replacing(in: end))
    case .count(let size, nil, let columns):
      // The parser takes a name after the size for a column.
      guard case .name(let name)? = columns.first?.kind, Self.isParameter(name.text) else { return window }
      return .count(size, sliding: columns[0], columns: Array(columns.dropFirst()))
    case .count, .external: return window
    }
  }

  private func replacing(inLimits written: TrueForClause) throws -> TrueForClause {
    var clause = written
    if let length = written.window?.length { clause.window?.length = try literal(length) }
    if let length = written.start?.length { clause.start?.length = try literal(length) }
    if let length = written.end?.length { clause.end?.length = try literal(length) }
    return clause
  }

  // MARK: Statements

  /// `ValueReader` replaces the parameters in the values of an `insert`.
  func replacing(in written: Statement) throws -> Statement {
    guard !variables.isEmpty else { return written }
    var statement = written
    switch written.kind {
    case .delete(var delete):
      delete.conditions = try delete.conditions.map { try replacing(in: $0) }
      statement.kind = .delete(delete)
    case .update(var update):
      update.conditions = try update.conditions.map { try replacing(in: $0) }
      for index in update.settings.indices {
        let value = try replacing(in: update.settings[index].value)
        update.settings[index].value = value
      }
      statement.kind = .update(update)
    case .createNamed(var create):
      let query = try create.query.map { try replacing(in: $0) }
      create.query = query
      statement.kind = .createNamed(create)
    case .createStream(let old):
      var create = old
      create.query = try old.query.map { try replacing(in: $0) }
      create.options = try old.options.map { StreamOption(try replacing(inOption: $0.kind), span: $0.span) }
      create.event = try old.event.map { try replacing(inEvent: $0) }
      statement.kind = .createStream(create)
    default: break
    }
    return statement
  }

  private func replacing(inOption option: StreamOption.Kind) throws -> StreamOption.Kind {
    switch option {
    case .trigger(.maxDelay(let value)): return .trigger(.maxDelay(try literal(value)))
    case .trigger: return option
    case .watermark(let value): return .watermark(try literal(value))
    case .ignoreExpired(let value): return .ignoreExpired(try literal(value))
    case .ignoreUpdate(let value): return .ignoreUpdate(try literal(value))
    case .fillHistory(let value): return .fillHistory(try literal(value))
    case .deleteMark(let value): return .deleteMark(try literal(value))
    }
  }

  private func replacing(inEvent written: StreamEvent) throws -> StreamEvent {
    var event = written
    event.kind = try replacing(inTrigger: written.kind)
    for (index, layer) in written.layers.enumerated() {
      event.layers[index].kind = try replacing(inTrigger: layer.kind)
    }
    event.partition = try written.partition.map { try replacing(in: $0) }
    for index in event.options.indices {
      event.options[index].arguments = try written.options[index].arguments.map { try parameterLiteral($0) }
    }
    return event
  }

  private func replacing(inTrigger kind: StreamEvent.Kind) throws -> StreamEvent.Kind {
    switch kind {
    case .period(let length, let offset):
      return .period(try literal(length), offset: try offset.map { try literal($0) })
    case .sliding(let length, let offset):
      return .sliding(try literal(length), offset: try offset.map { try literal($0) })
    case .window(let window, let trueFor):
      return .window(try replacing(inWindow: window), try trueFor.map { try replacing(inLimits: $0) })
    }
  }
}

extension ParameterLiterals {
  /// The start of the names that stand for the `?` of a client's prepared statement.
  static let preparedPrefix: String = "_parameter_"

  static func isPrepared(_ name: Identifier?) -> Bool { name?.text.hasPrefix(preparedPrefix) == true }
}
