import WeirLog

/// A few deleted rows, as a record of the log of a table. Later records count the rows without them.
struct RemovalRecord {
  /// In the place of the first row of a `RowRecord`.
  private static let mark: UInt64 = UInt64.max - 5

  /// Ascending.
  let rows: [Int]

  func encoded() -> [UInt8] {
    var encoder: ByteEncoder = ByteEncoder()
    encoder.add(Self.mark)
    for row in rows { encoder.add(UInt64(row)) }
    return encoder.bytes
  }

  /// Nil for another kind of record.
  /// - Throws: `.io`
  static func decoded(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) throws -> RemovalRecord? {
    var decoder: ByteDecoder = ByteDecoder(bytes, at: place)
    guard try decoder.number(UInt64.self) == mark else { return nil }
    var rows: [Int] = []
    while !decoder.isAtEnd {
      let row: Int = try decoder.count()
      guard row > rows.last ?? -1 else { throw place.damaged("its deleted rows do not ascend") }
      rows.append(row)
    }
    return RemovalRecord(rows: rows)
  }
}
