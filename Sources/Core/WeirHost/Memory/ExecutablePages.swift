import CLibrary
import Synchronization

/// Pages with machine code, which are freed with this object. They are never writable and executable together.
///
///     guard let pages = ExecutablePages(bytes) else { return }  // The caller goes on without machine code.
package final class ExecutablePages {
  /// The limit for all pages of the process.
  package static let totalBytesMax: Int = 64 << 20

  private static let totalBytes: Atomic<Int> = Atomic(0)
  private static let wasRefused: Atomic<Bool> = Atomic(false)

  /// Whether the system has refused to make pages executable. It is asked only once, because it may log each refusal.
  package static var areForbidden: Bool { wasRefused.load(ordering: .relaxed) }

  package let start: UnsafeMutableRawPointer
  private let byteCount: Int

  /// Nil when the limit is reached, when there is no memory, and when the system forbids executable pages.
  package init?(_ code: [UInt8]) {
    let pageSize: Int = sysconf(Int32(_SC_PAGESIZE))
    let size: Int = (code.count / pageSize + 1) * pageSize
    guard !Self.areForbidden else { return nil }
    guard Self.totalBytes.add(size, ordering: .relaxed).newValue <= Self.totalBytesMax,
      let pages = Self.map(code, size: size)
    else {
      Self.totalBytes.subtract(size, ordering: .relaxed)
      return nil
    }
    start = pages
    byteCount = size
  }

  deinit {
    munmap(start, byteCount)
    Self.totalBytes.subtract(byteCount, ordering: .relaxed)
  }

  private static func map(_ code: [UInt8], size: Int) -> UnsafeMutableRawPointer? {
    guard let pages = mmap(nil, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0), pages != MAP_FAILED
    else { return nil }
    pages.copyMemory(from: code, byteCount: code.count)
    if mprotect(pages, size, PROT_READ | PROT_EXEC) == 0 { return pages }
    if errno != ENOMEM { wasRefused.store(true, ordering: .relaxed) }
    munmap(pages, size)
    return nil
  }
}
