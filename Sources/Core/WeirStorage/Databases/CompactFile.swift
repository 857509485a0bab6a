import WeirHost
import WeirLog
import WeirTables

/// The directory of a file with several small columns of one segment: `weircmp1`.
///
/// The file has the images of the columns, the directory, and the trailer of `ColumnFile`. An image has the bytes of a
/// `PackedColumn`, or those of `EncodedColumn.encode`. Each image has a checksum, so a query reads only its columns.
///
///     let (bytes, identity) = CompactFile.encoded(parts)
///     let image = try CompactFile(file.bytes, path, identity: identity).image(of: 3, in: file.bytes)
final class CompactFile: Sendable {
  private struct Entry {
    let isPacked: Bool
    let range: Range<Int>
    let checksum: UInt32
  }

  /// A file with this many bytes takes no further column.
  static let bytesMax: Int = 4 << 20
  /// A query reads single blocks of longer columns, and an image is always read whole.
  private static let rowCountMax: Int = 8 * PackedColumn.blockRows
  private static let mark: FormatMark = "weircmp1"

  let byteCount: Int
  private let path: String
  /// By the number of the column.
  private let entries: [Int: Entry]

  /// Whether a column is small enough. A larger one is worth a mapping of its own file.
  static func takes(_ content: DatabaseFile.Content, rowCount: Int) -> Bool {
    rowCount <= rowCountMax && content.byteCount <= ColumnFile.mappedBytesMin
  }

  static func encoded(_ parts: [PartitionFile.Part]) -> (bytes: [UInt8], identity: ColumnFile.Identity) {
    var file: ByteEncoder = ByteEncoder()
    var directory: ByteEncoder = ByteEncoder()
    file.reserveCapacity(parts.reduce(16) { $0 + $1.content.byteCount + 72 })
    for (column, content) in parts {
      let start: Int = file.bytes.count
      directory.add(UInt32(column))
      switch content {
      case .plain(let encoded):
        directory.add(UInt8(0))
        encoded.encode(into: &file)
      case .packed(let bytes, _):
        directory.add(UInt8(1))
        file.add(bytes)
      case .image(let bytes, let isPacked):
        directory.add(UInt8(isPacked ? 1 : 0))
        file.add(bytes)
      }
      directory.add(UInt32(file.bytes.count - start))
      directory.add(file.bytes.withUnsafeBytes { Checksum.of(UnsafeRawBufferPointer(rebasing: $0[start...])) })
    }
    let (trailer, identity) = ColumnFile.closing(directory, with: mark)
    file.add(trailer)
    return (file.bytes, identity)
  }

  /// - Throws: `.io` for a damaged directory, and for a newer format.
  init(_ bytes: UnsafeRawBufferPointer, _ path: String, identity: ColumnFile.Identity) throws {
    let (directory, start) = try ColumnFile.footer(of: bytes, path, identity, endingIn: Self.mark)
    var decoder: ByteDecoder = ByteDecoder(directory, at: start)
    var entries: [Int: Entry] = Dictionary(minimumCapacity: directory.count / 13)
    var end: Int = 0
    while !decoder.isAtEnd {
      let column: Int = Int(try decoder.number(UInt32.self))
      let kind: UInt8 = try decoder.number()
      guard kind <= 1 else { throw start.newer("the unknown kind of column \(kind)") }
      let range: Range<Int> = end..<end + Int(try decoder.number(UInt32.self))
      entries[column] = Entry(isPacked: kind == 1, range: range, checksum: try decoder.number())
      end = range.upperBound
    }
    guard end == start.offset else { throw start.damaged("its columns are not where they belong") }
    byteCount = bytes.count
    self.path = path
    self.entries = entries
  }

  var columnCount: Int { entries.count }

  func isPacked(_ column: Int) -> Bool { entries[column]?.isPacked ?? false }

  /// Reads a column alone, which costs less than a mapping of the file.
  /// - Returns: nil when the column is missing, or its checksum differs.
  func read(_ column: Int, from file: any OpenFile) throws(HostError) -> MappedFile? {
    guard let entry = entries[column], let image = try MappedFile(reading: entry.range, of: file) else { return nil }
    return withExtendedLifetime(image) { Checksum.of(image.bytes) == entry.checksum ? image : nil }
  }

  /// Returns the part of the file's bytes that holds a column.
  /// - Throws: `.io` when the column is missing, or its checksum differs.
  func image(of column: Int, in bytes: UnsafeRawBufferPointer) throws -> UnsafeRawBufferPointer {
    guard let entry = entries[column], entry.range.upperBound <= bytes.count else {
      throw FilePlace(path, bytes.count).damaged("it lacks one of its columns")
    }
    let image: UnsafeRawBufferPointer = UnsafeRawBufferPointer(rebasing: bytes[entry.range])
    guard Checksum.of(image) == entry.checksum else {
      throw FilePlace(path, entry.range.lowerBound).damaged("the checksum of the bytes from there on differs")
    }
    return image
  }
}

extension DatabaseFile.Content {
  var byteCount: Int {
    switch self {
    case .plain(let encoded): encoded.byteCount
    case .packed(let bytes, _), .image(let bytes, _): bytes.count
    }
  }

  var isImage: Bool { if case .image = self { true } else { false } }
}
