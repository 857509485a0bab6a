import WeirAnalytics
import WeirTables

/// A message of Tablestore's protocol, whose fields are looked up by number. It borrows the body that contains it.
///
///     try TablestoreMessage.reading(body) { request in try request.requiredText(1) }
struct TablestoreMessage {
  /// The whole body. The slices in `fields` have its indices.
  private let body: TextBytes
  private var fields: [ProtobufReader.Field] = []

  /// No valid message comes near this number. It bounds the memory that a body of tiny fields takes.
  private static let fieldsMax = 20_000

  static var malformed: TablestoreError { .invalid("Parse PBMessage from RawString failed.") }

  static func reading<Value>(_ bytes: [UInt8], _ use: (TablestoreMessage) throws -> Value) throws -> Value {
    try bytes.withUnsafeBufferPointer { try use(try TablestoreMessage(bytes[...], in: $0)) }
  }

  private init(_ bytes: ArraySlice<UInt8>, in body: TextBytes) throws {
    self.body = body
    var fields: [ProtobufReader.Field] = []
    fields.reserveCapacity(min(4, bytes.count / 2))
    do {
      try ProtobufReader.forEachField(in: bytes) { field in
        guard fields.count < Self.fieldsMax else { throw Self.malformed }
        fields.append(field)
      }
    } catch { throw Self.malformed }
    self.fields = fields
  }

  /// The index of the last occurrence of a field, which is the one that counts unless the field is repeated.
  private func index(of number: Int) -> Int? { fields.lastIndex { $0.number == number } }

  private func all(_ number: Int) -> [ProtobufReader.Field] { fields.filter { $0.number == number } }

  private func required<Value>(_ value: Value?) throws -> Value {
    guard let value else { throw Self.malformed }
    return value
  }

  func has(_ number: Int) -> Bool { index(of: number) != nil }
  func integer(_ number: Int) -> Int64? { index(of: number).map { Int64(bitPattern: fields[$0].bits) } }
  func flag(_ number: Int) -> Bool? { integer(number).map { $0 != 0 } }
  func text(_ number: Int) -> String? { index(of: number).map { fields[$0].text } }

  func bytes(_ number: Int) -> TextBytes? {
    index(of: number).map { TextBytes(rebasing: body[fields[$0].bytes.indices]) }
  }

  func message(_ number: Int) throws -> TablestoreMessage? {
    try index(of: number).map { try TablestoreMessage(fields[$0].bytes, in: body) }
  }

  func requiredInteger(_ number: Int) throws -> Int64 { try required(integer(number)) }
  func requiredText(_ number: Int) throws -> String { try required(text(number)) }
  func requiredBytes(_ number: Int) throws -> TextBytes { try required(bytes(number)) }
  func requiredMessage(_ number: Int) throws -> TablestoreMessage { try required(try message(number)) }

  func repeatedBytes(_ number: Int) -> [TextBytes] { all(number).map { TextBytes(rebasing: body[$0.bytes.indices]) } }

  func repeatedMessages(_ number: Int) throws -> [TablestoreMessage] {
    try all(number).map { try TablestoreMessage($0.bytes, in: body) }
  }
}

extension ProtobufWriter {
  mutating func add(_ number: UInt8, text: String) { add(number, bytes: Array(text.utf8)) }
  mutating func add(_ number: UInt8, flag: Bool) { add(number, integer: flag ? 1 : 0) }

  /// Adds a `ConsumedCapacity` or a `ReservedThroughput`.
  mutating func add(_ number: UInt8, readUnits: Int64, writeUnits: Int64 = 0) {
    add(number) { $0.addCapacityUnit(read: readUnits, write: writeUnits) }
  }

  mutating func addCapacityUnit(read: Int64, write: Int64) {
    add(1) { units in
      units.add(1, integer: read)
      units.add(2, integer: write)
    }
  }
}
