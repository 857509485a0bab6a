import CKernels

/// The record with the names. It comes again where several files stand one behind the other.
struct HeaderRecord {
  private let first: UInt8
  private let start: UnsafePointer<UInt8>
  let count: Int

  /// - Parameter end: behind the line break.
  init(from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>) {
    (first, self.start, count) = (start.pointee, start, end - start)
  }

  /// Behind the record at `position` when it is the same one, maybe behind a byte order mark; nil for any other.
  @inline(__always)
  func end(ofCopyAt position: UnsafePointer<UInt8>, limit: UnsafePointer<UInt8>) -> UnsafePointer<UInt8>? {
    let isMarked = position.pointee == 0xEF && position[1] == 0xBB && position[2] == 0xBF
    let record = isMarked ? position + 3 : position
    guard record.pointee == first, limit - record >= count, memcmp(record, start, count) == 0 else { return nil }
    return record + count
  }
}
