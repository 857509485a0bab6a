import WeirTables

/// Finds the beginnings of records in a text with quoted cells. These may contain line breaks, so the text has to be
/// read from the beginning.
struct QuotedRecords {
  private let scanner: FieldScanner
  private let splitter: RecordSplitter?
  private let end: UnsafePointer<UInt8>

  /// - Parameter end: of readable memory.
  init(_ format: TextFormat, end: UnsafePointer<UInt8>) {
    // The scanner compares delimiters eight bytes at a time.
    self.end = end - TextFormat.delimiterBytesMax
    scanner = FieldScanner(format, limit: self.end)
    splitter = RecordSplitter(format, cellCount: 0)
  }

  /// Where the last record that begins at or before `target` does.
  /// - Parameter start: of a record.
  /// - Precondition: `TextPieces.marginBytes` may be read after `target`.
  func border(from start: UnsafePointer<UInt8>, notBehind target: UnsafePointer<UInt8>) -> UnsafePointer<UInt8> {
    var record = start
    while let next = splitter?.next(from: record, to: target)?.end ?? recordEnd(from: record), next <= target {
      record = next
    }
    return record
  }

  /// Behind the line break of the record at `start`; nil when the memory ends before.
  func recordEnd(from start: UnsafePointer<UInt8>) -> UnsafePointer<UInt8>? {
    var position = start
    while position < end, let field = scanner.field(at: position), field.end < end {
      if field.end.pointee == 10 { return field.end + 1 }
      position = field.end + scanner.delimiterCount
    }
    return nil
  }
}
