import WeirLog

/// A change by a pipeline, as a record of the log of a table.
struct PositionedRecord {
  /// In the place of the first row of a `RowRecord`.
  private static let mark: UInt64 = UInt64.max - 4

  let positions: WritePositions
  /// A record that could stand in the log by itself.
  let change: [UInt8]

  func encoded() -> [UInt8] {
    var encoder: ByteEncoder = ByteEncoder()
    encoder.add(Self.mark)
    positions.encode(into: &encoder)
    encoder.add(change)
    return encoder.bytes
  }

  /// Nil for another kind of record.
  /// - Throws: `.io`
  static func decoded(_ bytes: UnsafeRawBufferPointer, at place: FilePlace) throws -> PositionedRecord? {
    var decoder: ByteDecoder = ByteDecoder(bytes, at: place)
    guard try decoder.number(UInt64.self) == mark else { return nil }
    let positions: WritePositions = try WritePositions(from: &decoder)
    return PositionedRecord(positions: positions, change: Array(try decoder.rest()))
  }
}

extension TableFiles.Change {
  /// This change, which also commits positions.
  func adding(_ positions: WritePositions) -> TableFiles.Change {
    switch self {
    case .record(var record) where !positions.isEmpty:
      record.bytes = PositionedRecord(positions: positions, change: record.bytes).encoded()
      record.positions = positions
      return .record(record)
    case .files(var files):
      files.positions = positions
      return .files(files)
    default: return self
    }
  }
}
