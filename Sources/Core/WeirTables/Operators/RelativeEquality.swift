import WeirHost

/// The function `eqPercent`: equality with a relative tolerance.
package enum RelativeEquality {
  /// Whether all elements differ by at most `percent` percent of the right one. Null equals only null, of any type.
  /// Values that are not numeric are compared with `ObjectEquality`.
  package static func equals(_ left: borrowing Cell, _ right: borrowing Cell, percent: Double) throws -> Bool {
    if left.isScalar, right.isScalar { return try scalars(left, right, percent) }
    guard left.form == right.form else { return false }
    try ValueWalk.check()
    guard let first = elements(left), let second = elements(right) else {
      return try ObjectEquality.equals(left, right, tolerance: 0)
    }
    guard first.count == second.count else { return false }
    return try (0..<first.count).allSatisfy { row in
      try Interruption.check(atRow: row)
      return try equals(first.cell(at: row), second.cell(at: row), percent: percent)
    }
  }

  private static func elements(_ cell: borrowing Cell) -> Vector? {
    cell.vector ?? cell.pair?.elements ?? cell.matrix?.values
  }

  private static func scalars(_ left: borrowing Cell, _ right: borrowing Cell, _ percent: Double) throws -> Bool {
    guard isNumber(left), isNumber(right) else { return try ObjectEquality.equals(left, right, tolerance: 0) }
    if left.isNull || right.isNull { return left.isNull && right.isNull }
    let values = (try left.asDouble(), try right.asDouble())
    // The tolerance is slightly larger, because the subtraction has a rounding error.
    return abs(values.0 - values.1) <= abs(values.1) * percent / 100 * (1 + 1e-9)
  }

  private static func isNumber(_ cell: borrowing Cell) -> Bool {
    let type = cell.elementType
    return type.isNumeric || type.isDecimal || type == .void
  }
}
