import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

// What this dialect does not have is left to the script language, with the values of this dialect as arguments.
extension ExpressionBinder {
  func bindScript(_ expression: Expression) throws -> VectorExpression {
    if let value = try subquery(expression) { return value }
    return CutTimes.watching(try scriptCall(expression).expression)
  }

  /// - Throws: `.unsupported` outside of statements, `.name` for functions that do not exist.
  func scriptCall(_ expression: Expression) throws -> ScriptCall {
    guard let caller else {
      throw KernelError.unsupported("this expression has no meaning in a query on time-series tables")
    }
    let parts = ScriptParts(self, root: expression)
    let body = try parts.body()
    let function = try caller.session.function(of: parts.names, giving: body)
    if caller.isLasting, let name = try caller.functionAlongRows(expression) {
      throw StreamTerms.unsupported("`\(name)` cannot be kept up to date")
    }
    func call(named name: String?) throws -> ScriptCall {
      try ScriptCall(
        expression.seriesLabel, named: name, function, parts.operands, isAggregate: try caller.isAggregate(expression),
        caller, clock)
    }
    let own = try call(named: caller.name(of: expression))
    guard legacy.sharesStatesBySpelling, caller.isLasting, caller.callNames.number(of: expression) > 0 else {
      return own
    }
    // The saved rows have the type of the first call with this label.
    let former = try call(named: nil)
    if own.shape == former.shape { return own }
    caller.noteCollision(of: expression)
    return former
  }

  /// Whether an expression needs all rows of a window, as an aggregate does.
  func hasAggregate(_ expression: Expression) -> Bool {
    if expression.hasAggregate { return true }
    guard caller != nil, !expression.isOwn else { return false }
    var isFound = false
    expression.forEachPart { part in
      if part.isQuery { return false }
      guard !isFound, part.isScript else { return !isFound }
      // What cannot be bound is reported when the query is.
      if let call = try? scriptCall(part), call.shape.isSingle, call.operands.contains(where: { !$0.isConstant }) {
        isFound = true
      }
      return !isFound
    }
    return isFound
  }
}

extension QueryContext {
  /// Whether an expression calls an aggregate by its name, before it is known what it is computed from. The
  /// aggregates of its subqueries do not count.
  func namesAggregate(_ expression: Expression) throws -> Bool {
    if expression.hasAggregate { return true }
    guard let caller, !expression.isOwn else { return false }
    let session = try caller.session
    let outer = try TreeRewriter(replace: { part in
      if case .binary = part.kind, let test = QuantifiedComparison(part) { return test.operands[0] }
      return part.isQuery ? Expression(.constant(.null), span: part.span) : nil
    }).rewrite(expression)
    return outer.calledNames.contains { session.function(named: $0)?.isAggregate == true }
  }
}

extension ScriptCaller {
  /// Whether the function that is called is one over rows, such as `med`.
  func isAggregate(_ expression: Expression) throws -> Bool {
    guard case .call(let function, _) = expression.kind, let name = function.seriesName?.text else { return false }
    return try session.function(named: name)?.isAggregate ?? false
  }

  /// A function whose values depend on the rows before, such as `cumsum`; nil for none.
  func functionAlongRows(_ expression: Expression) throws -> String? {
    let catalog = try session.catalog
    return expression.calledNames.first { name in
      guard let builtin = catalog.function(name)?.declaration, !builtin.isAggregate else { return false }
      if case .vector = builtin.axis { return true }
      return builtin.running != nil
    }
  }
}

/// Divides an expression of the script language into parts that this dialect computes, and a function of them.
private final class ScriptParts {
  private let binder: ExpressionBinder
  private let root: Expression
  private(set) var names: [String] = []
  private(set) var operands: [VectorExpression] = []

  init(_ binder: ExpressionBinder, root: Expression) { (self.binder, self.root) = (binder, root) }

  /// The body of the function, with a name for each operand.
  func body() throws -> Expression {
    try called(root, isRoot: true) ?? Expression(try parts(root), span: root.span)
  }

  private func parts(_ expression: Expression) throws -> Expression.Kind {
    var isRoot = true
    return try TreeRewriter(replace: { part in
      if isRoot {
        isRoot = false
        return nil
      }
      return try self.replacement(part)
    }).rewrite(expression).kind
  }

  private func rewritten(_ expression: Expression) throws -> Expression {
    try replacement(expression) ?? Expression(try parts(expression), span: expression.span)
  }

  private func operand(_ value: VectorExpression, at span: SourceSpan) -> Expression {
    names.append("value\(operands.count + 1)")
    operands.append(value.plain)
    return Expression(.name(Name(names[names.count - 1])), span: span)
  }

  private func replacement(_ part: Expression) throws -> Expression? {
    let isFunction: Bool = if case .lambda(let function) = part.kind { function.jsonMember == nil } else { false }
    if !isFunction, let whole = try binder.scope.whole(part) { return operand(whole, at: part.span) }
    switch part.kind {
    case .name(let name):
      return try named(Identifier(name.text, span: part.span), part)
    case .quotedColumn, .member:
      guard let value = try column(part) else { return nil }
      return operand(value, at: part.span)
    case .constant(.string(let literal)):
      if let value = try column(part) { return operand(value, at: part.span) }
      return Expression(.embedded(EmbeddedValue(.string(literal.text))), span: part.span)
    case .lambda(let function):
      // `k->'b'` is a member of `k`.
      if let (table, column, _) = function.jsonMember, try binder.scope.column(column, of: table) != nil {
        return operand(try binder.bind(part), at: part.span)
      }
      return try closure(function, at: part.span)
    case _ where part.isQuery:
      return try binder.isCorrelated(part) ? operand(try binder.bind(part), at: part.span) : part
    default: break
    }
    if let called = try called(part) { return called }
    return part.isOwnOperation ? operand(try binder.bind(part), at: part.span) : nil
  }

  /// A lambda, whose body may name columns and variables beside its own parameters.
  private func closure(_ function: FunctionDefinition, at span: SourceSpan) throws -> Expression {
    guard case .expression(let body) = function.body else { return Expression(.lambda(function), span: span) }
    let own = Set(function.parameters.map(\.name.text))
    var function = function
    function.body = .expression(
      try TreeRewriter(replace: { part in
        guard case .name(let name) = part.kind, !own.contains(name.text) else { return nil }
        return try self.named(Identifier(name.text, span: part.span), part)
      }).rewrite(body))
    return Expression(.lambda(function), span: span)
  }

  private func column(_ part: Expression) throws -> VectorExpression? {
    if let name = part.seriesName {
      guard name.isQuoted else { return nil }
      return try binder.scope.column(name, of: nil)
    }
    guard case .member(let table, let member) = part.kind, let table = table.seriesName,
      let name = member.identifier(at: part.span)
    else { return nil }
    return try binder.scope.column(name, of: table.text)
  }

  /// A column, a variable, or a word of this dialect; any other name is left to the script language.
  private func named(_ name: Identifier, _ part: Expression) throws -> Expression {
    if let column = try binder.scope.column(name, of: nil) { return operand(column, at: part.span) }
    if let value = binder.placeholders[name.text.lowercased()] { return operand(value, at: part.span) }
    // An instant is shown by the same clocks as the columns.
    if let exact = binder.variables[ExactForm.variable(of: name.text)], exact.cell.isScalar,
      exact.cell.elementType.hasDate, let value = try binder.variable(name.text), value.farTick == nil
    {
      return operand(value, at: part.span)
    }
    if let variable = binder.variables[name.text] { return Expression(.embedded(variable), span: part.span) }
    if ["now", "today"].contains(name.text.lowercased()) { return operand(try binder.bind(part), at: part.span) }
    return part
  }

  /// An operation with a function of the script language, whose name is no column; nil for any other expression.
  private func called(_ part: Expression, isRoot: Bool = false) throws -> Expression? {
    guard isRoot || !part.isOwnOperation else { return nil }
    let kind: Expression.Kind
    switch part.kind {
    case .call(let function, let arguments):
      var operands = try self.arguments(arguments)
      for (index, argument) in arguments.enumerated() {
        operands[index].value =
          try argument.value.flatMap { try singleValue($0, at: index, of: part) } ?? operands[index].value
      }
      kind = .call(try self.function(function), operands)
    case .partial(let function, let arguments):
      kind = .partial(try self.function(function), try self.arguments(arguments))
    case .prefix(let function, let operand):
      // Metacode that was read before its table was known.
      if case .name(let name) = function.kind, name.isCalledWithMinus, let word = function.seriesName,
        try binder.scope.column(word, of: nil) != nil
      {
        throw ScriptError.ambiguousMinus(after: name.text, "a column", at: function.span)
      }
      kind = .prefix(function: try self.function(function), try rewritten(operand))
    case .infix(let left, let function, let right):
      kind = .infix(
        try singleValue(left, at: 0, of: part) ?? rewritten(left), function: try self.function(function),
        try singleValue(right, at: 1, of: part) ?? rewritten(right))
    case .computedMethodCall(let target, let method, let arguments):
      kind = .computedMethodCall(try rewritten(target), method: try rewritten(method), try self.arguments(arguments))
    case .template(let function, let template): kind = .template(try self.function(function), template)
    default: return nil
    }
    return Expression(kind, span: part.span)
  }

  /// The value of an uncorrelated subquery that a built-in takes row by row; nil for any other argument.
  private func singleValue(_ argument: Expression, at index: Int, of call: Expression) throws -> Expression? {
    guard case .select(let query) = argument.kind, !query.isExec, let plain = PlainCall(call),
      let builtin = try binder.caller?.session.function(named: plain.name) as? BuiltinFunction,
      builtin.declaration.rowArguments(of: plain.arguments.count)?.contains(index) == true,
      try !binder.isCorrelated(argument)
    else { return nil }
    return operand(try binder.bind(argument), at: argument.span)
  }

  private func function(_ expression: Expression) throws -> Expression {
    guard let name = expression.seriesName else { return try rewritten(expression) }
    return binder.variables[name.text].map { Expression(.embedded($0), span: expression.span) } ?? expression
  }

  private func arguments(_ arguments: [Argument]) throws -> [Argument] {
    try arguments.map { argument in
      Argument(keyword: argument.keyword, value: try argument.value.map(rewritten), aliases: argument.aliases)
    }
  }
}

extension [Argument] {
  /// The arguments of a function of this dialect, which has no names for them: `f(a = 1)` is given a comparison.
  package var operands: [Expression] {
    compactMap { argument in
      guard let value = argument.value, let name = argument.keyword else { return argument.value }
      let left = Expression(.name(Name(name.text)), span: name.span)
      return Expression(.binary(.equal, left, value), span: name.span.through(value.span))
    }
  }
}

extension Expression {
  /// Whether this dialect has the operation, or the function that is called.
  var isOwnOperation: Bool {
    switch kind {
    case .unary, .comparisons, .between, .isNull, .caseWhen, .cast: return true
    case .binary(let operation, _, _): return ExpressionBinder.operators.contains(operation)
    case .infix(_, let function, _):
      return ExpressionBinder.words.contains(function.seriesName?.text.lowercased() ?? "")
    case .call(let function, let arguments):
      guard let name = function.seriesName?.text.lowercased() else { return false }
      // `rand(x, n)` draws among values.
      return QueryClauses.isKnown(name) && (name != "rand" || arguments.count < 2)
    default: return false
    }
  }

  /// Whether it is an operation that only the script language has.
  package var isScript: Bool {
    switch kind {
    case .constant, .constants, .name, .quotedColumn, .member, .star, .starOf, .tuple, .embedded: false
    case .lambda(let function): function.jsonMember == nil
    default: !isOwnOperation
    }
  }

  /// Whether this dialect has everything in it.
  var isOwn: Bool { calledFunctions.allSatisfy(QueryClauses.isKnown) }

  /// The functions that it calls, as they are written.
  var calledNames: [String] {
    var names: [String] = []
    forEachPart { part in
      switch part.kind {
      case .call(let function, _), .prefix(let function, _), .infix(_, let function, _), .partial(let function, _),
        .template(let function, _):
        names.append(function.seriesName?.text ?? "")
      case .methodCall(_, let method, _): names.append(method.text)
      default: break
      }
      return true
    }
    return names
  }

  /// Whether it has what only ordinary queries know: `f(x) filter (where …)` without `over`, or `a1...a5`.
  var looksBesideRows: Bool {
    var isFound = false
    forEachPart { part in
      switch part.kind {
      case .filtered, .columnRange, .macroColumn: isFound = true
      case .over(let call, let clause):
        isFound = isFound || AnalyticCall.operands(of: call, clause).contains(where: \.looksBesideRows)
        return false
      case .select, .exists, .quantified, .lambda: return false
      default: break
      }
      return !isFound
    }
    return isFound
  }
}
