import WeirTables

/// A Swift type that is one element of a column, or one parameter.
///
/// Numbers, `Bool`, `String`, `Duration`, ``Timestamp``, ``TimeOfDay`` and ``FixedDecimal`` conform, and optionals and
/// arrays of them. `[UInt8]` is a BLOB. The product `WeirFoundation` adds `Date`, `Decimal`, `Data`, `URL` and `UUID`.
/// An enum with a raw value needs only to declare the conformance:
///
/// ```swift
/// enum Side: String, FieldConvertible { case buy, sell }
/// try session.execute("side = \(Side.buy)")
/// ```
public protocol FieldConvertible: Bindable {
  /// The type of a parameter or a new column; nil when it depends on the values.
  static var fieldType: ValueType? { get }
  /// Nil when the type cannot hold the field.
  init?(field: Field)
  var field: Field { get throws }
}

extension FieldConvertible {
  public func boundValue() throws -> Value {
    let field = try field
    // An integer that its own type has as null, or lacks, gets a wider type.
    let wider = Self.fieldType?.elementType.category == .integral ? nil : Self.fieldType
    guard let cell = try WeirError.catching({ try field.cell(declared: Self.fieldType) ?? field.cell(declared: wider) })
    else {
      throw WeirError(.range, "the \(Self.self) \(field.shortText) is out of the range of its type in the language")
    }
    if Self.fieldType == .decimal128 {
      return Value(try WeirError.catching { try cell.withQuotientPlaces(for: Self.self) })
    }
    guard let exact = field.exactForm else { return Value(cell) }
    // Instants before 1678 or after 2261 have no nanoseconds, and neither has a list with one of them.
    guard let form = try WeirError.catching({ try exact.cell(declared: nil) ?? exact.cell(declared: .timestamp) })
    else { return Value(cell) }
    return Value(cell, exactForm: form)
  }
}

extension Cell {
  /// Gives decimals at least six places, unless their Swift type has a scale of its own. A quotient has the scale of
  /// its dividend, and Foundation's `10.00` arrives as `10`.
  func withQuotientPlaces(for type: Any.Type) throws -> Cell {
    let hasScale: Bool = type == FixedDecimal.self || type == FixedDecimal?.self || type == [FixedDecimal].self
    guard !hasScale, vector?.scale ?? scale < 6 else { return copy() }
    // A number with over 32 digits has no room for them.
    do { return try cast(to: .decimal128, scale: 6) } catch let error as KernelError where error.kind == .overflow {
      return copy()
    }
  }
}

extension FieldConvertible where Self: RawRepresentable, RawValue: FieldConvertible {
  public static var fieldType: ValueType? { RawValue.fieldType }
  public var field: Field { get throws { try rawValue.field } }

  public init?(field: Field) {
    guard let rawValue = RawValue(field: field) else { return nil }
    self.init(rawValue: rawValue)
  }
}

extension FieldConvertible where Self: FixedWidthInteger {
  public static var fieldType: ValueType? {
    switch isSigned ? bitWidth : bitWidth + 1 {
    case ...8: .char
    case ...16: .short
    case ...32: .int
    default: .long
    }
  }

  public var field: Field {
    get throws {
      if let integer = Int64(exactly: self) { return .integer(integer) }
      guard let large = UInt64(exactly: self), let number = FixedDecimal(unscaled: Int128(large), scale: 0) else {
        throw WeirError(.range, "\(self) is out of the range of LONG")
      }
      return .decimal(number)
    }
  }

  public init?(field: Field) {
    switch field {
    case .integer(let integer): self.init(exactly: integer)
    // A result with a BIGINT UNSIGNED beyond LONG has this type.
    case .decimal(let number) where number.scale == 0: self.init(exactly: number.unscaled)
    // From 2^53 on, a DOUBLE may be a rounded integer.
    case .number(let number) where number.magnitude < 0x1p53: self.init(exactly: number)
    default: return nil
    }
  }
}

extension Int: FieldConvertible {}
extension Int8: FieldConvertible {}
extension Int16: FieldConvertible {}
extension Int32: FieldConvertible {}
extension Int64: FieldConvertible {}
extension UInt: FieldConvertible {}
extension UInt8: FieldConvertible {}
extension UInt16: FieldConvertible {}
extension UInt32: FieldConvertible {}
extension UInt64: FieldConvertible {}

extension Double: FieldConvertible {
  public static var fieldType: ValueType? { .double }
  public var field: Field { .number(self) }

  public init?(field: Field) {
    switch field {
    case .number(let number): self = number
    case .integer(let integer): self.init(exactly: integer)
    case .decimal(let number): self = DecimalScale.double(number.unscaled, scale: number.scale)
    default: return nil
    }
  }
}

extension Float: FieldConvertible {
  public static var fieldType: ValueType? { .float }
  public var field: Field { .number(Double(self)) }

  public init?(field: Field) {
    if case .integer(let integer) = field, Float(exactly: integer) == nil { return nil }
    guard let number = Double(field: field), Float(number).isFinite == number.isFinite else { return nil }
    self = Float(number)
  }
}

extension Bool: FieldConvertible {
  public static var fieldType: ValueType? { .bool }
  public var field: Field { .bool(self) }

  public init?(field: Field) {
    guard case .bool(let flag) = field else { return nil }
    self = flag
  }
}

extension String: FieldConvertible {
  public static var fieldType: ValueType? { .string }
  public var field: Field { .text(self) }

  public init?(field: Field) {
    switch field {
    case .text(let text): self = text
    case .bytes(let bytes): self.init(validating: bytes, as: UTF8.self)
    default: return nil
    }
  }
}

extension Swift.Duration: FieldConvertible {
  public static var fieldType: ValueType? { .duration }
  public var field: Field { .duration(self) }

  public init?(field: Field) {
    guard case .duration(let duration) = field else { return nil }
    self = duration
  }
}

extension Timestamp: FieldConvertible {
  public static var fieldType: ValueType? { nil }
  public var field: Field { .timestamp(self) }

  public init?(field: Field) {
    guard case .timestamp(let time) = field else { return nil }
    self.init(time.count, time.unit)
  }
}

extension TimeOfDay: FieldConvertible {
  public static var fieldType: ValueType? { nil }
  public var field: Field { .timeOfDay(self) }

  public init?(field: Field) {
    guard case .timeOfDay(let time) = field else { return nil }
    self = time
  }
}

extension FixedDecimal: FieldConvertible {
  public static var fieldType: ValueType? { .decimal128 }
  public var field: Field { .decimal(self) }

  public init?(field: Field) {
    switch field {
    case .decimal(let number): self = number
    case .integer(let integer): self.init(unscaled: Int128(integer), scale: 0)
    default: return nil
    }
  }
}

extension Field: FieldConvertible {
  public static var fieldType: ValueType? { nil }
  public var field: Field { self }
  public init?(field: Field) { self = field }
}

extension Optional: Bindable, FieldConvertible where Wrapped: FieldConvertible {
  public static var fieldType: ValueType? { Wrapped.fieldType }
  public var field: Field { get throws { try self?.field ?? .null } }

  public init?(field: Field) {
    if case .null = field {
      self = .none
    } else if let value = Wrapped(field: field) {
      self = .some(value)
    } else {
      return nil
    }
  }
}

extension Array: Bindable, FieldConvertible where Element: FieldConvertible {
  public static var fieldType: ValueType? { Element.self == UInt8.self ? .blob : Element.fieldType }

  public var field: Field {
    get throws {
      if Element.self == UInt8.self, let bytes = self as? [UInt8] { return .bytes(bytes) }
      return .list(try map { try $0.field })
    }
  }

  public init?(field: Field) {
    switch field {
    case .list(let fields):
      // The empty string is null.
      self = fields.compactMap { Element(field: $0) ?? ($0 == .null ? Element(field: .text("")) : nil) }
      guard count == fields.count else { return nil }
    case .bytes(let bytes):
      guard Element.self == UInt8.self, let elements = bytes as? [Element] else { return nil }
      self = elements
    case .text(let text): self.init(field: .bytes(ForeignBytes.bytes(of: text)))
    default: return nil
    }
  }
}
