extension DecimalScale {
  /// Converts decimals, or decimals and integers, to one type and scale without losing a digit. Equal numbers then
  /// have equal bits.
  /// - Returns: nil for other types.
  /// - Throws: `.overflow` when a number does not fit DECIMAL128 with the larger scale.
  package static func aligned(_ left: Vector, _ right: Vector) throws -> (Vector, Vector)? {
    guard let common = ElementType.promoted(left.type, right.type), common.isDecimal else { return nil }
    let scale: Int = Swift.max(left.scale, right.scale)
    let first: Vector = try DecimalElements.widening(from: common) { try left.cast(to: $0, scale: scale) }
    let second: Vector = try DecimalElements.widening(from: first.type) { try right.cast(to: $0, scale: scale) }
    return (try first.cast(to: second.type, scale: scale), second)
  }
}
