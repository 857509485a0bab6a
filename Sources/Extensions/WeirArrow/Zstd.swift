import CZstd
import Synchronization
import WeirTables

/// The frames of libzstd.
enum Zstd {
  /// The addresses of the contexts for decompression that no thread is using.
  private static let idleContexts: Mutex<[UInt]> = Mutex([])

  static func compress(_ source: UnsafeRawBufferPointer, level: Int) throws -> [UInt8] {
    let capacity: Int = ZSTD_compressBound(source.count)
    return try [UInt8](unsafeUninitializedCapacity: capacity) { bytes, count in
      let size: Int = ZSTD_compress(
        bytes.baseAddress, capacity, source.baseAddress, source.count, Int32(clamping: level))
      guard size >= 0 else { throw KernelError(.io, "zstd has failed with the code \(-size)") }
      count = size
    }
  }

  /// - Returns: the number of bytes written; negative if `source` is damaged or does not fit.
  static func decompress(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) throws -> Int {
    let idle: OpaquePointer? = idleContexts.withLock { $0.popLast() }.flatMap(OpaquePointer.init(bitPattern:))
    guard let context = idle ?? ZSTD_createDCtx() else { throw KernelError.memory("there is no memory for zstd") }
    let address: UInt = UInt(bitPattern: context)
    defer { idleContexts.withLock { $0.append(address) } }
    return ZSTD_decompressDCtx(context, target.baseAddress, target.count, source.baseAddress, source.count)
  }
}
