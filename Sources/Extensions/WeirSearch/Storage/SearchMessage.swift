import WeirLog
import WeirTables

/// One change of a document, with values that point into a buffer of the caller. One object serves many messages.
///
/// In a log a message is: the command, the number of fields, and for each field its name and its text, each after its
/// length. Numbers are LEB128. The names let a table with another schema replay a topic.
final class SearchMessage {
  enum Command: UInt8 {
    case add = 1
    case update
    case delete
  }

  let schema: SearchSchema
  var command = Command.add
  /// The text of each column; nil when it is not given.
  let values: UnsafeMutableBufferPointer<TextBytes?>
  /// Whether `decode` has ever met a field that the schema lacks.
  private(set) var hasSkippedField = false
  /// The column that the next field probably names.
  private var expectedColumn = 0
  /// Holds the digits that `key` gives.
  private let digits = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: NumberText.integerBytesMax)

  init(_ schema: SearchSchema) {
    self.schema = schema
    values = .allocate(capacity: schema.columns.count)
    values.initialize(repeating: nil)
  }

  deinit {
    values.deallocate()
    digits.deallocate()
  }

  func reset() { values.update(repeating: nil) }

  /// - Returns: false when no column has this name.
  @discardableResult
  func set(_ name: TextBytes, to value: TextBytes) -> Bool {
    var column = expectedColumn
    for _ in values.indices {
      if column == values.count { column = 0 }
      if schema.fieldNames[column].count == name.count, name.has(schema.fieldNames[column], at: 0) {
        // An empty field of a number is one that is not given.
        values[column] = value.isEmpty && schema.columns[column].valueType.isNumber ? nil : value
        expectedColumn = column + 1
        return true
      }
      column += 1
    }
    return false
  }

  /// The text of the key, an integer in its shortest form; nil without a valid key. It lasts until the next call.
  func key() -> TextBytes? {
    let type = schema.columns[schema.keyColumn].type
    guard let text = values[schema.keyColumn], type.isInteger else { return values[schema.keyColumn] }
    return type.bits(of: text).map { TextBytes(rebasing: digits[..<NumberText.write($0, to: digits)]) }
  }

  /// The reason why the table cannot take this message; nil when it can.
  func fault() -> String? {
    guard values[schema.keyColumn] != nil else { return "the key \(schema.key.name.cited) is missing" }
    for column in values.indices where command != .delete || column == schema.keyColumn {
      guard let text = values[column], let fault = schema.columns[column].fault(in: text) else { continue }
      return "column \(schema.columns[column].name.cited): \(fault)"
    }
    for index in schema.vectorIndexes where command != .delete {
      let column = values[index.column] == nil ? schema.columns[index.column].original ?? index.column : index.column
      guard let text = values[column], !text.isEmpty, !index.parse(text, into: nil) else { continue }
      return "column \(schema.columns[column].name.cited): \(index.refusal(of: text))"
    }
    return nil
  }

  // MARK: Encoding

  func encode(into bytes: inout [UInt8]) {
    func add(_ number: Int) {
      var rest = UInt(number)
      while rest >= 0x80 {
        bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
        rest >>= 7
      }
      bytes.append(UInt8(rest))
    }
    bytes.append(command.rawValue)
    add(values.count { $0 != nil })
    for column in values.indices {
      guard let text = values[column] else { continue }
      add(schema.fieldNames[column].count)
      bytes.append(contentsOf: schema.fieldNames[column])
      add(text.count)
      bytes.append(contentsOf: text)
    }
  }

  /// Reads the message at `offset`, and moves the offset to its end.
  /// - Throws: for bytes that `encode` has not written.
  func decode(_ bytes: TextBytes, at offset: inout Int) throws {
    func number() throws -> Int {
      var (value, shift) = (0, 0)
      while offset < bytes.count, shift < 35 {
        offset += 1
        value |= Int(bytes[offset - 1] & 0x7F) << shift
        if bytes[offset - 1] < 0x80 { return value }
        shift += 7
      }
      throw SearchFailure("a message is cut short")
    }
    func text() throws -> TextBytes {
      let length = try number()
      guard length <= bytes.count - offset else { throw SearchFailure("a message is cut short") }
      offset += length
      return bytes.part(offset - length, offset)
    }
    reset()
    guard let found = Command(rawValue: UInt8(clamping: try number())) else {
      throw SearchFailure("a message has a command that only a newer Weir knows")
    }
    command = found
    for _ in 0..<(try number()) where !set(try text(), to: try text()) { hasSkippedField = true }
  }
}

extension SearchColumn {
  /// The reason why a text is no value of this column; nil when it is one.
  func fault(in text: TextBytes) -> String? {
    guard type.isNumber else { return nil }
    var wrong = isList || type.bits(of: text) != nil ? nil : text
    if isList { text.forEachListValue(separator: separator) { if type.bits(of: $0) == nil { wrong = $0 } } }
    return wrong.map { type.refusal(of: String(decoding: $0, as: UTF8.self)) }
  }
}

/// Messages, sorted into the partitions of a topic and packed into records of its logs.
///
/// A record is the number of its messages in four bytes, and then the messages.
struct SearchBatch {
  private(set) var records: [[[UInt8]]]
  private(set) var count = 0
  /// The messages in the last record of each partition.
  private var lastCounts: [UInt32]

  static let headerBytes = 4
  /// A shard is locked while it takes a record, so a record is short.
  static let recordBytes = 256 << 10

  init(partitions: Int) {
    records = Array(repeating: [], count: partitions)
    lastCounts = Array(repeating: 0, count: partitions)
  }

  /// A batch that another process has made.
  init(records: [[[UInt8]]], count: Int) {
    self.init(partitions: records.count)
    (self.records, self.count) = (records, count)
  }

  /// - Precondition: the message has no fault.
  mutating func add(_ message: SearchMessage) {
    let partition = message.key().map { SearchSharding.shard(of: $0, among: records.count) } ?? 0
    if records[partition].last?.count ?? .max >= Self.recordBytes {
      records[partition].append(Array(repeating: 0, count: Self.headerBytes))
      lastCounts[partition] = 0
    }
    let (last, total) = (records[partition].count - 1, lastCounts[partition] + 1)
    message.encode(into: &records[partition][last])
    records[partition][last].withUnsafeMutableBytes { $0.storeBytes(of: total.littleEndian, as: UInt32.self) }
    lastCounts[partition] = total
    count += 1
  }

  static func messageCount(of record: UnsafeRawBufferPointer, at place: FilePlace) throws -> Int {
    var decoder = ByteDecoder(record, at: place)
    return Int(try decoder.number(UInt32.self))
  }
}
