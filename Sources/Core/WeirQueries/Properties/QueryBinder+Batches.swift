import WeirRuntime
import WeirSyntax
import WeirTables

// Tests whether an expression may be computed for several messages of a stream at once.
extension QueryBinder {
  /// Whether an expression that is computed row by row gives a row the same value and type in any batch. It does not
  /// if it counts from the least value, or matches a vector with the rows by position.
  package func ignoresBatches(_ expression: Expression) -> Bool {
    let properties: ExpressionProperties = ExpressionProperties(expression, self)
    guard properties.stability == .immutable, !properties.callsArguments, !properties.hasSubquery else { return false }
    guard properties.readsColumns else { return true }
    // The computation itself reports an operand that fails.
    let outcome: Bool? = try? lowerer.session.withFrame { frame in
      try properties.anchor(in: frame) == nil
        && properties.operands.allSatisfy { try bind($0).node.eval(frame).isScalar }
    }
    return outcome == true
  }

  /// As `ignoresBatches`, for any expression of a query.
  package func isOfOneRow(_ expression: Expression) -> Bool {
    let passes: Bool? = try? lowerer.session.withFrame { try RowCheck(expression, self).passes($0) }
    return passes == true && ignoresBatches(expression)
  }
}
