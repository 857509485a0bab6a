import WeirRuntime
import WeirSyntax
import WeirTables

/// Evaluates the values that a statement gives for columns and tags. `SeriesColumn.fitting` converts and checks them.
struct ValueReader {
  private let context: QueryContext

  init(_ context: QueryContext) { self.context = context }

  var clock: SeriesClock { context.clock }
  var now: Int64 { context.now }

  func value(_ expression: Expression?, for column: SeriesColumn) throws -> Scalar {
    guard let expression else { throw KernelError.arguments("`\(column.name)` gets no value") }
    do {
      return try column.fittingChecked(
        try written(expression, for: column), context.clock, takesNested: context.owner.legacy.acceptsAnyJSONTag)
    } catch { throw ScriptError(error, at: expression.span) }
  }

  /// The value of an expression where a string is expected.
  func text(of expression: Expression) throws -> Scalar {
    if case .constant(.string(let literal)) = expression.kind { return .text(literal.text) }
    guard case .binary(.add, let left, let right) = expression.kind else {
      return try context.constants.bind(expression).scalar(now: context.now)
    }
    guard let first = try text(of: left).letters, let second = try text(of: right).letters else { return .null }
    return .text(first + second)
  }

  /// The value of a decoded literal.
  /// - Returns: nil where its spelling counts, or it has to be bound.
  func value(decoded: InsertValues.Value, for column: SeriesColumn) throws -> Scalar? {
    let value: Scalar
    let form = column.type.form
    switch decoded {
    case .literal(let literal): value = literal
    case .now where form == .time && context.variables["now"] == nil: value = .integer(context.now)
    case .now, .expression: return nil
    }
    switch value {
    case .integer where form == .text, .real where form == .text || form.isDecimal: return nil
    case .text(let text) where form == .time && text.utf8.count <= 7: return nil
    default: return try column.fittingChecked(value, context.clock, takesNested: context.owner.legacy.acceptsAnyJSONTag)
    }
  }

  /// Plain constants need no binding. A decimal takes all digits that are written.
  private func written(_ expression: Expression, for column: SeriesColumn) throws -> Scalar {
    if column.type.kind == .varchar || column.type.kind == .nchar, let word = unquotedText(expression) {
      return .text(word)
    }
    if case .constant(let constant) = expression.kind {
      switch constant {
      case .null: return .null
      case .bool(let value): return .integer(value ? 1 : 0)
      case .number(let literal):
        if let value = literal.bigint { return .integer(value) }
        if column.type.isDecimal, literal.duration == nil {
          return .text((literal.isNegative ? "-" : "") + literal.text)
        }
      case .temporal(let literal) where column.type.form == .time && context.clock.ticks(ofText: literal.text) != nil:
        return .text(literal.text)
      case .string(let literal) where literal.style == .single || literal.style == .double:
        guard column.type.form == .time, literal.text.utf8.count <= 7,
          let word = ["now", "today"].first(where: { [$0, $0 + "()"].contains(literal.text.lowercased()) })
        else { return .text(literal.text) }
        return try SeriesFunctions.call(word, [], context.clock).scalar(now: context.now)
      default: break
      }
    }
    guard column.type.form == .time else { return try computed(expression, for: column) }
    let cuts: CutTimes = CutTimes()
    let time: Scalar = try CutTimes.ofTask.withValue(cuts) { try computed(expression, for: column) }
    if let example = cuts.example(storedBy: expression) { try column.report(count: 1, example: example) }
    return time
  }

  private func computed(_ expression: Expression, for column: SeriesColumn) throws -> Scalar {
    let bound = try context.constants.bind(try ParameterLiterals(context.variables).replacing(in: expression))
    // A time of the script language has its own unit.
    let hasUnit: Bool = bound.type.isLocalTime && !context.owner.legacy.storesTimeUnitsAsTicks
    if column.type.form == .time, hasUnit {
      let convert: () -> VectorExpression = { bound.storable(context.clock) }
      return try (CutTimes.ofTask.value?.binding(expression.span, convert) ?? convert()).scalar(now: context.now)
    }
    let kind = column.type.kind
    if kind == .varbinary, bound.type == .bytes {
      return try bound.converted(to: column.type, context.clock).scalar(now: context.now)
    }
    // Programs bind the empty string for a missing number.
    if bound.known == .text(""), kind != .varchar, kind != .nchar, kind != .varbinary { return .null }
    return try bound.scalar(now: context.now)
  }

  /// The string that a column gets for a number, a truth value, `now` or `today`: its spelling in small letters.
  private func unquotedText(_ expression: Expression) -> String? {
    guard !context.owner.legacy.evaluatesUnquotedText else { return nil }
    switch expression.kind {
    case .constant(.bool(let value)): return String(value)
    case .constant(.number(let literal)) where literal.bigint != nil || Double(literal.text) != nil:
      // The tree does not have a plus sign.
      let start = expression.span.start
      let before = context.owner.text(of: SourceSpan(start: max(start, 1) - 1, end: start, file: expression.span.file))
      let sign = literal.isNegative ? "-" : before == "+" ? "+" : ""
      return sign + literal.text.lowercased()
    case .name(let name) where context.variables[name.text] == nil:
      let word = name.text.lowercased()
      return ["true", "false", "now", "today"].contains(word) ? word : nil
    default: return nil
    }
  }
}

extension KernelError {
  static let timeOutOfRange = KernelError(.range, "Timestamp data out of range", rule: .timeRange)
}

extension DataType {
  /// Adds a value to a column of the type. An integer may need a wider column.
  func append(_ value: Scalar, to column: inout Vector, _ precision: TimePrecision) throws {
    if form.isInteger, let number = value.whole {
      column = try column.widened(to: ElementType(holding: number.magnitude))
    }
    guard case .integer(let number) = value else { return try column.append(scalar: value) }
    switch form {
    case .time: try column.append(.integer(precision.stored(number), precision.storage))
    case .boolean: try column.append(.bool(number != 0))
    default: try column.append(scalar: value)
    }
  }
}
