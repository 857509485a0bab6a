import WeirQueries
import WeirRuntime
import WeirSyntax
import WeirTables

/// Writes metrics with built-in functions only: the functions of scripts and modules are replaced by what they return,
/// with the arguments in the place of the parameters.
struct MetricExpander {
  /// What names mean inside of a function; nil outside, where they are columns first.
  private typealias Locals = [String: Expression]

  let home: ProgramSession
  let columns: QueryColumns
  private let lowerer: Lowerer
  private let scope = Scope(enclosing: nil, isTopLevel: true)

  init(home: ProgramSession, columns: QueryColumns) {
    self.home = home
    self.columns = columns
    lowerer = Lowerer(session: home.session)
  }

  func key(of expression: Expression) -> StateKey {
    StateKey(expression, QueryBinder(session: home.session, scope: scope, columns: columns))
  }

  /// - Throws: `ScriptError` for names that mean nothing, and for functions with more than assignments and a `return`.
  func expanded(_ expression: Expression, _ variables: CapturedVariables) throws -> Expression {
    let written = try MetacodeNames(home: home, columns: columns).resolved(expression, variables, keepsOperands: true)
    // The operators without a rule are those of the functions' bodies.
    return try expanded(written, nil, variables, inside: []).markingOverflow(.wraps)
  }

  private func expanded(
    _ expression: Expression, _ locals: Locals?, _ variables: CapturedVariables, inside functions: [String]
  ) throws -> Expression {
    let expand = { try expanded($0, locals, variables, inside: functions) }
    return try TreeRewriter(replace: { part in
      switch part.kind {
      case .name(let name): return try value(of: name, locals, variables, at: part.span)
      case .lambda: return part
      case .call(let callee, let arguments):
        return try call(callee, arguments, part, expand, inside: functions)
      case .methodCall(let target, let method, let arguments):
        return try call(
          Expression(.name(method), span: part.span), [Argument(value: target)] + arguments, part, expand,
          inside: functions)
      case .prefix(let callee, let operand):
        if locals == nil { try columns.refuseMinus(after: callee) }
        return try call(callee, [Argument(value: operand)], part, expand, inside: functions)
      case .infix(let left, let callee, let right):
        return try call(callee, [Argument(value: left), Argument(value: right)], part, expand, inside: functions)
      default: return nil
      }
    }).rewrite(expression)
  }

  private func value(
    of name: Name, _ locals: Locals?, _ variables: CapturedVariables, at span: SourceSpan
  ) throws -> Expression? {
    if let locals {
      if let value = locals[name.text] { return value }
    } else if !name.isQualified, let column = columns.index(of: name.text) {
      return Expression(.quotedColumn(columns.names[column]), span: span)
    } else if let value = try home.value(of: name, variables, at: span) {
      return value
    }
    if lowerer.function(named: name.text) != nil || name.isQualified { return nil }
    throw ScriptError(.name, "the name `\(name.text)` is not defined", at: span)
  }

  private func call(
    _ callee: Expression, _ arguments: [Argument], _ expression: Expression,
    _ expand: (Expression) throws -> Expression,
    inside functions: [String]
  ) throws -> Expression {
    let called = try function(callee)
    // Of matrices `each` takes the columns, one for each key: these are what a stream has anyway.
    if (called as? BuiltinFunction)?.name == "each", arguments.count > 1, arguments.allSatisfy({ $0.keyword == nil }),
      let operation = arguments[0].value
    {
      return try call(operation, Array(arguments.dropFirst()), expression, expand, inside: functions)
    }
    guard let function = called as? ScriptFunction else {
      let values = try arguments.map { argument in
        Argument(keyword: argument.keyword, value: try argument.value.map(expand), aliases: argument.aliases)
      }
      return Expression(.call(callee, values), span: expression.span)
    }
    guard !functions.contains(function.name) else {
      throw ScriptError(.unsupported, "\(function.name) calls itself, so its formula has no end", at: expression.span)
    }
    let ordered = try RowProgramBuilder.ordered(arguments, function, at: expression.span)
    var locals: Locals = [:]
    for (name, value) in function.capturedValues() { locals[name] = Expression(.embedded(value)) }
    for (index, parameter) in function.definition.parameters.enumerated() {
      guard let value = try (index < ordered.count ? ordered[index] : nil).map(expand) ?? parameter.defaultValue else {
        throw ScriptError(
          .arguments, "\(function.name): the argument `\(parameter.name.text)` is missing", at: expression.span)
      }
      locals[parameter.name.text] = value
    }
    return try result(of: function, locals, inside: functions + [function.name], at: expression.span)
  }

  private func function(_ callee: Expression) throws -> Function? {
    if let embedded = callee.embeddedFunction { return embedded }
    guard case .name(let name) = callee.kind else { return nil }
    if let function = lowerer.function(named: name.text) { return function }
    return try value(of: callee).function
  }

  /// The value of an expression that reads no column.
  func value(of expression: Expression) throws -> Cell {
    let node = lowerer.lower(expression, scope)
    if let error = lowerer.errors.first { throw error }
    return try home.session.withFrame(size: scope.frameSize, node.eval)
  }

  /// The built-in that an expression calls; nil for any other expression.
  func builtin(_ expression: Expression) -> BuiltinFunction? {
    guard case .call(let callee, _) = expression.kind else { return nil }
    let name = callee.plainName
    return (callee.embeddedFunction ?? name.flatMap { home.session.function(named: $0) }) as? BuiltinFunction
  }

  /// All built-ins that an expression calls.
  func builtins(in expression: Expression) -> [BuiltinFunction] {
    var found: [BuiltinFunction] = []
    expression.forEachPart { part in
      if let function = builtin(part) { found.append(function) }
      return true
    }
    return found
  }

  private func result(
    of function: ScriptFunction, _ locals: Locals, inside functions: [String], at span: SourceSpan
  ) throws -> Expression {
    var locals = locals
    let expand = { try expanded($0, locals, [:], inside: functions) }
    switch function.definition.body {
    case .expression(let body): return try expand(body)
    case .block(let statements):
      for statement in statements {
        switch statement.kind {
        case .returnValues(let values) where values.count == 1: return try expand(values[0])
        case .assignment(let assignment) where assignment.operation == nil && assignment.targets.count == 1:
          guard case .name(let target) = assignment.targets[0].kind else { break }
          locals[target.text] = try expanded(assignment.value, locals, [:], inside: functions)
          continue
        default: break
        }
        throw ScriptError(
          .unsupported, "\(function.name) has more than assignments and a `return`, and is not a formula", at: span)
      }
    case .none: break
    }
    throw ScriptError(.unsupported, "\(function.name) returns nothing", at: span)
  }
}
