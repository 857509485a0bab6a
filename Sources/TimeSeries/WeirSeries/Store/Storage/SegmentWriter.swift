import WeirHost
import WeirLog
import WeirStorage
import WeirTables

/// A segment that a `SegmentWriter` has been given.
final class NewSegment {
  /// For each of its rows the number in the columns from which it was written; empty for a load.
  let rows: [Int]
  /// Nil until its file is written.
  fileprivate(set) var segment: Segment?

  fileprivate init(rows: [Int]) { self.rows = rows }
}

/// Encodes segments and writes their files. Small segments of one database and one span of time share a file, so that
/// the number of files follows the size of the data and not the number of tables.
final class SegmentWriter {
  enum Purpose {
    case flush
    /// A flush that writes no files.
    case memory
    /// A large insert. Its record cannot name shared files.
    case load
  }

  /// A small segment that waits for others.
  private struct Pending {
    let new: NewSegment
    let bytes: [UInt8]
    let times: ClosedRange<Int64>
    let checksum: UInt32
    let columnCount: Int

    func summary(number: Int, share: Segment.Share?) -> Segment.Summary {
      Segment.Summary(number: number, rowCount: new.rows.count, times: times, checksum: checksum, share: share)
    }
  }

  private let directory: SegmentDirectory
  private let purpose: Purpose
  /// By the number of the span.
  private var pending: [Int64: [Pending]] = [:]
  private var pendingBytes = 0
  private var unsynced: [Int] = []

  /// A segment of this size gets a file of its own, which the drop of its table frees at once.
  private static let ownFileBytesMin = 64 << 10
  private static let pendingBytesMax = 4 << 20
  /// Fewer rows are not worth several threads.
  private static let parallelRowsMin = 1 << 13

  init(_ directory: SegmentDirectory, for purpose: Purpose) {
    self.directory = directory
    self.purpose = purpose
  }

  /// - Parameter borders: see `SegmentFile.encode`.
  func add(
    _ columns: [Vector], rows: [Int], borders: [Int]?, index: [UInt8], times: ClosedRange<Int64>, spanNumber: Int64
  ) throws -> NewSegment {
    let threads: any Threads = rows.count < Self.parallelRowsMin ? SerialThreads() : directory.threads
    let pieces = try SegmentFile.encode(columns, rows: rows, borders: borders, index: index, threads: threads)
    let new = NewSegment(rows: purpose == .load ? [] : rows)
    func summary(_ number: Int, _ file: SegmentFile) -> Segment.Summary {
      Segment.Summary(number: number, rowCount: rows.count, times: times, checksum: file.checksum)
    }
    if purpose == .memory || !directory.hasFiles {
      let number = directory.takeNumber()
      let file = try SegmentFile(.memory(Self.joined(pieces)), path: "\(number).segment")
      new.segment = Segment(summary(number, file), columnCount: columns.count) { file }
    } else if purpose == .load || pieces.reduce(0, { $0 + $1.count }) >= Self.ownFileBytesMin {
      let number = try write(pieces)
      new.segment = directory.segment(summary(number, try directory.file(number)), columnCount: columns.count)
    } else {
      let bytes = Self.joined(pieces)
      let checksum = try SegmentFile(.memory(bytes), path: "").checksum
      pending[spanNumber, default: []].append(
        Pending(new: new, bytes: bytes, times: times, checksum: checksum, columnCount: columns.count))
      pendingBytes += bytes.count
      if pendingBytes >= Self.pendingBytesMax { try writePending() }
    }
    return new
  }

  private static func joined(_ pieces: [[UInt8]]) -> [UInt8] {
    var bytes: [UInt8] = []
    bytes.reserveCapacity(pieces.reduce(0) { $0 + $1.count })
    for piece in pieces { bytes += piece }
    return bytes
  }

  /// - Returns: the number of the file.
  private func write(_ pieces: [[UInt8]]) throws -> Int {
    let number = directory.takeNumber()
    try directory.write(pieces, as: number)
    unsynced.append(number)
    return number
  }

  /// Writes the small segments so far. Called between two databases, which share no file.
  func writePending() throws {
    for key in pending.keys.sorted() {
      let segments = pending[key] ?? []
      let mark = segments.count > 1 ? SegmentDirectory.sharedMark.bytes : []
      let bytes = Self.joined([mark] + segments.map(\.bytes))
      let number = try write([bytes])
      var offset = mark.count
      for one in segments {
        let share = Segment.Share(bytes: offset..<offset + one.bytes.count, totalBytes: bytes.count - mark.count)
        let summary = one.summary(number: number, share: mark.isEmpty ? nil : share)
        one.new.segment = directory.segment(summary, columnCount: one.columnCount)
        offset += one.bytes.count
      }
    }
    pending = [:]
    pendingBytes = 0
  }

  /// Returns when all segments are on the disk.
  func finish() throws {
    try writePending()
    try directory.sync(unsynced)
    unsynced = []
  }
}
