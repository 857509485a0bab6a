import WeirTables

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
    windows.sortInline { ($0.partition, $0.start) < ($1.partition, $1.start) }
    var last: WindowID?
    windows.removeAll { window in
      defer { last = window }
      return window == last
    }
    sortedCount = windows.count
    return windows
  }

  mutating func contains(_ start: Int64, in partition: Int) -> Bool {
    let all = sorted()
    let index = all.partitionPoint(where: { ($0.partition, $0.start) < (partition, start) })
    return index < all.count && all[index] == WindowID(partition: partition, start: start)
  }

  mutating func removeAll() {
    guard !isEmpty else { return }
    windows.removeAll(keepingCapacity: windows.count < 1 << 10)
    sortedCount = 0
  }

  /// Removes and returns some windows, in the order of `sorted`.
  mutating func take(where isTaken: (WindowID) -> Bool) -> [WindowID] {
    let taken = sorted().filter(isTaken)
    if !taken.isEmpty { windows.removeAll(where: isTaken) }
    sortedCount = windows.count
    return taken
  }

  /// Removes the first windows of `sorted`.
  mutating func removeFirst(_ count: Int) {
    windows = Array(sorted().dropFirst(count))
    sortedCount = windows.count
  }
}
