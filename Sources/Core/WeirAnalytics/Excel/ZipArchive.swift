import WeirHost
import WeirTables

/// The files in a ZIP archive, stored or deflated.
/// - Source: PKWARE's `APPNOTE.TXT`, sections 4.3 and 4.5.3.
package final class ZipArchive {
  package struct Entry {
    package let name: String
    fileprivate let isStored: Bool
    /// The offsets of its record in the directory, and of its bytes.
    fileprivate let record: Int
    fileprivate let bytes: Range<Int>
    package let unpackedSize: Int
  }

  package private(set) var entries: [Entry] = []
  private let file: MappedFile
  private let path: String

  private static let unpackedBytesMax: Int = 1 << 30
  /// A file of more than `smallBytesMax` may have shrunk by this factor. Worksheets shrink by about 10.
  private static let ratioMax: Int = 200
  private static let smallBytesMax: Int = 16 << 20
  /// A field with this value has its real value in a ZIP64 record.
  private static let overflow: Int = 0xFFFF_FFFF

  package static func begins(_ bytes: UnsafeRawBufferPointer) -> Bool { bytes.starts(with: [0x50, 0x4B, 3, 4]) }

  /// - Throws: `.io` for bytes that are no archive.
  package init(_ file: MappedFile, path: String) throws {
    self.file = file
    self.path = path
    // The directory is found from the end, where a comment may follow.
    var end: Int = file.bytes.count - 22
    while try number(end, 4) != 0x0605_4B50 {
      end -= 1
      guard file.bytes.count - end <= 22 + 65_535 else { throw damaged }
    }
    var offset: Int = try number(end + 16, 4)
    if offset == Self.overflow { offset = try number(try number(end - 12, 6) + 48, 6) }
    while try number(offset, 4) == 0x0201_4B50 {
      try Interruption.check(atRow: entries.count)
      entries.append(try entry(at: offset))
      offset += try 46 + number(offset + 28, 2) + number(offset + 30, 2) + number(offset + 32, 2)
    }
    guard try [entries.count & 0xFFFF, 0xFFFF].contains(number(end + 10, 2)) else { throw damaged }
  }

  private var damaged: KernelError { KernelError(.io, "'\(path)' is not a ZIP archive, or a damaged one") }

  /// Only six bytes of a ZIP64 field are read, so that sums cannot overflow.
  @inline(never)
  private func number(_ offset: Int, _ width: Int) throws -> Int {
    guard offset >= 0, offset + width <= file.bytes.count else { throw damaged }
    return file.bytes[offset..<offset + width].reversed().reduce(0) { $0 << 8 | Int($1) }
  }

  private func entry(at record: Int) throws -> Entry {
    let nameEnd: Int = try record + 46 + number(record + 28, 2)
    let end: Int = try nameEnd + number(record + 30, 2)
    var extra: Int = nameEnd
    while extra + 4 <= end, try number(extra, 2) != 1 { extra += try 4 + number(extra + 2, 2) }
    func field(_ offset: Int) throws -> Int {
      let value: Int = try number(record + offset, 4)
      guard value == Self.overflow else { return value }
      extra += 8
      return try number(extra - 4, 6)
    }
    let unpackedSize: Int = try field(24)
    let size: Int = try field(20)
    let header: Int = try field(42)
    let start: Int = try header + 30 + number(header + 26, 2) + number(header + 28, 2)
    guard max(end, start + size) <= file.bytes.count else { throw damaged }
    return Entry(
      name: String(decoding: file.bytes[(record + 46)..<nameEnd], as: UTF8.self),
      isStored: try number(record + 10, 2) == 0, record: record, bytes: start..<start + size, unpackedSize: unpackedSize
    )
  }

  /// Whether the archive is an office document, such as a workbook.
  package var isDocument: Bool {
    entries.contains {
      let name: String = $0.name.lowercased()
      return name == "mimetype" || name.hasSuffix(".rels") || name.hasSuffix("workbook.xml")
    }
  }

  /// Unpacks the one file that is neither hidden nor documentation.
  /// - Throws: `.io` if there is none, or several; and as `read`.
  func onlyDataFile() throws -> (name: String, file: MappedFile) {
    let files: [Entry] = entries.filter { entry in
      let name: String = FilePath.name(of: entry.name).lowercased()
      return !entry.name.hasSuffix("/") && ![".", "readme", "licen"].contains(where: name.hasPrefix)
        && ![".pdf", ".md", ".html"].contains(where: name.hasSuffix)
    }
    guard files.count == 1 else {
      let names: [String] = files.prefix(5).map(\.name.debugDescription) + (files.count > 5 ? ["..."] : [])
      let shown: String = files.isEmpty ? "" : ": " + names.joined(separator: ", ")
      throw KernelError(
        .io, "'\(path)' is a zip archive with \(files.count) data files instead of one\(shown)",
        hint: "unpack the archive, and name the files to read")
    }
    var bytes: [UInt8] = []
    try read(files[0]) { chunk in
      if bytes.count + chunk.count > bytes.capacity { try BufferPool.checkRoom(bytes: 2 * (bytes.count + chunk.count)) }
      bytes += chunk
    }
    try BufferPool.checkRoom(bytes: bytes.count)
    if file.hasLostBytes { throw DecodedText.shorterError(path) }
    return (files[0].name, bytes.withUnsafeBytes { MappedFile(copying: $0) })
  }

  /// Passes the bytes of a file to `sink` in chunks.
  /// - Throws: `.io` for damage, `.range` for a file that unpacks to too many bytes.
  @inline(never)
  package func read(_ entry: Entry, to sink: (UnsafeRawBufferPointer) throws -> Void) throws {
    let bytes = UnsafeRawBufferPointer(rebasing: file.bytes[entry.bytes])
    defer { withExtendedLifetime(file) {} }
    if entry.isStored { return try sink(bytes) }
    guard entry.unpackedSize <= min(Self.unpackedBytesMax, max(Self.smallBytesMax, bytes.count * Self.ratioMax)) else {
      throw KernelError.range(
        "'\(path)' is too large: \(entry.name.debugDescription) unpacks from \(bytes.count) to \(entry.unpackedSize) "
          + "bytes, and the limits are 1 GiB and \(Self.ratioMax) times the packed size")
    }
    // A gzip member has the same stream, checksum and size, so zlib verifies all three.
    try BufferPool.checkRoom(bytes: 2 * bytes.count)
    var member: [UInt8] = [0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 0, 0]
    member += bytes
    let trailer: Int = try number(entry.record + 16, 4) | entry.unpackedSize << 32
    withUnsafeBytes(of: trailer.littleEndian) { member += $0 }
    var rest: Int = entry.unpackedSize
    do {
      try member.withUnsafeBytes { member in
        try GzipStream(compressing: false).decompress(member, path: path) { chunk in
          try Interruption.check()
          rest -= chunk.count
          guard rest >= 0 else { throw damaged }
          try sink(chunk)
        }
      }
    } catch let error as KernelError where error.kind == .io { throw damaged }
  }
}
