import CKernels

extension weir_decimals {
  /// The caller keeps `vector` alive.
  init(_ vector: Vector, isScalar: Bool = false, addedDigits: Int = 0) {
    precondition(vector.storage.isFixedWidth, "decimals have a fixed width")
    let width: Int = vector.storage.width
    self.init(values: vector.raw, width: width, step: isScalar ? 0 : width, added_digits: Int32(addedDigits))
  }
}

// Conversions of whole columns of decimals.
extension DecimalScale {
  static var overflow: KernelError { KernelError(.overflow, "Decimal math overflow") }

  /// Converts decimals or integers to a decimal or integral type.
  ///
  ///     try DecimalScale.rescaled(prices, to: .long, scale: 0, rounding: WEIR_FLOOR, onOverflow: WEIR_GIVE_NULL)
  ///
  /// - Parameter digits: the digits after the point that are kept, if they are fewer than `scale`.
  /// - Throws: `.overflow` under `WEIR_FAIL`.
  package static func rescaled(
    _ vector: Vector, to type: ElementType, scale: Int, digits: Int = .max, rounding: weir_rounding = WEIR_NEAREST,
    onOverflow: weir_overflow = WEIR_FAIL
  ) throws -> FixedVector {
    let kept: Int = Swift.min(digits, scale, vector.scale)
    let result = try FixedVector(type, count: vector.count, scale: scale)
    let source = weir_decimals(vector, addedDigits: scale - kept)
    let width: Int = result.storage.width
    try Interruption.inChunks(vector.count) { start, end in
      let dropped = Int32(vector.scale - kept)
      if !weir_rescale_decimals(source, start, end, dropped, rounding, onOverflow, result.raw, width) { throw overflow }
    }
    return withExtendedLifetime(vector) { result }
  }

  /// Converts a column of decimals as `Cell.castScalar` does; nil if `type` is no type of numbers.
  static func cast(_ vector: FixedVector, to type: ElementType, scale: Int) throws -> FixedVector? {
    if type.isDecimal {
      return try rescaled(vector, to: type, scale: scale, rounding: truncates ? WEIR_TRUNCATE : WEIR_NEAREST)
    }
    // A DOUBLE that does not fit a CHAR gives null, and an integer would wrap around.
    if type == .char { return try vector.cast(to: .int).cast(to: .double).cast(to: .char) as? FixedVector }
    guard type.isNumeric else { return nil }
    if type.category == .integral { return try rescaled(vector, to: type, scale: 0, onOverflow: WEIR_GIVE_NULL) }
    let result = try FixedVector(.double, count: vector.count)
    let divisor: Double = doublePower(vector.scale)
    try Interruption.inChunks(vector.count) { start, end in
      weir_decimals_to_doubles(weir_decimals(vector), start, end, divisor, result.pointer(Double.self))
    }
    withExtendedLifetime(vector) {}
    return type == .double ? result : try result.castNumbers(to: type)
  }
}
