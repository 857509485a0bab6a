import WeirRuntime
import WeirSyntax

extension Expression {
  /// Whether it gives for scalars the element that it gives for columns of one row: it has only arithmetic, comparisons
  /// and elementwise built-ins. `and` and `or` skip an operand of scalars, and so treat its null in another way. `%`
  /// rounds in another way, and `-` gives a zero a sign.
  /// - Parameters:
  ///   - function: finds a function by its name.
  ///   - scriptDepth: the levels of script functions whose bodies may be of this kind too.
  package func takesScalars(_ function: (String) -> Function?, scriptDepth: Int = 0) -> Bool {
    func takes(_ part: Expression) -> Bool { part.takesScalars(function, scriptDepth: scriptDepth) }
    switch kind {
    case .constant, .name, .quotedColumn: return true
    case .unary(.negate, let operand): return if case .constant = operand.kind { true } else { false }
    case .unary(_, let operand): return takes(operand)
    case .binary(let operation, let left, let right):
      let isArithmetic: Bool = [.add, .subtract, .multiply, .divide, .ratio].contains(operation)
      return (isArithmetic || operation.level == .comparison) && takes(left) && takes(right)
    default:
      guard let call = PlainCall(self), let callee = function(call.name), call.arguments.allSatisfy(takes) else {
        return false
      }
      guard let script = callee as? ScriptFunction else {
        return (callee as? BuiltinFunction)?.declaration.isElementwise == true
      }
      return scriptDepth > 0 && call.arguments.count == script.definition.parameters.count
        && script.takesScalars(function, scriptDepth: scriptDepth - 1)
    }
  }
}

extension ScriptFunction {
  /// Whether it only assigns and returns expressions that take scalars.
  @inline(never)
  fileprivate func takesScalars(_ function: (String) -> Function?, scriptDepth: Int) -> Bool {
    // The names in a module or a closure may mean other functions than those of the session.
    guard !isAggregate, !name.contains(":"), capturedValues().isEmpty, definition.ambiguity == nil else { return false }
    var locals: [String] = definition.parameters.map(\.name.text)
    func takes(_ part: Expression) -> Bool {
      part.takesScalars({ locals.contains($0) ? nil : function($0) }, scriptDepth: scriptDepth)
    }
    if case .expression(let body) = definition.body { return takes(body) }
    guard case .block(let statements) = definition.body else { return false }
    for statement in statements {
      guard statement.ambiguity == nil else { return false }
      if case .returnValues(let values) = statement.kind { return values.count == 1 && takes(values[0]) }
      guard case .assignment(let assignment) = statement.kind, assignment.operation == nil,
        assignment.targets.count == 1, let local = assignment.targets[0].plainName, takes(assignment.value)
      else { return false }
      locals.append(local)
    }
    return false
  }
}
