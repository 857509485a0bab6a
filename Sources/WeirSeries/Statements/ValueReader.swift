import WeirRuntime
import WeirSyntax
import WeirTables

/// Reads the values that a statement gives for columns and tags, and refuses those that do not fit.
struct ValueReader {
  private let context: QueryContext

  init(_ context: QueryContext) { self.context = context }

  func value(_ expression: Expression?, for column: SeriesColumn) throws -> Scalar {
    guard let expression else { throw KernelError.arguments("`\(column.name)` gets no value") }
    do { return try column.type.normalized(try converted(try written(expression, for: column), for: column)) } catch {
      throw ScriptError(error, at: expression.span)
    }
  }

  /// Plain constants need no binding. A decimal takes all digits that are written.
  private func written(_ expression: Expression, for column: SeriesColumn) throws -> (value: Scalar, form: ValueForm) {
    if case .constant(let constant) = expression.kind {
      switch constant {
      case .null: return (.null, .integer)
      case .bool(let value): return (.integer(value ? 1 : 0), .boolean)
      case .number(let literal):
        if let value = literal.bigint { return (.integer(value), .integer) }
        if column.type.isDecimal, literal.duration == nil {
          return (.text((literal.isNegative ? "-" : "") + literal.text), .text)
        }
      case .string(let literal) where literal.style == .single || literal.style == .double:
        return (.text(literal.text), .text)
      default: break
      }
    }
    let bound = try context.constants.bind(expression)
    return (try bound.scalar(now: context.now), bound.type.form)
  }

  private func converted(_ given: (value: Scalar, form: ValueForm), for column: SeriesColumn) throws -> Scalar {
    let value = given.value
    if value.isNull || (column.type.form != .text && value.letters?.uppercased() == "NULL") { return .null }
    switch column.type.form {
    case .time: return try time(value, column)
    case .text:
      let text = given.form == .text ? value : value.converted(to: .text, context.clock)
      guard case .text(let letters) = text, column.type.hasNormalForm || column.type.holds(letters) else {
        throw KernelError.value("the text is longer than `\(column.name)` can hold: \(column.type.declaration)")
      }
      if column.type.kind == .json, !context.owner.isFormat2 { try column.requirePlainMembers(letters) }
      return text
    case .boolean:
      if case .text(let text) = value {
        guard let truth = ["true": 1, "false": 0][text.lowercased()] else { throw mismatch(value, column) }
        return .integer(Int64(truth))
      }
      return value.converted(to: .boolean, context.clock)
    case .real:
      guard let number = value.letters.map(TextNumber.exact) ?? value.number else { throw mismatch(value, column) }
      guard number.isFinite, column.type.kind != .float || Float(number).isFinite else { throw outOfRange(column) }
      return .real(number)
    case .decimal(let scale):
      guard case .text(let text) = value else { return value.converted(to: column.type.form, context.clock) }
      guard let number = DecimalValue(text, scale: scale) else { throw mismatch(value, column) }
      return .decimal(number)
    case .integer:
      guard let number = value.letters.map(TextNumber.exact) ?? value.number else { throw mismatch(value, column) }
      let exact = if case .integer(let exact) = value { exact } else { value.letters.flatMap { Int64(written: $0) } }
      let whole = exact ?? Int64(exactly: number.rounded(.toNearestOrAwayFromZero))
      guard let whole, column.type.integers?.contains(whole) == true else { throw outOfRange(column) }
      return .integer(whole)
    }
  }

  private func time(_ value: Scalar, _ column: SeriesColumn) throws -> Scalar {
    var ticks: Int64
    switch value {
    case .integer(let number): ticks = number
    case .real, .decimal: ticks = TextNumber.whole(value.number ?? 0)
    case .text(let text):
      guard let read = Int64(written: text) ?? context.clock.ticks(ofText: text) else { throw mismatch(value, column) }
      ticks = read
    default: throw mismatch(value, column)
    }
    guard ticks.magnitude <= context.clock.precision.ticksMax else { throw KernelError.timeOutOfRange }
    return .integer(ticks)
  }

  private func mismatch(_ value: Scalar, _ column: SeriesColumn) -> KernelError {
    let text = value.converted(to: .text, context.clock)
    guard case .text(let letters) = text else { return .type("a value does not fit into `\(column.name)`") }
    return .type("`\(letters)` is no \(column.type.name) for `\(column.name)`")
  }

  private func outOfRange(_ column: SeriesColumn) -> KernelError {
    .range("a number is out of the range of `\(column.name)`, which is \(column.type.name)")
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
