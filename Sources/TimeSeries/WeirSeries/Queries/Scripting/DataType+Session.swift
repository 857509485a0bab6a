import WeirTables

// Values that come from the script language, and go there.
extension DataType {
  /// The type of a column of the script language.
  /// - Returns: nil for what a query cannot compute with, such as lists.
  init?(_ element: ElementType, scale: Int, _ precision: TimePrecision) {
    switch element {
    case precision.storage: self = .timestamp
    case .bool: self = .bool
    case .char: self.init(.integer(bytes: 1, isSigned: true))
    case .short: self.init(.integer(bytes: 2, isSigned: true))
    case .int: self = .int
    case .long: self = .bigint
    case .float: self.init(.float)
    case .double: self = .double
    case .string, .symbol: self = .text
    case .decimal32, .decimal64: self.init(.decimal(scale: scale), length: 18)
    case .decimal128: self.init(.decimal(scale: scale), length: DecimalValue.digitsMax)
    case .uuid, .ipAddress, .int128, .blob: self.init(.session(element))
    default:
      guard element.isTemporal else { return nil }
      self.init(.session(element))
    }
  }

  /// A BLOB of the script language. Its bytes are never read as hexadecimal digits.
  static let bytes = DataType(.session(.blob))

  /// Whether it is a type of strings that tables have.
  var isStoredText: Bool { form == .text && sessionElement == nil }

  /// The type of the script language; nil for one that tables have, too.
  var sessionElement: ElementType? { if case .session(let element) = kind { element } else { nil } }

  /// Whether the values are moments: a timestamp, or one of the coarser types of the script language.
  var hasDate: Bool { form == .time || sessionElement?.hasDate == true }

  /// Whether the values are moments as the clocks of the session show them, where a timestamp counts in UTC.
  var isLocalTime: Bool { sessionElement?.hasDate == true }
}

extension SeriesClock {
  /// Computed values as the session has them: times as the clocks of its zone show them.
  func shown(_ values: Vector, _ type: DataType) throws -> Vector {
    try type.form == .time ? shown(values) : SeriesColumn(name: "", type: type).stored(values, precision)
  }

  /// The `ExactForm` of computed values; nil where `shown` loses nothing. That of BIGINT UNSIGNED keeps the type.
  func exactForm(_ values: Vector, _ type: DataType) throws -> Vector? {
    if type.form == .time { return try precision.stored(values) }
    if type.form == .unsigned { return values }
    guard try values.nullKey() != nil, let strings = values as? StringVector else { return nil }
    let isEmpty = (0..<strings.count).map { strings.bytes(at: $0).isEmpty && !strings.isNull(at: $0) }
    return try FixedVector(words: isEmpty.map { $0 ? 1 : 0 }).cast(to: .bool)
  }

  /// A column of the session in the form in which values are computed with.
  func received(_ values: Vector, _ type: DataType) throws -> Vector {
    if type.form == .time {
      CutTimes.ofTask.value?.note(values, cutTo: precision)
      return try ticks(ofShown: values)
    }
    let plain = type.form == .text && values.type != .string ? try values.cast(to: .string) : values
    return try SeriesColumn(name: "", type: type).values(of: plain, precision)
  }
}

extension VectorExpression {
  /// The same values in a type that columns of tables have.
  func storable(_ clock: SeriesClock) -> VectorExpression {
    guard type.sessionElement != nil else { return plain }
    return converted(to: type.hasDate ? .timestamp : .text, clock)
  }

  /// Values of a type that only the script language has, as moments or texts; nil where the plain conversion will do.
  func convertedFromSession(to type: DataType, _ clock: SeriesClock) -> VectorExpression? {
    guard let element = self.type.sessionElement, type.sessionElement != element else { return nil }
    if element == .blob, type.kind == .varbinary {
      return .scalars([self], type) { values in
        values[0].letters.map { Scalar.text(BinaryText.text(of: ForeignBytes.bytes(of: $0))) } ?? .null
      }
    }
    let own = self.type
    let convert: (Vector) throws -> Vector
    switch type.form {
    case .time where element.hasDate: convert = { try clock.received(clock.shown($0, own), type) }
    case .text where element.isTemporal: convert = { try clock.shown($0, own).cast(to: .string) }
    default: return nil
    }
    return CutTimes.watching(VectorExpression(type, isConstant: isConstant) { try convert(try values($0)) })
  }
}
