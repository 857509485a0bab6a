import WeirTables

/// Values that name a type: the constant `INT` (a number), the string `"INT"`, or the function `int`.
package enum TypeDesignator {
  /// The bit that distinguishes the constant of an array vector type, `INT[]`, from its element type.
  package static let arrayBit = 64
  /// Where the scale of `DECIMAL32(2)` sits in its constant.
  private static let scaleShift = 16

  /// The constant of a type.
  package static func constant(_ type: ElementType, scale: Int = 0, isArray: Bool = false) -> Int {
    Int(type.rawValue) | (isArray ? arrayBit : 0) | scale << scaleShift
  }

  /// The element type that `value` names; nil for other values. See `isArray` for array vectors.
  package static func read(_ value: borrowing Cell) -> (type: ElementType, scale: Int)? {
    if let name = value.stringValue { return read(named: name).map { ($0.type, $0.scale) } }
    if let function = value.function { return ElementType(named: function.name.uppercased()).map { ($0, 0) } }
    guard value.isScalar, value.elementType.category == .integral, !value.isNull else { return nil }
    let number = Int(value.rawInteger)
    guard number >= 0, let type = ElementType(rawValue: UInt8(truncatingIfNeeded: number & 63)) else { return nil }
    let scale = number >> scaleShift
    return scale <= (type.isDecimal ? DecimalScale.max(type) : 0) ? (type, scale) : nil
  }

  /// The type name of a column, which `read` and `isArray` accept: `INT`, `DECIMAL32(2)`, `DOUBLE[]`.
  package static func name(of column: Vector) -> String { column.schemaType }

  /// Parses a type name as a schema writes it.
  package static func read(named name: String) -> (type: ElementType, scale: Int, isArray: Bool)? {
    let isArray = name.hasSuffix("[]")
    return read(isArray ? name.dropLast(2) : name[...]).map { ($0.type, $0.scale, isArray) }
  }

  /// `INT`, `DECIMAL32(2)`
  private static func read(_ name: Substring) -> (type: ElementType, scale: Int)? {
    let parts = name.split(separator: "(", maxSplits: 1, omittingEmptySubsequences: false)
    guard let type = ElementType(named: parts[0].uppercased()) else { return nil }
    guard parts.count == 2 else { return (type, 0) }
    guard type.isDecimal, parts[1].hasSuffix(")"), let scale = Int(parts[1].dropLast()),
      (0...DecimalScale.max(type)).contains(scale)
    else { return nil }
    return (type, scale)
  }

  package static func isArray(_ value: borrowing Cell) -> Bool {
    if let name = value.stringValue { return name.hasSuffix("[]") }
    guard value.isScalar, value.elementType.category == .integral, !value.isNull else { return false }
    return Int(value.rawInteger) & arrayBit != 0
  }
}
