/// An element of an `IndexedHeap`.
package protocol IndexedHeapElement {
  func precedes(_ other: Self) -> Bool
  /// Tells the element its index, by which it can be removed.
  func didMove(to index: Int)
}

/// A binary min-heap from which any element can be removed in O(log n).
package struct IndexedHeap<Element: IndexedHeapElement> {
  private(set) var elements: [Element] = []

  package init() {}

  package var first: Element? { elements.first }

  package mutating func insert(_ element: Element) {
    elements.append(element)
    sift(element, from: elements.count - 1)
  }

  package mutating func remove(at index: Int) {
    let last = elements.removeLast()
    if index < elements.count { sift(last, from: index) }
  }

  /// Puts an element into the hole at `start`, and moves it up or down until the heap is in order.
  private mutating func sift(_ element: Element, from start: Int) {
    var hole = start
    while hole > 0, element.precedes(elements[(hole - 1) / 2]) {
      put(elements[(hole - 1) / 2], at: hole)
      hole = (hole - 1) / 2
    }
    while 2 * hole + 1 < elements.count {
      var child = 2 * hole + 1
      if child + 1 < elements.count, elements[child + 1].precedes(elements[child]) { child += 1 }
      guard elements[child].precedes(element) else { break }
      put(elements[child], at: hole)
      hole = child
    }
    put(element, at: hole)
  }

  private mutating func put(_ element: Element, at index: Int) {
    elements[index] = element
    element.didMove(to: index)
  }
}
