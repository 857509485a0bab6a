import Synchronization
import WeirTables

/// Bounds the memory of the segment indexes of a process. The oldest index goes first, unless it was read again since
/// its last turn (the second-chance algorithm). All go when memory is short.
enum SegmentIndexCache {
  private struct Entry: Sendable {
    weak var segment: Segment?
  }

  private struct Queue {
    var entries: [Entry] = []
    /// The number of entries at which those of released segments are removed.
    var purgeCount = 1024
  }

  private static let queue = Mutex(Queue())
  private static let total = Atomic(0)
  private static let registration: Void = BufferPool.addCache {
    queue.withLock { shrink(&$0, to: 0, sparesUsed: false) }
  }

  static var byteCount: Int { total.load(ordering: .relaxed) }
  private static var bytesMax: Int { min(128 << 20, MemoryLimit.bytes / 16) }

  /// Called when a segment has loaded its index.
  static func add(_ segment: Segment, byteCount: Int) {
    _ = registration
    total.add(byteCount, ordering: .relaxed)
    queue.withLock { queue in
      queue.entries.append(Entry(segment: segment))
      if queue.entries.count >= queue.purgeCount {
        queue.entries.removeAll { $0.segment == nil }
        queue.purgeCount = max(1024, 2 * queue.entries.count)
      }
      guard Self.byteCount > bytesMax else { return }
      for sparesUsed in [true, false] { shrink(&queue, to: bytesMax / 8 * 7, sparesUsed: sparesUsed) }
    }
  }

  /// Called when a segment has let its index go.
  static func subtract(_ byteCount: Int) { total.subtract(byteCount, ordering: .relaxed) }

  private static func shrink(_ queue: inout Queue, to bytes: Int, sparesUsed: Bool) {
    var spared: [Entry] = []
    var count = 0
    while count < queue.entries.count, byteCount > bytes {
      if queue.entries[count].segment?.unload(sparesUsed: sparesUsed) == false { spared.append(queue.entries[count]) }
      count += 1
    }
    queue.entries.removeFirst(count)
    queue.entries += spared
  }
}
