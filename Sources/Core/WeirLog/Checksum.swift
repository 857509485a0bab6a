import CKernels
import WeirHost

/// CRC-32C, the checksum of all files that Weir writes for itself.
package enum Checksum {
  /// - Parameter start: the checksum of the preceding bytes.
  package static func of(_ bytes: UnsafeRawBufferPointer, start: UInt32 = 0) -> UInt32 {
    weir_crc32c(bytes.baseAddress?.assumingMemoryBound(to: UInt8.self), bytes.count, start)
  }

  package static func of(_ bytes: [UInt8], start: UInt32 = 0) -> UInt32 {
    bytes.withUnsafeBytes { of($0, start: start) }
  }

  /// The block size of `ofBlocks`: small enough to locate damage, large enough to need few checksums.
  package static let blockBytes = 1 << 20

  /// One checksum for each block of 1 MiB; the last block may be shorter.
  package static func ofBlocks(_ bytes: UnsafeRawBufferPointer) -> [UInt32] {
    guard let start = bytes.baseAddress, bytes.count > 0 else { return [] }
    let whole = bytes.count / blockBytes
    var checksums = [UInt32](repeating: 0, count: whole)
    weir_crc32c_blocks(start.assumingMemoryBound(to: UInt8.self), blockBytes, whole, &checksums)
    let rest = UnsafeRawBufferPointer(rebasing: bytes[(whole * blockBytes)...])
    if rest.count > 0 { checksums.append(of(rest)) }
    return checksums
  }
}
