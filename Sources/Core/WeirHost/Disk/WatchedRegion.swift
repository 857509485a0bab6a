import CLibrary
import Synchronization

/// The memory of a mapped file that another process may truncate, or that the device may fail to deliver.
///
/// Touching such a page raises `SIGBUS`, which ends the process. The handler puts zeros there and in all later pages,
/// and marks the region instead. Its user reports the loss.
final class WatchedRegion: Sendable {
  private let start = Atomic<UInt>(0)
  private let end = Atomic<UInt>(0)
  private let lost = Atomic<Int>(.max)
  /// The region that was made before this one.
  private let next: WatchedRegion?

  /// The offset from which zeros stand for the bytes of the file; `Int.max` if none are lost.
  var lostOffset: Int { lost.load(ordering: .acquiring) }
  var hasLostBytes: Bool { lostOffset != .max }

  private init(next: WatchedRegion?) { self.next = next }

  /// Regions are never freed, because the handler may be at any of them. These are not in use.
  private static let idle = Mutex<(regions: [WatchedRegion], newest: WatchedRegion?)>(([], nil))
  /// The newest region, as an address: where the handler begins to search.
  private static let first = Atomic<UInt>(0)
  private static let pageBytes = UInt(sysconf(Int32(_SC_PAGESIZE)))
  nonisolated(unsafe) private static var inherited = sigaction()

  static func watch(_ bytes: UnsafeRawBufferPointer) -> WatchedRegion {
    _ = isHandling
    let region = idle.withLock { idle in
      if let region = idle.regions.popLast() { return region }
      let region = WatchedRegion(next: idle.newest)
      idle.newest = region
      first.store(UInt(bitPattern: Unmanaged.passUnretained(region).toOpaque()), ordering: .releasing)
      return region
    }
    region.lost.store(.max, ordering: .relaxed)
    region.end.store(UInt(bitPattern: bytes.baseAddress) + UInt(bytes.count), ordering: .relaxed)
    region.start.store(UInt(bitPattern: bytes.baseAddress), ordering: .releasing)
    return region
  }

  func endWatching() {
    start.store(.max, ordering: .releasing)
    WatchedRegion.idle.withLock { $0.regions.append(self) }
  }

  private static let isHandling: Bool = {
    // The handler must not be the one to initialise them.
    _ = (first.load(ordering: .relaxed), pageBytes)
    return handleFaults(of: SIGBUS, &inherited) { _, information, _ in
      let code = errno
      WatchedRegion.handleFault(at: information.map(faultAddress) ?? 0)
      errno = code
    }
  }()

  /// Only makes system calls that a signal handler may make.
  private static func handleFault(at address: UInt) {
    var next = UnsafeRawPointer(bitPattern: first.load(ordering: .acquiring)).map {
      Unmanaged<WatchedRegion>.fromOpaque($0).takeUnretainedValue()
    }
    while let region = next {
      if region.start.load(ordering: .acquiring) <= address, address < region.end.load(ordering: .relaxed) {
        if region.replaceBytes(from: address / pageBytes * pageBytes) { return }
        break
      }
      next = region.next
    }
    // The instruction runs again and meets the handler that was there before.
    sigaction(SIGBUS, &inherited, nil)
  }

  /// - Returns: false when the system refuses the memory.
  private func replaceBytes(from page: UInt) -> Bool {
    lost.min(Int(page - start.load(ordering: .relaxed)), ordering: .releasing)
    let count = Int(end.load(ordering: .relaxed) - page)
    let flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED
    return mmap(UnsafeMutableRawPointer(bitPattern: page), count, PROT_READ | PROT_WRITE, flags, -1, 0) != MAP_FAILED
  }
}
