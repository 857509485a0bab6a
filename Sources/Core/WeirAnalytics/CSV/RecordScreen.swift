import WeirHost
import WeirTables

/// Keeps the irregular records of one piece of a file: those that are empty, padded or rejected.
///
/// A record is checked before any of its cells is stored, so a rejected one leaves no trace in the columns.
final class RecordScreen {
  struct Rejection {
    let start: UnsafePointer<UInt8>
    let end: UnsafePointer<UInt8>
    /// Empty if the fault lies in no single cell.
    let column: String
    let reason: String
  }

  private(set) var rejections: [Rejection] = []
  private(set) var shortCount: Int = 0
  private(set) var firstShort: UnsafePointer<UInt8>?
  private(set) var emptyCount: Int = 0
  private(set) var firstEmpty: UnsafePointer<UInt8>?

  private let format: TextFormat
  private let scanner: FieldScanner
  private let cellCount: Int
  /// For each cell with a given type, a sink that stores into `scratch`.
  private var trials: [ColumnSink?] = []
  private let scratch: UnsafeMutableRawPointer = .allocate(byteCount: 8, alignment: 8)
  private var fields: [TextField] = []

  init(_ piece: TextPiece, _ format: TextFormat, _ columns: [TextColumn], cellCount: Int) throws {
    self.format = format
    self.cellCount = cellCount
    scanner = FieldScanner(format, piece)
    guard format.rejectsRecords else { return }
    trials = Array(repeating: nil, count: cellCount)
    for column in columns where column.sample == nil && !column.isAbsent && !column.type.isLiteral {
      trials[column.index] = try ColumnSink(column, target: scratch)
    }
  }

  deinit {
    for trial in trials { trial?.deallocate() }
    scratch.deallocate()
  }

  func noteShort(_ record: UnsafePointer<UInt8>) {
    firstShort = firstShort ?? record
    shortCount += 1
  }

  /// Counts a record of only delimiters.
  /// - Returns: the start of the next record if this one is skipped, else nil.
  @inline(never)
  func skipEmpty(_ record: UnsafePointer<UInt8>) -> UnsafePointer<UInt8>? {
    guard !format.keepsEmptyRecords, let next = scanner.end(ofEmptyRecordAt: record) else { return nil }
    firstEmpty = firstEmpty ?? record
    emptyCount += 1
    return next
  }

  /// Checks the record at `start`.
  /// - Returns: the start of the next record if this one is rejected, else nil.
  @inline(never)
  func reject(_ start: UnsafePointer<UInt8>) throws -> UnsafePointer<UInt8>? {
    let next: UnsafePointer<UInt8>? = scan(start)
    guard let (column, reason) = try next == nil ? ("", "a quoted cell is never closed") : fault() else { return nil }
    let end: UnsafePointer<UInt8> = next ?? ByteScan.nextLine(start, scanner.limit)
    if rejections.count == rejections.capacity { try BufferPool.checkRoom(bytes: 256 * rejections.count) }
    rejections.append(Rejection(start: start, end: end, column: column, reason: reason))
    return end
  }

  private func scan(_ start: UnsafePointer<UInt8>) -> UnsafePointer<UInt8>? {
    fields.removeAll(keepingCapacity: true)
    var position = start
    while true {
      let isArray: Bool = fields.count < cellCount && trials[fields.count]?.column.isArray == true
      guard let field = scanner.field(at: position, markers: isArray ? format.arrayMarkers : nil) else { return nil }
      fields.append(field)
      guard field.end < scanner.limit, field.end.pointee != 10 else { return min(field.end + 1, scanner.limit) }
      position = field.end + scanner.delimiterCount
    }
  }

  private func fault() throws -> (column: String, reason: String)? {
    if fields.count < cellCount ? !format.padsShortRecords : fields.usedCount > cellCount {
      return ("", "\(TextFaults.counted(fields.count, "cell", "cells")) instead of \(cellCount)")
    }
    for index in 0..<min(fields.count, cellCount) {
      var detail: String = ""
      do {
        guard try trials[index]?.store(fields[index], 0, format) != nil else { continue }
      } catch let error as KernelError where error.kind != .memory && error.kind != .interrupted {
        detail = ": " + error.text
      }
      guard let column = trials[index]?.column else { continue }
      return (column.name, "'\(SampleEvidence.Example(fields[index]).text)' does not fit \(column.type.name)" + detail)
    }
    return nil
  }
}
