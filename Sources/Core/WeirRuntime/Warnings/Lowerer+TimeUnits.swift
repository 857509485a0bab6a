import WeirSyntax
import WeirTables

// Lengths of time whose unit means something else in the other dialect: `24h` is a SHORT in scripts, and `1M` is a
// minute on time-series tables.
extension Lowerer {
  /// Parts of the names of parameters that take a length of time.
  private static let lengthWords: [String] = [
    "window", "interval", "duration", "step", "gap", "delay", "time", "period", "milliseconds", "throttle", "rule",
  ]

  /// Finds a `24h` that the text shows to be a length of time.
  func hoursMistake(in expression: Expression, _ scope: Scope, _ columns: QueryColumns?) -> Mistake? {
    var length: Expression?
    switch expression.kind {
    case .binary(let operation, let left, let right) where operation.level == .additive:
      if isHours(right), isTime(left, columns) { length = right }
    case .binary(let operation, let left, let right) where operation.level == .comparison && isHours(right):
      var times: [Expression] = PlainCall(left).flatMap { $0.name == "deltas" ? $0.arguments : nil } ?? []
      if case .binary(.subtract, let end, let start) = left.kind { times = [end, start] }
      let types: [ElementType] = times.compactMap { columns?.type(at: $0.plainName.flatMap { columns?.index(of: $0) }) }
      if !times.isEmpty, !times.contains(where: \.isNumber), !countsHours(times[0], scope),
        !types.contains(where: { $0.isNumeric || $0 == .dateHour })
      {
        length = right
      }
    case .call(let callee, let arguments):
      // With one argument, or outside of an ordinary query, `interval` is meant as TDengine's clause, which takes `1h`.
      if callee.plainName == "interval", arguments.count == 1 || columns == nil && recorder == nil { return nil }
      length = hours(among: arguments, from: 0, of: callee.plainName, scope)
    case .methodCall(_, let method, let arguments): length = hours(among: arguments, from: 1, of: method.text, scope)
    default: break
    }
    guard let length else { return nil }
    if isHours(length) { return Mistake(hoursAt: length.span, session) }
    hint(Mistake(hoursAt: length.span, session))
    return nil
  }

  /// The check for the operand beside a `24h`, or beside a variable that was given one; nil beside other values. The
  /// variable may be meant as a SHORT, so it is refused only in an `update` or `delete`.
  func hoursCheck(_ length: Expression, _ scope: Scope) -> ((borrowing Cell, Frame) throws -> Void)? {
    guard isHours(length, scope) else { return nil }
    return { [mistake = Mistake(hoursAt: length.span, session), isLiteral = isHours(length)] time, frame in
      guard time.elementType.isTemporal, time.elementType != .dateHour else { return }
      try isLiteral || frame.session.changesRows ? frame.session.refuse(mistake) : frame.session.warn(mistake)
    }
  }

  /// Adds that check to the value of `x -= 24h`.
  func guarded(_ value: Node, of assignment: Assignment, _ scope: Scope) -> Node {
    guard assignment.operation?.level == .additive, let name = assignment.targets.first?.plainName,
      let check = hoursCheck(assignment.value, scope), let time = variable(name, scope, at: .none)
    else { return value }
    return GuardNode(value) { _, frame in try check(time.eval(frame), frame) }
  }

  private func hours(among arguments: [Argument], from start: Int, of name: String?, _ scope: Scope) -> Expression? {
    for (index, argument) in arguments.enumerated() {
      guard let value = argument.value, isHours(value, scope), let name, !countsHours(arguments[0].value, scope) else {
        continue
      }
      let declared: String? = function(named: name)?.parameters.list.dropFirst(start + index).first?.name
      let parameter: String = (argument.keyword?.text ?? declared ?? "").lowercased()
      if Self.lengthWords.contains(where: { parameter.contains($0) })
        || ["interval", "dailyAlignedBar", "wj", "pwj"].contains(name)
      {
        return value
      }
    }
    return nil
  }

  /// Whether the text shows a DATEHOUR, for which a plain number is a number of hours.
  private func countsHours(_ time: Expression?, _ scope: Scope) -> Bool {
    guard let time else { return false }
    return session.text(of: time.plainName.flatMap { scope.assignedValues[$0]?.span } ?? time.span).contains(
      "datehour(")
  }

  /// - Parameter scope: with it, variables that were given such a literal count too.
  @inline(never)
  func isHours(_ expression: Expression, _ scope: Scope? = nil, depth: Int = 4) -> Bool {
    func has(_ part: Expression?) -> Bool { depth > 0 && part.map { isHours($0, scope, depth: depth - 1) } == true }
    switch expression.kind {
    case .constant(.number(let literal)):
      if case .short(let count?) = literal.value { return count != 0 && literal.text.hasSuffix("h") }
      return false
    case .name(let name): return scope?.assignedValues[name.text]?.isHours == true
    case .unary(.negate, let operand): return has(operand)
    case .binary(.multiply, let left, let right): return has(left) || has(right)
    case .pair(let low, let high): return has(low) || has(high)
    default: return false
    }
  }

  /// Whether the text shows that a value is a time whose unit is not the hour.
  private func isTime(_ expression: Expression, _ columns: QueryColumns?) -> Bool {
    if case .constant(.temporal) = expression.kind { return true }
    guard let name = expression.plainName else { return ["now", "today"].contains(PlainCall(expression)?.name) }
    return columns?.type(at: columns?.index(of: name)).map { $0.isTemporal && $0 != .dateHour } ?? false
  }

  /// Finds `1M` and `2024-01-05` in the conditions of a change of time-series tables. TDengine's clients and `.sql`
  /// files mean its units.
  package func unitMistake(inSeries statement: Statement) -> Mistake? {
    let conditions: [Expression]
    switch statement.kind {
    case .delete(let delete): conditions = delete.conditions
    case .update(let update): conditions = update.conditions
    default: return nil
    }
    guard !session.meansSeriesUnits(at: statement.span) else { return nil }
    var found: Mistake?
    for condition in conditions {
      condition.forEachOperand { part in
        guard case .binary(let operation, _, let right) = part.kind, operation.level == .additive else { return }
        if case .constant(.duration(let length)) = right.kind, length.unit == "M" {
          found = Mistake(
            .timeUnit, at: right.span, "on a time-series table, `\(length.count)M` means minutes, and not months",
            spelling: "write `\(length.count)n` for months, or `\(length.count)m` for minutes")
        } else if let date = Self.dateLiteral(meantBy: session.text(of: part.span)) {
          found = Mistake(
            .dateNumber, at: part.span, "this is arithmetic and gives a number, not a date",
            spelling: "write `\(date)`")
        }
      }
    }
    return found
  }
}

extension Mistake {
  init(hoursAt span: SourceSpan, _ session: SessionContext) {
    self.init(
      .timeUnit, at: span,
      "`\(session.text(of: span))` is a plain number and not hours, because the suffix `h` means SHORT",
      spelling: "hours are written with a capital, as in `24H`")
  }
}

extension SessionContext {
  /// Whether a text comes from a client of TDengine or from a `.sql` file, where a number beside a time counts ticks.
  package func meansSeriesUnits(at span: SourceSpan) -> Bool { prefersTimeSeries || sources[span]?.isSQLFile == true }
}
