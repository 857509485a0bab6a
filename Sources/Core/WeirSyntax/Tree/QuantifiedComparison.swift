/// A comparison with each member of a list: `x > all(limits)`, or `(a, b) in (select …)`.
///
/// The parser reads such a text as an operator and a call, because `all` is also a function. A query makes this node
/// from them before it is planned, so that no pass takes `all(limits)` for a value of its own.
package struct QuantifiedComparison: Sendable {
  /// One value, or the values of a row. A row is only compared by `= any` and `!= all`.
  package var operands: [Expression]
  package var comparison: BinaryOperator
  package var quantifier: Quantifier
  /// A subquery or any other expression, which is taken as a whole.
  package var list: Expression
  /// Whether the quantifier means the function of its name if the operand or the list is BOOL: `done = all(flags)`.
  /// For a row, whether the function `in` is meant if the list has no rows: `(a, b) in values`.
  package var mayBeFunction: Bool

  package init(
    _ operands: [Expression], _ comparison: BinaryOperator, _ quantifier: Quantifier, _ list: Expression,
    mayBeFunction: Bool = false
  ) {
    self.operands = operands
    self.comparison = comparison
    self.quantifier = quantifier
    self.list = list
    self.mayBeFunction = mayBeFunction
  }
}

/// The value that a subquery has within an expression.
package enum SubqueryForm: Sendable, Hashable {
  /// A scalar for one row, and a vector for any other number of rows.
  case plain
  /// As `plain`, but a null for no rows.
  case single
  /// A vector for any number of rows.
  case list
}
