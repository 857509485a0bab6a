import WeirTables

/// The values of a window in ascending order: blocks of sorted values, so that a step costs about the square root of
/// the window.
struct OrderedWindow {
  /// A full block is split in halves.
  private static let blockMax = 512

  /// Empty while the values would fit into one block: then `lasts` has all of them.
  private var blocks: [[Double]] = []
  /// The last value and the length of each block, in arrays of their own: a search for a block reads no other memory.
  private var lasts: [Double] = []
  private var counts: [Int] = []
  private(set) var count = 0

  var values: [Double] { blocks.isEmpty ? lasts : Array(blocks.joined()) }

  mutating func insert(_ value: Double) {
    count += 1
    if blocks.isEmpty {
      guard count > OrderedWindow.blockMax else { return OrderedWindow.insert(value, into: &lasts) }
      insertBlock(exchange(&lasts, with: []), at: 0)
    }
    let block = min(blockHolding(value), blocks.count - 1)
    OrderedWindow.insert(value, into: &blocks[block])
    update(block)
    if counts[block] > OrderedWindow.blockMax { split(block) }
  }

  private static func insert(_ value: Double, into block: inout [Double]) {
    let place = lowerBound(block, value)
    block.append(value)
    block.withUnsafeMutableBufferPointer { block in
      guard let start = block.baseAddress.map({ $0 + place }) else { return }
      (start + 1).update(from: start, count: block.count &- 1 &- place)
      start.pointee = value
    }
  }

  private mutating func split(_ block: Int) {
    let half = blocks[block].count / 2
    insertBlock(Array(blocks[block][half...]), at: block + 1)
    blocks[block].removeSubrange(half...)
    update(block)
  }

  private mutating func insertBlock(_ values: [Double], at place: Int) {
    blocks.insert(values, at: place)
    lasts.insert(values[values.count - 1], at: place)
    counts.insert(values.count, at: place)
  }

  private mutating func update(_ block: Int) {
    counts[block] = blocks[block].count
    lasts[block] = blocks[block][counts[block] - 1]
  }

  /// - Precondition: `value` is there.
  mutating func remove(_ value: Double) {
    let block = blockHolding(value)
    count -= 1
    guard !blocks.isEmpty else { return _ = lasts.remove(at: block) }
    blocks[block].remove(at: OrderedWindow.lowerBound(blocks[block], value))
    guard blocks[block].isEmpty else { return update(block) }
    blocks.remove(at: block)
    lasts.remove(at: block)
    counts.remove(at: block)
  }

  /// The first block whose last value is not below `value`.
  private func blockHolding(_ value: Double) -> Int { OrderedWindow.lowerBound(lasts, value) }

  private static func lowerBound(_ block: [Double], _ value: Double) -> Int { countLeading(block) { $0 < value } }
  private static func upperBound(_ block: [Double], _ value: Double) -> Int { countLeading(block) { $0 <= value } }

  /// A binary search without a branch on the values, which could not be predicted.
  @inline(__always)
  private static func countLeading(_ block: [Double], where holds: (Double) -> Bool) -> Int {
    block.withUnsafeBufferPointer { block in
      var (low, length) = (0, block.count)
      while length > 8 {
        let half = length >> 1
        low &+= half & (0 &- (holds(block[low &+ half &- 1]) ? 1 : 0))
        length &-= half
      }
      return block[low..<low &+ length].reduce(low) { $0 &+ (holds($1) ? 1 : 0) }
    }
  }

  /// How many values are below `value`.
  func countBelow(_ value: Double) -> Int {
    let block = blockHolding(value)
    return countBefore(block) + (block < blocks.count ? OrderedWindow.lowerBound(blocks[block], value) : 0)
  }

  /// How many values are not above `value`.
  func countUpTo(_ value: Double) -> Int {
    let block = OrderedWindow.upperBound(lasts, value)
    return countBefore(block) + (block < blocks.count ? OrderedWindow.upperBound(blocks[block], value) : 0)
  }

  /// How many values the blocks before `block` have.
  private func countBefore(_ block: Int) -> Int {
    guard !blocks.isEmpty else { return block }
    var before = 0
    counts.withUnsafeBufferPointer { counts in for place in 0..<block { before &+= counts[place] } }
    return before
  }

  /// The value at `index` in ascending order.
  /// - Precondition: `index < count`.
  subscript(index: Int) -> Double {
    guard !blocks.isEmpty else { return lasts[index] }
    var rest = index
    for (block, count) in counts.enumerated() {
      if rest < count { return blocks[block][rest] }
      rest -= count
    }
    return .null
  }

  /// The value below which `percent` per cent of the values lie.
  /// - Precondition: `count > 0`.
  func percentile(_ percent: Double, _ interpolation: Interpolation) -> Double {
    // The product of a fraction such as 0.54 with a count may miss a whole number by its last bit.
    let exact = percent / 100 * Double(count - 1)
    let place = abs(exact - exact.rounded()) < 1e-9 ? exact.rounded() : exact
    let low = Int(place)
    let share = place - Double(low)
    return share > 0 ? Quantiles.between(self[low], self[low + 1], share, interpolation) : self[low]
  }

  var median: Double { count % 2 == 1 ? self[count / 2] : (self[count / 2 - 1] + self[count / 2]) / 2 }

  /// The median distance of the values from their median.
  /// - Precondition: `count > 0`.
  var medianDeviation: Double {
    let middle = median
    let half = distance(count / 2, from: middle)
    return count % 2 == 1 ? half : (distance(count / 2 - 1, from: middle) + half) / 2
  }

  /// The distance at `index` in ascending order. Distances grow to both sides of `middle`, and a binary search finds
  /// how many of the first ones lie below it.
  private func distance(_ index: Int, from middle: Double) -> Double {
    let lower = countUpTo(middle)
    func below(_ place: Int) -> Double { middle - self[lower - 1 - place] }
    func above(_ place: Int) -> Double { self[lower + place] - middle }
    let taken = index + 1
    var low = max(0, taken - (count - lower))
    var high = min(taken, lower)
    while low < high {
      let half = (low + high) / 2
      if below(half) < above(taken - half - 1) { low = half + 1 } else { high = half }
    }
    let last = low > 0 ? below(low - 1) : 0
    return taken > low ? max(last, above(taken - low - 1)) : last
  }
}
