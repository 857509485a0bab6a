/// An element of a `MinHeap`.
@usableFromInline
package protocol MinHeapElement {
  func precedes(_ other: Self) -> Bool
  /// Tells the element its index, by which it can be removed.
  func didMove(to index: Int)
}

extension MinHeapElement {
  @inlinable package func didMove(to index: Int) {}
}

/// A binary min-heap from which any element can be removed in O(log n).
@usableFromInline
package struct MinHeap<Element: MinHeapElement> {
  @usableFromInline var storage: [Element]

  @inlinable package init() { storage = [] }

  /// In the order of the heap: inserting them one after the other gives this heap again.
  @inlinable package var elements: [Element] { storage }

  @inlinable package var first: Element? { storage.first }

  @inlinable package mutating func insert(_ element: Element) {
    storage.append(element)
    sift(element, from: storage.count - 1)
  }

  @inlinable package mutating func remove(at index: Int) {
    let last = storage.removeLast()
    if index < storage.count { sift(last, from: index) }
  }

  @inlinable package mutating func popFirst() -> Element? {
    guard let first else { return nil }
    remove(at: 0)
    return first
  }

  /// Puts an element into the hole at `start`, and moves it up or down until the heap is in order.
  @inlinable mutating func sift(_ element: Element, from start: Int) {
    var hole = start
    while hole > 0, element.precedes(storage[(hole - 1) / 2]) {
      put(storage[(hole - 1) / 2], at: hole)
      hole = (hole - 1) / 2
    }
    while 2 * hole + 1 < storage.count {
      var child = 2 * hole + 1
      if child + 1 < storage.count, storage[child + 1].precedes(storage[child]) { child += 1 }
      guard storage[child].precedes(element) else { break }
      put(storage[child], at: hole)
      hole = child
    }
    put(element, at: hole)
  }

  @inlinable mutating func put(_ element: Element, at index: Int) {
    storage[index] = element
    element.didMove(to: index)
  }
}
