import CDigests
import WeirTables

/// The message digest MD5, from libmd.
package struct MD5 {
  private var context: MD5_CTX = MD5_CTX()

  package init() { MD5Init(&context) }

  package mutating func update(_ bytes: some Sequence<UInt8>) {
    guard bytes.withContiguousStorageIfAvailable({ update($0) }) == nil else { return }
    Array(bytes).withUnsafeBufferPointer { update($0) }
  }

  /// Adds bytes. After an interruption the digest is incomplete; the evaluator then throws before a script can see it.
  package mutating func update(_ bytes: TextBytes) { SecureHash.add(bytes, to: &context, by: MD5Update) }

  /// The digest; its first byte is the most significant.
  package mutating func finish() -> Wide {
    var words: (UInt64, UInt64) = (0, 0)
    withUnsafeMutableBytes(of: &words) { MD5Final($0.assumingMemoryBound(to: UInt8.self).baseAddress, &context) }
    return Wide(low: UInt64(bigEndian: words.1), high: UInt64(bigEndian: words.0))
  }
}
