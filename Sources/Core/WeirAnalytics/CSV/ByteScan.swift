import CKernels
import WeirTables

/// Counting and searching bytes, as many at a time as the machine compares.
enum ByteScan {
  /// How often two bytes occur in `[start, end)`, and whether all bytes there are ASCII.
  static func count(
    _ first: UInt8, _ second: UInt8, from start: UnsafePointer<UInt8>, to end: UnsafePointer<UInt8>
  ) -> (Int, Int, isASCII: Bool) {
    var counts: (Int, Int) = (0, 0)
    let isASCII: Int32 = withUnsafeMutableBytes(of: &counts) {
      weir_count_bytes(start, max(end - start, 0), first, second, $0.baseAddress?.assumingMemoryBound(to: Int.self))
    }
    return (counts.0, counts.1, isASCII != 0)
  }

  /// Behind the first `\n` at or after `position`; `end` when there is none.
  static func nextLine(_ position: UnsafePointer<UInt8>, _ end: UnsafePointer<UInt8>) -> UnsafePointer<UInt8> {
    guard position < end, let found = memchr(position, 10, end - position) else { return end }
    return UnsafePointer(found.assumingMemoryBound(to: UInt8.self)) + 1
  }
}
