import WeirHost
import WeirLog
import WeirSyntax
import WeirTables

/// An entry of the journal.
enum JournalRecord {
  /// A part of the image: see `SiteImage`.
  case image([UInt8], FilePlace)
  case imageEnd
  /// Effects that take place together, and their time in nanoseconds since 1970.
  case effects([SeriesEffect], now: Int64)
  /// Format 2: a statement that is run again.
  case statement(JournalStatement)
  /// Format 2: streams handed on and wrote what they owed.
  case settled(now: Int64, reads: Bool)

  /// `rows` is a short form of effects that are all inserts.
  enum Kind: UInt8 { case image = 1, imageEnd, statement, rows, settled, effects }

  /// - Precondition: it is no record that only format 2 has, and no part of an image.
  func encoded() -> [UInt8] {
    var encoder = ByteEncoder()
    switch self {
    case .imageEnd: encoder.add(Kind.imageEnd.rawValue)
    case .effects(let effects, let now):
      encoder.add(Kind.effects.rawValue)
      encoder.add(now)
      encoder.add(effects)
    case .image, .statement, .settled: preconditionFailure("such a record is only read")
    }
    return encoder.bytes
  }

  /// - Throws: `.io` for bytes that are no record.
  init(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) throws {
    var decoder = ByteDecoder(bytes, at: place)
    switch Kind(rawValue: try decoder.number()) {
    case .image:
      let start = decoder.next
      self = .image(Array(try decoder.rest()), start)
    case .imageEnd: self = .imageEnd
    case .statement: self = .statement(try JournalStatement(&decoder))
    case .rows:
      let now = try decoder.number(Int64.self)
      let count = try decoder.number(UInt32.self)
      self = .effects(try (0..<count).map { _ in .insert(try JournalRows(&decoder)) }, now: now)
    case .effects:
      let now = try decoder.number(Int64.self)
      self = .effects(try decoder.states(), now: now)
    case .settled: self = .settled(now: try decoder.number(), reads: try decoder.number(UInt8.self) == 1)
    case nil: throw place.damaged("there is no such record")
    }
    guard decoder.isAtEnd else { throw decoder.next.damaged("something stands behind a record") }
  }
}

/// The text of a statement, and everything it depends on beside the databases.
struct JournalStatement {
  var text: String
  /// Nanoseconds since 1970.
  var now: Int64
  /// The name of the session's time zone.
  var zone: String
  /// The database in use; empty for none.
  var database: String
  /// The variables of the script that it names: vectors of one element.
  var variables: [(name: String, value: Vector)]
  /// The format whose syntax and meaning the text has. Format 4 has those of format 3.
  var rules: UInt8 = 2

  static let currentRules = LegacyRules.currentFormat

  func encode(into encoder: inout ByteEncoder) {
    encoder.add(now)
    for word in [text, zone, database] { encoder.add(word) }
    encoder.add(UInt32(variables.count))
    for (name, value) in variables {
      encoder.add(name)
      encoder.add(StoredType(of: value))
      encoder.add(elements: value)
    }
  }

  init(
    text: String, now: Int64, zone: String, database: String, variables: [(name: String, value: Vector)], rules: UInt8
  ) {
    (self.text, self.now, self.zone, self.database, self.variables) = (text, now, zone, database, variables)
    self.rules = rules
  }

  init(_ decoder: inout ByteDecoder) throws {
    now = try decoder.number()
    (text, zone, database) = (try decoder.text(), try decoder.text(), try decoder.text())
    let count = try decoder.number(UInt32.self)
    variables = []
    for _ in 0..<count {
      let name = try decoder.text()
      variables.append((name, try decoder.elements(try decoder.storedType(), count: 1)))
    }
  }
}

/// The form of format 3, with the version of the rules.
extension JournalStatement: SavedState {
  func save(_ encoder: inout ByteEncoder) {
    encode(into: &encoder)
    encoder.add(rules)
  }

  init(saved decoder: inout ByteDecoder) throws {
    try self.init(&decoder)
    rules = try decoder.number()
  }
}

/// Rows for a normal table, or for children of a super table, as `InsertPart` has them.
struct JournalRows {
  let path: SeriesPath
  let newChildren: [InsertPart.NewChild]
  let tables: [Int32]
  let rows: NewRows

  init(_ part: InsertPart) {
    switch part.target {
    case .table(let table): path = SeriesPath(table)
    case .family(let family): path = SeriesPath(family)
    }
    (newChildren, tables, rows) = (part.newChildren, part.tables, part.rows)
  }

  init(_ path: SeriesPath, _ rows: NewRows, tables: [Int32]) {
    (self.path, newChildren, self.tables, self.rows) = (path, [], tables, rows)
  }

  func encode(into encoder: inout ByteEncoder) {
    // A buffer that grew with each column would copy the earlier ones.
    let expected: Int = rows.count * (rows.columns.count - rows.omitted.count + 1) * MemoryLayout<Word>.size
    if expected > encoder.bytes.count { encoder.reserveCapacity(encoder.bytes.count + expected) }
    encoder.add(path.database)
    encoder.add(path.name)
    encoder.add(UInt32(newChildren.count))
    for child in newChildren { child.save(&encoder) }
    encoder.add(UInt32(tables.count))
    tables.withUnsafeBytes { encoder.add($0) }
    encoder.add(UInt32(rows.count))
    encoder.add(UInt32(rows.columns.count))
    for (index, column) in rows.columns.enumerated() {
      encoder.add(UInt8(rows.omitted.contains(index) ? 0 : 1))
      encoder.add(StoredType(of: column))
      if !rows.omitted.contains(index) { encoder.add(elements: column) }
    }
  }

  init(_ decoder: inout ByteDecoder) throws {
    path = SeriesPath(try decoder.text(), try decoder.text())
    newChildren = try (0..<decoder.number(UInt32.self)).map { _ in try InsertPart.NewChild(saved: &decoder) }
    let tableCount = Int(try decoder.number(UInt32.self))
    let ordinals = try decoder.run(tableCount * 4)
    tables = (0..<tableCount).map { ordinals.loadUnaligned(fromByteOffset: $0 * 4, as: Int32.self) }
    let count = Int(try decoder.number(UInt32.self))
    var rows = NewRows(columns: [])
    for index in 0..<Int(try decoder.number(UInt32.self)) {
      let isGiven = try decoder.number(UInt8.self) == 1
      let type = try decoder.storedType()
      rows.columns.append(try isGiven ? decoder.elements(type, count: count) : type.nulls(count: count))
      if !isGiven { rows.omitted.insert(index) }
    }
    self.rows = rows
  }
}

// MARK: Values

extension ByteEncoder {
  mutating func add(_ value: Scalar) {
    switch value {
    case .null: add(UInt8(0))
    case .integer(let number):
      add(UInt8(1))
      add(number)
    case .real(let number):
      add(UInt8(2))
      add(number.bitPattern)
    case .text(let text):
      add(UInt8(3))
      add(text)
    case .decimal(let number):
      add(UInt8(4))
      add(UInt8(number.scale))
      add(Int64(truncatingIfNeeded: number.units >> 64))
      add(UInt64(truncatingIfNeeded: number.units))
    }
  }

  mutating func add(_ type: StoredType) {
    add(type.element.rawValue)
    if type.element.isDecimal { add(UInt8(type.scale)) }
  }

  /// The elements of a stored column: their memory, or for texts the length and the bytes of each.
  mutating func add(elements column: Vector) {
    guard let texts = column as? StringVector else {
      return add(UnsafeRawBufferPointer(start: column.raw, count: column.count * column.storage.width))
    }
    for row in 0..<texts.count {
      let bytes = texts.bytes(at: row)
      add(texts.isNull(at: row) ? UInt32.max : UInt32(bytes.count))
      add(UnsafeRawBufferPointer(bytes))
    }
  }
}

extension ByteDecoder {
  mutating func scalar() throws -> Scalar {
    let place = next
    switch try number(UInt8.self) {
    case 0: return .null
    case 1: return .integer(try number())
    case 2: return .real(Double(bitPattern: try number()))
    case 3: return .text(try text())
    case 4:
      let scale = Int(try number(UInt8.self))
      let (high, low) = (Int128(try number(Int64.self)), Int128(try number(UInt64.self)))
      return .decimal(DecimalValue(units: high << 64 | low, scale: scale))
    default: throw place.damaged("there is no such value")
    }
  }

  mutating func storedType() throws -> StoredType {
    let place = next
    guard let type = ElementType(rawValue: try number()) else { throw place.damaged("there is no such type") }
    return StoredType(type, scale: type.isDecimal ? Int(try number(UInt8.self)) : 0)
  }

  mutating func elements(_ type: StoredType, count: Int) throws -> Vector {
    guard type.element.storage == .string else {
      let bytes = try run(count * type.element.storage.width)
      let column = try FixedVector(type.element, count: count, scale: type.scale)
      if let start = bytes.baseAddress { column.raw.copyMemory(from: start, byteCount: bytes.count) }
      return column
    }
    let texts = try StringVector(type.element, count: 0)
    try texts.reserve(count)
    for _ in 0..<count {
      let length = try number(UInt32.self)
      if length == .max {
        try texts.appendText("")
      } else if length == 0 {
        try texts.appendEmptyText()
      } else {
        try texts.appendBytes(run(Int(length)).assumingMemoryBound(to: UInt8.self))
      }
    }
    return texts
  }
}
