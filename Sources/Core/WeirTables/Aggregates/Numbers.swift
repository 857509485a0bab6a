/// Columns converted to DOUBLE, for statistics.
package enum Numbers {
  /// Converts to DOUBLE: decimals with their scale applied, temporal values as their integers. Gives the vector itself
  /// when it is DOUBLE already.
  /// - Throws: `.type` for types that are not numeric or temporal.
  package static func doubles(_ vector: Vector) throws -> FixedVector {
    if let fixed = vector as? FixedVector {
      if fixed.storage == .double { return fixed }
      if fixed.type.isNumeric, let cast = try fixed.castNumbers(to: .double) { return cast }
      if fixed.type.isDecimal, let cast = try DecimalScale.cast(fixed, to: .double, scale: 0) { return cast }
      if fixed.type.isTemporal || fixed.type == .duration { return try doubles(asIntegers(fixed)) }
      if fixed.type == .void { return try allNull(fixed.count) }
    }
    guard vector.storage == .any || vector.type.isDecimal else {
      throw KernelError(
        .type, "numbers are expected, got \(vector.storage == .array ? "an array vector" : vector.type.name)",
        hint: hint(forStrings: vector))
    }
    return try byElement(vector)
  }

  /// A hint for strings that were meant as numbers, such as a CSV column with one bad cell. It names that cell.
  /// - Returns: nil for other types, and when none of the first million strings is a number.
  package static func hint(forStrings vector: Vector) -> String? {
    guard vector.type.isLiteral, vector.storage != .array else { return nil }
    let rows = (0..<min(vector.count, 1_000_000)).lazy.filter { !vector.isNull(at: $0) }
    guard rows.contains(where: { Double(vector.text(at: $0)) != nil }) else { return nil }
    guard let row = rows.first(where: { Double(vector.text(at: $0)) == nil }) else {
      return "`double(…)` converts strings to numbers"
    }
    return "\"\(TextWidth.cut(vector.text(at: row), to: 40))\" is not a number; `double(…)` converts it to null"
  }

  /// The same as an array.
  package static func array(_ vector: Vector) throws -> [Double] {
    let numbers = try doubles(vector)
    return withExtendedLifetime(numbers) {
      Array(UnsafeBufferPointer(start: numbers.pointer(Double.self), count: numbers.count))
    }
  }

  /// Whether `doubles` can answer.
  package static func canRead(_ vector: Vector) -> Bool {
    vector.storage != .array
      && (vector.type.isNumeric || vector.type.isTemporal || vector.type.isDecimal || vector.type == .void
        || vector.type == .any)
  }

  private static func asIntegers(_ vector: FixedVector) -> FixedVector {
    vector.reinterpreted(as: vector.storage == .int32 ? .int : .long)
  }

  private static func allNull(_ count: Int) throws -> FixedVector {
    let result = try FixedVector(.double, count: count)
    result.pointer(Double.self).update(repeating: .null, count: count)
    return result
  }

  private static func byElement(_ vector: Vector) throws -> FixedVector {
    let result = try FixedVector(.double, count: vector.count)
    let target = result.pointer(Double.self)
    for row in 0..<vector.count { target[row] = try vector.cell(at: row).asDouble() }
    return result
  }

  /// The values that are neither null nor NaN, in their order.
  package static func present(_ vector: Vector) throws -> [Double] {
    let doubles = try doubles(vector)
    let values = doubles.pointer(Double.self)
    return try [Double](unsafeUninitializedCapacity: vector.count) { target, count in
      try Interruption.inChunks(vector.count) { start, end in
        for row in start..<end where !values[row].isNull {
          target[count] = values[row]
          count += 1
        }
      }
    }
  }

  /// A DOUBLE vector of `values`.
  package static func vector(_ values: [Double]) throws -> FixedVector {
    let result = try FixedVector(.double, count: values.count)
    let target = result.pointer(Double.self)
    for row in values.indices { target[row] = values[row] }
    return result
  }
}
