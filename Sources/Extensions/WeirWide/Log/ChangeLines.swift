import WeirHost
import WeirTables

/// The values of one exported line, valid during the call that receives them.
typealias ChangeLine = UnsafeBufferPointer<ColumnValue>

/// Turns records into lines. It reuses one buffer, so a line costs no allocation.
final class ChangeLines {
  let names: [String]
  private(set) var types: [ElementType]
  private let keyCount: Int
  /// In row mode, the name of each exported column and its index in the key; else nil.
  private let rowColumns: [(name: [UInt8], key: Int?)]?
  private let hasSequence: Bool
  private let line: UnsafeMutableBufferPointer<ColumnValue>
  private let key: UnsafeMutableBufferPointer<ColumnValue>
  private let sequence: UnsafeMutableBufferPointer<UInt8>

  /// Epoch, time, row number, partition, and the number of the line in its record.
  private static let sequenceTemplate = "0000000000_00000000000000000000_0000000000_shard_00000000:0000000000"
  private static var epochDigits: Range<Int> { 0..<10 }
  private static var timeDigits: Range<Int> { 11..<31 }
  private static var rowDigits: Range<Int> { 32..<42 }
  private static var shardDigits: Range<Int> { 49..<57 }
  /// A longer name of a shard is cut.
  private static let shardBytesMax = 255
  /// The end of the partition's name in `sequence`.
  private var shardEnd = shardDigits.upperBound
  private var lineDigits: Range<Int> { shardEnd + 1..<shardEnd + 11 }

  /// - Parameter rowColumns: the columns of row mode, which gives one line for each write; nil for one for each cell.
  init(_ schema: WideSchema, hasSequence: Bool, rowColumns: [String]? = nil) {
    (keyCount, self.hasSequence) = (schema.keyTypes.count, hasSequence)
    let columns = rowColumns?.map { (name: ForeignBytes.bytes(of: $0), key: schema.keyNames.firstIndex(of: $0)) }
    self.rowColumns = columns
    let valueTypes = columns?.map { $0.key.map { schema.keyTypes[$0] } ?? .any } ?? schema.columnTypes + [.string]
    types = valueTypes + (hasSequence ? [.string] : [])
    names = ColumnNames.unique((rowColumns ?? schema.columnNames + ["opType"]) + (hasSequence ? ["sequenceInfo"] : []))
    (line, key) = (.allocate(capacity: types.count), .allocate(capacity: keyCount))
    line.initialize(repeating: .null)
    key.initialize(repeating: .null)
    sequence = .allocate(capacity: Self.sequenceTemplate.utf8.count + Self.shardBytesMax)
    _ = sequence.initialize(from: Self.sequenceTemplate.utf8)
  }

  deinit {
    line.deallocate()
    key.deallocate()
    sequence.deallocate()
  }

  /// Declares that a transformer makes a string of a value.
  func noteText(at column: Int) { types[column] = .string }

  /// Sets the `sequenceInfo` of the next record, which comes from an endpoint.
  func label(_ place: StreamSequence, shard: String) {
    guard hasSequence else { return }
    write(Int64(place.epoch), to: Self.epochDigits)
    write(Int64(place.rowIndex), to: Self.rowDigits)
    shardEnd = sequence[(Self.rowDigits.upperBound + 1)...].initialize(
      fromContentsOf: shard.utf8.prefix(Self.shardBytesMax))
    sequence[shardEnd] = UInt8(ascii: ":")
  }

  /// Calls `emit` with each line of a record.
  /// - Parameter shard: the index of the record's partition, from 0; nil after `label`.
  func lines(of record: WriteRecord, shard: Int?, _ emit: (ChangeLine) throws -> Void) throws {
    var fields = record.fields
    for index in 0..<keyCount { key[index] = try fields.value() }
    if hasSequence {
      write(record.time, to: Self.timeDigits)
      if let shard { write(Int64(shard + 1), to: Self.shardDigits) }
      let end = rowColumns == nil ? lineDigits.upperBound : shardEnd
      line[line.count - 1] = .text(TextBytes(rebasing: sequence[..<end]))
    }
    guard let rowColumns else { return try cellLines(record.kind, &fields, emit) }
    guard record.kind != .delete else { return }
    for index in rowColumns.indices { line[index] = rowColumns[index].key.map { key[$0] } ?? .null }
    while !fields.isAtEnd {
      let change = try CellChange(&fields)
      guard change.operation == .update else { continue }
      for index in rowColumns.indices where rowColumns[index].name.count == change.name.count {
        if rowColumns[index].name.elementsEqual(change.name) { line[index] = change.value }
      }
    }
    if line[..<rowColumns.count].contains(where: { !$0.isNull }) { try emit(ChangeLine(line)) }
  }

  private func cellLines(
    _ kind: WriteRecord.Kind, _ fields: inout FieldReader, _ emit: (ChangeLine) throws -> Void
  ) throws {
    for index in 0..<keyCount { line[index] = key[index] }
    var number: Int64 = 0
    func send(_ name: ColumnValue, _ version: ColumnValue, _ value: ColumnValue, _ operation: StaticString) throws {
      line[keyCount] = name
      line[keyCount + 1] = version
      line[keyCount + 2] = value
      line[keyCount + 3] = ColumnValue(operation)
      if hasSequence { write(number, to: lineDigits) }
      number += 1
      try emit(ChangeLine(line))
    }
    if kind != .update { try send(.null, .null, .null, "DR") }
    while !fields.isAtEnd {
      let change = try CellChange(&fields)
      switch change.operation {
      case .update: try send(.text(change.name), .integer(change.version), change.value, "U")
      case .deleteOne: try send(.text(change.name), .integer(change.version), .null, "DO")
      case .deleteAll: try send(.text(change.name), .null, .null, "DA")
      }
    }
  }

  private func write(_ number: Int64, to digits: Range<Int>) {
    var rest = number.magnitude
    for index in digits.reversed() {
      sequence[index] = UInt8(ascii: "0") + UInt8(rest % 10)
      rest /= 10
    }
  }
}

/// Collects lines as the columns of a table.
struct LineColumns {
  private let names: [String]
  let columns: [Vector]

  init(_ lines: ChangeLines) throws { (names, columns) = (lines.names, try lines.types.map { try Vector.empty($0) }) }

  func add(_ line: ChangeLine) throws { for (value, column) in zip(line, columns) { try value.append(to: column) } }

  func snapshot() throws -> TableSnapshot { try TableSnapshot(names: names, columns: columns) }
}
