extension BinaryOperation {
  /// The form that gives null where an operand is null, for operations that order their operands; else the operation.
  @inline(__always) package var propagatingNulls: BinaryOperation {
    switch self {
    case .less: .lessOrNull
    case .lessOrEqual: .lessOrEqualOrNull
    case .greater: .greaterOrNull
    case .greaterOrEqual: .greaterOrEqualOrNull
    case .minimum: .minimumOrNull
    case .maximum: .maximumOrNull
    default: self
    }
  }

  /// The inverse of `propagatingNulls`.
  @inline(__always) package var base: BinaryOperation {
    switch self {
    case .lessOrNull: .less
    case .lessOrEqualOrNull: .lessOrEqual
    case .greaterOrNull: .greater
    case .greaterOrEqualOrNull: .greaterOrEqual
    case .minimumOrNull: .minimum
    case .maximumOrNull: .maximum
    default: self
    }
  }

  @inline(__always) var propagatesNulls: Bool { rawValue >= BinaryOperation.lessOrNull.rawValue }
}

/// Computes an operation such as `lessOrNull`: its base operation, and then a null in each row where an operand has
/// one.
enum NullPropagation {
  static func apply(_ operation: BinaryOperation, _ left: FlatOperand, _ right: FlatOperand) throws -> Vector {
    let result = try FlatOperators.apply(operation.base, left, right)
    for side in [left, right] where result.type != .void && side.vector.hasNull {
      if side.isScalar { return try result.nulls(result.count) }
      try copyNulls(of: side.vector, to: result)
    }
    return result
  }

  private static func copyNulls(of values: Vector, to result: Vector) throws {
    switch (result.type, values.storage) {
    case (.bool, .int32): copyNulls(of: values, to: result) { (value: Int32) in value.isNull }
    case (.bool, .int64): copyNulls(of: values, to: result) { (value: Int64) in value.isNull }
    case (.bool, .double): copyNulls(of: values, to: result) { (value: Double) in value.isNull }
    default:
      for row in 0..<result.count where values.isNull(at: row) {
        try Interruption.check(atRow: row)
        try result.set(row, .void)
      }
    }
  }

  @inline(__always)
  private static func copyNulls<Element: VectorElement>(of values: Vector, to result: Vector, isNull: (Element) -> Bool)
  {
    let source = values.pointer(Element.self)
    let flags = result.pointer(Int8.self)
    withExtendedLifetime(values) {
      for row in 0..<result.count { flags[row] = isNull(source[row]) ? .null : flags[row] }
    }
  }
}
