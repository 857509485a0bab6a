import CKernels
import WeirTables

/// Elementwise functions of one number, for values of every form.
package enum ElementMath {
  /// Applies `body` to every number; the result is DOUBLE in the form of `value`. Null stays null; results that are not
  /// finite become null.
  ///
  /// - Throws: `.type`, with the name `function`, unless the elements are numbers.
  package static func map(_ value: borrowing Cell, _ function: String, _ body: (Double) -> Double) throws -> Cell {
    try OperatorKernel.mapElements(value, function) { vector in
      let source = try doubles(vector, function)
      let result = try FixedVector(.double, count: source.count)
      let values = source.pointer(Double.self)
      let target = result.pointer(Double.self)
      try Interruption.inChunks(source.count) { start, end in
        var row = start
        while row < end {
          let value = values[row]
          let image = value.isNull ? value : body(value)
          target[row] = image.isFinite ? image : .null
          row &+= 1
        }
      }
      return result
    }
  }

  /// A function of each element, computed by a kernel for blocks of rows.
  package static func map(_ value: borrowing Cell, _ function: String, by kernel: ElementFunction) throws -> Cell {
    try OperatorKernel.mapElements(value, function) { vector in
      let source = try doubles(vector, function)
      let result = try FixedVector(.double, count: source.count)
      try Interruption.inChunks(source.count) { start, end in
        kernel.apply(source.pointer(Double.self) + start, result.pointer(Double.self) + start, end - start)
      }
      return withExtendedLifetime(source) { result }
    }
  }

  /// The same for one inline scalar; `.missing` unless it is INT, LONG, FLOAT or DOUBLE.
  package static func scalar(_ number: RawCell, _ body: (Double) -> Double) -> RawCell {
    let isFloating: Bool = number.tag == Cell.doubleTag || number.tag == Cell.floatTag
    let double = isFloating ? number : Cell.plainNumber(number, as: .double)
    guard !double.isMissing else { return double }
    let value = Double(bitPattern: double.bits)
    let image = value.isNull ? value : body(value)
    return Cell.double(image.isFinite ? image : .null).raw
  }

  /// Numbers and decimals as DOUBLE.
  package static func doubles(_ vector: Vector, _ function: String) throws -> FixedVector {
    guard vector.isNumericLike else {
      throw KernelError.type(
        "\(function): `X` must be numbers, got \(vector.storage == .array ? "an array vector" : vector.type.name)")
    }
    return try vector.doubles()
  }

  /// The absolute value in the element's own type; BOOL becomes INT.
  package static func absolute(_ value: borrowing Cell) throws -> Cell {
    try OperatorKernel.mapElements(value, "abs") { vector in
      switch vector.type.category {
      case .void: return vector
      case .floating:
        return try vector.storage == .float ? magnitude(vector, Float.self) : magnitude(vector, Double.self)
      case .integral: return try integerMagnitude(vector)
      case .logical: return try vector.cast(to: .int)
      case .decimal: return try decimalMagnitude(vector)
      default: throw KernelError.type("abs: `X` must be numbers, got \(vector.type.name)")
      }
    }
  }

  private static func magnitude<Element: VectorElement & BinaryFloatingPoint>(
    _ vector: Vector, _: Element.Type
  ) throws -> Vector {
    let result = try FixedVector(vector.type, count: vector.count)
    let source = vector.pointer(Element.self)
    let target = result.pointer(Element.self)
    var row = 0
    while row < vector.count {
      target[row] = source[row].isNull ? source[row] : source[row].magnitude
      row &+= 1
    }
    return result
  }

  private static func integerMagnitude(_ vector: Vector) throws -> Vector {
    switch vector.storage {
    case .int8: try integerMagnitude(vector, Int8.self)
    case .int16: try integerMagnitude(vector, Int16.self)
    case .int32: try integerMagnitude(vector, Int32.self)
    default: try integerMagnitude(vector, Int64.self)
    }
  }

  private static func integerMagnitude<Element: VectorElement & FixedWidthInteger & SignedInteger>(
    _ vector: Vector, _: Element.Type
  ) throws -> Vector {
    let result = try FixedVector(vector.type, count: vector.count)
    let source = vector.pointer(Element.self)
    let target = result.pointer(Element.self)
    var row = 0
    while row < vector.count {
      // Null, the smallest value, is its own negative when it wraps.
      target[row] = source[row] < 0 ? 0 &- source[row] : source[row]
      row &+= 1
    }
    return result
  }

  private static func decimalMagnitude(_ vector: Vector) throws -> Vector {
    let result = try FixedVector(vector.type, count: vector.count, scale: vector.scale)
    for row in 0..<vector.count {
      try Interruption.check(atRow: row)
      if let value = DecimalElements.unscaled(vector, row) {
        try DecimalElements.store(value < 0 ? -value : value, result, row)
      } else {
        DecimalElements.storeNull(result, row)
      }
    }
    return result
  }

  /// -1, 0 or 1 as INT; null stays null.
  package static func signum(_ value: borrowing Cell) throws -> Cell {
    try OperatorKernel.mapElements(value, "signum") { vector in
      let source = try doubles(vector, "signum")
      let result = try FixedVector(.int, count: source.count)
      withExtendedLifetime(source) { weir_signs(source.pointer(Double.self), result.pointer(Int32.self), source.count) }
      return result
    }
  }

  /// Whether the number has a minus sign, as BOOL.
  package static func signbit(_ value: borrowing Cell) throws -> Cell {
    try OperatorKernel.mapElements(value, "signbit") { vector in
      let source = try doubles(vector, "signbit")
      let result = try FixedVector(.bool, count: source.count)
      let (values, target) = (source.pointer(Double.self), result.pointer(Int8.self))
      for row in 0..<source.count { target[row] = values[row].isNull ? .null : values[row].sign == .minus ? 1 : 0 }
      return withExtendedLifetime(source) { result }
    }
  }
}
