import CKernels
import WeirHost
import WeirTables

/// Memory that the decoder reuses from page to page. It comes from the checked pool, and is followed by the padding
/// that the kernels of `pages.h` need.
final class PageMemory {
  private var buffer: Buffer?

  /// Returns room for `count` elements. The earlier contents are lost.
  /// - Throws: `.memory`.
  /// - Precondition: neither number is negative, and their product is below 2^62.
  @inline(never)
  func reserve(_ count: Int, width: Int = 1) throws -> UnsafeMutableRawPointer {
    precondition(count >= 0 && width >= 0, "room for \(count) elements of \(width) bytes")
    let size: Int = count * width + Int(WEIR_PAGE_PADDING)
    if let buffer, buffer.byteCapacity >= size { return buffer.base }
    buffer = nil
    let larger = try Buffer(byteCapacity: size, grows: true)
    buffer = larger
    return larger.base
  }

  func integers(_ count: Int) throws -> UnsafeMutablePointer<Int32> {
    try reserve(count, width: 4).assumingMemoryBound(to: Int32.self)
  }

  func spans(_ count: Int) throws -> UnsafeMutablePointer<weir_span> {
    try reserve(count, width: MemoryLayout<weir_span>.stride).assumingMemoryBound(to: weir_span.self)
  }
}

/// A page of a Parquet file contradicts itself or the footer.
struct PageDamage: Error {
  let reason: String
  private(set) var isWrongChecksum: Bool = false

  static let wrongChecksum: PageDamage = {
    var damage: PageDamage = PageDamage("a page has a wrong checksum")
    damage.isWrongChecksum = true
    return damage
  }()

  init(_ reason: String) { self.reason = reason }

  func error(in path: String) -> KernelError {
    guard isWrongChecksum else { return .damagedParquet(path, reason) }
    // The setting is part of the text, because `catch` drops hints.
    return KernelError(
      .io,
      "'\(path)' is damaged (\(reason)); copy or write it again, or use the setting `verifyParquetChecksums=false` "
        + "to read values that may be wrong")
  }
}

/// The unread bytes of a page, which lie in a `PageMemory`.
struct PageBytes {
  private(set) var start: UnsafePointer<UInt8>
  private(set) var count: Int

  init(_ start: UnsafeRawPointer, count: Int) {
    self.start = start.assumingMemoryBound(to: UInt8.self)
    self.count = count
  }

  var buffer: UnsafeRawBufferPointer { UnsafeRawBufferPointer(start: start, count: count) }

  mutating func take(_ size: Int) throws -> PageBytes {
    guard size >= 0, size <= count else { throw Self.tooShort() }
    defer {
      start += size
      count &-= size
    }
    return PageBytes(start, count: size)
  }

  /// Takes a length of four bytes, and then so many bytes.
  mutating func takeCounted() throws -> PageBytes {
    try take(Int(UnsafeRawPointer(try take(4).start).loadUnaligned(as: UInt32.self)))
  }

  @inline(never)
  private static func tooShort() -> any Error { PageDamage("a page is shorter than its values") }
}
