import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

extension ExpressionBinder {
  /// The operand of a cast to a number, which reports its strings that are no numbers.
  func countingLosses(_ operand: VectorExpression, as type: DataType, at span: SourceSpan) -> VectorExpression {
    // A statement that is replayed has no receiver.
    guard operand.type.form == .text, !operand.isConstant, type.form.isInteger || type.form == .real,
      let session = caller?.statementSession, LossReceiver.ofTask.value != nil
    else { return operand }
    return operand.mapped(to: operand.type) { values in
      guard let strings = values as? StringVector else { return values }
      var (count, first): (Int, Int) = (0, 0)
      for row in 0..<strings.count {
        let text: TextBytes = strings.bytes(at: row)
        if Loss.isPlainNumber(text) || TextNumber.exact(text) != nil { continue }
        if count == 0 { first = row }
        count += 1
      }
      guard count > 0 else { return values }
      let loss: Loss = Loss(
        .cutString, count: count, target: type.name, example: Loss.quoted(strings.text(at: first)),
        hint: "such a string counts as the number that it begins with, or as 0, so clean it first")
      try session.report(loss, at: span)
      return values
    }
  }

  /// Silences the casts in the branches of `case` and `if`.
  func expectLosses(inChoice expression: Expression) {
    guard expression.isChoice, let session = caller?.statementSession else { return }
    var branches: [Expression?] = [expression]
    if case .caseWhen(let cases) = expression.kind { branches = cases.branches.map(\.value) + [cases.otherwise] }
    for branch in branches { session.expectLosses(inBranch: branch) }
  }
}
