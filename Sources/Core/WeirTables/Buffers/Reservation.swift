import CKernels
import Synchronization
import WeirHost

/// Address space into which a large column of a table grows without moving, also while snapshots share it. Only the
/// committed part counts as memory.
enum Reservation {
  /// Memory is committed in huge pages.
  private static let pageLog: Int = 21
  /// A column that is expected to fill a page moves at the first size, and any other column at the second.
  private static let bytesMin: (expected: Int, other: Int) = (1 << 18, 1 << 22)
  /// A column gets room for 64 times its size, unless it is expected to need more.
  private static let growthLog: Int = 6
  private static let logMax: Int = 38
  /// An eighth of the address space of a process.
  private static let totalBytesMax: Int = 1 << 44
  private static let totalBytes: Atomic<Int> = Atomic(0)

  /// The binary logarithm of a size, rounded up.
  static func log(_ bytes: Int) -> Int { Int.bitWidth - (max(bytes, 2) - 1).leadingZeroBitCount }

  /// - Returns: the address and the logarithm of the size; nil where the column has to do without.
  static func make(for bytes: Int, expectedLog: UInt8) -> (UnsafeMutableRawPointer, UInt8)? {
    // Under `ulimit`, address space is as scarce as memory.
    guard expectedLog > 0, bytes >= (expectedLog >= pageLog ? bytesMin.expected : bytesMin.other),
      AddressSpace.bytesMax == .max
    else { return nil }
    let size: Int = min(max(Int(expectedLog), log(bytes) + growthLog), logMax)
    if totalBytes.add(1 << size, ordering: .relaxed).newValue <= totalBytesMax, let base = weir_reserve_pages(1 << size)
    {
      return (base, UInt8(size))
    }
    totalBytes.subtract(1 << size, ordering: .relaxed)
    return nil
  }

  /// Makes at least `bytes` bytes writable, and returns their number.
  /// - Throws: `.memory`, `.interrupted`
  static func commit(_ start: UnsafeMutableRawPointer, bytes: Int) throws -> Int {
    let whole: Int = ((bytes - 1) >> pageLog + 1) << pageLog
    try BufferPool.count(whole) { weir_commit_pages(start, whole) != 0 }
    return whole
  }

  static func release(_ base: UnsafeMutableRawPointer, log: UInt8, committed: Int) {
    weir_unmap_pages(base, 1 << Int(log))
    totalBytes.subtract(1 << Int(log), ordering: .relaxed)
    BufferPool.uncount(committed)
  }
}

extension Vector {
  /// Marks a column that is going to grow, perhaps to so many rows. It takes no memory.
  package func expect(rowCount: Int) {
    if let symbols = self as? SymbolVector { return symbols.codes.expect(rowCount: rowCount) }
    if let lists = self as? ArrayVector { return lists.values.expect(rowCount: rowCount) }
    guard let fixed = self as? FixedVector else { return }
    let bytes: Int = min(max(rowCount, 0), Table.rowsMax) * storage.width
    fixed.buffer.expectedLog.max(UInt8(Reservation.log(bytes)), ordering: .relaxed)
  }
}
