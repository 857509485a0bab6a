import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

extension RowProgramBuilder {
  /// Replaces calls of functions of earlier rows by slots, and variables by their values.
  /// - Throws: `.unsupported` when the expression has no value per row.
  func plain(_ expression: Expression, _ names: ProgramNames) throws -> Expression {
    try TreeRewriter(replace: { try self.replacement($0, names) }).rewrite(expression)
  }

  private func replacement(_ expression: Expression, _ names: ProgramNames) throws -> Expression? {
    switch expression.kind {
    case .constant, .constants, .quotedColumn, .embedded, .unary, .comparisons, .conditional, .cast, .caseWhen, .isNull,
      .between, .partial, .template, .operatorFunction, .defaultValue:
      return nil
    // Parameters hide columns.
    case .lambda: return expression
    case .name(let name): return try replacement(name, expression, names)
    // Unchanged: the name of the table alone would be taken for a variable.
    case .member where names.locals == nil && binder().column(expression) != nil: return expression
    case .binary(let operation, _, _) where operation.isElementwise: return nil
    case .call(let callee, let arguments): return try replacement(callee, arguments, expression, names)
    case .methodCall(let target, let method, let arguments):
      if let value = try valueOfObject(target, method, arguments, names, at: expression.span) { return value }
      return try replacement(
        Expression(.name(method), span: expression.span), [Argument(value: target)] + arguments, expression, names)
    case .prefix(let callee, let operand):
      if names.locals == nil { try binder().columns.refuseMinus(after: callee) }
      return try replacement(callee, [Argument(value: operand)], expression, names)
    case .infix(let left, let callee, let right):
      return try replacement(callee, [Argument(value: left), Argument(value: right)], expression, names)
    case .vector(let elements):
      return Expression(.vector(try constantParts(expression, elements, names)), span: expression.span)
    case .tuple(let elements):
      return Expression(.tuple(try constantParts(expression, elements, names)), span: expression.span)
    case .index(let target, let indices): return try element(of: target, indices, expression, names)
    // `x$DOUBLE`: the type is no variable.
    case .binary(.cast, let value, let type) where type.plainName != nil:
      return Expression(.binary(.cast, try plain(value, names), type), span: expression.span)
    case .binary(let operation, let left, let right):
      let parts = try constantParts(expression, [left, right], names).compactMap(\.self)
      return Expression(.binary(operation, parts[0], parts[1]), span: expression.span)
    case .pair(let first, let second):
      let parts = try constantParts(expression, [first, second], names)
      return Expression(.pair(parts[0], parts[1]), span: expression.span)
    default: throw ScriptError(.unsupported, "this cannot be computed row by row", at: expression.span)
    }
  }

  /// The plain parts of a vector such as `[1, 2]` or `1..3`. It must not read columns, because it has no element per
  /// row.
  private func constantParts(
    _ expression: Expression, _ parts: [Expression?], _ names: ProgramNames
  ) throws -> [Expression?] {
    try parts.map { part -> Expression? in
      guard let part else { return nil }
      let value = try plain(part, names)
      guard try constant(value) != nil else {
        throw ScriptError(.unsupported, "this cannot be computed row by row", at: expression.span)
      }
      return value
    }
  }

  /// One value of a function with several values per row: `linearTimeTrend(price, 10)[1]`.
  private func element(
    of target: Expression, _ indices: [Expression?], _ expression: Expression, _ names: ProgramNames
  ) throws -> Expression? {
    var target = try plain(target, names)
    if try constant(target) == nil { target = try computed(target) }
    guard let values = severalValues(target), values.count > 1 else {
      if let container = try constant(target), indices.count == 1, let index = indices[0] {
        if container.function != nil {
          return try plain(Expression(.call(target, [Argument(value: index)]), span: expression.span), names)
        }
        return Expression(.index(target, [try plain(index, names)]), span: expression.span)
      }
      if isList(target), indices.count == 1, let index = indices[0], try constant(try plain(index, names)) != nil {
        return Expression(.index(target, [try plain(index, names)]), span: expression.span)
      }
      guard try constant(target) != nil else {
        throw ScriptError(.unsupported, "this cannot be computed row by row", at: expression.span)
      }
      return Expression(.index(target, try constantParts(expression, indices, names)), span: expression.span)
    }
    guard indices.count == 1, let index = try indices[0].flatMap({ try constant(try plain($0, names)) }),
      let place = try? index.asInt64(), values.indices.contains(Int(place))
    else {
      throw ScriptError(.range, "the function has \(values.count) values, counted from 0", at: expression.span)
    }
    return values[Int(place)]
  }

  /// Whether a computed expression has a list for each row.
  private func isList(_ computed: Expression) -> Bool { binder().column(computed).map { isList($0) } ?? false }

  // MARK: Names

  private func replacement(_ name: Name, _ expression: Expression, _ names: ProgramNames) throws -> Expression? {
    if let locals = names.locals {
      if let local = locals[name.text] { return local }
    } else if !name.isQualified, binder().column(expression) != nil {
      return nil
    } else if let value = try home.value(of: name, names.variables, at: expression.span) {
      return value
    }
    if name.isQualified || binder().lowerer.function(named: name.text) != nil { return nil }
    throw ScriptError(.name, "the name `\(name.text)` is not defined", at: expression.span)
  }

  // MARK: Calls

  private func replacement(
    _ callee: Expression, _ arguments: [Argument], _ expression: Expression, _ names: ProgramNames
  ) throws -> Expression? {
    guard let function = try function(callee, names) else {
      throw ScriptError(.name, "a function is expected", at: callee.span)
    }
    if let unmarked = unmarked(function, callee) {
      return try plain(Expression(.call(unmarked, arguments), span: expression.span), names)
    }
    let ordered = try RowProgramBuilder.ordered(arguments, function, at: expression.span)
    if let builtin = function as? BuiltinFunction {
      if builtin.name == "at", ordered.count == 2, let target = ordered[0] {
        return try element(of: target, [ordered[1]], expression, names)
      }
      // The results for all rows are a column, not a tuple.
      if builtin.name == "loop", let called = ordered.first, let called {
        return try callForEachRow(called, Array(ordered.dropFirst()), names, at: expression.span)
      }
      if builtin.declaration.startsBehindNulls {
        return try startingBehindNulls(ordered.compactMap(\.self), expression, names)
      }
      guard let form = builtin.declaration.running else {
        if builtin.declaration.takesRows {
          return try callWithRows(builtin, callee, arguments, names, at: expression.span)
        }
        try requireRowwise(builtin, ordered, at: expression.span) { try plain($0, names) }
        return nil
      }
      try requireStates(builtin.name, at: expression.span)
      let values = try ordered.enumerated().map { index, argument in
        try argument.map { try form.columns.contains(index) ? columns($0, names) : plain($0, names) }
      }
      return try value(of: builtin, form, values, ofRows: names.chosenRows, at: expression.span)
    }
    guard let script = function as? ScriptFunction else {
      throw ScriptError(.unsupported, "\(function.name) cannot be computed row by row", at: expression.span)
    }
    if script.definition.annotations.contains(where: { $0.name.text == "state" }) {
      return try value(of: script, try ordered.map { try $0.map { try plain($0, names) } }, names, at: expression.span)
    }
    if script.definition.annotations.contains(where: { $0.name.text == "jit" }) {
      return try callForEachRow(callee, ordered, names, at: expression.span)
    }
    try requireStateless(script, ordered, names, at: expression.span)
    return nil
  }

  /// A call of a function that gets the values of one row, as one with `@jit` does.
  private func callForEachRow(
    _ callee: Expression, _ arguments: [Expression?], _ names: ProgramNames, at span: SourceSpan
  ) throws -> Expression {
    let values = ([callee] + arguments).map { Argument(value: $0) }
    return try plain(Expression(.call(Expression(.name(Name(builtin: "each")), span: span), values), span: span), names)
  }

  /// - Throws: `.unsupported` in an engine without states for each group of rows.
  func requireStates(_ name: String, at span: SourceSpan) throws {
    guard purpose == .join else { return }
    throw ScriptError(
      .unsupported,
      "\(name) looks at rows before, which a join engine does not keep: put a reactive state engine behind it", at: span
    )
  }

  /// The function that gives what `function!` would leave in its first argument: rows are not changed where they are.
  private func unmarked(_ function: Function, _ callee: Expression) -> Expression? {
    guard function is BuiltinFunction, function.name.hasSuffix("!") else { return nil }
    let name = String(function.name.dropLast())
    return session.catalog.function(name) == nil ? nil : Expression(.name(Name(builtin: name)), span: callee.span)
  }

  /// A call such as `rowMax([a, b])` or `rowWavg(matrix(a, b), weights)`, whose rows may be made of several columns.
  private func callWithRows(
    _ function: BuiltinFunction, _ callee: Expression, _ arguments: [Argument], _ names: ProgramNames,
    at span: SourceSpan
  ) throws -> Expression {
    var hasRows = false
    let values = try arguments.map { argument in
      guard let value = argument.value else { return argument }
      let rows = try columnsSideBySide(value, names)
      hasRows = hasRows || rows != nil
      return Argument(keyword: argument.keyword, value: try rows ?? plain(value, names), aliases: argument.aliases)
    }
    if !hasRows {
      try requireRowwise(function, try RowProgramBuilder.ordered(values, function, at: span), at: span) { $0 }
    }
    let isNamed = callee.plainName.map { binder().lowerer.function(named: $0) != nil } ?? false
    return Expression(.call(try isNamed ? callee : plain(callee, names), values), span: span)
  }

  /// `[a, b]`, `(a, b)` or `matrix(a, b)` over columns; nil for anything else.
  private func columnsSideBySide(_ expression: Expression, _ names: ProgramNames) throws -> Expression? {
    switch expression.kind {
    case .vector(let members), .tuple(let members):
      return try columns(members, names).map { Expression(.tuple($0), span: expression.span) }
    case .call(let callee, let arguments) where callee.plainName == "matrix" && !names.isLocal("matrix"):
      return try columns(arguments.map(\.value), names).map {
        Expression(.call(callee, $0.map { Argument(value: $0) }), span: expression.span)
      }
    default: return nil
    }
  }

  /// The slots of expressions; nil when none reads a column.
  private func columns(_ members: [Expression?], _ names: ProgramNames) throws -> [Expression]? {
    let values = try members.compactMap { try $0.map { try plain($0, names) } }
    guard values.count == members.count, try values.contains(where: { try constant($0) == nil }) else { return nil }
    return try values.map { try computed($0) }
  }

  /// `talib(func, args...)`: the functions of earlier rows do not see the rows before each argument has had a
  /// value.
  private func startingBehindNulls(
    _ arguments: [Expression], _ expression: Expression, _ names: ProgramNames
  ) throws -> Expression {
    guard let callee = arguments.first else {
      throw ScriptError(.arguments, "talib: a function is expected", at: expression.span)
    }
    let values = try arguments.dropFirst().map { try settled(try plain($0, names)) }
    var inner = names
    inner.chosenRows = try started(
      try values.filter { try constant($0) == nil }, ofRows: names.chosenRows, at: expression.span)
    let call = values.map { Argument(value: $0) }
    let value =
      try replacement(callee, call, expression, inner)
      ?? Expression(.call(callee, call), span: expression.span)
    guard let started = inner.chosenRows, let length = try fullWindow(callee, values, names) else { return value }
    let rowCount = try plain(RowProgramBuilder.call("cumsum", [started]), names)
    return RowProgramBuilder.call(
      "iif", [RowProgramBuilder.call("ge", [rowCount, length]), value, Expression(.constant(.null), span: value.span)])
  }

  /// How many rows a function of windows wants before its first value, where the call leaves that to it.
  private func fullWindow(
    _ callee: Expression, _ arguments: [Expression], _ names: ProgramNames
  ) throws -> Expression? {
    guard let function = try function(callee, names) as? BuiltinFunction,
      let window = function.parameters.index(of: "window"), window < arguments.count,
      let least = function.parameters.index(of: "minPeriods"), least >= arguments.count
    else { return nil }
    return arguments[window]
  }

  private static func call(_ name: String, _ arguments: [Expression]) -> Expression {
    Expression(
      .call(Expression(.name(Name(builtin: name)), span: arguments[0].span), arguments.map { Argument(value: $0) }),
      span: arguments[0].span)
  }

  /// An argument that may be a tuple of columns: `(x, y)` or `[x, y]`.
  private func columns(_ argument: Expression, _ names: ProgramNames) throws -> Expression {
    switch argument.kind {
    case .vector, .tuple: return try columnsSideBySide(argument, names) ?? plain(argument, names)
    default: return try plain(argument, names)
    }
  }

  private func function(_ callee: Expression, _ names: ProgramNames) throws -> Function? {
    if let embedded = callee.embeddedFunction { return embedded }
    guard case .name(let name) = callee.kind else { return try constant(try plain(callee, names))?.function }
    if name.isQualified { return try constant(callee)?.function }
    if let function = binder().lowerer.function(named: name.text) { return function }
    return try constant(try plain(callee, names))?.function
  }

  /// The arguments in the order of the parameters.
  static func ordered(
    _ arguments: [Argument], _ function: Function, at span: SourceSpan
  ) throws -> [Expression?] {
    var ordered: [Expression?] = []
    var next = 0
    for argument in arguments {
      var index = next
      if let keyword = argument.keyword {
        guard let place = function.parameters.index(of: keyword.text) else {
          throw ScriptError(.arguments, "\(function.name) has no parameter `\(keyword.text)`", at: span)
        }
        index = place
      } else {
        next += 1
      }
      while ordered.count <= index { ordered.append(nil) }
      ordered[index] = argument.value
    }
    return ordered
  }

  /// - Parameter plain: gives an argument with slots and values in place of its calls and variables.
  private func requireRowwise(
    _ function: BuiltinFunction, _ arguments: [Expression?], at span: SourceSpan,
    plain: (Expression) throws -> Expression
  ) throws {
    let declaration = function.declaration
    if declaration.isElementwise || declaration.rowwiseFrom.map({ arguments.count >= $0 }) == true { return }
    if declaration.takesRows, try arguments.contains(where: { try $0.map { try hasLists(try plain($0)) } ?? false }) {
      return
    }
    if function.isAggregate {
      throw noAggregate(function, at: span)
    }
    // Arguments behind the columns may be lists, and an expression without columns is the same for all rows.
    let columns = declaration.tests == nil ? declaration.rowArguments ?? 0..<0 : 0..<1
    let whole = arguments.indices.filter { !columns.contains($0) }.map { arguments[$0] }
    guard try whole.allSatisfy({ try $0.map { try constant(try plain($0)) != nil } ?? true }) else {
      throw ScriptError(
        .unsupported,
        "\(function.name) cannot be computed row by row: its values depend on rows that are still to come, or it has no form for single rows yet",
        at: span)
    }
  }

  /// Whether the values of a plain expression are lists, one for each row.
  private func hasLists(_ value: Expression) throws -> Bool {
    try evaluate(try binder().bind(value).node).vector?.storage == .array
  }

  private func noAggregate(_ function: Function, at span: SourceSpan) -> ScriptError {
    ScriptError(
      .unsupported,
      "The \(purpose.rawValue) doesn't support the aggregate function \(function.name) in metrics. RefId: S03005",
      at: span)
  }

  /// A function without `@state` gets a whole batch only if it is known to take the rows one by one. Otherwise it gets
  /// single rows, so that no key sees the values of another.
  /// - Parameter arguments: in the order of the parameters.
  /// - Throws: `.unsupported` for a function that is meant to see several rows.
  private func requireStateless(
    _ function: ScriptFunction, _ arguments: [Expression?], _ names: ProgramNames, at span: SourceSpan
  ) throws {
    if function.isAggregate { throw noAggregate(function, at: span) }
    let survey = CodeSurvey(in: session, indirect: [.rows, .rearranged])
    let traits = arguments.map { argument -> CodeSurvey.Traits in
      guard let argument else { return .computed }
      let value = argument.plainName.flatMap { names.locals?[$0] } ?? argument
      if mayReadColumns(argument, names) { return isList(value) ? .lists : .rows }
      if let passed = value.embeddedFunction ?? value.plainName.flatMap(session.function(named:)) {
        survey.mention(passed)
      }
      return .computed
    }
    survey.call(function, with: traits)
    if !survey.isRowwise || survey.computesNames { singleRowCalls.insert(span) }
    switch StoredWork.isUnderWay ? nil : survey.combination {
    case nil: break
    case .aggregate(let called): throw noAggregate(called, at: span)
    case .builtin(let name, let inner):
      let caller = inner.isEmpty ? function.name : inner
      let own = Name(qualified: caller).text
      let isRunning = session.catalog.function(name)?.declaration.running != nil
      throw ScriptError(
        .unsupported,
        "\(caller) calls `\(name)`, which needs more than one row: write `@state` before `def \(own)`"
          + (isRunning ? "" : ", and use a moving or cumulative function"), at: span)
    }
  }

  /// False for an expression that names no column and no variable of a state function that stands for one.
  private func mayReadColumns(_ expression: Expression, _ names: ProgramNames) -> Bool {
    var collector = NameCollector()
    collector.visit(expression)
    let columns = binder().columns
    return !collector.members.isEmpty
      || collector.names.contains { name in
        guard let local = names.locals?[name] else { return columns.index(of: name) != nil }
        if case .embedded = local.kind { return false }
        return true
      }
  }

  // MARK: State functions

  /// A call of a function with `@state`: its body, with the parameters replaced by the arguments.
  private func value(
    of function: ScriptFunction, _ arguments: [Expression?], _ names: ProgramNames, at span: SourceSpan
  ) throws -> Expression {
    guard !names.functions.contains(function.name) else {
      throw ScriptError(.unsupported, "the state function \(function.name) calls itself", at: span)
    }
    var inner = ProgramNames(
      locals: [:], functions: names.functions + [function.name], chosenRows: names.chosenRows)
    for (name, value) in function.capturedValues() { inner.locals?[name] = Expression(.embedded(value)) }
    for (index, parameter) in function.definition.parameters.enumerated() {
      guard let argument = index < arguments.count ? arguments[index] ?? parameter.defaultValue : parameter.defaultValue
      else {
        throw ScriptError(.arguments, "\(function.name): the argument `\(parameter.name.text)` is missing", at: span)
      }
      inner.locals?[parameter.name.text] = try settled(argument)
    }
    guard arguments.count <= function.definition.parameters.count else {
      throw ScriptError(session.argumentCountError(function, arguments.count), at: span)
    }
    switch function.definition.body {
    case .expression(let body):
      session.probes?.countCompiled(at: body.span, in: function.definition.source)
      return try plain(body, inner)
    case .block(let statements):
      var body = StateFunctionBody(builder: self, function: function, names: inner)
      guard case .returned(let value) = try body.run(statements) else {
        throw ScriptError(.unsupported, "the state function \(function.name) returns nothing", at: span)
      }
      return value
    case .none: throw ScriptError(.name, "the function \(function.name) has no body", at: span)
    }
  }

  /// An expression with one value for each row: several columns become one of lists.
  func joined(_ expression: Expression) throws -> Expression {
    let value = try computed(expression)
    guard let columns = severalValues(value) else { return value }
    return try computed(RowProgramBuilder.call("fixedLengthArrayVector", columns))
  }

  /// An expression that is computed once, however often it is used.
  func settled(_ expression: Expression) throws -> Expression {
    guard let value = try constant(expression) else { return try computed(expression) }
    // The entries of a dictionary may change between two batches.
    if readsDictionary(expression) { return expression }
    return Expression(.embedded(EmbeddedValue(value)), span: expression.span)
  }

  private func readsDictionary(_ expression: Expression) -> Bool {
    expression.hasPart { part in
      if case .embedded(let value as EmbeddedValue) = part.kind { value.cell.dictionary != nil } else { false }
    }
  }
}
