import WeirRuntime
import WeirSyntax

// `||`, which concatenates strings, and means `or` between conditions.
extension ExpressionBinder {
  /// The kinds of the operands that have been tried. Without them, each level of nesting would double the work.
  final class BarOperands {
    fileprivate var kinds: [ExpressionKey: BarChain.OperandKind] = [:]
  }

  @inline(never)
  func bindBars(_ expression: Expression, _ left: Expression, _ right: Expression) throws -> VectorExpression {
    var binder = self
    binder.barOperands = barOperands ?? BarOperands()
    if legacy.readsBarsAsOr {
      if barOperands == nil, try binder.chain(expression).joinsStrings {
        notify?(
          "`\(expression.seriesLabel)` was stored when `||` meant `or` between strings too, and keeps that meaning; "
            + "create it again to concatenate them")
      }
      return joined([condition(try binder.bind(left)), condition(try binder.bind(right))], by: .or)
    }
    let chain = try binder.chain(expression)
    guard let operands = chain.concatenated else { return try binder.bind(chain.regrouped) }
    binder.flagConditions = []
    return .texts(try operands.map { spelled(try binder.bind($0)).converted(to: .text, clock) }) { row, bytes in
      for index in 0..<row.count { bytes += row.text(index) }
    }
  }

  /// The conditions with their concatenations inside the comparisons, so that they can be divided at `and`.
  func regrouped(_ conditions: [Expression]) throws -> [Expression] {
    try conditions.map { condition in
      guard case .binary(.orSign, _, _) = condition.kind, !legacy.readsBarsAsOr else { return condition }
      return try chain(condition).regrouped
    }
  }

  private func chain(_ expression: Expression) throws -> BarChain {
    let chain = try BarChain(expression, kind: operandKind)
    if chain.isDoubtful {
      notify?(
        "a `||` between a comparison and a value is read as in `\(chain.regrouped.seriesLabel)`; write `or`, or put "
          + "the concatenation in parentheses")
    }
    return chain
  }

  private func operandKind(_ operand: Expression) throws -> BarChain.OperandKind {
    let key = ExpressionKey(written: operand)
    if let known = barOperands?.kinds[key] { return known }
    var trial = self
    trial.scope = scope.forTrial
    let bound = try trial.bindKeepingKind(operand)
    let form = bound.type.form
    let isFlag = bound.type == .jsonMember || (form.isInteger && !bound.isConstant)
    let kind: BarChain.OperandKind =
      isFlag ? .flag : form == .text ? .string : form == .boolean ? .condition : .value
    barOperands?.kinds[key] = kind
    return kind
  }
}
