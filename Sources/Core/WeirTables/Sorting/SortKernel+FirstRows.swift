import WeirHost

extension SortKernel {
  /// How few rows, as a part of all, are found by a heap instead of sorting.
  private static let heapShare = 32

  /// The first `count` rows of the sorted order, or all when there are fewer.
  package static func firstRows(_ count: Int, keys: [SortKey], threads: any Threads = SerialThreads()) throws -> [Int] {
    guard let rows = keys.first?.vector.count, count < rows else { return try order(keys: keys, threads: threads) }
    guard count > 0 else { return [] }
    if keys.allSatisfy({ $0.vector.count == rows }), let candidates = try candidates(count, keys, threads) {
      let few = try keys.map {
        SortKey(try $0.vector.gather(candidates), descending: $0.descending, nullsFirst: $0.nullsFirst)
      }
      return FirstRowsHeap(try packed(few, threads), capacity: count).rows(of: candidates.count).map { candidates[$0] }
    }
    let codes = try packed(keys, threads)
    guard count < rows / heapShare, keys.allSatisfy({ $0.vector.count == rows }) else {
      return Array(try order(keys: keys, threads: threads).prefix(count))
    }
    return FirstRowsHeap(codes, capacity: count).rows(of: rows)
  }

  /// Ascending rows, among them the first `count` of the sorted order; nil when few cannot be told from the others.
  ///
  /// The best value of each block is found first. The `count` best of those bound the rows that are needed.
  private static func candidates(_ count: Int, _ keys: [SortKey], _ threads: any Threads) throws -> [Int]? {
    let (key, rows) = (keys[0], keys[0].vector.count)
    let blockRows = min(1024, rows / count / 16 / 64 * 64)
    guard blockRows > 0, key.nullsFirst == nil, CodeRange.takes(key.vector) else { return nil }
    let blockCount = (rows + blockRows - 1) / blockRows
    let step = Reduction.morselRows / blockRows
    func range(_ block: Int) -> Range<Int> { block * blockRows..<min(rows, (block + 1) * blockRows) }
    let bests = try CodeColumn(blockCount, SerialThreads()) { blocks, target in
      Reduction.perform((blocks.count + step - 1) / step, rows, threads) { morsel in
        for block in blocks.dropFirst(morsel * step).prefix(step) {
          let found = CodeRange(key.vector, range(block))
          target[block] = key.descending ? ~found.greatest : found.hasNull ? 0 : found.least ?? 0
        }
      }
    }
    let best = FirstRowsHeap([OrderedCodes(bests, SerialThreads())], capacity: count).rows(of: blockCount)
    let bound = bests[best[count - 1]]
    // Further keys decide among equal values of the first.
    let blocks = keys.count == 1 ? best.sorted() : (0..<blockCount).filter { bests[$0] <= bound }
    guard blocks.count * 4 <= blockCount else { return nil }
    var found: [Int] = []
    for block in blocks { append(range(block), of: key, upTo: bound, to: &found) }
    return found
  }

  /// Appends the rows whose codes are at most `bound`.
  private static func append(_ rows: Range<Int>, of key: SortKey, upTo bound: UInt64, to found: inout [Int]) {
    let direction = CodeDirection(descending: key.descending)
    @inline(__always) func scan<Element: OrderedElement>(_ values: UnsafeMutablePointer<Element>) {
      for row in rows where direction.turned(values[row].orderCode) <= bound { found.append(row) }
    }
    switch key.vector.storage {
    case .int32: scan(key.vector.pointer(Int32.self))
    case .int64: scan(key.vector.pointer(Int64.self))
    default: scan(key.vector.pointer(Double.self))
    }
  }
}

/// The rows with the smallest codes, the largest of them on top, where it is compared with each row that comes.
private struct FirstRowsHeap {
  private let keys: [OrderedCodes]
  private let capacity: Int
  private var heap: [Int] = []

  init(_ keys: [OrderedCodes], capacity: Int) {
    self.keys = keys
    self.capacity = capacity
    heap.reserveCapacity(capacity)
  }

  /// - Returns: the kept ones among `0..<count` in sorted order.
  func rows(of count: Int) -> [Int] {
    var own = self
    keys[0].codes.withUnsafeBufferPointer { codes in
      // Most rows are refused by the first key alone.
      var bound = UInt64.max
      // In rows that are sorted the other way, such as times for the latest ones, each would replace a kept row.
      let isBackward = count > 0 && codes[count - 1] < codes[0]
      for row in stride(from: isBackward ? count - 1 : 0, to: isBackward ? -1 : count, by: isBackward ? -1 : 1)
      where codes[row] <= bound {
        own.add(row)
        if own.heap.count == capacity { bound = codes[own.heap[0]] }
      }
    }
    return own.heap.sortedInline { precedes($0, $1) }
  }

  private mutating func add(_ row: Int) {
    if heap.count < capacity {
      heap.append(row)
      siftUp(heap.count - 1)
    } else if precedes(row, heap[0]) {
      heap[0] = row
      siftDown(0)
    }
  }

  /// Equal rows keep their order.
  @inline(__always)
  private func precedes(_ left: Int, _ right: Int) -> Bool {
    for key in keys where key.codes[left] != key.codes[right] { return key.codes[left] < key.codes[right] }
    return left < right
  }

  private mutating func siftUp(_ start: Int) {
    var place = start
    while place > 0, precedes(heap[(place - 1) / 2], heap[place]) {
      heap.swapAt(place, (place - 1) / 2)
      place = (place - 1) / 2
    }
  }

  private mutating func siftDown(_ start: Int) {
    var place = start
    while true {
      var largest = place
      for child in 2 * place + 1...2 * place + 2 where child < heap.count && precedes(heap[largest], heap[child]) {
        largest = child
      }
      guard largest != place else { return }
      heap.swapAt(place, largest)
      place = largest
    }
  }
}
