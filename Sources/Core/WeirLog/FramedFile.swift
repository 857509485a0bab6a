import WeirHost

/// Checks the checksums of a manifest or log without knowing its owner or its contents.
package enum FramedFile {
  package enum Kind: Sendable { case manifest, log }

  /// The kind that the first bytes of a file announce; nil for any other file.
  package static func kind(of path: String, on disk: any Disk) throws -> Kind? {
    var start = [UInt8](repeating: 0, count: 32)
    let file = try disk.open(path, .read)
    let count = try start.withUnsafeMutableBytes { try file.read(into: $0, at: 0) }
    if logMarks.contains(where: { start[LogFragment.headerBytes...].starts(with: $0.utf8) }) { return .log }
    // The last byte of the length tells a manifest from a text that begins with the same word.
    let isManifest = ["weir", "WEIR"].contains { start.starts(with: $0.utf8) } && count >= 16 && start[11] < 9
    return isManifest ? .manifest : nil
  }

  private static let logMarks = ["weirlog", "weirmap"]

  /// A log may end with a record that a crash has cut.
  /// - Throws: `.io` with the path and the offset of the damage.
  package static func verify(_ path: String, as kind: Kind, on disk: any Disk) throws {
    guard kind == .manifest else {
      _ = try verifyLog(path, on: disk)
      return
    }
    let file = try disk.map(path)
    file.watch()
    try withExtendedLifetime(file) { try verifyManifest(file.bytes, path) }
  }

  /// Also checks that a log has its header, and is as long as its mark says.
  package static func verify(log path: String, upTo mark: LogEndMark?, on disk: any Disk) throws {
    guard try disk.exists(path) else { throw FilePlace(path).missing }
    let end = try verifyLog(path, on: disk)
    guard end.offset > 0 else { throw end.damaged("it has no beginning") }
    try mark?.require(end: end)
  }

  private static func verifyManifest(_ bytes: UnsafeRawBufferPointer, _ path: String) throws {
    var decoder = ByteDecoder(bytes, at: FilePlace(path))
    let mark = try decoder.run(8)
    guard ["weir", "WEIR"].contains(where: { mark.starts(with: $0.utf8) }) else {
      throw FilePlace(path).damaged("it is no file of this kind")
    }
    let length = Int(try decoder.number(UInt32.self))
    let sum = try decoder.number(UInt32.self)
    let start = decoder.next
    guard Checksum.of(try decoder.run(length)) == sum else { throw start.damaged("its checksum differs") }
    guard decoder.isAtEnd else { throw decoder.next.damaged("something stands behind its end") }
  }

  /// - Returns: the end of the last record.
  private static func verifyLog(_ path: String, on disk: any Disk) throws -> FilePlace {
    var reader = try LogReader(mapping: path, on: disk)
    reader.isShared = reader.bytes.dropFirst(LogFragment.headerBytes).starts(with: "weirmap".utf8)
    try reader.requireWholeSectors()
    var count = 0
    while try reader.next() != nil {
      count += 1
      try Interruption.check(atRow: count)
    }
    return reader.place
  }
}
