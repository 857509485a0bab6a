import WeirTables

/// Numbers distinct byte strings from 0, by open addressing.
///
/// A term of up to seven bytes lies in its slot, so that most look-ups touch one line of the cache.
struct SearchTermTable {
  private struct Slot {
    /// A short term: its bytes after a leading 1. A longer one: `longFlag`, and its index in `longOffsets`.
    var word: UInt64 = 0
    var hash: UInt32 = 0
    var number: UInt32 = 0
  }

  private static let longFlag: UInt64 = 1 << 63

  /// A slot is free when its word is 0.
  private var slots = [Slot](repeating: Slot(), count: 16)
  private var longBytes: [UInt8] = []
  private var longOffsets = [0]
  private(set) var count = 0

  func number(of term: TextBytes) -> Int? {
    let slot = slots[find(term).index]
    return slot.word == 0 ? nil : Int(slot.number)
  }

  /// The number of a term; `count` before the call when it is new.
  mutating func number(adding term: TextBytes) -> Int {
    let (index, word, hash) = find(term)
    guard slots[index].word == 0 else { return Int(slots[index].number) }
    slots[index] = Slot(word: word ?? Self.longFlag | UInt64(longOffsets.count - 1), hash: hash, number: UInt32(count))
    if word == nil {
      longBytes.append(contentsOf: term)
      longOffsets.append(longBytes.count)
    }
    count += 1
    if count * 2 > slots.count { grow() }
    return count - 1
  }

  /// - Returns: the slot that has the term, or the free one for it; and the word of a short term.
  @inline(__always)
  private func find(_ term: TextBytes) -> (index: Int, word: UInt64?, hash: UInt32) {
    let word = term.count < 8 ? term.reduce(UInt64(1)) { $0 << 8 | UInt64($1) } : nil
    let mixed = word.map { ($0 ^ $0 >> 29) &* 0x9E37_79B9_7F4A_7C15 } ?? KeyHash.hash(term)
    let hash = UInt32(truncatingIfNeeded: mixed >> 32)
    var index = Int(hash) & (slots.count - 1)
    while slots[index].word != 0 {
      if slots[index].hash == hash, word.map({ $0 == slots[index].word }) ?? hasLong(term, slots[index].word) { break }
      index = (index + 1) & (slots.count - 1)
    }
    return (index, word, hash)
  }

  private func hasLong(_ term: TextBytes, _ word: UInt64) -> Bool {
    guard word >= Self.longFlag else { return false }
    let (start, end) = (longOffsets[Int(word - Self.longFlag)], longOffsets[Int(word - Self.longFlag) + 1])
    return end - start == term.count && term.indices.allSatisfy { longBytes[start + $0] == term[$0] }
  }

  private mutating func grow() {
    var larger = [Slot](repeating: Slot(), count: slots.count * 2)
    for slot in slots where slot.word != 0 {
      var index = Int(slot.hash) & (larger.count - 1)
      while larger[index].word != 0 { index = (index + 1) & (larger.count - 1) }
      larger[index] = slot
    }
    slots = larger
  }
}
