import WeirHost
import WeirRuntime
import WeirTables

/// The types of columns that TDengine's clients know. The raw values are those of its binary blocks.
package enum RestType: UInt8, CaseIterable, Sendable {
  case bool = 1
  case tinyint, smallint, int, bigint, float, double, varchar, timestamp, nchar
  case tinyintUnsigned, smallintUnsigned, intUnsigned, bigintUnsigned, json, varbinary, decimal, blob
  case geometry = 20
  case decimal64

  private static let names = [
    "BOOL", "TINYINT", "SMALLINT", "INT", "BIGINT", "FLOAT", "DOUBLE", "VARCHAR", "TIMESTAMP", "NCHAR",
    "TINYINT UNSIGNED", "SMALLINT UNSIGNED", "INT UNSIGNED", "BIGINT UNSIGNED", "JSON", "VARBINARY", "DECIMAL",
    "BLOB", "MEDIUMBLOB", "GEOMETRY", "DECIMAL64",
  ]

  package var name: String { Self.names[Int(rawValue) - 1] }

  package init?(named name: String) {
    guard let index = Self.names.firstIndex(of: name) else { return nil }
    self.init(rawValue: UInt8(index + 1))
  }

  /// The bytes of a value; nil for strings.
  var width: Int? {
    switch self {
    case .bool, .tinyint, .tinyintUnsigned: 1
    case .smallint, .smallintUnsigned: 2
    case .int, .intUnsigned, .float: 4
    case .bigint, .bigintUnsigned, .double, .timestamp, .decimal64: 8
    case .decimal: 16
    case .varchar, .nchar, .json, .varbinary, .blob, .geometry: nil
    }
  }

  /// Whether the type holds a LONG that is not null.
  fileprivate func holds(_ number: Int64) -> Bool {
    switch self {
    case .tinyint: Int8(exactly: number) != nil
    case .smallint: Int16(exactly: number) != nil
    case .int: Int32(exactly: number) != nil
    case .tinyintUnsigned: UInt8(exactly: number) != nil
    case .smallintUnsigned: UInt16(exactly: number) != nil
    case .intUnsigned: UInt32(exactly: number) != nil
    case .bigintUnsigned: number >= 0
    default: true
    }
  }

  var isDecimal: Bool { self == .decimal || self == .decimal64 }
  var isBinary: Bool { self == .varbinary || self == .blob || self == .geometry }
}

/// A column of an answer to a client of TDengine.
package struct RestColumn: Sendable {
  package var name: String
  package private(set) var type: RestType
  /// The name in JSON. It differs from that of `type` for decimals.
  private(set) var typeName: String
  package private(set) var length: Int
  /// LONG for integers, truth values and timestamps; FLOAT; DOUBLE; else strings, also for decimals and
  /// for a BIGINT UNSIGNED with values beyond LONG. Binary strings are hex digits.
  private(set) var values: Vector
  private(set) var ticksPerSecond: Int64 = 1000
  /// The precision and scale of a decimal; 0 for other types.
  private(set) var digits = (precision: 0, scale: 0)

  private init(_ name: String, _ type: RestType, _ values: Vector, length: Int? = nil) {
    (self.name, self.type, typeName, self.values) = (name, type, type.name, values)
    let strings = values as? StringVector
    let longest = { (0..<values.count).reduce(0) { max($0, strings?.bytes(at: $1).count ?? 0) } }
    self.length = type.width ?? length ?? longest() / (type.isBinary ? 2 : 1)
  }

  /// A column of timestamps.
  /// - Parameter instants: ticks since 1970 UTC.
  package init(_ name: String, instants: Vector, ticksPerSecond: Int64) throws {
    self.init(name, .timestamp, try instants.longs())
    self.ticksPerSecond = ticksPerSecond
  }

  /// A column of the script language.
  /// - Parameter zone: the zone whose wall clock its dates and times show.
  package init(_ name: String, _ values: Vector, zone: TimeZone) throws {
    switch values.rowType {
    case .bool: self.init(name, .bool, try values.longs())
    case .char: self.init(name, .tinyint, try values.longs())
    case .short: self.init(name, .smallint, try values.longs())
    case .int: self.init(name, .int, try values.longs())
    case .long: self.init(name, .bigint, try values.longs())
    case .float: self.init(name, .float, values)
    case .double: self.init(name, .double, values)
    case .string, .symbol: self.init(name, .varchar, try values.cast(to: .string))
    case .blob:
      self.init(name, .varbinary, try Self.texts(values) { Self.hex(ForeignBytes.bytes(of: values.text(at: $0))) })
    case let type where type.hasDate:
      let isFine = type == .nanotimestamp
      let instants = try ZoneConversion.convert(try values.cast(to: isFine ? type : .timestamp), from: zone, to: .utc)
      try self.init(name, instants: instants, ticksPerSecond: isFine ? 1_000_000_000 : 1000)
    case .any: self.init(name, .varchar, try Self.texts(values) { try Self.printed(values.cell(at: $0)) })
    case let type:
      let widths: [ElementType: Int] = [.uuid: 36, .ipAddress: 39, .int128: 32, .duration: 18]
      let length = widths[type] ?? (type.isTemporal ? 18 : nil)
      self.init(name, .varchar, try Self.texts(values) { values.cell(at: $0).text }, length: length)
      let digits = type == .decimal32 ? 9 : type == .decimal64 ? 18 : 38
      if type.isDecimal { declareDecimal(precision: digits, scale: values.scale) }
    }
  }

  private mutating func declareDecimal(precision: Int, scale: Int) {
    type = precision > 18 ? .decimal : .decimal64
    typeName = "DECIMAL(\(precision),\(scale))"
    length = type.width ?? 0
    digits = (precision, scale)
  }

  /// Gives the column the type that its time-series table or query declares, unless a computed value is beyond it.
  /// - Parameter length: nil to keep the length of the longest value.
  package mutating func declare(_ declared: String, length: Int?) throws {
    if type.isDecimal {
      let numbers = declared.split { !$0.isNumber }.compactMap { Int($0) }
      if numbers.count == 2 { declareDecimal(precision: numbers[0], scale: numbers[1]) }
      if declared == RestType.bigintUnsigned.name, allValues({ UInt64(values.text(at: $0)) != nil }) {
        self = RestColumn(name, .bigintUnsigned, values)
      }
      return
    }
    guard let known = RestType(named: declared), (known.width == nil) == (type.width == nil),
      [.float, .double].contains(known) ? known == type : ![.float, .double, .timestamp].contains(type),
      known == type || values.storage != .int64 || allValues({ known.holds(values.pointer(Int64.self)[$0]) })
    else { return }
    guard known.isBinary else {
      (type, typeName, self.length) = (known, known.name, known.width ?? length ?? self.length)
      return
    }
    // A table has such values as `\x` and hex digits.
    let digits = try Self.texts(values) { [values] row in
      let text = values.text(at: row)
      return text.hasPrefix("\\x") ? text.dropFirst(2).lowercased() : Self.hex(Array(text.utf8))
    }
    self = RestColumn(name, known, digits, length: length)
  }

  /// Whether a condition holds for all rows that are not null.
  private func allValues(_ holds: (_ row: Int) -> Bool) -> Bool {
    (0..<values.count).allSatisfy { holds($0) || values.isNull(at: $0) }
  }

  package mutating func replaceNullsWithEmptyStrings() throws {
    guard let old = values as? StringVector else { return }
    let new = try StringVector(count: 0)
    for row in 0..<old.count {
      if old.bytes(at: row).isEmpty { try new.appendEmptyText() } else { try new.appendBytes(old.bytes(at: row)) }
    }
    values = new
  }

  /// The printed form of a value.
  package static func printed(_ value: borrowing Cell) throws -> String {
    if value.isScalar, value.function == nil, value.heapKind != .resource { return value.text }
    return try ConsoleDisplay.text(value)
  }

  private static func texts(_ values: Vector, _ text: (Int) throws -> String) throws -> Vector {
    let result = try StringVector(count: 0)
    for row in 0..<values.count {
      if values.isNull(at: row) {
        try result.appendText("")
      } else if case let text = try text(row), !text.isEmpty {
        try result.appendText(text)
      } else {
        try result.appendEmptyText()
      }
    }
    return result
  }

  private static func hex(_ bytes: [UInt8]) -> String {
    let digits = Array("0123456789abcdef".utf8)
    return String(decoding: bytes.flatMap { [digits[Int($0 >> 4)], digits[Int($0 & 15)]] }, as: UTF8.self)
  }

  /// Calls `body` with a string as valid UTF-8: other bytes become U+FFFD.
  func withText<Value>(at row: Int, _ body: (TextBytes) throws -> Value) rethrows -> Value {
    let bytes = unsafeDowncast(values, to: StringVector.self).bytes(at: row)
    if bytes.allSatisfy({ $0 < 0x80 }) { return try body(bytes) }
    var repaired = ForeignBytes.withBytes(of: bytes) { String(decoding: $0, as: UTF8.self) }
    return try repaired.withUTF8(body)
  }
}

/// The outcome of a statement.
package enum RestResult: Sendable {
  case rows([RestColumn])
  /// The number of rows that a statement without a result set has inserted or deleted.
  case update(Int)
}

/// An error with one of TDengine's codes.
package struct RestFailure: Error {
  package let code: Int
  package let message: String

  package static let (syntax, other) = (0x2600, 0xFFFF)
  package static let noPrivilege = 0x2644
  package static let authentication = RestFailure(code: 0x0357, "Authentication failure")
  package static let noCredentials = RestFailure(code: 0x1105, "no auth info input")

  package init(code: Int = RestFailure.other, _ message: String) {
    self.code = code
    self.message = String(decoding: message.utf8.map { $0 == 10 || $0 == 13 ? 32 : $0 }, as: UTF8.self)
  }
}
