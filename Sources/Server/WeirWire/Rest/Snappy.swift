import CKernels
import WeirTables

/// The block format of Snappy, in which Prometheus sends and reads its messages.
package enum Snappy {
  /// - Parameter admit: is told the size of the result before it is allocated, and may refuse it.
  /// - Throws: `.value` for bytes that are no block.
  package static func decompress(_ block: [UInt8], admit: (Int) throws -> Void) throws -> [UInt8] {
    let invalid = KernelError.value("the body is not compressed with Snappy")
    let size = Int(weir_snappy_size(block, block.count))
    guard size >= 0 else { throw invalid }
    try admit(size)
    return try [UInt8](unsafeUninitializedCapacity: size) { output, count in
      guard weir_snappy_decompress(block, block.count, output.baseAddress, size) else { throw invalid }
      count = size
    }
  }

  package static func compress(_ bytes: [UInt8]) -> [UInt8] {
    [UInt8](unsafeUninitializedCapacity: weir_snappy_bound(bytes.count)) { block, count in
      count = weir_snappy_compress(bytes, bytes.count, block.baseAddress)
    }
  }
}
