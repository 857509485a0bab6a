import WeirHost
import WeirLog
import WeirTables

/// Reads the entries of a snapshot in their order, with one entry in memory at a time.
///
/// Each record of a snapshot has whole entries, and an empty record ends it.
final class SnapshotCursor {
  private let file: SharedLogCursor
  /// The unread bytes of the present fragment, which `file` keeps mapped.
  private var piece = UnsafeRawBufferPointer(start: nil, count: 0)
  private var isLastPiece: Bool = true

  /// - Precondition: the partition has a snapshot.
  init(_ files: ShardFiles) throws { file = try files.open(.rows, files.snapshotTime) }

  /// The position of the next entry; nil unless it begins a record.
  var recordStart: LogPosition? { piece.isEmpty && isLastPiece ? file.position : nil }

  func seek(to recordStart: LogPosition) {
    file.position = recordStart
    piece = UnsafeRawBufferPointer(start: nil, count: 0)
    isLastPiece = true
  }

  /// The next entry; nil at the end, after which the cursor must not be used.
  /// - Throws: `.io`, `.interrupted`
  func next() throws -> CellEntry? {
    if piece.isEmpty, isLastPiece {
      try Interruption.check()
      try advance()
      if piece.isEmpty, isLastPiece { return nil }
    }
    var length: UInt32 = 0
    try withUnsafeMutableBytes(of: &length) { try fill($0) }
    let count = Int(UInt32(littleEndian: length))
    return try CellEntry(unsafeUninitializedCapacity: count) { buffer, filled in
      try fill(UnsafeMutableRawBufferPointer(start: buffer.baseAddress, count: count))
      filled = count
    }
  }

  private func advance() throws {
    guard let next = try file.nextPiece() else { throw file.place.damaged("its end is missing") }
    piece = next.bytes
    isLastPiece = next.isLast
  }

  private func fill(_ target: UnsafeMutableRawBufferPointer) throws {
    var offset: Int = 0
    while offset < target.count {
      if piece.isEmpty {
        guard !isLastPiece else { throw FieldReader.malformed }
        try advance()
      }
      let count: Int = min(piece.count, target.count - offset)
      UnsafeMutableRawBufferPointer(rebasing: target[offset...])
        .copyMemory(from: UnsafeRawBufferPointer(rebasing: piece[..<count]))
      piece = UnsafeRawBufferPointer(rebasing: piece[count...])
      offset += count
    }
  }
}
