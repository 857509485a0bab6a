import WeirRuntime
import WeirSyntax

extension Expression {
  /// Whether it gives for scalars the element that it gives for columns of one row: it has only arithmetic, comparisons
  /// and elementwise built-ins. `and` and `or` skip an operand of scalars, and so treat its null in another way. `%`
  /// rounds in another way, and `-` gives a zero a sign.
  /// - Parameter function: finds a function by its name.
  package func takesScalars(_ function: (String) -> Function?) -> Bool {
    switch kind {
    case .constant, .name, .quotedColumn: return true
    case .unary(.negate, let operand): return if case .constant = operand.kind { true } else { false }
    case .unary(_, let operand): return operand.takesScalars(function)
    case .binary(let operation, let left, let right):
      let isArithmetic: Bool = [.add, .subtract, .multiply, .divide, .ratio].contains(operation)
      return (isArithmetic || operation.level == .comparison) && left.takesScalars(function)
        && right.takesScalars(function)
    default:
      guard let call = PlainCall(self), let builtin = function(call.name) as? BuiltinFunction else { return false }
      return builtin.declaration.isElementwise && call.arguments.allSatisfy { $0.takesScalars(function) }
    }
  }
}
