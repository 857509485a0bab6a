import WeirSyntax

extension SyntaxNode {
  /// Gives a rule to each `+`, `-` and `*` that has none, outside of functions and metacode. Those below `%`,
  /// `hashBucket` and the operations on bits always wrap around, as hash functions need.
  package func markingOverflow(_ rule: Expression.OverflowRule = .fails) throws -> Self {
    guard hasPart(where: \.mayOverflow) else { return self }
    var (marked, marker): (Self, OverflowMarker) = (self, OverflowMarker(rule: rule))
    try marked.accept(&marker)
    return marked
  }
}

private struct OverflowMarker: ScopedWalker {
  var rule: Expression.OverflowRule
  var rewrites: Bool { true }

  mutating func walk(_ expression: inout Expression) throws {
    switch expression.kind {
    case .lambda, .metacode: return
    default: break
    }
    if expression.mayOverflow { expression.overflow = expression.overflow ?? rule }
    let outer: Expression.OverflowRule = rule
    defer { rule = outer }
    if expression.takesWrappedValues { rule = .wraps }
    try mapChildren(of: &expression)
  }
}

extension Expression {
  var mayOverflow: Bool {
    guard case .binary(let operation, _, _) = kind else { return false }
    return operation == .add || operation == .subtract || operation == .multiply
  }

  private static let wrappingFunctions: Set<String> = [
    "mod", "hashBucket", "bitAnd", "bitOr", "bitXor", "bitNot", "lshift", "rshift",
  ]

  /// Whether it is a remainder, a hash or an operation on bits.
  var takesWrappedValues: Bool {
    if case .binary(let operation, _, _) = kind { return Self.wrappingFunctions.contains(operation.functionName) }
    return WrittenCall(self)?.callee.plainName.map(Self.wrappingFunctions.contains) ?? false
  }
}
