import WeirRuntime
import WeirSyntax
import WeirTables

/// The empty DOUBLE column that a query gives where only a call of a function could tell the type. All such columns
/// share one address, which tells them from a column that was declared DOUBLE.
package enum GuessedColumn {
  private static let storage = Result { try FixedVector(.double, count: 1) }

  static func make() throws -> Vector { try storage.get().slice(0, 0) }

  package static func isOne(_ column: Vector) throws -> Bool { try column.isEmpty && column.raw == storage.get().raw }
}

extension QueryExecution {
  /// What an expression gives for groups when there are none: an empty column of the type that it has for a row of
  /// nulls, so that what works on the result of a query does not depend on the data. DOUBLE where that is not known.
  func columnOfNoGroups(_ expression: PlannedExpression) throws -> Vector {
    let bound = try expression.bound(self)
    // Only built-in functions and aggregates are tried on rows that the table does not have.
    guard expression.properties(self).scriptUse != .functions else { return try GuessedColumn.make() }
    return try emptyColumn(like: bound) ?? GuessedColumn.make()
  }

  /// The value of an item over no rows, with the type that it has over rows where built-in functions decide that.
  /// Functions such as `each` and `moving` learn their type from a call, and without rows they make none.
  func typed(_ value: consuming Cell, of expression: PlannedExpression) throws -> Cell {
    guard rows.rowCount == 0, let vector = value.vector, vector.isEmpty, vector.type == .any || vector.type == .void,
      binder.column(expression.expression) == nil, case let properties = expression.properties(self),
      properties.scriptUse == .none, !properties.hasSubquery, try properties.isRepeatable(self),
      let column = try emptyColumn(like: try expression.bound(self))
    else { return value }
    return .vector(column)
  }

  /// The numbers of rows of nulls that an expression is tried on. A window has no value before it is full.
  private static let trialRowCounts = [1, 1_024]

  /// An empty column of the type that an expression has over rows of nulls; nil when they do not show it.
  func emptyColumn(like bound: BoundExpression) throws -> Vector? {
    for count in QueryExecution.trialRowCounts {
      let nulls = rows.arranged([Int](repeating: -1, count: count))
      try nulls.require(bound.columns)
      // A function that takes no nulls does not tell its type.
      let column = try frame.tolerating { () -> Vector? in
        let value = try frame.evaluate(bound.node, over: nulls.cells)
        guard value.isScalar else { return value.vector }
        // A symbol that is not null is a STRING.
        return try value.elementType == .symbol ? Vector.empty(.string) : Vector.repeating(value, count: 1)
      }
      guard let column = column ?? nil else { return nil }
      if column.type != .void { return try column.emptyLike(capacity: 0) }
    }
    return nil
  }
}
