import WeirTables

/// PlainBuffer, Tablestore's encoding of rows: a header, then tagged cells. Each cell and each row ends with a CRC-8.
private enum PlainBuffer {
  enum Tag: UInt8 {
    case key = 1, attributes, cell, name, value, operation, version, deletion, rowChecksum, cellChecksum
    case extras, sequence, epoch, time, rowIndex
  }

  enum ValueType: UInt8 { case integer, double, bool, text, binary = 7 }

  static let header: [UInt8] = [0x75, 0, 0, 0]

  /// The remainders of all bytes for the polynomial x^8 + x^2 + x + 1.
  private static let remainders: [UInt8] = (0...255).map { (byte: UInt8) in
    (0..<8).reduce(byte) { (sum: UInt8, _: Int) in sum < 0x80 ? sum << 1 : (sum << 1) ^ 7 }
  }

  static func checksum(_ sum: UInt8, _ byte: UInt8) -> UInt8 { remainders[Int(sum ^ byte)] }

  static func checksum(_ start: UInt8, _ bytes: TextBytes) -> UInt8 {
    remainders.withUnsafeBufferPointer { table in bytes.reduce(start) { table[Int($0 ^ $1)] } }
  }

  /// - Parameter value: the encoded value, with its type.
  static func checksum(of cell: PlainCell, value: TextBytes) -> UInt8 {
    var sum = checksum(checksum(0, cell.name), value)
    if let version = cell.version {
      sum = withUnsafeBytes(of: version.littleEndian) { checksum(sum, $0.assumingMemoryBound(to: UInt8.self)) }
    }
    return cell.operation.map { checksum(sum, $0.rawValue) } ?? sum
  }
}

/// A cell of a key, a row or a change. It borrows its bytes.
struct PlainCell {
  enum Operation: UInt8 { case deleteAll = 1, deleteOne = 3, increment }
  /// Stands in a key instead of a value.
  enum Placeholder: UInt8 { case minimum = 9, maximum, autoIncrement }

  var name = TextBytes(start: nil, count: 0)
  var value = ColumnValue.null
  var version: Int64?
  var operation: Operation?
  var placeholder: Placeholder?

  var shownName: String { String(decoding: name.prefix(255), as: UTF8.self) }

  /// The size by which Tablestore counts limits and capacity units.
  var size: Int { name.count + value.size }
}

/// The place of a record in its shard. Records sort by all three fields.
struct StreamSequence: Comparable {
  var epoch: Int32 = 0
  /// Microseconds since 1970 UTC.
  var time: Int64
  var rowIndex: Int32 = 0

  static func < (left: Self, right: Self) -> Bool {
    (left.epoch, left.time, left.rowIndex) < (right.epoch, right.time, right.rowIndex)
  }
}

/// One decoded row. It borrows its bytes.
struct PlainRow {
  private(set) var key: [PlainCell] = []
  private(set) var cells: [PlainCell] = []
  private(set) var isDeletion = false
  /// Only the records of a stream have it.
  private(set) var sequence: StreamSequence?
  private var reader: FieldReader
  private var checksum: UInt8 = 0

  /// - Throws: `TablestoreError` unless the bytes are exactly one row with correct checksums.
  init(_ bytes: TextBytes) throws {
    reader = FieldReader(bytes)
    do { try read() } catch  where !(error is TablestoreError) { throw Self.broken("a length is wrong") }
  }

  /// Decodes a value that stands alone, as in a filter.
  static func cell(withValue bytes: TextBytes) throws -> PlainCell {
    var cell = PlainCell()
    do { try readValue(bytes, into: &cell) } catch  where !(error is TablestoreError) {
      throw broken("a length is wrong")
    }
    return cell
  }

  private static func broken(_ reason: String) -> TablestoreError { .invalid("Cell data broken, \(reason).") }

  /// Passes a tag if it is next.
  private mutating func accept(_ tag: PlainBuffer.Tag) -> Bool {
    guard !reader.isAtEnd, reader.bytes[reader.offset] == tag.rawValue else { return false }
    reader.offset += 1
    return true
  }

  /// Passes a tag, and returns the bytes after it.
  private mutating func expect(_ tag: PlainBuffer.Tag, byteCount: Int) throws -> UnsafeRawBufferPointer {
    guard accept(tag) else { throw Self.broken("mismatch tag, expect(\(tag.rawValue))") }
    return UnsafeRawBufferPointer(try reader.take(byteCount))
  }

  private mutating func read() throws {
    guard try reader.take(4).elementsEqual(PlainBuffer.header) else { throw Self.broken("mismatch header") }
    if accept(.key) { key = try readCells(expected: 2) }
    if accept(.attributes) { cells = try readCells(expected: 8) }
    isDeletion = accept(.deletion)
    if accept(.extras) {
      _ = try reader.take(4)
      _ = try expect(.sequence, byteCount: 4)
      sequence = StreamSequence(
        epoch: Int32(littleEndian: try expect(.epoch, byteCount: 4).loadUnaligned(as: Int32.self)),
        time: Int64(littleEndian: try expect(.time, byteCount: 8).loadUnaligned(as: Int64.self)),
        rowIndex: Int32(littleEndian: try expect(.rowIndex, byteCount: 4).loadUnaligned(as: Int32.self)))
    }
    guard try expect(.rowChecksum, byteCount: 1)[0] == PlainBuffer.checksum(checksum, isDeletion ? 1 : 0) else {
      throw Self.broken("checksum is mismatch")
    }
    guard reader.isAtEnd else { throw Self.broken("there are bytes after the row") }
  }

  private mutating func readCells(expected: Int) throws -> [PlainCell] {
    var cells: [PlainCell] = []
    cells.reserveCapacity(expected)
    while accept(.cell) {
      guard accept(.name) else { throw Self.broken("attr has no name") }
      var cell = PlainCell(name: try reader.run())
      var value = TextBytes(start: nil, count: 0)
      if accept(.value) {
        value = try reader.run()
        try Self.readValue(value, into: &cell)
      }
      if accept(.operation) {
        cell.operation = PlainCell.Operation(rawValue: try reader.byte())
        guard cell.operation != nil else { throw Self.broken("the type of an operation is unknown") }
      }
      if accept(.version) { cell.version = try reader.integer() }
      let sum = PlainBuffer.checksum(of: cell, value: value)
      guard try expect(.cellChecksum, byteCount: 1)[0] == sum else { throw Self.broken("checksum is mismatch") }
      checksum = PlainBuffer.checksum(checksum, sum)
      cells.append(cell)
    }
    return cells
  }

  private static func readValue(_ bytes: TextBytes, into cell: inout PlainCell) throws {
    var reader = FieldReader(bytes)
    let type = try reader.byte()
    switch PlainBuffer.ValueType(rawValue: type) {
    case .integer: cell.value = .integer(try reader.integer())
    case .double: cell.value = .double(Double(bitPattern: UInt64(bitPattern: try reader.integer())))
    case .bool: cell.value = .bool(try reader.byte() != 0)
    case .text: cell.value = .text(try reader.run())
    case .binary: cell.value = .binary(try reader.run())
    case nil:
      cell.placeholder = PlainCell.Placeholder(rawValue: type)
      guard cell.placeholder != nil else { throw broken("the type of a value is unknown") }
    }
    guard reader.isAtEnd else { throw broken("has more data in cell, but they can't be parsed") }
  }
}

/// Encodes rows: for each, the cells of its key, its attributes, and `endRow`. Without rows there are no bytes.
struct PlainWriter {
  private(set) var bytes: [UInt8] = []
  /// The `size` of all cells.
  private(set) var size = 0
  private var checksum: UInt8 = 0
  /// The part of the row that is being written; nil between rows.
  private var part: PlainBuffer.Tag?

  private mutating func add(_ tag: PlainBuffer.Tag) { bytes.append(tag.rawValue) }

  private mutating func add(_ tag: PlainBuffer.Tag, _ number: Int32) {
    add(tag)
    withUnsafeBytes(of: number.littleEndian) { bytes += $0 }
  }

  private mutating func begin(_ next: PlainBuffer.Tag) {
    if bytes.isEmpty { bytes = PlainBuffer.header }
    if part == nil { add(.key) }
    if next != .key, part != next { add(next) }
    part = next
  }

  mutating func addKey(_ name: [UInt8], _ value: ColumnValue) {
    begin(.key)
    name.withUnsafeBufferPointer { encode(PlainCell(name: $0, value: value)) }
  }

  mutating func addAttribute(_ cell: PlainCell) {
    begin(.attributes)
    encode(cell)
  }

  private mutating func encode(_ cell: PlainCell) {
    add(.cell)
    add(.name)
    bytes.add(run: cell.name)
    var valueStart = bytes.count
    if let type = cell.value.plainType {
      add(.value, Int32(truncatingIfNeeded: cell.value.size + (type == .text || type == .binary ? 5 : 1)))
      valueStart = bytes.count
      // The values of a log differ only in their first byte.
      bytes.add(cell.value)
      bytes[valueStart] = type.rawValue
    }
    let sum = bytes[valueStart...].withUnsafeBufferPointer { PlainBuffer.checksum(of: cell, value: $0) }
    if let operation = cell.operation {
      add(.operation)
      bytes.append(operation.rawValue)
    }
    if let version = cell.version {
      add(.version)
      bytes.add(integer: version)
    }
    add(.cellChecksum)
    bytes.append(sum)
    checksum = PlainBuffer.checksum(checksum, sum)
    size += cell.size
  }

  mutating func endRow(isDeletion: Bool = false, sequence: StreamSequence? = nil) {
    if part == nil { begin(.key) }
    if isDeletion { add(.deletion) }
    if let sequence {
      // The numbers are the lengths of the bytes that follow.
      add(.extras, 24)
      add(.sequence, 19)
      add(.epoch, sequence.epoch)
      add(.time)
      bytes.add(integer: sequence.time)
      add(.rowIndex, sequence.rowIndex)
    }
    add(.rowChecksum)
    bytes.append(PlainBuffer.checksum(checksum, isDeletion ? 1 : 0))
    checksum = 0
    part = nil
  }
}

extension ColumnValue {
  /// The size by which Tablestore counts limits and capacity units.
  var size: Int {
    switch self {
    case .null: 0
    case .bool: 1
    case .integer, .double: 8
    case .text(let bytes), .binary(let bytes): bytes.count
    }
  }

  fileprivate var plainType: PlainBuffer.ValueType? {
    switch self {
    case .null: nil
    case .integer: .integer
    case .double: .double
    case .bool: .bool
    case .text: .text
    case .binary: .binary
    }
  }
}
