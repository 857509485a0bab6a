import CLibrary

/// A file mapped into memory for as long as this object lives.
///
/// When another process truncates the file, or the device fails, reading it kills this process (`SIGBUS`), unless
/// `watch` was called. The mapping is private: writes to the memory do not change the file.
package final class MappedFile: @unchecked Sendable {
  // `@unchecked`: the pointer is valid until deinit, and only a sole owner writes through it.
  private enum Owner { case mapping, allocation, nobody }

  package let bytes: UnsafeRawBufferPointer
  private let owner: Owner
  private var region: WatchedRegion?

  /// Whether the file has become shorter since `watch`; zeros stand for the bytes that are lost.
  package var hasLostBytes: Bool { region?.hasLostBytes ?? false }
  /// The offset of the first of those zeros; `Int.max` if there are none.
  package var lostOffset: Int { region?.lostOffset ?? .max }

  /// Takes over a region that `mmap` gave.
  init(mapping: UnsafeMutableRawPointer, count: Int) {
    bytes = UnsafeRawBufferPointer(start: mapping, count: count)
    owner = .mapping
  }

  /// Holds a copy of `source` instead of a mapping.
  package init(copying source: UnsafeRawBufferPointer) {
    guard !source.isEmpty else {
      bytes = UnsafeRawBufferPointer(start: nil, count: 0)
      owner = .nobody
      return
    }
    // Enough for any element. `malloc` cannot put a block with a greater alignment into the gap that an equal one has
    // left, so that memory would grow with each copy of the same file.
    let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: source.count, alignment: 16)
    copy.copyMemory(from: source)
    bytes = UnsafeRawBufferPointer(copy)
    owner = .allocation
  }

  /// Holds a copy of a part of a file instead of a mapping; nil if the file ends before that part does.
  package init?(reading range: Range<Int>, of file: any OpenFile) throws(HostError) {
    let copy = UnsafeMutableRawBufferPointer.allocate(byteCount: range.count, alignment: 16)
    bytes = UnsafeRawBufferPointer(copy)
    owner = .allocation
    guard try file.read(into: copy, at: range.lowerBound) == range.count else { return nil }
  }

  deinit {
    region?.endWatching()
    switch owner {
    case .mapping: munmap(UnsafeMutableRawPointer(mutating: bytes.baseAddress), bytes.count)
    case .allocation: bytes.deallocate()
    case .nobody: break
    }
  }

  /// Advises the kernel that the file is read once from start to end.
  package func willReadOnce() {
    guard owner == .mapping else { return }
    madvise(UnsafeMutableRawPointer(mutating: bytes.baseAddress), bytes.count, MADV_SEQUENTIAL)
  }

  /// Takes the pages of some bytes out of the resident memory. They are read again when they are touched.
  /// - Precondition: nobody has written to the memory.
  package func evict(from start: UnsafeRawPointer, to end: UnsafeRawPointer) {
    guard owner == .mapping, let base = bytes.baseAddress else { return }
    let page = sysconf(Int32(_SC_PAGESIZE))
    let first = max(start - base, 0) / page * page
    let last = min(end - base, bytes.count) / page * page
    if first < last { madvise(UnsafeMutableRawPointer(mutating: base + first), last - first, MADV_DONTNEED) }
  }

  /// Lets the file be read on when another process truncates it, or the device fails.
  /// - Precondition: no other thread uses this object yet.
  package func watch() {
    if owner == .mapping, region == nil { region = WatchedRegion.watch(bytes) }
  }
}

extension OpenFile {
  /// Maps a file of the machine's disk, which need not have a name.
  package func mapped() throws(HostError) -> MappedFile {
    guard let file = self as? LocalFile else { throw HostError("map", path: path, code: ENODEV) }
    return try file.map()
  }
}
