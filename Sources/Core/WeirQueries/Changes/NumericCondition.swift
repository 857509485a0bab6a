import WeirRuntime
import WeirSyntax
import WeirTables

/// The rule for numbers as conditions of `update` and `delete`.
///
/// Any number but 0 holds, so `where id - 3`, a slip for `id = 3`, would change all other rows. An integer column, a
/// test of bits, a remainder and a call count as flags. Other numbers must be 0, 1 or null.
package enum NumericCondition {
  /// The parts of the conditions whose values `requireFlags` has to check.
  /// - Parameter isFlagColumn: whether an expression is a column of integers or truth values.
  package static func suspects(in conditions: [Expression], isFlagColumn: (Expression) -> Bool) -> [Expression] {
    conditions.flatMap(\.conjuncts).flatMap(\.logicalParts).filter { part in
      switch part.kind {
      case .binary(let operation, _, _): arithmetic.contains(operation) && !countsTests(part)
      case .constant(.number): (part.integerLiteral ?? 2) > 1
      case .constant(.temporal), .unary(.negate, _): true
      case .name, .member, .quotedColumn: !isFlagColumn(part)
      default: false
      }
    }
  }

  /// - Throws: `.type` for a number or time other than 0 and 1.
  package static func requireFlags(_ values: Vector, at span: SourceSpan) throws {
    guard values.type != .bool, values.type.isNumeric || values.type.isTemporal else { return }
    for row in 0..<values.count where !values.isNull(at: row) {
      if values.type.isNumeric, [0, 1].contains(try values.cell(at: row).asDouble()) { continue }
      throw ScriptError(
        .type, "The where condition must be a logical expression. RefId:S02035", at: span,
        hint: "it gives \(values.text(at: row)), and any number but 0 would hold: write a comparison")
    }
  }

  private static let arithmetic: Set<BinaryOperator> = [.add, .subtract, .multiply, .divide, .ratio]

  /// Whether the expression computes with the results of comparisons only: `(a > 1) + (b > 1)`.
  private static func countsTests(_ expression: Expression) -> Bool {
    switch expression.kind {
    case .binary(let operation, let left, let right) where arithmetic.contains(operation):
      countsTests(left) && countsTests(right)
    case .binary(let operation, _, _): operation.level <= .comparison
    case .comparisons, .between, .isNull, .unary(.not, _): true
    case .infix(_, let function, _): ["in", "like", "between"].contains(function.plainName)
    default: false
    }
  }
}
