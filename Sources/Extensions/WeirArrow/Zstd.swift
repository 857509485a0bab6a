import CKernels
import Synchronization
import WeirHost
import WeirTables

/// The library libzstd. The static binary and the wheel contain it, and other builds load it at its first use.
final class Zstd: Sendable {
  private typealias Compress = @convention(c) (UnsafeMutableRawPointer?, Int, UnsafeRawPointer?, Int, Int32) -> Int
  private typealias Decompress = @convention(c) (UInt, UnsafeMutableRawPointer?, Int, UnsafeRawPointer?, Int) -> Int
  private typealias MakeContext = @convention(c) () -> UInt

  private static let loaded: Result<Zstd, any Error> = Result { try Zstd() }

  private let compressFrame: Compress
  private let decompressFrames: Decompress
  private let makeContext: MakeContext
  /// The addresses of the contexts for decompression that no thread is using.
  private let idleContexts = Mutex<[UInt]>([])

  /// - Throws: `.unsupported` without the library.
  static var library: Zstd { get throws { try loaded.get() } }

  private init() throws {
    compressFrame = unsafeBitCast(try Self.function("ZSTD_compress"), to: Compress.self)
    decompressFrames = unsafeBitCast(try Self.function("ZSTD_decompressDCtx"), to: Decompress.self)
    makeContext = unsafeBitCast(try Self.function("ZSTD_createDCtx"), to: MakeContext.self)
  }

  private static func function(_ name: String) throws -> UnsafeMutableRawPointer {
    if weir_zstd_is_linked(), let address = weir_zstd_function(name) { return address }
    do {
      guard DynamicLibrary.isSupported, let address = try DynamicLibrary("libzstd.so.1").symbol(name)
      else { throw KernelError.unsupported("this `weir` cannot load it") }
      return address
    } catch let error as KernelError {
      throw KernelError(
        .unsupported, "the file needs the library of zstd: \(error.text)",
        hint: "install libzstd1, or write the file with LZ4 or without compression")
    }
  }

  func compress(_ source: UnsafeRawBufferPointer, level: Int) throws -> [UInt8] {
    // `ZSTD_COMPRESSBOUND`
    let capacity: Int = source.count + source.count >> 8 + 64
    return try [UInt8](unsafeUninitializedCapacity: capacity) { bytes, count in
      let size: Int = compressFrame(
        bytes.baseAddress, capacity, source.baseAddress, source.count, Int32(clamping: level))
      guard size >= 0 else { throw KernelError(.io, "zstd has failed with the code \(-size)") }
      count = size
    }
  }

  /// - Returns: the number of bytes written; negative if `source` is damaged or does not fit.
  func decompress(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) throws -> Int {
    let context: UInt = idleContexts.withLock { $0.popLast() } ?? makeContext()
    guard context != 0 else { throw KernelError.memory("there is no memory for zstd") }
    defer { idleContexts.withLock { $0.append(context) } }
    return decompressFrames(context, target.baseAddress, target.count, source.baseAddress, source.count)
  }
}
