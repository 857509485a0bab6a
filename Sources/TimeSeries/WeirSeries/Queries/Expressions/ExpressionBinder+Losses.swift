import WeirAnalytics
import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

extension ExpressionBinder {
  /// The operand of a cast to a number or a time, which reports the strings that the cast cannot read, and the values
  /// that are too large for a decimal.
  func countingLosses(_ operand: VectorExpression, as type: DataType, at span: SourceSpan) throws -> VectorExpression {
    let form: ValueForm = type.form
    // A statement that is replayed has no receiver.
    guard form.isDecimal || operand.type.form == .text && form != .text && form != .boolean,
      let session = caller?.statementSession, LossReceiver.ofTask.value != nil
    else { return operand }
    let (clock, source): (SeriesClock, DataType) = (clock, operand.type)
    let check: (Vector) throws -> Vector = { values in
      func report(_ kind: Warning, _ rows: [Int], hint: String) throws {
        guard let first = rows.first.map(values.text(at:)) else { return }
        let example: String = source.form == .text ? Loss.quoted(first) : first
        try session.report(Loss(kind, count: rows.count, target: type.name, example: example, hint: hint), at: span)
      }
      if let strings = values as? StringVector {
        let unread: [Int] = (0..<strings.count).filter { row in
          let text: TextBytes = strings.bytes(at: row)
          return !Loss.isPlainNumber(text) && (form != .time || clock.ticks(ofText: text) == nil)
            && TextNumber.exact(text) == nil
        }
        let meaning: String = form == .time ? "the start of 1970" : "the number that it begins with, or as 0"
        try report(
          form == .time ? .lostValue : .cutString, unread, hint: "such a string counts as \(meaning), so clean it first"
        )
      }
      guard case .decimal(let scale) = type.kind else { return values }
      let end: Int128 = DecimalValue.power(type.length)
      let nearEnd: Double = Double(DecimalValue.power(type.length - scale)) * 0.4
      let large: [Int] = (0..<values.count).filter { row in
        let value: Scalar = Scalar(values, at: row)
        return abs(value.number ?? 0) >= nearEnd
          && abs(value.converted(to: form, clock).exactNumber?.units ?? end) >= end
      }
      try report(.lostValue, large, hint: "the result is null, so use a wider type")
      return values
    }
    guard let known = operand.known else { return operand.mapped(to: source, check) }
    _ = try check(try Vector.repeating(known, source.form, count: 1))
    return operand
  }

  /// Silences the casts in the branches of `case` and `if`.
  func expectLosses(inChoice expression: Expression) {
    guard expression.isChoice, let session = caller?.statementSession else { return }
    var branches: [Expression?] = [expression]
    if case .caseWhen(let cases) = expression.kind { branches = cases.branches.map(\.value) + [cases.otherwise] }
    for branch in branches { session.expectLosses(inBranch: branch) }
  }
}
