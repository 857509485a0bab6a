import WeirHost
import WeirTables

/// A column of a result of another database, and its conversion to a vector.
struct ForeignColumn: Sendable {
  /// The form in which the driver delivers the values.
  enum Layout {
    case text
    case binary
    /// An unsigned integer with its highest byte first.
    case bits
    /// One byte that stands for itself.
    case character
    case double
    /// ODBC's `SQL_TIMESTAMP_STRUCT`.
    case timestamp
  }

  var name: String
  /// The type that the database declares.
  let declared: ElementType
  private(set) var type: ElementType
  private(set) var scale: Int
  private(set) var layout: Layout
  /// Whether no type was requested, so that the column takes a wider one when a value needs it.
  private(set) var widens: Bool = true
  /// Whether the declared type is only a guess. The final type may then be any, and depends on all rows.
  var isGuess: Bool = false
  /// Whether the database has exact numbers, although the declared type is DOUBLE.
  var isExact: Bool = false
  /// Whether the database sends only six significant digits of a FLOAT, which may have up to nine.
  var hasSixDigits: Bool = false
  /// The zone of the values, if the database stores them as instants.
  var zone: ForeignZone?

  init(_ name: String, _ type: ElementType, scale: Int = 0, layout: Layout = .text) {
    self.name = name
    self.type = type
    self.scale = scale
    self.layout = layout
    declared = type
  }

  /// Asks for the type of a target table or of a schema.
  /// - Throws: `.value` when there is no such conversion.
  mutating func request(_ wanted: ElementType, scale: Int, isArray: Bool) throws {
    let isNumber: Bool = wanted.isNumeric || wanted.isDecimal || wanted == .bool
    let isRelated: Bool = declared.isTemporal ? wanted.isTimeOfDay || wanted.hasDate && declared.hasDate : isNumber
    guard !isArray, wanted.category != .other, wanted != .void, isRelated || wanted.isLiteral || declared.isLiteral
    else {
      throw KernelError(
        .value, "the \(declared.name) column `\(name)` cannot be read as \(wanted.name)\(isArray ? "[]" : "")",
        hint: "columns are matched by position; reorder or convert them in the query, or with `transform`")
    }
    switch layout {
    case .character where wanted.isLiteral, .double where wanted.isLiteral, .timestamp where wanted.isLiteral:
      layout = .text
    // SQLite may have a blob in any column, which its driver would give as X'…'.
    case .text where declared.isLiteral && isGuess && wanted == .blob: layout = .binary
    case .text where declared.isLiteral && wanted == .char: layout = .character
    default: break
    }
    type = wanted
    self.scale = scale
    widens = false
  }

  /// Converts a batch, and reports the values that it does not keep.
  func vector(of values: ForeignValues) throws -> Vector {
    var decoder: ForeignDecoder = ForeignDecoder(values: values, layout: layout)
    // On the way to an integer, 18 decimal places leave room for all digits of a LONG.
    var decoded: Vector = try decoder.vector(decodedType, scale: type.isDecimal ? scale : 18)
    while widens, decoder.lost.count > 0, let wider = decoder.type(widerThan: decoded.type, isGuess: isGuess) {
      decoded = try decoder.vector(wider, scale: 0)
    }
    var rounded: ForeignDecoder.Rows = ForeignDecoder.Rows()
    if decoded.type == .double, layout == .text, isExact || declared.isDecimal || declared.category == .integral {
      rounded = decoder.rounded(in: decoded)
      if widens, rounded.count > 0 { return try decoder.exactNumbers() }
    } else if type.isDecimal, decoded.type.isDecimal {
      rounded = try decoder.rounded(inDecimals: decoded)
    }
    let target: String = "the \((widens ? decoded.type : type).name) column `\(name)`"
    if decoder.lost.count > 0, declared.isLiteral {
      throw KernelError(
        .value, "the string \(decoder.example(decoder.lost.first)) does not fit \(target)",
        hint: "columns are matched by position; read this one as STRING")
    }
    let hint: String = "choose another type with `resultTable` or `schema`, or convert the column in the query"
    func loss(_ kind: Warning, _ rows: ForeignDecoder.Rows) -> Loss? {
      guard rows.count > 0 else { return nil }
      return Loss(kind, count: rows.count, target: target, example: decoder.example(rows.first), hint: hint)
    }
    try loss(.lostValue, decoder.lost)?.refuse()
    try loss(.lostValue, decoder.zeroDates)?.report()
    try loss(.lostTime, decoder.truncated)?.report()
    try loss(.lostFraction, rounded)?.report()
    // Symbols and floats are decoded as strings and doubles.
    guard decoded.type != type, decoded.type == decodedType else { return decoded }
    let result: Vector = try decoded.cast(to: type, scale: scale)
    var count: LossCount = LossCount(to: type, scale: scale, isCast: false)
    try count.add(decoded, result: result)
    for loss in count.losses(in: "column `\(name)`") { try loss.report() }
    return result
  }

  /// The type that the bytes are read as. The rules of `append!` lead from there to `type`.
  private var decodedType: ElementType {
    switch layout {
    case .bits: return .long
    case .character: return .char
    case .double: return .double
    case .timestamp: return type == .month ? .date : type
    case .text, .binary: break
    }
    if type == .symbol { return .string }
    if type == .float { return .double }
    guard type != declared, !declared.isLiteral, type.category == .integral || type == .bool else { return type }
    return declared.isFloating || declared.isDecimal ? .decimal128 : .long
  }
}
