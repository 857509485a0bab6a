import CKernels
import WeirTables

/// Numbers distinct byte strings from 0, by open addressing.
///
/// A term of up to seven bytes lies in its slot, so that most look-ups touch one line of the cache.
struct SearchTermTable {
  /// The hash of a term, with which its slot can be prefetched before the look-up.
  struct Probe {
    /// The bytes of a short term after a leading 1; 0 for a longer term.
    fileprivate let word: UInt64
    fileprivate let hash: UInt32

    @inline(__always)
    init(_ term: TextBytes) {
      word = term.count < 8 ? term.reduce(UInt64(1)) { $0 << 8 | UInt64($1) } : 0
      let mixed = term.count < 8 ? (word ^ word >> 29) &* 0x9E37_79B9_7F4A_7C15 : KeyHash.hash(term)
      hash = UInt32(truncatingIfNeeded: mixed >> 32)
    }

    /// Whether a look-up needs the bytes of the term too.
    var isLong: Bool { word == 0 }
  }

  private struct Slot {
    /// A short term: its bytes after a leading 1. A longer one: `longFlag`, and its index in `longOffsets`.
    var word: UInt64 = 0
    var hash: UInt32 = 0
    var number: UInt32 = 0
  }

  private static let longFlag: UInt64 = 1 << 63

  /// A slot is free when its word is 0.
  private var slots = [Slot](repeating: Slot(), count: 16)
  /// Serves only for prefetches, where a stale address does no harm. Asking the array would cost two atomic operations.
  private var slotsAddress = 0
  private var longBytes: [UInt8] = []
  private var longOffsets = [0]
  private(set) var count = 0

  func number(of term: TextBytes) -> Int? {
    let slot = slots[find(term, Probe(term))]
    return slot.word == 0 ? nil : Int(slot.number)
  }

  @inline(__always)
  func prefetch(_ probe: Probe) {
    let offset = (Int(probe.hash) & (slots.count - 1)) * MemoryLayout<Slot>.stride
    weir_prefetch(UnsafeRawPointer(bitPattern: slotsAddress &+ offset))
  }

  /// The number of a term; `count` before the call when it is new.
  mutating func number(adding term: TextBytes) -> Int { number(adding: term, Probe(term)) }

  /// - Parameter term: is read only if the probe is long.
  @inline(__always)
  mutating func number(adding term: TextBytes, _ probe: Probe) -> Int {
    let index = find(term, probe)
    return slots[index].word == 0 ? insert(term, probe, at: index) : Int(slots[index].number)
  }

  private mutating func insert(_ term: TextBytes, _ probe: Probe, at index: Int) -> Int {
    let word = probe.isLong ? Self.longFlag | UInt64(longOffsets.count - 1) : probe.word
    slots[index] = Slot(word: word, hash: probe.hash, number: UInt32(count))
    if probe.isLong {
      longBytes.append(contentsOf: term)
      longOffsets.append(longBytes.count)
    }
    count += 1
    if count * 2 > slots.count { grow() }
    return count - 1
  }

  /// - Returns: the slot that has the term, or the free one for it.
  @inline(__always)
  private func find(_ term: TextBytes, _ probe: Probe) -> Int {
    var index = Int(probe.hash) & (slots.count - 1)
    while slots[index].word != 0 {
      let slot = slots[index]
      if slot.hash == probe.hash, probe.isLong ? hasLong(term, slot.word) : slot.word == probe.word { break }
      index = (index + 1) & (slots.count - 1)
    }
    return index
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
    slotsAddress = slots.withUnsafeBufferPointer { Int(bitPattern: $0.baseAddress) }
  }
}
