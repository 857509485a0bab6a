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
}
