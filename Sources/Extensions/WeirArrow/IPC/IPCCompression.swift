import WeirHost
import WeirLog
import WeirTables

/// The compression of the buffers of an Arrow IPC batch.
enum IPCCompression: Int {
  case lz4Frame, zstd

  /// No buffer shrinks by more than this factor: a block of zstd has 128 KiB, and takes at least 4 bytes.
  static let ratioMax = 1 << 15
  static let damaged = KernelError.invalidArrow("a compressed buffer is damaged")

  /// Returns the size of `source`, and then its compressed bytes.
  /// - Parameter level: the level of zstd.
  func compress(_ source: UnsafeRawBufferPointer, level: Int) throws -> [UInt8] {
    let size = [UInt8](littleEndian: source.count, width: 8)
    guard self == .zstd else { return size + Self.frame(of: source) }
    return size + (try Zstd.compress(source, level: level))
  }

  private static func frame(of source: UnsafeRawBufferPointer) -> [UInt8] {
    // The header declares independent blocks of up to 4 MiB, and ends with its checksum.
    var frame: [UInt8] = [0x04, 0x22, 0x4D, 0x18, 0x60, 0x70, 0x73]
    for start in stride(from: 0, to: source.count, by: 4 << 20) {
      let plain = UnsafeRawBufferPointer(rebasing: source[start...].prefix(4 << 20))
      let block: [UInt8]? = LZ4Block.compress(plain)
      frame += [UInt8](littleEndian: block?.count ?? plain.count | 0x8000_0000, width: 4)
      frame += block ?? Array(plain)
    }
    return frame + [0, 0, 0, 0]
  }

  /// Fills all of `target`.
  /// - Throws: `.value` for damaged bytes, `.unsupported` without the library of zstd.
  func expand(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) throws {
    let count =
      switch self {
      case .lz4Frame: try Self.expandFrame(source, into: target)
      case .zstd: try Zstd.decompress(source, into: target)
      }
    guard count == target.count else { throw Self.damaged }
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
