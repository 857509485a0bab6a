import WeirSyntax
import WeirTables

// Mistakes between brackets that give a result instead of an error: the bounds of slices, and arguments after a query.
extension Lowerer {
  /// Reports `x[-2:]` and `x[:-1]`.
  func checkBounds(of index: Expression) {
    guard case .pair(let first, let end) = index.kind else { return }
    for case let bound? in [first, end] {
      guard case .constant(.number(let literal)) = bound.kind, literal.isNegative, Int(literal.text) ?? 0 > 0 else {
        continue
      }
      return hint(
        .negativeSlice, at: index.span, "a negative bound does not count from the end, so the slice gets nulls",
        advice: "write `size(x) - \(literal.text)` for it, or use `head`, `tail` or `drop`")
    }
  }

  /// Finds `head(select * from t order by qty, 2)`, whose number is a key or a condition of the query.
  func numberAfterQuery(in expression: Expression) -> Mistake? {
    guard case .call(let callee, let arguments) = expression.kind,
      case .select(let query)? = arguments.last?.value?.kind
    else { return nil }
    let grouping: [Expression]? = query.grouping.last?.keys.map(\.expression)
    let keys: [Expression] = query.order.isEmpty ? grouping ?? query.conditions : query.order.map(\.expression)
    // A query whose other keys are positions too means one.
    guard keys.count > 1, let last = keys.last, last.integerLiteral != nil, !keys[keys.count - 2].isNumber,
      let called = callee.plainName.flatMap({ function(named: $0) }), arguments.count < called.parameters.most ?? .max,
      let bytes = session.sources[expression.span]?.bytes, last.span.end <= expression.span.end,
      bytes.prefix(Int(expression.span.end)).dropFirst(Int(last.span.end)).count(where: { $0 > 32 }) == 1
    else { return nil }
    return Mistake(
      .queryComma, at: last.span, "this number belongs to the query, and is no argument of `\(called.name)`",
      spelling: ScriptError.commaHint)
  }
}
