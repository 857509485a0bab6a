import CKernels
import Synchronization
import WeirHost
import WeirTables

/// Reads the headers and the stored bytes of consecutive pages, and verifies their checksums.
///
///     pages.position = chunk.start
///     let header = try pages.nextHeader()
///     let bytes = try pages.storedBytes(of: header)
///     pages.position += header.storedSize
///
/// All methods throw `PageDamage`, `.memory` and `.interrupted`.
final class ParquetPages {
  /// The offset in the file of the next header or page.
  var position: Int = 0
  private let file: any OpenFile
  private let fileSize: Int
  private let verifies: Bool
  /// The bytes of the file that were read last, and their offset.
  private var window: (bytes: PageBytes, offset: Int)?
  private let memory: PageMemory = PageMemory()

  /// The bytes that each read takes beyond those that are needed. They usually hold the next header.
  private static let aheadBytes: Int = 1 << 12

  init(_ file: any OpenFile, size: Int, verifiesChecksums: Bool) {
    self.file = file
    fileSize = size
    verifies = verifiesChecksums
  }

  /// Moves to the bytes of the next page. A header does not state its size, which statistics can make large.
  func nextHeader() throws -> ParquetPageHeader {
    try Interruption.check()
    var wanted: Int = 1
    while true {
      let found: PageBytes = try bytes(wanted)
      var reader = ThriftReader(found.buffer)
      if let header = try? ParquetPageHeader(&reader) {
        position += reader.position
        return header
      }
      wanted = min(found.count * 8, fileSize - position, 1 << 24)
      guard wanted > found.count else { throw PageDamage("the header of a page is invalid") }
    }
  }

  /// The bytes of the page at `position`, which are valid until the next call.
  func storedBytes(of header: ParquetPageHeader) throws -> PageBytes {
    var rest: PageBytes = try bytes(header.storedSize)
    let stored: PageBytes = try rest.take(header.storedSize)
    if verifies, let checksum = header.checksum, weir_crc32(stored.start, stored.count, 0) != checksum {
      throw PageDamage.wrongChecksum
    }
    return stored
  }

  /// Verifies the pages of a chunk that DuckDB decodes, up to the first one without a checksum. DuckDB itself judges
  /// pages that Weir cannot find, such as encrypted ones.
  func verify(_ chunk: ParquetFooter.Chunk) throws {
    position = chunk.start
    var valueCount: Int = 0
    do {
      while verifies, valueCount < chunk.valueCount, case let header = try nextHeader(), header.checksum != nil {
        _ = try storedBytes(of: header)
        position += header.storedSize
        if header.hasData { valueCount += header.count }
      }
    } catch let damage as PageDamage where !damage.isWrongChecksum {
      return
    }
  }

  /// The number of values and nulls in the first data page of a chunk.
  func firstValueCount(of chunk: ParquetFooter.Chunk) throws -> Int {
    position = chunk.start
    while true {
      let header: ParquetPageHeader = try nextHeader()
      if header.hasData { return header.count }
      position += header.storedSize
    }
  }

  /// Returns at least `count` bytes from `position` on, which are valid until the next call.
  private func bytes(_ count: Int) throws -> PageBytes {
    guard position >= 0, position <= fileSize, count <= fileSize - position else {
      throw PageDamage("a page lies outside of the file")
    }
    if let (known, offset) = window, position >= offset, position - offset + count <= known.count {
      return PageBytes(known.start + (position - offset), count: known.count - (position - offset))
    }
    window = nil
    let size: Int = min(count + Self.aheadBytes, fileSize - position)
    let target: UnsafeMutableRawPointer = try memory.reserve(size)
    guard try file.read(into: UnsafeMutableRawBufferPointer(start: target, count: size), at: position) == size else {
      throw PageDamage("the file has become shorter")
    }
    window = (PageBytes(target, count: size), position)
    return PageBytes(target, count: size)
  }
}

/// The pages at which reads of a long row group have ended, so that the next read need not walk all pages before its
/// rows. All methods are thread-safe.
final class PageIndex: Sendable {
  /// The start of a page.
  struct Mark {
    /// The number of rows that begin before the page, and that of the values and nulls before it.
    var rowCount: Int = 0
    var valueCount: Int = 0
    var offset: Int
  }

  /// By the leaf and the first row of a row group.
  private let marks: Mutex<[[Int]: [Mark]]> = Mutex([:])

  func add(_ mark: Mark, leaf: Int, of group: ParquetFooter.RowGroup) {
    marks.withLock { $0[[leaf, group.firstRow], default: []].append(mark) }
  }

  /// The last known page before which this row of the group does not begin.
  func mark(for row: Int, leaf: Int, of group: ParquetFooter.RowGroup) -> Mark? {
    marks.withLock { $0[[leaf, group.firstRow]] }?.filter { $0.rowCount <= row }.max { $0.offset < $1.offset }
  }
}
