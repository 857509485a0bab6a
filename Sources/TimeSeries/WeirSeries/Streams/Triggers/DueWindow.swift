import WeirHost

/// A window, and a time at which something of it is due.
struct DueWindow: MinHeapElement {
  let time: Int64
  let partition: Int
  let start: Int64

  func precedes(_ other: DueWindow) -> Bool { time < other.time }
}

extension MinHeap<DueWindow> {
  /// Removes the earliest window if its time is before `limit`.
  mutating func pop(before limit: Int64) -> DueWindow? { first?.time ?? .max < limit ? popFirst() : nil }

  /// - Parameter number: returns the new number of a partition; nil for one whose windows are left out.
  func renumbered(_ number: (Int) -> Int?) -> Self {
    var heap = Self()
    for entry in elements {
      guard let new = number(entry.partition) else { continue }
      heap.insert(DueWindow(time: entry.time, partition: new, start: entry.start))
    }
    return heap
  }
}
