/// A hash index from the elements of a vector to their positions: open addressing, linear probing.
///
/// It stores positions only; each call gets the vector of keys.
package struct KeyIndex {
  /// Position plus one; 0 is an empty slot, -1 one whose key was erased.
  private var slots: [Int32] = Array(repeating: 0, count: 16)
  private var occupied = 0

  package init() {}

  /// An index of all elements; of equal ones the first.
  package init(over keys: Vector) throws {
    // Up to four slots for each key.
    try BufferPool.checkAddressSpace(bytes: keys.count * 4 * MemoryLayout<Int32>.stride)
    reserve(keys.count, keys)
    for row in 0..<keys.count {
      try Interruption.check(atRow: row)
      _ = insert(row, keys)
    }
  }

  /// The position of `key`, or nil.
  /// - Precondition: `key` is a scalar of the type of `keys`.
  package func find(_ key: borrowing Cell, in keys: Vector) -> Int? {
    find(hash: KeyHash.hash(key)) { KeyHash.equals(keys, $0, key) }
  }

  /// The position of the element of another vector, or nil.
  /// - Precondition: the element is a scalar of the type of `keys`.
  package func find(_ row: Int, of others: Vector, in keys: Vector) -> Int? {
    guard others.storage == keys.storage, !keys.storage.isNested else { return find(others.cell(at: row), in: keys) }
    return find(hash: KeyHash.hash(others, row)) { KeyHash.equals(keys, $0, others, row) }
  }

  /// The first and the last row of each distinct element, in the order of the first ones.
  static func distinctRows(of keys: Vector) throws -> (firsts: [Int], lasts: [Int]) {
    try BufferPool.checkRoom(rows: keys.count, columns: 1, bytesEach: 32)
    var index: KeyIndex = KeyIndex()
    var firsts: [Int] = []
    // By first row, the last one.
    var lasts: [Int] = Array(repeating: 0, count: keys.count)
    for row in 0..<keys.count {
      try Interruption.check(atRow: row)
      try index.checkGrowth()
      let first: Int = index.insert(row, keys) ?? row
      if first == row { firsts.append(row) }
      lasts[first] = row
    }
    return (firsts, firsts.map { lasts[$0] })
  }

  /// The position of the key with this `KeyHash`, or nil. `equals` compares the key at a position with it.
  @inline(__always)
  func find(hash: UInt64, where equals: (Int) -> Bool) -> Int? {
    slots.withUnsafeBufferPointer { slots in
      let mask = slots.count &- 1
      var slot = Int(truncatingIfNeeded: hash) & mask
      while true {
        let entry = Int(slots[slot])
        if entry == 0 { return nil }
        if entry > 0, equals(entry &- 1) { return entry &- 1 }
        slot = (slot &+ 1) & mask
      }
    }
  }

  /// Checks that the next `insert` has room to grow the index.
  /// - Throws: `.memory`
  @inline(__always)
  func checkGrowth() throws {
    guard (occupied + 1) * 2 > slots.count else { return }
    try BufferPool.checkAddressSpace(bytes: 2 * slots.count * MemoryLayout<Int32>.stride)
  }

  /// Adds the element at `row` unless an equal one is there already.
  /// - Returns: the position of the equal element, or nil when `row` was added.
  package mutating func insert(_ row: Int, _ keys: Vector) -> Int? {
    if (occupied + 1) * 2 > slots.count { reserve(max(occupied * 2, 16), keys) }
    let mask = slots.count - 1
    var slot = Int(truncatingIfNeeded: KeyHash.hash(keys, row)) & mask
    while slots[slot] != 0 {
      let entry = slots[slot]
      if entry > 0, KeyHash.equals(keys, Int(entry) - 1, keys, row) { return Int(entry) - 1 }
      slot = (slot + 1) & mask
    }
    slots[slot] = Int32(row + 1)
    occupied += 1
    return nil
  }

  /// Removes `key`; the positions of other keys stay.
  package mutating func erase(_ key: borrowing Cell, in keys: Vector) -> Int? {
    let mask = slots.count - 1
    var slot = Int(truncatingIfNeeded: KeyHash.hash(key)) & mask
    while slots[slot] != 0 {
      let entry = slots[slot]
      if entry > 0, KeyHash.equals(keys, Int(entry) - 1, key) {
        slots[slot] = -1
        return Int(entry) - 1
      }
      slot = (slot + 1) & mask
    }
    return nil
  }

  /// Makes room for `count` keys, rehashing those that are there.
  private mutating func reserve(_ count: Int, _ keys: Vector) {
    var capacity = 16
    while capacity < count * 2 { capacity *= 2 }
    let old = slots
    slots = Array(repeating: 0, count: capacity)
    occupied = 0
    let mask = capacity - 1
    for entry in old where entry > 0 {
      var slot = Int(truncatingIfNeeded: KeyHash.hash(keys, Int(entry) - 1)) & mask
      while slots[slot] != 0 { slot = (slot + 1) & mask }
      slots[slot] = entry
      occupied += 1
    }
  }
}
