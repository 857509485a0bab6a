import CKernels
import WeirTables

/// Finds the cells of many records at once, so that a reader visits only the columns that it needs.
///
///     if let batch = splitter.next(from: position, to: end) { use(batch.field(0, cell: 2)); position = batch.end }
///
/// It stops before a record that is blank or empty, repeats the header, has another number of cells or has a stray
/// quote. `FieldScanner` reads those, and finds the same cells in all others.
final class RecordSplitter {
  /// Consecutive records. A batch is valid until the next call of its splitter.
  struct Batch {
    let start: UnsafePointer<UInt8>
    var count: Int
    fileprivate let cellCount: Int
    /// Offsets from `start`. The element before the first of each is -1.
    fileprivate let recordEnds: UnsafePointer<UInt32>
    fileprivate let cellEnds: UnsafePointer<UInt32>

    var end: UnsafePointer<UInt8> { start(of: count) }

    @inline(__always)
    func start(of record: Int) -> UnsafePointer<UInt8> { start + Int(recordEnds[record &- 1] &+ 1) }

    /// - Precondition: the splitter finds cells.
    @inline(__always)
    func field(_ record: Int, cell: Int) -> TextField {
      let index: Int = record &* cellCount &+ cell
      let first: UnsafePointer<UInt8> = start + Int(cellEnds[index &- 1] &+ 1)
      let end: UnsafePointer<UInt8> = start + Int(cellEnds[index])
      var length: Int = end - first
      if cell &+ 1 == cellCount, length > 0, end[-1] == 13 { length &-= 1 }
      // The length differs only if another process has rewritten the file.
      guard first.pointee == FieldScanner.quote, length >= 2 else {
        return TextField(start: first, count: length, end: end)
      }
      let hasQuotes: Bool = memchr(first + 1, Int32(FieldScanner.quote), length &- 2) != nil
      return TextField(start: first + 1, count: length &- 2, hasDoubledQuotes: hasQuotes, end: end)
    }
  }

  private let delimiter: UInt8
  private let cellCount: Int
  private let header: HeaderRecord?
  private let findsCells: Bool
  private let recordsMax: Int
  private let recordEnds: UnsafeMutablePointer<UInt32>
  private let cellEnds: UnsafeMutablePointer<UInt32>
  /// The size of the next batch. It follows the last one, so that little is split in vain.
  private var batchSize: Int = 64
  /// The number of calls of `next` that give no batch, because the records are mostly irregular.
  private var pause: Int = 0

  /// Nil in the plain mode, and for a delimiter that may be a part of a number or a time.
  /// - Parameter cellCount: 0 to accept any number of cells.
  /// - Precondition: there is a `cellCount` if cells are to be found.
  init?(_ format: TextFormat, cellCount: Int, header: HeaderRecord? = nil, findsCells: Bool = false) {
    precondition(cellCount > 0 || !findsCells, "the cells of records of any length")
    guard Shortcut.largeKernels.isOn, format.delimiter.count == 1, ",;|\t".utf8.contains(format.delimiter[0]) else {
      return nil
    }
    delimiter = format.delimiter[0]
    let cellCount: Int = cellCount > 0 ? cellCount + format.emptyLastCells : 0
    self.cellCount = cellCount
    self.header = header
    self.findsCells = findsCells
    recordsMax = min(512, max(8, 8192 / max(cellCount, 1)))
    recordEnds = .allocate(capacity: 1 + recordsMax)
    cellEnds = .allocate(capacity: 1 + (findsCells ? recordsMax * cellCount + 72 : 0))
    recordEnds.initialize(to: .max)
    cellEnds.initialize(to: .max)
  }

  deinit {
    recordEnds.deallocate()
    cellEnds.deallocate()
  }

  /// Some regular records that end at or before `end`. After nil, the caller reads one record by itself.
  /// - Precondition: `TextPieces.marginBytes` may be read after `end`.
  func next(from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>, rowsMax: Int = .max) -> Batch? {
    guard pause == 0 else {
      pause -= 1
      return nil
    }
    let batch: Batch = split(from: start, to: end, rowsMax: rowsMax)
    if batch.count < 4 { pause = 32 }
    return batch.count > 0 ? batch : nil
  }

  /// The number of records of a piece; nil if one of them is irregular.
  func count(_ piece: TextPiece) -> Int? {
    var position: UnsafePointer<UInt8> = piece.start
    var count: Int = 0
    while position < piece.end {
      let batch: Batch = split(from: position, to: piece.end, rowsMax: .max)
      guard batch.count > 0 else { return nil }
      count += batch.count
      position = batch.end
    }
    return count
  }

  private func split(from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>, rowsMax: Int) -> Batch {
    var batch = Batch(start: start, count: 0, cellCount: cellCount, recordEnds: recordEnds + 1, cellEnds: cellEnds + 1)
    guard rowsMax > 0, start < end else { return batch }
    let found: Int = weir_split_records(
      start, min(end - start, 1 << 30), delimiter, cellCount, min(batchSize, recordsMax, rowsMax), recordEnds + 1,
      findsCells ? cellEnds + 1 : nil)
    let header: HeaderRecord? = header
    while batch.count < found {
      let record: UnsafePointer<UInt8> = batch.end
      let isBlank: Bool = (record.pointee <= 32 || record.pointee == delimiter) && hasNoText(record)
      guard !isBlank, header?.end(ofCopyAt: record, limit: end) == nil else { break }
      batch.count &+= 1
    }
    batchSize = 2 * batch.count + 8
    return batch
  }

  @inline(never)
  private func hasNoText(_ record: UnsafePointer<UInt8>) -> Bool {
    var position: UnsafePointer<UInt8> = record
    while position.pointee != 10, position.pointee <= 32 || position.pointee == delimiter { position += 1 }
    return position.pointee == 10
  }
}
