import CKernels
import WeirTables

/// Counting and searching bytes, as many at a time as the machine compares.
enum ByteScan {
  /// How often two bytes occur in `[start, end)`.
  static func count(
    _ first: UInt8, _ second: UInt8, from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>
  ) -> (Int, Int) {
    var counts: (Int, Int) = (0, 0)
    withUnsafeMutableBytes(of: &counts) {
      weir_count_bytes(start, max(end - start, 0), first, second, $0.baseAddress?.assumingMemoryBound(to: Int.self))
    }
    return counts
  }

  /// Behind the first `\n` at or after `position`; `end` when there is none.
  static func nextLine(_ position: UnsafePointer<UInt8>, _ end: UnsafePointer<UInt8>) -> UnsafePointer<UInt8> {
    guard position < end, let found = memchr(position, 10, end - position) else { return end }
    return UnsafePointer(found.assumingMemoryBound(to: UInt8.self)) + 1
  }
}
