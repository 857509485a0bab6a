import WeirTables

/// Numbers distinct byte strings from 0, by open addressing.
struct SearchTermTable {
  /// The upper half of the hash, and the number plus 1; 0 for a free slot.
  private var slots = [UInt64](repeating: 0, count: 16)
  private var bytes: [UInt8] = []
  private var offsets = [0]

  var count: Int { offsets.count - 1 }

  func number(of term: TextBytes) -> Int? { find(term, KeyHash.hash(term) >> 32).number }

  /// The number of a term; `count` before the call when it is new.
  mutating func number(adding term: TextBytes) -> Int {
    let hash = KeyHash.hash(term) >> 32
    let (slot, known) = find(term, hash)
    if let known { return known }
    bytes.append(contentsOf: term)
    offsets.append(bytes.count)
    slots[slot] = hash << 32 | UInt64(count)
    if count * 2 > slots.count { grow() }
    return count - 1
  }

  @inline(__always)
  private func find(_ term: TextBytes, _ hash: UInt64) -> (slot: Int, number: Int?) {
    var slot = Int(hash) & (slots.count - 1)
    while slots[slot] != 0 {
      let number = Int(slots[slot] & 0xFFFF_FFFF) - 1
      if slots[slot] >> 32 == hash, offsets[number + 1] - offsets[number] == term.count {
        let start = offsets[number]
        if term.indices.allSatisfy({ bytes[start + $0] == term[$0] }) { return (slot, number) }
      }
      slot = (slot + 1) & (slots.count - 1)
    }
    return (slot, nil)
  }

  private mutating func grow() {
    var larger = [UInt64](repeating: 0, count: slots.count * 2)
    for entry in slots where entry != 0 {
      var slot = Int(entry >> 32) & (larger.count - 1)
      while larger[slot] != 0 { slot = (slot + 1) & (larger.count - 1) }
      larger[slot] = entry
    }
    slots = larger
  }
}
