import WeirRuntime
import WeirSyntax
import WeirTables

/// The rule for `now() - 30` in the conditions of an `update` or `delete`. The number counts milliseconds, where other
/// databases count days or seconds.
enum ClockOffset {
  /// The operands that are added to `now()` or subtracted from it.
  static func counts(in conditions: [Expression]) -> [Expression] {
    var found: [Expression] = []
    for condition in conditions {
      condition.forEachOperand { part in
        guard case .binary(let operation, let left, let right) = part.kind, operation.level == .additive,
          PlainCall(left)?.name == "now", !right.hasPart(where: { WrittenCall($0) != nil || $0.isSubquery })
        else { return }
        found.append(right)
      }
    }
    return found
  }

  /// Nil for a number that is plausible as milliseconds.
  static func mistake(_ count: Int, at span: SourceSpan) -> Mistake? {
    guard (1..<500).contains(count) else { return nil }
    return Mistake(
      .dateUnit, at: span, "a number beside `now()` counts milliseconds, and not days",
      spelling: "write its unit, as in `\(count)d` or `\(count)ms`")
  }

  /// Refuses a count of literals and parameters. A variable may hold a timeout, and gets a note.
  static func check(_ count: PlannedExpression, _ query: QueryExecution) throws {
    guard try count.bound(query).columns.isEmpty else { return }
    let value: Cell = try query.value(of: count)
    // A SHORT has its own rule.
    guard value.isScalar, [.int, .long].contains(value.elementType),
      let mistake = mistake(Int(value.rawInteger), at: count.span)
    else { return }
    let hasVariable: Bool = count.expression.hasPart { $0.plainName != nil && $0.parameterName == nil }
    try hasVariable ? query.session.warn(mistake) : query.session.refuse(mistake)
  }
}
