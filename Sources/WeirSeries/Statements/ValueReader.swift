import WeirRuntime
import WeirSyntax
import WeirTables

/// Evaluates the values that a statement gives for columns and tags. `SeriesColumn.fitting` converts and checks them.
struct ValueReader {
  private let context: QueryContext

  init(_ context: QueryContext) { self.context = context }

  func value(_ expression: Expression?, for column: SeriesColumn) throws -> Scalar {
    guard let expression else { throw KernelError.arguments("`\(column.name)` gets no value") }
    do {
      return try column.fitting(
        try written(expression, for: column), context.clock, takesNested: context.owner.isFormat2)
    } catch { throw ScriptError(error, at: expression.span) }
  }

  /// Plain constants need no binding. A decimal takes all digits that are written.
  private func written(_ expression: Expression, for column: SeriesColumn) throws -> Scalar {
    if case .constant(let constant) = expression.kind {
      switch constant {
      case .null: return .null
      case .bool(let value): return .integer(value ? 1 : 0)
      case .number(let literal):
        if let value = literal.bigint { return .integer(value) }
        if column.type.isDecimal, literal.duration == nil {
          return .text((literal.isNegative ? "-" : "") + literal.text)
        }
      case .string(let literal) where literal.style == .single || literal.style == .double: return .text(literal.text)
      default: break
      }
    }
    return try context.constants.bind(expression).scalar(now: context.now)
  }
}

extension KernelError {
  static let timeOutOfRange = KernelError.range("Timestamp data out of range")
}

extension DataType {
  /// Adds a value to a column of the type.
  func append(_ value: Scalar, to column: Vector, _ precision: TimePrecision) throws {
    guard case .integer(let number) = value else { return try column.append(scalar: value) }
    switch form {
    case .time: try column.append(.integer(precision.stored(number), precision.storage))
    case .boolean: try column.append(.bool(number != 0))
    default: try column.append(scalar: value)
    }
  }
}
