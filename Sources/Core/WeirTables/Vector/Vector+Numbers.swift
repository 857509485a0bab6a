extension Double {
  @inlinable @inline(__always) package var hasValue: Bool { !isNull }

  /// The number, with the usual bits of null for NaN.
  @inlinable @inline(__always) package var nullIfNaN: Double { isNaN ? .null : self }

  /// A number that compares as the language does: null and NaN are equal, and less than minus infinity. For that, null
  /// and minus infinity change places.
  @inlinable @inline(__always) package var comparable: Double {
    _fastPath(self > .null) ? self : self < .null ? .null : -.infinity
  }

  /// The number, or null when it is not finite.
  @inlinable @inline(__always) package var orNull: Double { isFinite ? self : .null }
}

extension Vector {
  /// Whether the elements can be converted to numbers: also those of `[NULL, NULL]`, which is a tuple.
  package final var isNumericLike: Bool {
    storage != .array && (type.isNumeric || type.isDecimal || type == .void || isTupleOfNulls)
  }

  private final var isTupleOfNulls: Bool {
    guard let tuple = self as? AnyVector, tuple.count > 0 else { return false }
    return (0..<tuple.count).allSatisfy { index in tuple.withCell(index) { $0.isScalar && $0.isNull } }
  }

  /// The elements, with the usual bits of null for each NaN.
  package final func withNullForNaN() throws -> Vector {
    guard type.isFloating, hasNull else { return self }
    return try gather((0..<count).mapRows { isNull(at: $0) ? -1 : $0 })
  }

  /// The elements as DOUBLE; the vector itself when it has this type.
  /// - Throws: `.type` when they are not numbers.
  package final func doubles() throws -> FixedVector {
    if type == .double, let own = self as? FixedVector { return own }
    let numbers = integersOfMoments ?? self
    guard numbers.isNumericLike, let fixed = try numbers.cast(to: .double) as? FixedVector else {
      throw KernelError.type("numbers are expected, got \(kind)")
    }
    return fixed
  }

  /// The elements as LONG.
  /// - Throws: `.type` when they are not integers or temporal values.
  package final func longs() throws -> FixedVector {
    if type == .long, let own = self as? FixedVector { return own }
    if storage == .int64, let own = self as? FixedVector { return own.reinterpreted(as: .long) }
    let integers = integersOfMoments ?? self
    guard integers.storage != .array, integers.type.isIntegerLike,
      let fixed = try integers.cast(to: .long) as? FixedVector
    else {
      throw KernelError.type("integers are expected, got \(kind)")
    }
    return fixed
  }

  private final var kind: String { "\(storage == .array ? "an array vector" : "a vector") of \(type.name)" }

  /// The integers that the moments of a temporal vector are stored as; nil for every other vector.
  private final var integersOfMoments: Vector? {
    guard type.isTemporal, let moments = self as? FixedVector else { return nil }
    return moments.reinterpreted(as: storage == .int32 ? .int : .long)
  }
}

extension FixedVector {
  /// A vector of an integral, logical or temporal type with a value for each row. Nil, and a value that the type cannot
  /// hold, become null.
  /// - Throws: `.memory`, `.interrupted`, and what `value` throws.
  package static func ofIntegers(
    _ type: ElementType, count: Int, _ value: (_ row: Int) throws -> Int64?
  ) throws -> FixedVector {
    let result = try FixedVector(type, count: count)
    func fill<Element: FixedWidthInteger & VectorElement>(_ target: UnsafeMutablePointer<Element>) throws {
      for row in 0..<count {
        try Interruption.check(atRow: row)
        target[row] = Element(exactly: try value(row) ?? .null) ?? .null
      }
    }
    switch type.storage {
    case .int8: try fill(result.pointer(Int8.self))
    case .int16: try fill(result.pointer(Int16.self))
    case .int32: try fill(result.pointer(Int32.self))
    case .int64: try fill(result.pointer(Int64.self))
    default: preconditionFailure("\(type) is not stored as an integer")
    }
    return result
  }

  /// A DOUBLE vector of `values`. NaN and infinities become null.
  /// - Throws: `.memory`
  package static func ofDoubles(_ values: [Double]) throws -> Vector {
    let result = try FixedVector(.double, count: values.count)
    let target = result.pointer(Double.self)
    for (row, value) in values.enumerated() { target[row] = value.isFinite ? value : .null }
    return result
  }
}
