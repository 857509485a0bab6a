import CKernels
import WeirHost
import WeirLog
import WeirTables

/// The compression of the pages of a Parquet file, with the numbers that the footer has for it.
///
/// - Source: `Compression.md` of apache/parquet-format.
enum ParquetCodec: Int32 {
  case none, snappy, gzip, lzo, brotli
  /// LZ4 blocks in Hadoop's framing. Early writers left the framing out.
  case lz4
  case zstd, lz4Raw

  /// Whether Weir can decompress such pages without DuckDB.
  var isAvailable: Bool {
    switch self {
    case .lzo, .brotli: false
    case .none, .snappy, .gzip, .lz4, .lz4Raw, .zstd: true
    }
  }

  var name: String { self == .lz4Raw ? "lz4_raw" : "\(self)" }

  /// No page shrinks by more than this factor, so a greater size in its header is damage.
  var ratioMax: Int {
    switch self {
    case .none: 1
    case .snappy: 22
    case .lz4, .lz4Raw: 255
    case .gzip: 1032
    case .zstd, .lzo, .brotli: 1 << 15
    }
  }

  /// Fills all of `target`, and touches no other byte. Any thread may call this.
  /// - Throws: `.io` if `source` is damaged or has another size, `.unsupported` unless `isAvailable`.
  func decompress(_ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer) throws {
    // A page of version 2 that has only nulls may have no compressed bytes at all.
    if source.isEmpty, target.isEmpty { return }
    let isWhole: Bool
    switch self {
    case .none:
      isWhole = source.count == target.count
      if isWhole { target.copyMemory(from: source) }
    case .snappy: isWhole = weir_snappy_decompress(source.baseAddress, source.count, target.baseAddress, target.count)
    case .gzip: isWhole = try GzipStream.decompress(source, into: target)
    case .zstd: isWhole = try Zstd.decompress(source, into: target) == target.count
    case .lz4 where Self.decompressHadoopFrames(source, into: target): isWhole = true
    case .lz4, .lz4Raw: isWhole = LZ4Block.decompress(source, into: target) == target.count
    case .lzo, .brotli: throw KernelError.unsupported("Weir does not decompress \(name)")
    }
    guard isWhole else { throw KernelError(.io, "a page that is compressed with \(name) is damaged") }
  }

  /// - Precondition: `source` has fewer than 2^31 bytes.
  func compress(_ source: UnsafeRawBufferPointer) throws -> [UInt8] {
    switch self {
    case .none: return [UInt8](source)
    case .snappy:
      return [UInt8](unsafeUninitializedCapacity: weir_snappy_bound(source.count)) { block, count in
        count = weir_snappy_compress(source.baseAddress, source.count, block.baseAddress)
      }
    case .gzip: return try GzipStream(compressing: true).compress(source, endsMember: true)
    case .zstd: return try Zstd.compress(source, level: 3)
    case .lz4Raw:
      guard let block = LZ4Block.block(source) else { throw KernelError.range("a page is too large for LZ4") }
      return block
    case .lzo, .brotli, .lz4: throw KernelError.unsupported("Weir does not compress with \(name)")
    }
  }

  /// A frame has the sizes of its plain and compressed bytes, in big-endian order, and then a block.
  private static func decompressHadoopFrames(
    _ source: UnsafeRawBufferPointer, into target: UnsafeMutableRawBufferPointer
  ) -> Bool {
    var (position, written): (Int, Int) = (0, 0)
    while source.count - position >= 8 {
      let size = Int(source.loadUnaligned(fromByteOffset: position, as: UInt32.self).bigEndian)
      let count = Int(source.loadUnaligned(fromByteOffset: position + 4, as: UInt32.self).bigEndian)
      position += 8
      guard count <= source.count - position, size <= target.count - written else { return false }
      let block = UnsafeRawBufferPointer(rebasing: source[position..<position + count])
      let part = UnsafeMutableRawBufferPointer(rebasing: target[written..<written + size])
      guard LZ4Block.decompress(block, into: part) == size else { return false }
      position += count
      written += size
    }
    return position == source.count && written == target.count
  }
}
