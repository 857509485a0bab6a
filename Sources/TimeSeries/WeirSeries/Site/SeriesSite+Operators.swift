import WeirHost
import WeirRuntime
import WeirSyntax
import WeirTables

// The operators of this dialect for values of the script language, as a query over `with` needs them.
extension SeriesSite {
  package func compute(
    _ operation: SeriesOperation, _ left: borrowing Cell, _ right: borrowing Cell, from origin: SelectStatement,
    in session: SessionContext
  ) throws -> Cell {
    let (first, second) = (try FlatValues(left), try FlatValues(right))
    let types: [ElementType] = [first, second].compactMap { $0?.values.type }
    var precision: TimePrecision = types.contains(.nanotimestamp) ? .nanoseconds : .milliseconds
    // A column of the script language does not tell whether its table counts microseconds.
    if precision == .nanoseconds, types != [.nanotimestamp, .nanotimestamp],
      try readPrecision(of: origin, in: session) == .microseconds
    {
      precision = .microseconds
    }
    let clock = SeriesClock(precision: precision, zone: session.seriesZone)
    let binder = ExpressionBinder(clock: clock, variables: [:], scope: NoColumns.shared)
    switch operation {
    case .binary(let own):
      if let first, let second, let values = try binder.compute(own, first, second) {
        return first.isScalar && second.isScalar ? values.cell(at: 0) : .vector(values)
      }
      return try Self.computeAsScript(own, left, right)
    case .membership:
      if let first, let list = right.vector ?? right.set?.elements ?? second?.values,
        let values = try binder.test(first, among: list)
      {
        return first.isScalar ? values.cell(at: 0) : .vector(values)
      }
      return try Self.masking(try session.contains(left, in: right), by: [first])
    case .nullWhereNull: return try Self.masking(left, by: [second])
    case .localTime, .instant:
      guard let first, first.values.type.hasDate else { return left.copy() }
      let (from, to) = operation == .instant ? (clock.zone, .utc) : (.utc, clock.zone)
      let times = try ZoneConversion.convert(first.values, from: from, to: to)
      return first.isScalar ? times.cell(at: 0) : .vector(times)
    case .nulls:
      guard let first else { return left.copy() }
      let nulls = try first.values.gather([Int](repeating: -1, count: first.values.count))
      return first.isScalar ? nulls.cell(at: 0) : .vector(nulls)
    }
  }

  /// An operation on values for which this dialect has no rule but those for nulls and fractions.
  private static func computeAsScript(
    _ operation: BinaryOperator, _ left: borrowing Cell, _ right: borrowing Cell
  ) throws -> Cell {
    let (first, second) = (try FlatValues(left), try FlatValues(right))
    if operation.kernel.isComparison {
      return try masking(try OperatorKernel.apply(operation.kernel.propagatingNulls, left, right), by: [first, second])
    }
    // The script language has no fractions of times.
    let dividesTime: Bool = operation == .divide && first?.values.type.isTemporal == true
    return try OperatorKernel.apply(dividesTime ? .divide : operation.kernel, left, right)
  }

  /// Truth values, with null where an operand is null.
  private static func masking(_ truths: borrowing Cell, by operands: [FlatValues?]) throws -> Cell {
    guard let flags = try FlatValues(truths) else { return truths.copy() }
    var values: Vector = flags.values
    for case let operand? in operands where operand.values.hasNull {
      guard operand.isScalar || operand.values.count == values.count else { continue }
      values = try values.gather((0..<values.count).map { operand.isScalar || operand.values.isNull(at: $0) ? -1 : $0 })
    }
    return flags.isScalar ? values.cell(at: 0) : .vector(values)
  }
}

/// A scalar, or a vector of scalars.
private struct FlatValues {
  let values: Vector
  let isScalar: Bool

  init?(_ value: borrowing Cell) throws {
    isScalar = value.vector == nil
    if let vector = value.vector {
      guard !vector.storage.isNested else { return nil }
      values = vector
    } else if value.isVoid {
      values = try Vector.repeating(Cell.null(.bool), count: 1)
    } else {
      guard value.isScalar, DataType(value.elementType, scale: value.scale, .milliseconds) != nil else { return nil }
      values = try Vector.repeating(value, count: 1)
    }
  }
}

extension ExpressionBinder {
  /// Nil for operands that the script language has to compute.
  fileprivate func compute(_ operation: BinaryOperator, _ left: FlatValues, _ right: FlatValues) throws -> Vector? {
    let count: Int = (left.isScalar ? right : left).values.count
    guard right.isScalar || right.values.count == count,
      hasRule(for: left, right), let first = try operand(left), let second = try operand(right)
    else { return nil }
    let batch = RowBatch([], count: count, now: 0)
    if operation.kernel.isComparison { return try comparison(operation, first, second).flags(batch) }
    if operation.kernel.isLogical {
      guard first.type.isNumeric, second.type.isNumeric else { return nil }
      return try joined([condition(first), condition(second)], by: operation).flags(batch)
    }
    let result = try arithmetic(operation, first, second)
    return try clock.shown(result.values(batch), result.type)
  }

  /// Nil for operands that the script language has to compare.
  fileprivate func test(_ values: FlatValues, among list: Vector) throws -> Vector? {
    // Both languages find the same integers and strings, and the script language takes a long list at once.
    let types: [ElementType] = [values.values.type, list.type]
    if types.allSatisfy(\.isLiteral) || types.allSatisfy({ $0.category == .integral }), !list.hasNull { return nil }
    var members: [VectorExpression] = []
    for index in 0..<list.count {
      guard let member = try FlatValues(list.cell(at: index)), member.isScalar, hasRule(for: values, member),
        let bound = try operand(member)
      else { return nil }
      members.append(bound)
    }
    return try operand(values).map {
      try isMember($0, of: members).flags(RowBatch([], count: values.values.count, now: 0))
    }
  }

  /// Two times compare as the session shows them, and a CHAR beside a string is a letter.
  private func hasRule(for left: FlatValues, _ right: FlatValues) -> Bool {
    let types: [ElementType] = [left.values.type, right.values.type]
    return !types.allSatisfy(\.isTemporal) && !(types.contains(.char) && types.contains(where: \.isLiteral))
  }

  /// Nil for a type that time-series tables do not have.
  private func operand(_ operand: FlatValues) throws -> VectorExpression? {
    guard let type = DataType(operand.values.type, scale: operand.values.scale, clock.precision),
      type.sessionElement == nil
    else { return nil }
    let values = try clock.received(operand.values, type)
    return operand.isScalar ? .constant(Scalar(values, at: 0), type) : VectorExpression(type) { _ in values }
  }
}
