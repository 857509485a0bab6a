import CKernels
import WeirTables

/// The checksum CRC-32 of IEEE 802.3.
package enum CRC32 {
  /// - Parameter start: the checksum of the preceding bytes.
  package static func checksum(_ bytes: TextBytes, start: UInt32) -> UInt32 {
    weir_crc32(bytes.baseAddress, bytes.count, start)
  }
}
