/// Plain values side by side, for loops over many rows: an array whose elements are read and written without checks.
final class PlainMemory<Element: BitwiseCopyable> {
  private(set) var base: UnsafeMutablePointer<Element>
  private(set) var count = 0
  private var capacity = 0

  init() { base = .allocate(capacity: 0) }

  deinit { base.deallocate() }

  /// Makes sure that there are `count` elements. Those that were there stay.
  func extend(to count: Int, with element: Element) {
    guard count > self.count else { return }
    if count > capacity {
      capacity = max(count, capacity * 2, 16)
      let fresh = UnsafeMutablePointer<Element>.allocate(capacity: capacity)
      fresh.initialize(from: base, count: self.count)
      base.deallocate()
      base = fresh
    }
    (base + self.count).initialize(repeating: element, count: count - self.count)
    self.count = count
  }

  /// Keeps the elements with these indices, in this order.
  /// - Precondition: the indices ascend.
  func keep(_ indices: [Int]) {
    for (place, index) in indices.enumerated() { base[place] = base[index] }
    count = indices.count
  }

  /// Takes the elements of another one, which gets those that were here.
  func exchange(with other: PlainMemory) {
    swap(&base, &other.base)
    swap(&count, &other.count)
    swap(&capacity, &other.capacity)
  }

  subscript(index: Int) -> Element {
    @inline(__always) get { base[index] }
    @inline(__always) set { base[index] = newValue }
  }
}
