import WeirSyntax
import WeirTables

/// The type of a column or of an expression, as `describe` names it.
package struct DataType: Sendable, Hashable {
  package enum Kind: Sendable, Hashable {
    case timestamp, bool, float, double, varchar, nchar, json, varbinary, geometry
    /// The digits before and behind the point are the length of the type.
    case decimal(scale: Int)
    case integer(bytes: Int, isSigned: Bool)
    /// A type that only the script language has, such as MONTH or UUID. No table has such a column.
    case session(ElementType)
  }

  package var kind: Kind
  /// Only a computed value of a client's query has one. It does not count when types are compared.
  var reply: ReplyType?
  /// Letters that a text may have, bytes, or digits of a decimal; 0 for every other type.
  package var length = 0

  init(_ kind: Kind, length: Int = 0) {
    self.kind = kind
    self.length = length
  }

  package static func == (left: DataType, right: DataType) -> Bool {
    left.kind == right.kind && left.length == right.length
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(kind)
    hasher.combine(length)
  }

  package static let timestamp = DataType(.timestamp)
  package static let bool = DataType(.bool)
  static let int = DataType(.integer(bytes: 4, isSigned: true))
  package static let bigint = DataType(.integer(bytes: 8, isSigned: true))
  static let bigintUnsigned = DataType(.integer(bytes: 8, isSigned: false))
  static let groupNumber = bigintUnsigned
  package static let double = DataType(.double)
  /// A text of any length, as functions give it.
  package static let text = DataType(.varchar, length: lengthMax)

  /// Letters of the longest text.
  package static let lengthMax = 65_517

  /// How values of the type are computed with.
  package var form: ValueForm {
    switch kind {
    case .timestamp: .time
    case .bool: .boolean
    case .integer(let bytes, let isSigned): bytes == 8 && !isSigned ? .unsigned : .integer
    case .float, .double: .real
    case .decimal(let scale): .decimal(scale: scale)
    case .varchar, .nchar, .json, .varbinary, .geometry: .text
    case .session(let element): element.isTemporal ? .integer : .text
    }
  }

  var isDecimal: Bool { if case .decimal = kind { true } else { false } }

  var isPlainText: Bool { kind == .varchar || kind == .nchar }

  package var isNumeric: Bool { form.isInteger || form == .boolean || form.isFractional }
}

/// How the values of an expression lie in a vector: LONG for all but reals, decimals, texts and BIGINT UNSIGNED. Times
/// count ticks of the database.
package enum ValueForm: Sendable, Hashable {
  case boolean, integer, time, real, text
  /// DECIMAL128 with as many digits behind the point.
  case decimal(scale: Int)
  /// BIGINT UNSIGNED, as DECIMAL128 without a fraction: its values and null need more than 64 bits.
  case unsigned

  /// The form of a computed column that is the second column of a key.
  init(ofKey column: Vector) {
    self = column.storage == .string ? .text : column.storage == .wide ? .unsigned : .integer
  }

  var stored: StoredType {
    switch self {
    case .boolean, .integer, .time: StoredType(.long)
    case .real: StoredType(.double)
    case .text: StoredType(.string)
    case .decimal(let scale): StoredType(.decimal128, scale: scale)
    case .unsigned: StoredType(.decimal128)
    }
  }

  var isDecimal: Bool { if case .decimal = self { true } else { false } }
  var isFractional: Bool { self == .real || isDecimal }
  package var isInteger: Bool { self == .integer || self == .unsigned }
  /// Whether the values lie in a vector of DECIMAL128.
  var isWide: Bool { self == .unsigned || isDecimal }
}

extension DataType {
  /// - Throws: `.type` when there is no such type.
  package init(_ name: TypeName) throws {
    let words = name.words.map { $0.uppercased() }
    let isSigned = words.count < 2 || words[1] != "UNSIGNED"
    guard words.count == 1 || (words.count == 2 && !isSigned), !name.isArray else { throw DataType.unknown(name) }
    switch words[0] {
    case "TIMESTAMP": kind = .timestamp
    case "BOOL", "BOOLEAN": kind = .bool
    case "TINYINT": kind = .integer(bytes: 1, isSigned: isSigned)
    case "SMALLINT": kind = .integer(bytes: 2, isSigned: isSigned)
    case "INT", "INTEGER": kind = .integer(bytes: 4, isSigned: isSigned)
    case "BIGINT": kind = .integer(bytes: 8, isSigned: isSigned)
    case "FLOAT": kind = .float
    case "DOUBLE": kind = .double
    case "BINARY", "VARCHAR": kind = .varchar
    case "NCHAR": kind = .nchar
    case "JSON": kind = .json
    case "VARBINARY", "BLOB": kind = .varbinary
    case "GEOMETRY": kind = .geometry
    case "DECIMAL", "NUMERIC": (kind, length) = try DataType.decimal(name.parameters)
    default: throw DataType.unknown(name)
    }
    if case .integer = kind {} else if !isSigned { throw DataType.unknown(name) }
    guard form == .text, kind != .json else { return }
    guard let written = name.parameters.first else {
      length = DataType.lengthMax
      return
    }
    guard let length = Int(written), length >= 1, length <= DataType.lengthMax else {
      throw KernelError(.range, "the length of a string type must be from 1 to \(DataType.lengthMax), not \(written)", rule: .typeLength)
    }
    self.length = length
  }

  /// `decimal(10, 2)` has 10 digits, 2 of them behind the point.
  private static func decimal(_ parameters: [String]) throws -> (Kind, length: Int) {
    let numbers = parameters.compactMap { Int($0) }
    let (digits, scale) = (numbers.first ?? 18, numbers.count > 1 ? numbers[1] : 0)
    guard numbers.count == parameters.count, numbers.count < 3, (1...38).contains(digits), (0...digits).contains(scale)
    else { throw KernelError.range("a DECIMAL needs a precision from 1 to 38, and a scale that does not exceed it") }
    return (.decimal(scale: scale), digits)
  }

  /// - Parameter declaration: as `declaration` gives it.
  init(declaration: String) throws {
    let parts = declaration.split { "(,)".contains($0) }.map(String.init)
    let words = (parts.first ?? "").split(separator: " ").map(String.init)
    try self.init(TypeName(words: words, parameters: Array(parts.dropFirst()), span: .none))
  }

  private static func unknown(_ name: TypeName) -> KernelError {
    KernelError(
      .type, "there is no type `\(name.words.joined(separator: " "))` in a time-series database", rule: .typeName)
      .hinting("the usual types are timestamp, bool, int, bigint, float, double, varchar(n) and nchar(n)")
  }

  /// As `describe` shows it, without the length.
  var name: String {
    switch kind {
    case .timestamp: "TIMESTAMP"
    case .bool: "BOOL"
    case .float: "FLOAT"
    case .double: "DOUBLE"
    case .varchar: "VARCHAR"
    case .nchar: "NCHAR"
    case .json: "JSON"
    case .varbinary: "VARBINARY"
    case .geometry: "GEOMETRY"
    case .decimal(let scale): "DECIMAL(\(length),\(scale))"
    case .integer(let bytes, let isSigned):
      ([1: "TINYINT", 2: "SMALLINT", 4: "INT"][bytes] ?? "BIGINT") + (isSigned ? "" : " UNSIGNED")
    case .session(let element): element.name
    }
  }

  /// Bytes of a value; for a text the letters that it may have.
  var size: Int {
    switch kind {
    case .timestamp, .double: 8
    case .bool: 1
    case .float: 4
    case .integer(let bytes, _): bytes
    case .varchar, .nchar, .varbinary, .geometry: length
    case .decimal: length > 18 ? 16 : 8
    case .json: 4095
    case .session: 16
    }
  }

  /// As a statement declares it.
  var declaration: String { form == .text && kind != .json ? "\(name)(\(length))" : name }

  /// The column that holds such values. Unsigned integers take the next wider type; see also `Vector.packed`.
  func storage(_ precision: TimePrecision) -> StoredType {
    switch kind {
    case .timestamp: StoredType(precision.storage)
    case .bool: StoredType(.bool)
    case .float: StoredType(.float)
    case .double: StoredType(.double)
    case .decimal(let scale): StoredType(length > 18 ? .decimal128 : .decimal64, scale: scale)
    case .varchar, .nchar, .json, .varbinary, .geometry: StoredType(.string)
    case .session(let element): StoredType(element)
    case .integer(let bytes, let isSigned):
      switch isSigned ? bytes : bytes * 2 {
      case 1: StoredType(.char)
      case 2: StoredType(.short)
      case 4: StoredType(.int)
      default: StoredType(.long)
      }
    }
  }

  /// A value with as many digits as a column of the type keeps.
  func stored(_ value: Scalar) -> Scalar {
    guard kind == .float, case .real(let number) = value else { return value }
    return .real(Double(Float(number)))
  }
}

extension DataType {
  /// Whether the type was declared as BLOB, which is VARBINARY of the greatest length.
  var isBlob: Bool { kind == .varbinary && length == Self.lengthMax }

  /// The number by which TDengine's clients know the type.
  var clientCode: Int {
    switch kind {
    case .bool: 1
    case .integer(let bytes, let isSigned): (isSigned ? 2 : 11) + bytes.trailingZeroBitCount
    case .float: 6
    case .double: 7
    case .varchar, .session: 8
    case .timestamp: 9
    case .nchar: 10
    case .json: 15
    case .varbinary: isBlob ? 18 : 16
    case .geometry: 20
    case .decimal: length > 18 ? 17 : 21
    }
  }
}
