import WeirSyntax
import WeirTables

// Hints that need the symbols of an analysis.
extension Lowerer {
  // MARK: Dates and numbers

  /// Finds a date written as arithmetic, and a date that is compared with a number.
  func checkDates(in expression: Expression, _ scope: Scope, _ late: LateBinding?, _ recorder: SymbolRecorder) {
    func compare(_ left: Expression, _ right: Expression) {
      guard let first = valueKind(of: left, scope, late, recorder),
        let second = valueKind(of: right, scope, late, recorder), first != second
      else { return }
      let (date, number) = first == .date ? (left, right) : (right, left)
      let literal = Self.dateLiteral(meantBy: session.text(of: number.span))
      hint(
        .dateNumber, at: number.span, "`\(session.text(of: date.span))` is a date, and is compared with a number",
        advice: literal.map { "write `\($0)`" } ?? "dates are written like `2024.01.05`")
    }
    switch expression.kind {
    case .binary(let operation, let left, let right) where operation.level == .comparison: compare(left, right)
    case .comparisons(let first, let links):
      for (left, link) in zip([first] + links.map(\.operand), links) { compare(left, link.operand) }
    case .between(let operand, let low, let high):
      compare(operand, low)
      compare(operand, high)
    case .infix(let left, let function, let right) where ["in", "between"].contains(function.plainName):
      compare(left, right)
    case .binary(_, _, let day) where day.integerLiteral != nil && expression.span.range.count <= 12:
      let text = String(session.text(of: expression.span).filter { $0 != "(" && $0 != ")" })
      guard let literal = Self.dateLiteral(meantBy: text) else { return }
      hint(
        .dateNumber, at: expression.span, "`\(text)` is arithmetic and gives a number, not a date",
        advice: "write `\(literal)`"
      )
    default: return
    }
  }

  /// `2024.01.05` for `2024-01-05`, `2024/1/5` and `20240105`; nil for other text.
  static func dateLiteral(meantBy text: String) -> String? {
    var parts = text.split(separator: text.contains("/") ? "/" : "-", omittingEmptySubsequences: false)
    if parts.count == 1, text.count == 8 { parts = [text.prefix(4), text.dropFirst(4).prefix(2), text.suffix(2)] }
    let numbers = parts.compactMap { Int($0) }
    guard parts.count == 3, numbers.count == 3, (1900...2199).contains(numbers[0]), (1...12).contains(numbers[1]),
      (1...31).contains(numbers[2])
    else { return nil }
    return numbers.map { $0 < 10 ? "0\($0)" : "\($0)" }.joined(separator: ".")
  }

  /// Nil unless the text makes the kind certain. Zero has none: it is the usual value for "no date yet".
  func valueKind(
    of expression: Expression, _ scope: Scope, _ late: LateBinding?, _ recorder: SymbolRecorder
  )
    -> ScriptSymbol.ValueKind?
  {
    func kind(_ part: Expression?) -> ScriptSymbol.ValueKind? {
      part.flatMap { valueKind(of: $0, scope, late, recorder) }
    }
    switch expression.kind {
    case .constant(let constant): return ScriptSymbol.ValueKind(constant)
    case .constants(let constants): return constants.lazy.compactMap { ScriptSymbol.ValueKind($0) }.first
    case .name, .member: return symbol(of: expression, scope, late, recorder)?.valueKind
    case .vector(let elements): return kind(elements.first ?? nil)
    case .pair(let first, let second): return kind(second ?? first)
    case .binary(.range, _, let last): return kind(last)
    case .binary(let operation, let left, let right) where [.add, .subtract, .divide].contains(operation):
      guard kind(right) == .number, let first = kind(left) else { return nil }
      return operation == .divide && first == .date ? nil : first
    case .call(let callee, let arguments):
      guard let name = callee.plainName else { return nil }
      if ["take", "rand", "min", "max", "first", "last"].contains(name) { return kind(arguments.first?.value) }
      return ["date", "today", "now", "datetime", "timestamp", "month"].contains(name) ? .date : nil
    default: return nil
    }
  }

  // MARK: Copies in closures

  /// Whether an assignment to `target` makes a variable in a closure that hides one around it.
  func hidesOuterVariable(_ target: Expression, _ scope: Scope, _ recorder: SymbolRecorder) -> Bool {
    guard scope.enclosing != nil, let name = target.plainName, scope.symbols[name] == nil else { return false }
    return recorder.variable(name, scope) != nil
  }

  /// A closure that has read the outer variable, or never reads its own, means the outer one. Any other closure just
  /// uses the same name.
  func noteShadow(_ target: Expression, _ scope: Scope, _ recorder: SymbolRecorder) {
    guard let name = target.plainName, let own = scope.symbols[name] else { return }
    if scope.isCaptured(name) { warnOfCopy(name, at: target.span) } else { recorder.shadows.append(own) }
  }

  func warnOfCopy(_ name: String, at span: SourceSpan) {
    hint(
      .closureCopy, at: span, "this assignment changes only a copy of `\(name)`", advice: Self.captureHint(name))
  }
}

extension ScriptSymbol.ValueKind {
  fileprivate init?(_ constant: Constant) {
    switch constant {
    case .number(let literal) where literal.text.utf8.contains { (49...57).contains($0) }: self = .number
    case .temporal(let literal) where ![.time, .minute, .second, .nanotime].contains(literal.kind): self = .date
    default: return nil
    }
  }

  init?(typeName: String) {
    switch typeName.uppercased() {
    case "DATE", "MONTH", "DATETIME", "DATEHOUR", "TIMESTAMP", "NANOTIMESTAMP": self = .date
    case "INT", "LONG", "DOUBLE", "FLOAT": self = .number
    default: return nil
    }
  }
}
