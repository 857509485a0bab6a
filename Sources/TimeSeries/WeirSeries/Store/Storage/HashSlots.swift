/// A hash table from keys to their numbers. Its owner keeps the keys, so that they take no memory here.
///
///     if let known = slots.number(hash, where: { keys[$0] == key }) { return known }
///     slots.insert(keys.count, hash)
struct HashSlots {
  /// Open addressing. A slot has the low half of a hash, and above it the number plus 1; a free slot is 0.
  private var slots: [UInt64] = []
  private var count = 0

  @inline(__always)
  func number(_ hash: UInt64, where hasKey: (Int) -> Bool) -> Int? {
    if slots.isEmpty { return nil }
    let tag = UInt32(truncatingIfNeeded: hash)
    var index = Int(tag) & (slots.count - 1)
    while slots[index] != 0 {
      let number = Int(slots[index] >> 32) - 1
      if UInt32(truncatingIfNeeded: slots[index]) == tag, hasKey(number) { return number }
      index = (index + 1) & (slots.count - 1)
    }
    return nil
  }

  /// Adds the number of a key that is not there.
  mutating func insert(_ number: Int, _ hash: UInt64) {
    count += 1
    if count * 4 > slots.count * 3 {
      let old = slots
      slots = [UInt64](repeating: 0, count: max(4, old.count * 2))
      for slot in old where slot != 0 { put(slot) }
    }
    put(UInt64(UInt32(number + 1)) << 32 | hash & 0xFFFF_FFFF)
  }

  /// - Precondition: the number was inserted with this hash.
  mutating func remove(_ number: Int, _ hash: UInt64) {
    let mask = slots.count - 1
    var index = Int(hash & 0xFFFF_FFFF) & mask
    while slots[index] >> 32 != number + 1 {
      precondition(slots[index] != 0, "the number is not there")
      index = (index + 1) & mask
    }
    slots[index] = 0
    count -= 1
    // A search for the following slots must not end at the gap.
    while slots[(index + 1) & mask] != 0 {
      index = (index + 1) & mask
      let slot = slots[index]
      slots[index] = 0
      put(slot)
    }
  }

  private mutating func put(_ slot: UInt64) {
    var index = Int(slot & 0xFFFF_FFFF) & (slots.count - 1)
    while slots[index] != 0 { index = (index + 1) & (slots.count - 1) }
    slots[index] = slot
  }
}
