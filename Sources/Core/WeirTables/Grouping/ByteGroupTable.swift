import CKernels
import WeirHost

/// Groups by the bytes of the keys, a batch of rows at a time. Owns the memory of a `weir_span_table`.
final class ByteGroupTable: GroupTable {
  /// Thrown by `number` when the table has more than `groupsMax` groups.
  struct Overflow: Error {}

  private let keys: ByteKeys
  private let groupsMax: Int
  // Unchecked: a table is filled by one thread, and only read afterwards.
  private var table = weir_span_table()
  /// The slots, and after them room for half as many keys.
  private var memory: Buffer?
  private(set) var firstRows: [Int] = []
  /// The indices in a batch of the keys that were new.
  private let added = UnsafeMutablePointer<Int32>.allocate(capacity: ByteKeys.batchRows)

  init(_ keys: ByteKeys, groupsMax: Int = .max) {
    self.keys = keys
    self.groupsMax = groupsMax
  }

  deinit { added.deallocate() }

  func number(_ rows: Range<Int>, into ids: UnsafeMutablePointer<Int32>) throws {
    try keys.forEachBatch(rows) { batch, spans in
      try number(spans, batch.count, into: ids + batch.lowerBound) { batch.lowerBound &+ $0 }
      if table.groups > groupsMax { throw Overflow() }
    }
  }

  func adopt(_ other: ByteGroupTable) throws -> [Int32] {
    let rows = other.firstRows
    return try .build(rows.count) { numbers in
      guard let numbers = numbers.baseAddress else { return }
      try BufferPool.withScratch(weir_span.self, ByteKeys.batchRows) { spans in
        for start in stride(from: 0, to: rows.count, by: ByteKeys.batchRows) {
          try Interruption.check()
          let count = min(ByteKeys.batchRows, rows.count - start)
          keys.read(count, into: spans) { rows[start + $0] }
          try number(spans, count, into: numbers + start) { rows[start + $0] }
        }
      }
    }
  }

  /// Writes the group of each of `values`, or the number of groups for a value that is in none.
  func find(_ values: ByteKeys, into ids: UnsafeMutablePointer<Int32>, _ threads: any Threads) throws {
    guard table.groups > 0 else { return ids.update(repeating: 0, count: values.count) }
    try withExtendedLifetime(self) {
      try withUnsafePointer(to: table) { table in
        try values.forEachBatch(threads) { weir_find_spans(table, $1, $0.count, ids + $0.lowerBound) }
      }
    }
  }

  @inline(__always)
  private func number(
    _ spans: UnsafePointer<weir_span>, _ count: Int, into ids: UnsafeMutablePointer<Int32>, row: (Int) -> Int
  ) throws {
    if (table.groups + count) * 2 > 1 << Int(table.bits) { try grow(toHold: table.groups + count) }
    for index in 0..<weir_number_spans(&table, spans, count, ids, added) { firstRows.append(row(Int(added[index]))) }
  }

  /// Makes the table at most a quarter full.
  private func grow(toHold groups: Int) throws {
    let bits = min(32, Int.bitWidth - (4 * groups - 1).leadingZeroBitCount)
    let slots = 1 << bits
    let slotBytes = slots * MemoryLayout<UInt32>.stride
    let larger = try Buffer(byteCapacity: slotBytes + slots / 2 * MemoryLayout<weir_packed_key>.stride)
    let packed = (larger.base + slotBytes).bindMemory(to: weir_packed_key.self, capacity: slots / 2)
    if let known = table.keys { packed.initialize(from: known, count: table.groups) }
    table = weir_span_table(
      slots: larger.base.initializeMemory(as: UInt32.self, repeating: 0, count: slots), keys: packed,
      groups: table.groups, bits: Int32(bits))
    memory = larger
    try Interruption.inChunks(table.groups) { weir_index_spans(&table, $0, $1) }
  }
}
