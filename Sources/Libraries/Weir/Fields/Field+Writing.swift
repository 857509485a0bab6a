import WeirTables

// Fields as values of the language. No conversion changes a value, except that times and floats lose precision.
extension Field {
  /// The field as a scalar or vector of its own.
  /// - Parameter declared: the `fieldType` of the Swift type.
  /// - Returns: nil when the type cannot hold the value.
  func cell(declared: ValueType?) throws -> Cell? {
    switch self {
    case .list(let fields):
      try ValueWalk.check()
      let vector = try Field.emptyVector(for: fields, declared: declared)
      for field in fields where try !field.append(to: vector) { return nil }
      return .vector(vector)
    case .decimal(let number): return try cell(declared?.elementType ?? .decimal128, scale: number.scale)
    default: return try cell(declared?.elementType ?? ownType, scale: 0)
    }
  }

  /// - Returns: false, with nothing added, when the type of the vector cannot hold the value.
  func append(to vector: Vector) throws -> Bool {
    switch (self, vector.storage) {
    case (.text(let text), .string): try unsafeDowncast(vector, to: StringVector.self).appendText(text)
    case (.list(let fields), .array):
      let row = try Vector.empty(vector.type, capacity: fields.count, scale: vector.scale)
      for field in fields where try !field.append(to: row) { return false }
      try vector.append(.vector(row))
    case (_, .any):
      guard let cell = try cell(declared: nil) else { return false }
      try vector.append(cell)
    default:
      guard let cell = try cell(vector.type, scale: vector.scale) else { return false }
      try vector.append(cell)
    }
    return true
  }

  /// A vector without elements that holds the fields: of the finest unit of time, and of the greatest scale.
  static func emptyVector(for fields: [Field], declared: ValueType?) throws -> Vector {
    var common = ElementType.void
    var scale = 0
    var hasLists = false
    func note(_ field: Field) {
      if case .decimal(let number) = field { scale = max(scale, number.scale) }
      if field.ownType.isWider(than: common) { common = field.ownType }
    }
    for field in fields {
      if case .list(let elements) = field {
        hasLists = true
        elements.forEach(note)
      } else {
        note(field)
      }
    }
    let type = common == .any ? .any : declared?.elementType ?? common
    guard type != .void, !hasLists || type.storage.isFixedWidth else { return AnyVector(capacity: fields.count) }
    scale = type.isDecimal ? min(scale, DecimalScale.max(type)) : 0
    return hasLists ? try ArrayVector(type, scale: scale) : try Vector.empty(type, capacity: fields.count, scale: scale)
  }

  private var ownType: ElementType {
    switch self {
    case .null: .void
    case .bool: .bool
    case .integer: .long
    case .number: .double
    case .text: .string
    case .bytes: .blob
    case .timestamp(let time): time.unit.type
    case .timeOfDay(let time): time.unit.type
    case .duration: .duration
    case .decimal: .decimal128
    case .list: .any
    }
  }

  /// A scalar of the type; nil when that cannot hold the value.
  private func cell(_ type: ElementType, scale: Int) throws -> Cell? {
    switch (self, type.category) {
    case (.null, _): return Cell.null(type, scale: scale)
    case (.bool(let flag), .logical): return Cell.bool(flag)
    case (.integer(let integer), .integral): return Cell.checked(integer, type)
    case (.integer(let integer), .floating):
      guard type == .float ? Float(exactly: integer) != nil : Double(exactly: integer) != nil else { return nil }
      return Cell.checked(Double(integer), type)
    case (.integer(let integer), .decimal):
      return try Cell.checked(FixedDecimal(unscaled: Int128(integer), scale: 0), type, scale: scale)
    case (.number(let number), .floating): return Cell.checked(number, type)
    case (.decimal(let number), .decimal): return try Cell.checked(number, type, scale: scale)
    case (.text(let text), .literal): return Cell.literal(text, type)
    case (.text(let text), .wide):
      do {
        let cell = try Cell.string(text).castScalar(to: type)
        // A text that does not parse may give null.
        if cell.isNull, text.contains(where: { !"0-.:".contains($0) }) { return nil }
        return cell
      } catch let error as KernelError where error.kind != .memory { return nil }
    case (.bytes(let bytes), .literal): return Cell.literal(ForeignBytes.text(bytes), type)
    case (.timestamp(let time), .temporal): return Timestamp.Unit(type).flatMap(time.converted(to:))?.cell
    case (.timeOfDay(let time), .temporal): return TimeOfDay.Unit(type).flatMap(time.converted(to:))?.cell
    case (.duration(let duration), .duration): return Cell.checked(duration)
    default: return nil
    }
  }

  /// The value for an error message.
  var shortText: String {
    switch self {
    case .null: "null"
    case .bool(let value): "\(value)"
    case .integer(let value): "\(value)"
    case .number(let value): "\(value)"
    case .text(let value): "\"\(value.prefix(40))\""
    case .bytes(let value): "of \(value.count) bytes"
    case .timestamp(let value): "\(value)"
    case .timeOfDay(let value): "\(value)"
    case .duration(let value): "\(value)"
    case .decimal(let value): "\(value)"
    case .list(let value): "of \(value.count) elements"
    }
  }
}

extension ElementType {
  fileprivate func isWider(than other: ElementType) -> Bool {
    if other == .void || self == .any || ((self == .double || self == .decimal128) && other == .long) { return true }
    guard isTemporal, other.isTemporal, self != .month else { return false }
    return other == .month || nanosecondsPerUnit < other.nanosecondsPerUnit
  }
}

// Scalars, or nil for a value that the type cannot hold, or that it would take for null.
extension Cell {
  static func checked(_ integer: Int64, _ type: ElementType) -> Cell? {
    let null = nullBits(type)
    return integer > null && integer <= ~null ? Cell.integer(integer, type) : nil
  }

  fileprivate static func checked(_ number: Double, _ type: ElementType) -> Cell? {
    if number.isNaN { return Cell.null(type) }
    guard type == .float else { return number == .columnNull ? nil : Cell.double(number) }
    let float = Float(number)
    return float == .columnNull || float.isFinite != number.isFinite ? nil : Cell.float(float)
  }

  fileprivate static func checked(_ number: FixedDecimal?, _ type: ElementType, scale: Int) throws -> Cell? {
    guard scale <= DecimalScale.max(type), let unscaled = number?.rescaled(to: scale)?.unscaled,
      type == .decimal128 || unscaled.magnitude <= (~nullBits(type)).magnitude
    else { return nil }
    return try DecimalScale.cell(unscaled, type, scale: scale)
  }

  /// A DURATION in the longest unit that counts it exactly.
  fileprivate static func checked(_ duration: Swift.Duration) -> Cell? {
    for unit in [DurationUnit.day, .hour, .minute, .second, .millisecond, .microsecond, .nanosecond] {
      let length = Int128(unit.nanoseconds ?? 1) * 1_000_000_000
      let (count, rest) = duration.attoseconds.quotientAndRemainder(dividingBy: length)
      guard rest == 0, count.magnitude <= Int32.max.magnitude else { continue }
      return Cell.duration(WeirTables.Duration(Int32(count), unit))
    }
    return nil
  }
}
