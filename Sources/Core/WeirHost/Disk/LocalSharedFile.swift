import CLibrary

/// A file that is written through memory shared with it: a write is a copy, not a system call.
///
/// The written bytes outlive the process at once, and the machine after `sync()`. The file grows in steps, so zeros may
/// follow the last written byte. One thread at a time writes.
final class LocalSharedFile: OpenFile, @unchecked Sendable {
  // Unchecked: only the writing thread uses the window.
  private let file: LocalFile
  private var window = UnsafeMutableRawBufferPointer(start: nil, count: 0)
  /// Notices a page of the window that the device or the file system refuses.
  private var region: WatchedRegion?
  /// The offset in the file at which the window begins.
  private var windowStart = 0
  /// A write beyond this offset tells `DiskReserve` how much of the file is used.
  private var notedEnd: Int = 0

  /// Large enough that growing costs little per byte, small enough that an idle file wastes little.
  private static let windowBytes = 4 << 20
  /// Windows begin at multiples of it: a multiple of every page size in use.
  private static let alignment = 1 << 16

  init(_ path: String) throws(HostError) { file = try LocalFile(path, flags: O_RDWR, growsAhead: true) }

  deinit { unmap() }

  var path: String { file.path }

  func read(into buffer: UnsafeMutableRawBufferPointer, at offset: Int) throws(HostError) -> Int {
    try file.read(into: buffer, at: offset)
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) throws(HostError) {
    guard let source = bytes.baseAddress else { return }
    if offset + bytes.count > notedEnd {
      notedEnd = offset + bytes.count + Self.alignment / 2
      try DiskReserve.willFill(file, upTo: offset + bytes.count)
    }
    if offset < windowStart || offset + bytes.count > windowStart + window.count {
      try moveWindow(to: offset, byteCount: bytes.count)
    }
    if DiskSnapshot.isOpen {
      try DiskSnapshot.changing(keep: { $0.keepBytes(offset..<offset + bytes.count, of: file) }) {
        store(source, count: bytes.count, at: offset)
      }
    } else {
      store(source, count: bytes.count, at: offset)
    }
    guard region?.hasLostBytes == true else { return }
    unmap()
    // A system call replaces a page that cannot be read, or else tells the reason.
    try file.write(bytes, at: offset)
  }

  @inline(__always)
  private func store(_ source: UnsafeRawPointer, count: Int, at offset: Int) {
    guard let start = window.baseAddress else { return }
    let target = start + (offset - windowStart)
    if count == MemoryLayout<UInt64>.size {
      // One instruction, so that a killed process has written all of it or nothing.
      target.storeBytes(of: source.loadUnaligned(as: UInt64.self), as: UInt64.self)
    } else {
      target.copyMemory(from: source, byteCount: count)
    }
  }

  private func moveWindow(to offset: Int, byteCount: Int) throws(HostError) {
    unmap()
    let start = offset / Self.alignment * Self.alignment
    let end = (offset + byteCount + Self.alignment - 1) / Self.alignment * Self.alignment
    var count = max(end - start, Self.windowBytes)
    do { try DiskReserve.withoutLoan { () throws(HostError) in try reserve(start + count) } } catch {
      guard error.cause == .diskFull else { throw error }
      // On a full disk the window ends with the file.
      try reserve(offset + byteCount)
      count = try file.size() - start
    }
    let region = mmap(nil, count, PROT_READ | PROT_WRITE, MAP_SHARED, file.descriptor, off_t(start))
    guard let region, region != MAP_FAILED else { throw .last("map", path) }
    (window, windowStart) = (UnsafeMutableRawBufferPointer(start: region, count: count), start)
    self.region = WatchedRegion.watch(UnsafeRawBufferPointer(window))
  }

  /// Makes the file longer with zeros that are written. Writing to a hole of a full disk would end the process.
  private func reserve(_ size: Int) throws(HostError) {
    var end = try file.size()
    let zeros = UnsafeMutableRawBufferPointer.allocate(byteCount: 1 << 20, alignment: 64)
    defer { zeros.deallocate() }
    zeros.initializeMemory(as: UInt8.self, repeating: 0)
    while end < size {
      let count = min(zeros.count, size - end)
      try file.write(UnsafeRawBufferPointer(rebasing: zeros[..<count]), at: end)
      end += count
    }
  }

  private func unmap() {
    region.take()?.endWatching()
    if let start = window.baseAddress { munmap(start, window.count) }
    window = UnsafeMutableRawBufferPointer(start: nil, count: 0)
  }

  func size() throws(HostError) -> Int { try file.size() }

  func truncate(to size: Int) throws(HostError) {
    unmap()
    try file.truncate(to: size)
  }

  func sync() throws(HostError) { try file.sync() }
}
