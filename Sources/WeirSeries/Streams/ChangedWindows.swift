/// The windows of a stream that have changed since its last output.
struct ChangedWindows {
  /// The first `sortedCount` are ascending and distinct.
  private var windows: [WindowID] = []
  private var sortedCount = 0

  var isEmpty: Bool { windows.isEmpty }

  mutating func insert(_ start: Int64, in partition: Int) {
    insert(CollectionOfOne(WindowID(partition: partition, start: start)))
  }

  mutating func insert(_ more: some Sequence<WindowID>) {
    // Repeated windows take a bounded share of the memory.
    if windows.count > 2 * sortedCount + (1 << 16) { _ = sorted() }
    windows += more
  }

  /// All windows, by partition and start.
  mutating func sorted() -> [WindowID] {
    guard sortedCount < windows.count else { return windows }
    windows.sort { ($0.partition, $0.start) < ($1.partition, $1.start) }
    var last: WindowID?
    windows.removeAll { window in
      defer { last = window }
      return window == last
    }
    sortedCount = windows.count
    return windows
  }

  /// Removes and returns the windows that start before a tick, in the order of `sorted`.
  mutating func take(before tick: Int64) -> [WindowID] {
    let taken = sorted().filter { $0.start < tick }
    windows.removeAll { $0.start < tick }
    sortedCount = windows.count
    return taken
  }

  /// Removes the first windows of `sorted`.
  mutating func removeFirst(_ count: Int) {
    windows = Array(sorted().dropFirst(count))
    sortedCount = windows.count
  }
}
