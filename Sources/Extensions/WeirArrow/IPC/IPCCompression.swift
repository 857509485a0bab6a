import WeirHost
import WeirLog
import WeirTables

/// The compression of the buffers of an Arrow IPC batch.
enum IPCCompression: Int {
  case lz4Frame, zstd

  /// No buffer shrinks by more than this factor: a block of zstd has 128 KiB, and takes at least 4 bytes.
  static let ratioMax = 1 << 15
  static let damaged = KernelError.invalidArrow("a compressed buffer is damaged")

  private typealias Decompress = @convention(c) (UnsafeMutableRawPointer?, Int, UnsafeRawPointer?, Int) -> Int

  /// Fills all of `target`.
  /// - Throws: `.value` for damaged bytes, `.unsupported` without the library of zstd.
  func expand(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) throws {
    let count =
      switch self {
      case .lz4Frame: try Self.expandFrame(source, into: target)
      case .zstd: try Self.zstdFunction()(target.baseAddress, target.count, source.baseAddress, source.count)
      }
    guard count == target.count else { throw Self.damaged }
  }

  private static func zstdFunction() throws -> Decompress {
    do {
      guard DynamicLibrary.isSupported, let address = try DynamicLibrary("libzstd.so.1").symbol("ZSTD_decompress")
      else { throw KernelError.unsupported("this `weir` cannot load it") }
      return unsafeBitCast(address, to: Decompress.self)
    } catch let error as KernelError {
      throw KernelError(
        .unsupported, "the file needs the library of zstd: \(error.text)",
        hint: "install libzstd1, or write the file with LZ4 or without compression")
    }
  }

  /// Reads the blocks of a frame. Checksums, which Arrow's writers leave out, are passed over.
  /// - Source: `lz4_Frame_format.md` of the LZ4 project.
  private static func expandFrame(
    _ frame: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer
  ) throws -> Int {
    guard frame.count > 7, frame.starts(with: [0x04, 0x22, 0x4D, 0x18]) else { throw damaged }
    let hasSize = frame[4] & 0x08 != 0
    let checksumBytes = frame[4] & 0x10 != 0 ? 4 : 0
    var position = hasSize ? 15 : 7
    var written = 0
    while true {
      let word = Int(try frame.part(position, 4).loadUnaligned(as: UInt32.self))
      guard word != 0 else { return written }
      let block = try frame.part(position + 4, word & 0x7FFF_FFFF)
      position += 4 + block.count + checksumBytes
      if word >> 31 == 0 {
        guard let end = LZ4Block.decompress(block, into: target, after: written) else { throw damaged }
        written = end
      } else {
        guard block.count <= target.count - written else { throw damaged }
        UnsafeMutableRawBufferPointer(rebasing: target[written...]).copyMemory(from: block)
        written += block.count
      }
    }
  }
}
