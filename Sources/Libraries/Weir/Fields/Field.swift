import WeirTables

/// One element of a column, or one parameter, between its type in the language and its type in Swift.
///
/// ```swift
/// if case .integer(let count) = try session.evaluate("size(1 2 3)")?.decode(Field.self) { print(count) }
/// ```
public enum Field: Sendable, Hashable {
  case null
  case bool(Bool)
  /// CHAR, SHORT, INT or LONG.
  case integer(Int64)
  /// FLOAT or DOUBLE. NaN becomes null.
  case number(Double)
  /// STRING or SYMBOL, where the empty string is null; also UUID, IPADDR and the other types without a case.
  case text(String)
  /// BLOB.
  case bytes([UInt8])
  case timestamp(Timestamp)
  case timeOfDay(TimeOfDay)
  /// A DURATION of a fixed length. Months and trading days are `text`.
  case duration(Swift.Duration)
  case decimal(FixedDecimal)
  /// A vector, or a row of an array vector.
  case list([Field])
}

extension Field {
  /// Nil for a value that is neither a scalar nor a vector of them.
  init?(_ cell: borrowing Cell) {
    if let vector = cell.vector {
      guard (try? ValueWalk.check()) != nil else { return nil }
      let fields = (0..<vector.count).compactMap { Field(vector, at: $0) }
      guard fields.count == vector.count else { return nil }
      self = .list(fields)
      return
    }
    guard cell.isScalar else { return nil }
    let type = cell.elementType
    switch type.category {
    case .other: return nil
    case _ where cell.isNull: self = .null
    case .void: self = .null
    case .logical: self = .bool(cell.rawInteger != 0)
    case .integral: self = .integer(cell.rawInteger)
    case .floating: self = .number(cell.rawDouble)
    case .literal where type == .blob: self = .bytes(ForeignBytes.bytes(of: cell.text))
    case .literal, .wide: self = .text(cell.text)
    case .decimal:
      guard let number = FixedDecimal(unscaled: cell.unscaledDecimal, scale: cell.scale) else { return nil }
      self = .decimal(number)
    case .temporal:
      if let unit = Timestamp.Unit(type) {
        self = .timestamp(Timestamp(stored: cell.rawInteger, unit))
      } else {
        self = .timeOfDay(TimeOfDay(cell.rawInteger, TimeOfDay.Unit(type) ?? .nanosecond))
      }
    case .duration:
      if let duration = cell.durationValue, let unit = duration.unit.nanoseconds {
        self = .duration(.nanoseconds(unit) * Int(duration.count))
      } else {
        self = .text(cell.text)
      }
    }
  }

  /// The common types are read without a cell, which costs a call for a number and an object for a string.
  @inline(__always)
  init?(_ vector: Vector, at row: Int) {
    switch (vector.storage, vector.type) {
    case (.int8, .bool):
      let flag = vector.pointer(Int8.self)[row]
      self = flag.isNull ? .null : .bool(flag != 0)
    case (.int32, .int):
      let integer = vector.pointer(Int32.self)[row]
      self = integer.isNull ? .null : .integer(Int64(integer))
    case (.int64, .long):
      let integer = vector.pointer(Int64.self)[row]
      self = integer.isNull ? .null : .integer(integer)
    case (.double, .double):
      let number = vector.pointer(Double.self)[row]
      self = number.isNull ? .null : .number(number)
    case (.string, .string):
      let bytes = unsafeDowncast(vector, to: StringVector.self).bytes(at: row)
      // A time-series table tells the empty text from null.
      self = bytes.isEmpty && vector.isNull(at: row) ? .null : .text(String(decoding: bytes, as: UTF8.self))
    case (.symbol, _) where !vector.isNull(at: row):
      self = .text(unsafeDowncast(vector, to: SymbolVector.self).symbol(at: row))
    case (.array, _) where vector.isNull(at: row): self = .null
    default: self.init(vector.cell(at: row))
    }
  }

  /// The field for a Swift type without nil, where a null is also an empty string or list; nil for other nulls.
  init?(empty cell: borrowing Cell) {
    guard cell.stringValue == "" else {
      self.init(cell)
      return
    }
    self = .text("")
  }
}

extension FieldConvertible {
  /// An element of a vector; nil when this type cannot hold it.
  static func read(_ vector: Vector, at row: Int) -> Self? {
    guard let field = Field(vector, at: row) else { return nil }
    return Self(field: field) ?? Field(empty: vector.cell(at: row)).flatMap(Self.init(field:))
  }
}

extension Value {
  /// A scalar or a vector as a Swift value. Integers widen.
  ///
  /// ```swift
  /// let sizes = try session.evaluate("1 2 NULL")?.decode([Int?].self)
  /// ```
  /// - Throws: `WeirError` of kind `type` when the type cannot hold the value.
  public func decode<Result: FieldConvertible>(_ type: Result.Type) throws -> Result {
    if let result = try Field(result: self, wanted: Result.fieldType).flatMap(Result.init(field:)) { return result }
    let cell = inspected
    if let result = Field(cell).flatMap(Result.init(field:)) { return result }
    if let result = Field(empty: cell).flatMap(Result.init(field:)) { return result }
    let found = form == .scalar ? "the \(self.type) \(isNull ? "null" : description)" : "a \(form) of \(self.type)"
    throw WeirError(.type, "\(found) cannot be read as \(type)")
  }
}
