extension Cell {
  /// Any number as a double; null gives the null of DOUBLE.
  /// - Throws: `.type` unless it is a number, a temporal value or a decimal.
  package func asDouble() throws -> Double {
    guard isScalar else { throw KernelError.type("a number is expected, got a \(form)") }
    if isNull { return .null }
    let type = elementType
    switch type.category {
    case .floating: return rawDouble
    case .logical, .integral, .temporal: return Double(rawInteger)
    case .decimal: return decimalAsDouble()
    default: throw KernelError.type("a number is expected, got a \(type.name)")
    }
  }

  /// Any number as an integer, floats rounded half away from zero; null gives `Int64.min`.
  package func asInt64() throws -> Int64 {
    guard isScalar else { throw KernelError.type("an integer is expected, got a \(form)") }
    if isNull { return .null }
    let type = elementType
    switch type.category {
    case .floating: return Cell.rounded(rawDouble)
    case .logical, .integral, .temporal: return rawInteger
    case .decimal: return decimalAsInt64()
    default: throw KernelError.type("an integer is expected, got a \(type.name)")
    }
  }

  /// Rounds half up and answers null for what no LONG can hold.
  static func rounded(_ value: Double) -> Int64 {
    let rounded = value.rounded(.toNearestOrAwayFromZero)
    guard rounded > -9.223372036854775e18, rounded < 9.223372036854775e18 else { return .null }
    return Int64(rounded)
  }

  /// Rounds half away from zero, and answers null for what no LONG can hold.
  @inline(never)
  private func decimalAsInt64() -> Int64 {
    let value: Int128 = unscaledDecimal
    let unit: Int128 = DecimalScale.power(scale)
    let (whole, rest) = value.quotientAndRemainder(dividingBy: unit)
    let nearest: Int128 = rest.magnitude * 2 >= unit.magnitude ? whole + value.signum() : whole
    return Int64(exactly: nearest) ?? Int64.null
  }

  private func decimalAsDouble() -> Double {
    if let wide = wideValue { return DecimalScale.double(Int128(wide), scale: scale) }
    return DecimalScale.double(Int128(rawInteger), scale: scale)
  }

  /// The unscaled integer of a DECIMAL.
  package var unscaledDecimal: Int128 { wideValue.map { Int128($0) } ?? Int128(rawInteger) }

  /// Converts a scalar, as the functions `int`, `date`, `string`... and the operator `$` do.
  /// - Throws: `.type` when there is no such conversion.
  package func castScalar(to type: ElementType, scale: Int = 0) throws -> Cell {
    let number = Cell.plainNumber(raw, as: type)
    if !number.isMissing { return Cell(owning: number) }
    let own = elementType
    if own == type, !type.isDecimal || self.scale == scale { return copy() }
    if type == .any { return copy() }
    guard isScalar else { throw KernelError.type("a \(form) of \(own.name) cannot be converted to \(type.name)") }
    if isNull { return convertedNull(type, scale: scale) }
    if var string = stringValue {
      guard !type.isLiteral else { return .literal(string, type) }
      string.makeContiguousUTF8()
      return try string.utf8.span.withUnsafeBufferPointer { try ScalarParser.cast($0, to: type, scale: scale) }
    }
    switch type.category {
    case .logical:
      let value = try asDouble()
      return .bool(value != 0)
    case .integral: return try castToInteger(type)
    case .floating:
      // A LONG would be rounded twice on its way through a double.
      if type == .float, own == .long { return .float(Float(rawInteger)) }
      let value = try asDouble()
      return type == .float ? .float(Float(value)) : .double(value)
    case .literal: return .literal(text, type)
    case .temporal: return try castToTemporal(type)
    case .decimal: return try castToDecimal(type, scale: scale)
    default: throw KernelError.type("a \(own.name) cannot be converted to \(type.name)")
    }
  }

  /// A null scalar in another type. NaN stays NaN among the floating-point types, as it does in a vector.
  func convertedNull(_ type: ElementType, scale: Int) -> Cell {
    guard type.isFloating, elementType.isFloating, rawDouble.isNaN else { return .null(type, scale: scale) }
    return type == .float ? .float(.nan) : .double(.nan)
  }

  /// The fast conversions of loops: among INT, LONG and DOUBLE. Gives `.missing` for all others.
  package static func plainNumber(_ number: RawCell, as type: ElementType) -> RawCell {
    if number.tag == Cell.doubleTag {
      guard type == .int || type == .long else { return type == .double ? number : Cell.missing.raw }
      return plainNumber(Cell.long(rounded(Double(bitPattern: number.bits))).raw, as: type)
    }
    guard number.tag == Cell.intTag || number.tag == Cell.longTag else { return Cell.missing.raw }
    let value = Int64(bitPattern: number.bits)
    let isNull = value == (number.tag == Cell.intTag ? Int64(Int32.min) : .min)
    switch type {
    case .int: return Cell.int(Int32(exactly: value) ?? .null).raw
    case .long: return Cell.long(isNull ? .null : value).raw
    case .double: return Cell.double(isNull ? .null : Double(value)).raw
    default: return Cell.missing.raw
    }
  }

  /// As `plainNumber`, but a number that would become null also gives `.missing`.
  package static func keptNumber(_ number: RawCell, as type: ElementType) -> RawCell {
    let result = plainNumber(number, as: type)
    guard Int64(bitPattern: result.bits) == (type == .int ? Int64(Int32.min) : .min), type != .double else {
      return result
    }
    return Cell(owning: number).isNull ? result : Cell.missing.raw
  }

  /// Integers are cut to the width of a SHORT or CHAR (`short(65578)` is 42); what no INT can hold, and floats that do
  /// not fit, give null.
  private func castToInteger(_ type: ElementType) throws -> Cell {
    let value = try asInt64()
    if type.storage == .int32 || elementType.category == .floating || elementType.category == .decimal {
      let fits =
        switch type.storage {
        case .int8: value >= -128 && value <= 127
        case .int16: value >= -32_768 && value <= 32_767
        case .int32: value >= Int64(Int32.min) && value <= Int64(Int32.max)
        default: true
        }
      if !fits { return .null(type) }
    }
    return .integer(Cell.wrapped(value, to: type.storage), type)
  }

  /// Truncates `value` to the width of `storage` and extends the sign.
  package static func wrapped(_ value: Int64, to storage: Storage) -> Int64 {
    switch storage {
    case .int8: Int64(Int8(truncatingIfNeeded: value))
    case .int16: Int64(Int16(truncatingIfNeeded: value))
    case .int32: Int64(Int32(truncatingIfNeeded: value))
    default: value
    }
  }

  private func castToTemporal(_ type: ElementType) throws -> Cell {
    let own = elementType
    if own.isTemporal {
      let value = try TemporalConversion.convert(rawInteger, from: own, to: type)
      return value.isNull ? .null(type) : .integer(Cell.wrapped(value, to: type.storage), type)
    }
    guard own.isNumeric else { throw KernelError.type("a \(own.name) cannot be converted to \(type.name)") }
    let number = try asInt64()
    return Cell.wrapped(number, to: type.storage) == number ? .integer(number, type) : .null(type)
  }

  private func castToDecimal(_ type: ElementType, scale: Int) throws -> Cell {
    let unscaled: Int128
    switch elementType.category {
    case .decimal: unscaled = try DecimalScale.converted(unscaledDecimal, from: self.scale, to: scale)
    case .floating: unscaled = try DecimalScale.unscaled(rawDouble, scale: scale)
    default: unscaled = try DecimalScale.rescale(Int128(try asInt64()), from: 0, to: scale)
    }
    return try DecimalScale.cell(unscaled, type, scale: scale)
  }
}
