extension Expression {
  /// An overload without generic code, because time-series queries search their expressions in each run.
  package func forEachPart(_ visit: (Expression) -> Bool) {
    guard visit(self), !isNameOrConstant else { return }
    withoutActuallyEscaping(visit) { visit in
      var visitor: PartVisitor = PartVisitor(visit: visit)
      var node: Expression = self
      do { try visitor.mapChildren(of: &node) } catch { preconditionFailure("the walk has no errors of its own") }
    }
  }

  fileprivate var isNameOrConstant: Bool {
    switch kind {
    case .name, .constant: true
    default: false
    }
  }
}

private struct PartVisitor: ScopedWalker {
  let visit: (Expression) -> Bool

  mutating func walk(_ expression: inout Expression) throws {
    if visit(expression), !expression.isNameOrConstant { try mapChildren(of: &expression) }
  }
}
