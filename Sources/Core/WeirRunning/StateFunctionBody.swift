import WeirRuntime
import WeirSyntax
import WeirTables

/// Executes the statements of a function with `@state` symbolically: variables are replaced by expressions. Conditions
/// and loops may depend on constants only, so the calls of functions of earlier rows are known before the first row.
struct StateFunctionBody {
  /// How a list of statements ended.
  enum End {
    case fallThrough
    case broken
    case continued
    case returned(Expression)
  }

  /// A loop with more iterations is refused.
  private static let turnsMax = 100

  let builder: RowProgramBuilder
  let function: ScriptFunction
  var names: ProgramNames
  private var isInLoop = false

  init(builder: RowProgramBuilder, function: ScriptFunction, names: ProgramNames) {
    self.builder = builder
    self.function = function
    self.names = names
  }

  mutating func run(_ statements: [Statement]) throws -> End {
    for statement in statements {
      let end = try run(statement)
      guard case .fallThrough = end else { return end }
    }
    return .fallThrough
  }

  private mutating func run(_ statement: Statement) throws -> End {
    builder.session.probes?.countCompiled(at: statement.span, in: function.definition.source)
    switch statement.kind {
    case .returnValues(let values):
      if values.count == 1 { return .returned(try returned(values[0])) }
      return .returned(
        Expression(
          .tuple(try values.map { try builder.joined(try builder.plain($0, names)) }), span: statement.span))
    case .assignment(let assignment) where assignment.operation == nil: try assign(assignment, at: statement.span)
    case .ifElse(let branches, let otherwise):
      for branch in branches where try constant(branch.condition, "a condition").isTrue { return try run(branch.body) }
      return try otherwise.map { try run($0) } ?? .fallThrough
    case .forIn(let variables, let values, let body) where variables.count == 1 && !isInLoop:
      return try loop(variables[0].text, values, body)
    case .breakLoop where isInLoop: return .broken
    case .continueLoop where isInLoop: return .continued
    default:
      throw ScriptError(
        .unsupported,
        "a state function has assignments, `return`, `if`, and loops that are not nested, and no other statements",
        at: statement.span)
    }
    return .fallThrough
  }

  private func returned(_ value: Expression) throws -> Expression {
    switch value.kind {
    case .tuple(let parts), .vector(let parts):
      let values = try parts.compactMap { try $0.map { try builder.plain($0, names) } }
      guard values.count == parts.count, try values.contains(where: { try builder.constant($0) == nil }) else { break }
      return Expression(.tuple(try values.map { try builder.joined($0) }), span: value.span)
    default: break
    }
    return try builder.plain(value, names)
  }

  private mutating func assign(_ assignment: Assignment, at span: SourceSpan) throws {
    let targets = assignment.targets.compactMap { target in
      if case .name(let name) = target.kind, !name.isQualified { name.text } else { nil }
    }
    guard targets.count == assignment.targets.count else {
      throw ScriptError(.unsupported, "a state function assigns to variables only", at: span)
    }
    var read = NameCollector()
    read.visit(assignment.value)
    guard read.names.isDisjoint(with: targets) else {
      throw ScriptError(
        .unsupported, "An assignment statement in state function '\(function.name)' can't use self reference", at: span)
    }
    let value = try returned(assignment.value)
    let values = targets.count == 1 ? [value] : try builder.values(of: value)
    guard values.count == targets.count else {
      throw ScriptError(.value, "\(targets.count) variables cannot take \(values.count) value(s)", at: span)
    }
    for (target, value) in zip(targets, values) {
      names.locals?[target] = builder.severalValues(value) == nil ? try builder.settled(value) : value
    }
  }

  private mutating func loop(_ variable: String, _ values: Expression, _ body: [Statement]) throws -> End {
    let range = try constant(values, "what a loop goes through")
    let turns = try StateFunctionBody.turns(range)
    guard turns.count <= StateFunctionBody.turnsMax else {
      throw ScriptError(
        .unsupported, "a loop in a state function has at most \(StateFunctionBody.turnsMax) turns", at: values.span)
    }
    isInLoop = true
    defer { isInLoop = false }
    for turn in turns {
      names.locals?[variable] = Expression(.embedded(turn), span: values.span)
      switch try run(body) {
      case .broken: return .fallThrough
      case .returned(let value): return .returned(value)
      case .fallThrough, .continued: continue
      }
    }
    return .fallThrough
  }

  /// The elements of a vector, or the numbers from one end of a pair to below the other.
  private static func turns(_ values: borrowing Cell) throws -> [EmbeddedValue] {
    if let ends = values.pair?.elements {
      let (first, last) = (Int(try ends.cell(at: 0).asInt64()), Int(try ends.cell(at: 1).asInt64()))
      guard first <= last, last - first <= turnsMax else {
        throw KernelError.value("a loop in a state function goes upwards, in at most \(turnsMax) turns")
      }
      return (first..<last).map { EmbeddedValue(.int($0)) }
    }
    guard let vector = values.vector else { throw KernelError.type("a loop goes through a pair or a vector") }
    return (0..<vector.count).map { EmbeddedValue(vector.cell(at: $0)) }
  }

  private func constant(_ expression: Expression, _ what: String) throws -> Cell {
    guard let value = try builder.constant(try builder.plain(expression, names)) else {
      throw ScriptError(
        .unsupported, "\(what) in a state function must be the same for all rows; for single rows there is `iif`",
        at: expression.span)
    }
    return value
  }
}
