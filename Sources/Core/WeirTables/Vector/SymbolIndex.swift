import Synchronization

/// A hash table of the codes of a `SymbolDictionary`: linear probing, at most half full. Readers take no lock.
///
/// One thread at a time inserts. A table that was outgrown stays allocated, because a reader may still probe it.
struct SymbolIndex: ~Copyable, @unchecked Sendable {
  // Unchecked: the slots are atomic, a header never changes, and both live as long as the index.
  /// The start of a table, before its slots. A slot has a code in the bits of `mask` and the hash in the others; 0 is
  /// a free slot.
  private struct Header {
    let mask: UInt32
    let previous: Table?
  }

  private typealias Table = UnsafeMutableRawPointer

  private let current = Atomic(SymbolIndex.table(mask: 7, after: nil))

  deinit {
    var next: Table? = current.load(ordering: .acquiring)
    while let table = next {
      next = table.load(as: Header.self).previous
      table.deallocate()
    }
  }

  private static func table(mask: UInt32, after previous: Table?) -> Table {
    let (start, count) = (MemoryLayout<Header>.stride, Int(mask) + 1)
    let table = Table.allocate(
      byteCount: start + count * MemoryLayout<UInt32>.stride, alignment: MemoryLayout<Header>.alignment)
    table.initializeMemory(as: Header.self, to: Header(mask: mask, previous: previous))
    let slots = (table + start).bindMemory(to: Atomic<UInt32>.self, capacity: count)
    for slot in 0..<count { (slots + slot).initialize(to: Atomic(0)) }
    return table
  }

  @inline(__always)
  private static func slots(of table: Table) -> UnsafeMutablePointer<Atomic<UInt32>> {
    (table + MemoryLayout<Header>.stride).assumingMemoryBound(to: Atomic<UInt32>.self)
  }

  /// The code with this hash that `matches` accepts; nil for none.
  @inline(__always)
  func find(hash: UInt64, where matches: (Int32) -> Bool) -> Int32? {
    let table = current.load(ordering: .acquiring)
    let (mask, hash) = (table.load(as: Header.self).mask, UInt32(truncatingIfNeeded: hash))
    var slot = hash & mask
    while true {
      let entry = SymbolIndex.slots(of: table)[Int(slot)].load(ordering: .acquiring)
      guard entry != 0 else { return nil }
      let code = Int32(truncatingIfNeeded: entry & mask)
      if (entry ^ hash) & ~mask == 0, matches(code) { return code }
      slot = (slot &+ 1) & mask
    }
  }

  /// - Parameter hashOf: gives the hash of an earlier code, when the table grows.
  /// - Precondition: the codes come in order from 1 on, and no other thread inserts.
  func insert(_ code: Int32, hash: UInt64, hashOf: (Int32) -> UInt64) {
    precondition(code > 0, "the code of null is not indexed")
    var table = current.load(ordering: .relaxed)
    let mask = table.load(as: Header.self).mask
    if UInt32(code) > mask / 2 {
      table = SymbolIndex.table(mask: mask << 2 | 3, after: table)
      for earlier in 1..<code { SymbolIndex.put(earlier, hash: hashOf(earlier), into: table) }
      current.store(table, ordering: .releasing)
    }
    SymbolIndex.put(code, hash: hash, into: table)
  }

  private static func put(_ code: Int32, hash: UInt64, into table: Table) {
    let (mask, hash, slots) = (table.load(as: Header.self).mask, UInt32(truncatingIfNeeded: hash), slots(of: table))
    var slot = hash & mask
    while slots[Int(slot)].load(ordering: .relaxed) != 0 { slot = (slot &+ 1) & mask }
    slots[Int(slot)].store(hash & ~mask | UInt32(code), ordering: .releasing)
  }
}
