import WeirSyntax
import WeirTables

// Lengths of time whose unit means something else in the other dialect: `24h` is a SHORT in scripts, and `1M` is a
// minute on time-series tables.
extension Lowerer {
  /// Parts of the names of parameters that take a length of time.
  private static let lengthWords: [String] = [
    "window", "interval", "duration", "step", "gap", "delay", "time", "period", "milliseconds", "throttle", "rule",
  ]

  func checkHours(in expression: Expression, _ scope: Scope, _ columns: QueryColumns?) {
    switch expression.kind {
    case .binary(let operation, let left, let right) where operation.level == .additive:
      if isHours(right, scope), !isNumeric(left, scope, columns), !countsHours(left, scope) { warnOfHours(right) }
    case .binary(let operation, let left, let right) where operation.level == .comparison:
      guard isHours(right, scope), !isNumeric(left, scope, columns) else { return }
      if case .binary(.subtract, _, _) = left.kind { warnOfHours(right) }
      if PlainCall(left)?.name == "deltas" { warnOfHours(right) }
    case .call(let callee, let arguments):
      // With one argument, or outside of an ordinary query, `interval` is meant as TDengine's clause, which takes `1h`.
      if callee.plainName == "interval", arguments.count == 1 || columns == nil && recorder == nil { return }
      checkHours(in: arguments, from: 0, of: callee.plainName, scope)
    case .methodCall(_, let method, let arguments): checkHours(in: arguments, from: 1, of: method.text, scope)
    default: return
    }
  }

  private func checkHours(in arguments: [Argument], from start: Int, of name: String?, _ scope: Scope) {
    for (index, argument) in arguments.enumerated() {
      guard let value = argument.value, isHours(value, scope), let name, !countsHours(arguments[0].value, scope) else {
        continue
      }
      let declared: String? = function(named: name)?.parameters.list.dropFirst(start + index).first?.name
      let parameter: String = (argument.keyword?.text ?? declared ?? "").lowercased()
      if Self.lengthWords.contains(where: { parameter.contains($0) })
        || ["interval", "dailyAlignedBar", "wj", "pwj"].contains(name)
      {
        warnOfHours(value)
      }
    }
  }

  /// Whether the text shows a DATEHOUR, for which a plain number is a number of hours.
  private func countsHours(_ time: Expression?, _ scope: Scope) -> Bool {
    guard let time else { return false }
    return session.text(of: time.plainName.flatMap { scope.assignedValues[$0]?.span } ?? time.span).contains(
      "datehour(")
  }

  private func warnOfHours(_ length: Expression) {
    warn(
      .timeUnit, at: length.span, OperandCheck.hoursText(session.text(of: length.span)), hint: OperandCheck.hoursHint)
  }

  @inline(never)
  func isHours(_ expression: Expression, _ scope: Scope, depth: Int = 4) -> Bool {
    func has(_ part: Expression?) -> Bool { depth > 0 && part.map { isHours($0, scope, depth: depth - 1) } == true }
    switch expression.kind {
    case .constant(.number(let literal)):
      if case .short(let count?) = literal.value { return count != 0 && literal.text.hasSuffix("h") }
      return false
    case .name(let name): return scope.assignedValues[name.text]?.isHours == true
    case .unary(.negate, let operand): return has(operand)
    case .binary(.multiply, let left, let right): return has(left) || has(right)
    case .pair(let low, let high): return has(low) || has(high)
    default: return false
    }
  }

  /// Whether the text shows that a value is no time.
  func isNumeric(_ expression: Expression, _ scope: Scope, _ columns: QueryColumns?) -> Bool {
    var first: Expression = expression
    while case .binary(_, let left, _) = first.kind { first = left }
    switch first.kind {
    case .constants(let constants): if case .number? = constants.first { return true } else { return false }
    case .vector(let elements): return elements.first??.isNumber == true
    case .name(let name):
      if let columns, let index = columns.index(of: name.text) { return columns.integers.contains(index) }
      return scope.assignedValues[name.text]?.isNumeric == true
    case .call(let callee, _): return ["char", "short", "int", "long", "float", "double"].contains(callee.plainName)
    default: return first.isNumber
    }
  }

  /// Warns of `now() - 30` in the conditions of an `update` or `delete` of an ordinary table.
  package func checkDays(in conditions: [Expression]) {
    for condition in conditions {
      condition.forEachOperand { part in
        guard case .binary(let operation, let left, let right) = part.kind, operation.level == .additive,
          let clock = PlainCall(left), clock.name == "now", let count = right.integerLiteral, (1..<500).contains(count)
        else { return }
        warn(
          .dateUnit, at: right.span, "a number beside `now()` counts milliseconds, and not days",
          hint: "write its unit, as in `\(count)d` or `\(count)ms`")
      }
    }
  }

  /// Checks a statement on time-series tables. TDengine's clients and `.sql` files mean its units.
  package func checkMonths(in statement: Statement) {
    let conditions: [Expression]
    switch statement.kind {
    case .delete(let delete): conditions = delete.conditions
    case .update(let update): conditions = update.conditions
    default: return
    }
    guard !session.prefersTimeSeries, session.sources[statement.span]?.isSQLFile == false else { return }
    for condition in conditions {
      condition.forEachOperand { part in
        guard case .binary(let operation, _, let right) = part.kind, operation.level == .additive,
          case .constant(.duration(let length)) = right.kind, length.unit == "M"
        else { return }
        warn(
          .timeUnit, at: right.span, "on a time-series table, `\(length.count)M` means minutes, and not months",
          hint: "write `\(length.count)n` for months, or `\(length.count)m` for minutes")
      }
    }
  }
}
