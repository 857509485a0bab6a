import WeirTables

/// The `ScalarFunction`s and `ScalarForm`s of built-ins. Each returns the result of the body of its built-in.
enum ScalarForms {
  static func absolute(_ number: RawCell) -> RawCell {
    if number.isFloating {
      let value = Double(bitPattern: number.bits)
      return value.isNull ? number : RawCell(tag: number.tag, bits: value.magnitude.bitPattern)
    }
    guard number.tag == Cell.intTag || number.tag == Cell.longTag else { return Cell.missing.raw }
    // A null is its own negative when it wraps.
    let magnitude = Int64(truncatingIfNeeded: Int64(bitPattern: number.bits).magnitude)
    return number.tag == Cell.intTag ? Cell.int(Int(magnitude)).raw : Cell.long(magnitude).raw
  }

  /// See `Rounding.toIntegers`.
  @inline(__always)
  static func rounded(_ number: RawCell, _ rule: FloatingPointRoundingRule) -> RawCell {
    if number.tag == Cell.intTag || number.tag == Cell.longTag { return number }
    guard number.isFloating else { return Cell.missing.raw }
    let rounded = Double(bitPattern: number.bits).rounded(rule)
    return Cell.long(rounded.magnitude < 9.2e18 ? Int64(rounded) : .min).raw
  }

  /// Whether the scalar's being null equals `answer`.
  static func isNull(_ value: RawCell, _ answer: Bool) -> RawCell {
    value.isPlain ? Cell.bool(Cell(owning: value).isNull == answer).raw : Cell.missing.raw
  }

  /// Gives an object or nothing, so a typed loop never calls it.
  static func text(_ number: RawCell) -> RawCell {
    guard number.tag == Cell.intTag || number.tag == Cell.longTag, !Cell(owning: number).isNull else {
      return Cell.missing.raw
    }
    return Cell.string(String(Int64(bitPattern: number.bits))).intoRaw()
  }

  static func size(_ value: RawCell) -> RawCell {
    guard value.kindByte == HeapKind.vector.byte else { return Cell.missing.raw }
    return Cell.int(value.withObject(as: Vector.self) { $0.count }).raw
  }

  static func byteCount(_ value: RawCell) -> RawCell {
    guard value.kindByte == HeapKind.string.byte else { return Cell.missing.raw }
    var count: Int = 0
    value.withObject(as: StringObject.self) { $0.withBytes { count = $0.count } }
    return Cell.int(count).raw
  }
}
