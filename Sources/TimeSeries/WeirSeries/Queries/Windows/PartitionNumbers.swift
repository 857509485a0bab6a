import WeirTables

/// Numbers partitions in the order in which they are first met.
struct PartitionNumbers {
  /// The keys of all partitions, which have equal lengths.
  struct Keys: Equatable {
    fileprivate(set) var words: [Word] = []
    fileprivate(set) var count = 0
    fileprivate var width = 0

    var indices: Range<Int> { 0..<count }
    var isEmpty: Bool { count == 0 }

    subscript(partition: Int, index: Int) -> Word { words[partition * width + index] }
  }

  private var slots = HashSlots()
  /// The partition that was met last: rows of a partition mostly come together.
  private var last = 0
  private(set) var keys = Keys()

  /// - Parameter count: of partitions without keys, which their owner tells apart.
  init(count: Int = 0) { keys.count = count }

  /// - Returns: the number, which is new when it was `keys.count` before.
  mutating func number(of key: UnsafeBufferPointer<Word>) -> Int {
    if key.isEmpty { addWhole() }
    if !keys.isEmpty, has(key, last) { return last }
    if let known = knownNumber(of: key) {
      last = known
      return known
    }
    last = keys.count
    slots.insert(last, Self.hash(key))
    for word in key { keys.words.append(word) }
    keys.width = key.count
    keys.count += 1
    return last
  }

  /// The keys of some partitions, numbered in the given order.
  func selecting(_ partitions: [Int]) -> PartitionNumbers {
    var selected = PartitionNumbers()
    let width = keys.width
    keys.words.withUnsafeBufferPointer { words in
      for old in partitions {
        _ = selected.number(of: UnsafeBufferPointer(rebasing: words[old * width..<(old + 1) * width]))
      }
    }
    return selected
  }

  /// Gives the one partition of rows that are not parted its number, though there are no rows.
  mutating func addWhole() { if keys.isEmpty { keys.count = 1 } }

  /// The number of a partition that is known.
  func knownNumber(of key: UnsafeBufferPointer<Word>) -> Int? {
    if key.isEmpty { return keys.isEmpty ? nil : 0 }
    return slots.number(Self.hash(key)) { has(key, $0) }
  }

  private func has(_ key: UnsafeBufferPointer<Word>, _ partition: Int) -> Bool {
    key.count == keys.width && key.indices.allSatisfy { keys[partition, $0] == key[$0] }
  }

  private static func hash(_ key: UnsafeBufferPointer<Word>) -> UInt64 {
    // Doubles may differ in their highest bits only, which one round does not spread.
    KeyHash.mix(key.reduce(0) { KeyHash.mix($0 ^ UInt64(bitPattern: $1)) })
  }
}
