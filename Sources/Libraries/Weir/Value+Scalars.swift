import WeirTables

// Scalars: what they hold, and new ones.
extension Value {
  /// Whether this is a null scalar, of any type.
  public var isNull: Bool {
    let cell = cell
    return cell.isScalar && cell.isNull
  }

  /// The integer of a number, BOOL or temporal scalar (in the unit of its type: days, milliseconds, ...); nil for null,
  /// for numbers out of range, and for other values.
  public var integer: Int64? { number(of: { try $0.asInt64() }) { $0 == .min } }

  /// The number of a numeric scalar; nil for null and for other values, such as a DATE.
  public var number: Double? {
    cell.elementType.isTemporal ? nil : number(of: { try $0.asDouble() }) { $0.isNull }
  }

  /// The truth value of a BOOL or number: whether it is not 0. Nil for null and for other values.
  public var bool: Bool? { number.map { $0 != 0 } }

  /// The string of a STRING, SYMBOL or BLOB scalar, empty for null; nil for other values. For a text of any value use
  /// `description`.
  public var text: String? { cell.stringValue }

  private func number<Number>(of read: (borrowing Cell) throws -> Number, isNull: (Number) -> Bool) -> Number? {
    let cell = cell
    guard cell.isScalar, !cell.isNull,
      cell.elementType.isNumeric || cell.elementType.isTemporal || cell.elementType.isDecimal
    else { return nil }
    // What cannot be read is out of the range of the type that was asked for: nil, as documented.
    guard let number = try? read(cell), !isNull(number) else { return nil }
    return number
  }

  /// A scalar of a type that integers make, such as INT, DATE or TIMESTAMP; nil gives the null of any type.
  ///
  /// ```swift
  /// let day = try Value(19_723, type: "DATE")  // 2024.01.01
  /// let noPrice = try Value(nil, type: "DOUBLE")
  /// ```
  /// - Parameter integer: in the unit of the type: days, milliseconds, ...
  /// - Throws: `WeirError` of kind `type` for a type that integers do not make, `range` for a number out of its range.
  public init(_ integer: Int?, type name: String) throws {
    let cell = try WeirError.catching { () -> Cell in
      guard let type = ElementType(named: name), type.storage != .any else {
        throw KernelError.type("there is no scalar of a type `\(name)`")
      }
      guard let integer else { return Cell.null(type) }
      guard [.logical, .integral, .temporal].contains(type.category) else {
        throw KernelError.type("an integer does not make a \(type.name)")
      }
      guard PointKey.range(of: type.storage).contains(Int64(integer)) else {
        throw KernelError.range("\(integer) is out of the range of \(type.name)")
      }
      return Cell.integer(Int64(integer), type)
    }
    self.init(cell)
  }

  /// A LONG. A session refuses `Int.min`, which would be null.
  public init(_ integer: Int) {
    self.init(Cell.long(integer))
    hasNullInteger = integer == .min
  }
  /// A DOUBLE; null for NaN.
  public init(_ number: Double) { self.init(number.isNaN ? Cell.null(.double) : Cell.double(number)) }
  /// A BOOL.
  public init(_ flag: Bool) { self.init(Cell.bool(flag)) }
  /// A STRING.
  public init(_ text: String) { self.init(Cell.string(text)) }
}
