import WeirHost
import WeirTables

/// One `putRow`, `updateRow` or `deleteRow` in the log: time, kind, key values, and the changes of cells.
///
/// It borrows its bytes.
struct WriteRecord {
  enum Kind: UInt8 { case put = 1, update, delete }

  /// Microseconds since 1970 UTC. Times ascend strictly within a partition, so a time identifies its record.
  let time: Int64
  let kind: Kind
  /// The key values, followed by `CellChange`s.
  let fields: FieldReader

  init(_ bytes: UnsafeRawBufferPointer) throws {
    var reader = FieldReader(bytes)
    time = try reader.integer()
    guard let kind = Kind(rawValue: try reader.byte()) else { throw FieldReader.malformed }
    (self.kind, fields) = (kind, reader)
  }
}

/// The change of one column in a write.
struct CellChange {
  enum Operation: UInt8 { case update = 1, deleteOne, deleteAll }

  let operation: Operation
  let name: TextBytes
  /// Milliseconds since 1970 UTC; 0 for `deleteAll`.
  let version: Int64
  /// Null for a deletion.
  let value: ColumnValue

  init(_ reader: inout FieldReader) throws {
    guard let operation = Operation(rawValue: try reader.byte()) else { throw FieldReader.malformed }
    self.operation = operation
    name = try reader.run()
    version = operation == .deleteAll ? 0 : try reader.integer()
    value = operation == .update ? try reader.value() : .null
  }
}

/// Encodes a `WriteRecord`. The partition sets the time when it appends the record.
struct WriteBuilder {
  let kind: WriteRecord.Kind
  var bytes: [UInt8] = []
  /// The clock's time, in microseconds since 1970 UTC.
  var now: Int64

  /// The most bytes of one write.
  static let bytesMax = 64 << 20

  init(_ kind: WriteRecord.Kind, _ clock: any Clock) { self.init(kind, now: clock.wallMicroseconds()) }

  init(_ kind: WriteRecord.Kind, now: Int64, capacity: Int = 128) {
    self.kind = kind
    self.now = now
    bytes.reserveCapacity(capacity)
    bytes.add(integer: 0)
    bytes.append(kind.rawValue)
  }

  /// - Parameters:
  ///   - value: null deletes.
  ///   - version: nil for the time of the write, or for all versions in a deletion.
  /// - Precondition: all key values were added.
  mutating func addCell(_ name: TextBytes, _ value: ColumnValue, version: Int64? = nil) {
    let operation: CellChange.Operation = !value.isNull ? .update : version == nil ? .deleteAll : .deleteOne
    bytes.append(operation.rawValue)
    bytes.add(run: name)
    if operation != .deleteAll { bytes.add(integer: version ?? now.flooredDivision(by: 1000)) }
    if operation == .update { bytes.add(value) }
  }
}

extension Clock {
  func wallMicroseconds() -> Int64 { wallNanoseconds().flooredDivision(by: 1000) }

  /// Converts a local time to UTC; both are milliseconds since 1970.
  package func utcMilliseconds(ofLocal local: Int64) -> Int64 {
    let seconds = local.flooredDivision(by: 1000)
    return local.clampedSum((localZone.utcSeconds(ofLocal: seconds) - seconds) * 1000)
  }
}
