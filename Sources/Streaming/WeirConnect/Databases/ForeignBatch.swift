import Synchronization
import WeirHost
import WeirTables

/// The values of one column, as the bytes that a driver reads or writes. A null has no bytes.
struct ForeignValues {
  private var bytes: Buffer
  /// The offset of each value, and the offset after the last one.
  private var offsets: [Int] = [0]
  /// The bytes after each value. The first one is zero.
  private let padding: Int
  private(set) var byteCount: Int = 0
  private(set) var hasEmptyString: Bool = false

  init(padding: Int = 1) throws {
    self.padding = padding
    bytes = try Buffer(byteCapacity: 256)
  }

  var count: Int { offsets.count - 1 }

  subscript(row: Int) -> TextBytes {
    let start: Int = offsets[row]
    return TextBytes(
      start: bytes.base.assumingMemoryBound(to: UInt8.self) + start, count: offsets[row &+ 1] &- start &- padding)
  }

  /// - Parameter start: nil for null.
  mutating func append(_ start: UnsafeRawPointer?, count: Int) throws {
    let length: Int = start == nil ? 0 : count
    let end: Int = byteCount + length + padding
    if end > bytes.byteCapacity { try grow(to: 2 * end) }
    let target: UnsafeMutablePointer<UInt8> = bytes.base.assumingMemoryBound(to: UInt8.self) + byteCount
    if length > 0 {
      TextBytes(start: start?.assumingMemoryBound(to: UInt8.self), count: length).copy(to: target)
    } else if start != nil {
      hasEmptyString = true
    }
    target[length] = 0
    byteCount = end
    offsets.append(end)
  }

  mutating func removeLast() {
    offsets.removeLast()
    byteCount = offsets[count]
  }

  /// Replaces the last value, which is the text of a FLOAT, if it has too few digits to identify that number.
  /// - Parameter type: the type that the text is read as. Strings and decimals get no more digits than are needed.
  mutating func restoreLast(float number: Double, for type: ElementType) throws {
    func identifies(_ text: String) -> Bool { Double(text).map { Float($0) } == Float(number) }
    guard !identifies(String(decoding: self[count - 1], as: UTF8.self)) else { return }
    let shortest: String = "\(Float(number))"
    let isShort: Bool = (type.isLiteral || type.isDecimal) && identifies(shortest)
    let text: String = Int64(exactly: number).map { String($0) } ?? (isShort ? shortest : "\(number)")
    removeLast()
    try append(text, count: text.utf8.count)
  }

  @inline(never)
  private mutating func grow(to capacity: Int) throws {
    let larger: Buffer = try Buffer(byteCapacity: capacity)
    larger.base.copyMemory(from: bytes.base, byteCount: byteCount)
    bytes = larger
  }
}

/// Consecutive rows of a result of another database.
final class ForeignBatch: @unchecked Sendable {
  // Unchecked: one thread fills it, and the session reads it after waiting for that thread.
  let columns: [ForeignColumn]
  var values: [ForeignValues]
  var isLast: Bool = false
  /// The number of further results of the statement, which have been skipped after the last batch.
  var skippedResults: Int = 0
  /// Set by the session when it no longer wants the rows.
  let isCancelled: Atomic<Bool> = Atomic(false)
  private let rowsMax: Int
  private let bytesMax: Int

  /// - Parameter rowsMax: nil for the whole result.
  init(_ columns: [ForeignColumn], rowsMax: Int?) throws {
    self.columns = columns
    self.rowsMax = rowsMax ?? .max
    bytesMax = rowsMax == nil ? .max : min(MemoryLimit.bytes / 16, 256 << 20)
    values = try columns.map { _ in try ForeignValues() }
  }

  var rowCount: Int { values[0].count }

  /// All rows of a small result as text, with an empty string for null.
  static func strings(_ columns: [ForeignColumn], _ fetch: (ForeignBatch) throws -> Void) throws -> [[String]] {
    guard !columns.isEmpty else { return [] }
    let batch: ForeignBatch = try ForeignBatch(columns.map { ForeignColumn($0.name, .string) }, rowsMax: nil)
    try fetch(batch)
    return (0..<batch.rowCount).map { row in batch.values.map { String(decoding: $0[row], as: UTF8.self) } }
  }

  /// The number of rows that may still be added.
  var room: Int {
    var bytes: Int = 8 * rowCount * columns.count
    values.withUnsafeBufferPointer { for index in $0.indices { bytes &+= $0[index].byteCount } }
    return bytes > bytesMax || isCancelled.load(ordering: .relaxed) ? 0 : rowsMax - rowCount
  }
}
