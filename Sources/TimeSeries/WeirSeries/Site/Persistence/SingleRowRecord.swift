import WeirLog
import WeirStorage
import WeirTables

/// The journal's record of a single row, of which only the time of the statement, the table and the values change.
struct SingleRowRecord {
  private(set) var bytes: [UInt8] = []
  /// Tells the positions of its table from those of the others.
  let tableKey: UInt64
  private var nowOffset = 0
  private var tableOffset = 0
  /// For each column where its value is, and how many bytes it has.
  private var values: [(offset: Int, width: Int)] = []

  /// - Returns: nil for a store with texts, whose records differ in length.
  init?(_ store: RowStore, database: String, table: String) {
    guard store.columns.allSatisfy({ $0.storage != .string }) else { return nil }
    tableKey = WriteMark.key(SeriesPath(database, table).description)
    var encoder = ByteEncoder()
    encoder.add(JournalRecord.Kind.rows.rawValue)
    nowOffset = encoder.bytes.count
    encoder.add(Int64(0))
    encoder.add(UInt32(1))
    encoder.add(database)
    encoder.add(table)
    encoder.add(UInt32(0))
    encoder.add(UInt32(1))
    tableOffset = encoder.bytes.count
    encoder.add(Int32(0))
    encoder.add(UInt32(1))
    encoder.add(UInt32(store.columns.count))
    for column in store.columns {
      encoder.add(UInt8(1))
      encoder.add(StoredType(of: column))
      values.append((encoder.bytes.count, column.storage.width))
      encoder.add([UInt8](repeating: 0, count: column.storage.width))
    }
    bytes = encoder.bytes
  }

  /// - Parameter columns: those of the store, whose last row is the one to record.
  mutating func take(_ columns: [Vector], row: Int, table: Int, now: Int64) {
    bytes.withUnsafeMutableBytes { bytes in
      bytes.storeBytes(of: now, toByteOffset: nowOffset, as: Int64.self)
      bytes.storeBytes(of: Int32(truncatingIfNeeded: table), toByteOffset: tableOffset, as: Int32.self)
      for (column, place) in zip(columns, values) {
        (bytes.baseAddress! + place.offset).copyMemory(from: column.raw + row * place.width, byteCount: place.width)
      }
    }
  }
}
