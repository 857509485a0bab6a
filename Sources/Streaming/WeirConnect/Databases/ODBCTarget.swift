import WeirAnalytics
import WeirHost
import WeirTables

/// A column that `odbc::append` fills. Its type decides how values are sent, and which of them the database changes.
struct ODBCTarget {
  enum Kind {
    case integer, decimal, float, double, date, time, timestamp, text, binary, other
    /// SQLite's integers and decimals, which keep any LONG and any DOUBLE.
    case anyNumber
  }

  let column: ForeignColumn
  /// Whether it is PostgreSQL's `boolean` or `bit`, which reads a character such as 'Y' or '1'.
  let takesLetters: Bool
  private let kind: Kind
  /// The decimal places of a number or of a second; nil for no limit.
  private let places: Int?
  private let size: Int
  /// Whether the database pads values to `size`, or removes trailing spaces.
  private let isPadded: Bool
  private let product: ForeignDialect

  /// - Parameter declared: the type in the database's catalog, where the driver's description is ambiguous.
  init(_ column: ForeignColumn, _ description: ODBCResult.Description, declared: String?, _ product: ForeignDialect) {
    self.column = column
    self.product = product
    takesLetters = product == .postgresql && description.code == -7
    size = description.size
    isPadded = product == .mysql && [1, -8, -2].contains(description.code)
    let name: String = (declared ?? description.typeName).lowercased()
    if product == .sqlite {
      let words: [(String, Kind)] = [
        ("int", .anyNumber), ("char", .text), ("clob", .text), ("text", .text), ("blob", .binary), ("real", .double),
        ("floa", .double), ("doub", .double), ("num", .anyNumber), ("dec", .anyNumber), ("bool", .anyNumber),
        ("bit", .anyNumber),
      ]
      kind = words.first { name.contains($0.0) }?.1 ?? .other
      places = nil
      return
    }
    kind =
      switch description.code {
      case -7, -6, -5, 4, 5: .integer
      case -2 where name == "bit": .integer
      case 2, 3: .decimal
      case 6 where name == "money": .decimal
      case 7: .float
      case 6, 8: .double
      case 9, 91: .date
      case 10, 92: .time
      case 11, 93: .timestamp
      case -4, -3, -2: .binary
      case 1, 12, -1, -8, -9, -10: .text
      default: .other
      }
    let given: Int? = Int(name.drop { $0 != "," }.dropFirst().prefix(while: \.isNumber))
    let isFree: Bool = kind == .float || kind == .double || kind == .decimal && declared == "numeric"
    places = isFree ? given : name == "money" ? 2 : kind == .integer ? 0 : description.digits
  }

  /// Whether the driver describes several types alike.
  static func isAmbiguous(_ description: ODBCResult.Description, _ product: ForeignDialect) -> Bool {
    switch product {
    case .postgresql:
      description.code == 6 && description.size == 10 || description.code == 2 && description.digits == 6
    case .mysql: (6...8).contains(description.code)
    // The driver also describes generated columns, which `insert` leaves out.
    case .sqlite: true
    default: false
    }
  }

  var isNumeric: Bool { !takesLetters && [.integer, .decimal, .float, .double, .anyNumber].contains(kind) }

  /// Whether Weir knows how the database converts values.
  private var isKnown: Bool { [.postgresql, .mysql, .sqlite].contains(product) }

  /// The form in which values of a type are sent.
  func form(of type: ElementType) -> ODBCLibrary.CType {
    switch type {
    case .bool, .short, .int, .long: .long
    case .char where isNumeric: .long
    // The drivers would write 0.1 with 17 digits, or round to 15. Other databases may read a string by their locale.
    case .float, .double: isKnown && (kind == .decimal || kind == .text && product != .mysql) ? .text : .double
    case .blob: .binary
    case .string, .symbol, .char: kind == .binary ? .binary : .text
    default: .text
    }
  }

  /// The shortest text of a FLOAT or DOUBLE. Only SQLite writes a whole number with a fraction.
  func text(of number: Double, _ type: ElementType) -> String {
    let text: String = type == .float ? "\(Float(number))" : "\(number)"
    return product != .sqlite && text.hasSuffix(".0") ? String(text.dropLast(2)) : text
  }

  /// Refuses the values that the database would change without an error.
  func refuseChanges(in values: Vector) throws {
    guard isKnown, let keeps = test(for: values) else { return }
    var changed: ForeignDecoder.Rows = ForeignDecoder.Rows()
    for row in 0..<values.count where !values.isNull(at: row) {
      try Interruption.check(atRow: row)
      if !keeps(row) { changed.add(row) }
    }
    guard changed.count > 0 else { return }
    let example: String = text(of: values, at: changed.first)
    try Loss(
      .changedValue, count: changed.count, target: "the database's column `\(column.name)`",
      example: values.type.isLiteral ? Loss.quoted(example) : example,
      hint: "the database rounds or cuts such values; choose another type there, or convert them first"
    ).refuse()
  }

  private func text(of values: Vector, at row: Int) -> String {
    if values.type == .char { return String(values.cell(at: row).rawInteger) }
    return values.type.isFloating ? text(of: values.cell(at: row).rawDouble, values.type) : values.text(at: row)
  }

  /// A test of whether the column keeps the value of a row; nil if it keeps or refuses all.
  private func test(for values: Vector) -> ((Int) -> Bool)? {
    let type: ElementType = values.type
    switch kind {
    case .integer, .decimal, .float, .double, .anyNumber:
      guard !type.isTemporal else { return { _ in false } }
      let rounds: Bool =
        type.isFloating
        ? kind == .float && type == .double : kind == .float || kind == .double && type != .int && type != .short
      let cuts: Bool = (places != nil || kind == .anyNumber && !type.isFloating) && type.category != .integral
      guard rounds || cuts, type != .bool, type != .char else { return nil }
      return { row in
        let text: String = text(of: values, at: row)
        guard let digits = SignificantDigits(text.utf8), let nearest = Double(text) else { return true }
        guard digits.places <= places ?? .max else { return false }
        guard rounds || kind == .anyNumber && Int64(text) == nil else { return true }
        // MySQL's driver returns the exact value of a `float`, so 2.6 comes back as 2.5999999046325684.
        if kind == .float, product == .mysql { return digits.isKept(by: Double(Float(nearest))) }
        return digits.isKept(by: nearest, asFloat: kind == .float)
      }
    case .date, .time, .timestamp:
      let unit: Int64 =
        kind == .date ? 86_400_000_000_000 : (min(places ?? 9, 9)..<9).reduce(1) { unit, _ in unit * 10 }
      if type.isLiteral {
        return {
          Array(values.text(at: $0).utf8).withUnsafeBufferPointer {
            TemporalParser.parse($0, as: .nanotime, zone: .utc) ?? 0
          }
            % unit == 0
        }
      }
      guard type.isTemporal else { return nil }
      guard type.hasDate == (kind != .time) else { return { _ in false } }
      // `lost-time` reports the digits that no column of the database keeps.
      guard unit > type.nanosecondsPerUnit, kind == .date || places != product.fractionDigits else { return nil }
      return { values.cell(at: $0).rawInteger % (unit / type.nanosecondsPerUnit) == 0 }
    case .text, .binary, .other:
      if type.isFloating, product == .mysql, kind == .text { return { text(of: values, at: $0).utf8.count <= size } }
      guard type.isLiteral || type == .char, kind != .binary || isPadded else { return nil }
      return { row in
        let text: String = values.text(at: row)
        if kind == .binary { return ForeignBytes.bytes(of: text).count >= size }
        if type == .char, values.cell(at: row).rawInteger == 0 { return false }
        // PostgreSQL's driver ends a string at a zero byte.
        guard product != .postgresql || type == .blob || !text.utf8.contains(0) else { return false }
        return text.utf8.last != 0x20 || product == .sqlite || !isPadded && text.unicodeScalars.count <= size
      }
    }
  }
}
